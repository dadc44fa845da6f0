package fsm

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestImportRoles(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	role := func(n int, name string, scopes ...string) ImportBatch {
		return ImportBatch{Roles: []ImportedRole{{Role: iam.Role{ID: id('R', n), Name: name}, Scopes: scopes}}}
	}

	named := func(name string) (r iam.Role) {
		m.view(func(rd *store.Reader) { r, _ = rd.RoleByName(name) })
		return r
	}

	s.want("+0 ~0 =1 -0 !0", role(1, "admin"))

	if r := named("admin"); r.ID != roleAdmin || len(r.Scopes) != 2 {
		t.Errorf("the administrators have lost something: %+v", r)
	}

	s.want("+1 ~0 =0 -0 !0; role created scopes: there is no scope named a, b, c, d, e and more", role(2, "clerk", "read:demo", "write:demo", "a", "b", "c", "d", "e", "f"))
	if out := s.want("+0 ~1 =0 -0 !0", role(2, "clerk", "read:demo")); !out.Revoked {
		t.Error("a role has lost a scope without a word to the other nodes")
	}

	s.want("+0 ~1 =0 -0 !0", role(2, "clerks", "read:demo"))
	if r := named("clerks"); r.ID != id('R', 2) || !slices.Equal(r.Scopes, []iam.ID{scopeRead}) || named("clerk").Name != "" {
		t.Errorf("got %+v", r)
	}

	s.want("+1 ~0 =0 -0 !0; user created roles: there is no role named clerk", people(theirs(3, "cat", "h", "clerk", "clerks", "admin")))
	if u := m.userOf(id('u', 3)); !u.Has(roleAdmin) || !u.Has(id('R', 2)) {
		t.Errorf("got %+v", u)
	}

	s.want("+0 ~0 =0 -0 !1; role refused name: the role keeps its name. An import can't rename a built-in role, the default role, or a role that it did not create", role(1, "boss"))
	s.want("+0 ~0 =0 -0 !1; scope refused name: a scope can't be renamed, because tokens contain its name: create a new scope instead",
		ImportBatch{Scopes: []iam.Scope{{ID: scopeRead, Name: "other:name"}}})
}

// tool is a client of the other system.
func tool(n int, name, hash string, scopes ...string) ImportedClient {
	sum := sha256.Sum256([]byte(hash))
	return ImportedClient{Scopes: scopes, Hash: sum[:], Client: iam.Client{
		ID:            id('c', n),
		ClientID:      name,
		Name:          name,
		Type:          iam.Confidential,
		SecretHash:    hash,
		Active:        true,
		RatePerMinute: 60,
	}}
}

func TestImportClients(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	rows := func(all ...ImportedClient) ImportBatch { return ImportBatch{Clients: all} }
	get := func(n int) (c iam.Client) {
		m.view(func(r *store.Reader) { c, _ = r.Client(id('c', n)) })
		return c
	}
	s.want("+1 ~0 =0 -0 !1; client refused client_id: the client_id belongs to another client", rows(tool(2, "tool", "h", "read:demo"), tool(3, "app", "h")))
	s.want("+0 ~0 =0 -0 !1; client refused client_id: the client_id belongs to another client", rows(tool(3, bob.String(), "h")))
	s.policy = iam.ConflictRename
	s.want("+1 ~0 =0 -0 !0; client created client_id: the client_id belongs to another client, so the import used app-00000003 instead", rows(tool(3, "app", "h")))

	made := get(2)
	if made.Generation != made.Version || made.SessionsFrom != made.Version || !slices.Equal(made.Scopes, []iam.ID{scopeRead}) {
		t.Errorf("got %+v", made)
	}
	m.do(&RotateSecret{ID: id('c', 2), Digest: digest(7)})
	other := tool(2, "tool", "another", "read:demo")
	other.Client.RatePerMinute = 90
	s.want("+0 ~1 =0 -0 !0; client updated client_secret_hash: the client keeps the secret that was created in Keystone. The secret from the source was not imported", rows(other))
	if c := get(2); c.RatePerMinute != 90 || !slices.Equal(c.SecretDigest, digest(7)) || c.SecretHash != "" || c.Generation != made.Generation {
		t.Errorf("got %+v", c)
	}
	less := tool(2, "tool", "another")
	if out := s.want("+0 ~1 =0 -0 !0", rows(less)); !out.Revoked || get(2).Generation != m.index {
		t.Errorf("what was taken from a client goes on: %+v", get(2))
	}
	opened := login(m, bob, 1)
	opened.Session.ClientID = "tool"
	m.do(opened)
	renamed := tool(2, "gadget", "another")
	if out := s.want("+0 ~1 =0 -0 !0", rows(renamed)); !out.Revoked {
		t.Error("a client has another name without a word to the other nodes")
	}
	m.ended(1)
	state := m.dump()
	if !slices.ContainsFunc(state.Revocations, func(r iam.Revocation) bool {
		return r.Kind == iam.RevokedClient && r.Subject == "tool" && r.Before > m.now
	}) {
		t.Errorf("tokens of a name that is gone are good: %+v", state.Revocations)
	}
}

