package site

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

var operator = iam.Permissions{All: true}

// testCluster is a state without a log, whose node dies after so many more commands.
type testCluster struct {
	*teststate.State
	t       testing.TB
	sealer  *secret.Sealer
	diesIn  int // negative: never
	applied func()
}

var errKilled = errors.New("the node was killed")

func (c *testCluster) Propose(ctx context.Context, o fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	if c.diesIn == 0 {
		return fsm.Result{}, errKilled
	}
	c.diesIn--
	defer c.applied()
	return c.State.Propose(ctx, o, cmd)
}

func (c *testCluster) do(cmd fsm.Command) {
	c.t.Helper()
	if _, err := c.State.Propose(c.t.Context(), fsm.Origin{}, cmd); err != nil {
		c.t.Fatalf("%T: %v", cmd, err)
	}
}

func (c *testCluster) view(fn func(*store.Reader)) {
	c.t.Helper()
	if err := c.Store.View(func(r *store.Reader) error { fn(r); return nil }); err != nil {
		c.t.Fatal(err)
	}
}

func (c *testCluster) keys() vault.Keys {
	replica := c.Replica()
	replica.Proposer = c
	return vault.Keys{State: replica, Sealer: c.sealer}
}

// follower is a node that has just started, and remembers nothing.
func (c *testCluster) follower() *Follower {
	keys := c.keys()
	return &Follower{State: keys.State, Keys: keys, Now: c.Now, Log: slog.New(slog.DiscardHandler)}
}

func newTestCluster(t testing.TB, url string) *testCluster {
	t.Helper()
	c := &testCluster{
		State:   teststate.New(t),
		t:       t,
		sealer:  secret.NewSealer(secret.NewClusterSecret()),
		diesIn:  -1,
		applied: func() {},
	}

	s := settings.Defaults()
	s.URL = url
	admin := iam.Role{ID: iam.NewID(), Name: iam.RoleAdmin}
	c.do(&fsm.Initialize{Settings: s.Initial(), Roles: []iam.Role{admin, {ID: iam.NewID(), Name: iam.RoleUser}}})
	c.do(&fsm.ChangeSettings{Settings: s})
	c.do(&fsm.CreateUser{User: iam.User{
		ID:           iam.NewID(),
		Username:     "root",
		PasswordHash: "!",
		Active:       true,
		Roles:        []iam.ID{admin.ID},
	}})
	return c
}

// person is what the model knows of somebody who travels.
type person struct {
	name, hash string
	active     bool
}

// carriedFeed is a file, with who the model says is in it.
type carriedFeed struct {
	api.SiteFile
	people map[iam.ID]person
}

// voyage is a center that changes at random, and a site.
type voyage struct {
	*testing.T
	random       *rand.Rand
	ashore, ship *testCluster
	center       *Center
	crew         iam.ID
	everybody    []iam.ID
	aboard       map[iam.ID]person
	feeds        []carriedFeed
}

func beginVoyage(t *testing.T, seed uint64, people int) *voyage {
	t.Helper()
	v := &voyage{
		T:      t,
		random: rand.New(rand.NewPCG(seed, 0)),
		crew:   iam.NewID(),
		aboard: map[iam.ID]person{},
		center: NewCenter(),
		ashore: newTestCluster(t, "https://auth.example.com"),
		ship:   newTestCluster(t, "https://ship7.auth.example.com"),
	}

	keys := v.ashore.keys()
	v.center.State, v.center.Keys, v.center.Now, v.center.Applied = keys.State, keys, v.ashore.Now, v.ashore.FSM.Applied
	v.ashore.OnCommit(v.center.Commit)
	v.ashore.do(&fsm.PutGroup{Group: iam.Group{ID: v.crew, Name: "crew"}})

	for range people {
		v.hire()
	}

	enrollment, err := v.ship.follower().Request(t.Context(), fsm.Origin{})
	if err == nil {
		_, err = v.center.Save(t.Context(), resource.Edit{By: operator}, "", api.SiteSpec{
			Name:    api.To("ship7"),
			Request: enrollment.Request,
			Groups:  api.To([]string{"crew"}),
		})
	}

	if err != nil {
		t.Fatal(err)
	}

	v.makeFeed()
	first := v.feeds[0]
	if _, err := v.ship.follower().ImportFeed(t.Context(), operator, fsm.Origin{}, api.FeedRequest{Content: first.Content, Fingerprint: first.Fingerprint}); err != nil {
		t.Fatal(err)
	}
	return v
}

func (v *voyage) newHash() string { return fmt.Sprint("$argon2id$v=19$", v.random.Uint64()) }

func (v *voyage) hire() {
	u := iam.User{
		ID:           iam.NewID(),
		Username:     fmt.Sprint("sailor", len(v.everybody)),
		PasswordHash: v.newHash(),
		Active:       true,
		Groups:       []iam.ID{v.crew},
	}

	v.ashore.do(&fsm.CreateUser{User: u})
	v.everybody = append(v.everybody, u.ID)
	v.model(u)
}

func (v *voyage) model(u iam.User) {
	switch {
	case len(u.Groups) == 0:
		delete(v.aboard, u.ID)
	case u.Active:
		v.aboard[u.ID] = person{u.Username, u.PasswordHash, true}
	default:
		v.aboard[u.ID] = person{u.Username, iam.UnusableHash, false}
	}
}

