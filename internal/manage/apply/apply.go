// Package apply makes a cluster match a description of its configuration, and describes a cluster in the same form.
//
// It has no rules of its own about what is valid or permitted. It plans and applies each entry with package resource,
// twice: first on a fork of the state, to find every refusal and every change, and then for real. Package applyfile
// reads the files.
package apply

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// Timeout bounds one Run.
const Timeout = time.Minute

const (
	// rehearsalTimeout bounds how long a fork of the state is held.
	rehearsalTimeout = 25 * time.Second
	lockName         = "apply configuration"
	lockPause        = 200 * time.Millisecond
)

// Caller identifies who applies a configuration.
type Caller struct {
	Origin   fsm.Origin
	By       iam.Permissions
	ClientID string // the client that the caller's token came from; it is never pruned
	Host     string // by which the caller is connected; see settings.CheckReachable
}

// Run checks a whole configuration and then, unless it is a dry run, applies it. If nothing differs, nothing is written. A refusal is
// an *iam.Error whose fields are paths, such as clients[2].scopes.
func Run(ctx context.Context, s *resource.Service, caller Caller, r api.ApplyRequest) (api.Applied, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()

	caller.Origin.RequestID = iam.ID{} // each change has its own outcome
	planned, warnings, err := rehearse(ctx, s, caller, r)
	if err != nil || r.DryRun {
		planned.Notes = append(planned.Notes, warnings...)
		return planned, err
	}
	if len(planned.Changes) == 0 {
		return planned, awaitEarlier(ctx, s, caller.Origin)
	}

	release, waited, err := lock(ctx, s)
	if err != nil {
		return api.Applied{}, err
	}
	defer release()

	if waited { // the previous holder of the lock may have changed the state
		if _, warnings, err = rehearse(ctx, s, caller, r); err != nil {
			return api.Applied{}, err
		}
	}

	real := &run{service: s, caller: caller, request: r}
	done, err := real.all(ctx)
	done.Notes = append(done.Notes, warnings...)
	return done, err
}

// rehearse applies the configuration to a fork of the latest state. The warnings come from comparing the fork with the
// state before the changes.
func rehearse(
	ctx context.Context, s *resource.Service, caller Caller, r api.ApplyRequest,
) (planned api.Applied, warnings []string, err error) {
	if err := s.State.CatchUp(ctx); err != nil {
		return planned, nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, rehearsalTimeout)
	defer cancel()

	caller.Origin.Receipts = nil
	err = s.Rehearse(func(fork *resource.Service, before *store.Store) (err error) {
		trial := &run{service: fork, caller: caller, request: r, rehearsal: true}
		if isComparison(caller, r) {
			if err := trial.compareOnly(); err != nil {
				return err
			}
		}
		if planned, err = trial.all(ctx); err != nil || !trial.tellsOfPeople() {
			return err
		}

		if warnings, err = warnOfProviderChanges(before, fork, caller); err == nil && r.DryRun {
			planned.Loss, err = countLoss(ctx, before, fork)
		}
		return err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = iam.Unavailable(time.Second, "Checking the configuration timed out after %s. Nothing was changed. "+
			"Split the configuration into smaller files, or check that its metadata URLs respond.", rehearsalTimeout)
	}
	return planned, warnings, err
}

// awaitEarlier gives a receipt to a request that changed nothing. It may repeat an earlier request whose changes have
// not reached all nodes yet.
func awaitEarlier(ctx context.Context, s *resource.Service, o fsm.Origin) error {
	if o.Receipts == nil {
		return nil
	}
	receipt, err := s.AwaitRevocation(ctx)
	if err == nil {
		o.Receipts.Add(receipt)
	}
	return err
}

// lock waits until nobody else in the cluster applies a configuration. Otherwise nodes that start together would each
// create the same webhook. If the holder dies, its lock expires after Timeout.
func lock(ctx context.Context, s *resource.Service) (release func(), waited bool, err error) {
	system, holder := fsm.Origin{Actor: iam.ActorSystem}, iam.NewID()
	release = func() {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_, _ = s.State.Propose(last, system, &fsm.ReleaseLock{Name: lockName, Holder: holder}) // on failure, the lock expires
	}
	for ; ; waited = true {
		_, err := s.State.Propose(ctx, system, &fsm.TakeLock{
			Name:    lockName,
			Holder:  holder,
			Seconds: int64(Timeout.Seconds()),
		})
		if err == nil {
			return release, waited, nil
		}
		if iam.CodeOf(err) != iam.Conflict {
			release() // the lock may have been taken despite the error
			return nil, waited, err
		}

		select {
		case <-time.After(lockPause):
		case <-ctx.Done():
			return nil, waited, iam.Unavailable(time.Second, "Somebody else is applying a configuration. Nothing was changed: try again.")
		}
	}
}

// Dump describes the cluster, without secrets. Applying the result changes nothing.
func Dump(ctx context.Context, s *resource.Service, by iam.Permissions) (out api.Configuration, err error) {
	err = s.State.ReadLatest(ctx, func(r *store.Reader) error {
		for _, part := range sections(s) {
			if err := part.dump(r, by, &out); err != nil {
				return err
			}
		}
		return nil
	})
	return out, err
}

// needs refuses a caller who lacks the scope that the API's route requires for the same action.
func needs(by iam.Permissions, scope, action string, args ...any) error {
	if by.Grants(scope) {
		return nil
	}
	return iam.Errorf(iam.Forbidden, "%s needs the scope %s.", fmt.Sprintf(action, args...), scope)
}
