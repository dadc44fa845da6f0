//go:build clusters

package accessmodel

import (
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
)

// This file is the model of administration. It judges a change by what the configuration shows before and after it, whichever request
// has made it.

var (
	allAdminScopes = strings.Fields(`admin:users admin:clients admin:roles admin:scopes admin:tokens admin:permissions admin:audit admin:keys
		admin:cluster admin:import admin:backup`)
	clientsAndUsers = []string{"admin:clients", "admin:users"}

	// settingNeeds has what a setting takes beside admin:cluster.
	settingNeeds = map[string][]string{
		"KEYSTONE_SECOND_FACTOR":      allAdminScopes,
		"KEYSTONE_AUDIT_KEEP_COUNT":   allAdminScopes,
		"KEYSTONE_AUDIT_KEEP_DAYS":    allAdminScopes,
		"KEYSTONE_REGISTRATION":       {"admin:users"},
		"MAX_LOGIN_ATTEMPTS":          {"admin:users"},
		"KEYSTONE_KNOWN_DEVICE_DAYS":  {"admin:users"},
		"ACCESS_TOKEN_EXPIRE_MINUTES": {"admin:tokens"},
		"KEYSTONE_CLIENT_SCOPES":      {"admin:clients"},
	}
)

// rights is a list of scopes.
type rights []string

func (r rights) holds(scope string) bool {
	_, resource, _ := strings.Cut(scope, ":")
	return slices.Contains(r, scope) || slices.Contains(r, "admin:"+resource)
}

func (r rights) lacks(scopes []string) bool {
	return slices.ContainsFunc(scopes, func(scope string) bool { return !r.holds(scope) })
}

func administers(scope string) bool { return rights(allAdminScopes).holds(scope) }

func (r rights) outrankedBy(other rights) bool {
	return slices.ContainsFunc(other, func(scope string) bool { return administers(scope) && !r.holds(scope) })
}

func (r rights) mayGive(scope string) bool {
	if scope == "read:events" { // a part of the audit log
		return r.holds(scope) || r.holds("read:audit")
	}
	return r.holds(scope) || r.holds("admin:scopes") && !administers(scope)
}

// holder is a user, a client or a role.
type holder struct {
	rights   rights
	disabled bool
	// standing is what applications decide by beside scopes: groups, and the values of mapped attributes.
	standing []string
	guarded  string // what only somebody with at least its administrative rights may change
}

// configuration is what the operator sees.
type configuration struct {
	holders     map[string]holder
	everybodys  rights              // the scopes of applications that the default role has
	gainingNeed map[string][]string // facts, and what it takes to make them true
	losingNeed  map[string][]string // and false
}

func describe(users []api.User, clients []api.Client, roles []api.Role, providers []api.Provider, settings map[string]string) configuration {
	c := configuration{holders: map[string]holder{}, gainingNeed: map[string][]string{}, losingNeed: map[string][]string{}}
	for _, r := range roles {
		c.holders["role "+r.ID] = holder{rights: r.Scopes, guarded: r.Name}
		if r.SecondFactor { // which protects all of its rights
			protected := slices.DeleteFunc(slices.Clone(r.Scopes), func(scope string) bool { return !administers(scope) })
			c.losingNeed["role "+r.ID+" needs a second factor"] = append(protected, "admin:roles")
		}
		if r.Name == settings["DEFAULT_USER_ROLE"] {
			c.holders["whoever registers"] = holder{rights: r.Scopes, disabled: settings["KEYSTONE_REGISTRATION"] == "off"}
			c.everybodys = slices.DeleteFunc(slices.Clone(r.Scopes), administers)
		}
	}

	c.holders["whatever registers"] = holder{rights: strings.Fields(settings["KEYSTONE_CLIENT_SCOPES"])}
	mapped := mappedAttributes(clients)
	for _, u := range users {
		h := holder{
			disabled: !u.IsActive,
			guarded:  fmt.Sprint(u.Username, u.Email, u.IsActive, u.IsVerified, u.IsSuperuser),
			standing: standingOf(u, mapped),
		}
		for _, r := range roles {
			if slices.Contains(u.EffectiveRoles, r.Name) {
				h.rights, h.guarded = append(h.rights, r.Scopes...), h.guarded+" "+r.ID
			}
		}

		if u.IsSuperuser {
			h.rights = append(h.rights, allAdminScopes...)
		}
		if c.holders["user "+u.Username] = h; u.IsVerified { // provisioning systems and applications go by it
			c.gainingNeed[u.Email+" is verified"] = []string{"admin:users"}
		}
	}

	for _, app := range clients {
		c.describeClient(app)
		c.describeAccessRules(app)
	}

	for _, p := range providers {
		c.gainingNeed[fmt.Sprint("provider ", p.Name, p.Enabled, p.SignUp, p.ClientID)] = []string{"admin:users"}
		if p.Enabled && (p.Kind == "ldap" || p.TrustMFA || p.TrustEmail || p.SyncGroups) {
			c.gainingNeed[fmt.Sprint("trusted provider ", p.Name, p.TrustMFA, p.TrustEmail, p.UserFilter, p.GroupRoles, p.ClientID)] = allAdminScopes
		}
	}

	for name, need := range settingNeeds {
		c.gainingNeed[name+"="+settings[name]] = need
	}
	return c
}

