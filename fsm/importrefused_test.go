package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestRefusedUserLosesAccess(t *testing.T) {
	cat, dan := theirs(3, "cat", "h"), with(theirs(4, "dan", "h"), func(u *iam.User) { u.DirectoryName = "dan" })
	conflicts := map[string]func(*iam.User){
		"username":       func(u *iam.User) { u.Username = dan.User.Username },
		"email":          func(u *iam.User) { u.Email = dan.User.Email },
		"directory_name": func(u *iam.User) { u.DirectoryName = "dan" },
	}
	for name, c := range map[string]struct {
		row   ImportedUser
		holds func(iam.User) bool
	}{
		"lock":            {with(cat, func(u *iam.User) { u.LockedUntil = iam.LockedByAdministrator }), func(u iam.User) bool { return u.LockedUntil != 0 }},
		"lock-down":       {with(cat, func(u *iam.User) { u.Active, u.Hold = false, iam.HoldLockedDown }), func(u iam.User) bool { return u.Hold == iam.HoldLockedDown }},
		"expiry":          {with(cat, func(u *iam.User) { u.ExpiresAt = epoch }), func(u iam.User) bool { return u.ExpiresAt == epoch }},
		"required factor": {with(cat, func(u *iam.User) { u.AwaitsFactor = true }), func(u iam.User) bool { return u.AwaitsFactor }},
		"new password":    {theirs(3, "cat", "h2"), func(u iam.User) bool { return u.PasswordHash == iam.WithheldHash }},
		"no password":     {theirs(3, "cat", iam.UnusableHash), func(u iam.User) bool { return u.PasswordHash == iam.UnusableHash }},
	} {
		for field, conflict := range conflicts {
			s := importInto(peopled(t))
			s.bring(people(cat, dan))

			for range 2 { // the conflict is reported each time
				if outcome, _ := s.bring(people(with(c.row, conflict))); !strings.HasPrefix(outcome, "+0 ~0 =0 -0 !1; user refused "+field) {
					t.Errorf("%s, %s: %s", name, field, outcome)
				}
			}

			s.view(func(r *store.Reader) {
				address := cat.User.Email
				if field == "email" {
					address = ""
				}
				if u, _ := r.User(cat.User.ID); !c.holds(u) || u.Username != "cat" || u.Email != address || u.DirectoryName != "" {
					t.Errorf("%s, %s: %+v", name, field, u)
				}
			})

			s.bring(people(cat))
			s.view(func(r *store.Reader) {
				if u, _ := r.User(cat.User.ID); c.holds(u) {
					t.Errorf("%s, %s: the source can't undo it", name, field)
				}
			})
		}
	}
}

func TestRefusedClientLosesAccess(t *testing.T) {
	shop, mail := ImportedClient{Client: program(7, "shop")}, ImportedClient{Client: program(8, "mail")}
	shop.Client.Scopes, mail.Client.Scopes, shop.Hash, mail.Hash = nil, nil, digest(1), digest(2)
	renamed, restricted := shop, shop
	renamed.Client.ClientID, renamed.Client.Active = "mail", false
	restricted.RuleGroups, restricted.Client.AllowedGroups = []string{"deck"}, []iam.ID{StandIn(iam.ImportGroup, "deck")}
	for name, batch := range map[string]ImportBatch{
		"disabled, with a name that is taken": {Clients: []ImportedClient{renamed}},
		"limited to a group that is missing":  {Clients: []ImportedClient{restricted}},
		"disabled, with an invalid row":       {Blocked: []BlockedAccount{{ImportedKey: ImportedKey{iam.ImportClient, shop.Client.ID}}}},
	} {
		s, both := importInto(peopled(t)), ImportBatch{Clients: []ImportedClient{shop, mail}}
		var active []bool
		for _, next := range []ImportBatch{both, batch, batch, both} {
			s.bring(next)
			s.view(func(r *store.Reader) {
				c, _ := r.ClientByClientID("shop")
				active = append(active, c.Active)
			})
		}

		if !slices.Equal(active, []bool{true, false, false, true}) {
			t.Errorf("%s: active after each import: %v", name, active)
		}
	}
}

