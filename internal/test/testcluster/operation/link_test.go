//go:build system

package operation_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	linkDelay = 300 * time.Millisecond // each way
	linkByte  = 8 * time.Microsecond   // 1 Mbit/s
)

// slowLink lies between node-3 and the others. All connections share its bandwidth.
type slowLink struct {
	on       atomic.Bool
	up, down sync.Mutex
}

func (l *slowLink) attach(c *node.Config) {
	far := c.Initial[2]
	fromFar := c.Name == far.Name
	c.Consult = 0
	c.Dial = func(ctx context.Context, to string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", to)
		if err != nil || !l.on.Load() || !fromFar && to != far.Address {
			return conn, err
		}

		time.Sleep(2 * linkDelay) // the TCP handshake
		out, back := &l.down, &l.up
		if fromFar {
			out, back = back, out
		}

		near, relay := net.Pipe()
		go carrySlowly(conn, relay, out)
		go carrySlowly(relay, conn, back)
		return near, nil
	}
}

func carrySlowly(to, from net.Conn, wire *sync.Mutex) {
	type packet struct {
		data []byte
		due  time.Time
	}

	flying := make(chan packet, 1024)
	defer close(flying)

	go func() {
		defer to.Close()
		for p := range flying {
			time.Sleep(time.Until(p.due))
			to.Write(p.data)
		}
	}()

	for {
		data := make([]byte, 8<<10)
		n, err := from.Read(data)
		if err != nil {
			return
		}

		wire.Lock()
		time.Sleep(time.Duration(n) * linkByte)
		wire.Unlock()
		flying <- packet{data[:n], time.Now().Add(linkDelay)}
	}
}

// TestDistantMember: at 1 Mbit/s and 600 ms, a member catches up on more than one Raft timeout can carry, and serves.
func TestDistantMember(t *testing.T) {
	t.Parallel()
	link := new(slowLink)
	c := testcluster.StartWith(t, 3, link.attach)
	c.CreateUser("alice")
	near, far := c.Nodes[0], c.Nodes[2]
	far.Stop()
	logos := 22
	if os.Getenv("KEYSTONE_TORTURE") != "" {
		logos = 117 // 7 MB
	}

	logo := base64.StdEncoding.EncodeToString([]byte(testorg.Logo + strings.Repeat("x", 60_000)))
	for range logos {
		if err := near.Operator().SetLook(t.Context(), "", api.LookRequest{Logo: logo}); err != nil {
			t.Fatal(err)
		}
	}

	link.on.Store(true)
	far.Start()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()

	if err := far.Running().Cluster().WaitReady(ctx); err != nil {
		t.Fatal(err)
	}

	c.WaitReady()
	token := testcluster.Login(t, far, "alice").AccessToken

	for end := time.Now().Add(2 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if h, err := far.Client().Health(ctx); err != nil || h.Role != "follower" {
			t.Fatalf("it does not stay ready: %+v, %v", h, err)
		}
	}

	expectActive(t, far, token, true)
	events := testcluster.OpenEventSocket(t, far, token, "") // stays open although the member has no lease
	testcluster.Login(t, near, "alice")
	expectSessions(t, far, token, 2)
	testcluster.AwaitEvent(t, events, "session.started")

	if err := near.Client().WithToken(token).Revoke(ctx, token); err != nil {
		t.Fatal(err)
	}

	expectActive(t, far, token, false)
	for _, n := range c.Nodes[:2] { // the follower has connected to it far less often than the leader
		if status, err := n.Operator().Cluster(ctx); err != nil || status.Nodes[2].State != "alive" {
			t.Errorf("status at %s: %+v, %v", n.Name, status, err)
		}
	}
}

// TestMajorityOverSlowLink uses the settings that the manual gives for it.
func TestMajorityOverSlowLink(t *testing.T) {
	t.Parallel()
	link := new(slowLink)
	c := testcluster.StartWith(t, 3, link.attach)
	c.CreateUser("alice")

	for _, n := range c.Nodes {
		n.Stop()
	}

	link.on.Store(true)
	for _, n := range c.Nodes[1:] {
		n.Configure(func(c *node.Config) {
			c.Timings.Heartbeat, c.Timings.Election, c.Timings.LeaderLease = 5*time.Second, 5*time.Second, 2500*time.Millisecond
			c.Timings.Lease = 3 * time.Second
		})
		n.Start()
	}

	c.WaitReady()
	expectActive(t, c.Nodes[1], testcluster.Login(t, c.Nodes[2], "alice").AccessToken, true)
}

func expectSessions(t *testing.T, n *testcluster.Node, token string, want int) {
	t.Helper()
	if list, err := n.Client().WithToken(token).Sessions(t.Context()); err != nil || len(list.Sessions) != want {
		t.Errorf("%s lists %d sessions, want %d: %v", n.Name, len(list.Sessions), want, err)
	}
}

func expectActive(t *testing.T, n *testcluster.Node, token string, want bool) {
	t.Helper()
	if answer, err := n.Operator().Introspect(t.Context(), token); err != nil || answer.Active != want {
		t.Fatalf("%s: active is %t, want %t: %v", n.Name, answer.Active, want, err)
	}
}

// TestStaleNodeStaysInService: it is ready, answers, and refuses a login without waiting for the request's 15 seconds.
func TestStaleNodeStaysInService(t *testing.T) {
	t.Parallel()
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.StaleReads = time.Hour })
	c.CreateUser("alice")
	alone := c.Nodes[2]
	token := testcluster.Login(t, alone, "alice").AccessToken
	c.Nodes[0].Stop()
	c.Nodes[1].Stop()
	testwait.Poll(t, "it is ready and says that it is cut off", func() error {
		if h, err := alone.Client().Health(t.Context()); err != nil || !strings.Contains(h.Notice, "STALE_READS") {
			return errors.Join(err, fmt.Errorf("%+v", h))
		}
		return nil
	})

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()

	for _, name := range []string{"alice", "nobody"} {
		if _, err := alone.Client().Login(ctx, api.TokenRequest{Username: name, Password: testcluster.Password}); client.CodeOf(err) != "temporarily_unavailable" {
			t.Errorf("%s: %v", name, err)
		}
	}

	for range 100 {
		expectActive(t, alone, token, true)
	}

	expectSessions(t, alone, token, 1)
	if _, err := alone.Operator().User(ctx, "alice"); err != nil {
		t.Errorf("an administrator can't read: %v", err)
	}

	if ctx.Err() != nil {
		t.Error("the answers waited for the leader")
	}

	c.Nodes[0].Start()
	c.Nodes[1].Start()
	c.WaitReady()
	testcluster.Login(t, alone, "alice")
}
