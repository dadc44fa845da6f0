//go:build clusters

package importcmd

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestTakingACopyIsNoChange(t *testing.T) {
	need.FullRun(t, "starts a node")
	c := testcluster.Start(t, 1).Nodes[0].Operator()
	movesBy := func(change func()) bool {
		snapshot, err := takeSnapshot(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		defer snapshot.Store.Close()

		change()
		moved, err := hasChangedSince(t.Context(), c, snapshot)
		if err != nil {
			t.Fatal(err)
		}
		return moved
	}

	testwait.Until(t, "the new cluster is idle", func() bool { return !movesBy(func() {}) })

	if !movesBy(func() {
		if _, err := c.CreateRole(t.Context(), api.RoleRequest{Name: "clerk"}); err != nil {
			t.Fatal(err)
		}
	}) {
		t.Error("a new role counts as no change")
	}
}