func TestRefusedUserLosesTheOldMailbox(t *testing.T) {
	m, cat := peopled(t), theirs(3, "cat", "h")
	s := importInto(m)
	s.bring(people(cat, theirs(4, "dan", "h")))
	s.bring(people(with(cat, func(u *iam.User) { u.Username, u.Email = "dan", "new@example.org" })))
	if u := m.userOf(cat.User.ID); u.Username != "cat" || u.Email != "" {
		t.Errorf("%+v", u)
	}
}

func TestRefusedClientFindsItsGroupLater(t *testing.T) {
	m, shop, deck := peopled(t), tool(7, "shop", "h"), iam.Group{ID: id('G', 1), Name: "deck"}
	s := importInto(m)
	s.bring(ImportBatch{Clients: []ImportedClient{shop}})
	shop.RuleGroups = []string{deck.Name}
	shop.Client.Claims = []iam.Claim{{
		Name: "level",
		When: []iam.ClaimCase{{Group: StandIn(iam.ImportGroup, deck.Name), Value: "guest"}},
	}}
	for _, groups := range [][]ImportedGroup{nil, nil, {{Group: deck}}} {
		s.bring(ImportBatch{Groups: groups, Clients: []ImportedClient{shop}})
	}

	if c := stored(m, (*store.Reader).Client, shop.Client.ID); !c.Active || len(c.Claims) != 1 || c.Claims[0].When[0].Group != deck.ID {
		t.Errorf("%+v", c)
	}
}

func TestRefusedRoleGainsNoScope(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	role := func(n int, name, scope string) ImportBatch {
		return ImportBatch{Roles: []ImportedRole{{Role: iam.Role{ID: id('R', n), Name: name}, Scopes: []string{scope}}}}
	}

	m.do(&PutRole{Role: iam.Role{ID: id('R', 1), Name: "clerk"}})
	s.bring(role(2, "clerk", "write:demo")) // adopts the role, and so can't rename it
	s.bring(role(2, "boss", "read:demo"))

	if r := stored(m, (*store.Reader).Role, id('R', 1)); r.Name != "clerk" || len(r.Scopes) != 0 {
		t.Errorf("after the refusal: %+v", r)
	}

	s.bring(role(2, "clerk", "read:demo"))
	if r := stored(m, (*store.Reader).Role, id('R', 1)); !slices.Equal(r.Scopes, []iam.ID{scopeRead}) {
		t.Errorf("after the correction: %+v", r)
	}
}

func TestGroupInACycleLosesItsRole(t *testing.T) {
	m, deck, watch := peopled(t), iam.Group{ID: id('G', 1), Name: "deck"}, iam.Group{ID: id('G', 2), Name: "watch"}
	s := importInto(m)
	s.want("+3 ~0 =0 -0 !0", ImportBatch{
		Roles:  []ImportedRole{{Role: iam.Role{ID: id('R', 1), Name: "clerk"}}},
		Groups: []ImportedGroup{{Group: deck, Roles: []string{"clerk"}}, {Group: watch, Parents: []string{"deck"}}},
	})

	s.bring(ImportBatch{Groups: []ImportedGroup{{Group: deck, Parents: []string{"watch"}}}})

	if g := stored(m, (*store.Reader).Group, deck.ID); len(g.Roles)+len(g.Parents) != 0 {
		t.Errorf("%+v", g)
	}
}

func TestTwoImportsDoNotShareAGroupByItsID(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	named := func(name string) ImportBatch {
		return ImportBatch{Groups: []ImportedGroup{{Group: iam.Group{ID: id('G', 1), Name: name}}}}
	}

	s.want("+1 ~0 =0 -0 !0", named("officers"))
	m.write(func(tx *store.Tx, _ Meta) {
		rec, _ := tx.Imported(iam.ImportGroup, id('G', 1))
		rec.Source = "another"
		tx.PutImported(rec)
	})

	s.want("+0 ~0 =0 -0 !1; group refused id: another import has a group with this ID and another name. If it is the same group, give it the same name in Keystone", named("guests"))
	s.want("+0 ~0 =1 -0 !0", named("officers"))
}

