// Package localtime gives the machines of a cluster one time without a time server. The nodes compare their clocks over the cluster
// port, and each offers the result to the chronyd on its machine, which alone may set the clock. See internal/lease/DESIGN.md.
package localtime

import (
	"context"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/state/audit"
)

const (
	readPath = "/time"
	setPath  = "/time/set"
	slowPath = "/time/slow"

	comparePause = 2 * time.Second
	askTimeout   = 2 * time.Second
	// bootGrace is how long a majority with differing clocks waits for the other machines after a power cut.
	bootGrace = 45 * time.Second
	// chronyGrace is how long chronyd may need to start, or to correct the clock.
	chronyGrace = 30 * time.Second
)

// Config connects a Keeper to its node.
type Config struct {
	Name string
	// Address is where chronyd asks for the time. If it is empty, the node only tells the others what its clock shows.
	Address    string
	File       string // keeps a slowdown across restarts
	Cluster    *cluster.Node
	Now        func() iam.Time // the machine's clock
	LastChange func() iam.Time
	Audit      *audit.Log
	Log        *slog.Logger
}

// Keeper holds the cluster's time on one node. It counts with the machine's oscillator, which chronyd does not influence, so a
// correction can never feed back into the time or its speed.
type Keeper struct {
	Config

	mu          sync.Mutex
	clock       clock
	heldUntil   time.Duration // comparisons that began earlier may have seen nodes that a correction had not reached yet
	lastAsked   time.Duration // by chronyd
	lastInStep  time.Duration
	listenError error
	deviceError error
	unrecorded  []correction

	saving sync.Mutex
	saved  slowdown
}

// New returns a Keeper that answers the other nodes.
func New(c Config) *Keeper {
	k := &Keeper{Config: c, lastAsked: oscillator(), lastInStep: oscillator()}
	if c.Address == "" {
		_ = os.Remove(c.File) // the machine's time service has taken over
	}

	k.loadSlowdown()
	cluster.Offer(c.Cluster, slowPath, k.acceptSlowdown)
	cluster.Offer(c.Cluster, readPath, func(context.Context, bool) (reading, error) { return k.read(), nil })
	cluster.Offer(c.Cluster, setPath, k.accept)
	return k
}

// Run follows the other nodes and answers chronyd until the context ends.
func (k *Keeper) Run(ctx context.Context) {
	if k.Address == "" {
		return
	}

	var serving sync.WaitGroup
	defer serving.Wait()

	serving.Go(func() { k.serveTime(ctx) })
	lastMinority := oscillator()
	for {
		members := k.Cluster.Members()
		readings, at := k.survey(ctx, members)
		if 2*len(readings) <= len(members) {
			lastMinority = at
		}
		if chosen, found := chooseTime(readings, len(members), at-lastMinority >= bootGrace); found {
			k.follow(chosen, at)
		}

		k.adoptSlowdown(readings...)
		k.saveSlowdown()
		k.recordCorrection(ctx)

		if !pause(ctx) {
			return
		}
	}
}

func pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(comparePause):
		return true
	}
}

// timeAt returns the cluster's time at a count of the oscillator, or the machine's time while the nodes have not agreed.
func (k *Keeper) timeAt(at time.Duration) (shown iam.Time, agreed bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.clock.shown == 0 {
		return k.Now().Add(at - oscillator()), false
	}
	return k.clock.at(at).shown, true
}

func (k *Keeper) read() reading {
	r := reading{Name: k.Name, LastChange: k.LastChange(), OwnService: k.Address == "", nodeID: k.Cluster.ID()}
	r.Time, r.Agreed = k.timeAt(oscillator())
	r.Slowdown = k.slowdownNow()
	return r
}

// survey returns what the clocks of the reachable members showed at one count of the oscillator. The delay of an answer
// leaves a range of possible times. It assumes the one closest to this node's time, so that a slow network moves no
// clock.
func (k *Keeper) survey(ctx context.Context, members []string) (readings []reading, at time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()

	own := k.read()
	at = oscillator()
	own.Time, own.Agreed = k.timeAt(at)
	readings = make([]reading, len(members))
	var asking sync.WaitGroup
	for i, id := range members {
		if id == own.nodeID {
			readings[i] = own
			continue
		}

		asking.Go(func() {
			r := reading{nodeID: id}
			err := k.Cluster.Ask(ctx, id, readPath, true, &r)
			if err != nil { // the connection may be from before that node's restart
				err = k.Cluster.Ask(ctx, id, readPath, true, &r)
			}
			if err == nil {
				r.Time = min(max(own.Time, r.Time.Add(at-oscillator())), r.Time)
				readings[i] = r
			}
		})
	}

	asking.Wait()
	return where(readings, func(r reading) bool { return r.nodeID != "" }), at
}

func (k *Keeper) follow(chosen iam.Time, at time.Duration) {
	before, _ := k.timeAt(at)
	k.mu.Lock()
	defer k.mu.Unlock()

	if at < k.heldUntil {
		return
	}

	k.clock = k.clock.at(at)
	k.clock.shown = chosen
	if chosen.Sub(before).Abs() > lease.MaxApart {
		k.Log.Warn("this machine takes the time of the other nodes", "from", before.Std(), "to", chosen.Std(),
			"detail", "If this happens after every power cut, replace the battery of the machine's clock.")
	}
}

// Status returns nil unless the node uses local time.
func (k *Keeper) Status() *api.LocalTime {
	if k == nil || k.Address == "" {
		return nil
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	status := &api.LocalTime{Agreed: k.clock.shown != 0, Slowdown: k.clock.at(oscillator()).slowdown.describe()}
	if k.deviceError != nil {
		status.DeviceProblem = k.deviceError.Error()
	}

	switch now := oscillator(); {
	case k.listenError != nil:
		status.Problem = "the node can't offer the time to chrony: " + k.listenError.Error()
	case now-k.lastAsked > chronyGrace:
		status.Problem = "chrony is not running, or does not have Keystone's configuration"
	case k.lastAsked-k.lastInStep > chronyGrace:
		status.Problem = "chrony is running, but may not set the clock, or another program sets it too"
	}
	return status
}
