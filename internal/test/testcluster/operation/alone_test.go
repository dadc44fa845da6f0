//go:build system

package operation_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestStatusWithoutMajority: the last node that runs tells how the nodes are, to who presents a good token, and says that it
// may be out of date.
func TestStatusWithoutMajority(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 3)
	c.CreateUser("root", "admin")
	last := c.Nodes[0]
	ctx := context.Background()
	tokens, err := last.Client().Login(ctx, api.TokenRequest{Username: "root", Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}

	root := last.Client().WithToken(tokens.AccessToken)
	var status api.Cluster
	testwait.Poll(t, "a node has no lease", func() error { // a follower holds one only while it has caught up
		if status, err = root.Cluster(ctx); err != nil {
			t.Fatal(err)
		}

		for _, n := range status.Nodes {
			if !n.HasLease {
				return errors.New(n.Name)
			}
		}
		return nil
	})

	for _, n := range status.Nodes {
		if status.Stale || n.DiskFree == 0 || n.StartedAt == nil || time.Since(*n.StartedAt) > time.Hour {
			t.Errorf("with all nodes, %s is shown as %+v", n.Name, n)
		}
	}

	c.Nodes[1].Stop()
	c.Nodes[2].Stop()
	testwait.Poll(t, "the lease does not end", func() error {
		if last.Running().Cluster().HasLease() {
			return errors.New("the node holds it")
		}
		return nil
	})

	begun := time.Now()
	status, err = root.Cluster(ctx)
	if err != nil || !status.Stale || len(status.Nodes) != 3 || status.Nodes[0].State != "alive" || status.Nodes[0].HasLease || status.Nodes[1].State == "alive" {
		t.Errorf("without a majority: %+v, %v", status, err)
	}

	if took := time.Since(begun); took > 2*time.Second {
		t.Errorf("the answer took %s", took)
	}
	if _, err := last.Client().WithToken(tokens.AccessToken[:len(tokens.AccessToken)-4] + "AAAA").Cluster(ctx); client.CodeOf(err) != "invalid_token" {
		t.Errorf("a forged token: %v", err)
	}
	if _, err := root.Users(ctx, client.UserQuery{}); err == nil {
		t.Error("other things are answered too")
	}
}
