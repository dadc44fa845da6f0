package loss

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/store"
)

// world is a random organization.
type world struct {
	*testorg.Org
	random                                             *rand.Rand
	scopes, roles, groups, clients, providers, persons []iam.ID
}

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func (w *world) one(of []iam.ID) iam.ID { return of[w.random.IntN(len(of))] }

func (w *world) some(of []iam.ID, most int) (ids []iam.ID) {
	for range w.random.IntN(min(most, len(of)) + 1) {
		ids = append(ids, w.one(of))
	}
	return iam.SortedIDs(ids)
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{Org: testorg.New(t), random: rand.New(rand.NewPCG(seed, 0))}
	w.scopes = w.Scopes("read:a", "read:b", "read:c", "read:d")
	for n := range 6 {
		w.roles = append(w.roles, w.Role(iam.Role{Name: fmt.Sprint("role", n), Scopes: w.some(w.scopes, 2)}).ID)
	}

	for n := range 10 {
		g := iam.Group{Name: fmt.Sprint("group", n), Roles: w.some(w.roles, 2), Parents: w.some(w.groups, 1)}
		w.groups = append(w.groups, w.Group(g).ID)
	}

	for n := range 2 {
		p := iam.Provider{ID: iam.NewID(), Name: fmt.Sprint("idp", n), Title: "IdP", Kind: iam.ProviderOIDC}
		p.Issuer, p.ClientID, p.Secret = "https://"+p.Name+".example", "keystone", []byte("sealed")
		w.Must(t, &fsm.PutProvider{Provider: p})
		w.providers = append(w.providers, p.ID)
	}

	for n := range 8 {
		c := iam.Client{ClientID: fmt.Sprint("app", n)}
		c.RedirectURIs = []string{"https://a.example/back", "https://b.example/back"}
		w.chooseRules(&c)
		w.clients = append(w.clients, w.Client(c).ID)
	}

	for n := range 30 {
		w.addPerson(t, fmt.Sprint("person", n))
	}
	return w
}

func (w *world) chooseRules(c *iam.Client) {
	c.AccessRules = iam.AccessRules{AllowedRoles: w.some(w.roles, 1), AllowedGroups: w.some(w.groups, 2)}
	if !c.Restricted() {
		c.AdmittedGroups = w.some(w.groups, 2)
	}
}

