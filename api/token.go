package api

import "encoding/json"

// TokenRequest signs a person in with a username and password.
type TokenRequest struct {
	GrantType    string `json:"grant_type,omitzero"` // Optional. If you send this field, it must be "password".
	Username     string `json:"username,omitzero"`   // The username or email address, in any letter case.
	Password     string `json:"password,omitzero"`
	Scope        string `json:"scope,omitzero"` // Scopes, separated by spaces. The default is all scopes that the user or client has.
	ClientID     string `json:"client_id,omitzero"`
	ClientSecret string `json:"client_secret,omitzero"` // The secret of a confidential client. Not needed if the client uses HTTP Basic.

	// A code from an authenticator app, an email or an SMS, or a recovery code. Only for people with a second factor.
	OTP string `json:"otp,omitzero"`
	// The token from a second_factor_required error. Send this token instead of the username and password in the second request of a
	// sign-in.
	MFAToken string `json:"mfa_token,omitzero"`
}

// RefreshRequest exchanges a refresh token for new tokens.
type RefreshRequest struct {
	GrantType    string `json:"grant_type,omitzero"` // Optional. If you send this field, it must be "refresh_token".
	RefreshToken string `json:"refresh_token"`
	Scope        string `json:"scope,omitzero"` // Scopes, separated by spaces. You can request only scopes that the session already has.
	ClientID     string `json:"client_id,omitzero"`
	ClientSecret string `json:"client_secret,omitzero"`
}

// ServiceTokenRequest gets a service token: a token for the client itself. The client can send its credentials in the body or with HTTP
// Basic.
type ServiceTokenRequest struct {
	GrantType    string     `json:"grant_type,omitzero"` // Optional. If you send this field, it must be "client_credentials".
	ClientID     string     `json:"client_id,omitzero"`
	ClientSecret string     `json:"client_secret,omitzero"`
	Scope        string     `json:"scope,omitzero"`
	Audience     StringList `json:"audience,omitzero"`
}

// GrantRequest is a form sent to the standard token endpoint, for any grant type (RFC 6749 §4.3.2, §4.4.2, §6).
type GrantRequest struct {
	GrantType        string     `json:"grant_type"`
	Username         string     `json:"username,omitzero"`
	Password         string     `json:"password,omitzero"`
	RefreshToken     string     `json:"refresh_token,omitzero"`
	Code             string     `json:"code,omitzero"`          // The authorization code.
	RedirectURI      string     `json:"redirect_uri,omitzero"`  // The same redirect URI as in the authorization request.
	CodeVerifier     string     `json:"code_verifier,omitzero"` // The PKCE secret from which the code_challenge was derived (RFC 7636).
	DeviceCode       string     `json:"device_code,omitzero"`   // The code with which a device polls (RFC 8628).
	Scope            string     `json:"scope,omitzero"`
	Audience         StringList `json:"audience,omitzero"`
	Resource         StringList `json:"resource,omitzero"` // An alternative to the parameter `audience`, with the same meaning (RFC 8707).
	ClientID         string     `json:"client_id,omitzero"`
	ClientSecret     string     `json:"client_secret,omitzero"`
	SubjectToken     string     `json:"subject_token,omitzero"`      // the access token that is exchanged (RFC 8693)
	SubjectTokenType string     `json:"subject_token_type,omitzero"` // Must be urn:ietf:params:oauth:token-type:access_token.
	// Optional. If you send this field, it must have the same value as subject_token_type.
	RequestedTokenType string `json:"requested_token_type,omitzero"`
	ActorToken         string `json:"actor_token,omitzero"` // This parameter is not supported. In a token exchange, the actor is always the client itself.
}

// PushedRequest is an authorization request that the application sends directly to Keystone (RFC 9126 §2.1). The request can have any
// parameter of the authorization endpoint.
type PushedRequest struct {
	ClientID            string `json:"client_id,omitzero"`
	ClientSecret        string `json:"client_secret,omitzero"`
	ResponseType        string `json:"response_type,omitzero"` // Must be "code".
	RedirectURI         string `json:"redirect_uri,omitzero"`  // one of the client's redirect_uris
	Scope               string `json:"scope,omitzero"`
	State               string `json:"state,omitzero"`                 // A value that is returned unchanged in the authorization response.
	CodeChallenge       string `json:"code_challenge,omitzero"`        // SHA-256 of the code_verifier in base64url (RFC 7636)
	CodeChallengeMethod string `json:"code_challenge_method,omitzero"` // Must be "S256".
	// A signed JWT that contains all parameters of the request. Keystone uses these instead of the separate parameters (RFC 9101).
	Request       string `json:"request,omitzero"`
	KeyThumbprint string `json:"dpop_jkt,omitzero"` // The thumbprint of the key to which the tokens will be bound (RFC 9449 §10).
}

