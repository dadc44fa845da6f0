//go:build clusters

package history_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/history"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// stage is a cluster of real nodes on a switchboard, with somebody to ask them.
type stage struct {
	t        *testing.T
	cluster  *testcluster.Cluster
	board    *history.Switchboard
	recorder *history.Recorder
	traffic  *history.Traffic
	stalls   map[string]*atomic.Int64 // until when a node's state machine stands still, in Unix nanoseconds
}

// newStage starts three nodes whose clocks run at different rates, within what is promised.
func newStage(t *testing.T, seed uint64, change func(*node.Config)) *stage {
	t.Helper()
	s := &stage{t: t, board: history.NewSwitchboard(), recorder: history.NewRecorder(), stalls: map[string]*atomic.Int64{}}
	rng := rand.New(rand.NewPCG(seed, 3))
	s.cluster = testcluster.StartWith(t, 3, func(c *node.Config) {
		stall := new(atomic.Int64)
		s.stalls[c.Name] = stall
		c.Dial = s.board.Dialer(c.Name, c.Bind)
		c.Committed = func() { time.Sleep(time.Until(time.Unix(0, stall.Load()))) }
		rate, start := 1+0.04*(rng.Float64()-0.5), time.Now()
		c.Settings.URL = "http://localhost"
		c.Clock = func() time.Duration { return time.Hour + time.Duration(float64(time.Since(start))*rate) }
		change(c)
	})

	app, err := history.NewApp(t.Context(), s.cluster.Nodes[0].Operator())
	if err != nil {
		t.Fatal(err)
	}
	if err := history.AddWebsite(t.Context(), s.cluster.Nodes[0].Operator()); err != nil {
		t.Fatal(err)
	}

	s.traffic = &history.Traffic{
		Recorder: s.recorder,
		Password: testcluster.Password,
		ClientID: "asker",
		Secret:   s.client(),
		App:      app,
	}
	for i := range 6 {
		s.traffic.Users = append(s.traffic.Users, s.cluster.CreateUser(fmt.Sprint("user-", i)).Username)
	}

	for i := range 2 {
		s.traffic.Visitors = append(s.traffic.Visitors, s.cluster.CreateUser(fmt.Sprint("visitor-", i)).Username)
	}

	for _, n := range s.cluster.Nodes {
		s.traffic.Targets = append(s.traffic.Targets, targetOf(n))
	}
	return s
}

