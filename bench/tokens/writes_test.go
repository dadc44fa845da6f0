//go:build system

package tokens_test

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

// BenchmarkRefreshWrites counts what a node writes while refreshes arrive at random times.
func BenchmarkRefreshWrites(b *testing.B) {
	const perSecond, seconds = 180, 15
	c := startCompany(testbench.Start(b, 3))
	sessions := c.Fill(*crowd, c.shop.ClientID)
	people := rand.Perm(*crowd)[:min(*crowd, perSecond*seconds)]
	_, err := c.Nodes[0].Operator.TransferLeadership(b.Context(), "n1")
	testbench.Check(b, err)
	node := c.connect(b, 0)
	follower := c.Nodes[1] // it sends next to nothing over the network
	refreshEach := func() {
		var refreshing sync.WaitGroup
		due := time.Now()
		for _, person := range people {
			due = due.Add(time.Duration(rand.ExpFloat64() * float64(time.Second) / perSecond))
			time.Sleep(time.Until(due))
			refreshing.Go(func() {
				got, err := node.Refresh(b.Context(), api.RefreshRequest{
					RefreshToken: sessions[person],
					ClientID:     c.shop.ClientID,
					ClientSecret: c.shop.ClientSecret,
				})
				if err != nil {
					b.Error(err)
				}

				sessions[person] = got.RefreshToken
			})
		}

		refreshing.Wait()
		if b.Failed() {
			b.FailNow()
		}

		time.Sleep(6 * time.Second) // the writes reach the state files
	}

	refreshEach() // a session's first refresh makes its row larger, and gets an audit entry
	passedBefore, chargedBefore, err := follower.Written()
	testbench.Check(b, err)

	refreshEach()
	passed, charged, err := follower.Written()
	testbench.Check(b, err)

	kilobytesEach := func(bytes float64) float64 { return bytes / 1000 / float64(len(people)) }
	detail := testbench.Sprintf("the kernel's write_bytes shows %.0f KB", kilobytesEach(charged-chargedBefore))
	what := testbench.Sprintf("Data that a node writes for each refresh, at %d per second among %d people", perSecond, *crowd)
	testbench.Run(b, testbench.WithoutTarget("crowd-refresh-writes", what, "KB"), []float64{kilobytesEach(passed - passedBefore)}, detail)
}
