package fsm

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// write makes one log entry of a part of a command.
func (m *machine) write(part func(*store.Tx, Meta)) {
	m.Helper()
	m.index++
	if _, err := m.store.Update(func(tx *store.Tx) error {
		part(tx, Meta{Index: m.index, At: m.now, Version: version})
		return nil
	}); err != nil {
		m.Fatal(err)
	}
}

func (m *machine) finishReviews() {
	m.Helper()
	for due := true; due; {
		m.changes = nil
		if m.do(&ReviewSessions{}); len(m.changes) > maxChanges {
			m.Fatalf("one step changes %d rows", len(m.changes))
		}
		m.view(func(r *store.Reader) { due = r.HasReviewWork() })
	}
}

// changeAccess changes a user, a group or the client at random, and leaves the review undone, as an import does.
func changeAccess(random *rand.Rand, tx *store.Tx, m Meta) {
	some := func(from ...iam.ID) []iam.ID {
		return slices.DeleteFunc(from, func(id iam.ID) bool {
			_, isGroup := tx.Group(id)
			return random.IntN(2) == 0 || id[0] == 'g' && !isGroup
		})
	}
	switch n := random.IntN(3); random.IntN(7) {
	case 0, 1:
		old, _ := tx.User(id('u', 2+n))
		u := old
		u.Roles, u.Groups = some(roleService), some(id('g', 1), id('g', 2), id('g', 3))
		m.later = random.IntN(3) == 0
		tx.PutUser(u)
		withdrawApplications(tx, m, old, u)
	case 2, 3:
		old, _ := tx.Group(id('g', 1+n))
		g := iam.Group{
			ID:      id('g', 1+n),
			Name:    "abc"[n : n+1],
			Roles:   some(roleService),
			Parents: some([]iam.ID{id('g', 1), id('g', 2)}[:n]...),
		}
		_ = replaceGroup(tx, m, old, g) // one that was deleted may not come back
	case 4:
		if _, exists := tx.Group(id('g', 3)); exists {
			_ = removeGroup(tx, m, id('g', 3)) // not while the client names it
		}
	default:
		old, _ := tx.Client(id('c', 1))
		c := old
		c.AllowedRoles, c.AllowedGroups, c.SecondFactor = some(roleService), some(id('g', 1), id('g', 3)), random.IntN(8) == 0
		changeClient(tx, m, old, &c, clientCause{ownAudit: true})
	}
}

// TestSessionEndsIfAccessEverLapsed: whatever is taken and given back, and however late the review comes, a session goes on exactly if
// its application has admitted it after every log entry.
func TestSessionEndsIfAccessEverLapsed(t *testing.T) {
	skipInQuickRun(t, "applies thousands of random commands")

	m, random := peopled(t), rand.New(rand.NewPCG(1, 2))
	m.do(&CreateUser{User: person(3, "cy")})
	m.do(&CreateUser{User: person(4, "di")})
	var sessions []iam.Session
	lapsed, outcomes := map[iam.ID]bool{}, map[access.Decision]int{}
	for step := range 1500 {
		m.write(func(tx *store.Tx, meta Meta) { changeAccess(random, tx, meta) })
		if random.IntN(25) == 0 {
			m.finishReviews()
		}

		m.write(func(tx *store.Tx, meta Meta) {
			s := iam.Session{
				ID:        nth('S', step),
				UserID:    id('u', 2+random.IntN(3)),
				ClientID:  "app",
				ACR:       iam.ACRPassword,
				Index:     meta.Index,
				ExpiresAt: m.now.Add(time.Hour),
			}
			if random.IntN(2) == 0 {
				s.ACR = iam.ACRSecondFactor
			}
			if admit(tx, meta, access.InSession(&tx.Reader, s)) == access.Admitted {
				sessions = append(sessions, openSession(tx, meta, s))
			}

			for _, s := range sessions {
				entry := access.InSession(&tx.Reader, s)
				lapsed[s.ID] = lapsed[s.ID] || access.AdmitToClient(&tx.Reader, entry.User, entry.Client, entry.Strength) != access.Admitted
				_, open := tx.Session(s.ID)
				decision := admit(tx, meta, entry)
				if goesOn := open && decision == access.Admitted; goesOn == lapsed[s.ID] || open && lapsed[s.ID] && !tx.Reviewing() {
					t.Errorf("step %d: session of entry %d is open: %t, %s; it has lapsed: %t", step, s.Index, open, decision, lapsed[s.ID])
				}

				outcomes[decision] += count(open)
			}

			sessions = slices.DeleteFunc(sessions, func(s iam.Session) bool {
				_, open := tx.Session(s.ID)
				return !open
			})
		})

		if t.Failed() {
			return
		}
	}

	if outcomes[access.AccessLapsed] == 0 || outcomes[access.Admitted] == 0 {
		t.Errorf("the steps reach only %v", outcomes)
	}
}

