package view_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/store"
)

func TestUnrelatedChangesReassessNoToken(t *testing.T) {
	f := build(t)
	group := f.newGroup(t, iam.Group{})
	version := f.FSM.Applied()
	other := iam.Client{ID: iam.NewID(), ClientID: "other", Name: "other", Type: iam.Public, Active: true}
	role := iam.Role{ID: iam.NewID(), Name: "clerk"}
	f.Must(t, &fsm.PutRole{Role: role})
	raw := f.issue(t, func(*token.Claims) {})
	f.active(raw)
	role.Scopes = []iam.ID{f.scope.ID}
	for _, cmd := range []fsm.Command{
		&fsm.CreateClient{Client: other}, &fsm.UpdateClient{Client: other}, &fsm.DeleteClient{ID: other.ID},
		&fsm.PutRole{Role: role}, &fsm.PutGroup{Group: iam.Group{ID: group, Name: "Finance"}, IfVersion: version},
	} {
		f.Must(t, cmd)
		if _, known := f.view.IntrospectKnown(nil, nil, []byte(raw), f.Now()); !known {
			t.Errorf("after %T, the token must be assessed again", cmd)
			f.active(raw)
		}
	}
}

func TestEditedRoleOutdatesOnlyItsHolders(t *testing.T) {
	f := build(t)
	clerk := iam.Role{ID: iam.NewID(), Name: "clerk"}
	office := iam.Group{ID: iam.NewID(), Name: "Office", Roles: []iam.ID{clerk.ID}}
	desk := iam.Group{ID: iam.NewID(), Name: "Desk", Parents: []iam.ID{office.ID}}
	people := []iam.User{numberedUser(1), numberedUser(2), numberedUser(3)}
	people[0].Roles = []iam.ID{clerk.ID}
	people[1].Groups = []iam.ID{desk.ID}
	f.writeRows(t, func(tx *store.Tx) {
		tx.PutRole(clerk)
		tx.PutGroup(office)
		tx.PutGroup(desk)
		for _, u := range people {
			tx.PutUser(u)
		}
	})

	isOutdatedByEdit := func(u iam.User) bool {
		raw := f.issue(t, func(c *token.Claims) { c.Subject = u.ID.String() })
		f.active(raw)
		f.writeRows(t, func(tx *store.Tx) { tx.PutRole(clerk) })
		_, known := f.view.IntrospectKnown(nil, nil, []byte(raw), f.Now())
		return !known
	}
	for i, holds := range []bool{true, true, false} {
		if outdated := isOutdatedByEdit(people[i]); outdated != holds {
			t.Errorf("person %d is outdated: %t", i, outdated)
		}
	}

	// The search stops at 20,000 memberships, long before it reaches the nested group.
	f.writeRows(t, func(tx *store.Tx) {
		var teams []iam.ID
		for i := range 100 {
			teams = append(teams, iam.NewID())
			tx.PutGroup(iam.Group{ID: teams[i], Name: fmt.Sprint("team", i), Roles: office.Roles})
		}
		for i := range byte(200) {
			u := numberedUser(10 + i)
			u.Groups = iam.SortedIDs(teams)
			tx.PutUser(u)
		}
	})
	if !isOutdatedByEdit(people[1]) || !isOutdatedByEdit(people[2]) {
		t.Error("a role with too many holders does not outdate everybody")
	}
}

// numberedUser returns a user who shares a slot with no other numbered user.
func numberedUser(number byte) iam.User {
	return iam.User{ID: iam.ID{15: number}, Username: fmt.Sprint("person", number), Active: true}
}

