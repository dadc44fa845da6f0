package iam

import (
	"cmp"
	"crypto/x509"
	"slices"
	"strconv"
	"strings"
)

// Workload is a pod or a CI job that authenticates as a client with a token from its own platform.
type Workload struct {
	Issuer     string           `cbor:"1,keyasint"`
	Subject    string           `cbor:"2,keyasint"`
	Conditions []ClaimCondition `cbor:"3,keyasint,omitempty"` // sorted by claim
	// Keys is the issuer's JWK Set, and KeysURI is where it is published. Without either, discovery finds the keys.
	Keys      []byte `cbor:"4,keyasint,omitempty"`
	KeysURI   string `cbor:"5,keyasint,omitempty" audit:"host"`
	Authority string `cbor:"6,keyasint,omitempty" audit:"secret"` // PEM: the only certificate authorities that are trusted when the keys are fetched
}

// ClaimCondition is a value that a claim of a workload's token must have.
type ClaimCondition struct {
	Claim string `cbor:"1,keyasint"` // a slash leads into a nested object, as in kubernetes.io/namespace
	Value string `cbor:"2,keyasint"`
}

// AuthWorkload is the AuthMethod of a client with a Workload.
const AuthWorkload = "workload_token"

const (
	maxConditions = 20
	maxAuthority  = 32 << 10
	// MaxWorkloadBearer bounds the bearer token for a workload's issuer, in bytes.
	MaxWorkloadBearer = 8 << 10
)

// KeySource tells where and how the issuer's keys are fetched. The bearer token is sealed for it, so it never goes to another address.
func (w *Workload) KeySource() string {
	if w == nil || len(w.Keys) > 0 {
		return ""
	}
	return strconv.Quote(w.Issuer) + " " + strconv.Quote(w.KeysURI) + " " + strconv.Quote(w.Authority)
}

// Identity lists who is admitted, for the audit log.
func (w *Workload) Identity() (parts []string) {
	if w == nil {
		return nil
	}
	parts = []string{"iss=" + w.Issuer, "sub=" + w.Subject}
	for _, c := range w.Conditions {
		parts = append(parts, c.Claim+"="+c.Value)
	}
	return parts
}

// DefaultAccountWarning is shown for a Workload that UsesDefaultAccount.
const DefaultAccountWarning = "A pod runs as the service account \"default\" unless it specifies another one. All such pods in that namespace can act as this client. Give your pod its own service account."

// StoredKeysWarning is shown for a Workload that HasStoredKeys.
const StoredKeysWarning = "Stored keys stop working when the platform replaces its keys, which Amazon EKS does every week and SPIRE every day. If Keystone can reach the platform, let it fetch the keys instead."

// HasStoredKeys tells whether somebody has to update the platform's keys in Keystone.
func (w *Workload) HasStoredKeys() bool { return w != nil && len(w.Keys) > 0 }

// HasShortLivedKeys tells whether the stored keys are those of a platform that is known to replace them within days.
func (w *Workload) HasShortLivedKeys() bool {
	return w.HasStoredKeys() && (strings.HasPrefix(w.Subject, "spiffe://") || strings.HasPrefix(w.Issuer, "https://oidc.eks."))
}

// UsesDefaultAccount tells whether the subject is the service account that Kubernetes gives to all pods of a namespace.
func (w *Workload) UsesDefaultAccount() bool {
	return w != nil && strings.HasPrefix(w.Subject, "system:serviceaccount:") && strings.HasSuffix(w.Subject, ":default")
}

// UnmetCondition returns the name of the first claim that lacks its required value, or "".
func (w *Workload) UnmetCondition(claims map[string]any) string {
	for _, c := range w.Conditions {
		if !hasClaimValue(claimAt(claims, c.Claim), c.Value) {
			return c.Claim
		}
	}
	return ""
}

// claimAt prefers a claim with the whole name, because the names of some platforms contain slashes.
func claimAt(claims map[string]any, name string) any {
	if value, exists := claims[name]; exists {
		return value
	}

	for i := strings.LastIndexByte(name, '/'); i > 0; i = strings.LastIndexByte(name[:i], '/') {
		if nested, isObject := claims[name[:i]].(map[string]any); isObject {
			return claimAt(nested, name[i+1:])
		}
	}
	return nil
}

