package api

// TokenQuestion checks whether a token is active. If the token is not active, the response explains why.
type TokenQuestion struct {
	Token string `json:"token"` // an access token or an API key
	// Set this field to see the introspection result that a specific client would get. Without this field, you get the result for a client
	// that may introspect every token.
	ClientID string `json:"client_id,omitzero"`
}

// TokenExplanation is the introspection result for a token, with the reason for that result.
type TokenExplanation struct {
	Active bool `json:"active"`
	// The value is `active` for an active token. Otherwise it is a code such as `expired`, `revoked` or `wrong_audience`.
	Reason      string   `json:"reason"`
	Explanation string   `json:"explanation"`     // A sentence that explains the reason.
	Remedy      string   `json:"remedy,omitzero"` // How to solve the problem.
	Notes       []string `json:"notes"`           // Reasons why a service might refuse the token even though it is active.
	Genuine     bool     `json:"genuine"`         // whether this cluster issued the token
	// The claims in the token. They may be forged unless `genuine` is true.
	Claims map[string]any `json:"claims,omitzero"`
	// The introspection response, if the token is active.
	Answer map[string]any `json:"answer,omitzero"`
}
