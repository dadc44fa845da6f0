//go:build system

package services_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestRefreshesCostNoLimiterRoundAndFewAuditEntries(t *testing.T) {
	testcluster.InParallel(t)
	const limit = 12
	c, ctx := limited(t, limit), t.Context()
	c.CreateUser("ada")
	operator := c.Nodes[0].Operator()
	tokens, err := operator.Login(ctx, api.TokenRequest{Username: "ada", Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}

	c.WaitAgreed()
	questions := func() (sum float64) {
		for _, n := range c.Nodes {
			sum += metric(t, n, "keystone_limit_consultations_total")
		}
		return sum
	}

	before := questions()

	for i := range limit {
		if tokens, err = c.Nodes[i%3].Client().Refresh(ctx, api.RefreshRequest{RefreshToken: tokens.RefreshToken}); err != nil {
			t.Fatal(err)
		}
	}

	if asked := questions() - before; asked != 0 {
		t.Errorf("%d refreshes caused %v questions between nodes", limit, asked)
	}

	for _, n := range c.Nodes {
		if _, err := n.Client().Refresh(ctx, api.RefreshRequest{RefreshToken: tokens.RefreshToken}); client.CodeOf(err) != "rate_limit_exceeded" {
			t.Errorf("one refresh too many: %v", err)
		}
	}

	page, err := operator.AuditEvents(ctx, client.AuditQuery{Type: "session.refreshed"})
	if count := len(page.Events); err != nil || count < 1 || count > 2 { // two at midnight
		t.Errorf("a new cluster has audited %d refreshes: %v", count, err)
	}
}
