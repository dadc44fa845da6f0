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

// importer is another system whose rows are imported, batch after batch.
type importer struct {
	*machine
	cursor, policy string
	batch          int
	limited        bool // not by a superuser
}

func importInto(m *machine) *importer { return &importer{machine: m, policy: iam.ConflictSkip} }

func (s *importer) command(rows ImportBatch) *ImportBatch {
	s.batch++
	rows.Source, rows.After, rows.Cursor, rows.OnConflict, rows.Superusers = "s1", s.cursor, fmt.Sprint("c", s.batch), s.policy, !s.limited
	return &rows
}

// bring applies a batch that must be kept, and returns its outcome in one line: "+created ~updated =unchanged
// -deleted !refused", and the notes behind it.
func (s *importer) bring(rows ImportBatch) (string, ImportOutcome) {
	s.Helper()
	cmd := s.command(rows)
	out := decoded[ImportOutcome](s.tester, s.do(cmd))
	s.cursor = cmd.Cursor
	line := fmt.Sprintf("+%d ~%d =%d -%d !%d", out.Created, out.Updated, out.Unchanged, out.Deleted, out.Refused)
	for _, n := range out.Notes {
		line += fmt.Sprintf("; %s %s %s: %s", n.Kind, n.Outcome, n.Field, n.Reason)
	}
	return line, out
}

// want brings a batch and compares what came of it.
func (s *importer) want(want string, rows ImportBatch) ImportOutcome {
	s.Helper()
	got, out := s.bring(rows)
	if got != want {
		s.Errorf("got  %s\nwant %s", got, want)
	}
	return out
}

// theirs is a user of the other system.
func theirs(n int, name, hash string, roles ...string) ImportedUser {
	sum := sha256.Sum256([]byte(hash))
	return ImportedUser{Roles: roles, Hash: sum[:], User: iam.User{
		ID:                id('u', n),
		Username:          name,
		Email:             name + "@old.example",
		PasswordHash:      hash,
		Active:            true,
		Verified:          true,
		CreatedAt:         epoch - 5e9,
		UpdatedAt:         epoch - 4e9,
		PasswordChangedAt: epoch - 3e9,
	}}
}

func people(all ...ImportedUser) ImportBatch { return ImportBatch{Users: all} }

func with(u ImportedUser, change func(*iam.User)) ImportedUser {
	change(&u.User)
	u.User.UpdatedAt++
	return u
}

func TestImportMovesItsCursor(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	s.want("+1 ~0 =0 -0 !0", people(theirs(3, "cat", "h")))
	stale := s.command(people(theirs(4, "dan", "h")))
	stale.After = ""
	if r := m.refuse(stale, iam.Conflict); len(r.Fields) != 1 || r.Fields[0].Field != "after" || !strings.HasSuffix(r.Fields[0].Message, " c1") {
		t.Errorf("the refusal does not tell the cursor: %+v", r)
	}

	unknown := s.command(people(theirs(4, "dan", "h")))
	unknown.Source = "s2"
	m.refuse(unknown, iam.Conflict)
	twice := ImportBatch{Deleted: []ImportedKey{{iam.ImportUser, id('u', 9)}}, Refused: 2}
	s.want("+0 ~0 =1 -0 !0", twice)
	m.view(func(r *store.Reader) {
		i, _ := r.Import("s1")
		want := iam.Import{
			Source:    "s1",
			Cursor:    s.cursor,
			Created:   1,
			Unchanged: 1,
			Refused:   2,
			StartedAt: epoch,
			UpdatedAt: epoch,
		}
		if diff := cmp.Diff(want, i); diff != "" {
			t.Error(diff)
		}
	})

	if got := m.lastAudit(); got != "import.batch success" {
		t.Errorf("the audit log says %q", got)
	}

	m.do(&ForgetImport{Source: "s1"})
	m.refuse(&ForgetImport{Source: "s1"}, iam.NotFound)
	s.cursor = ""
	s.want("+0 ~0 =1 -0 !0", people(theirs(3, "cat", "h")))
}