func hasClaimValue(claim any, want string) bool {
	switch value := claim.(type) {
	case string:
		return value == want
	case bool:
		return strconv.FormatBool(value) == want
	case []any:
		return slices.ContainsFunc(value, func(one any) bool { return hasClaimValue(one, want) })
	}
	return false
}

// replacesWorkload tells whether somebody who could act as the client no longer can.
func replacesWorkload(old, next *Client) bool {
	return old.Workload != nil && (next.Workload == nil || len(Without(next.Workload.Identity(), old.Workload.Identity())) > 0)
}

func (c Client) checkWorkload() error {
	w := c.Workload
	switch {
	case w == nil:
		return nil
	case c.Type == Public || c.Registrant != "":
		return Invalid("workload", "settings (the --workload-* flags) can't be used for a public or self-registered client")
	case c.HasKeys() || len(c.CertThumbprints) > 0 || c.CertName != "":
		return Invalid("workload", "settings (the --workload-* flags) can't be combined with a client's own keys or certificate. "+
			"Choose one way for the client to authenticate")
	}

	return cmp.Or(
		when(w.Issuer == "", "workload.issuer", "is missing (--workload-issuer). Set it to the iss claim of the tokens that the client gets from its platform, such as Kubernetes"),
		CheckText("workload.issuer", w.Issuer, maxURIBytes),
		when(w.Subject == "", "workload.subject", "is missing (--workload-subject). Set it to the sub claim of the tokens that the client gets from its platform, such as Kubernetes"),
		when(strings.Contains(w.Subject, "*"), "workload.subject", "must be exact, without a wildcard: create one client for each subject"),
		CheckText("workload.subject", w.Subject, maxURIBytes),
		w.checkConditions(),
		w.checkKeySource(),
		when(len(c.WorkloadBearer) > 2*MaxWorkloadBearer, "workload.bearer_token", "must be at most %d bytes long", MaxWorkloadBearer),
	)
}

func (w *Workload) checkConditions() error {
	const field = "workload.claims"
	if len(w.Conditions) > maxConditions {
		return Invalid(field, "must have at most %d entries", maxConditions)
	}

	for _, c := range w.Conditions {
		if c.Claim == "" || c.Value == "" || CheckText(field, c.Claim, 200) != nil || CheckText(field, c.Value, maxURIBytes) != nil {
			return Invalid(field, "must each have a name of 1 to 200 characters, and a value of 1 to %d characters", maxURIBytes)
		}
	}
	return nil
}

func (w *Workload) checkKeySource() error {
	if len(w.Keys) > 0 {
		return cmp.Or(
			when(w.KeysURI != "" || w.Authority != "", "workload.jwks", "can't be combined with the fields \"jwks_uri\" or \"ca\" (--workload-jwks-uri, --workload-ca). "+
				"Either give the keys directly, or let Keystone fetch them"),
			when(len(w.Keys) > maxKeys, "workload.jwks", "must be at most %d bytes long", maxKeys),
		)
	}

	field, address, otherwise := "workload.jwks_uri", w.KeysURI, ""
	if address == "" {
		field, address, otherwise = "workload.issuer", w.Issuer, ". Keystone uses this URL to find the issuer's public keys. "+
			"To supply the keys another way, use --workload-jwks or --workload-jwks-uri (in the API, \"jwks\" or \"jwks_uri\")"
	}

	u, problem := parseURI(address)
	if problem == "" && u.Scheme != "https" {
		problem = "must begin with https://"
	}

	isAuthority := len(w.Authority) <= maxAuthority && !strings.Contains(w.Authority, "PRIVATE KEY") && x509.NewCertPool().AppendCertsFromPEM([]byte(w.Authority))
	return cmp.Or(
		when(problem != "", field, "%s%s", problem, otherwise),
		when(w.Authority != "" && !isAuthority, "workload.ca", "must contain PEM certificates and no private key, and must be at most %d bytes long", maxAuthority),
	)
}