func TestImportSessions(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	one := m.old(1, bob)
	expired := m.old(2, bob)
	expired.ExpiresAt = m.now
	rows := ImportBatch{Sessions: []iam.LegacySession{one, expired, m.old(3, id('u', 9))}}
	const refused = "; session refused expires_at: it has expired; session refused user_id: the session's user does not exist in Keystone, or can't sign in"
	s.want("+1 ~0 =0 -0 !2"+refused, rows)
	m.do(redeemed(m, bob, 1, 1))
	s.want("+0 ~0 =1 -0 !2"+refused, rows)

	if m.legacyOf(bob) != 0 {
		t.Error("a token that was used is good again")
	}

	m.do(&EndSessions{User: bob})
	s.want("+0 ~0 =0 -0 !1; session refused issued_at: this session is no longer valid, because all of the user's tokens have since been revoked in Keystone", ImportBatch{Sessions: []iam.LegacySession{m.old(4, bob)}})
	fresh := m.old(5, bob)
	fresh.IssuedAt = m.now + 1
	s.want("+1 ~0 =0 -0 !0", ImportBatch{Sessions: []iam.LegacySession{fresh}})
	s.want("+0 ~0 =0 -1 !0", ImportBatch{Deleted: []ImportedKey{{iam.ImportSession, fresh.ID}}})
	m.wait(2 * time.Hour)
	m.do(&Expire{Most: 100})
	m.view(func(r *store.Reader) {
		if _, kept := r.Imported(iam.ImportSession, one.ID); kept {
			t.Error("a session that is over is remembered for ever")
		}
	})
}

// TestRehearse: a batch that is tried tells what would come of it, and nothing else happens.
func TestRehearse(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	cmd := s.command(people(theirs(3, "cat", "h"), theirs(4, "ann", "h"), with(theirs(2, "bob", "h"), func(u *iam.User) { u.Active = false })))
	cmd.After = "anywhere"
	before := m.meta()
	out, err := DryRun(m.store, m.now, cmd)
	if err != nil || out.Created != 1 || out.Updated != 1 || out.Refused != 1 || len(out.Notes) == 0 {
		t.Errorf("got %+v, %v", out, err)
	}

	if diff := cmp.Diff(before, m.meta()); diff != "" {
		t.Error(diff)
	}

	cmd.OnConflict = iam.ConflictFail
	if _, err := DryRun(m.store, m.now, cmd); iam.CodeOf(err) != iam.Conflict {
		t.Errorf("a conflict: %v", err)
	}

	cmd.Cursor = ""
	if _, err := DryRun(m.store, m.now, cmd); iam.CodeOf(err) != iam.ValidationError {
		t.Errorf("no cursor: %v", err)
	}
}

