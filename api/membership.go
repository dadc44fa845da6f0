package api

import "time"

// Membership is one group or role that was assigned directly to a user. The entry says who made the assignment, and when it ends.
type Membership struct {
	// The name of the group. Each entry has either the field `group` or the field `role`.
	Group string `json:"group,omitzero"`
	Role  string `json:"role,omitzero"` // The name of the role.
	MembershipTerms
}

// MembershipTerms are the source, end time and state of a membership.
type MembershipTerms struct {
	// Who assigned the membership: "administrator", "scim", "import" or "provider". At a site, the value can also be "center" (your main
	// cluster). Group managers and invitations count as "administrator".
	Source string `json:"source"`
	// The identity provider that assigned the membership. Absent if the membership has another source, or if the provider was deleted.
	Provider string `json:"provider,omitzero"`
	// When the membership ends. Absent if it has no end.
	Until *time.Time `json:"until,omitzero"`
	// The state of the membership: `active`, `ended`, `provider_disabled` or `not_linked`. Only an active membership is in effect.
	// `provider_disabled` means that the identity provider that assigned it is disabled. `not_linked` means that the user's account is not
	// linked to that provider.
	State string `json:"state"`
}

// ImportMembership is one group or role of an imported user. The entry says who assigned the group or role, and when the assignment ends.
type ImportMembership struct {
	// The name of the group. Each entry has either the field `group` or the field `role`.
	Group  string `json:"group,omitempty"`
	Role   string `json:"role,omitempty"`   // The name of the role.
	Source string `json:"source,omitempty"` // Who assigned the group or role: "administrator", "scim", "import" or "provider".
	// The name of the identity provider, if `source` is `provider`.
	Provider string    `json:"provider,omitempty"`
	Until    time.Time `json:"until,omitzero"` // when the membership ends
}

// AccessPreviewRequest previews who would lose access through a change. The change is not made.
type AccessPreviewRequest struct {
	// The kind of resource: "client", "group", "members", "organization", "provider", "role", "scope", "settings", "site",
	// "site_profile" or "user". To
	// preview changes to a group's members, use "members" and set the field `name` to the group's name. Then put the lists `add` and
	// `remove` into the field `change`.
	Kind string `json:"kind"`
	// The ID or name of the resource, as in its API path. Not needed if `kind` is "settings".
	Name string `json:"name,omitzero"`
	// Up to 1,000 IDs or names, to preview the same change for each of these resources. Send either this field or the field `name`.
	Names []string `json:"names,omitzero"`
	// The action to preview for a user: `end_sessions`, `lock`, `lock_down`, `block`, `set_password` or `remove_factors`. Send either this
	// field or the field `change`.
	Action string `json:"action,omitzero"`
	// The body of the PATCH request to preview. For a user, the body can have the fields is_active, false_alarm, is_superuser, is_outsider, organization,
	// roles, groups, expires_at, add_roles and remove_roles.
	Change map[string]any `json:"change,omitzero"`
	// Set to true to skip the preview if the cluster has no sites (remote clusters), API keys or device passwords. A
	// skipped preview reports that nobody loses access. Use this option if you only need the effect on these.
	SitesOnly bool `json:"sites_only,omitzero"`
	// Whether to preview deleting the resource instead of changing it.
	Delete bool `json:"delete,omitzero"`
	// Whether to preview adding a provider or an organization. The field `change` then has the body of the POST request.
	Create bool `json:"create,omitzero"`
}
