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
		leader, followers := leaderOf(t, three(t, []int{0, 1, 2}))
		leaving, needed := followers[0], followers[1]
		needed.stop()
		if leader.Raft().RemoveServer(raft.ServerID(leaving.ID()), 0, 0).Error() == nil {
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
