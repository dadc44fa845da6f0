//go:build clusters

package simulation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// newDisk makes the leader remove a member, and add and promote another.
var newDisk = fault{name: "returns with an empty disk", begin: func(m *machine) {
	m.Stop()
	m.loseDisk()
	m.Start()
}}

// frequentSnapshots keeps the log so short that a node needs a snapshot after most faults.
func frequentSnapshots(c *node.Config) {
	c.Timings.SnapshotInterval = 2 * time.Second
	c.Timings.SnapshotThreshold = 4
	c.Timings.TrailingLogs = 4
}

// leaveBehind stops a node for a while. It has not caught up yet when the next fault begins.
func (w *world) leaveBehind(m *machine) {
	w.note("FAULT on %s: away until the next fault", m.Name)
	m.Stop()
	time.Sleep(8 * time.Second)
	m.Start()
}

// startOperations has an operator give some commands at about the moment of the next fault. They may fail. Only the victim of that
// fault loses its vote, so that the healthy nodes stay a majority.
func (w *world) startOperations(random *rand.Rand, victim *machine) (await func()) {
	asked := pick(random, w.machines)
	successor := pick(random, w.machines)
	member := asked.Running().Cluster()
	transfer := func() error {
		_, err := member.TransferTo(w.t.Context(), successor.Name)
		return err
	}

	demote := func() error {
		victim.mayLackVote.Store(true)
		return member.Demote(w.t.Context(), victim.Name)
	}

	var all sync.WaitGroup
	for _, operation := range []struct {
		name string
		run  func() error
	}{
		{"transfer to " + successor.Name, transfer},
		{"another transfer to " + successor.Name, transfer},
		{"demote " + victim.Name, demote},
		{"compact", func() error { return asked.operator.post(base+"/admin/cluster/compact", "", api.CompactRequest{}, nil) }},
	} {
		if random.IntN(3) != 0 {
			continue
		}

		delay := time.Millisecond << random.IntN(11)
		all.Go(func() {
			time.Sleep(delay)
			w.note("OPERATION on %s: %s: %v", asked.Name, operation.name, operation.run())
		})
	}

	time.Sleep(10 * time.Millisecond)
	return all.Wait
}

// keepTransferring makes each leader hand over soon, so that terms follow each other faster than a slow disk can store them.
func (w *world) keepTransferring() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var all sync.WaitGroup
	for _, m := range w.machines {
		all.Go(func() {
			for wait.Sleep(ctx, 400*time.Millisecond) == nil {
				if n := m.Running(); n != nil && n.Cluster().Role() == "leader" {
					w.note("OPERATION on %s: transfer: %v", m.Name, n.Cluster().Transfer(ctx))
				}
			}
		})
	}

	return func() {
		cancel()
		all.Wait()
	}
}

func (w *world) promoteAll() error {
	for _, m := range w.machines {
		if err := m.Running().Cluster().Promote(w.t.Context(), m.Name); err != nil {
			return fmt.Errorf("%s: %w", m.Name, err)
		}
		m.mayLackVote.Store(false)
	}
	return nil
}