// client makes the client that introspects.
func (s *stage) client() string {
	s.t.Helper()
	c, err := s.cluster.Nodes[0].Operator().CreateClient(s.t.Context(), api.CreateClientRequest{
		ClientID: "asker",
		Name:     "Asker",
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return c.ClientSecret
}

// Names implements history.Cluster.
func (s *stage) Names() (names []string) {
	for _, n := range s.cluster.Nodes {
		names = append(names, n.Name)
	}
	return names
}

func (s *stage) leader() *testcluster.Node {
	for _, n := range s.cluster.Nodes {
		if running := n.Running(); running != nil && running.Cluster().Role() == "leader" {
			return n
		}
	}
	return nil
}

// Leader implements history.Cluster.
func (s *stage) Leader() string {
	if n := s.leader(); n != nil {
		return n.Name
	}
	return ""
}

// Transfer implements history.Cluster.
func (s *stage) Transfer(ctx context.Context) {
	if n := s.leader(); n != nil {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_ = n.Running().Cluster().Transfer(ctx)
	}
}

func (s *stage) node(name string) *testcluster.Node {
	return s.cluster.Nodes[slices.Index(s.Names(), name)]
}

// Restart implements history.Cluster.
func (s *stage) Restart(name string) {
	n := s.node(name)
	n.Stop()
	n.Start()
}

// Stall implements history.Cluster.
func (s *stage) Stall(name string, d time.Duration) {
	s.stalls[name].Store(time.Now().Add(d).UnixNano())
}

func targetOf(n *testcluster.Node) history.Target {
	return history.Target{Name: n.Name, URL: "http://" + n.Config().HTTP, Client: n.Client()}
}

const (
	firstSeed     = 1
	historyLength = 12 * time.Second
)

// TestOneHistory: whatever is done to the nodes, what clients see of each token can be explained: it was
// good from its issue on, until it was taken away, and on no node after that. So is a browser session, for which nodes issue and
// exchange codes, and admit a website's cookie, until it was signed out.
func TestOneHistory(t *testing.T) { checkHistory(t, firstSeed) }

func checkHistory(t *testing.T, seed uint64) {
	s := newStage(t, seed, func(*node.Config) {})
	ctx, cancel := s.recorder.Enough(t.Context(), historyLength)
	defer cancel()

	var nemesis sync.WaitGroup
	nemesis.Go(func() { history.NewNemesis(s, s.board, s.recorder, seed).Run(ctx) })
	s.traffic.Run(ctx, seed, 8)
	nemesis.Wait()
	s.cluster.WaitReady()

	if err := s.recorder.Check(); err != nil {
		t.Errorf("KEYSTONE_SEED=%d shows: %v", seed, err)
	}

	t.Logf("seed %d: %s", seed, s.recorder.Count())
}

// TestHistoriesFindAMissingLease: with nodes that answer from an old state, which is what a node without
// leases does, the same check fails. Otherwise it would show nothing.
func TestHistoriesFindAMissingLease(t *testing.T) {
	testcluster.InParallel(t)
	s := newStage(t, 1, func(c *node.Config) { c.StaleReads = time.Hour })
	s.cluster.WaitReady()
	apart := s.cluster.Followers()[0]
	here := s.cluster.Leader().Client()
	ctx := t.Context()
	tokens, err := here.Login(ctx, api.TokenRequest{Username: s.traffic.Users[0], Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}

	cookies, err := here.SignIn(ctx, s.traffic.Visitors[0], testcluster.Password)
	if err != nil {
		t.Fatal(err)
	}

	testwait.Poll(t, "an answer that holds", func() error {
		_, err := apart.Client().WithCredentials("asker", s.traffic.Secret).WithConsistency("strict").Introspect(ctx, tokens.AccessToken)
		return err
	})

	var websiteCookie string
	testwait.Poll(t, "a cookie of the website", func() (err error) {
		websiteCookie, err = targetOf(apart).OpenWebsite(ctx, cookies)
		return err
	})

	s.board.Isolate(apart.Name, s.Names())
	browsers, visits := history.NewRecorder(), history.NewRecorder()
	testwait.Poll(t, "a revocation", func() error {
		call := s.recorder.Now()
		err := here.WithToken(tokens.AccessToken).Revoke(ctx, tokens.AccessToken)
		if err == nil || client.CodeOf(err) == "invalid_token" {
			s.recorder.Killed(1, tokens.AccessToken, "here", call, true)
			return nil
		}
		return err
	})

	testwait.Poll(t, "a logout", func() error {
		call := browsers.Now()
		err := here.WithCookies(cookies).SignOut(ctx)
		if err == nil {
			browsers.SignedOut(1, cookies, "here", call, true)
			visits.SignedOut(1, cookies, "here", visits.Now(), true)
		}
		return err
	})

	testwait.Poll(t, "answers of the node that is cut off", func() error {
		call := s.recorder.Now()
		answer, err := apart.Client().WithCredentials("asker", s.traffic.Secret).Introspect(ctx, tokens.AccessToken)
		if err != nil {
			return err
		}

		s.recorder.Asked(2, tokens.AccessToken, apart.Name, call, answer.Active)
		call = browsers.Now()
		if _, err = s.traffic.App.Code(ctx, apart.Client().WithCookies(cookies)); err == nil {
			browsers.Served(2, cookies, apart.Name, call, true)
		}
		return err
	})

	testwait.Poll(t, "its answer about the website's cookie", func() error {
		call := visits.Now()
		admitted, err := targetOf(apart).Visit(ctx, websiteCookie)
		if err == nil {
			visits.Visited(2, cookies, apart.Name, call, admitted)
		}
		return err
	})

	s.board.Heal()

	for _, r := range []*history.Recorder{s.recorder, browsers, visits} {
		if err := r.Check(); err == nil || !strings.Contains(err.Error(), "no order of events") {
			t.Errorf("a node without a lease is not found out: %v", err)
		}
	}
}
