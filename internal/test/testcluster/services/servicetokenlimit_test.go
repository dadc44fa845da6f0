//go:build system

package services_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestRightSecretsAskNoOtherNode(t *testing.T) {
	testcluster.InParallel(t)
	c, right, wrong := startWithServiceTokenLimit(t, settings.Defaults().Rates.ServiceToken)

	expectNoQuestions := func() {
		t.Helper()
		for _, n := range c.Nodes {
			before := metric(t, n, "keystone_limit_consultations_total")
			status := serviceTokenStatus(t, n, right, "")
			if asked := metric(t, n, "keystone_limit_consultations_total") - before; status != http.StatusOK || asked != 0 {
				t.Errorf("%s answers the right secret with %d, after %v questions to other nodes", n.Name, status, asked)
			}
		}
	}

	expectNoQuestions()
	useUpFailures(t, c, wrong, 20)
	expectNoQuestions()
}

func TestOwnLimitAlsoRefusesRightSecrets(t *testing.T) {
	testcluster.InParallel(t)
	c, right, wrong := startWithServiceTokenLimit(t, iam.Rate{Count: 6, Milliseconds: time.Hour.Milliseconds()})

	useUpFailures(t, c, wrong, 6)
	for _, n := range c.Nodes {
		if status := serviceTokenStatus(t, n, right, ""); status != http.StatusTooManyRequests {
			t.Errorf("%s answers the right secret with %d", n.Name, status)
		}
	}
}

// startWithServiceTokenLimit returns one client with its right secret and with a wrong one.
func startWithServiceTokenLimit(t *testing.T, rate iam.Rate) (c *testcluster.Cluster, right, wrong *testcluster.Application) {
	t.Helper()
	c = testcluster.StartWith(t, 3, func(c *node.Config) {
		testcluster.WithSteadyLeader(c)
		c.NoLimits = false
		c.Settings.URL = testcluster.Issuer
		c.Settings.Rates.ServiceToken = rate
	})
	right = testcluster.NewApplication(t, c, nil)
	c.WaitAgreed()

	wrong = new(*right)
	wrong.Config.ClientSecret = secret.NewForProtocol("")
	return c, right, wrong
}

// useUpFailures sends wrong secrets to all nodes in turn, and expects each node to refuse those beyond the limit.
func useUpFailures(t *testing.T, c *testcluster.Cluster, wrong *testcluster.Application, limit int) {
	t.Helper()
	for i := range limit + len(c.Nodes) {
		want := http.StatusUnauthorized
		if i >= limit {
			want = http.StatusTooManyRequests
		}
		if status := serviceTokenStatus(t, c.Nodes[i%len(c.Nodes)], wrong, ""); status != want {
			t.Errorf("wrong secret number %d got %d, want %d", i+1, status, want)
		}
	}
}
