//go:build clusters

package serve

import (
	"context"
	"errors"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// startOwnLeader restarts a member outside of the test cluster's control, and makes it the leader.
func startOwnLeader(t *testing.T, member *testcluster.Node) *node.Node {
	member.Stop()
	n, err := node.Start(t.Context(), member.Config())
	if err != nil {
		t.Fatal(err)
	}
	awaitSignInAsLeader(t, n, member)
	return n
}

func awaitSignInAsLeader(t *testing.T, n *node.Node, member *testcluster.Node) {
	t.Helper()
	testwait.Poll(t, "the node leads and signs people in", func() error {
		if _, err := n.Cluster().TransferTo(t.Context(), member.Name); err != nil {
			return err
		}
		_, err := member.Client().Login(t.Context(), api.TokenRequest{Username: "ada", Password: testcluster.Password})
		return err
	})
}

func TestStuckLeaderRestartsInItsProcess(t *testing.T) {
	c := testcluster.Start(t, 3)
	c.CreateUser("ada")
	member := c.Followers()[0]
	restarted, err := restartStuckNode(t.Context(), startOwnLeader(t, member), member.Config())
	if err != nil {
		t.Fatal(err)
	}

	awaitSignInAsLeader(t, restarted, member)
	if err := closeNode(t.Context(), restarted, member.Config()); err != nil {
		t.Error(err)
	}

	member.Start() // so that the cluster compares its data with that of the others
	c.WaitReady()
}

func TestStuckLeaderThatCannotStopIsNotRestarted(t *testing.T) {
	c := testcluster.Start(t, 1)
	c.CreateUser("ada")
	member := c.Leader()
	stuck := startOwnLeader(t, member)
	defer stuck.Close(t.Context())

	patience, giveUp := context.WithCancel(t.Context())
	defer giveUp()

	stuck.Cluster().Lead(func(term context.Context) {
		<-term.Done()
		giveUp()
		<-t.Context().Done()
	})

	if restarted, err := restartStuckNode(patience, stuck, member.Config()); restarted != nil || !errors.Is(err, cluster.ErrStuck) {
		t.Errorf("the process would not exit: %v", err)
	}
}