// TestImportedTwice: a batch under the request id of one that was kept changes nothing, and gets its answer.
func TestImportedTwice(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	origin := Origin{RequestID: id('q', 1)}
	s.bring(people(theirs(3, "cat", "h")))
	cmd := s.command(people(with(theirs(3, "cat", "h"), func(u *iam.User) { u.Active = false })))
	first := m.ask(origin, cmd)
	again := m.ask(origin, cmd)
	if first.Refusal != nil || !first.Revokes || !cmp.Equal(first, again) {
		t.Errorf("first %+v, then %+v", first, again)
	}
}

func TestImportConflicts(t *testing.T) {
	mail := func(n int, name, email string) ImportedUser {
		return with(theirs(n, name, "h"), func(u *iam.User) { u.Email = email })
	}

	rows := people(mail(3, "ANN", "x@old.example"), mail(4, "cat", "BOB@example.org"), mail(5, "dan", "dan@old.example"), mail(6, "Dan", "e@old.example"))
	t.Run("skip", func(t *testing.T) {
		s := importInto(peopled(t))
		s.want("+1 ~0 =0 -0 !3; user refused username: the username belongs to another user; user refused email: the e-mail address belongs to another user; "+
			"user refused username: the username belongs to another user", rows)
	})

	t.Run("rename", func(t *testing.T) {
		s := importInto(peopled(t))
		s.policy = iam.ConflictRename
		s.want("+4 ~0 =0 -0 !0; user created username: the username belongs to another user, so the import used ANN-00000003 instead; "+
			"user created email: the e-mail address belongs to another user, so the import used BOB+00000004@example.org instead; "+
			"user created username: the username belongs to another user, so the import used Dan-00000006 instead", rows)

		if s.userOf(id('u', 4)).Verified || !s.userOf(id('u', 3)).Verified {
			t.Error("an address that nobody has proven counts as verified, or one that was proven does not")
		}

		s.want("+0 ~0 =4 -0 !0", rows)
		rows.Users[0].User.LastName = "Other"
		s.want("+0 ~1 =3 -0 !0", rows) // the name that it was given stays, and is not told of again

		if u := s.userOf(id('u', 3)); u.Username != "ANN-00000003" || u.LastName != "Other" {
			t.Errorf("got %+v", u)
		}
	})

	t.Run("fail", func(t *testing.T) {
		s := importInto(peopled(t))
		s.policy = iam.ConflictFail
		hash := s.meta().Rows
		r := s.refuse(s.command(people(mail(7, "zoe", "z@old.example"), rows.Users[0])), iam.Conflict)
		if len(r.Fields) != 1 || !strings.Contains(r.Fields[0].Message, id('u', 3).String()) {
			t.Errorf("the refusal does not name the row: %+v", r)
		}

		now := s.meta().Rows
		delete(hash, "outcomes")
		delete(now, "outcomes")
		delete(hash, "audit")
		delete(now, "audit")

		if diff := cmp.Diff(hash, now); diff != "" {
			t.Error(diff)
		}

		s.want("+1 ~0 =0 -0 !0", people(mail(7, "zoe", "z@old.example")))
	})

	t.Run("long names", func(t *testing.T) {
		s := importInto(peopled(t))
		s.policy = iam.ConflictRename
		long := strings.Repeat("ü", 50)
		s.bring(people(mail(3, long, "a@old.example"), mail(4, long, "b@old.example")))

		if got := s.userOf(id('u', 4)).Username; got != strings.Repeat("ü", 41)+"-00000004" {
			t.Errorf("the name is %q", got)
		}
	})
}

// TestImportLetsNamesMove: a name that one row of a batch gives up is there for another one, in whatever order they come.
func TestImportLetsNamesMove(t *testing.T) {
	s := importInto(peopled(t))
	s.policy = iam.ConflictFail
	s.bring(people(theirs(3, "a", "h"), theirs(4, "b", "h"), theirs(5, "c", "h")))
	named := func(n int, from, to string) ImportedUser {
		return with(theirs(n, from, "h"), func(u *iam.User) { u.Username = to })
	}

	rows := people(named(3, "a", "b"), named(4, "b", "c"))
	rows.Deleted = []ImportedKey{{iam.ImportUser, id('u', 5)}}
	s.want("+0 ~2 =0 -1 !0", rows)
}

