package fsm

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func (m *machine) latest(r *store.Reader) access.Moment {
	return access.Moment{State: r, Now: m.now}
}

func (m *machine) editSettings(change func(*iam.Settings)) {
	m.Helper()
	var s iam.Settings
	m.view(func(r *store.Reader) { s, _ = r.Settings() })
	change(&s)
	m.do(&SetSettings{Settings: s})
}

func (m *machine) editApp(change func(*iam.Client)) {
	m.Helper()
	var c iam.Client
	m.view(func(r *store.Reader) { c, _ = r.Client(id('c', 1)) })
	change(&c)
	m.do(&UpdateClient{Client: c})
}

// randomFactorRuleChange changes something that may decide whether bob needs a second factor. The command may be refused.
func randomFactorRuleChange(random *rand.Rand, r *store.Reader) Command {
	some := func(kind byte, from, to int) (ids []iam.ID) {
		for n := from; n < to; n++ {
			_, isGroup := r.Group(id(kind, n))
			if random.IntN(3) == 0 && (kind == 'r' || isGroup) {
				ids = append(ids, id(kind, n))
			}
		}
		return ids
	}

	n := random.IntN(3)
	bob, _ := r.User(id('u', 2))
	group, _ := r.Group(id('g', n))
	switch random.IntN(9) {
	case 0:
		s, _ := r.Settings()
		s.SecondFactor, s.DeviceDays = iam.PolicyOptional, int64(random.IntN(2))
		if random.IntN(4) == 0 {
			s.SecondFactor = iam.PolicyRequired
		}
		return &SetSettings{Settings: s}
	case 1, 2, 3:
		return &PutRole{Role: iam.Role{
			ID:           id('r', 10+n),
			Name:         string(rune('a'+n)) + "-role",
			SecondFactor: random.IntN(4) == 0,
		}}
	case 4:
		bob.Roles = some('r', 10, 13)
		return &UpdateUser{User: bob}
	case 5:
		return &ChangeMembers{Group: id('g', n), Add: []iam.ID{bob.ID}}
	case 6:
		if random.IntN(4) == 0 {
			return &DeleteGroup{ID: id('g', n)}
		}
		return &ChangeMembers{Group: id('g', n), Remove: []iam.ID{bob.ID}}
	}

	next := iam.Group{
		ID:      id('g', n),
		Name:    string(rune('a'+n)) + "-group",
		Roles:   some('r', 10, 13),
		Parents: some('g', 0, n),
	}
	return &PutGroup{Group: next, IfVersion: group.Version}
}

// A sign-in without a second factor works if and only if it has been enough at every moment since it was made.
func TestRelaxingTheSecondFactorRevivesNothing(t *testing.T) {
	skipInQuickRun(t, "applies thousands of random commands")

	type weakLogin struct {
		session iam.Session
		refused bool
	}

	staysEnded, survives := 0, 0
	for seed := range uint64(12) {
		m, random := peopled(t), rand.New(rand.NewPCG(seed, 1))
		var logins []weakLogin
		for step := range 80 {
			var cmd Command
			m.view(func(r *store.Reader) { cmd = randomFactorRuleChange(random, r) })
			m.ask(Origin{Actor: iam.ActorOperator}, cmd)
			m.view(func(r *store.Reader) {
				bob, _ := r.User(id('u', 2))
				suffices := func(s iam.Session) bool { return access.Suffices(r, bob, access.LoginOfSession(s).Strength) }
				if s := (iam.Session{UserID: bob.ID, ACR: iam.ACRPassword, KnownDevice: step%2 == 0, Index: m.index}); suffices(s) {
					logins = append(logins, weakLogin{session: s})
				}

				for i, l := range logins {
					logins[i].refused = l.refused || !suffices(l.session)
					admitted := access.Admit(m.latest(r), access.InSession(r, l.session)) == access.Admitted
					if admitted == logins[i].refused {
						t.Fatalf("seed %d, step %d, %T: the sign-in at %d is admitted: %t", seed, step, cmd, l.session.Index, admitted)
					}

					if admitted {
						survives++
					} else if suffices(l.session) {
						staysEnded++
					}
				}

				strong := iam.Session{UserID: bob.ID, ACR: iam.ACRSecondFactor, Index: 1}
				if decision := access.Admit(m.latest(r), access.InSession(r, strong)); decision != access.Admitted {
					t.Fatalf("seed %d, step %d: a sign-in with a second factor: %s", seed, step, decision)
				}
			})
		}

		m.check()
	}

	if staysEnded < 100 || survives < 100 {
		t.Errorf("too few cases: %d stay ended, %d survive", staysEnded, survives)
	}
}

