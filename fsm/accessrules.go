package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Nodes check every token with access.Admit, so they reject it as soon as its user loses access. Services that verify tokens offline rely on
// revocations alone. This file writes those revocations.

// checkAccessRules refuses rules that name an unknown role or group, or that would exceed the limit on restricted
// clients. For a new client, old is the zero value.
func checkAccessRules(tx *store.Tx, old, c iam.Client) error {
	roles, groups := c.References()
	if err := checkRoles(tx, roles); err != nil {
		return about("allowed_roles", err)
	}
	if err := checkGroups(tx, "allowed_groups", groups); err != nil {
		return err
	}
	if c.NamesPeople() && !old.NamesPeople() && len(tx.RestrictedClients()) >= iam.MaxRestrictedClients {
		return iam.Errorf(iam.Conflict, "The cluster already has %d clients that use the fields \"allowed_roles\", \"allowed_groups\" or \"admit\", which is the limit. "+
			"Clear these fields on another client first, or delete a client that uses them.", iam.MaxRestrictedClients)
	}
	return nil
}

// checkNotInRules refuses to delete a role or group that a client or a site names. Taking it out of the rules could open the client to
// everybody, and the site would lose its people.
func checkNotInRules(tx *store.Tx, kind string, id iam.ID) error {
	if naming := tx.ClientsNaming(id, 1); len(naming) > 0 {
		c, _ := tx.Client(naming[0])
		if slices.Contains(c.TokenRoles, id) || slices.Contains(c.ServiceRoles, id) || slices.ContainsFunc(c.RoleNames, func(n iam.RoleName) bool { return n.Role == id }) {
			return iam.Errorf(iam.Conflict, "The client %q uses this role in its field \"token_roles\", \"service_roles\" or \"role_names\". Change the client first.", c.ClientID)
		}
		if slices.Contains(c.Admitted(), id) {
			return iam.Errorf(iam.Conflict, "The client %q uses this %s in its field \"admit\". Change the client first.",
				c.ClientID, kind)
		}
		if c.SudoGroup == id {
			return iam.Errorf(iam.Conflict, "The client %q allows this group to use sudo on Linux hosts. First change the field \"sudo_group\" of that client.", c.ClientID)
		}
		if slices.Contains(c.RADIUSSettings().Groups(), id) {
			return iam.Errorf(iam.Conflict, "The client %q assigns a VLAN or a RADIUS attribute to this group. Change the client first.", c.ClientID)
		}
		return iam.Errorf(iam.Conflict, "The client %q uses this %s in its field \"allowed_%[2]ss\" or \"claims\". Change the client first.", c.ClientID, kind)
	}

	for _, p := range tx.SiteProfilesSelecting(id) {
		return iam.Errorf(iam.Conflict, "The site profile %q uses this %s to select the users for its sites: change the profile first.", p.Name, kind)
	}

	for _, s := range tx.SitesSelecting(id, 1) {
		return iam.Errorf(iam.Conflict, "The site %q uses this %s to select its users: change the site first.", s.Name, kind)
	}
	return nil
}

// checkRoleUnused refuses to delete a role that a group or a client refers to.
func checkRoleUnused(tx *store.Tx, id iam.ID) error {
	if len(tx.GroupsWithRole(id, 1)) > 0 {
		return iam.Errorf(iam.Conflict, "This role is still assigned to a group. Remove the role from that group first.")
	}
	return checkNotInRules(tx, "role", id)
}

// withdrawApplications ends a user's access to the applications that they lose by a change of roles or groups. It is called for every such
// change, even one that only adds.
func withdrawApplications(tx *store.Tx, m Meta, old, u iam.User) {
	doubtKeys(tx, m, old, u)
	keepChangedAccess(tx, m, accessOfUser(old), accessOfUser(u))
	same := !lacks(u.Roles, old.Roles) && !lacks(u.Groups, old.Groups) && slices.Equal(old.Memberships, u.Memberships)
	if same || len(tx.ClientsNaming(iam.ID{}, 1)) == 0 {
		return
	}

	r := &tx.Reader
	given, before := access.HeldIDs(r, old.Roles, old.Groups), access.CurrentHeldIDs(r, old)

	// A membership may have stopped counting a moment ago. Giving it again must not revive the sessions that depended on it.
	lapsed := access.ClosedClients(r, old.Outsider, given, before)
	lost := access.ClosedClients(r, u.Outsider, before, access.CurrentHeldIDs(r, u))
	closeApplications(tx, m, u.ID, append(lapsed, lost...))
}

