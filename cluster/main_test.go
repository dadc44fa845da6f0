//go:build clusters

package cluster_test

import (
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		// raft never answers what was still in its queues when it was shut down.
		goleak.IgnoreAnyFunction("github.com/keystone-auth/keystone/cluster.settle"),
		// TestLeaderThatRefusesEntriesAsksForARestart provokes a transfer that raft never ends.
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leadershipTransfer"),
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*Raft).leaderLoop.func2"),
		// memberlist waits out its last probe of a node that does not answer.
		goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"),
		// fasthttp's janitors sleep for ten seconds and then find that there is nothing left to clean.
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.(*HostClient).connsCleaner"),
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.(*workerPool).Start.func2"),
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.updateServerDate.func1"),
	)
}
