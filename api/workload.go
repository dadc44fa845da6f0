package api

// Workload is a pod or a CI job that authenticates as a client with a token from its own platform, and holds no secret from Keystone.
type Workload struct {
	Issuer  string `json:"issuer"`  // the `iss` claim of the platform's tokens
	Subject string `json:"subject"` // The exact `sub` claim of the platform's tokens.
	// Values that additional claims must have. A slash selects a nested field, as in `kubernetes.io/namespace`.
	Claims map[string]string `json:"claims,omitzero"`
	// The issuer's public keys, for networks from which they can't be fetched. Without `jwks` and `jwks_uri`, discovery finds them.
	JWKS    KeySet `json:"jwks,omitzero"`
	JWKSURI string `json:"jwks_uri,omitzero"` // where the keys are fetched, without discovery
	CA      string `json:"ca,omitzero"`       // the certificate authority of the issuer's server, in PEM
	// Sent when the keys are fetched, and never shown again. Absent: the present one stays. Empty: none is sent.
	BearerToken *string `json:"bearer_token,omitzero"`
	// Whether a bearer token is stored. It is ignored in requests.
	HasBearerToken bool `json:"has_bearer_token,omitzero"`
}