// TestImportKeepsPasswords: the newer password wins, and another hash of the same is no change.
func TestImportKeepsPasswords(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	cat := theirs(3, "cat", "old hash")
	s.bring(people(cat))
	login := login(m, id('u', 3), 1)
	login.VerifiedHash, login.Rehashed = "old hash", "better hash"
	m.do(login)
	touched := with(cat, func(u *iam.User) { u.LastName = "Cat" })
	s.want("+0 ~1 =0 -0 !0", people(touched))
	if u := m.userOf(id('u', 3)); u.PasswordHash != "better hash" || u.LastName != "Cat" || u.LastLogin != m.now {
		t.Errorf("after a login and a change at the source: %+v", u)
	}
	m.stands(1)

	rehashed := theirs(3, "cat", "their better hash")
	s.want("+0 ~1 =0 -0 !0", people(rehashed))
	if u := m.userOf(id('u', 3)); u.PasswordHash != "their better hash" {
		t.Errorf("a hash that the source has made anew was not taken: %+v", u)
	}
	m.stands(1) // of the same password, for it was not changed since

	m.wait(time.Minute)
	m.do(&SetPassword{ID: id('u', 3), New: NewPassword{Hash: "set here", OldHash: "their better hash"}})
	changed := with(theirs(3, "cat", "set there before"), func(u *iam.User) { u.PasswordChangedAt = m.now - 1 })
	s.want("+0 ~0 =1 -0 !0; user unchanged password_hash: the password was not imported, because the user has a newer password in Keystone", people(changed))
	if got := m.userOf(id('u', 3)).PasswordHash; got != "set here" {
		t.Errorf("the password that was set here is gone: %q", got)
	}
	s.want("+0 ~0 =1 -0 !0", people(changed))
	second := login
	second.Session.ID, second.Session.TokenID, second.VerifiedHash, second.Rehashed = id('s', 2), "jti2", "set here", ""
	m.do(second)
	newer := with(theirs(3, "cat", "set there after"), func(u *iam.User) { u.PasswordChangedAt = m.now + 1 })
	if out := s.want("+0 ~1 =0 -0 !0", people(newer)); !out.Revoked {
		t.Error("sessions that were opened with the old password go on somewhere")
	}
	if got := m.userOf(id('u', 3)).PasswordHash; got != "set there after" {
		t.Errorf("the newer password of the source was not taken: %q", got)
	}
	m.ended(2)

	unusable := theirs(3, "cat", "$weird$")
	unusable.User.PasswordHash = iam.UnusableHash
	unusable.User.PasswordChangedAt = m.now + 2
	s.want("+0 ~1 =0 -0 !0; user updated password_hash: Keystone can't check passwords against this hash: the user needs a new password", people(unusable))
}

// TestImportMendsUnusableHashes: a hash that nobody could verify gives way to what the source has now, though the source
// has not changed it: a later version may know its form. A usable hash ends when the source replaces it with an unusable one.
func TestImportMendsUnusableHashes(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	kept := func(hash string) ImportBatch {
		return people(with(theirs(3, "cat", "$new$hash"), func(u *iam.User) { u.PasswordHash = hash }))
	}

	s.want("+1 ~0 =0 -0 !0; user created password_hash: Keystone can't check passwords against this hash: the user needs a new password", kept("!"))
	s.want("+0 ~1 =0 -0 !0; user updated password_hash: Keystone can't check passwords against this hash: the user needs a new password", kept("!$new$hash"))
	s.want("+0 ~0 =1 -0 !0", kept("!$new$hash"))
	s.want("+0 ~1 =0 -0 !0", kept("$new$hash"))
	s.want("+0 ~0 =1 -0 !0", kept("$new$hash"))

	if got := m.userOf(id('u', 3)).PasswordHash; got != "$new$hash" {
		t.Errorf("the hash is %q", got)
	}

	other := with(theirs(3, "cat", "$newer$hash"), func(u *iam.User) { u.PasswordHash, u.PasswordChangedAt = "!$newer$hash", m.now+1 })
	s.want("+0 ~1 =0 -0 !0; user updated password_hash: Keystone can't check passwords against this hash: the user needs a new password", people(other))
}