// TestNarrowedAnswersEqualFreshOnes writes up to three rows at a time, in any order, and compares each answer with that of a new view.
func TestNarrowedAnswersEqualFreshOnes(t *testing.T) {
	need.FullRun(t, "applies thousands of random commands")

	f := build(t)
	random := rand.New(rand.NewPCG(2, 2))
	newIDs := func() []iam.ID { return []iam.ID{iam.NewID(), iam.NewID(), iam.NewID()} }
	groups, roles, clients := newIDs(), newIDs(), newIDs()
	people := []iam.User{f.person, f.newPerson(t, "bob"), f.newPerson(t, "cem")}
	some := func(ids []iam.ID) (chosen []iam.ID) {
		for _, id := range ids {
			if random.IntN(3) == 0 {
				chosen = append(chosen, id)
			}
		}
		return iam.SortedIDs(chosen)
	}

	var tokens [][]byte
	for i := range clients {
		client := fmt.Sprint("app", i)
		for _, person := range people {
			for _, sources := range [][]token.Source{nil, {{ID: "source", ClientID: "app0", ClientGeneration: 1}}} {
				tokens = append(tokens, []byte(f.issue(t, func(c *token.Claims) {
					c.Subject, c.ClientID, c.ClientGeneration, c.Sources = person.ID.String(), client, 1, sources
					c.Scope, c.MoreRoles = []string{"a:b", iam.ScopeGroups}, true
				})))
			}
		}

		tokens = append(tokens, []byte(f.issue(t, func(c *token.Claims) {
			c.Type, c.Subject, c.ClientID, c.ClientGeneration, c.SessionID = token.TypeService, client, client, 1, iam.ID{}
		})))
	}

	version := uint64(1000)
	write := func(tx *store.Tx) {
		version++
		name := func(i int) string { return fmt.Sprint([]string{"team", "crew"}[random.IntN(8)/7], i) }
		switch i := random.IntN(3); random.IntN(14) {
		case 0, 1:
			u, _ := tx.User(people[i].ID)
			u.Roles, u.Groups, u.Version = some(roles), some(groups), version
			tx.PutUser(u)
		case 2:
			tx.DeleteGroup(groups[i])
		case 3, 4, 5, 6:
			tx.PutGroup(iam.Group{ID: groups[i], Name: name(i), Roles: some(roles), Parents: some(groups[:i])})
		case 7, 8, 9, 10:
			tx.PutRole(iam.Role{ID: roles[i], Name: name(i), Scopes: some([]iam.ID{f.scope.ID})})
		default:
			c := iam.Client{
				ID:         clients[i],
				ClientID:   fmt.Sprint("app", i),
				Active:     random.IntN(6) > 0,
				Version:    version,
				Generation: 1,
			}
			c.AllowedGroups, c.AllowedRoles, c.TokenRoles, c.ServiceRoles = some(groups), some(roles), some(roles), some(roles)
			c.ThirdParty, c.KeycloakTokens = random.IntN(6) == 0, random.IntN(3) == 0
			tx.PutClient(c)
		}
	}
	for step := range 1000 {
		f.writeRows(t, func(tx *store.Tx) {
			for range 1 + random.IntN(3) {
				write(tx)
			}
		})

		fresh, err := view.New(view.Config{Open: f.sealer.Open, Remembered: 16, Bytes: 1 << 20}, f.Store)
		if err != nil {
			t.Fatal(err)
		}

		reader, _ := fresh.Client(fmt.Sprint("app", random.IntN(3)))
		for _, raw := range tokens {
			if got, want := f.view.IntrospectFor(reader, nil, raw, f.Now()), fresh.IntrospectFor(reader, nil, raw, f.Now()); string(got) != string(want) {
				t.Fatalf("after step %d, the answer is %s, want %s", step, got, want)
			}

			c, err := fresh.Verify(raw, f.Now())
			if err == nil && reader != nil && f.view.Admits(reader, c, f.Now()) != fresh.Admits(reader, c, f.Now()) {
				t.Fatalf("after step %d, a proxy gets an outdated answer about %s", step, c.Subject)
			}
		}
	}

	f.writeRows(t, func(tx *store.Tx) { // the store is checked at the end
		for i := range 3 {
			tx.DeleteUser(people[i].ID)
			tx.DeleteClient(clients[i])
			tx.DeleteGroup(groups[i])
			tx.DeleteRole(roles[i])
		}
	})
}

// TestReadersCacheNothingStale changes a role and a group while other goroutines keep filling the cache.
func TestReadersCacheNothingStale(t *testing.T) {
	f := build(t)
	clerk := iam.Role{ID: iam.NewID(), Name: "clerk"}
	office := iam.Group{ID: iam.NewID(), Name: "Office"}
	app := iam.Client{ID: iam.NewID(), ClientID: "files", Active: true}
	app.AllowedRoles = []iam.ID{clerk.ID}
	f.person.Groups = []iam.ID{office.ID}
	f.writeRows(t, func(tx *store.Tx) {
		tx.PutRole(clerk)
		tx.PutGroup(office)
		tx.PutClient(app)
		tx.PutUser(f.person)
	})

	raw := []byte(f.issue(t, func(*token.Claims) {}))
	ask := func() [3]bool {
		c, _ := f.view.Verify(raw, f.Now())
		active := !view.IsInactive(f.view.IntrospectFor(&app, nil, raw, f.Now()))
		return [3]bool{len(c.Scope) > 0, active, f.view.Admits(&app, c, f.Now())}
	}
	var readers sync.WaitGroup
	t.Cleanup(readers.Wait)
	for range 2 {
		readers.Go(func() {
			for t.Context().Err() == nil {
				ask()
				runtime.Gosched()
			}
		})
	}

	for step := range 1000 {
		granted := step%2 == 0
		f.role.Scopes, office.Roles = nil, nil
		if granted {
			f.role.Scopes, office.Roles = []iam.ID{f.scope.ID}, []iam.ID{clerk.ID}
		}
		f.writeRows(t, func(tx *store.Tx) {
			tx.PutRole(f.role)
			tx.PutGroup(office)
		})
		if got := ask(); got != [3]bool{granted, granted, granted} {
			t.Fatalf("after step %d, scope, introspection and proxy say %v", step, got)
		}
	}
}
