package api

import "time"

// Membership says who assigned a group or role directly to a user, and when the assignment ends.
type Membership struct {
	// The name of the group. Each entry has either the field `group` or the field `role`.
	Group string `json:"group,omitzero"`
	Role  string `json:"role,omitzero"` // the name
	MembershipTerms
}

// MembershipTerms say who assigned a membership, when it ends, and whether it is in effect.
type MembershipTerms struct {
	// Who assigned the membership: administrator, scim, import or provider. At a site, the value can also be center.
	Source string `json:"source"`
	// The identity provider that assigned the membership. Absent if the membership has another source, or if the provider was deleted.
	Provider string `json:"provider,omitzero"`
	// When the membership ends. Absent if it has no end.
	Until *time.Time `json:"until,omitzero"`
	// Either active, or the reason why the membership is not in effect: ended, provider_disabled or not_linked.
	State string `json:"state"`
}

// ImportMembership says who assigned a group or role to an imported user, and when the assignment ends.
type ImportMembership struct {
	// The name of the group. Each entry has either the field `group` or the field `role`.
	Group  string `json:"group,omitempty"`
	Role   string `json:"role,omitempty"`   // the name
	Source string `json:"source,omitempty"` // Who assigned the group or role: administrator, scim, import or provider.
	// The name of the identity provider, if `source` is `provider`.
	Provider string    `json:"provider,omitempty"`
	Until    time.Time `json:"until,omitzero"` // when the membership ends
}

// AccessPreviewRequest describes a change to preview without making it.
type AccessPreviewRequest struct {
	// The kind of resource: client, group, members, provider, role, scope, settings, site, site_profile or user. If the kind is `members`,
	// set `name` to the group, and put the lists `add` and `remove` into the field `change`.
	Kind string `json:"kind"`
	// The ID or name of the resource, as in its API path. Not needed for the settings.
	Name string `json:"name,omitzero"`
	// Up to 1,000 IDs or names, to preview the same change for each of these resources. Send either this field or the field `name`.
	Names []string `json:"names,omitzero"`
	// The action to preview for a user: `end_sessions`, `lock`, `lock_down`, `block`, `set_password` or `remove_factors`. Send either this
	// field or the field `change`.
	Action string `json:"action,omitzero"`
	// The body of the PATCH request to preview. For a user, the body can have the fields is_active, is_superuser, roles, groups,
	// expires_at, add_roles and remove_roles.
	Change map[string]any `json:"change,omitzero"`
	// Set to true if you need only the effects on sites and device passwords. If the cluster uses no sites, LDAP or RADIUS, Keystone then
	// answers immediately without checking anything.
	SitesOnly bool `json:"sites_only,omitzero"`
	// Whether to preview deleting the resource instead of changing it.
	Delete bool `json:"delete,omitzero"`
}
