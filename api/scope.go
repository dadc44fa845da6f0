package api

// CreateScopeRequest creates a scope, which can then be given to roles and clients.
type CreateScopeRequest struct {
	Name        string `json:"name"` // by convention action:resource
	Description string `json:"description,omitzero"`
	Resource    string `json:"resource,omitzero"`
	Action      string `json:"action,omitzero"`
}

// Scope is one permission.
type Scope struct {
	ID          string `json:"id"`
	Name        string `json:"name"`
	Description string `json:"description"`
	Resource    string `json:"resource"`
	Action      string `json:"action"`
	// Whether the scope comes from the center of this site, and can only be changed there.
	Fed bool `json:"fed,omitzero"`
}
