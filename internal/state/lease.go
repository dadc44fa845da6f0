package state

import (
	"context"

	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/run/phase"
)

// AwaitReadable returns when this node may answer from its own state with the wanted consistency. Call it before anything is read,
// including the caller's credentials: a revocation must hold on a node that has not heard of it yet.
func (s *State) AwaitReadable(ctx context.Context, wanted lease.Consistency) (lease.Reading, error) {
	waiting := phase.Begin(ctx, phase.Lease)
	reading, err := s.Lease(ctx, wanted)
	if reading.Waited || err != nil {
		waiting.End()
	}
	return reading, err
}

// RequireLease is AwaitReadable for decisions that must never rest on stale state, even where the operator allows stale reads.
func (s *State) RequireLease(ctx context.Context) error {
	reading, err := s.AwaitReadable(ctx, lease.Consistency{Level: lease.Leased})
	if err == nil && reading.Staleness > 0 {
		return s.CatchUp(ctx) // which waits for an election, and fails on a node that is cut off
	}
	return err
}