// PushedResponse is the response to a pushed authorization request (RFC 9126 §2.2). The browser sends its request_uri to the authorization
// endpoint in place of the original parameters.
type PushedResponse struct {
	RequestURI string `json:"request_uri"` // The value for the request_uri parameter of the authorization request.
	ExpiresIn  int64  `json:"expires_in"`  // The number of seconds until the request_uri expires.
}

// TokenResponse is the response to a successful token request, for every grant type (RFC 6749 §5.1).
type TokenResponse struct {
	AccessToken  string `json:"access_token"`
	RefreshToken string `json:"refresh_token,omitzero"` // The refresh token. Service tokens come without a refresh token.
	IDToken      string `json:"id_token,omitzero"`      // The ID token, for clients that requested the scope openid.
	TokenType    string `json:"token_type"`             // "Bearer", or "DPoP" for a token that is bound to a key
	ExpiresIn    int64  `json:"expires_in"`             // The number of seconds until the access token expires.
	Scope        string `json:"scope"`
	TokenID      string `json:"jti"`
	SessionID    string `json:"session_id,omitzero"`        // The ID of the session. Absent for service tokens.
	IssuedType   string `json:"issued_token_type,omitzero"` // The type of the token, after a token exchange (RFC 8693).

	// The number of seconds until the refresh token expires. Only for clients with the option keycloak_tokens.
	RefreshExpiresIn int64 `json:"refresh_expires_in,omitzero"`
}

// DeviceRequest starts a sign-in for a device or program that has no browser (RFC 8628 §3.1).
type DeviceRequest struct {
	ClientID string `json:"client_id,omitzero"`
	// The client's secret. It is optional in this request, because Keystone requires it only at the token endpoint.
	ClientSecret string     `json:"client_secret,omitzero"`
	Scope        string     `json:"scope,omitzero"`    // Scopes, separated by spaces. The default is all scopes that the person has.
	Resource     StringList `json:"resource,omitzero"` // The services that the tokens are for (RFC 8707).
}

// DeviceResponse holds the two codes of a device sign-in (RFC 8628 §3.2). The device shows user_code to the person, and polls the token
// endpoint with device_code.
type DeviceResponse struct {
	DeviceCode              string `json:"device_code"`
	UserCode                string `json:"user_code"`
	VerificationURI         string `json:"verification_uri"`          // The URL of the page on which the person types the user code.
	VerificationURIComplete string `json:"verification_uri_complete"` // The verification_uri with the user code filled in, for a QR code.
	ExpiresIn               int64  `json:"expires_in"`                // The number of seconds until both codes expire.
	Interval                int64  `json:"interval"`                  // The number of seconds that the device must wait between two polls.
}

// RevokeRequest revokes a token (RFC 7009 §2.1).
type RevokeRequest struct {
	Token         string `json:"token"`
	TokenTypeHint string `json:"token_type_hint,omitzero"` // Keystone accepts this parameter but does not need it.
	ClientID      string `json:"client_id,omitzero"`
	ClientSecret  string `json:"client_secret,omitzero"`
}

// IntrospectRequest checks whether a token is active (RFC 7662 §2.1).
type IntrospectRequest struct {
	Token         string `json:"token"`
	TokenTypeHint string `json:"token_type_hint,omitzero"` // With refresh_token, a client can also check its own refresh tokens.
	ClientID      string `json:"client_id,omitzero"`
	ClientSecret  string `json:"client_secret,omitzero"`
}

// Introspection is the result of introspecting a token (RFC 7662 §2.2). If the token is not active, the response has only the field
// `active`.
type Introspection struct {
	Active    bool       `json:"active"`
	Scope     string     `json:"scope,omitzero"`
	ClientID  string     `json:"client_id,omitzero"`
	Username  string     `json:"username,omitzero"`
	Email     string     `json:"email,omitzero"` // The person's email address. Do not use it to identify the person unless email_verified is true.
	Verified  *bool      `json:"email_verified,omitzero"`
	TokenType string     `json:"token_type,omitzero"`
	ExpiresAt int64      `json:"exp,omitzero"`
	IssuedAt  int64      `json:"iat,omitzero"`
	NotBefore int64      `json:"nbf,omitzero"`
	Subject   string     `json:"sub,omitzero"`
	Audience  StringList `json:"aud,omitzero"`
	Issuer    string     `json:"iss,omitzero"`
	TokenID   string     `json:"jti,omitzero"`
	Roles     []string   `json:"roles,omitzero"`
	SessionID string     `json:"sid,omitzero"`
	AuthTime  int64      `json:"auth_time,omitzero"`
	ACR       string     `json:"acr,omitzero"` // The strength of the sign-in, such as pwd for a password alone. Absent if it is not known.
	// The methods with which the person signed in, as RFC 8176 values. Absent if the methods are not known.
	AMR []string `json:"amr,omitzero"`
	// The name of the identity provider at which the person signed in. Absent if they used none.
	Provider string `json:"idp,omitzero"`
	// The ID of the person's organization, which never changes. Absent if they belong to none.
	OrgID string `json:"org_id,omitzero"`
	// The name of the person's organization. Absent if they belong to none.
	OrgName string `json:"org_name,omitzero"`
	// True for the API key of a robot: an account that is no person. Absent otherwise.
	IsRobot bool `json:"is_robot,omitzero"`

	// The key or certificate that the token is bound to. For a key, `jkt` is the SHA-256 thumbprint of the key that signs DPoP proofs (RFC
	// 9449 §6). For a certificate, `x5t#S256` is the SHA-256 thumbprint of the client's TLS certificate (RFC 8705 §3.2).
	Confirmation map[string]string `json:"cnf,omitzero"`

	// Present if the token came from a token exchange. Its field `sub` names the client that acts for the person (RFC 8693 §4.1).
	Actor map[string]string `json:"act,omitzero"`

	// Claims are the further fields of the answer: for an API its own claims, and otherwise the mapped claims of the token's client.
	// Package client fills them in, as encoding/json does an any. An API's claim without a value is nil.
	Claims map[string]any `json:"-"`
}

