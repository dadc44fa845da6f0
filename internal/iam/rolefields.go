package iam

// RoleFields is like UserFields, for an existing role. No change revokes tokens, because a token's permissions depend
// on the current scopes of its roles.
var RoleFields = Fields[Role]{
	{
		Go: "Name", Name: "name", Needs: Need{Scope: ScopeAdminRoles, Why: "renames the role"},
		Is: plain(func(r *Role) *string { return &r.Name }),
	},
	{Go: "Description", Name: "description", Is: plain(func(r *Role) *string { return &r.Description })},
	{
		Go: "Scopes", Name: "scopes", Audit: "role.scopes_changed",
		Needs: Need{ScopeAdminRoles, "takes access away", InsufficientScope},
		When:  func(old, next *Role) bool { return losesAny(old.Scopes, next.Scopes) },
		Is:    grantList(func(r *Role) *[]ID { return &r.Scopes }),
	},
	{
		Go: "SecondFactor", Name: "second_factor", Needs: decidesOnFactors,
		Is: restriction(func(r *Role) *bool { return &r.SecondFactor }),
	},
	{
		Go: "Protected", Name: "protected", Needs: decidesOnHelpDesk, Audit: "role.protection_changed",
		Is: restriction(func(r *Role) *bool { return &r.Protected }),
	},
	{Go: "BuiltIn", Is: plain(func(r *Role) *bool { return &r.BuiltIn })},
	{Go: "DirectoryName", Name: "displayName", Is: plain(func(r *Role) *string { return &r.DirectoryName })},
	{Go: "ExternalID", Name: "externalId", Is: plain(func(r *Role) *string { return &r.ExternalID })},

	{Go: "ID", Is: plain(func(r *Role) *ID { return &r.ID })},
	{Go: "CreatedAt", Is: plain(func(r *Role) *Time { return &r.CreatedAt })},
	{Go: "UpdatedAt", Is: plain(func(r *Role) *Time { return &r.UpdatedAt })},
	{Go: "Version", Is: plain(func(r *Role) *uint64 { return &r.Version })},
	{Go: "Fed", Is: plain(func(r *Role) *bool { return &r.Fed })},
}

var decidesOnFactors = Need{
	ScopeAdminRoles, "can weaken sign-in security for users with this role, or sign them out", InsufficientScope,
}
