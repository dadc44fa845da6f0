package state

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
)

// Propose sends a command through the log. If the origin names a source of memberships or a reason, the command records it.
func (s *State) Propose(ctx context.Context, o fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	if err := s.checkNewNames(ctx, cmd); err != nil {
		return fsm.Result{}, err
	}
	if err := s.askOwner(ctx, cmd); err != nil {
		return fsm.Result{}, err
	}
	if c, records := cmd.(fsm.SourceRecorder); records && o.Source != 0 {
		c.RecordSource(o.Source)
	}
	if c, records := cmd.(fsm.ReasonRecorder); records && o.Reason != "" {
		c.RecordReason(o.Reason)
	}
	if err := passGate(ctx, o, cmd); err != nil {
		return fsm.Result{}, err
	}

	setCaughtUp(ctx, false) // the command may lose to a later change, which the caller must then see
	return s.Proposer.Propose(ctx, o, cmd)
}
