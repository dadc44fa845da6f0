package api

// TokenQuestion asks whether a token is active, and if not, why.
type TokenQuestion struct {
	Token string `json:"token"` // an access token or an API key
	// The client that would introspect the token. By default, Keystone answers as if the client may introspect every token.
	ClientID string `json:"client_id,omitzero"`
}

// TokenExplanation gives the introspection result for a token, and the reason for that result.
type TokenExplanation struct {
	Active bool `json:"active"`
	// `active`, or the reason as a code, such as `expired`, `revoked` or `wrong_audience`.
	Reason      string   `json:"reason"`
	Explanation string   `json:"explanation"`     // A sentence that explains the reason.
	Remedy      string   `json:"remedy,omitzero"` // what to do about it
	Notes       []string `json:"notes"`           // why a service may refuse the token although it is active
	Genuine     bool     `json:"genuine"`         // whether this cluster issued the token
	// The claims in the token. They may be forged unless `genuine` is true.
	Claims map[string]any `json:"claims,omitzero"`
	// The introspection response, if the token is active.
	Answer map[string]any `json:"answer,omitzero"`
}
