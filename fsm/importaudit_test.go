package fsm

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// entriesOf returns the audit entries that a step adds, as "type reason", and checks which import each one names.
func entriesOf(m *machine, importName string, step func()) (lines []string) {
	m.Helper()
	last := m.meta().AuditSequence
	step()

	m.view(func(r *store.Reader) {
		for _, e := range r.Audit(last, 1<<20) {
			if got := e.Notes.Import(); got != importName {
				m.Errorf("%s names the import %q, want %q", e.Type, got, importName)
			}
			if e.Type != "import.batch" {
				lines = append(lines, strings.TrimSpace(e.Type+" "+e.Reason))
			}
		}
	})

	return lines
}

func (s *importer) wantEntries(what string, rows ImportBatch, want ...string) {
	s.Helper()
	got := entriesOf(s.machine, "s1", func() { s.bring(rows) })
	if diff := cmp.Diff(want, got); diff != "" {
		s.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func importedRole(n int, name string, scopes ...string) ImportedRole {
	return ImportedRole{Role: iam.Role{ID: id('r', n), Name: name}, Scopes: scopes}
}

func importedGroupWith(n int, name string, roles ...string) ImportedGroup {
	return ImportedGroup{Group: iam.Group{ID: id('g', n), Name: name}, Roles: roles}
}

// auditedImport has brought the user cat, the roles crew and keepers, and the groups Deck, Bridge and Watch.
// keepers has an administrative scope, Bridge has that role, and Watch is inside Bridge.
func auditedImport(t *testing.T) *importer {
	s := importInto(peopled(t))
	s.do(&PutProvider{Provider: provider(1, "google")})

	watch := importedGroupWith(3, "Watch")
	watch.Parents = []string{"Bridge"}
	s.bring(ImportBatch{
		Scopes: []iam.Scope{{ID: id('p', 7), Name: "read:charts"}, {ID: id('p', 8), Name: iam.ScopeAdminRoles}},
		Roles:  []ImportedRole{importedRole(7, "crew", "read:charts"), importedRole(8, "keepers", iam.ScopeAdminRoles)},
		Groups: []ImportedGroup{importedGroupWith(1, "Deck"), importedGroupWith(2, "Bridge", "keepers"), watch},
		Users:  []ImportedUser{theirs(3, "cat", "h", "crew")},
	})

	return s
}

func TestImportedRightsGetTheEntriesOfTheAPI(t *testing.T) {
	end := epoch.Add(24 * time.Hour)
	base := auditedImport(t)

	for name, c := range map[string]struct {
		change func(*iam.User)
		row    func(*ImportedUser) // for what a row says by name
	}{
		"superuser":    {change: func(u *iam.User) { u.Superuser = true }},
		"disabled":     {change: func(u *iam.User) { u.Active = false }},
		"address":      {change: func(u *iam.User) { u.Email = "other@old.example" }},
		"unverified":   {change: func(u *iam.User) { u.Verified = false }},
		"username":     {change: func(u *iam.User) { u.Username = "kitty" }},
		"expiry":       {change: func(u *iam.User) { u.ExpiresAt = end }},
		"new password": {change: func(u *iam.User) { u.MustChangePassword = true }},
		"attribute":    {change: func(u *iam.User) { u.Attributes = map[string]string{"department": "Sales"} }},
		"phone":        {change: func(u *iam.User) { u.Phone = "+436601234567" }},
		"role": {
			change: func(u *iam.User) { u.Roles = []iam.ID{roleAdmin} },
			row:    func(row *ImportedUser) { row.Roles = []string{iam.RoleAdmin} },
		},
		"group": {
			change: func(u *iam.User) { u.Groups = []iam.ID{id('g', 1)} },
			row:    func(row *ImportedUser) { row.Groups = []string{"Deck"} },
		},
		"end of a membership": {
			change: func(u *iam.User) { *u = u.WithTerms(iam.MembershipTerms{ID: id('r', 7), Until: end}) },
			row:    func(row *ImportedUser) { row.Memberships = []ImportedMembership{{Role: "crew", Until: end}} },
		},
	} {
		t.Run(name, func(t *testing.T) {
			original := theirs(3, "cat", "h", "crew")
			changed := original
			if c.row != nil {
				c.row(&changed)
			} else {
				c.change(&changed.User)
			}

			byAPI := base.copy(t)
			var stored iam.User
			byAPI.view(func(r *store.Reader) { stored, _ = r.User(original.User.ID) })
			edited := stored
			c.change(&edited)
			there := entriesOf(byAPI, "", func() { byAPI.do(&UpdateUser{User: edited}) })
			back := entriesOf(byAPI, "", func() { byAPI.do(&UpdateUser{User: stored}) })

			if name == "attribute" { // the values follow an import's own entries, and precede a command's
				slices.Reverse(there)
				slices.Reverse(back)
			}

			s := &importer{machine: base.copy(t), cursor: base.cursor, policy: base.policy, batch: base.batch}
			s.wantEntries("the change", people(changed), there...)
			s.wantEntries("the same row again", people(changed))
			s.wantEntries("the way back", people(original), back...)
		})
	}
}

func TestImportAuditsWaysToSignIn(t *testing.T) {
	s := auditedImport(t)
	cat := theirs(3, "cat", "h", "crew")
	user := cat.User.ID

	cat = with(cat, func(u *iam.User) { u.FirstName, u.Locale, u.LastLogin = "Cat", "de", epoch })
	s.wantEntries("a name, a language and a sign-in", people(cat))

	cat.TellsApps, cat.TellsFactors, cat.TellsLinks = true, true, true
	equipped := cat
	equipped.Apps = []iam.Factor{authenticator(user, 1)}
	equipped.Factors = []iam.Factor{passkey(user, 2)}
	equipped.Links = []iam.Link{{User: user, Provider: id('I', 1), Subject: "cat"}}
	s.wantEntries("new credentials", people(equipped), "factor.added +totp", "factor.added +passkey", "identity.linked")
	s.wantEntries("lost credentials", people(cat), "factor.removed -totp", "factor.removed -passkey", "identity.unlinked")

	locked := with(cat, func(u *iam.User) { u.LockedUntil = epoch.Add(time.Hour) })
	s.wantEntries("a lock", people(locked), "user.locked")
	s.wantEntries("its end", people(cat), "user.unlocked import")

	cat = theirs(3, "cat", "h2", "crew")
	cat.User.PasswordChangedAt++
	s.wantEntries("a password", people(cat), "password.set")

	lockedDown := with(cat, func(u *iam.User) { u.Active, u.Hold = false, iam.HoldLockedDown })
	s.wantEntries("a lock-down", people(lockedDown), "user.locked_down import")
}

func TestImportAuditsRowsThatOnlyTakeAway(t *testing.T) {
	s := auditedImport(t)
	refused := with(theirs(3, "cat", "h", iam.RoleAdmin), func(u *iam.User) { u.Username = "ann" }) // The name is taken.
	s.wantEntries("a refused row", people(refused), "user.roles_changed -crew", "user.updated roles")

	key := ImportedKey{iam.ImportUser, refused.User.ID}
	unreadable := ImportBatch{Blocked: []BlockedAccount{{ImportedKey: key, Disabled: true}}}
	s.wantEntries("an unreadable row", unreadable, "user.disabled -active", "user.updated is_active")
	s.wantEntries("a deleted row", ImportBatch{Deleted: []ImportedKey{key}}, "user.deleted -account")
}

func TestImportAuditsNewcomers(t *testing.T) {
	s := auditedImport(t)
	next := 10
	newcomer := func(roles ...string) ImportedUser {
		next++
		return theirs(next, fmt.Sprint("person", next), "h", roles...)
	}
	memberOf := func(group string) ImportedUser {
		row := newcomer()
		row.Groups = []string{group}
		return row
	}
	inBulk := func(rows ...ImportedUser) ImportBatch {
		for range bulkRows {
			rows = append(rows, newcomer("crew"))
		}
		return people(rows...)
	}

	equipped := memberOf("Deck")
	equipped.TellsApps, equipped.Apps = true, []iam.Factor{authenticator(equipped.User.ID, 1)}
	s.wantEntries("a few", people(newcomer("crew"), equipped),
		"user.roles_changed +crew", "user.created", "user.groups_changed +Deck", "user.created")
	s.wantEntries("many", inBulk(memberOf("Deck")))

	superuser := with(newcomer(), func(u *iam.User) { u.Superuser = true })
	s.wantEntries("a superuser", inBulk(superuser), "user.superuser_changed +superuser", "user.created")
	s.wantEntries("the role admin", inBulk(newcomer(iam.RoleAdmin)), "user.roles_changed +admin", "user.created")
	s.wantEntries("an administrative scope", inBulk(newcomer("keepers")), "user.roles_changed +keepers", "user.created")
	s.wantEntries("a nested group", inBulk(memberOf("Watch")), "user.groups_changed +Watch", "user.created")
	s.wantEntries("an existing person", inBulk(theirs(3, "cat", "h")), "user.roles_changed -crew", "user.updated roles")
}

func TestImportAuditsRolesAndGroups(t *testing.T) {
	s := auditedImport(t)
	deleted := func(kind iam.ImportKind, id iam.ID) ImportBatch {
		return ImportBatch{Deleted: []ImportedKey{{kind, id}}}
	}

	crew := importedRole(7, "crew", "read:charts", iam.ScopeAdminRoles)
	s.wantEntries("a scope", ImportBatch{Roles: []ImportedRole{crew}}, "role.scopes_changed +admin:roles", "role.saved scopes")

	crew.Role.SecondFactor = true
	s.wantEntries("a second factor", ImportBatch{Roles: []ImportedRole{crew}},
		"role.saved second_factor", "role.values_changed second_factor: false -> true")

	deck := ImportBatch{Groups: []ImportedGroup{importedGroupWith(1, "Deck", "keepers")}}
	s.wantEntries("a group's role", deck, "group.roles_changed +keepers", "group.saved roles")

	s.wantEntries("a deleted group", deleted(iam.ImportGroup, id('g', 1)), "group.deleted name=Deck")
	s.wantEntries("a deleted scope", deleted(iam.ImportScope, id('p', 7)),
		"role.scopes_changed -read:charts", "role.saved scopes", "scope.deleted name=read:charts")
	s.wantEntries("a deleted role", deleted(iam.ImportRole, id('r', 7)),
		"user.roles_changed -crew", "user.updated roles", "role.deleted name=crew")
}

func TestImportAuditsClients(t *testing.T) {
	s := auditedImport(t)
	client := func(n, secret int, scopes ...string) ImportBatch {
		c := program(n, fmt.Sprint("service", n))
		c.SecretDigest = digest(secret)
		sum := sha256.Sum256([]byte(iam.SecretForm("", c.SecretDigest)))
		return ImportBatch{Clients: []ImportedClient{{Client: c, Scopes: scopes, Hash: sum[:]}}}
	}

	s.wantEntries("a new client", client(7, 71), "client.created")
	s.wantEntries("a scope", client(7, 71, "read:charts"), "client.scopes_changed +read:charts", "client.updated scopes")
	s.wantEntries("a secret", client(7, 72, "read:charts"), "client.secret_rotated")
	s.wantEntries("an administrator", client(8, 73, iam.ScopeAdminRoles), "client.scopes_changed +admin:roles", "client.created")
	s.wantEntries("a deleted client", ImportBatch{Deleted: []ImportedKey{{iam.ImportClient, id('c', 7)}}}, "client.deleted name=service7")
}

// The batch changes fewer rows than maxWork, but with its audit entries it has more.
func TestAuditEntriesLeaveRoomForRevocations(t *testing.T) {
	skipInQuickRun(t, "writes thousands of rows")

	s := auditedImport(t)
	everybody := make([]ImportedUser, 900)
	for n := range everybody {
		everybody[n] = theirs(0, fmt.Sprint("person", n), "hash")
		everybody[n].User.ID = nth('U', n)
	}
	s.bring(people(everybody...))

	last := everybody[len(everybody)-1].User.ID
	s.do(login(s.machine, last, 1))

	changed := slices.Clone(everybody)
	for n := range changed {
		changed[n].Roles = []string{"crew"}
		changed[n].User.Active = false
		changed[n].User.Superuser = true
	}
	s.bring(people(changed...))

	s.view(func(r *store.Reader) {
		if _, isDeferred := r.Revocation(iam.RevokedSessions, last.String()); isDeferred {
			t.Error("the batch had no room left to remove the last user's session")
		}
	})
}
