package resource

import (
	"context"
	"crypto/subtle"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

// DescribeWorkload returns the workload of a client as the API shows it, or nil.
func DescribeWorkload(c *iam.Client) *api.Workload {
	w := c.Workload
	if w == nil {
		return nil
	}

	out := &api.Workload{
		Issuer:         w.Issuer,
		Subject:        w.Subject,
		JWKS:           w.Keys,
		JWKSURI:        w.KeysURI,
		CA:             w.Authority,
		HasBearerToken: len(c.WorkloadBearer) > 0,
	}
	if len(w.Conditions) > 0 {
		out.Claims = map[string]string{}
	}

	for _, condition := range w.Conditions {
		out.Claims[condition.Claim] = condition.Value
	}
	return out
}

// ReadWorkload returns a workload as it is stored, without its bearer token, or nil.
func ReadWorkload(from *api.Workload) *iam.Workload {
	if from == nil {
		return nil
	}

	w := &iam.Workload{
		Issuer:    strings.TrimSpace(from.Issuer),
		Subject:   strings.TrimSpace(from.Subject),
		KeysURI:   strings.TrimSpace(from.JWKSURI),
		Authority: strings.TrimSpace(strings.ReplaceAll(from.CA, "\r\n", "\n")),
	}
	if len(from.JWKS) > 0 && string(from.JWKS) != "null" {
		w.Keys = canonicalJSON(from.JWKS)
	}

	for _, claim := range slices.Sorted(maps.Keys(from.Claims)) {
		w.Conditions = append(w.Conditions, iam.ClaimCondition{Claim: claim, Value: from.Claims[claim]})
	}
	return w
}

// unsealedBearer stands for a new bearer token in a plan. It is sealed when the plan is carried out, so that a dry run writes nothing.
var unsealedBearer = []byte("unsealed")

// mergeWorkload sets the workload of a client, and returns the workload's bearer token if it is new.
func (s *Service) mergeWorkload(ctx context.Context, c *iam.Client, spec api.Patch[*api.Workload]) (newBearer string, err error) {
	const field = "workload.bearer_token"
	if !spec.Sent {
		return "", nil
	}

	old := *c
	c.Workload, c.WorkloadBearer = ReadWorkload(spec.Value), nil
	if err := s.checkWorkloadIssuer(c.Workload); err != nil || c.Workload == nil {
		return "", err
	}

	source := c.Workload.KeySource()
	if spec.Value.BearerToken == nil {
		if len(old.WorkloadBearer) > 0 && source != "" && source != old.Workload.KeySource() {
			return "", iam.Invalid(field, "must be sent again if you change \"issuer\", \"jwks_uri\" or \"ca\". To remove the bearer token, send an empty value")
		}
		if source != "" {
			c.WorkloadBearer = old.WorkloadBearer
		}
		return "", nil
	}

	switch newBearer = strings.TrimSpace(*spec.Value.BearerToken); {
	case newBearer == "":
		return "", nil
	case source == "":
		return "", iam.Invalid(field, "must be empty if the field jwks is set, because Keystone then fetches no keys")
	case len(newBearer) > iam.MaxWorkloadBearer || strings.ContainsFunc(newBearer, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", iam.Invalid(field, "must be one token of at most %d ASCII characters, without spaces. Keystone sends this token when it fetches the issuer's public keys", iam.MaxWorkloadBearer)
	}

	c.WorkloadBearer = old.WorkloadBearer
	stored, err := s.Vault.WorkloadBearer(ctx, c)
	if err == nil && (s.Blind || subtle.ConstantTimeCompare([]byte(stored.Reveal()), []byte(newBearer)) == 1) {
		return "", nil
	}

	c.WorkloadBearer = unsealedBearer
	return newBearer, nil
}

func (s *Service) checkWorkloadIssuer(w *iam.Workload) error {
	switch {
	case w == nil:
		return nil
	case w.Issuer != "" && w.Issuer == s.View.Settings().Provider():
		return iam.Invalid("workload.issuer", "must be the platform that runs the workload, not Keystone itself")
	case len(w.Keys) == 0:
		return nil
	}

	if _, err := token.ParsePlatformKeys(w.Keys); err != nil {
		return iam.Invalid("workload.jwks", `must be a JWK Set, such as {"keys": [...]}, with 1 to 32 public keys: RSA with 2048 to 4096 bits, P-256, P-384, P-521 or Ed25519%s`, token.WrongKeySize(w.Keys))
	}
	return nil
}

// canonicalJSON gives equal documents the same bytes, so that a file that is applied again changes nothing.
func canonicalJSON(text []byte) []byte {
	value := jsontext.Value(slices.Clone(text))
	if value.Canonicalize() != nil {
		return text
	}
	return value
}
