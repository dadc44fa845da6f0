//go:build clusters

package simulation

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/simnet"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	seedCount = flag.Uint64("seeds", 1, "how many seeds to run")
)

const (
	singleFaults      = 2 // in each seed
	overlappingFaults = 6
)

func TestSeeds(t *testing.T) { runSeeds(t, *firstSeed, *seedCount) }

func runSeeds(t *testing.T, first, count uint64) {
	for seed := first; seed < first+count; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			simulate(t, []int{1, 3, 3, 3, 5}[seed%5], func(w *world) { w.runSeed(random) }, frequentSnapshots)
		})
	}
}

func (w *world) runSeed(random *rand.Rand) {
	for _, m := range slices.Concat(w.machines, w.spares) {
		m.mu.Lock()
		m.random = rand.New(rand.NewPCG(random.Uint64(), 0))
		m.mu.Unlock()
	}

	early := w.takeSnapshot()
	steps := slices.Repeat([]func(*rand.Rand){w.randomFault}, singleFaults)
	steps = append(steps, w.overlapFaults, func(random *rand.Rand) { w.randomProcedure(random, early) })
	later := steps[1:] // a single node gets one fault before it grows
	random.Shuffle(len(later), func(i, j int) { later[i], later[j] = later[j], later[i] })

	for _, step := range steps {
		time.Sleep(upTo(random, 2*time.Second))
		step(random)
		w.settle()
		if len(w.machines) == 1 {
			w.grow()
		}
	}
}

func upTo(random *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(limit)))
}

// survivable are the faults from which a cluster recovers even if they hit all nodes.
func survivable() []fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !f.alone })
}

// overlapFaults begins each fault while the cluster still struggles with the earlier ones. The nodes only have to stay safe.
func (w *world) overlapFaults(random *rand.Rand) {
	for range 1 + random.IntN(len(w.machines)) {
		w.inflict(erraticDisk, pick(random, w.machines))
	}
	defer w.keepTransferring()()

	for range overlappingFaults {
		time.Sleep(upTo(random, 4*time.Second))
		m := pick(random, w.machines)

		if random.IntN(2) == 0 {
			w.note("RECONNECT")
			w.reconnect()
		}

		switch {
		case m.Running() == nil:
			m.Start()
		case random.IntN(3) != 0:
			w.inflict(pick(random, survivable()), m)
		default:
			w.inflict(isolated, m)
		}
	}

	time.Sleep(upTo(random, 4*time.Second))
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func (w *world) randomFault(random *rand.Rand) {
	machines := w.byRole()
	if random.IntN(3) == 0 {
		slices.Reverse(machines) // the leader is spared
	}

	for _, m := range machines {
		if random.IntN(4) == 0 {
			m.blockLog()
		}
	}

	switch kind := random.IntN(10); {
	case kind == 0:
		w.switchOff(pick(random, []time.Duration{time.Second, 90 * day, 500 * day}))
	case kind == 1 || len(machines) == 1: // no healthy majority is left, so the nodes only have to stay safe
		defer w.startOperations(random, machines[0])()
		for _, m := range machines[:len(machines)/2+1] {
			w.inflict(pick(random, survivable()), m)
		}
		time.Sleep(failover)
	case kind == 2:
		a, b, byDialer := machines[0], machines[1], random.IntN(2) == 0
		w.note("FAULT: %s cannot reach %s (only its own connections: %t)", b.Name, a.Name, byDialer)
		w.cut(func(p simnet.Path) bool {
			return p.From == b.host && p.To == a.host && (!byDialer || p.Dialer == b.host)
		})
		w.expectService(machines, 1)
	default:
		sick := 1 + random.IntN(len(machines)/2)
		if random.IntN(3) == 0 {
			w.leaveBehind(machines[len(machines)-1])
		}
		defer w.startOperations(random, machines[0])()
		for _, m := range machines[:sick] {
			w.inflict(pick(random, append([]fault{frozenState, frozenState, newDisk}, faults...)), m)
		}
		w.expectService(machines[sick:], 0)
	}
}