func (v *voyage) anybody() (u iam.User, exists bool) {
	v.ashore.view(func(r *store.Reader) { u, exists = r.User(v.everybody[v.random.IntN(len(v.everybody))]) })
	return u, exists
}

func (v *voyage) update(u iam.User) {
	v.ashore.do(&fsm.UpdateUser{User: u})
	v.model(u)
}

func (v *voyage) changeSomebody() {
	u, exists := v.anybody()
	switch other, both := v.anybody(); {
	case !exists:
		v.hire()
	case v.random.IntN(10) == 0:
		v.ashore.do(&fsm.DeleteUser{ID: u.ID})
		delete(v.aboard, u.ID)
	case v.random.IntN(4) == 0:
		u.Active = !u.Active
		v.update(u)
	case v.random.IntN(4) == 0:
		u.Groups = iam.Without([]iam.ID{v.crew}, u.Groups)
		v.update(u)
	case v.random.IntN(2) == 0 && both && other.ID != u.ID:
		mine, theirs := u.Username, other.Username
		u.Username = "between"
		v.update(u)
		u.Username, other.Username = theirs, mine
		v.update(other)
		v.update(u)
	default:
		hash := v.newHash()
		v.ashore.do(&fsm.SetPassword{ID: u.ID, New: fsm.NewPassword{Hash: hash, OldHash: u.PasswordHash}})
		u.PasswordHash = hash
		v.model(u)
	}
}

func (v *voyage) makeFeed() {
	v.Helper()
	file, err := v.center.FeedFile(v.Context(), fsm.Origin{}, "ship7")
	if err != nil {
		v.Fatal(err)
	}
	v.feeds = append(v.feeds, carriedFeed{file, maps.Clone(v.aboard)})
	v.ashore.Advance(iam.Time(time.Second / time.Microsecond))
}

// atSite returns the fed people, who of them is admitted, and the numbers of the feeds that were applied and accepted last.
func (v *voyage) atSite() (people map[iam.ID]person, admitted []iam.ID, applied, begun int) {
	people = map[iam.ID]person{}
	v.ship.view(func(r *store.Reader) {
		for _, u := range r.Users(iam.ID{}, 1<<20) {
			if !u.Fed {
				continue
			}

			people[u.ID] = person{u.Username, u.PasswordHash, u.Active}
			if access.Admit(access.Moment{State: r, Now: v.ship.Now()}, access.Entry{User: u}) == access.Admitted {
				admitted = append(admitted, u.ID)
			}
		}

		center, _ := r.Center()
		term, _ := r.FeedTerm()
		applied = slices.IndexFunc(v.feeds, func(f carriedFeed) bool { return f.ValidUntil.Equal(term.ValidUntil.Std()) })
		begun = slices.IndexFunc(v.feeds, func(f carriedFeed) bool { return f.AsOf.Equal(center.Begun.Mark.AsOf.Std()) })
	})
	return people, admitted, applied, begun
}

// TestShuffledFilesAndKilledNodes: files come in any order, twice or never, and the node dies between any two commands. The site ends
// equal to the newest feed that it has accepted, and at no moment admits somebody who is in neither that one nor the one before.
func TestShuffledFilesAndKilledNodes(t *testing.T) {
	need.FullRun(t, "follows four sites through hundreds of changes")

	killedWhileApplying := 0
	for seed := range uint64(4) {
		v := beginVoyage(t, seed, 450)
		for range 10 {
			for range []int{0, 3, 400}[v.random.IntN(3)] {
				v.changeSomebody()
			}
			v.makeFeed()
		}

		newest := 0
		v.ship.applied = func() {
			_, admitted, applied, begun := v.atSite()
			if begun < newest || applied < 0 || applied > begun {
				t.Fatalf("seed %d: the site has begun feed %d and is valid by feed %d, after it had feed %d", seed, begun, applied, newest)
			}

			newest = begun
			for _, id := range admitted {
				if !v.feeds[applied].people[id].active && !v.feeds[begun].people[id].active {
					t.Fatalf("seed %d: %s is revived between the feeds %d and %d", seed, id, applied, begun)
				}
			}
		}
		for step := range 25 {
			number, had := min(len(v.feeds)-1, max(0, step/2+v.random.IntN(6)-3)), newest
			v.ship.diesIn = v.random.IntN(7) - 1
			_, err := v.ship.follower().ImportFeed(t.Context(), operator, fsm.Origin{}, api.FeedRequest{Content: v.feeds[number].Content})
			if killed := errors.Is(err, errKilled); !killed && (err == nil) != (number >= had) || err == nil && newest != number {
				t.Fatalf("seed %d: feed %d after feed %d: %v", seed, number, had, err)
			}
			if _, _, applied, begun := v.atSite(); applied != begun {
				killedWhileApplying++
			}
			if v.ship.diesIn = -1; step < 24 && v.random.IntN(2) == 0 { // the next file comes before the leader gets to it
				continue
			}
			if err := v.ship.follower().finishFeed(t.Context()); err != nil {
				t.Fatal(err)
			}
			if people, _, applied, _ := v.atSite(); applied != newest || !maps.Equal(people, v.feeds[newest].people) {
				t.Fatalf("seed %d: the site has %d people by feed %d, and feed %d has %d", seed, len(people), applied, newest, len(v.feeds[newest].people))
			}
		}
	}

	if killedWhileApplying < 4 {
		t.Errorf("only %d nodes died in the middle of a feed", killedWhileApplying)
	}
}