// addPerson writes the rows directly, because a sign-in would need a provider that answers.
func (w *world) addPerson(t *testing.T, name string) {
	u := iam.User{ID: iam.NewID(), Username: name, Active: true, PasswordHash: "hash", Outsider: w.oneIn(5)}
	u.Roles, u.Groups = w.some(w.roles, 1), w.some(w.groups, 2)
	w.persons = append(w.persons, u.ID)

	_, err := w.Store.Update(func(tx *store.Tx) error {
		switch provider := w.one(w.providers); w.random.IntN(6) {
		case 0:
			u.PasswordHash = iam.UnusableHash
			tx.PutLink(iam.Link{User: u.ID, Provider: provider, Subject: name})
		case 1:
			u.Ownership = iam.Ownership{Provider: provider, ConfirmedAt: w.Now()}
		case 2:
			tx.PutLink(iam.Link{User: u.ID, Provider: provider, Subject: name})
			for _, id := range u.Groups {
				u = u.WithTerms(iam.MembershipTerms{ID: id, Source: iam.SourceProvider, Provider: provider})
			}
		}
		tx.PutUser(u)

		client, _ := tx.Client(w.one(w.clients))
		id, end, index := iam.NewID(), w.Now().Add(time.Hour), tx.Meta.Index
		if w.oneIn(2) {
			tx.PutAPIKey(iam.APIKey{
				ID: id, Digest: id[:], Owner: u.ID, ClientID: client.ClientID, ExpiresAt: end, Index: index,
			})
		} else {
			tx.PutSession(iam.Session{
				ID: id, UserID: u.ID, ClientID: client.ClientID, ExpiresAt: end, Index: index, AuthTime: w.Now(),
			})
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (w *world) randomCommand(r *store.Reader) fsm.Command {
	switch w.random.IntN(12) {
	case 0, 1:
		role, _ := r.Role(w.one(w.roles))
		role.Scopes, role.SecondFactor = w.some(w.scopes, 2), w.oneIn(3)
		return &fsm.PutRole{Role: role}
	case 2, 3:
		g, _ := r.Group(w.one(w.groups))
		g.Roles, g.Parents = w.some(w.roles, 2), w.some(w.groups, 1)
		return &fsm.PutGroup{Group: g, IfVersion: g.Version}
	case 4:
		return &fsm.DeleteGroup{ID: w.one(w.groups)}
	case 5:
		return &fsm.ChangeMembers{Group: w.one(w.groups), Add: w.some(w.persons, 2), Remove: w.some(w.persons, 9)}
	case 6:
		p, _ := r.Provider(w.one(w.providers))
		p.Disabled = true
		return &fsm.PutProvider{Provider: p, IfVersion: p.Version}
	case 7:
		u, _ := r.User(w.one(w.persons))
		u.Outsider, u.Active = w.oneIn(2), !w.oneIn(3)
		return &fsm.UpdateUser{User: u}
	}

	c, _ := r.Client(w.one(w.clients))
	switch w.random.IntN(7) {
	case 0:
		return &fsm.DeleteClient{ID: c.ID}
	case 1:
		c.Active = false
	case 2:
		c.RedirectURIs = c.RedirectURIs[:w.random.IntN(len(c.RedirectURIs)+1)]
	case 3:
		c.SecondFactor = true
	case 4:
		c.ThirdParty = true
	default:
		w.chooseRules(&c)
	}
	return &fsm.UpdateClient{Client: c.Normal()}
}

// rehearse applies the commands to a fork, and calls fn with a function that compares it with the state before.
func (w *world) rehearse(t *testing.T, next func(*store.Reader) fsm.Command, count int, fn func(func() *Comparison)) {
	t.Helper()
	err := w.Store.Fork(func(before *store.Store) error {
		return before.Fork(func(fork *store.Store) error {
			rehearsal := fsm.Rehearsal{Fork: fork, Now: w.Now(), Committed: func([]store.Change) {}}
			for range count {
				var cmd fsm.Command
				if err := fork.View(func(r *store.Reader) error { cmd = next(r); return nil }); err != nil {
					return err
				}
				_, _ = rehearsal.Propose(t.Context(), fsm.Origin{Actor: iam.ActorSystem}, cmd) // some are refused
			}

			return before.View(func(was *store.Reader) error {
				return fork.View(func(is *store.Reader) error {
					was.SetNow(w.Now())
					fn(func() *Comparison { return Compare(was, is, fork.Changes()) })
					return nil
				})
			})
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}

// exhaustively tests everybody against every client.
func exhaustively(c *Comparison) *Comparison {
	c.concern = concern{everybody: true, rights: true, rules: true, providers: c.providers}
	for _, was := range c.before.State.Clients(iam.ID{}, math.MaxInt) {
		if servesPeople(&was) {
			c.addClient(&was, access.ClientNamed(c.after.State, was.ClientID))
		}
	}
	return c
}

func count(ctx context.Context, c *Comparison) *api.AccessLoss {
	c.ListsUsernames = true
	return c.Count(ctx)
}

func TestConcernMissesNobody(t *testing.T) {
	need.FullRun(t, "works through a long table")

	seen := map[string]bool{}
	for seed := range uint64(3) {
		w := newWorld(t, seed)
		for step := range 60 {
			w.rehearse(t, w.randomCommand, 1+step%3, func(compare func() *Comparison) {
				got, want := count(t.Context(), compare()), count(t.Context(), exhaustively(compare()))
				if !reflect.DeepEqual(got, want) {
					t.Fatalf("seed %d, step %d:\n got %+v\nwant %+v", seed, step, got, want)
				}

				for kind, n := range map[string]int{
					"sign-in": got.SignIn, "rights": got.Rights, "applications": len(got.Applications),
					"providers": len(got.Providers), "keys": got.APIKeys, "sessions": got.SignedOut,
					"second factor": got.SecondFactor,
				} {
					seen[kind] = seen[kind] || n > 0
				}
			})
		}
	}

	for kind, occurred := range seen {
		if !occurred {
			t.Errorf("no change has caused this kind of loss: %s", kind)
		}
	}
}

func TestSmallChangesConcernFewPeople(t *testing.T) {
	w := newWorld(t, 1)
	role := w.Role(iam.Role{Name: "editor", Scopes: w.scopes})
	team := w.Group(iam.Group{Name: "team", Roles: []iam.ID{role.ID}})
	ada := w.User(iam.User{Username: "ada", Groups: []iam.ID{team.ID}})
	signIn := iam.SignIn{RedirectURIs: []string{"https://a.example/back", "https://b.example/back"}}
	open := w.Client(iam.Client{ClientID: "open", SignIn: signIn})
	limit := iam.AccessRules{AllowedRoles: team.Roles}
	wiki := w.Client(iam.Client{ClientID: "wiki", SignIn: signIn, AccessRules: limit})

	f := func(name string, cmd fsm.Command, want ...iam.ID) {
		t.Helper()
		w.rehearse(t, func(*store.Reader) fsm.Command { return cmd }, 1, func(compare func() *Comparison) {
			if c := compare(); c.everybody || !slices.Equal(iam.SortedIDs(c.people), want) {
				t.Errorf("%s concerns everybody (%t) or %v, want %v", name, c.everybody, c.people, want)
			}
		})
	}

	role.Description, team.Description, open.Description = "new", "new", "new"
	f("a role's description", &fsm.PutRole{Role: role})
	f("a group's description", &fsm.PutGroup{Group: team, IfVersion: team.Version})
	f("a client's description", &fsm.UpdateClient{Client: open})

	open.RedirectURIs = open.RedirectURIs[:1]
	f("an address of a client that nobody uses", &fsm.UpdateClient{Client: open})

	role.Scopes, role.SecondFactor, team.Roles, wiki.Active = nil, true, nil, false
	f("a role's scopes", &fsm.PutRole{Role: role}, ada.ID)
	f("a group's roles", &fsm.PutGroup{Group: team, IfVersion: team.Version}, ada.ID)
	f("deleting a group", &fsm.DeleteGroup{ID: team.ID}, ada.ID)
	f("disabling a client", &fsm.UpdateClient{Client: wiki}, ada.ID)
	f("deleting a client", &fsm.DeleteClient{ID: wiki.ID}, ada.ID)

	acme := iam.Organization{ID: iam.NewID(), Name: "acme", Title: "Acme"}
	if err := w.Must(t, &fsm.PutOrganization{Organization: acme}).Decode(&acme); err != nil {
		t.Fatal(err)
	}

	bob := w.User(iam.User{Username: "bob", Organization: acme.ID})
	acme.Disabled = true
	f("disabling an organization", &fsm.PutOrganization{Organization: acme, IfVersion: acme.Version}, bob.ID)
}

func TestCountSaysThatItWasCutShort(t *testing.T) {
	w := newWorld(t, 1)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	w.rehearse(t, w.randomCommand, 1, func(compare func() *Comparison) {
		if !count(ctx, exhaustively(compare())).Partial {
			t.Error("a count without time calls itself complete")
		}
	})
}