// refusals are the ways in which a user's row is refused, next to a user named dan.
var refusals = map[string]func(*ImportedUser){
	"conflict":        func(r *ImportedUser) { r.User.Username = "dan" },
	"invalid":         func(r *ImportedUser) { r.User.Username = "" },
	"by the proposer": func(r *ImportedUser) { r.Refused = true },
}

func (s *importer) bringRefused(rows ImportBatch) {
	s.Helper()
	rows.Source = "s1"
	s.view(func(r *store.Reader) { rows.RefuseInvalid(r) })
	s.bring(rows)
}

func TestRefusedRowTakesAccessAndGivesNone(t *testing.T) {
	cat, end := theirs(3, "cat", "h", "clerk"), epoch+1e12
	cat.Groups, cat.TellsApps, cat.User.Superuser = []string{"deck"}, true, true
	app := iam.Factor{User: cat.User.ID, ID: id('f', 1), Kind: iam.FactorTOTP, Seed: []byte("sealed")}
	type user = iam.User
	for name, c := range map[string]struct {
		restrict func(*ImportedUser)
		holds    func(u user, factors int) bool
	}{
		"role":         {func(r *ImportedUser) { r.Roles = nil }, func(u user, _ int) bool { return len(u.Roles) == 0 }},
		"group":        {func(r *ImportedUser) { r.Groups = nil }, func(u user, _ int) bool { return len(u.Groups) == 0 }},
		"superuser":    {func(r *ImportedUser) { r.User.Superuser = false }, func(u user, _ int) bool { return !u.Superuser }},
		"disabled":     {func(r *ImportedUser) { r.User.Active = false }, func(u user, _ int) bool { return !u.Active }},
		"unverified":   {func(r *ImportedUser) { r.User.Verified = false }, func(u user, _ int) bool { return !u.Verified }},
		"lock":         {func(r *ImportedUser) { r.User.LockedUntil = end }, func(u user, _ int) bool { return u.LockedUntil == end }},
		"expiry":       {func(r *ImportedUser) { r.User.ExpiresAt = end }, func(u user, _ int) bool { return u.ExpiresAt == end }},
		"must change":  {func(r *ImportedUser) { r.User.MustChangePassword = true }, func(u user, _ int) bool { return u.MustChangePassword }},
		"needs factor": {func(r *ImportedUser) { r.User.AwaitsFactor = true }, func(u user, _ int) bool { return u.AwaitsFactor }},
		"app":          {func(r *ImportedUser) { r.Apps = []iam.Factor{app} }, func(u user, factors int) bool { return u.AwaitsFactor || factors > 0 }},
		"no password": {
			func(r *ImportedUser) { r.User.PasswordHash, r.Hash = iam.UnusableHash, noPasswordDigest[:] },
			func(u user, _ int) bool { return u.PasswordHash == iam.UnusableHash },
		},
		"end of a role": {
			func(r *ImportedUser) {
				r.Memberships = []ImportedMembership{{Role: "clerk", Source: iam.SourceImport, Until: end}}
			},
			func(u user, _ int) bool { terms, _ := u.RecordedTerms(id('R', 1)); return terms.Until == end },
		},
	} {
		m, restricted := peopled(t), cat
		c.restrict(&restricted)
		s := importInto(m)
		s.bring(ImportBatch{
			Roles:  []ImportedRole{{Role: iam.Role{ID: id('R', 1), Name: "clerk"}}},
			Groups: []ImportedGroup{{Group: iam.Group{ID: id('G', 1), Name: "deck"}}},
			Users:  []ImportedUser{cat, theirs(4, "dan", "h")},
		})

		for cause, refuse := range refusals {
			for i, step := range []struct {
				row            ImportedUser
				refused, holds bool
			}{{cat, true, false}, {restricted, true, true}, {cat, true, true}, {restricted, false, true}, {cat, true, true}, {cat, true, true}, {cat, false, false}} {
				if step.refused {
					refuse(&step.row)
				}

				s.bringRefused(people(step.row))
				s.view(func(r *store.Reader) {
					if u, _ := r.User(cat.User.ID); c.holds(u, len(r.FactorsOf(u.ID))) != step.holds || u.Username != "cat" || (!u.Active && name != "disabled") {
						t.Errorf("%s, %s, step %d: %+v", name, cause, i, u)
					}
				})
			}
		}
	}
}

