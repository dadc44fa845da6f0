//go:build system

package compact_test

import (
	"context"
	"errors"
	"flag"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

var crowd = flag.Int("crowd", 1_000_000, "users")

// The load on each node is bounded, so that the nodes' processors are left for the compaction.
const (
	sessionsPerNode  = 16
	checksPerSecond  = 15  // of each session
	checksPerRefresh = 120 // at least, which stays below the default rate limit of a session
)

func BenchmarkCompact(b *testing.B) {
	c := testbench.Start(b, 3)
	secret := c.CreateApplication(api.CreateClientRequest{ClientID: "shop"})
	sessions := c.FillSome(*crowd, sessionsPerNode*len(c.Nodes), "shop")
	ctx, stop := context.WithCancel(b.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	callers := make([]caller, len(sessions))
	for i, session := range sessions {
		node, err := client.NewTrusting(c.Nodes[i%len(c.Nodes)].URL, c.Roots)
		testbench.Check(b, err)
		b.Cleanup(node.Close)
		load.Go(func() {
			if err := callers[i].run(ctx, node, api.RefreshRequest{RefreshToken: session, ClientID: "shop", ClientSecret: secret}); ctx.Err() == nil {
				b.Errorf("a request has failed: %v", err)
			}
		})
	}
	peak := c.WatchMemory()
	time.Sleep(3 * time.Second) // the memory under load, without a compaction
	usual, peak, began := peak(), c.WatchMemory(), time.Now()
	result := compact(b, c)
	took, highest := time.Since(began), peak()
	stop()
	load.Wait()

	var all caller
	for _, one := range callers {
		all.checks, all.slowest = all.checks+one.checks, max(all.slowest, one.slowest)
	}
	what := testbench.Sprintf("a compaction of %d users", *crowd)
	testbench.Run(b, limits.Row{
		Name:   "compact-memory",
		What:   "Extra private memory of a node during " + what,
		Unit:   "MB",
		Target: 200,
	},
		[]float64{max(0, highest-usual)}, testbench.Sprintf("%.0f MB before, %.0f MB at most", usual, highest))
	testbench.Run(b, testbench.WithoutTarget("compact-time", "Time for "+what+" on three nodes", "s"), []float64{took.Seconds()},
		testbench.Sprintf("from %d to %d MB; the slowest of %d token checks took %d ms", result.BytesBefore/1e6, result.BytesAfter/1e6, all.checks, all.slowest.Milliseconds()))
}

// caller checks and refreshes the tokens of one session at one node.
type caller struct {
	checks  int
	slowest time.Duration
}

// run returns the first failure. It retries nothing.
func (c *caller) run(ctx context.Context, node *client.Client, refresh api.RefreshRequest) error {
	service, pace := node.WithCredentials(refresh.ClientID, refresh.ClientSecret), time.Tick(time.Second/checksPerSecond)
	for {
		tokens, err := node.Refresh(ctx, refresh)
		if err != nil {
			return err
		}

		refresh.RefreshToken = tokens.RefreshToken
		for range checksPerRefresh + rand.IntN(checksPerRefresh) {
			<-pace
			began := time.Now()
			if answer, err := service.Introspect(ctx, tokens.AccessToken); err != nil || !answer.Active {
				return errors.Join(errors.New("a valid token was not accepted"), err)
			}
			c.checks, c.slowest = c.checks+1, max(c.slowest, time.Since(began))
		}
	}
}

// compact waits for all nodes, and returns the result of the last one.
func compact(b *testing.B, c *testbench.Cluster) (result *api.Compaction) {
	operator := c.Nodes[0].Operator
	if started, err := operator.Compact(b.Context(), api.CompactRequest{}); err != nil || len(started.Skipped) > 0 {
		b.Fatalf("%+v, %v", started, err)
	}

	for done := 0; done < len(c.Nodes); time.Sleep(100 * time.Millisecond) {
		status, err := operator.Cluster(b.Context())
		testbench.Check(b, err)

		switch result = status.Nodes[done].Compaction; {
		case result == nil:
		case result.State == api.CompactionFailed:
			b.Fatal(result.Error)
		case result.State == api.CompactionIdle:
			done++
		}
	}
	return result
}