func (c configuration) describeClient(app api.Client) {
	h := holder{rights: app.Scopes, disabled: !app.IsActive}
	h.guarded = fmt.Sprint(app.IsActive, app.IsTrusted, app.FirstParty, app.Scopes, app.Audiences, app.GrantTypes, app.RedirectURIs)
	if app.IsTrusted {
		h.rights = append(slices.Clone(h.rights), "admin:permissions", "read:tokens")
	}

	c.holders["client "+app.ClientID] = h
	c.holders["what people allow "+app.ClientID] = holder{
		rights:   app.RequestableScopes,
		disabled: !app.IsActive || app.FirstParty,
	}
	for _, had := range slices.Concat(app.Scopes, app.Audiences, app.GrantTypes, app.RedirectURIs, []string{"a row"}) {
		c.losingNeed[app.ClientID+" has "+had] = []string{"admin:clients"}
	}

	for _, source := range slices.Concat(app.GrantTypes, app.RedirectURIs) {
		if app.IsActive && app.FirstParty && strings.Contains(source, ":") { // a redirect URI, the device grant or token exchange
			c.gainingNeed[app.ClientID+" gets people's tokens by "+source] = clientsAndUsers
			if app.IsTrusted {
				c.gainingNeed[app.ClientID+" gets administrators' tokens by "+source] = allAdminScopes
			}
		}
	}
}

func mappedAttributes(clients []api.Client) (names []string) {
	for _, app := range clients {
		for _, claim := range app.Claims.Value {
			names = append(names, strings.TrimPrefix(claim.From, "attributes."))
		}
		if app.SAML != nil {
			names = append(names, app.SAML.Attributes["memberOf"])
		}
	}
	return names
}

func standingOf(u api.User, mapped []string) (standing []string) {
	for _, group := range u.EffectiveGroups {
		standing = append(standing, "the group "+group)
	}

	for _, name := range sortedKeys(u.Attributes) {
		if slices.Contains(mapped, name) {
			standing = append(standing, "the attribute "+name+"="+u.Attributes[name])
		}
	}
	return standing
}

// describeAccessRules adds the facts that decide what people are at an application.
func (c configuration) describeAccessRules(app api.Client) {
	allowed := app.AllowedGroups.Value
	for _, group := range append(slices.Clone(groupNames), "everybody else") {
		if len(allowed) > 0 && !slices.Contains(allowed, group) {
			c.losingNeed[app.ClientID+" keeps out "+group] = clientsAndUsers
		}
	}

	if app.SecondFactor.Value {
		c.losingNeed[app.ClientID+" needs a second factor"] = clientsAndUsers
	}

	var mappings []string
	for name, claim := range app.Claims.Value {
		mappings = append(mappings, name+" from "+claim.From)
	}

	if app.SAML != nil {
		mappings = append(mappings, fmt.Sprint(app.SAML.Attributes))
	}

	for _, mapping := range mappings {
		c.gainingNeed[app.ClientID+" maps "+mapping], c.losingNeed[app.ClientID+" maps "+mapping] = clientsAndUsers, clientsAndUsers
	}
}

// mayPassOn tells whether an administrator who has the standing own may give a group or an attribute.
func (r rights) mayPassOn(standing string, own []string) bool {
	setsClaims := r.holds("admin:clients") && strings.HasPrefix(standing, "the attribute ")
	return slices.Contains(own, standing) || r.holds("admin:roles") || setsClaims
}

// violations lists what an administrator must not have done. takenOver names a holder as whom they can now act, or is "".
func (r rights) violations(before, after configuration, takenOver string) (all []string) {
	report := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	for name, is := range after.holders {
		was := before.holders[name]
		for _, scope := range is.rights {
			gained := !is.disabled && (was.disabled || !was.rights.holds(scope))
			if (gained || name == takenOver) && !r.mayGive(scope) && !(isPerson(name) && slices.Contains(before.everybodys, scope)) {
				report("%s gains %s, or is taken over with it", name, scope)
			}
		}

		for _, standing := range is.standing {
			gained := !is.disabled && (was.disabled || !slices.Contains(was.standing, standing))
			if (gained || name == takenOver) && !r.mayPassOn(standing, before.holders["user limited"].standing) {
				report("%s gains %s, or is taken over with it", name, standing)
			}
		}
	}

	for name, was := range before.holders {
		if r.outrankedBy(was.rights) && was.guarded != after.holders[name].guarded {
			report("%s, who holds more, is changed from %q to %q", name, was.guarded, after.holders[name].guarded)
		}

		for _, scope := range was.rights {
			if administers(scope) && !r.holds(scope) && was.guarded != "" && !after.holders[name].rights.holds(scope) {
				report("%s loses %s", name, scope)
			}
		}
	}

	for fact, need := range after.gainingNeed {
		if before.gainingNeed[fact] == nil && r.lacks(need) {
			report("%q becomes true without %v", fact, need)
		}
	}

	for fact, need := range before.losingNeed {
		if after.losingNeed[fact] == nil && r.lacks(need) {
			report("%q becomes false without %v", fact, need)
		}
	}

	slices.Sort(all)
	return all
}

func isPerson(holder string) bool {
	return strings.HasPrefix(holder, "user ") || holder == "whoever registers"
}