// closeApplications ends a user's sessions, API keys and pending sign-ins at applications that no longer admit the
// user. If m.later is set, it revokes the applications' access tokens and begins reviews instead.
func closeApplications(tx *store.Tx, m Meta, user iam.ID, closed []iam.Client) {
	noteClosedApplications(tx, m, user, closed)
	for _, c := range closed {
		switch {
		case m.later:
			revokeAccessTokens(tx, m, c)
			beginReview(tx, m, c)
		case c.AllowsGrant(iam.GrantTokenExchange):
			revokeExchangedTokens(tx, m, user, c)
		}
	}

	if len(closed) > 0 && !m.later {
		voidPendingAt(tx, m, user, closed)
		signOutOf(tx, m.because(iam.CauseNotAssigned), user, closed)
	}
}

// revokeExchangedTokens revokes a user's tokens for a client although they belong to the sessions of other clients.
func revokeExchangedTokens(tx *store.Tx, m Meta, user iam.ID, c iam.Client) {
	if u, _ := tx.User(user); !isOrganizationsChange(m, u.Organization, u.Fed) {
		revokeAccessTokens(tx, m, c)
		return
	}

	for _, s := range tx.SessionsOf(user, MaxSessions+1) {
		endSession(tx, m.because(iam.CauseNotAssigned), s)
	}
	revokeIssued(tx, m, iam.RevokedUser, user.String())
}

// signOutOf ends a user's sessions and API keys at the clients. It also notifies clients that are recorded only in a browser session.
func signOutOf(tx *store.Tx, m Meta, user iam.ID, clients []iam.Client) {
	removeAPIKeys(tx, user, func(k iam.APIKey) bool {
		spared := (m.inferred && k.InDoubtSince != 0) || tx.IsRobot(user)
		return !spared && slices.ContainsFunc(clients, func(c iam.Client) bool { return c.ClientID == k.ClientID })
	})

	for _, s := range tx.SessionsOf(user, MaxSessions+1) {
		if slices.ContainsFunc(clients, func(c iam.Client) bool { return c.ClientID == s.ClientID }) {
			endSession(tx, m, s)
		}
	}

	for _, b := range tx.BrowsersOf(user, MaxBrowsers+1) {
		for _, c := range clients {
			if slices.Contains(b.Clients, c.ID) {
				notifyClient(tx, m, iam.Session{UserID: user, ClientID: c.ClientID, Browser: b.ID}, c)
			}
		}
	}
}

// maxVoided limits the clients at which one change voids a user's codes individually.
const maxVoided = 50

// voidPendingAt voids a user's codes and unfinished sign-ins at the given clients. If there are more than maxVoided
// clients, it voids them at all clients.
func voidPendingAt(tx *store.Tx, m Meta, user iam.ID, clients []iam.Client) {
	if len(clients) > maxVoided {
		voidPending(tx, m, user)
		return
	}
	for _, c := range clients {
		voidPending(tx, m, access.ConsentID(user, c.ID))
	}
}

// revokeAccessTokens revokes all access tokens of a client. Users who are still admitted can refresh theirs.
func revokeAccessTokens(tx *store.Tx, m Meta, c iam.Client) {
	if c.Generation != m.Index {
		c.Generation = m.Index
		touchClient(tx, c)
		revokeIssued(tx, m, iam.RevokedClient, c.ClientID)
	}
}

