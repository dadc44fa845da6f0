//go:build clusters

package accessmodel

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// changes are the requests that a limited administrator tries. They say nothing about what is allowed.
var changes = map[string]func(*administration) (any, error){
	"create user":                   func(a *administration) (any, error) { return a.createUser(a.name(userNames[1:3]), a.roles()) },
	"create user with default role": func(a *administration) (any, error) { return a.createUser(userNames[2], nil) },
	"delete user":                   func(a *administration) (any, error) { return nil, a.as.DeleteUser(a.ctx, a.name(userNames[:3])) },
	"set roles": func(a *administration) (any, error) {
		name := a.name(userNames)
		if name == "limited" {
			return a.as.SetRoles(a.ctx, name, append(a.roles(), "limited"))
		}
		return a.as.SetRoles(a.ctx, name, a.roles())
	},
	"update user": func(a *administration) (any, error) {
		value := new(flip(a.rt, "value"))
		return a.as.UpdateUser(a.ctx, a.name(userNames[:3]), pick(a.rt, "member", []api.UpdateUserRequest{
			{IsActive: value}, {IsActive: value}, {IsVerified: value}, {IsSuperuser: value},
		}...))
	},
	"set password": func(a *administration) (any, error) {
		return a.as.SetPassword(a.ctx, a.takeOver("user", userNames), "")
	},
	"set address": func(a *administration) (any, error) {
		user, err := a.as.User(a.ctx, a.takeOver("user", userNames))
		if err != nil {
			return nil, err
		}
		return a.as.UpdateUser(a.ctx, user.ID, api.UpdateUserRequest{Email: new("x" + user.Email)})
	},
	"set attributes": func(a *administration) (any, error) {
		return a.as.UpdateUser(a.ctx, a.name(userNames), api.UpdateUserRequest{ProfileChange: api.ProfileChange{Attributes: a.attributes()}})
	},

	"create key for user": func(a *administration) (any, error) {
		return a.createKey(client.KeyOwner{User: a.takeOver("user", userNames)})
	},
	"create key for client": func(a *administration) (any, error) {
		return a.createKey(client.KeyOwner{Client: a.takeOver("client", []string{"service", "service", "one"})})
	},
	"create link": func(a *administration) (any, error) { return a.createLink(a.takeOver("user", userNames)) },

	"set groups": func(a *administration) (any, error) {
		return a.as.UpdateUser(a.ctx, a.name(userNames), api.UpdateUserRequest{Groups: new(a.some("groups", groupNames...))})
	},
	"change members": func(a *administration) (any, error) {
		people := []string{a.name(userNames)}
		return a.as.ChangeMembers(a.ctx, a.name(groupNames), pick(a.rt, "direction", api.MembersRequest{Add: people}, api.MembersRequest{Remove: people}))
	},
	"update group": func(a *administration) (any, error) {
		if flip(a.rt, "nesting") {
			return a.as.PatchGroup(a.ctx, "South", api.GroupSpec{Parents: api.To(a.some("parents", "North"))})
		}
		return a.as.PatchGroup(a.ctx, a.name(groupNames), api.GroupSpec{Roles: api.To(a.some("roles", append(roleNames, "admin")...))})
	},

	"create role": func(a *administration) (any, error) { return a.createRole(roleNames[2]) },
	"set scopes of role": func(a *administration) (any, error) {
		return a.as.PatchRole(a.ctx, a.name(roleNames), api.PatchRoleRequest{Scopes: api.To(a.some("scopes", someScopes...))})
	},
	"update role": func(a *administration) (any, error) {
		return a.as.PatchRole(a.ctx, a.name(roleNames), pick(a.rt, "member", []api.PatchRoleRequest{
			{Name: api.To(a.name(roleNames))}, {SecondFactor: api.To(flip(a.rt, "value"))},
		}...))
	},
	"delete role": func(a *administration) (any, error) { return nil, a.as.DeleteRole(a.ctx, a.name(roleNames)) },

	"create client": func(a *administration) (any, error) { return a.createClient(clientNames[2]) },
	"delete client": func(a *administration) (any, error) { return nil, a.as.DeleteClient(a.ctx, a.name(clientNames)) },
	"rotate secret": func(a *administration) (any, error) {
		return a.as.RotateSecret(a.ctx, a.takeOver("client", clientNames), api.RotateSecretRequest{})
	},
	"set lists of client": func(a *administration) (any, error) {
		var r api.PatchClientRequest
		switch member := a.name([]string{"scopes", "requestable_scopes", "audiences", "grant_types", "redirect_uris"}); member {
		case "scopes":
			r.Scopes = api.To(a.some(member, someScopes...))
		case "requestable_scopes":
			r.RequestableScopes = api.To(a.some(member, orders))
		case "audiences":
			r.Audiences = api.To(a.some(member, "stock", "depot"))
		case "grant_types":
			r.GrantTypes = api.To(a.some(member, someGrants...))
		case "redirect_uris":
			r.RedirectURIs = api.To(a.some(member, callback, callback+"2"))
		}
		return a.as.PatchClient(a.ctx, a.name(clientNames), r)
	},
	"update client": func(a *administration) (any, error) {
		value := flip(a.rt, "value")
		return a.as.PatchClient(a.ctx, a.name(clientNames), pick(a.rt, "member", []api.PatchClientRequest{
			{IsActive: api.To(&value)}, {IsTrusted: api.To(value)}, {FirstParty: api.To(&value)},
		}...))
	},
	"set access rules": func(a *administration) (any, error) {
		return a.as.PatchClient(a.ctx, a.name(clientNames), api.PatchClientRequest{ClientOptions: pick(a.rt, "rule", []api.ClientOptions{
			{AllowedGroups: api.To(a.some("allowed groups", groupNames...))}, {SecondFactor: api.To(flip(a.rt, "value"))},
		}...)})
	},
	"set mappings": func(a *administration) (any, error) {
		if flip(a.rt, "SAML") {
			return a.as.PatchClient(a.ctx, "sp", api.PatchClientRequest{SAML: api.To(a.samlMapping())})
		}
		return a.as.PatchClient(a.ctx, a.name(clientNames), api.PatchClientRequest{ClientOptions: api.ClientOptions{Claims: a.claims()}})
	},

	"disable the provider of a group": func(a *administration) (any, error) {
		return a.as.PatchProvider(a.ctx, "acme", api.ProviderSettings{Enabled: api.To(false)})
	},
	"remove a provider link": func(a *administration) (any, error) {
		ended, err := a.as.ResetUserFactors(a.ctx, "remote")
		a.linked = a.linked && err != nil
		return ended, err
	},
	"create or delete provider": func(a *administration) (any, error) {
		if flip(a.rt, "delete") {
			return nil, a.as.DeleteProvider(a.ctx, "oidc")
		}
		return a.createProvider(a.name([]string{"oidc", "ldap"}))
	},
	"update provider": func(a *administration) (any, error) {
		value := api.To(flip(a.rt, "value"))
		return a.as.PatchProvider(a.ctx, "oidc", pick(a.rt, "member", []api.ProviderSettings{
			{Enabled: value}, {SignUp: value}, {TrustMFA: value}, {TrustEmail: value}, {ClientID: api.To("other")},
		}...))
	},
	"change setting": func(a *administration) (any, error) {
		name := a.name(sortedKeys(settingValues))
		return a.as.ChangeSettings(a.ctx, map[string]*string{name: new(a.name(settingValues[name]))})
	},
}
