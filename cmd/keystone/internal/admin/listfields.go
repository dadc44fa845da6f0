package admin

import (
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

func clientLists(c api.Client, r *api.PatchClientRequest) []editableList {
	const everybody = "everybody except outsiders can use the application"
	withoutRedirects := ""
	if len(c.RedirectURIs) > 0 {
		withoutRedirects = "the client's default grant types include the password grant"
	}

	return []editableList{
		{flag: "scope", now: c.Scopes, request: &r.Scopes},
		{flag: "requestable-scope", now: c.RequestableScopes, request: &r.RequestableScopes},
		{flag: "audience", now: c.Audiences, request: &r.Audiences, ifEmpty: "the client's tokens have the default audience"},
		{
			flag:    "grant-type",
			now:     c.GrantTypes,
			request: &r.GrantTypes,
			key:     shorthand.LongGrant,
			ifEmpty: "the client has the default grant types",
		},
		{flag: "redirect-uri", now: c.RedirectURIs, request: &r.RedirectURIs, key: typed.URL, ifEmpty: withoutRedirects},
		{flag: "logout-uri", now: c.PostLogoutRedirectURIs, request: &r.PostLogoutRedirectURIs, key: typed.URL},
		{flag: "web-origin", now: c.WebOrigins.Value, request: &r.WebOrigins, key: typed.URL},
		{flag: "open-path", now: c.OpenPaths.Value, request: &r.OpenPaths},
		{
			flag:    "route",
			now:     c.Routes.Value,
			request: &r.Routes,
			key:     func(text string) string { return iam.ParseRoute(text).String() },
			ifEmpty: "every token for the API can reach all of its paths",
		},
		{
			flag:    "allowed-ip",
			now:     c.AllowedIPs,
			request: &r.AllowedIPs,
			key:     typed.Line,
			ifEmpty: "the client can connect from any address",
		},
		{flag: "allowed-role", now: c.AllowedRoles.Value, request: &r.AllowedRoles, ifEmpty: everybody},
		{flag: "allowed-group", now: c.AllowedGroups.Value, request: &r.AllowedGroups, key: iam.Fold, ifEmpty: everybody},
		{flag: "self-service-keys", now: c.SelfServiceKeys.Value, request: &r.SelfServiceKeys},
		{flag: "admit", now: c.Admit.Value, request: &r.Admit, key: iam.Fold},
	}
}

func roleLists(role api.Role, r *api.PatchRoleRequest) []editableList {
	return []editableList{{flag: "scope", now: role.Scopes, request: &r.Scopes}}
}

func groupLists(g api.Group, r *api.GroupSpec) []editableList {
	return []editableList{
		{flag: "role", now: g.Roles, request: &r.Roles},
		{flag: "parent", now: g.Parents, request: &r.Parents, key: iam.Fold},
		{flag: "managed-by", now: g.ManagedBy, request: &r.ManagedBy, key: iam.Fold},
	}
}

func providerLists(p api.Provider, r *api.ProviderSettings) []editableList {
	return []editableList{
		{
			flag:    "organization",
			now:     p.Organizations,
			request: &r.Organizations,
			key:     iam.Fold,
			ifEmpty: "people from any organization can sign in",
		},
		{flag: "domain", now: p.Domains, request: &r.Domains, key: typed.Domain},
		{flag: "address", now: p.Addresses, request: &r.Addresses, key: typed.URL},
		{flag: "group-role", now: p.GroupRoles, request: &r.GroupRoles, key: groupRoleKey},
	}
}

// groupRoleKey ignores letter case, and spaces around the parts of ROLE=GROUP_DN.
func groupRoleKey(rule string) string {
	parts := strings.FieldsFunc(iam.Fold(rule), func(r rune) bool { return r == '=' || r == ',' })
	for i := range parts {
		parts[i] = strings.TrimSpace(parts[i])
	}
	return strings.Join(parts, ",")
}

func webhookLists(w api.Webhook, r *api.WebhookSettings) []editableList {
	return []editableList{{flag: "event", now: w.Events, request: &r.Events, ifEmpty: "the webhook gets all events"}}
}