// TestSift: bad rows are left out with the reason, and the good ones stay.
func TestSift(t *testing.T) {
	bad := func(change func(*ImportedUser)) ImportedUser {
		u := theirs(4, "bad", "h")
		change(&u)
		return u
	}

	session := iam.LegacySession{ID: id('l', 1), UserID: bob, TokenHash: "t", ExpiresAt: 1}
	unowned, endless := session, session
	unowned.UserID, endless.ExpiresAt = iam.ID{}, 0
	c := ImportBatch{
		Scopes: []iam.Scope{{ID: id('P', 1), Name: "with blank"}, {ID: id('P', 2), Name: "fine"}, {Name: "no:id"}},
		Roles: []ImportedRole{{Role: iam.Role{
			ID:   id('R', 1),
			Name: "x y",
		}}, {
			Role:   iam.Role{ID: id('R', 2), Name: "x"},
			Scopes: []string{strings.Repeat("x", 101)},
		}},
		Users: []ImportedUser{
			theirs(3, "cat", "h"), theirs(3, "twin", "h"),
			bad(func(u *ImportedUser) { u.User.Username = strings.Repeat("x", 51) }),
			bad(func(u *ImportedUser) { u.User.Email = "nobody" }),
			bad(func(u *ImportedUser) { u.User.CreatedAt = -1 }),
			bad(func(u *ImportedUser) { u.User.PasswordHash = strings.Repeat("x", iam.MaxHashLength+1) }),
			bad(func(u *ImportedUser) { u.Hash = nil }),
			bad(func(u *ImportedUser) { u.User.FirstName = "a\x00b" }),
		},
		Clients:  []ImportedClient{tool(2, "", "h"), tool(3, "tool", ""), tool(4, "good", "h")},
		Sessions: []iam.LegacySession{session, unowned, endless},
		Deleted:  []ImportedKey{{iam.ImportUser, id('u', 3)}, {0, id('u', 8)}, {iam.ImportUser, iam.ID{}}, {iam.ImportUser, id('u', 8)}},
	}

	var got []string
	for _, n := range c.DropInvalid() {
		got = append(got, n.Kind.String()+" "+n.Field)
	}

	want := strings.Split("scope name,scope id,role name,role scopes,user id,user username,user email,user created_at,user password_hash,user password_hash,user first_name,"+
		"client client_id,client client_secret_hash,session user_id,session expires_at,user id,0 kind,user id", ",")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if c.Refused != len(want) || c.rows() != 5 {
		t.Errorf("%d rows are left and %d refused", c.rows(), c.Refused)
	}

	c.Source, c.Cursor, c.OnConflict = "s1", "c", iam.ConflictSkip
	if err := c.Validate(); err != nil {
		t.Errorf("what is left is refused: %v", err)
	}
}

func TestImportValidates(t *testing.T) {
	f := func(what string, change func(*ImportBatch)) {
		t.Helper()
		c := &ImportBatch{
			Source:     "s",
			After:      "a",
			Cursor:     "b",
			OnConflict: iam.ConflictSkip,
			Users:      []ImportedUser{theirs(3, "cat", "h")},
		}
		if change(c); c.Validate() == nil {
			t.Errorf("%s: accepted", what)
		}
	}

	f("no source", func(c *ImportBatch) { c.Source = "" })
	f("an odd source", func(c *ImportBatch) { c.Source = "a/b" })
	f("no cursor", func(c *ImportBatch) { c.Cursor = "" })
	f("a long cursor", func(c *ImportBatch) { c.Cursor = strings.Repeat("x", iam.MaxCursor+1) })
	f("no policy", func(c *ImportBatch) { c.OnConflict = "" })
	f("a negative count", func(c *ImportBatch) { c.Refused = -1 })
	f("too many rows", func(c *ImportBatch) { c.Refused = iam.MaxImportRows })
	f("a bad row", func(c *ImportBatch) { c.Users[0].User.Username = "" })

	if (&ForgetImport{}).Validate() == nil {
		t.Error("nothing to forget: accepted")
	}
}

// TestImportWithMoreParts: a version that knows one more part of a row leaves alone what was changed here since the version before
// imported it.
func TestImportWithMoreParts(t *testing.T) {
	m := peopled(t)
	m.atVersion(versionOfOldMarks)
	s := importInto(m)
	cat := theirs(3, "cat", "h", "user")
	s.want("+1 ~0 =0 -0 !0", people(cat))
	m.atVersion(version)
	m.do(&LockDownUser{ID: id('u', 3)})

	if _, err := m.store.Update(func(tx *store.Tx) error { // as if the last part had not been known
		rec, _ := tx.Imported(iam.ImportUser, id('u', 3))
		rec.Marks = rec.Marks[:len(rec.Marks)-markBytes]
		tx.PutImported(rec)
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	s.bring(people(cat))
	if m.userOf(id('u', 3)).Active {
		t.Error("a user who was disabled here is active again")
	}

	s.want("+0 ~0 =1 -0 !0", people(cat)) // the new part is known now
}

// TestImportKeepsRates: the limits of clients stay as they are here, and those of new ones are none, where the source's mean nothing.
func TestImportKeepsRates(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	client := ImportedClient{Hash: make([]byte, 32), Client: iam.Client{
		ID:            id('c', 7),
		ClientID:      "seven",
		Name:          "Seven",
		Type:          iam.Confidential,
		SecretHash:    "h",
		Active:        true,
		RatePerMinute: 60,
		RatePerHour:   1000,
	}}

	batch := ImportBatch{Clients: []ImportedClient{client}, KeepRates: true}

	s.want("+1 ~0 =0 -0 !0", batch)
	m.view(func(r *store.Reader) {
		if c, _ := r.Client(id('c', 7)); c.RatePerMinute != 0 || c.RatePerHour != 0 {
			t.Errorf("%+v", c)
		}
	})

	s.want("+0 ~0 =1 -0 !0", batch)
}
