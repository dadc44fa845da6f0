//go:build system

package services_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fasthttp/websocket"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestLiveEvents: what happens through one node is heard on the others, by those whom it concerns, and until their tokens are
// revoked.
func TestLiveEvents(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3)
	ctx := context.Background()
	root, alice := c.CreateUser("root", "admin"), c.CreateUser("alice", "user")
	bob := c.CreateUser("bob", "user")
	admin := c.Nodes[0].Client().WithToken(testcluster.Login(t, c.Nodes[0], "root").AccessToken)
	own := testcluster.OpenEventSocket(t, c.Nodes[1], testcluster.Login(t, c.Nodes[1], "alice").AccessToken, "")
	all := testcluster.OpenEventSocket(t, c.Nodes[2], testcluster.Login(t, c.Nodes[2], "root").AccessToken, "")
	for _, id := range []string{bob.ID, alice.ID} {
		if _, err := admin.UpdateUser(ctx, id, api.UpdateUserRequest{ProfileChange: api.ProfileChange{DisplayName: new("The operator")}}); err != nil {
			t.Fatal(err)
		}
	}
	first := testcluster.AwaitEvent(t, all, "user.updated")
	if e := first.Event; e.Target != bob.ID || e.TargetName != "bob" || e.ActorName != "root" || e.IPAddress == "" {
		t.Errorf("an administrator hears %+v", e)
	}
	if e := testcluster.AwaitEvent(t, own, "user.updated").Event; e.Target != alice.ID || e.Actor != root.ID || e.IPAddress != "" || e.UserAgent != "" || e.ActorName != "" {
		t.Errorf("the person concerned hears %+v", e)
	}

	// Who comes back goes on where it was.
	_ = all.Close()
	again := testcluster.OpenEventSocket(t, c.Nodes[0], testcluster.Login(t, c.Nodes[0], "root").AccessToken, "?after="+strconv.FormatUint(first.Sequence, 10))
	if e := testcluster.AwaitEvent(t, again, "user.updated").Event; e.Target != alice.ID {
		t.Errorf("after the first event comes %+v", e)
	}

	if _, err := admin.EndUserSessions(ctx, alice.ID); err != nil {
		t.Fatal(err)
	}
	_ = own.SetReadDeadline(time.Now().Add(time.Minute))
	err := error(nil)
	for err == nil {
		_, _, err = own.ReadMessage()
	}
	if !websocket.IsCloseError(err, 4401) {
		t.Errorf("with a revoked token: %v", err)
	}
}

// TestCutOffNodeEndsItsStreams: it would miss a revocation of the reader's token, so stale reads make no difference.
func TestCutOffNodeEndsItsStreams(t *testing.T) {
	t.Parallel()
	for _, stale := range []time.Duration{0, time.Hour} {
		t.Run("stale reads for "+stale.String(), func(t *testing.T) {
			t.Parallel()
			c := testcluster.StartWith(t, 3, func(c *node.Config) { c.StaleReads = stale })
			c.CreateUser("alice", "user")
			conn := testcluster.OpenEventSocket(t, c.Nodes[0], testcluster.Login(t, c.Nodes[0], "alice").AccessToken, "")
			c.Nodes[1].Stop()
			c.Nodes[2].Stop()
			_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
			err := error(nil)
			for err == nil {
				_, _, err = conn.ReadMessage()
			}

			if !websocket.IsCloseError(err, websocket.CloseTryAgainLater) {
				t.Errorf("without a majority: %v", err)
			}

			c.Nodes[1].Start()
			c.Nodes[2].Start()
			c.WaitReady()
		})
	}
}

// TestSocketsThatLeaveAtOnce: a node outlives readers that are gone before it has written anything.
func TestSocketsThatLeaveAtOnce(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1)
	c.CreateUser("alice", "user")
	token := testcluster.Login(t, c.Nodes[0], "alice").AccessToken
	for range 200 {
		conn := testcluster.OpenEventSocket(t, c.Nodes[0], token, "")
		if tcp, ok := conn.NetConn().(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // the node's next write fails
		}
		_ = conn.Close()
	}

	if _, err := c.Nodes[0].Client().WithToken(token).Profile(context.Background()); err != nil {
		t.Error(err)
	}
}

// TestEventStream: the same as server-sent events, which a node ends when it stops.
func TestEventStream(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1)
	c.CreateUser("root", "admin")
	ctx := context.Background()
	started, created := make(chan struct{}), errors.New("heard of it")
	heardOf := make(chan error, 1)
	go func() {
		heardOf <- c.Nodes[0].Operator().FollowEvents(ctx, 0, func(e api.LiveEvent) error {
			switch {
			case e.Event == nil:
				close(started)
			case e.Event.TargetName == "alice":
				return created
			}
			return nil
		})
	}()
	<-started
	c.CreateUser("alice", "user")
	if err := <-heardOf; !errors.Is(err, created) {
		t.Errorf("the stream ended with %v", err)
	}

	opened := make(chan struct{})
	go func() {
		heardOf <- c.Nodes[0].Operator().FollowEvents(ctx, 0, func(api.LiveEvent) error { close(opened); return nil })
	}()
	<-opened
	begun := time.Now()
	c.Nodes[0].Stop()
	if err := <-heardOf; err != nil || time.Since(begun) > 30*time.Second {
		t.Errorf("the stream of a node that stops ended with %v after %s", err, time.Since(begun))
	}
	c.Nodes[0].Start()
	c.WaitReady()
}

// TestWhoMayFollow: nobody without a token, no page of a foreign origin, and no client without the scope.
func TestWhoMayFollow(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1)
	c.CreateUser("alice", "user")
	f := func(name, token, origin string, want int) {
		t.Helper()
		dialer := websocket.Dialer{HandshakeTimeout: time.Minute}
		if token != "" {
			dialer.Subprotocols = []string{"keystone.v1", "bearer." + token}
		}

		conn, resp, err := dialer.Dial("ws://"+c.Nodes[0].Running().HTTP()+"/api/v1/events", http.Header{"Origin": {origin}})
		if err == nil {
			_ = conn.Close()
		}
		if resp == nil || resp.StatusCode != want {
			t.Errorf("%s: %+v, want %d", name, resp, want)
		}
	}

	token, here := testcluster.Login(t, c.Nodes[0], "alice").AccessToken, "http://"+c.Nodes[0].Running().HTTP()
	f("the own page", token, here, 101)
	f("a foreign page", token, "https://evil.example", 403)
	f("without a token", "", here, 401)
	f("with a forged token", token[:strings.LastIndex(token, ".")]+".AAAA", here, 401)
}
