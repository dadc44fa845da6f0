package iam

import "slices"

// SignIn has a client's options for people who sign in at Keystone's pages.
type SignIn struct {
	// ThirdParty marks an application that somebody else runs. It needs people's consent for any access, and it gets no
	// rights over Keystone. All other clients are the operator's own.
	ThirdParty bool `cbor:"32,keyasint,omitempty"`
	// Asks are names of scopes that a third party may ask people for, beside IdentityScopes. The operator's own clients may
	// ask for all that a person holds.
	Asks           []string `cbor:"33,keyasint,omitempty"`
	RedirectURIs   []string `cbor:"34,keyasint,omitempty"`
	LogoutURIs     []string `cbor:"35,keyasint,omitempty"`              // post_logout_redirect_uris
	BackchannelURI string   `cbor:"36,keyasint,omitempty" audit:"host"` // where logout tokens are sent
	// WithoutPKCE excuses a confidential client whose software sends no code_challenge.
	WithoutPKCE bool   `cbor:"37,keyasint,omitempty" audit:"inverted"`
	IDAlgorithm string `cbor:"38,keyasint,omitempty"` // signs its ID tokens; "" = RS256
	// Grants are the grant types that the client may use. If it is nil, AllowsGrant applies defaults, such as
	// DefaultGrants for clients that predate this field.
	Grants []string `cbor:"39,keyasint,omitempty"`

	// Pushed says that authorization requests must be pushed (RFC 9126 §6).
	Pushed bool `cbor:"45,keyasint,omitempty"`
	// BoundTokens says that the client gets only tokens that are bound to a key (RFC 9449 §5.2).
	BoundTokens bool `cbor:"46,keyasint,omitempty"`
	// Keys is the JWK Set with which the client signs, and KeysURI where it publishes one. See AuthMethod.
	Keys    []byte `cbor:"47,keyasint,omitempty"`
	KeysURI string `cbor:"48,keyasint,omitempty" audit:"host"`

	// CertThumbprints identify the certificates with which the client authenticates in the TLS handshake
	// (self_signed_tls_client_auth, RFC 8705 §2.2).
	CertThumbprints []string `cbor:"49,keyasint,omitempty"`
	// CertName is a name in the certificates with which the client authenticates, and that a trusted authority issues (tls_client_auth,
	// RFC 8705 §2.1). It is an alternative name as OpenSSL writes it, such as DNS:billing.internal, URI:spiffe://example.org/billing,
	// IP:10.0.0.7 or email:billing@example.org, or else the whole subject, such as CN=billing,O=Example (RFC 4514).
	CertName string `cbor:"52,keyasint,omitempty"`
	// CertBound says that the client gets only tokens that are bound to its certificate (RFC 8705 §3).
	CertBound bool `cbor:"51,keyasint,omitempty"`

	// SAML is set for an application that signs people in by SAML 2.0. Unless it is given grants, it gets no tokens.
	SAML *SAML `cbor:"180,keyasint,omitempty"`

	// Protocol is set for a client that gets no tokens, such as ProtocolLDAP or ProtocolAPI. It never changes.
	Protocol string `cbor:"480,keyasint,omitempty"`
}

// HasKeys tells whether the client signs what it sends.
func (s SignIn) HasKeys() bool { return len(s.Keys) > 0 || s.KeysURI != "" }

// DefaultIDAlgorithm signs the ID tokens of clients that choose no algorithm. Every client must support it (OpenID
// Connect Core §15.1).
const DefaultIDAlgorithm = "RS256"

// SkipsConsent tells whether the client gets tokens for people who open it, without asking for their consent.
func (s SignIn) SkipsConsent() bool { return !s.ThirdParty && len(s.RedirectURIs) > 0 }

// Configured tells whether any of the options other than Protocol is set.
func (s SignIn) Configured() bool {
	return s.ThirdParty || s.Asks != nil || s.RedirectURIs != nil || s.LogoutURIs != nil || s.BackchannelURI != "" ||
		s.WithoutPKCE || s.IDAlgorithm != "" || s.Grants != nil || s.Pushed || s.BoundTokens || s.HasKeys() || s.CertThumbprints != nil || s.CertName != "" || s.CertBound || s.SAML != nil
}

// The grant types that a client may be given (RFC 6749, OAuth 2.1).
const (
	GrantAuthorizationCode = "authorization_code"
	GrantRefreshToken      = "refresh_token"
	GrantClientCredentials = "client_credentials"
	GrantPassword          = "password"
	GrantDeviceCode        = "urn:ietf:params:oauth:grant-type:device_code"    // RFC 8628
	GrantTokenExchange     = "urn:ietf:params:oauth:grant-type:token-exchange" //nolint:gosec // a name (RFC 8693)
)

// DefaultGrants are the grant types of clients that list none and have no redirect URIs.
var DefaultGrants = []string{GrantPassword, GrantRefreshToken, GrantClientCredentials}

// AllowsGrant tells whether the client may use a grant type.
func (s SignIn) AllowsGrant(grant string) bool {
	switch {
	case s.Protocol != "":
		return false
	case s.ThirdParty && grant == GrantPassword: // it would learn people's passwords
		return false
	case s.Grants != nil:
		return slices.Contains(s.Grants, grant)
	case s.SAML != nil:
		return false
	case len(s.RedirectURIs) > 0:
		return grant == GrantAuthorizationCode || grant == GrantRefreshToken || grant == GrantClientCredentials
	}
	return slices.Contains(DefaultGrants, grant)
}
