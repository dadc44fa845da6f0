//go:build system

package crash_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestKilledNodes kills a random node a dozen times under load, a thousand times under torture, then all of them at once. Whatever was
// acknowledged must hold, nothing may have been done twice, and the states must be equal and sound.
func TestKilledNodes(t *testing.T) {
	rounds, seed := 8, uint64(1)
	if torture {
		rounds, seed = 1000, uint64(time.Now().UnixNano())
	}
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	f := startFleet(t, watched)
	l := startLoad(t, f, 8)
	for range rounds {
		victim := random.IntN(len(f.Nodes))
		time.Sleep(time.Duration(random.IntN(200)) * time.Millisecond)
		f.kill(victim)
		time.Sleep(time.Duration(random.IntN(200)) * time.Millisecond)
		f.revive(victim)
		if t.Failed() {
			break
		}
	}
	t.Logf("%d rounds of the load were acknowledged during %d kills", l.end(), rounds)
	f.agree()
	l.verify(f)

	for i := range f.Nodes {
		f.kill(i)
	}
	for i := range f.Nodes {
		f.revive(i)
	}
	f.agree()
	l.verify(f)

	f.agree() // so that every node has what is looked for on its disk
	f.stop()
	f.check()
	l.once(f)
	f.start() // keystone dev on the same data, after a clean stop
	l.verify(f)
	f.agree()
}

// TestLeaderKilled measures how long writes and reads are away after the leader was killed. It holds
// them to a time only when asked to torture: elsewhere the machine may be busy with other tests. A webhook whose receiver fails in
// every way meanwhile gets all events in order.
func TestLeaderKilled(t *testing.T) {
	times := 2
	if torture {
		times = 10
	}

	f := startFleet(t, watched)
	w := &worker{name: "patient", nodes: nil}
	for i := range f.Nodes {
		w.nodes = append(w.nodes, f.client(i))
	}

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()

	if err := w.register(ctx); err != nil {
		t.Fatal(err)
	}

	hook := receive(t, f)
	var writes, reads []time.Duration
	for range times {
		leader, held := f.leader(), hook.hold()
		var tokens api.TokenResponse
		logIn := func() {
			testwait.Poll(t, "the leader does not log in", func() (err error) {
				tokens, err = f.client(leader).Login(ctx, api.TokenRequest{Username: w.name, Password: password})
				return err
			})
		}

		logIn()
		<-held

		for range 10 { // whose events wait behind the request that hangs
			logIn()
		}

		f.kill(leader)
		killed := time.Now()
		survivor := (leader + 1) % len(f.Nodes)

		// A survivor may be a few entries behind; asking it again must cure that.
		testwait.Poll(t, "a survivor cannot read", func() error {
			_, err := f.client(survivor).WithToken(tokens.AccessToken).Profile(ctx)
			return err
		})

		reads = append(reads, time.Since(killed))
		testwait.Poll(t, "a survivor cannot write", func() error {
			_, err := f.client(survivor).Login(ctx, api.TokenRequest{Username: w.name, Password: password})
			return err
		})

		writes = append(writes, time.Since(killed))
		f.revive(leader)
	}

	hook.verify(t, f)
	slices.Sort(writes)
	slices.Sort(reads)
	t.Logf("leader killed %d times: the next write after %v (median), %v (worst); the next read after %v (worst)",
		times, writes[len(writes)/2], writes[len(writes)-1], reads[len(reads)-1])

	if torture && writes[len(writes)/2] > 3*time.Second {
		t.Errorf("the median of the next write is %v, want 3s at most", writes[len(writes)/2])
	}
}