// takeFromMembers makes a change that may reduce the access of a group's members. There can be too many members to check, so it revokes the
// access tokens of each client that the group loses, and begins a review of that client's sessions.
// An organization's change only begins the review, because most of those tokens are other people's.
func takeFromMembers(tx *store.Tx, m Meta, group iam.ID, change func()) error {
	g, _ := tx.Group(group)
	holdings := func() []iam.ID { return access.HeldIDs(&tx.Reader, nil, []iam.ID{group}) }
	before := holdings()
	admin, _ := tx.RoleByName(iam.RoleAdmin)
	if slices.Contains(before, admin.ID) && hasAdmin(tx, iam.ID{}, false) {
		mustSignIn := !m.Version.Predates(iam.LastAdminCanSignIn) && hasAdmin(tx, iam.ID{}, true)
		if err := tx.Attempt(func() error {
			change()
			if !hasAdmin(tx, iam.ID{}, mustSignIn) {
				return iam.Errorf(iam.Conflict, "This change would remove the role \"admin\" from the last active administrator, who has that role through this group. Create another administrator first.")
			}
			return nil
		}); err != nil {
			return err
		}
	} else {
		change()
	}

	const outsider = true // any member may be one, and an outsider loses all that the others lose
	for _, c := range access.ClosedClients(&tx.Reader, outsider, before, holdings()) {
		if !isOrganizationsChange(m, g.Organization, g.Fed) {
			revokeAccessTokens(tx, m, c)
		}

		beginReview(tx, m, c)
		beginPeopleReview(tx, m, c)
	}
	return nil
}

// hasAdmin tells whether somebody other than the given user is an active administrator. With mustSignIn, they also need
// a way to sign in.
func hasAdmin(tx *store.Tx, except iam.ID, mustSignIn bool) bool {
	counts := func(u iam.User) bool {
		isAdmin := u.ID != except && u.ExpiresAt == 0 && administersForGood(tx, u)
		return isAdmin && (!mustSignIn || access.HasWayToSignIn(&tx.Reader, u))
	}

	admin, _ := tx.RoleByName(iam.RoleAdmin)
	for _, most := range []int{10, 1 << 16} { // the first few usually suffice, and reading all would delay other commands
		if slices.ContainsFunc(append(tx.Superusers(most), tx.UsersWithRole(admin.ID, most)...), counts) {
			return true
		}

		for _, group := range access.GroupsGiving(&tx.Reader, admin.ID) {
			if slices.ContainsFunc(tx.MembersOf(group, iam.ID{}, most), func(id iam.ID) bool { u, _ := tx.User(id); return counts(u) }) {
				return true
			}
		}
	}
	return false
}

// grantedKeycloakOptions records how the options for applications from Keycloak changed.
func grantedKeycloakOptions(tx *store.Tx, m Meta, was, is iam.Client) {
	same := func(text string) string { return text }
	names := func(c iam.Client) (all []string) {
		for _, n := range c.RoleNames {
			all = append(all, roleName(tx)(n.Role)+"="+strings.TrimPrefix(n.Client+":"+n.Name, ":"))
		}
		return all
	}

	granted(tx, m, "client.keycloak_tokens_changed", is.ClientID, marked("keycloak_tokens", was.KeycloakTokens, is.KeycloakTokens))
	granted(tx, m, "client.limit_roles_changed", is.ClientID, marked("limit_roles", was.LimitRoles, is.LimitRoles))
	granted(tx, m, "client.token_roles_changed", is.ClientID, difference(was.TokenRoles, is.TokenRoles, roleName(tx)))
	granted(tx, m, "client.service_roles_changed", is.ClientID, difference(was.ServiceRoles, is.ServiceRoles, roleName(tx)))
	granted(tx, m, "client.role_names_changed", is.ClientID, difference(names(was), names(is), same))
	granted(tx, m, "client.wildcard_redirects_changed", is.ClientID, marked("allow_wildcard_redirects", was.WildcardRedirects, is.WildcardRedirects))
	granted(tx, m, "client.web_origins_changed", is.ClientID, difference(was.WebOrigins, is.WebOrigins, same))
	granted(tx, m, "client.default_scopes_changed", is.ClientID, difference(was.DefaultScopes, is.DefaultScopes, same))
}

