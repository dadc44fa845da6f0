//go:build clusters

package compat

import (
	"errors"
	"net/http"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestRefreshesInAMixedCluster lets each release lead, and kills the leader right after a follower has issued tokens. At that
// moment, no follower need know that the rotation is committed.
func TestRefreshesInAMixedCluster(t *testing.T) {
	last, today := release.Last().Program(t), release.Build(t, release.Root(t))
	c := cluster{newNode(t, last), newNode(t, today), newNode(t, today)}
	c.connect(secret.NewClusterSecret().Reveal(), func(int) string { return testport.Free(t) })
	c.start()
	c[0].call(operator, "POST "+admin+"/users", credentials("ada"))

	for i, leader := range c[:2] {
		leader.takeLead()
		_, first := c[2].login("ada")
		tokens := api.TokenResponse{RefreshToken: first}
		for _, n := range slices.Concat(c, c, c[2:]) {
			tokens = n.refresh(tokens)
			c.wantActive(tokens, true)
		}
		c[1-i].replay(c, first, tokens)

		_, first = c[2].login("ada")
		tokens = c[2].refresh(api.TokenResponse{RefreshToken: first})
		leader.kill()

		left := c.without(leader)
		for _, n := range left {
			left.wantActive(tokens, true)
			tokens = n.refresh(tokens)
		}
		c[2].replay(left, first, tokens)

		leader.start()
		c.wantActive(tokens, false)
	}
}

func (n *node) takeLead() {
	n.Helper()
	testwait.Poll(n.T, n.name+" does not lead", func() error {
		if status, answer := n.send(operator, "POST "+admin+"/cluster/transfer", `{"to":"`+n.name+`"}`); status/100 != 2 {
			return errors.New(string(answer))
		}
		return nil
	})
}

// postWhenAvailable repeats a request while an election outlasts the node's own patience.
func (n *node) postWhenAvailable(token, path, body string) (status int, answer []byte) {
	n.Helper()
	testwait.Poll(n.T, n.name+" is not available", func() error {
		if status, answer = n.send(token, "POST "+path, body); status == http.StatusServiceUnavailable {
			return errors.New(string(answer))
		}
		return nil
	})
	return status, answer
}

func (n *node) present(refreshToken string) (status int, answer []byte) {
	n.Helper()
	return n.postWhenAvailable("", "/api/v1/auth/refresh", `{"refresh_token":"`+refreshToken+`"}`)
}

func (n *node) refresh(old api.TokenResponse) api.TokenResponse {
	n.Helper()
	status, answer := n.present(old.RefreshToken)
	if status != http.StatusOK {
		n.Fatalf("%s refuses a fresh refresh token: %d %s", n.name, status, answer)
	}
	return decode[api.TokenResponse](n.T, answer)
}

// replay presents a stolen refresh token, which must end the latest tokens on all nodes of c.
func (n *node) replay(c cluster, stolen string, latest api.TokenResponse) {
	n.Helper()
	if status, answer := n.present(stolen); status/100 != 4 {
		n.Fatalf("%s does not refuse a replay: %d %s", n.name, status, answer)
	}

	c.wantActive(latest, false)
	for _, other := range c {
		if status, _ := other.present(latest.RefreshToken); status/100 != 4 {
			n.Fatalf("after a replay, %s answers the latest refresh token with %d", other.name, status)
		}
	}
}

func (c cluster) wantActive(tokens api.TokenResponse, want bool) {
	for _, n := range c {
		n.Helper()
		status, answer := n.postWhenAvailable(operator, "/api/v1/auth/introspect", "token="+tokens.AccessToken)
		if status != http.StatusOK || decode[object](n.T, answer)["active"] != want {
			n.Fatalf("%s: %d %s, want active to be %v", n.name, status, answer, want)
		}
	}
}
