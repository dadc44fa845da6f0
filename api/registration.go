package api

// ClientMetadata is the metadata that an application sends when it registers (RFC 7591 §2).
type ClientMetadata struct {
	ClientID string `json:"client_id,omitzero"` // The client's ID. Send it only when you change a registration.
	// The application's name, which people see on the consent page.
	Name         string   `json:"client_name,omitzero"`
	URI          string   `json:"client_uri,omitzero"` // the application's website
	RedirectURIs []string `json:"redirect_uris,omitzero"`
	// How the client authenticates: "none", "client_secret_basic" (the default), "client_secret_post" or "private_key_jwt".
	AuthMethod string `json:"token_endpoint_auth_method,omitzero"`
	// The grant types that the client uses. The default is authorization_code. Keystone accepts authorization_code, refresh_token and the
	// device code grant (RFC 8628), and ignores all others.
	GrantTypes    []string `json:"grant_types,omitzero"`
	ResponseTypes []string `json:"response_types,omitzero"`
	// The scopes that the application may request. Keystone chooses these scopes itself, and ignores the value in the request.
	Scope                 string   `json:"scope,omitzero"`
	JWKS                  KeySet   `json:"jwks,omitzero"`
	JWKSURI               string   `json:"jwks_uri,omitzero"`
	IDAlgorithm           string   `json:"id_token_signed_response_alg,omitzero"`
	LogoutURIs            []string `json:"post_logout_redirect_uris,omitzero"`
	RequirePushedRequests bool     `json:"require_pushed_authorization_requests,omitzero"`
	BoundAccessTokens     bool     `json:"dpop_bound_access_tokens,omitzero"`
	CertBoundAccessTokens bool     `json:"tls_client_certificate_bound_access_tokens,omitzero"`
}

// ClientInformation is the registration of a client that registered itself (RFC 7591 §3.2.1).
type ClientInformation struct {
	ClientMetadata
	ClientSecret    string `json:"client_secret,omitzero"` // The client's secret. It is shown only once.
	SecretExpiresAt *int64 `json:"client_secret_expires_at,omitzero"`
	IssuedAt        int64  `json:"client_id_issued_at"`
	// The token with which the client reads, changes or deletes its registration at registration_client_uri (RFC 7592).
	AccessToken string `json:"registration_access_token"`
	URL         string `json:"registration_client_uri"`
}
