//go:build clusters

package localtime_test

import (
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestCorrectionNeedsTheOperatorAndAMajority(t *testing.T) {
	c := testcluster.StartWith(t, 3, func(config *node.Config) { config.LocalTime = "127.0.0.1:0" })
	n := c.Nodes[0]
	operator := n.Operator()
	testwait.Until(t, "the nodes agree on the time", func() bool {
		status, err := operator.Cluster(t.Context())
		return err == nil && !slices.ContainsFunc(status.Nodes, func(n api.Node) bool { return n.LocalTime == nil || !n.LocalTime.Agreed })
	})

	c.CreateUser("root", iam.RoleAdmin)
	remote := n.Client().WithToken(testcluster.Login(t, n, "root").AccessToken)
	if _, err := remote.SetTime(t.Context(), time.Now()); client.CodeOf(err) != string(iam.Forbidden) {
		t.Errorf("with a token: %v", err)
	}

	c.Nodes[2].Stop()
	if done, err := operator.SetTime(t.Context(), time.Now()); err != nil || !slices.Equal(done.Skipped, []string{c.Nodes[2].Name}) {
		t.Errorf("with two nodes: %+v, %v", done, err)
	}

	c.Nodes[1].Stop()
	if _, err := operator.SetTime(t.Context(), time.Now()); client.CodeOf(err) != string(iam.Conflict) {
		t.Errorf("with one node: %v", err)
	}
}
