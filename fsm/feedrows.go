package fsm

import (
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// feeding applies the changes of a feed. Unlike an import, it never merges or refuses: conflicting rows are renamed or replaced.
type feeding struct {
	tx             *store.Tx
	m              Meta
	restoredAt     iam.Time // see iam.FeedIntake
	sharedHistory  uint64   // see iam.FeedIntake
	knownUntil     uint64   // see iam.FeedHead.KnownUntil
	sharesPasskeys bool
	begun          int // how many rows the transaction had changed before this step
}

func (f feeding) work() int { return f.tx.Changed() - f.begun }

// hasRoomFor reports whether this step may still apply the change c.
func (f feeding) hasRoomFor(c iam.FeedChange) bool {
	if c.Kind == iam.FedKindClient {
		return f.work() < maxWorkBeforeClient
	}
	return f.work() < maxFeedWork
}

// signOutMeta returns the Meta for a change that signs out more than one user or client. Once the step has reached
// maxFeedWork, their sessions still end, but the removal of the rows is deferred.
func (f feeding) signOutMeta() Meta {
	m := f.m
	m.later = f.work() >= maxFeedWork
	return m
}

func (f feeding) applyChange(c iam.FeedChange) {
	if c.Removes() {
		f.removeRow(c.Kind, c.ID)
		f.tx.DeleteFedRow(c.Kind, c.ID)
		return
	}

	memo := iam.FedRow{Kind: c.Kind, ID: c.ID, Digest: c.Digest, Commands: uint64(f.m.Version)}
	f.noteRevived(c, &memo)
	switch c.Kind {
	case iam.FedKindScope:
		f.putScope(c.ID, *c.Scope)
	case iam.FedKindRole:
		f.putRole(f.localRole(c.ID), *c.Role)
	case iam.FedKindGroup:
		f.putGroup(*c.Group, &memo)
	case iam.FedKindClient:
		f.putClient(*c.Client, &memo)
	case iam.FedKindUser:
		f.putUser(*c.User, &memo)
	}

	f.tx.PutFedRow(memo)
}

// removeRow deletes a row that the feed no longer has. A role, group or scope that the site itself uses becomes local
// instead, and no longer grants what the center had put into it.
func (f feeding) removeRow(kind iam.FedKind, id iam.ID) {
	tx, m := f.tx, f.m
	switch kind {
	case iam.FedKindUser:
		if u, _ := tx.User(id); u.Fed && f.removeFedUser(u) == nil { // a fed user is never the last administrator
			f.audit("user.deleted", id.String())
		}
	case iam.FedKindClient:
		if c, _ := tx.Client(id); c.Fed {
			f.keepClientDormant(c)
			removeClient(tx, m, c)
			f.audit("client.deleted", id.String())
		}
	case iam.FedKindGroup:
		f.removeOrganization(id)
		if g, _ := tx.Group(id); g.Fed && (f.usesGroup(id) || dropGroup(tx, m, id) != nil) {
			left := iam.Group{ID: id, Name: g.Name, Description: g.Description, CreatedAt: g.CreatedAt}
			left.Organization = g.Organization // so that nobody else joins it before a later feed brings it back
			f.writeGroup(g, left)
		}
	case iam.FedKindRole:
		if r, _ := tx.Role(f.localRole(id)); r.Fed {
			f.releaseRole(r)
		}
	case iam.FedKindScope:
		if s, _ := tx.Scope(id); s.Fed {
			if _, inUse := (&DeleteScope{ID: id}).apply(tx, m); inUse != nil {
				s.Fed, s.Version = false, m.Index
				tx.PutScope(s)
			}
		}
	}
}

// usesGroup tells whether the site needs a group that the feed no longer has. Fed groups that are still inside it are about to go too.
func (f feeding) usesGroup(id iam.ID) bool {
	isLocal := func(inner iam.ID) bool { g, _ := f.tx.Group(inner); return !g.Fed }
	return len(f.tx.MembersOf(id, iam.ID{}, 1)) > 0 || checkNotInRules(f.tx, "group", id) != nil ||
		slices.ContainsFunc(f.tx.GroupsInside(id, iam.MaxGroups), isLocal)
}

func (f feeding) audit(kind, target string) {
	record(f.tx, f.m, subject{Event: Event{kind, target}}, nil)
}

// displace records that a row was renamed to free its name. A fed row is about to get a new name from the feed. In case that fails, its
// digest is cleared so that the next feed rewrites it.
func (f feeding) displace(kind iam.FedKind, id iam.ID, fed bool, was, is string) {
	if memo, known := f.tx.FedRow(kind, id); fed && known {
		memo.Digest = nil
		f.tx.PutFedRow(memo)
		return
	}
	granted(f.tx, f.m, "site.local_name_changed", id.String(), []string{"-" + was, "+" + is})
}

// freeName returns a variant of name that is not taken. Every kind of row allows names that have 50 characters and
// contain a hyphen.
func freeName(name string, taken func(string) bool) string {
	for n := 1; ; n++ {
		end := "-local"
		if n > 1 {
			end += strconv.Itoa(n)
		}
		if other := cutRunes(name, 50-len(end)) + end; !taken(other) {
			return other
		}
	}
}

// putScope writes a fed scope, unless the site has its own scope with that name. Tokens carry only the name.
func (f feeding) putScope(id iam.ID, row iam.FedScope) {
	if earlier, _ := f.tx.ScopeByName(row.Name); earlier.Fed && earlier.ID != id { // the center has deleted it, and made it again
		f.removeRow(iam.FedKindScope, earlier.ID)
	}
	if takesHelpDeskScope(f.tx, iam.Scope{ID: id, Name: row.Name}) {
		removeHelpDeskScope(f.tx, f.m)
	}

	old, exists := f.tx.Scope(id)
	if other, taken := f.tx.ScopeByName(row.Name); (taken && other.ID != id) || (exists && old.Name != row.Name) {
		return
	}

	s := iam.Scope{
		ID:          id,
		Name:        row.Name,
		Description: row.Description,
		Resource:    row.Resource,
		Action:      row.Action,
		Fed:         true,
	}

	s.CreatedAt, s.UpdatedAt, s.Version = f.since(old.CreatedAt), f.m.At, f.m.Index
	f.tx.PutScope(s)
}

// since returns created, or the current time for a new row.
func (f feeding) since(created iam.Time) iam.Time {
	if created == 0 {
		return f.m.At
	}
	return created
}

func (f feeding) scopeIDs(names []string, travels func(string) bool) (ids []iam.ID) {
	for _, name := range names {
		if s, exists := f.tx.ScopeByName(name); exists && travels(name) {
			ids = append(ids, s.ID)
		}
	}
	return iam.SortedIDs(ids)
}

var sharedRoleIDs = []iam.ID{iam.SharedRoleID(iam.SharedRoles[0]), iam.SharedRoleID(iam.SharedRoles[1])}

// localRole is the id that a role of the feed has here.
func (f feeding) localRole(id iam.ID) iam.ID {
	if i := slices.Index(sharedRoleIDs, id); i >= 0 {
		if r, exists := f.tx.RoleByName(iam.SharedRoles[i]); exists {
			return r.ID
		}
	}
	return id
}

// fedRoles translates role ids of the feed into local ids. It leaves out the site's own roles, such as admin, whose ids
// the center knows from the site's reports.
func (f feeding) fedRoles(ids []iam.ID) (fed []iam.ID) {
	for _, id := range ids {
		id = f.localRole(id)
		if r, exists := f.tx.Role(id); r.Fed || !exists {
			fed = append(fed, id)
		}
	}
	return iam.SortedIDs(fed)
}

// fedGroups returns ids without the site's own groups that have roles or parents. A formerly fed group has neither, and
// may be about to be fed again.
func (f feeding) fedGroups(ids []iam.ID) []iam.ID {
	return slices.DeleteFunc(iam.SortedIDs(ids), func(id iam.ID) bool {
		g, _ := f.tx.Group(id)
		return !g.Fed && len(g.Roles)+len(g.Parents) > 0
	})
}

func (f feeding) putRole(id iam.ID, row iam.FedRole) {
	tx := f.tx
	old, _ := tx.Role(id)
	if old.Name == iam.RoleAdmin {
		return
	}

	isTaken := func(name string) bool { _, taken := tx.RoleAlike(name); return taken }
	if slices.Contains(iam.SharedRoles, old.Name) {
		row.Name = old.Name
	} else if other, taken := tx.RoleByName(row.Name); taken && slices.Contains(iam.SharedRoles, other.Name) {
		row.Name = freeName(row.Name, isTaken)
	} else if taken && other.ID != id {
		moved := other
		moved.Name = freeName(other.Name, isTaken)
		f.writeRole(other, moved)
		f.displace(iam.FedKindRole, other.ID, other.Fed, other.Name, moved.Name)
	}

	f.writeRole(old, iam.Role{
		ID:           id,
		Name:         row.Name,
		Description:  row.Description,
		SecondFactor: row.SecondFactor,
		Protected:    row.Protected,
		Fed:          true,
		CreatedAt:    f.since(old.CreatedAt),
		Scopes:       f.scopeIDs(row.Scopes, func(scope string) bool { return !tx.RulesKeystone(scope) }),
	})
}

// writeRole writes a role. If it renames the site's default role, it updates the settings too.
func (f feeding) writeRole(old, r iam.Role) {
	r.UpdatedAt, r.Version = f.m.At, f.m.Index
	f.tx.PutRole(r)
	grantedToRole(f.tx, f.m, old, r)
	if settings, _ := f.tx.Settings(); settings.DefaultRole == old.Name && old.Name != r.Name {
		settings.DefaultRole, settings.Version = r.Name, f.m.Index
		f.tx.PutSettings(settings)
	}
}

func (f feeding) releaseRole(old iam.Role) {
	if _, inUse := (&DeleteRole{ID: old.ID}).apply(f.tx, f.m); inUse == nil {
		return
	}

	r := old
	r.Fed, r.Scopes = false, nil
	if old.Name == iam.RoleUser { // as every cluster begins
		r.Scopes = f.scopeIDs([]string{iam.ScopeReadProfile, iam.ScopeWriteProfile}, iam.OpensKeystone)
	}

	f.writeRole(old, r)
}

func (f feeding) putGroup(row iam.FedGroup, memo *iam.FedRow) {
	tx, id := f.tx, memo.ID
	if other, taken := tx.GroupByName(row.Name); taken && other.ID != id {
		moved := other
		moved.Name = freeName(other.Name, func(name string) bool { _, taken := tx.GroupByName(name); return taken })
		f.writeGroup(other, moved)
		f.displace(iam.FedKindGroup, other.ID, other.Fed, other.Name, moved.Name)
	}

	old, _ := tx.Group(id)
	parents := f.fedGroups(row.Parents)
	if lacks(parents, row.Parents) { // the parent may come later in this feed
		memo.Digest = nil
	}

	f.writeGroup(old, iam.Group{
		ID:            id,
		Name:          row.Name,
		Description:   row.Description,
		Roles:         f.fedRoles(row.Roles),
		Parents:       parents,
		Protected:     row.Protected,
		ManagedBy:     iam.SortedIDs(row.ManagedBy),
		AllowRequests: row.AllowRequests,
		SecondPerson:  row.SecondPerson,
		MaxMembership: row.MaxMembership,
		Organization:  row.Organization,
		Fed:           true,
		CreatedAt:     f.since(old.CreatedAt),
	})

	if row.StandsFor != nil {
		f.putOrganization(id, *row.StandsFor)
	}

	f.putPosix(id, true, row.Posix)
}

// writeGroup is replaceGroup without its checks, which the center has made.
func (f feeding) writeGroup(old, g iam.Group) {
	tx, m := f.tx, f.m
	g.UpdatedAt, g.Version = m.At, m.Index
	loses := lacks(g.Roles, old.Roles) || lacks(g.Parents, old.Parents)
	if !loses || takeFromMembers(tx, m, g.ID, func() { tx.PutGroup(g) }) != nil {
		tx.PutGroup(g)
	}
	old.ID = g.ID
	keepChangedAccess(tx, m, accessOfGroup(old), accessOfGroup(g))
}

// maxRestrictedAtSite leaves room for all restricted clients of the center and of the site. Further ones arrive disabled.
const maxRestrictedAtSite = 2 * iam.MaxRestrictedClients

func (f feeding) putClient(row iam.FedClient, memo *iam.FedRow) {
	tx, m := f.tx, f.m
	f.freeClientID(row.Client.ClientID, memo.ID)
	old, exists := tx.Client(memo.ID)
	if exists && (!old.Fed || old.ClientID != row.Client.ClientID || old.Type != row.Client.Type) {
		removeClient(tx, f.signOutMeta(), old)
		old, exists = iam.Client{}, false
	}

	was, _ := tx.FedRow(iam.FedKindClient, memo.ID)
	memo.Tokens, memo.Sessions, memo.Secrets = row.Tokens, row.Sessions, row.Secrets
	c := row.Client.WithLocalPart(old)
	c.ID = memo.ID
	c.Fed = true
	c.Registrant = ""
	c.Scopes = f.scopeIDs(row.Scopes, f.tx.TravelsWithClient)
	c.AccessRules = c.WithReferences(f.localRole)
	if c.NamesPeople() && !old.NamesPeople() && len(tx.ClientsNaming(iam.ID{}, maxRestrictedAtSite)) == maxRestrictedAtSite {
		c.Active = false
		c.AllowedRoles, c.AllowedGroups = nil, nil
		c.AdmittedRoles, c.AdmittedGroups = nil, nil
		memo.Digest = nil
	}
	revived := f.restoredAt != 0 && c.Active && !old.Active
	if !exists || revived {
		c.SecretDigest, c.PreviousDigest, c.PreviousUntil = iam.NoSecret, nil, 0
		c.OlderSecrets = nil
	}
	if c.Protocol == iam.ProtocolRADIUS && len(c.SealedSecret) == 0 { // a secret from before command version 5 has only its digest
		c.SecretDigest = iam.NoSecret
	}

	if !exists {
		f.sinceLastFeedOf(c.ID).welcomeClientBack(&c, *memo, row.Lapses)
		changeClient(tx, m, old, &c, clientCause{ownAudit: true})
		f.audit("client.created", c.ClientID)
		return
	}

	f.endLockedDownSecrets(&c, was, *memo)
	deferToRestore(tx, m, old, &c)
	changeClient(tx, f.signOutMeta(), old, &c, clientCause{})

	isSignedOut := was.Sessions != row.Sessions
	keysStay := row.KeysStay && was.Sessions.Epoch == row.Sessions.Epoch
	if isSignedOut && !keysStay {
		f.endSparedKeys(old, c)
	}

	needsSignOut := isSignedOut && c.SessionsFrom != m.Index
	switch {
	case needsSignOut && keysStay:
		f.signOutFedClient(c)
	case needsSignOut:
		f.revokeFedClient(c, was, *memo)
	case was.Tokens != row.Tokens:
		revokeAccessTokens(tx, m, c)
	}

	f.followClientLapses(c, row.Lapses)
}

// freeClientID renames another client that has this client ID. That client's tokens end, because they contain the ID.
func (f feeding) freeClientID(name string, owner iam.ID) {
	tx := f.tx
	other, taken := tx.ClientByClientID(name)
	if !taken || other.ID == owner {
		return
	}

	free := freeName(name, func(name string) bool { _, taken := tx.ClientAlike(name); return taken }) // while name is still taken
	removeClient(tx, f.m, other)
	disableDisplacedCommandLine(f.m, &other)
	other.ClientID = free
	changeClient(tx, f.m, iam.Client{}, &other, clientCause{ownAudit: true})
	f.displace(iam.FedKindClient, other.ID, other.Fed, name, other.ClientID)
}
