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
	seedCount = flag.Uint64("seeds", 5, "how many seeds to run")
)

const faultsPerSeed = 4

func TestSeeds(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			simulate(t, []int{1, 3, 3, 3, 5}[seed%5], func(w *world) {
				for range faultsPerSeed {
					time.Sleep(time.Duration(random.Int64N(int64(2 * time.Second))))
					w.randomFault(random)
					w.repair()
					w.within(recovery, "all nodes vote", w.promoteAll)
					w.within(failover, "all nodes serve", func() error { return w.serving(w.machines, 0) })
				}
			}, frequentSnapshots)
		})
	}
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
			w.inflict(pick(random, slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !f.alone })), m)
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
