package cluster

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/store"
)

// A node whose clock is known to be wrong lets nobody in, over any protocol: it can neither tell what has expired nor date a token.
// Taking access away needs neither, so the node still catches up and proposes commands, and its time goes on.

// ClockIsWrong tells whether this node refuses requests because of its clock.
func (n *Node) ClockIsWrong() bool { return n.leases.clockTrouble() != nil }

// behindState tells whether the state is dated too far after this node's clock for the node to serve.
func (l *leases) behindState() bool {
	now := l.now()
	day := l.own.Day(now)
	return l.fsm.Time().Sub(0)-day > maxLate && !absorbs(l.members, l.nodeID, l.timeAt(now)-day)
}

// keepTimeRunning lets the node's time go on while the machine's clock, which shows day, is behind the state. At full speed, the
// commands that carry this time would keep the clock from ever catching up.
func (l *leases) keepTimeRunning(now lease.Stamp, day time.Duration) {
	state := l.fsm.Time().Sub(0)

	// Limit the time: one that is long after the last command comes from a clock that the cluster never used.
	shown := min(l.timeAt(now), state+2*store.MaxIdle)
	switch {
	case state-day <= maxLate:
		l.waiting.Store(nil)
	case shown > l.waiting.Load().at(now):
		l.waiting.Store(&slowedTime{now, shown})
	}
}

// askWithoutClock returns the leader's log index and time. It needs no lease, and so no agreement about the time.
func (l *leases) askWithoutClock(ctx context.Context) (reply readReply, err error) {
	if l.members.leads() {
		return l.answerWithoutClock(ctx)
	}

	leader, known := l.members.leader()
	if !known {
		return reply, errNotLeader
	}

	err = l.client.call(ctx, leader, "/read", readRequest{Strict: true, WithoutClock: true}, &reply)
	return reply, err
}

func (l *leases) answerWithoutClock(ctx context.Context) (readReply, error) {
	err := l.reaffirm(ctx)
	return readReply{l.indexToReach(), l.time()}, err
}

// catchUpWithoutClock is ReadIndex for a node whose clock is wrong. It returns the leader's time.
func (l *leases) catchUpWithoutClock(ctx context.Context) (iam.Time, error) {
	for {
		reply, err := l.askWithoutClock(ctx)
		if err == nil && l.fsm.WaitApplied(ctx, reply.Index) == nil {
			return timeAt(reply.Day), nil
		}

		if !waitFor(ctx, retryPause) {
			return 0, errNoOutcome(false)
		}
	}
}

// dateOf returns the time that a command carries. If this node's clock is wrong, a revocation gets the leader's time. The leader
// would refuse a later time, and an earlier one would spare the newest tokens.
func (p *proposer) dateOf(ctx context.Context, origin fsm.Origin, cmd fsm.Command) (iam.Time, error) {
	if l := p.fences.leases; (fsm.Revokes(cmd) || origin.Actor == iam.ActorOperator) && l.clockTrouble() != nil {
		return l.catchUpWithoutClock(ctx)
	}
	return p.now(), nil
}
