//go:build clusters

package testcluster

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestThreeNodes(t *testing.T) {
	c := Prepare(t, 3, WithProductionTimings)
	c.Start()
	c.CreateUser("ada")
	c.WaitAgreed()

	first := Login(t, c.Nodes[0], "ada")
	refreshed, err := c.Nodes[1].Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: first.RefreshToken})
	if err != nil {
		t.Fatal(err)
	}
	if !IsActive(t, c, refreshed.AccessToken) {
		t.Fatal("the refreshed token is not active")
	}
	if err := c.Nodes[2].Operator().Revoke(t.Context(), refreshed.AccessToken); err != nil {
		t.Fatal(err)
	}
	if IsActive(t, c, refreshed.AccessToken) {
		t.Fatal("the revoked token is active")
	}

	c.Leader().Stop()
	second := Login(t, c.Followers()[0], "ada")
	c.WaitReady()
	if !IsActive(t, c, second.AccessToken) {
		t.Error("under the new leader, a new token is not active")
	}
	if IsActive(t, c, refreshed.AccessToken) {
		t.Error("under the new leader, the revoked token is active")
	}
}