// MaxIntrospectBatch is how many tokens one request can ask about.
const MaxIntrospectBatch = 100

// IntrospectBatchRequest checks up to 100 tokens in one request.
type IntrospectBatchRequest struct {
	Tokens []string `json:"tokens"`
}

// IntrospectBatchResponse holds the introspection results, in the same order as the tokens in the request.
type IntrospectBatchResponse struct {
	Results []Introspection `json:"results"`
	// The rules for caching the results. Present only if the request's header Keystone-Cache-Stream identifies a stream that is open on
	// this node.
	Cache *CacheTerms `json:"cache,omitzero"`
}

// LogoutRequest ends the session that the request's access token belongs to, or all sessions of that user.
type LogoutRequest struct {
	AllSessions bool `json:"all_sessions,omitzero"`
}

// LogoutResponse is the result of signing out, with the number of ended sessions.
type LogoutResponse struct {
	Message            string `json:"message"`
	SessionsTerminated int    `json:"sessions_terminated"`
}

// ServerMetadata holds Keystone's endpoints and features, for standard OAuth clients (RFC 8414 §2).
type ServerMetadata struct {
	Issuer                      string `json:"issuer"`
	AuthorizationEndpoint       string `json:"authorization_endpoint"`
	UserinfoEndpoint            string `json:"userinfo_endpoint"`
	EndSessionEndpoint          string `json:"end_session_endpoint"`
	TokenEndpoint               string `json:"token_endpoint"`
	DeviceAuthorizationEndpoint string `json:"device_authorization_endpoint"`
	RevocationEndpoint          string `json:"revocation_endpoint"`
	IntrospectionEndpoint       string `json:"introspection_endpoint"`
	PushedRequestEndpoint       string `json:"pushed_authorization_request_endpoint"` // where applications push authorization requests (RFC 9126)
	// The endpoint at which applications register themselves (RFC 7591). Absent if this registration is turned off.
	RegistrationEndpoint string `json:"registration_endpoint,omitzero"`
	// Whether a client_id can be the URL of a client metadata document.
	ClientDocumentsSupported          bool     `json:"client_id_metadata_document_supported,omitzero"`
	JWKSURI                           string   `json:"jwks_uri"`
	GrantTypesSupported               []string `json:"grant_types_supported"`
	ResponseTypesSupported            []string `json:"response_types_supported"`
	TokenEndpointAuthMethodsSupported []string `json:"token_endpoint_auth_methods_supported"`
	RevocationAuthMethodsSupported    []string `json:"revocation_endpoint_auth_methods_supported"`
	IntrospectionAuthMethodsSupported []string `json:"introspection_endpoint_auth_methods_supported"`
	SubjectTypesSupported             []string `json:"subject_types_supported"`
	SigningAlgorithms                 []string `json:"id_token_signing_alg_values_supported"`
	AuthSigningAlgorithms             []string `json:"token_endpoint_auth_signing_alg_values_supported"`         // The algorithms accepted for private_key_jwt.
	IntrospectionSigningAlgorithms    []string `json:"introspection_endpoint_auth_signing_alg_values_supported"` // The algorithms accepted for private_key_jwt.
	RevocationSigningAlgorithms       []string `json:"revocation_endpoint_auth_signing_alg_values_supported"`    // The algorithms accepted for private_key_jwt.
	ProofAlgorithms                   []string `json:"dpop_signing_alg_values_supported"`                        // The algorithms accepted for DPoP proofs (RFC 9449).
	RequestObjectAlgorithms           []string `json:"request_object_signing_alg_values_supported"`              // The algorithms accepted for signed authorization requests (RFC 9101).
	// The algorithms with which Keystone signs authorization responses, if the response_mode ends in jwt.
	ResponseAlgorithms        []string `json:"authorization_signing_alg_values_supported"`
	IntrospectionAlgorithms   []string `json:"introspection_signing_alg_values_supported"` // The algorithms that sign introspection responses (RFC 9701).
	ResponseModesSupported    []string `json:"response_modes_supported"`
	ChallengeMethodsSupported []string `json:"code_challenge_methods_supported"`
	ScopesSupported           []string `json:"scopes_supported"`
	ClaimsSupported           []string `json:"claims_supported"`
	ACRValuesSupported        []string `json:"acr_values_supported"`
	PromptValuesSupported     []string `json:"prompt_values_supported"`
	UILocalesSupported        []string `json:"ui_locales_supported"`
	ClaimsParameterSupported  bool     `json:"claims_parameter_supported"`
	RequestParameterSupported bool     `json:"request_parameter_supported"`
	// Whether the request_uri parameter is supported. Keystone always includes this field, because the standard tells clients to assume
	// true if the field is missing.
	RequestURIParameterSupported bool `json:"request_uri_parameter_supported"`
	IssuerParameterSupported     bool `json:"authorization_response_iss_parameter_supported"`
	BackchannelLogoutSupported   bool `json:"backchannel_logout_supported"`
	BackchannelSessionSupported  bool `json:"backchannel_logout_session_supported"`

	// Whether access tokens can be bound to the certificate of their client (RFC 8705 §3).
	CertBoundAccessTokens bool `json:"tls_client_certificate_bound_access_tokens,omitzero"`
	// The endpoints for clients with certificates. Absent if this server does not accept client certificates.
	MTLSEndpoints *MTLSEndpoints `json:"mtls_endpoint_aliases,omitzero"`
}