// TestReviewIsBounded: a group loses an application and gets it back while the review of an earlier change is halfway.
func TestReviewIsBounded(t *testing.T) {
	m := crowded(t)
	app := m.client()
	app.AllowedGroups = []iam.ID{id('g', 1)}
	m.write(func(tx *store.Tx, _ Meta) { tx.DeleteClient(nth('R', 0)) }) // makes room for one that is restricted
	m.do(&UpdateClient{Client: app})
	first := nth('S', 0)
	for review := (iam.Review{}); review.After[0] != first[0]; {
		m.do(&ReviewSessions{})
		m.view(func(r *store.Reader) { review, _ = r.Review(app.ID) })
	}

	expect := func(session iam.ID, want access.Decision) {
		t.Helper()
		m.view(func(r *store.Reader) {
			s, _ := r.Session(session)
			if got := access.Admit(access.Moment{State: r, Now: m.now}, access.InSession(r, s)); got != want {
				t.Errorf("the session %v is %s, want %s", session, got, want)
			}
		})
	}

	expect(first, access.Admitted)
	m.changes = nil
	if m.do(changedGroup(m, id('g', 2), func(g *iam.Group) { g.Parents = nil })); len(m.changes) > maxChanges {
		t.Errorf("the change of the group changes %d rows", len(m.changes))
	}

	expect(first, access.NotAssigned)
	m.do(changedGroup(m, id('g', 2), func(g *iam.Group) { g.Parents = []iam.ID{id('g', 1)} }))
	expect(first, access.AccessLapsed)
	expect(nth('S', each*crowd-1), access.AccessLapsed)
	again := login(m, nth('U', 0), 2).Session
	again.ClientID = "app"
	m.write(func(tx *store.Tx, meta Meta) { openSession(tx, meta, again) })
	m.finishReviews()
	m.view(func(r *store.Reader) {
		if left := r.IssuedThrough("app", iam.ID{}, 10); !slices.Equal(left, []iam.ID{again.ID}) {
			t.Errorf("these sessions are left: %v", left)
		}
	})
}