func TestDamagedRowsShutTheirAccountsOut(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	for _, hold := range []iam.Hold{"", "unknown", ""} {
		cat, shop := theirs(3, "cat", "h"), tool(7, "shop", "h")
		cat.User.Hold, shop.Client.Hold = hold, hold
		s.bringRefused(ImportBatch{Users: []ImportedUser{cat}, Clients: []ImportedClient{shop}})
		if u, c := m.userOf(cat.User.ID), stored(m, (*store.Reader).Client, shop.Client.ID); !u.Active || u.Suspended() == (hold == "") || c.Active == u.Suspended() {
			t.Errorf("with the hold %q, the user is active: %t, the client: %t", hold, u.Active, c.Active)
		}
	}
}

func TestRefusedClientGainsNothing(t *testing.T) {
	const a, b, c = "https://shop.example/a", "https://shop.example/b", "https://shop.example/c"
	shop := tool(7, "shop", "h")
	shop.Client.RedirectURIs, shop.Client.SecondFactor, shop.Client.AllowedIPs = []string{a, b}, true, []string{"10.0.0.0/8"}
	shop.RuleGroups, shop.Client.AllowedGroups = []string{"deck"}, []iam.ID{StandIn(iam.ImportGroup, "deck")}
	for name, test := range map[string]struct {
		change          func(*iam.Client)
		applies, active bool
	}{
		"added URI":    {func(to *iam.Client) { to.RedirectURIs = []string{a, b, c} }, false, true},
		"removed URI":  {func(to *iam.Client) { to.RedirectURIs = []string{a} }, true, true},
		"replaced URI": {func(to *iam.Client) { to.RedirectURIs = []string{a, c} }, false, false},
		"no URI":       {func(to *iam.Client) { to.RedirectURIs = nil }, false, false}, // adds the password grant
		"any group":    {func(to *iam.Client) { to.AllowedGroups = nil }, false, true},
		"any address":  {func(to *iam.Client) { to.AllowedIPs = nil }, false, true},
		"no factor":    {func(to *iam.Client) { to.SecondFactor = false }, false, true},
		"no PKCE":      {func(to *iam.Client) { to.WithoutPKCE = true }, false, true},
		"pushed":       {func(to *iam.Client) { to.Pushed = true }, true, true},
		"other ID key": {func(to *iam.Client) { to.IDAlgorithm = "ES256" }, false, false},
	} {
		m, row := peopled(t), shop
		s := importInto(m)
		s.bring(ImportBatch{
			Groups:  []ImportedGroup{{Group: iam.Group{ID: id('G', 1), Name: "deck"}}},
			Clients: []ImportedClient{shop, tool(8, "mail", "h")},
		})

		read := func() (rules []byte, active bool) {
			got := stored(m, (*store.Reader).Client, shop.Client.ID)
			return store.Encode(&iam.Client{
				SignIn:      got.SignIn,
				AccessRules: got.AccessRules,
				AllowedIPs:  got.AllowedIPs,
			}), got.Active
		}

		before, _ := read()
		test.change(&row.Client)

		for _, clientID := range []string{"mail", "mail", "shop"} {
			row.Client.ClientID = clientID
			s.bring(ImportBatch{Clients: []ImportedClient{row}})
			rules, active := read()
			if applied, valid := !slices.Equal(rules, before), clientID == "shop"; applied != (test.applies || valid) || active != (test.active || valid) {
				t.Errorf("%s, as %s: applied %t, active %t", name, clientID, applied, active)
			}
		}
	}
}

