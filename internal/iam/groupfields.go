package iam

import "slices"

var (
	changesMembers  = Need{ScopeAdminRoles, "changes the permissions of the group's members", InsufficientScope}
	decidesOnGrants = Need{ScopeAdminRoles, "decides how memberships are given", InsufficientScope}
)

// GroupFields is like UserFields, for an existing group. Package resource checks the access that a change gives or
// takes away.
var GroupFields = slices.Concat(groupDefinition, GroupOptions, groupBookkeeping)

var groupDefinition = Fields[Group]{
	{
		Go: "Name", Name: "name", Needs: Need{ScopeAdminRoles, "renames the group", InsufficientScope},
		Is: plain(func(g *Group) *string { return &g.Name }),
	},
	{Go: "Description", Name: "description", Is: plain(func(g *Group) *string { return &g.Description })},
	{
		Go: "Roles", Name: "roles", Needs: changesMembers, Audit: "group.roles_changed",
		Is: grantList(func(g *Group) *[]ID { return &g.Roles }),
	},
	{
		Go: "Parents", Name: "parents", Needs: changesMembers, Audit: "group.parents_changed",
		Is: grantList(func(g *Group) *[]ID { return &g.Parents }),
	},
	{Go: "Provider", Name: "provider", Needs: changesMembers, Is: plain(func(g *Group) *ID { return &g.Provider })},
	{
		Go: "ExternalID", Name: "external_id", Needs: changesMembers,
		When: func(_, next *Group) bool { return !next.Provider.IsZero() },
		Is:   plain(func(g *Group) *string { return &g.ExternalID }),
	},
}

// GroupOptions say who may give a group's memberships, and how. They don't change what a member has, and an
// organization can't change them. The marks of imports depend on their order, so only append, with a command version.
var GroupOptions = Fields[Group]{
	{
		Go: "Protected", Name: "protected", Needs: decidesOnHelpDesk, Audit: "group.protection_changed",
		Is: restriction(func(g *Group) *bool { return &g.Protected }),
	},
	{
		Go: "ManagedBy", Name: "managed_by", Audit: "group.managers_changed",
		Needs: Need{ScopeAdminRoles, "decides who can add members", InsufficientScope},
		Is:    grantList(func(g *Group) *[]ID { return &g.ManagedBy }),
	},
	{
		Go: "AllowRequests", Name: "allow_requests",
		Needs: Need{ScopeAdminRoles, "lets every user ask to join the group", InsufficientScope},
		Is:    permission(func(g *Group) *bool { return &g.AllowRequests }),
	},
	{
		Go: "SecondPerson", Name: "require_second_person", Needs: decidesOnGrants,
		Is: restriction(func(g *Group) *bool { return &g.SecondPerson }),
	},
	{
		Go: "MaxMembership", Name: "max_membership", Needs: decidesOnGrants,
		Is: timeLimit(func(g *Group) *int64 { return &g.MaxMembership }),
	},
}

var groupBookkeeping = Fields[Group]{
	{Go: "ID", Is: plain(func(g *Group) *ID { return &g.ID })},
	{Go: "Provisioned", Is: plain(func(g *Group) *bool { return &g.Provisioned })},
	{Go: "Organization", Is: plain(func(g *Group) *ID { return &g.Organization })},
	{Go: "Fed", Is: plain(func(g *Group) *bool { return &g.Fed })},
	{Go: "CreatedAt", Is: plain(func(g *Group) *Time { return &g.CreatedAt })},
	{Go: "UpdatedAt", Is: plain(func(g *Group) *Time { return &g.UpdatedAt })},
	{Go: "Version", Is: plain(func(g *Group) *uint64 { return &g.Version })},
}
