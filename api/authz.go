package api

// AuthzCheck asks whether somebody may do something.
type AuthzCheck struct {
	Subject string `json:"subject"` // The ID of a user, or a client_id, as in the sub claim of tokens.
	Scope   string `json:"scope"`
}

// AuthzVerdict is the result of a permission check.
type AuthzVerdict struct {
	Allowed bool `json:"allowed"`
	// Reason is granted_by_role, granted_to_client, superuser, not_held, disabled or unknown_subject.
	Reason string   `json:"reason"`
	Roles  []string `json:"roles"` // The names of the roles that grant the permission.
}

// AuthzBulkRequest has up to 1000 permission checks.
type AuthzBulkRequest struct {
	Checks []AuthzCheck `json:"checks,omitzero"`
}

// AuthzBulkResponse holds the answers in the order of the questions.
type AuthzBulkResponse struct {
	Results []AuthzVerdict `json:"results"`
}
