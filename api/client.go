package api

import "time"

// CreateClientRequest creates a client.
type CreateClientRequest struct {
	// The client's ID. If this field is absent, Keystone generates a value.
	ClientID    string `json:"client_id,omitzero"`
	Name        string `json:"name"`
	Description string `json:"description,omitzero"`
	// A secret created with `keystone secret generate client` or `keystone secret generate radius`. If this field is absent, Keystone
	// generates a secret.
	ClientSecret         string   `json:"client_secret,omitzero"`
	ClientType           string   `json:"client_type,omitzero"` // Either "confidential" (the default) or "public".
	IsActive             *bool    `json:"is_active,omitzero"`   // Whether the client is enabled. The default is true.
	IsTrusted            bool     `json:"is_trusted,omitzero"`
	Scopes               []string `json:"scopes,omitzero"` // The names of the client's scopes.
	Audiences            []string `json:"audiences,omitzero"`
	AccessTokenLifetime  int64    `json:"access_token_lifetime,omitzero"`  // The lifetime of access tokens in seconds, from 60 to 86400. The default is the cluster's setting.
	RefreshTokenLifetime int64    `json:"refresh_token_lifetime,omitzero"` // The lifetime of refresh tokens in seconds. The default is the cluster's setting.
	// The `typ` header of the client's tokens: "at+jwt" or "jwt". The default is the cluster's setting.
	TokenFormat string `json:"token_format,omitzero"`
	// The signature algorithm of the client's tokens: "ES256", "EdDSA", "RS256" or "PS256". The default is the cluster's setting.
	TokenAlgorithm     string `json:"token_algorithm,omitzero"`
	RateLimitPerMinute int64  `json:"rate_limit_per_minute,omitzero"`
	RateLimitPerHour   int64  `json:"rate_limit_per_hour,omitzero"`
	// The CIDR ranges from which the client may connect. If the field is absent, all addresses are allowed.
	AllowedIPs   []string `json:"allowed_ips,omitzero"`
	ContactEmail string   `json:"contact_email,omitzero"`
	WebsiteURL   string   `json:"website_url,omitzero"`
	WebhookURL   string   `json:"webhook_url,omitzero"`
	SignIn
	SAML *SAML `json:"saml,omitzero"` // The client's SAML settings. Absent if it does not use SAML.

	// The application's OpenID Connect settings, as lines for an environment file. The lines include the client secret only if this
	// response shows the secret. Absent in lists, and for clients that don't use OpenID Connect.
	Environment []string `json:"environment,omitzero"`

	ClientOptions
}

// Client is an application or service that gets or introspects tokens.
type Client struct {
	ClientID string `json:"client_id"`
	// The client's secret. It is shown only once, when it is created, and is not stored.
	ClientSecret         string   `json:"client_secret,omitzero"`
	Name                 string   `json:"name"`
	Description          string   `json:"description"`
	ClientType           string   `json:"client_type"`
	IsActive             bool     `json:"is_active"`
	IsTrusted            bool     `json:"is_trusted"`
	Scopes               []string `json:"scopes"`
	Audiences            []string `json:"audiences"`
	AccessTokenLifetime  int64    `json:"access_token_lifetime"`
	RefreshTokenLifetime int64    `json:"refresh_token_lifetime"`
	// The `typ` header of the client's tokens: "at+jwt" or "jwt". If empty, the cluster's setting KEYSTONE_TOKEN_FORMAT applies.
	TokenFormat    string `json:"token_format"`
	TokenAlgorithm string `json:"token_algorithm"` // The signature algorithm of the client's tokens. Empty means the cluster's setting.
	// The maximum number of API calls and introspections per minute, not counting requests for tokens. 0 means no separate limit.
	RateLimitPerMinute int64      `json:"rate_limit_per_minute"`
	RateLimitPerHour   int64      `json:"rate_limit_per_hour"`
	AllowedIPs         []string   `json:"allowed_ips"`
	ContactEmail       string     `json:"contact_email"`
	WebsiteURL         string     `json:"website_url"`
	WebhookURL         string     `json:"webhook_url"`
	LastUsed           *time.Time `json:"last_used"`
	TotalRequests      int64      `json:"total_requests"`

	RedirectURIs             []string `json:"redirect_uris"`
	FirstParty               bool     `json:"first_party"`
	RequestableScopes        []string `json:"requestable_scopes"`
	GrantTypes               []string `json:"grant_types"`
	RequirePKCE              bool     `json:"require_pkce"`
	IDTokenSignedResponseAlg string   `json:"id_token_signed_response_alg"`
	PostLogoutRedirectURIs   []string `json:"post_logout_redirect_uris"`
	BackchannelLogoutURI     string   `json:"backchannel_logout_uri"`

	RequirePushedRequests bool     `json:"require_pushed_authorization_requests"`
	BoundAccessTokens     bool     `json:"dpop_bound_access_tokens"`
	JWKS                  KeySet   `json:"jwks,omitzero"`
	JWKSURI               string   `json:"jwks_uri,omitzero"`
	CertThumbprints       []string `json:"tls_client_auth_thumbprints,omitzero"`
	CertName              string   `json:"tls_client_auth_name,omitzero"`
	CertBoundAccessTokens bool     `json:"tls_client_certificate_bound_access_tokens"`

	SAML *SAML `json:"saml,omitzero"` // The client's SAML settings. Absent if it does not use SAML.

	// One explanation for each of the client's settings that has no effect. The response to a change also says if the
	// client has no secret, and the response to a new secret says which old ones still work.
	Warnings []string `json:"warnings,omitzero"`
	// Only in the response to a change: one sentence for each secret or kind of credential that the change has ended.
	Ended []string `json:"ended,omitzero"`
	// When the replaced secret expires. Absent if no old secret works any more, in lists, and after other changes.
	PreviousSecretUntil time.Time `json:"previous_secret_until,omitzero"`

	// The application's OpenID Connect settings, as lines for an environment file. The lines include the client secret only if this
	// response shows the secret. Absent in lists, and for clients that don't use OpenID Connect.
	Environment []string `json:"environment,omitzero"`

	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`

	ClientOptions
	// Only at a site: whether the client was copied from the center (your main cluster). You can change such a client only at the center.
	Fed bool `json:"fed,omitzero"`

	// The actions that the caller may take on this client, such as rotate_credentials. Only in responses of the administration API.
	AllowedActions []string `json:"allowed_actions,omitzero"`
}