// TestImportWithoutTimes: of a source that does not tell when a password was changed, a change is taken unless one
// was made here.
func TestImportWithoutTimes(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	timeless := func(hash string) ImportBatch {
		return people(with(theirs(3, "cat", hash), func(u *iam.User) { u.PasswordChangedAt, u.CreatedAt, u.UpdatedAt = 0, 0, -1 }))
	}

	s.bring(timeless("one"))

	if u := m.userOf(id('u', 3)); u.CreatedAt != m.now || u.UpdatedAt != m.now || u.PasswordChangedAt != m.now {
		t.Errorf("got %+v", u)
	}

	m.wait(time.Second)
	s.want("+0 ~1 =0 -0 !0", timeless("two"))
	m.wait(time.Second)
	s.want("+0 ~1 =0 -0 !0", timeless("three"))
	m.wait(time.Second)
	m.do(&SetPassword{ID: id('u', 3), New: NewPassword{Hash: "here", OldHash: "three"}})
	s.want("+0 ~0 =1 -0 !0; user unchanged password_hash: the password was not imported, because the user has a newer password in Keystone", timeless("four"))
}

// TestImportKeepsWhatWasChangedHere: the source changes what it changes, and nothing beside.
func TestImportKeepsWhatWasChangedHere(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	cat := theirs(3, "cat", "h", "user", "nobody")
	s.want("+1 ~0 =0 -0 !0; user created roles: there is no role named nobody", people(cat))
	m.do(&LockDownUser{ID: id('u', 3)})
	u := m.userOf(id('u', 3))
	u.Email, u.DisplayName = "new@example.org", "Here"
	m.do(&UpdateUser{User: u})
	touched := with(cat, func(u *iam.User) { u.LastLogin = epoch })
	s.want("+0 ~1 =0 -0 !0; user updated roles: there is no role named nobody", people(touched))

	if u := m.userOf(id('u', 3)); u.Active || u.Email != "new@example.org" || u.DisplayName != "Here" || u.LastLogin != epoch || !u.Has(roleUser) {
		t.Errorf("what was changed here is lost: %+v", u)
	}

	m.do(&PutRole{Role: iam.Role{ID: id('r', 9), Name: "nobody"}})
	s.want("+0 ~1 =0 -0 !0", people(touched)) // the role is there now

	if u := m.userOf(id('u', 3)); !u.Has(id('r', 9)) {
		t.Errorf("the role did not come: %+v", u)
	}

	more := with(touched, func(u *iam.User) { u.DisplayName = "There" })
	more.Roles = []string{"nobody"}
	if out := s.want("+0 ~1 =0 -0 !0", people(more)); !out.Revoked {
		t.Error("a role was taken away without a word to the other nodes")
	}

	if u := m.userOf(id('u', 3)); u.DisplayName != "There" || u.Has(roleUser) {
		t.Errorf("what was changed at the source did not come: %+v", u)
	}
}

