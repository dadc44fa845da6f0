//go:build system

package operation_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestNewsOfAMomentAgo: what was made on one node is known to every other one when it is asked for, however soon.
func TestNewsOfAMomentAgo(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 3)
	for i := range 60 {
		here, there := c.Nodes[i%3], c.Nodes[(i+1)%3]
		name := fmt.Sprint("thing-", i)
		scope := "read:" + name
		if _, err := here.Operator().CreateScope(t.Context(), api.CreateScopeRequest{Name: scope}); err != nil {
			t.Fatal(err)
		}

		made, err := there.Operator().CreateClient(t.Context(), api.CreateClientRequest{
			ClientID: name,
			Name:     name,
			Scopes:   []string{scope},
		})
		if err != nil {
			t.Fatalf("a client with a new scope: %v", err)
		}
		if _, err := here.Client().ServiceToken(t.Context(), api.ServiceTokenRequest{ClientID: name, ClientSecret: made.ClientSecret}); err != nil {
			t.Fatalf("the first request of client %d: %v", i, err)
		}

		rotated, err := there.Operator().RotateSecret(t.Context(), name, api.RotateSecretRequest{})
		if err != nil {
			t.Fatal(err)
		}

		token, err := here.Client().ServiceToken(t.Context(), api.ServiceTokenRequest{
			ClientID:     name,
			ClientSecret: rotated.ClientSecret,
		})
		if err != nil {
			t.Fatalf("the first request with the new secret of client %d: %v", i, err)
		}

		if i%20 == 0 { // a key that signs at once
			if _, err := here.Operator().RotateKey(t.Context(), api.RotateKeyRequest{Immediately: true}); err != nil {
				t.Fatal(err)
			}
			if token, err = here.Client().ServiceToken(t.Context(), api.ServiceTokenRequest{ClientID: name, ClientSecret: rotated.ClientSecret}); err != nil {
				t.Fatal(err)
			}
		}

		if answer, err := there.Operator().Introspect(t.Context(), token.AccessToken); err != nil || !answer.Active {
			t.Fatalf("a token of a moment ago: %+v, %v", answer, err)
		}
	}
}

// TestStrictReadsWriteNothing: anybody can ask for them, before any limit.
func TestStrictReadsWriteNothing(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 3)
	c.WaitAgreed()
	last := func() uint64 { return c.Leader().Running().Cluster().Stats().LastIndex }
	before, asked := last(), 300
	for i := range asked {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+c.Nodes[i%3].Running().HTTP()+"/.well-known/jwks.json", nil)
		if err != nil {
			t.Fatal(err)
		}

		request.Header.Set("Keystone-Consistency", "strict")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}

		_ = response.Body.Close()
		if response.StatusCode != http.StatusOK {
			t.Fatalf("status %d", response.StatusCode)
		}
	}

	if more := last() - before; more > uint64(asked/10) { // the leader has duties of its own
		t.Errorf("%d strict reads left %d entries in the log", asked, more)
	}
}

// TestClusterStatusWithoutMajority: it is needed most then.
func TestClusterStatusWithoutMajority(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 3)
	c.CreateUser("root", "admin")
	tokens := testcluster.Login(t, c.Nodes[0], "root")
	c.WaitAgreed()
	status, err := c.Nodes[0].Client().WithToken(tokens.AccessToken).Cluster(t.Context())
	if err != nil || status.Stale {
		t.Fatalf("with all nodes: %+v, %v", status, err)
	}

	c.Nodes[1].Stop()
	c.Nodes[2].Stop()
	testwait.Poll(t, "it tells what it knows", func() error {
		status, err = c.Nodes[0].Client().WithToken(tokens.AccessToken).Cluster(t.Context())
		if err == nil && !status.Stale {
			return fmt.Errorf("it still holds a lease")
		}
		return err
	})

	states := map[string]int{}
	for _, n := range status.Nodes {
		states[n.State]++
	}

	if len(status.Nodes) != 3 || states["alive"] != 1 {
		t.Errorf("it says %+v", status)
	}
	if _, err := c.Nodes[0].Client().WithToken("x").Cluster(t.Context()); err == nil {
		t.Error("anybody is told")
	}
	if _, err := c.Nodes[0].Client().WithToken(tokens.AccessToken).Profile(t.Context()); err == nil {
		t.Error("everything else is answered too")
	}

	c.Nodes[1].Start()
	c.Nodes[2].Start()
	c.WaitReady()
}

// isDiskFull tells whether an answer says what is wrong, and what is not.
func isDiskFull(err error) bool {
	return err != nil && strings.Contains(err.Error(), "disk") && !strings.Contains(err.Error(), "leader")
}

// TestRemovedAMomentAgo: a node does not say "not found" about an account before the removal holds everywhere. To whoever repeats
// a request, that is a confirmation.
func TestRemovedAMomentAgo(t *testing.T) {
	testcluster.InParallel(t)
	var applying sync.Mutex // held: the node does not go by what it has written
	c := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Committed = func() {
			applying.Lock()
			defer applying.Unlock()
		}
	})

	alice, operator := c.CreateUser("alice"), c.Nodes[0].Operator()
	applying.Lock()
	release := sync.OnceFunc(applying.Unlock)
	defer release()

	remove := func(patience time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		return operator.DeleteUser(ctx, alice.ID)
	}
	for range 3 { // the first one leaves before it is answered
		if err := remove(200 * time.Millisecond); err == nil || client.CodeOf(err) != "" {
			t.Errorf("answered before the removal holds: %v", err)
		}
	}

	nothing, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, "http://"+c.Nodes[0].Running().HTTP()+"/nothing", nil)
	if err != nil {
		t.Fatal(err)
	}

	answer, err := http.DefaultClient.Do(nothing)
	if err != nil {
		t.Fatal(err)
	}

	_ = answer.Body.Close()
	if answer.StatusCode != http.StatusNotFound { // strangers make no node wait for the others
		t.Errorf("a path that does not exist: %d", answer.StatusCode)
	}

	release()
	if err := remove(time.Minute); err != nil && client.CodeOf(err) != "not_found" {
		t.Errorf("the account is still there: %v", err)
	}
}
