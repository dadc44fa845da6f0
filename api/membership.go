package api

import "time"

// Membership says who gave a user one of their direct groups or roles, and until when.
type Membership struct {
	Group string `json:"group,omitzero"` // The name of the group. Either group or role is set.
	Role  string `json:"role,omitzero"`  // the name
	MembershipTerms
}

// MembershipTerms say who gave a membership, when it ends, and whether it is in effect.
type MembershipTerms struct {
	// Who gave the membership: administrator, scim, import or provider. At a site, the value can also be center.
	Source string `json:"source"`
	// The identity provider that gave the membership. Absent for other sources, and if the provider was deleted.
	Provider string `json:"provider,omitzero"`
	// When the membership ends. Absent if it has no end.
	Until *time.Time `json:"until,omitzero"`
	// Either active, or the reason why the membership is not in effect: ended, provider_disabled or not_linked.
	State string `json:"state"`
}

// ImportMembership says who gave an imported user one of their groups or roles, and until when.
type ImportMembership struct {
	Group    string    `json:"group,omitempty"`    // The name of the group. Either group or role is set.
	Role     string    `json:"role,omitempty"`     // the name
	Source   string    `json:"source,omitempty"`   // Who gave the membership: administrator, scim, import or provider.
	Provider string    `json:"provider,omitempty"` // the name of the identity provider, if the source is provider
	Until    time.Time `json:"until,omitzero"`     // when the membership ends
}

// AccessPreviewRequest describes a change to preview without making it.
type AccessPreviewRequest struct {
	// One of client, group, members, provider, role, scope, settings, site, site_profile or user. With members, name is a group, and change
	// has add and remove.
	Kind string `json:"kind"`
	// The ID or name of the resource, as in its API path. Not needed for the settings.
	Name string `json:"name,omitzero"`
	// Up to 1,000 IDs or names instead of name, to preview the same change for each of them.
	Names []string `json:"names,omitzero"`
	// For users, instead of change: end_sessions, lock, lock_down, block, set_password or remove_factors.
	Action string `json:"action,omitzero"`
	// The body of the PATCH request to preview. For users, it can have is_active, is_superuser, roles, groups, expires_at, add_roles and
	// remove_roles.
	Change map[string]any `json:"change,omitzero"`
	// Whether only sites and device passwords matter. A cluster without sites, LDAP or RADIUS then answers at once, and checks nothing.
	SitesOnly bool `json:"sites_only,omitzero"`
	// Whether to preview deleting the resource instead of changing it.
	Delete bool `json:"delete,omitzero"`
}