// MTLSEndpoints are the endpoints at which clients can present a TLS certificate (RFC 8705 §5).
type MTLSEndpoints struct {
	Token               string `json:"token_endpoint"`
	Userinfo            string `json:"userinfo_endpoint"`
	Revocation          string `json:"revocation_endpoint"`
	Introspection       string `json:"introspection_endpoint"`
	PushedRequest       string `json:"pushed_authorization_request_endpoint"`
	DeviceAuthorization string `json:"device_authorization_endpoint"`
}

// ResourceMetadata is the metadata that tells clients how to get a token for Keystone's API (RFC 9728 §2).
type ResourceMetadata struct {
	Resource               string   `json:"resource"`              // The value to send in the parameter `resource` when you request a token for this API.
	AuthorizationServers   []string `json:"authorization_servers"` // issuers whose tokens are accepted
	Name                   string   `json:"resource_name"`
	Documentation          string   `json:"resource_documentation"`
	ScopesSupported        []string `json:"scopes_supported"`
	BearerMethodsSupported []string `json:"bearer_methods_supported"`
	ProofAlgorithms        []string `json:"dpop_signing_alg_values_supported"` // The algorithms accepted for DPoP proofs (RFC 9449).
	// Whether access tokens can be bound to the certificate of their client (RFC 8705 §3).
	CertBoundAccessTokens bool `json:"tls_client_certificate_bound_access_tokens,omitzero"`
}

// StringList is one string or a list of them on the wire, as "audience" is.
type StringList []string

// UnmarshalJSON reads both forms.
func (l *StringList) UnmarshalJSON(text []byte) error {
	if len(text) == 0 || text[0] != '"' {
		return json.Unmarshal(text, (*[]string)(l))
	}

	var one string
	if err := json.Unmarshal(text, &one); err != nil {
		return err
	}

	*l = StringList{one}
	return nil
}

// Verified tells a proxy who sent the request. The same values are in the response headers X-Auth-Subject, X-Auth-Type, X-Auth-Client-Id,
// X-Auth-Username, X-Auth-Scope, X-Auth-Roles, X-Auth-Org-Id and X-Auth-Org-Name.
type Verified struct {
	Subject  string   `json:"sub"`
	Type     string   `json:"type"` // The value is "access" for a person's token, or "service" for a client's own token.
	ClientID string   `json:"client_id,omitzero"`
	Username string   `json:"username,omitzero"`
	Scope    string   `json:"scope"` // The token's scopes, separated by spaces.
	Roles    []string `json:"roles,omitzero"`
	OrgID    string   `json:"org_id,omitzero"`   // The ID of the person's organization. Absent if they belong to none.
	OrgName  string   `json:"org_name,omitzero"` // The name of the person's organization. Absent if they belong to none.
	IsRobot  bool     `json:"is_robot,omitzero"` // True for the API key of a robot.
}
