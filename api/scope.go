package api

// CreateScopeRequest creates a scope. You can then give the scope to roles and clients.
type CreateScopeRequest struct {
	Name        string `json:"name"` // The scope's name. The usual form is action:resource, as in read:orders.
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
	// Only at a site: whether the scope was copied from the center (your main cluster). You can change such a scope only at the center.
	Fed bool `json:"fed,omitzero"`
}
