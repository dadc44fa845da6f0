package loss

import (
	"math"
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file finds the people and the applications that a change can concern, so that the others need not be compared.
// It may name too many, but never too few: a row or a field that it does not know concerns everybody who might use it.

// concern is what the changed rows can affect.
type concern struct {
	everybody bool
	people    []iam.ID // in any order, and maybe repeated

	rights    bool           // people's roles, scopes or groups may have changed
	rules     bool           // the settings or a provider changed
	clients   []clientPair   // the changed clients that may admit fewer people
	providers []iam.Provider // the providers that the change disables or deletes
}

// clientPair is a client before and after the change.
type clientPair struct{ was, is *iam.Client }

// concernFinder compares the changed rows in two states.
type concernFinder struct {
	concern
	before, after *store.Reader
}

func findConcern(before, after *store.Reader, changes []store.Change) concern {
	f := concernFinder{before: before, after: after}
	for _, change := range changes {
		f.noteRow(change.Row)
	}
	return f.concern
}

func (f *concernFinder) noteRow(row any) {
	switch row := row.(type) {
	case iam.Scope:
		f.noteScope(row.ID)
	case iam.Role:
		f.noteRole(row.ID)
	case iam.Group:
		f.noteGroup(row.ID)
	case iam.Client:
		f.noteClient(row.ID)
	case iam.Provider:
		f.noteProvider(row.ID)
	case iam.Organization:
		f.noteOrganization(row.ID)
	case iam.Site:
		f.noteSite(row.ID)
	case iam.SiteProfile:
		f.noteSiteProfile(row.ID)
	case iam.Settings:
		f.noteSettings()

	case iam.User:
		f.rights = true
		f.people = append(f.people, row.ID)
	case iam.Link:
		f.rights = true
		f.people = append(f.people, row.User)
	case iam.Session:
		f.people = append(f.people, row.UserID)
	case iam.Browser:
		f.people = append(f.people, row.UserID)
	case iam.APIKey:
		f.people = append(f.people, row.Owner)
	case iam.Consent:
		f.people = append(f.people, row.User)

	case iam.AuditEntry, iam.AuditCheckpoint, store.Outcome, iam.RuleMarks, iam.Revocation, iam.Review, iam.PastAccess,
		iam.Withdrawal, iam.Sweep, iam.LogoutNotice, iam.MadeCredential, iam.DeletedClient, iam.LeakedSecret,
		iam.SitePerson, iam.ProviderToken:
		// These only follow from a change of the rows above, or lead to one.
	case iam.Stream, iam.Look, iam.Key, iam.DataKey, iam.PosixIdentity, iam.PosixState, iam.Invitation,
		iam.AccessRequest, iam.EmailToken:
		// These admit nobody who has an account.
	default:
		f.everybody, f.rights, f.rules = true, true, true
	}
}

// differs tells whether a row that existed was deleted, or has changed in a field that reduce leaves alone.
func differs[Row any](id iam.ID, before, after func(iam.ID) (Row, bool), reduce func(*Row)) bool {
	was, existed := before(id)
	is, _ := after(id)
	reduce(&was)
	reduce(&is)
	return existed && !reflect.DeepEqual(was, is)
}

func (f *concernFinder) noteScope(id iam.ID) {
	reduce := func(s *iam.Scope) { s.Description, s.UpdatedAt, s.Version = "", 0, 0 }
	if differs(id, f.before.Scope, f.after.Scope, reduce) {
		f.rights = true
		for _, role := range f.before.RolesWithScope(id, math.MaxInt) {
			f.addHolders([]iam.ID{role.ID}, nil)
		}
	}
}

func (f *concernFinder) noteRole(id iam.ID) {
	reduce := func(r *iam.Role) { r.Description, r.UpdatedAt, r.Version = "", 0, 0 }
	if differs(id, f.before.Role, f.after.Role, reduce) {
		f.rights = true
		f.addHolders([]iam.ID{id}, nil)
	}
}

func (f *concernFinder) noteGroup(id iam.ID) {
	reduce := func(g *iam.Group) {
		g.Description, g.UpdatedAt, g.Version = "", 0, 0
		iam.GroupOptions.Clear(g)
	}
	if differs(id, f.before.Group, f.after.Group, reduce) {
		f.rights = true
		f.addHolders(nil, []iam.ID{id})
	}
}

func (f *concernFinder) noteClient(id iam.ID) {
	if !differs(id, f.before.Client, f.after.Client, dropClientTexts) {
		return
	}

	was, _ := f.before.Client(id)
	is := access.ClientNamed(f.after, was.ClientID)
	keepsEntrances := !closesEntrance(&was, is) && was.HasProxyCallback() == is.HasProxyCallback()
	admitsAlike := keepsEntrances && !differs(id, f.before.Client, f.after.Client, dropSessionTerms)

	switch {
	case admitsAlike || (!servesPeople(&was) && !is.NamesPeople()):
		f.addSignedIn(was.ClientID)
	case was.Restricted():
		f.addClient(&was, is)
		f.addHolders(was.NamedRoles(), was.NamedGroups())
	default:
		f.addClient(&was, is)
		f.everybody = true
	}
}

// dropClientTexts clears the fields that concern nobody. A new Generation ends a session only together with another
// change that has taken the client from that person.
func dropClientTexts(c *iam.Client) {
	c.Name, c.Description, c.ContactEmail, c.WebsiteURL = "", "", "", ""
	c.UpdatedAt, c.Version, c.Generation = 0, 0, 0
}

// dropSessionTerms also clears the fields that may end sessions and keys, but don't decide who may sign in again.
func dropSessionTerms(c *iam.Client) {
	dropClientTexts(c)
	c.SessionsFrom, c.KeepSessions, c.AccessLifetime, c.RefreshLifetime = 0, false, 0, 0
	c.RedirectURIs, c.LogoutURIs, c.BackchannelURI, c.WebOrigins, c.OpenPaths = nil, nil, "", nil, nil
	c.Grants, c.Scopes, c.Asks, c.DefaultScopes, c.Audiences, c.Claims = nil, nil, nil, nil, nil, nil
	c.RatePerMinute, c.RatePerHour, c.AllowedIPs, c.Routes, c.SelfServiceKeys = 0, 0, nil, nil, nil
	c.TokenFormat, c.TokenAlgorithm, c.IDAlgorithm, c.Trusted, c.CacheLease = "", "", "", false, false
}

func (f *concernFinder) noteProvider(id iam.ID) {
	reduce := func(p *iam.Provider) { p.Title, p.HideButton, p.Version = "", false, 0 }
	if !differs(id, f.before.Provider, f.after.Provider, reduce) {
		return
	}

	f.rights, f.rules = true, true
	f.people = append(f.people, f.before.LinkedUsers(id, iam.ID{}, math.MaxInt)...)
	f.people = append(f.people, f.before.OwnedUsers(id, iam.ID{}, math.MaxInt)...) // some may have no link yet

	was, _ := f.before.Provider(id)
	is, exists := f.after.Provider(id)
	isKnown := slices.ContainsFunc(f.providers, func(p iam.Provider) bool { return p.ID == id })
	if !isKnown && !was.Disabled && (!exists || is.Disabled) {
		f.providers = append(f.providers, was)
	}
}

func (f *concernFinder) noteOrganization(id iam.ID) {
	reduce := func(o *iam.Organization) { o.Title, o.Admins, o.UpdatedAt, o.Version = "", nil, 0, 0 }
	if differs(id, f.before.Organization, f.after.Organization, reduce) {
		f.rights = true
		f.addHolders(nil, []iam.ID{id}) // its group has the same id
	}
}

func (f *concernFinder) noteSite(id iam.ID) {
	was, _ := f.before.Site(id)
	is, _ := f.after.Site(id)
	if is.Retired() {
		is = iam.Site{}
	}
	f.addDeselected(was, is)
}

// noteSiteProfile is needed because the rows of a profile's sites are not written with it.
func (f *concernFinder) noteSiteProfile(id iam.ID) {
	was, _ := f.before.SiteProfile(id)
	is, _ := f.after.SiteProfile(id)
	f.addDeselected(iam.Site{}.WithProfile(was), iam.Site{}.WithProfile(is))
}

// addDeselected adds the people who had a role or group that a site no longer names.
func (f *concernFinder) addDeselected(was, is iam.Site) {
	groups := slices.Concat(iam.Without(was.Groups, is.Groups), iam.Without(was.AdminGroups, is.AdminGroups))
	f.addHolders(iam.Without(was.Roles, is.Roles), groups)
}

func (f *concernFinder) noteSettings() {
	was, _ := f.before.Settings()
	is, _ := f.after.Settings()
	if was.Version == is.Version {
		return
	}

	f.everybody, f.rules = true, true
	if cli, exists := f.before.ClientByClientID(iam.CommandLineClient); exists && is.NoCommandLineLogin {
		f.addClient(&cli, access.ClientNamed(f.after, cli.ClientID))
	}
}

func (c *concern) addClient(was, is *iam.Client) {
	if !c.hasClient(was.ID) {
		c.clients = append(c.clients, clientPair{was, is})
	}
}

func (c *concern) hasClient(id iam.ID) bool {
	return slices.ContainsFunc(c.clients, func(pair clientPair) bool { return pair.was.ID == id })
}

// addHolders adds the people who had one of the roles or groups. Whoever gets one only by the change is concerned by
// the row that gives it.
func (f *concernFinder) addHolders(roles, groups []iam.ID) {
	for _, role := range roles {
		f.people = append(f.people, f.before.HoldersOf(role, math.MaxInt)...)
	}

	groups = slices.Concat(access.GroupsWithin(f.before, groups), access.GroupsGiving(f.before, roles...))
	for _, group := range groups {
		f.people = append(f.people, f.before.MembersOf(group, iam.ID{}, math.MaxInt)...)
	}

	if len(f.people) > 2*f.before.UserCount() { // a file may change hundreds of roles that everybody has
		f.people = iam.SortedIDs(f.people)
	}
}

// addSignedIn adds the people who had a session or a key for a client.
func (f *concernFinder) addSignedIn(clientID string) {
	for _, id := range f.before.IssuedThrough(clientID, iam.ID{}, math.MaxInt) {
		if session, open := f.before.Session(id); open {
			f.people = append(f.people, session.UserID)
		} else if key, exists := f.before.APIKey(id); exists {
			f.people = append(f.people, key.Owner)
		}
	}
}

// clientsOf returns the clients that one person may lose.
func (c *Comparison) clientsOf(old, next iam.User, losesSignIn bool) []clientPair {
	var ids []iam.ID
	switch {
	case losesSignIn:
		ids = c.clientsNaming(access.CurrentHeldIDs(c.before.State, old))
	case c.rights && iam.UserFields.Loses(new(old), new(next), iam.SignsOut):
		for _, client := range c.everyClient() {
			ids = append(ids, client.ID)
		}
	case c.rights:
		had, has := access.CurrentHeldIDs(c.before.State, old), access.CurrentHeldIDs(c.after.State, next)
		ids = c.clientsNaming(iam.Without(had, has))
	}

	pairs := slices.Clip(c.clients)
	for _, id := range ids {
		if was, _ := c.before.State.Client(id); servesPeople(&was) && !c.hasClient(id) {
			pairs = append(pairs, clientPair{&was, access.ClientNamed(c.after.State, was.ClientID)})
		}
	}
	return pairs
}

func (c *Comparison) clientsNaming(rolesAndGroups []iam.ID) (ids []iam.ID) {
	for _, id := range rolesAndGroups {
		ids = append(ids, c.before.State.ClientsNaming(id, math.MaxInt)...)
	}
	return iam.SortedIDs(ids)
}