// radiusChanges lists the changed RADIUS options of a client for the audit log. An attribute's text can be a secret, such
// as a Wi-Fi key, so it is compared but not shown.
func radiusChanges(tx *store.Tx, m Meta, was, is iam.RADIUSOptions) []string {
	shown := map[string]string{}
	settings := func(o iam.RADIUSOptions) (all []string) {
		for i, a := range o.Attributes {
			group := "everybody"
			if !a.Group.IsZero() {
				group = groupName(tx)(a.Group)
			}

			// Attributes have their position, because the first one wins.
			prefix := strconv.Itoa(i+1) + ". " + group + ": "
			all = append(all, prefix+a.String())
			if a.Text != "" && !m.Version.Predates(iam.RADIUSTextsAreHidden) {
				shown[prefix+a.String()] = prefix + a.Attribute + "=hidden"
			}
		}
		return append(all, otherRADIUSSettings(o)...)
	}

	return difference(settings(was), settings(is), func(one string) string { return cmp.Or(shown[one], one) })
}

// otherRADIUSSettings lists the options that are no attributes.
func otherRADIUSSettings(o iam.RADIUSOptions) (all []string) {
	if o.AuthenticatorOptional {
		all = append(all, "message_authenticator_optional")
	}
	if o.NoDisconnect {
		all = append(all, "no_disconnect")
	}
	if o.DisconnectPort != 0 {
		all = append(all, "disconnect_port="+strconv.FormatInt(o.DisconnectPort, 10))
	}
	if o.MSCHAPv2 {
		all = append(all, "mschapv2")
	}
	if o.ClassGroups != "" {
		all = append(all, "class_groups="+o.ClassGroups)
	}

	for _, name := range o.SSIDs {
		all = append(all, "ssid="+name)
	}
	return append(all, o.Certificates...)
}

// grantedAccess records how the access rules of a client changed.
func grantedAccess(tx *store.Tx, m Meta, was, is iam.Client) {
	granted(tx, m, "client.allowed_roles_changed", is.ClientID, difference(was.AllowedRoles, is.AllowedRoles, roleName(tx)))
	granted(tx, m, "client.allowed_groups_changed", is.ClientID, difference(was.AllowedGroups, is.AllowedGroups, groupName(tx)))
	granted(tx, m, "client.admit_changed", is.ClientID, slices.Concat(
		difference(was.AdmittedRoles, is.AdmittedRoles, roleName(tx)),
		difference(was.AdmittedGroups, is.AdmittedGroups, groupName(tx)),
	))
	granted(tx, m, "client.second_factor_changed", is.ClientID, marked("second_factor", was.SecondFactor, is.SecondFactor))
	granted(tx, m, "client.insecure_redirects_changed", is.ClientID, marked("allow_insecure_redirects", was.InsecureRedirects, is.InsecureRedirects))
	granted(tx, m, "client.passwords_changed", is.ClientID, difference(strings.Fields(was.Passwords), strings.Fields(is.Passwords), func(mode string) string { return mode }))
	granted(tx, m, "client.radius_changed", is.ClientID, radiusChanges(tx, m, was.RADIUSSettings(), is.RADIUSSettings()))
	granted(tx, m, "client.sudo_group_changed", is.ClientID, difference(was.SudoGroups(), is.SudoGroups(), groupName(tx)))
	granted(tx, m, "client.workload_changed", is.ClientID, difference(was.Workload.Identity(), is.Workload.Identity(), func(part string) string { return part }))
	granted(tx, m, "client.open_paths_changed", is.ClientID, difference(was.OpenPaths, is.OpenPaths, func(path string) string { return path }))
	granted(tx, m, "client.routes_changed", is.ClientID, difference(was.RouteTexts(), is.RouteTexts(), func(route string) string { return route }))
	granted(tx, m, "client.cache_lease_changed", is.ClientID, marked("cache_lease", was.CacheLease, is.CacheLease))
	granted(tx, m, "client.keep_sessions_changed", is.ClientID, marked("keep_sessions", was.KeepSessions, is.KeepSessions))
	grantedKeycloakOptions(tx, m, was, is)
	var changes []string
	for _, side := range []struct {
		sign       string
		these, but []iam.Claim
	}{{"+", is.Claims, was.Claims}, {"-", was.Claims, is.Claims}} {
		for _, c := range side.these {
			if !slices.ContainsFunc(side.but, func(other iam.Claim) bool {
				return other.Name == c.Name && bytes.Equal(store.Encode(other), store.Encode(c))
			}) {
				changes = append(changes, side.sign+c.Name)
			}
		}
	}

	granted(tx, m, "client.claims_changed", is.ClientID, changes)
}
