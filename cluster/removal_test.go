//go:build clusters

package cluster_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestNodeStopsOnlyWhenItsRemovalIsCommitted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		// Only a leader is sure to have its own removal in its log. Raft doesn't send it to a follower while another request is in flight.
		leaving, followers := leaderOf(t, three(t, []int{0, 1, 2}))
		needed := followers[0]
		needed.stop()

		if leaving.Raft().RemoveServer(raft.ServerID(leaving.ID()), 0, 0).Error() == nil {
			t.Fatal("the removal was committed without a majority")
		}

		time.Sleep(10 * time.Second)
		if slices.Contains(leaving.Members(), leaving.ID()) {
			t.Fatal("the removal has not reached the node")
		}
		if err := leaving.fault(); err != nil {
			t.Fatalf("before the commit: %v", err)
		}

		start(t, needed.conf).ready()
		if got := faultOf(t, leaving); !strings.Contains(got, "was removed from the cluster") {
			t.Errorf("after the commit, it says %q", got)
		}
	})
}
