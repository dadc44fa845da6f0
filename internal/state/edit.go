package state

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// MaxTries bounds how often a change is made anew because somebody else was faster.
const MaxTries = 10

// Contended is the refusal after MaxTries.
func Contended() *iam.Error {
	return iam.Unavailable(time.Second, "Another request is changing the same resource. Nothing was changed: try again in a moment.")
}

// Changed is the refusal of a change to a version that is no longer the newest.
func Changed() error {
	return iam.Errorf(iam.PreconditionFailed, "Somebody else changed this resource in the meantime. Read it again, and then repeat your change.")
}

// Row is a row that has versions.
type Row interface {
	Revision() (iam.ID, uint64)
}

// Edit changes one row and never undoes what somebody else changes meanwhile: change makes a command for the version
// that find returned, and for no other. seen returns the version that the caller has seen, and 0 if any will do. A
// caller who named a version is refused if there is another; for all others the change is made to the newest.
//
// This node may be behind the one where the caller read the row, or made what the change refers to. So it catches up
// before it refuses, and before it accepts that there is nothing to do, which change says with a nil command.
func Edit[R Row](ctx context.Context, s *State, origin fsm.Origin, find func() (R, error), seen func(iam.ID) (uint64, error), change func(R) (fsm.Command, error)) (fsm.Result, error) {
	for try := range MaxTries {
		if try > 0 {
			if err := s.CatchUp(ctx); err != nil {
				return fsm.Result{}, err
			}
		}
		cmd, named, err := prepare(find, seen, change)
		switch {
		case try == 0 && (err != nil && mayBeBehind(err) || err == nil && cmd == nil):
			continue
		case err != nil || cmd == nil:
			return fsm.Result{}, err
		}
		res, err := s.Propose(ctx, origin, cmd)
		if iam.CodeOf(err) != iam.PreconditionFailed || named {
			return res, err
		}
		origin.RequestID = iam.ID{} // the refusal is the outcome of the first one
	}
	return fsm.Result{}, Contended()
}

// prepare makes the command from what this node knows, and tells whether the caller named a version.
func prepare[R Row](find func() (R, error), seen func(iam.ID) (uint64, error), change func(R) (fsm.Command, error)) (cmd fsm.Command, named bool, err error) {
	row, err := find()
	if err != nil {
		return nil, false, err
	}
	id, version := row.Revision()
	wanted, err := seen(id)
	if err != nil {
		return nil, false, err
	}
	if wanted != 0 && wanted != version {
		return nil, true, Changed()
	}
	cmd, err = change(row)
	return cmd, wanted != 0, err
}

func mayBeBehind(err error) bool {
	switch iam.CodeOf(err) {
	case iam.NotFound, iam.PreconditionFailed, iam.ValidationError:
		return true
	default:
		return false
	}
}

// AnyVersion is the argument seen of Edit for a caller who has seen no version.
func AnyVersion(iam.ID) (uint64, error) { return 0, nil }