func scriptKey(n int, owner iam.ID) *CreateAPIKey {
	key := iam.APIKey{
		ID:      iam.ID{0: 'k', 14: byte(n >> 8), 15: byte(n)},
		Owner:   owner,
		Service: owner[0] == 'c',
		Name:    "script",
		Digest:  digest(5000 + n),
	}
	return &CreateAPIKey{Key: key, Days: 90}
}

// keyWorks asks what a node asks about a key.
func (m *machine) keyWorks(c *CreateAPIKey) (works bool) {
	m.view(func(r *store.Reader) {
		k, stored := r.APIKey(c.Key.ID)
		works = stored && !access.APIKeyEnded(m.latest(r), k) && !access.APIKeySuspended(r, k) && access.AdmitAPIKey(m.latest(r), k) == nil
	})
	return works
}

func TestRelaxingARuleRevivesNoAPIKey(t *testing.T) {
	for name, c := range map[string]struct {
		set  func(m *machine, strict bool)
		ends []string
	}{
		"second factor": {func(m *machine, strict bool) {
			m.do(&PutRole{Role: iam.Role{ID: roleUser, Name: iam.RoleUser, SecondFactor: strict}})
		}, []string{"personal", "application"}},
		"personal keys": {func(m *machine, strict bool) {
			m.editSettings(func(s *iam.Settings) { s.NoPersonalKeys = strict })
		}, []string{"personal", "application"}},
		"DPoP":        {func(m *machine, strict bool) { m.editApp(func(c *iam.Client) { c.BoundTokens = strict }) }, []string{"application", "service"}},
		"certificate": {func(m *machine, strict bool) { m.editApp(func(c *iam.Client) { c.CertBound = strict }) }, []string{"application", "service"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := peopled(t)
			create := func(n int) map[string]*CreateAPIKey {
				keys := map[string]*CreateAPIKey{
					"personal":    scriptKey(n, id('u', 2)),
					"application": scriptKey(n+1, id('u', 2)),
					"service":     scriptKey(n+2, id('c', 1)),
				}

				keys["application"].Key.ClientID = "app"
				for _, k := range keys {
					m.do(k)
				}
				return keys
			}

			before := create(10)
			c.set(m, true)
			c.set(m, false)

			for kind, after := range create(20) {
				if works := m.keyWorks(before[kind]); works == slices.Contains(c.ends, kind) || !m.keyWorks(after) {
					t.Errorf("the %s key from before works: %t; a new one: %t", kind, works, m.keyWorks(after))
				}
			}

			m.check()
		})
	}
}

func TestARuleFromBeforeVersion5EndsSessionsForGood(t *testing.T) {
	m := peopled(t)
	m.do(login(m, id('u', 2), 1))
	m.write(func(tx *store.Tx, _ Meta) { // leaves no mark
		tx.PutRole(iam.Role{ID: roleUser, Name: iam.RoleUser, SecondFactor: true})
	})

	m.do(&PutRole{Role: iam.Role{ID: roleUser, Name: iam.RoleUser}})
	m.refuse(rotate(m, 1, 0), iam.InvalidGrant)
	m.do(login(m, id('u', 2), 2))
	m.do(rotate(m, 2, 0))
	m.check()
}

func TestKnownDevicesStayForgotten(t *testing.T) {
	m := peopled(t)
	m.editSettings(func(s *iam.Settings) { s.DeviceDays = 30 })
	before := iam.KnownDevice{Index: m.index}
	m.editSettings(func(s *iam.Settings) { s.DeviceDays = 0 })
	m.editSettings(func(s *iam.Settings) { s.DeviceDays = 30 })
	m.view(func(r *store.Reader) {
		bob, _ := r.User(id('u', 2))
		if !access.KnownDeviceEnded(r, bob, before) || access.KnownDeviceEnded(r, bob, iam.KnownDevice{Index: m.index + 1}) {
			t.Error("not exactly the device from before has ended")
		}
	})
}