func TestImportOfExtendedProfiles(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	cat := theirs(3, "cat", "h", "user")
	s.want("+1 ~0 =0 -0 !0", people(cat))
	phoned := with(cat, func(u *iam.User) { u.Phone, u.Attributes = "+4930123456", map[string]string{"a": "b", "c": "d"} })
	s.want("+0 ~1 =0 -0 !0", people(phoned))
	s.want("+0 ~0 =1 -0 !0", people(phoned))
	u := m.userOf(id('u', 3))
	if u.Phone != "+4930123456" || u.Attributes["c"] != "d" {
		t.Errorf("%+v", u)
	}
	u.Locale, u.Phone = "fr", "+4930123457"
	m.do(&UpdateUser{User: u})
	s.want("+0 ~1 =0 -0 !0", people(with(phoned, func(u *iam.User) { u.Bio = "x" })))
	if u := m.userOf(id('u', 3)); u.Phone != "+4930123457" || u.Locale != "fr" || u.Bio != "x" {
		t.Errorf("what was changed here is lost: %+v", u)
	}
	s.want("+0 ~1 =0 -0 !0", people(with(cat, func(u *iam.User) { u.Bio = "x" })))
	if u := m.userOf(id('u', 3)); u.Phone != "" || len(u.Attributes) > 0 || u.Locale != "fr" {
		t.Errorf("what is gone at the source is here, or the locale is gone with it: %+v", u)
	}

	dog := theirs(4, "dog", "h", "user")
	s.want("+1 ~0 =0 -0 !0", people(dog))
	u = m.userOf(id('u', 4))
	u.Phone = "+4930123458"
	m.do(&UpdateUser{User: u})
	s.bring(people(with(dog, func(u *iam.User) { u.Phone = "+4930123459" })))
	if u := m.userOf(id('u', 4)); u.Phone != "+4930123459" {
		t.Errorf("the first number at the source is no change: %+v", u)
	}
}

// TestImportOfSignIn: what the source takes away ends sessions.
func TestImportOfSignIn(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	row := func(uris ...string) ImportBatch {
		c := program(5, "shop")
		c.SecretHash, c.SecretDigest, c.RedirectURIs = "h", nil, uris
		return ImportBatch{Clients: []ImportedClient{{Client: c, Hash: digest(1)}}}
	}

	shop := func() (c iam.Client) {
		m.view(func(r *store.Reader) { c, _ = r.Client(id('c', 5)) })
		return c
	}

	s.want("+1 ~0 =0 -0 !0", row())
	set := shop()
	set.RedirectURIs = []string{"https://here.example"}
	m.do(&UpdateClient{Client: set})
	s.want("+0 ~0 =1 -0 !0", row())
	s.bring(row("https://a.example"))

	if got := shop().RedirectURIs; len(got) != 1 || got[0] != "https://a.example" {
		t.Errorf("the first address at the source is no change: %q", got)
	}

	s.want("+0 ~1 =0 -0 !0", row("https://a.example", "https://b.example"))
	s.want("+0 ~0 =1 -0 !0", row("https://a.example", "https://b.example"))
	before := shop()
	if out := s.want("+0 ~1 =0 -0 !0", row("https://a.example")); !out.Revoked || shop().SessionsFrom == before.SessionsFrom {
		t.Errorf("an address was taken away, and sessions go on: %+v", shop())
	}
}

func TestImportKeepsAnAdministrator(t *testing.T) {
	m := start(t)
	m.do(initialize())
	s := importInto(m)
	boss := theirs(1, "boss", "h", "admin")
	s.want("+1 ~0 =0 -0 !0", people(boss))
	const last = "; user refused is_active: the row would leave Keystone without a permanent administrator. First create another administrator whose account does not expire"
	s.want("+0 ~0 =0 -0 !1"+last, people(with(boss, func(u *iam.User) { u.Active = false })))
	fired := theirs(1, "boss", "h")
	s.want("+0 ~0 =0 -0 !1"+last, people(fired))
	s.want("+0 ~0 =0 -0 !1; user refused id: this user was deleted in the source, but is the last active administrator in Keystone and can't be deleted here: create another administrator first",
		ImportBatch{Deleted: []ImportedKey{{iam.ImportUser, id('u', 1)}}})

	super := with(theirs(2, "super", "h"), func(u *iam.User) { u.Superuser = true })
	s.limited = true
	const not = "; user refused is_superuser: only a superuser or the operator may import superusers" + superuserAdvice
	s.want("+0 ~0 =0 -0 !1"+not, people(super))
	s.limited = false
	s.want("+1 ~0 =0 -0 !0", people(super))
	s.limited = true
	s.want("+0 ~0 =0 -0 !1"+not, people(with(theirs(2, "super", "evil"), func(*iam.User) {})))
	s.want("+0 ~0 =0 -0 !1; user refused id: only a superuser or the operator may delete superusers"+superuserAdvice, ImportBatch{Deleted: []ImportedKey{{iam.ImportUser, id('u', 2)}}})
	s.want("+0 ~1 =0 -0 !0", people(fired))
}

