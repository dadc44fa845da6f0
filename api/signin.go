package api

import "encoding/json"

// KeySet is a JWK Set (RFC 7517 §5) as it was sent.
type KeySet = json.RawMessage

// SignIn holds the settings of an application that signs people in on Keystone's pages. Fields that RFC 7591 defines have the same names
// here.
type SignIn struct {
	// The URLs to which people return after signing in. The redirect_uri of a request must match one of these URLs exactly. For
	// http://127.0.0.1 and http://[::1], the port may differ. So may that of http://localhost, if you register it without a port.
	RedirectURIs []string `json:"redirect_uris,omitzero"`
	// Whether the application is your own (first-party). Such an application does not need its users' consent, and can get every scope that
	// the user has. The default is true if the client has no redirect URI, or has a redirect URI that ends with `/.keystone/callback`. For
	// other clients, the default is false.
	FirstParty *bool `json:"first_party,omitzero"`
	// Scopes that a third-party application can ask people for, in addition to openid, profile, email, phone, address, groups and
	// offline_access.
	RequestableScopes []string `json:"requestable_scopes,omitzero"`
	// The grant types that the client can use. For a client with redirect_uris, the default is authorization_code, refresh_token and
	// client_credentials. For other clients, the default is password, refresh_token and client_credentials.
	GrantTypes []string `json:"grant_types,omitzero"`
	// Whether authorization requests need a code_challenge (RFC 7636). The default is true.
	RequirePKCE *bool `json:"require_pkce,omitzero"`
	// The algorithm that signs the client's ID tokens. The default is RS256.
	IDTokenSignedResponseAlg string   `json:"id_token_signed_response_alg,omitzero"`
	PostLogoutRedirectURIs   []string `json:"post_logout_redirect_uris,omitzero"`
	BackchannelLogoutURI     string   `json:"backchannel_logout_uri,omitzero"`
	// Whether authorization requests must be pushed (RFC 9126).
	RequirePushedRequests bool `json:"require_pushed_authorization_requests,omitzero"`
	// Whether all of the client's access tokens must be bound to a key with DPoP (RFC 9449).
	BoundAccessTokens bool `json:"dpop_bound_access_tokens,omitzero"`
	// The client's public signing keys, as a JWK Set. Alternatively, send the URL of a JWK Set in the field `jwks_uri`. A client with such
	// keys authenticates by `private_key_jwt` and has no secret.
	JWKS    KeySet `json:"jwks,omitzero"`
	JWKSURI string `json:"jwks_uri,omitzero"`
	// SHA-256 thumbprints, in base64url, of the certificates with which the client authenticates (self_signed_tls_client_auth, RFC 8705).
	// Such a client has no secret.
	CertThumbprints []string `json:"tls_client_auth_thumbprints,omitzero"`
	// The name that the client's certificate must contain (tls_client_auth). An authority in KEYSTONE_MTLS_CA must have issued the
	// certificate. Examples: DNS:billing.internal, URI:spiffe://example.org/billing, IP:10.0.0.7, email:billing@example.org, or a subject
	// such as CN=billing,O=Example.
	CertName string `json:"tls_client_auth_name,omitzero"`
	// Whether all of the client's access tokens must be bound to its certificate (RFC 8705).
	CertBoundAccessTokens bool `json:"tls_client_certificate_bound_access_tokens,omitzero"`
}
