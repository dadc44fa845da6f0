//go:build system

package services_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// startLagging returns a cluster with the user ada. After holdBack, a node needs a second to apply the next change.
func startLagging(t *testing.T) (c *testcluster.Cluster, holdBack func(*testcluster.Node)) {
	var slow atomic.Pointer[string]
	c = testcluster.StartWith(t, 3, func(c *node.Config) {
		c.Committed = func() {
			if name := slow.Load(); name != nil && *name == c.Name && slow.CompareAndSwap(name, nil) {
				time.Sleep(time.Second)
			}
		}
	})

	c.CreateUser("ada")
	return c, func(n *testcluster.Node) {
		c.WaitAgreed()
		slow.Store(&n.Name)
	}
}

func refreshAt(t *testing.T, n *testcluster.Node, old api.TokenResponse) api.TokenResponse {
	t.Helper()
	tokens, err := n.Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: old.RefreshToken})
	if err != nil {
		t.Fatalf("%s: %v", n.Name, err)
	}
	return tokens
}

func TestTokensOfALaggingFollowerWorkEverywhere(t *testing.T) {
	testcluster.InParallel(t)
	c, holdBack := startLagging(t)
	slow, other := c.Followers()[0], c.Followers()[1]
	first := testcluster.Login(t, slow, "ada")

	holdBack(slow)
	tokens := first
	for _, n := range []*testcluster.Node{slow, slow, other, slow, c.Leader(), slow} {
		tokens = refreshAt(t, n, tokens)
		if !testcluster.IsActive(t, c, tokens.AccessToken) {
			t.Fatalf("the token that %s has just issued is not active", n.Name)
		}
	}

	holdBack(slow)
	before := tokens
	tokens = refreshAt(t, other, refreshAt(t, slow, before))

	// By the slow node's own data, this is still the current token, or the one that was just replaced.
	_, err := slow.Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: before.RefreshToken})
	if client.CodeOf(err) != "invalid_grant" || testcluster.IsActive(t, c, tokens.AccessToken) {
		t.Errorf("a replay has not ended the session: %v", err)
	}
}

func TestLaggingFollowerPutsANewRoleIntoTheNextToken(t *testing.T) {
	testcluster.InParallel(t)
	c, holdBack := startLagging(t)
	slow, leader := c.Followers()[0], c.Leader()
	role := iam.Role{ID: iam.NewID(), Name: "auditor"}
	testcluster.Propose(t, leader, &fsm.PutRole{Role: role})
	tokens := testcluster.Login(t, slow, "ada")

	holdBack(slow)
	testcluster.Propose(t, leader, &fsm.PutScope{Scope: iam.Scope{ID: iam.NewID(), Name: "read:logs"}})
	if _, err := leader.Operator().UpdateUser(t.Context(), "ada", api.UpdateUserRequest{Roles: &[]string{role.Name}}); err != nil {
		t.Fatal(err)
	}

	tokens = refreshAt(t, slow, refreshAt(t, leader, tokens))
	answer, err := leader.Operator().Introspect(t.Context(), tokens.AccessToken)
	if err != nil || !slices.Contains(answer.Roles, role.Name) {
		t.Errorf("the token has the roles %v: %v", answer.Roles, err)
	}
}
