//go:build system

package services_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestRightsOnEveryNode: what was given a moment ago counts on every node, and what was taken away counts on none.
func TestRightsOnEveryNode(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.Start(t, 3)
	if _, err := c.Nodes[0].Operator().CreateRole(t.Context(), api.RoleRequest{Name: "clerk"}); err != nil {
		t.Fatal(err)
	}

	c.CreateUser("carl", "user", "clerk")
	holds := func(scopes ...string) {
		t.Helper()
		if _, err := c.Followers()[0].Operator().PatchRole(t.Context(), "clerk", api.PatchRoleRequest{Scopes: api.To(scopes)}); err != nil {
			t.Fatal(err)
		}
	}
	for round := range 5 {
		holds("admin:users")
		tokens, err := c.Followers()[1].Operator().Login(t.Context(), api.TokenRequest{
			Username: "carl",
			Password: testcluster.Password,
		})
		if err != nil {
			t.Fatal(err)
		}

		token := tokens.AccessToken // at once, before the other nodes may have heard of it
		for _, n := range c.Nodes {
			if _, err := n.Client().WithToken(token).Users(t.Context(), client.UserQuery{}); err != nil {
				t.Errorf("round %d: %s refuses what was given: %v", round, n.Name, err)
			}
		}

		holds()
		for _, n := range c.Nodes {
			if _, err := n.Client().WithToken(token).Users(t.Context(), client.UserQuery{}); client.CodeOf(err) != "insufficient_scope" {
				t.Errorf("round %d: %s lets in who was taken the scope: %v", round, n.Name, err)
			}
			if said, err := n.Operator().Introspect(t.Context(), token); err != nil || !said.Active || strings.Contains(said.Scope, "admin:") {
				t.Errorf("round %d: %s says %+v, %v", round, n.Name, said, err)
			}
		}
	}
}
