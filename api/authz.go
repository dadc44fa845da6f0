package api

// AuthzCheck checks whether a user or client has a permission.
type AuthzCheck struct {
	Subject string `json:"subject"` // The ID of a user, or a client_id, as in the sub claim of tokens.
	Scope   string `json:"scope"`   // The scope (permission) to check.
}

// AuthzVerdict is the result of a permission check.
type AuthzVerdict struct {
	Allowed bool `json:"allowed"`
	// Why access is allowed or denied: "granted_by_role", "granted_to_client", "superuser", "not_held" (the user or client lacks the
	// scope), "disabled" or "unknown_subject".
	Reason string   `json:"reason"`
	Roles  []string `json:"roles"` // The names of the roles that grant the permission.
}

// AuthzBulkRequest checks up to 1000 permissions in one request.
type AuthzBulkRequest struct {
	Checks []AuthzCheck `json:"checks,omitzero"`
}

// AuthzBulkResponse holds the results of the permission checks, in the same order as in the request.
type AuthzBulkResponse struct {
	Results []AuthzVerdict `json:"results"`
}
