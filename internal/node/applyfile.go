package node

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/apply"
	"github.com/keystone-auth/keystone/internal/node/applyfile"
	"github.com/keystone-auth/keystone/internal/state/view"
)

// The pause before a file is tried again doubles from firstApplyPause to lastApplyPause.
const (
	firstApplyPause = 100 * time.Millisecond
	lastApplyPause  = 30 * time.Second
)

// patientApplyPause limits how long a new node delays serving while its error mayPassSoon. It serves once the retry
// pause is longer than this, which takes about three seconds in all.
const patientApplyPause = time.Second

// mayPassSoon tells whether an attempt may have failed only because of an election, or because another node applied the same file.
func mayPassSoon(err error) bool {
	code := iam.CodeOf(err)
	return code == iam.TemporarilyUnavailable || code == iam.Conflict || code == iam.PreconditionFailed
}

// firstApplyName names an empty marker file in the folder of a node that started without data. It exists until the node
// has tried to apply the configuration file.
const firstApplyName = "awaits-apply"

// awaitsFirstApply tells whether the node must try the configuration file before it serves, and remembers that for a restart.
func (f *folder) awaitsFirstApply(isNew bool) bool {
	if isNew {
		_ = atomicfile.WritePrivate(f.join(firstApplyName), nil) // this start waits in any case
		return true
	}
	_, err := os.Stat(f.join(firstApplyName))
	return err == nil
}

func (f *folder) endFirstApply() {
	_ = os.Remove(f.join(firstApplyName)) // at worst, the next start waits too
}

// applyAtStart applies the configuration file once the cluster works. A refused file does not stop the node, because a
// typo or a missing secret must not sign everybody out at the next restart. The log and the doctor report the failure.
func (n *Node) applyAtStart(ctx context.Context, memory *view.View) {
	if n.config.ApplyFile == "" {
		return
	}

	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan struct{})
	go func() {
		defer close(done)
		n.applyUntilDone(ctx, memory)
	}()

	n.endApply = func() {
		cancel()
		awaitStep(done)
	}
}

// applyUntilDone retries until the file has been applied once. So the operator only needs to correct the file, or to
// wait for a server that it names.
func (n *Node) applyUntilDone(ctx context.Context, memory *view.View) {
	log, said := n.config.Logger.With("file", n.config.ApplyFile), ""
	for pause := firstApplyPause; n.cluster.WaitReady(ctx) == nil; {
		if memory.Settings().Version != 0 { // else the leader is still setting the cluster up
			done, err := n.applyFile(ctx)
			if ctx.Err() != nil {
				return
			}

			n.applyFailed.Store(err != nil)
			if !mayPassSoon(err) || pause > patientApplyPause {
				n.folder.endFirstApply()
				n.serves.Store(true)
			}

			if err == nil {
				for _, note := range done.Notes {
					log.Warn(note)
				}
				log.Info("the configuration file is applied", "changed", len(done.Changes), "unchanged", done.Unchanged)
				return
			}

			if err.Error() != said {
				said = err.Error()
				log.Error("the configuration file is not applied, and is tried again", "error", err,
					"detail", "Keystone could not apply the configuration file, and will keep retrying. Fix the error. You don't need to restart the node.")
			}

			pause = min(2*pause, lastApplyPause)
		}

		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

func (n *Node) applyFile(ctx context.Context) (api.Applied, error) {
	file, err := applyfile.Load(ctx, n.config.ApplyFile)
	if err != nil {
		return api.Applied{}, err
	}

	// Whoever configures a node has the cluster secret, and so all rights.
	caller := apply.Caller{
		Origin: fsm.Origin{Actor: iam.ActorSystem, UserAgent: "KEYSTONE_APPLY on " + n.config.Name},
		By:     iam.Permissions{All: true},
	}

	done, err := apply.RunUnattended(ctx, n.tokens.Resources, caller, api.ApplyRequest{
		Configuration: file.Configuration,
		Prune:         n.config.ApplyPrune,
	})

	var refusal *iam.Error
	if !errors.As(err, &refusal) || len(refusal.Fields) == 0 {
		return done, err
	}

	var details []api.FieldProblem
	for _, f := range refusal.Fields {
		details = append(details, api.FieldProblem{Field: f.Field, Message: f.Message})
	}
	return done, file.Locate(details)
}