func TestDamagedRowThatSaysDisabledIsRemembered(t *testing.T) {
	for _, statuses := range [][]bool{{true}, {false}, {true, false}, {false, true}} {
		s, cat := importInto(peopled(t)), theirs(3, "cat", "h")
		s.bring(people(cat))

		for _, active := range statuses {
			s.bringRefused(people(with(cat, func(u *iam.User) { u.Hold, u.Active = "unknown", active })))
		}

		s.view(func(r *store.Reader) {
			u, _ := r.User(cat.User.ID)
			if u.Active == slices.Contains(statuses, false) || (u.Active && !u.Suspended()) {
				t.Errorf("%v: active %t, suspended %t", statuses, u.Active, u.Suspended())
			}
		})
	}
}

func TestSourceDisablesWhatWasEnabledDespiteADamagedRow(t *testing.T) {
	for _, lastHold := range []iam.Hold{"", "unknown"} {
		m, cat, shop := peopled(t), theirs(3, "cat", "h"), tool(7, "shop", "h")
		s := importInto(m)
		bring := func(hold iam.Hold, active, want bool) (iam.User, iam.Client) {
			t.Helper()
			cat.User.Hold, shop.Client.Hold, cat.User.Active, shop.Client.Active = hold, hold, active, active
			s.bringRefused(ImportBatch{Users: []ImportedUser{cat}, Clients: []ImportedClient{shop}})
			u, c := m.userOf(cat.User.ID), stored(m, (*store.Reader).Client, shop.Client.ID)
			if (u.Active && !u.Suspended()) != want || c.Active != want {
				t.Errorf("with the hold %q, the user is active: %t, the client: %t", hold, u.Active, c.Active)
			}
			return u, c
		}

		bring("", true, true)
		u, c := bring("unknown", true, false)
		u.Active, c.Active = true, true
		m.do(&UpdateUser{User: u, Resume: true})
		m.do(&UpdateClient{Client: c})
		bring("unknown", true, true)
		bring(lastHold, false, false)
	}
}

func TestRefusedRowsOfOtherKindsAddNothing(t *testing.T) {
	m := peopled(t)
	s := importInto(m)
	shop := tool(7, "shop", "h")
	clerk := iam.Role{ID: id('R', 1), Name: iam.RoleUser, SecondFactor: true}
	deck := iam.Group{ID: id('G', 1), Name: "deck", Protected: true}
	watch := iam.Group{ID: id('G', 2), Name: "watch"}
	bring := func(want string) {
		t.Helper()
		s.bring(ImportBatch{
			Roles:   []ImportedRole{{Role: clerk}},
			Groups:  []ImportedGroup{{Group: watch}, {Group: deck}},
			Clients: []ImportedClient{tool(8, "mail", "h"), shop},
		})
		c := stored(m, (*store.Reader).Client, shop.Client.ID)
		g := stored(m, (*store.Reader).Group, deck.ID)
		r := stored(m, (*store.Reader).Role, roleUser)
		got := fmt.Sprintf("secret=%s longer=%t factor=%t protected=%t managers=%d", c.SecretHash, c.AccessLifetime == 7200, r.SecondFactor, g.Protected, len(g.ManagedBy))
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	bring("secret=h longer=false factor=true protected=true managers=0")

	shop = tool(7, "mail", "h2")
	shop.Client.AccessLifetime = 7200
	clerk = iam.Role{ID: clerk.ID, Name: "renamed"}
	deck = iam.Group{ID: deck.ID, Name: watch.Name, ManagedBy: []iam.ID{watch.ID}}
	for range 2 {
		bring("secret=!withheld longer=false factor=true protected=true managers=0")
	}

	shop.Client.ClientID, clerk.Name, deck.Name = "shop", iam.RoleUser, "deck"
	bring("secret=h2 longer=true factor=false protected=false managers=1")
}
