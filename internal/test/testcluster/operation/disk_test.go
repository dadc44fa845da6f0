//go:build system

package operation_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testdisk"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestFullDisk fills the disk of one node, a follower's and then the leader's: it steps aside, the others go
// on, nothing that was acknowledged is lost, and it comes back by itself when there is room.
func TestFullDisk(t *testing.T) {
	testcluster.InParallel(t)
	disk := testdisk.New(t, 16)
	c := testcluster.StartWith(t, 3, func(config *node.Config) {
		if config.Name == "node-2" {
			config.DataDir = filepath.Join(disk.Dir, "data")
		}
	})

	full, others := c.Nodes[1], []*testcluster.Node{c.Nodes[0], c.Nodes[2]}
	c.CreateUser("alice")

	for _, leads := range []bool{false, true} {
		testwait.Poll(t, "the leadership is where it is wanted", func() error {
			leader := c.Leader()
			if (leader == full) == leads {
				return nil
			}
			_ = leader.Running().Cluster().Transfer(t.Context())
			return fmt.Errorf("%s leads", leader.Name)
		})

		free := disk.Fill()
		var tokens []api.TokenResponse
		testwait.Poll(t, "the disk is full", func() error {
			tokens = append(tokens, testcluster.Login(t, others[len(tokens)%2], "alice"))
			if full.Running().Cluster().Trouble() == nil {
				return fmt.Errorf("not after %d logins", len(tokens))
			}
			return nil
		})

		for range 20 {
			tokens = append(tokens, testcluster.Login(t, others[len(tokens)%2], "alice"))
		}

		if _, err := full.Client().Health(t.Context()); err == nil {
			t.Error("a node whose disk is full calls itself healthy")
		}

		dead := tokens[len(tokens)/2]
		testwait.Poll(t, "a revocation", func() error {
			return others[0].Client().WithToken(dead.AccessToken).Revoke(t.Context(), dead.AccessToken)
		})

		if answer, err := full.Operator().Introspect(t.Context(), dead.AccessToken); err == nil && answer.Active {
			t.Error("a node whose disk is full says of a revoked token that it is active")
		}

		free()
		testwait.Poll(t, "the node comes back", func() error {
			if err := full.Running().Cluster().Trouble(); err != nil {
				return err
			}
			_, err := full.Client().Health(t.Context())
			return err
		})

		c.WaitAgreed()

		if answer, err := full.Operator().Introspect(t.Context(), tokens[len(tokens)-1].AccessToken); err != nil || !answer.Active {
			t.Errorf("what was acknowledged meanwhile is not there: %+v, %v", answer, err)
		}
	}
}

// TestAllDisksFull: nothing can be written, and every node goes on answering. Whoever wants a change is told why there is
// none.
func TestAllDisksFull(t *testing.T) {
	testcluster.InParallel(t)
	t.Run("at once", func(t *testing.T) { fillAllDisks(t, false) })
	t.Run("the leader's in turn", func(t *testing.T) { fillAllDisks(t, true) })
}

func fillAllDisks(t *testing.T, inTurn bool) {
	testcluster.InParallel(t)
	disks := map[string]*testdisk.Disk{}
	c := testcluster.StartWith(t, 3, func(config *node.Config) {
		config.MinFree = 16 << 20
		disks[config.Name] = testdisk.New(t, 64)
		config.DataDir = filepath.Join(disks[config.Name].Dir, "data")
	})

	c.CreateUser("alice")
	tokens := testcluster.Login(t, c.Nodes[0], "alice")
	var free []func()
	for len(disks) > 0 {
		name := c.Leader().Name
		if disks[name] == nil {
			name = slices.Sorted(maps.Keys(disks))[0]
		}

		free = append(free, disks[name].Fill())
		delete(disks, name)
		testwait.Poll(t, "a node with room leads", func() error {
			if leader := c.Leader().Name; inTurn && len(disks) == 2 && leader == name {
				return fmt.Errorf("%s leads", leader)
			}
			return nil
		})
	}

	testwait.Poll(t, "a login is refused because of the disks", func() error {
		_, err := c.Nodes[1].Client().Login(t.Context(), api.TokenRequest{Username: "alice", Password: testcluster.Password})
		if isDiskFull(err) {
			return nil
		}
		return fmt.Errorf("it says %w", err)
	})

	if inTurn { // even an election needs no more than the reserves
		if _, err := c.Nodes[0].Running().Cluster().TransferTo(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
	}

	c.WaitAgreed()
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(20 * time.Millisecond) { // elections take one
		for _, n := range c.Nodes {
			if answer, err := n.Operator().Introspect(t.Context(), tokens.AccessToken); err != nil || !answer.Active {
				t.Fatalf("%s: %+v, %v", n.Name, answer, err)
			}
			if _, err := n.Client().WithToken(tokens.AccessToken).Profile(t.Context()); err != nil {
				t.Fatalf("%s: %v", n.Name, err)
			}
		}
	}

	for _, n := range c.Nodes {
		if _, err := n.Client().Login(t.Context(), api.TokenRequest{Username: "alice", Password: testcluster.Password}); !isDiskFull(err) {
			t.Errorf("%s: a login is told %v", n.Name, err)
		}
		if health, err := n.Client().Health(t.Context()); err != nil || !strings.Contains(health.Notice, "disks") {
			t.Errorf("%s: %+v, %v", n.Name, health, err)
		}
		if status, err := n.Operator().Cluster(t.Context()); err != nil || !status.ReadOnly {
			t.Errorf("%s: %+v, %v", n.Name, status, err)
		}
	}

	for _, f := range free {
		f()
	}

	testcluster.Login(t, c.Nodes[2], "alice")
	c.WaitReady()
}