// TestApplicationIsTold: each way in which a sign-in ends without its person sends a back-channel logout.
func TestApplicationIsTold(t *testing.T) {
	team, outer := id('g', 2), id('g', 1)
	limit := func(m *machine, rules iam.AccountRules) {
		m.write(func(tx *store.Tx, _ Meta) {
			s, _ := tx.Settings()
			s.Accounts = rules
			tx.PutSettings(s)
		})
	}
	for name, end := range map[string]func(*machine){
		"expiry": func(m *machine) {
			m.wait(time.Minute)
			m.do(&SignOutExpired{})
		},
		"inactivity": func(m *machine) {
			limit(m, iam.AccountRules{InactiveDays: 1})
			m.wait(49 * time.Hour)
			m.do(&DisableInactive{User: bob})
		},
		"session limit": func(m *machine) {
			limit(m, iam.AccountRules{SessionLimit: 1})
			m.do(signIn(m, bob, 2))
		},
		"member removed": func(m *machine) { m.do(&ChangeMembers{Group: team, Remove: []iam.ID{bob}}) },
		"member removed, whose session has run out": func(m *machine) {
			m.write(func(tx *store.Tx, _ Meta) { tx.DeleteSession(id('s', 1)) })
			m.do(&ChangeMembers{Group: team, Remove: []iam.ID{bob}})
		},
		"group deleted": func(m *machine) { m.do(&DeleteGroup{ID: team}) },
		"group moved":   func(m *machine) { m.do(changedGroup(m, team, func(g *iam.Group) { g.Parents = nil })) },
		"second factor": func(m *machine) { listening(m, func(c *iam.Client) { c.SecondFactor = true }) },
	} {
		t.Run(name, func(t *testing.T) {
			m := peopled(t)
			m.do(&PutGroup{Group: iam.Group{ID: outer, Name: "All"}})
			m.do(&PutGroup{Group: iam.Group{ID: team, Name: "Team", Parents: []iam.ID{outer}}})
			member := person(2, "bob", roleUser)
			member.Groups, member.ExpiresAt = []iam.ID{team}, m.now.Add(time.Minute)
			m.do(&UpdateUser{User: member})
			listening(m, func(c *iam.Client) { c.AllowedGroups = []iam.ID{outer} })
			m.do(signIn(m, bob, 1))
			s := m.redeem(exchange(m, id('w', 1), bob, 1)).Session

			if m.do(&SignOutExpired{}); len(m.notices()) > 0 {
				t.Fatal("the application is told too early")
			}
			if end(m); !slices.Equal(m.notices(), []iam.ID{s.SID()}) || len(m.dump().Sessions) > 0 {
				t.Errorf("the notices are %v, and the sessions %v", m.notices(), m.dump().Sessions)
			}
		})
	}
}

func TestExpiryIsBounded(t *testing.T) {
	m := crowded(t)
	m.write(func(tx *store.Tx, _ Meta) {
		for _, u := range tx.Users(iam.ID{}, 2*crowd) {
			u.ExpiresAt = m.now
			tx.PutUser(u)
		}
	})

	for due := true; due; {
		m.changes = nil
		if m.do(&SignOutExpired{}); len(m.changes) > maxChanges {
			t.Fatalf("one step changes %d rows", len(m.changes))
		}
		m.view(func(r *store.Reader) { due = len(r.ExpiredUsers(m.now+1, 1)) > 0 })
	}

	m.view(func(r *store.Reader) {
		if n := r.SessionCount(); n != 0 {
			t.Errorf("%d sessions are left", n)
		}
	})
}

// TestAPIKeyEndsWithAccess: bob loses the application with his group, and ann keeps it by her role.
func TestAPIKeyEndsWithAccess(t *testing.T) {
	m := peopled(t)
	team := iam.Group{ID: id('g', 1), Name: "Team", Roles: []iam.ID{roleService}}
	m.do(&PutGroup{Group: team})
	m.do(&ChangeMembers{Group: team.ID, Add: []iam.ID{bob}})
	listening(m, func(c *iam.Client) { c.AllowedRoles = iam.SortedIDs([]iam.ID{roleAdmin, roleService}) })

	for n, owner := range []iam.ID{ann, bob} {
		m.do(&CreateAPIKey{
			Key:  iam.APIKey{ID: id('k', n+1), Owner: owner, ClientID: "app", Name: "script", Digest: digest(n)},
			Days: 1,
		})
	}

	for _, roles := range [][]iam.ID{nil, team.Roles} {
		m.write(func(tx *store.Tx, meta Meta) {
			old, _ := tx.Group(team.ID)
			team.Roles = roles
			if err := replaceGroup(tx, meta, old, team); err != nil {
				t.Error(err)
			}
		})
	}

	for _, when := range []string{"before", "after"} {
		m.view(func(r *store.Reader) {
			now := access.Moment{State: r, Now: m.now}
			if anns, bobs := access.APIKeysOf(now, ann), access.APIKeysOf(now, bob); len(anns) != 1 || len(bobs) != 0 {
				t.Errorf("%s the review, ann has %d keys and bob %d", when, len(anns), len(bobs))
			}
		})

		m.finishReviews()
	}
}
