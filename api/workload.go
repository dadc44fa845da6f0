package api

// Workload is a pod or a CI job that authenticates as a client. It uses a token from its own platform instead of a client secret.
type Workload struct {
	Issuer  string `json:"issuer"`  // the `iss` claim of the platform's tokens
	Subject string `json:"subject"` // The exact `sub` claim that the workload's token must have.
	// Values that additional claims must have. A slash selects a nested field, as in `kubernetes.io/namespace`.
	Claims map[string]string `json:"claims,omitzero"`
	// The issuer's public keys, if Keystone can't fetch them over the network. Without `jwks` and `jwks_uri`, Keystone finds the keys through
	// discovery.
	JWKS    KeySet `json:"jwks,omitzero"`
	JWKSURI string `json:"jwks_uri,omitzero"` // The URL from which Keystone fetches the issuer's keys, instead of using discovery.
	CA      string `json:"ca,omitzero"`       // the certificate authority of the issuer's server, in PEM
	// The token that Keystone sends when it fetches the issuer's keys. The token is never returned. Leave the field out to keep the
	// current token. Send an empty value to remove the token.
	BearerToken *string `json:"bearer_token,omitzero"`
	// Whether a bearer token is stored. Keystone ignores this field in requests.
	HasBearerToken bool `json:"has_bearer_token,omitzero"`
}