// TestImportDeletes: the source may delete what it has brought and nothing else.
func TestImportDeletes(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	gone := func(kind iam.ImportKind, of iam.ID) ImportBatch {
		return ImportBatch{Deleted: []ImportedKey{{kind, of}}}
	}

	const foreign = "; %s refused id: this %[1]s was deleted in the source, but stays in Keystone. An import can delete only what it has imported"
	for kind, native := range map[iam.ImportKind]iam.ID{
		iam.ImportUser: bob, iam.ImportClient: id('c', 1), iam.ImportRole: roleUser, iam.ImportScope: scopeRead,
	} {
		s.want(fmt.Sprintf("+0 ~0 =0 -0 !1"+foreign, kind), gone(kind, native))
	}

	s.bring(ImportBatch{
		Scopes:  []iam.Scope{{ID: id('P', 1), Name: "new:scope"}, {ID: id('P', 2), Name: "read:demo"}},
		Roles:   []ImportedRole{{Role: iam.Role{ID: id('R', 1), Name: "clerk"}, Scopes: []string{"new:scope", "read:demo"}}},
		Users:   []ImportedUser{theirs(3, "cat", "hash", "clerk")},
		Clients: []ImportedClient{tool(2, "tool", "h", "new:scope", "read:demo")},
	})

	m.do(login(m, id('u', 3), 1))
	s.want("+0 ~0 =1 -0 !0; scope unchanged id: this scope was deleted in the source, but stays in Keystone. It already existed here before the import", gone(iam.ImportScope, id('P', 2)))

	if out := s.want("+0 ~0 =0 -1 !0", gone(iam.ImportScope, id('P', 1))); !out.Revoked {
		t.Error("a scope is gone without a word to the other nodes")
	}

	s.want("+0 ~0 =0 -1 !0", gone(iam.ImportRole, id('R', 1)))
	m.stands(1) // the session of who had the role
	state := m.dump()
	if c := state.Clients[1]; !slices.Equal(c.Scopes, []iam.ID{scopeRead}) || c.Generation != c.Version {
		t.Errorf("the client is %+v", c)
	}

	if u := m.userOf(id('u', 3)); len(u.Roles) != 0 {
		t.Errorf("the user is %+v", u)
	}

	s.want("+0 ~0 =0 -1 !0", gone(iam.ImportClient, id('c', 2)))
	s.want("+0 ~0 =0 -1 !0", gone(iam.ImportUser, id('u', 3)))
	s.want("+0 ~0 =1 -0 !0", gone(iam.ImportUser, id('u', 3)))
	s.want("+1 ~0 =0 -0 !0", people(theirs(3, "cat", "hash"))) // at the source again, and so here
	m.do(&DeleteUser{ID: id('u', 3)})
	s.want("+0 ~0 =0 -0 !1; user refused id: "+deletedHereReason, people(with(theirs(3, "cat", "hash"), func(*iam.User) {})))
	s.want("+0 ~0 =1 -0 !0", gone(iam.ImportUser, id('u', 3)))
}

func TestImportOfManyHolders(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	rows := ImportBatch{Roles: []ImportedRole{{Role: iam.Role{ID: id('R', 1), Name: "clerk"}}}}
	for n := range maxDetached + 1 {
		rows.Users = append(rows.Users, theirs(10+n, fmt.Sprint("u", n), "h", "clerk"))
	}

	s.bring(rows)
	s.want("+0 ~0 =0 -0 !1; role refused id: this role was deleted in the source, but stays in Keystone. More than 100 users still have the role. Remove it from them first", ImportBatch{Deleted: []ImportedKey{{iam.ImportRole, id('R', 1)}}})
	rows = ImportBatch{Deleted: []ImportedKey{{iam.ImportUser, id('u', 10)}}}
	s.want("+0 ~0 =0 -1 !0", rows)
	s.want("+0 ~0 =0 -1 !0", ImportBatch{Deleted: []ImportedKey{{iam.ImportRole, id('R', 1)}}})
}
