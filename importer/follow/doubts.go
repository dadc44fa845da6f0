package follow

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/internal/grace"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A doubt is a reason to distrust the source or the mapping. While in doubt, a sync keeps revoking access, withholds
// the doubtful changes, deletes nobody, and warns. It does not stop, because users who are disabled afterward would
// keep their access. Only a comparison of all rows ends a doubt, so no change that was held back is lost.

var doubtEffects = map[string]string{
	iam.SyncDoubtsRestriction: "Until you correct that and restart it, the sync takes access away, but gives none and deletes nobody.",
	iam.SyncDoubtsCopy:        "Until then, the sync takes access away, but gives none and deletes nobody. People whose password has changed can't sign in.",
	iam.SyncDoubtsUnreadable:  "Undo the change, or correct the mapping and restart the sync. Until then, it blocks accounts by the rules that still work, and holds back most other changes.",
	iam.SyncDoubtsEmptyTable:  "Until then, the empty table's users or clients keep their access. The sync still applies bans from other tables, and holds back most other changes.",
	iam.SyncDoubtsDeletion:    "Until then, the sync suspends missing users, disables missing clients, and copies all other changes.",
}

func (y *syncer) effectOfDoubt(kind string) string {
	if kind == iam.SyncDoubtsRestriction && y.source.HasIncompleteRows {
		return "Until you correct that and restart it, the sync blocks accounts, and holds back most other changes."
	}
	return doubtEffects[kind]
}

// setDoubt begins a doubt, or ends it if the cause is nil.
func (y *syncer) setDoubt(kind string, cause error) {
	switch {
	case cause != nil:
		if y.doubts[kind] == nil {
			y.o.Say("warning: " + cause.Error() + ". " + y.effectOfDoubt(kind))
		}
		y.doubts[kind] = cause
		y.heldBack = true
	case y.doubts[kind] != nil:
		delete(y.doubts, kind)
		if y.seen != nil {
			clear(y.seen.rows)
			y.seen.retryRefused()
		}
		if len(y.doubts) == 0 {
			y.o.Say("The cause of the warning is gone, so the sync copies the changes that it has held back.")
		}
	}

	y.status.set(func(s *Status) { s.InDoubt = len(y.doubts) > 0 })
}

// doubtsAsError returns the error with which a sync with UntilIdle ends. The other doubts, such as a moved database,
// show in Status.InDoubt.
func (y *syncer) doubtsAsError() error {
	restriction := y.doubts[iam.SyncDoubtsRestriction]
	if restriction == y.source.Vanished { //nolint:errorlint // together with another cause, it is a failure
		restriction = nil
	}
	return errors.Join(restriction, y.refusedDeletion, y.truncation)
}

// warnOnce prints a warning, but only once for each subject.
func (y *syncer) warnOnce(subject, text string) {
	if !y.warned[subject] {
		y.warned[subject] = true
		y.o.Say("warning: " + text)
	}
}

// holdBack takes out of a request whatever the doubts forbid. It returns the users and clients to suspend instead of deleting them.
func (y *syncer) holdBack(r *api.ImportRequest) (users, clients []string) {
	if len(y.doubts) == 0 {
		return nil, nil
	}

	r.Deleted = slices.DeleteFunc(r.Deleted, func(d api.ImportDeleted) bool {
		switch d.Kind {
		case schema.Users.Kind:
			users = append(users, d.ID)
		case schema.Clients.Kind:
			clients = append(clients, d.ID)
		}
		return d.Kind != schema.Tokens.Kind && !importer.IsAPIKey(d)
	})
	switch {
	case y.doubts[iam.SyncDoubtsEmptyTable] != nil, y.doubts[iam.SyncDoubtsUnreadable] != nil, y.source.HasIncompleteRows:
		y.keepBlocksAndCredentials(r)
	case y.doubts[iam.SyncDoubtsRestriction] != nil, y.doubts[iam.SyncDoubtsCopy] != nil:
		r.WithholdGains = true
		r.TrustPasswords = y.doubts[iam.SyncDoubtsCopy] == nil // a copy may have old passwords, or those of a test
	}
	return users, clients
}

func dropAllButBlocks(r *api.ImportRequest) {
	for i := range r.Clients {
		if !r.Clients[i].Active {
			r.BlockedClients = append(r.BlockedClients, r.Clients[i].ID)
		}
	}

	for _, shape := range schema.SendOrder {
		source.KeepRows(r, shape, func(string, any) bool { return false })
	}

	r.RefusedUsers = nil
	r.Paused = slices.DeleteFunc(r.Paused, func(d api.ImportDeleted) bool { return !importer.IsAPIKey(d) })
}

// reportWhenDue tells the cluster that a continuous sync is alive, and which doubts it has.
func (y *syncer) reportWhenDue(ctx context.Context) {
	state := iam.SyncRunning
	if y.isFailing {
		state = iam.SyncFailed
	}
	hasNews := y.reported.State != state || !slices.Equal(y.reported.Doubts, y.alarms())
	if !y.o.UntilIdle && (hasNews || time.Since(y.reportedAt) >= iam.SyncReportEvery) {
		y.report(ctx, state)
	}
}

// alarms returns the doubts to report. A block that the mapping misses is reported like a doubt, but holds nothing
// back.
func (y *syncer) alarms() []string {
	kinds := slices.Collect(maps.Keys(y.doubts))
	if y.missesBlock.Load() {
		kinds = append(kinds, iam.SyncDoubtsRestriction)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// hasRun tells whether a continuous sync has begun to work, which shows that its arguments are right.
func (y *syncer) hasRun() bool { return y.reported.State != "" }

// reportEnd tells the cluster how the sync has ended. One that failed before it began to work leaves the earlier report in place.
func (y *syncer) reportEnd(ctx context.Context, failed bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace.Period)
	defer cancel()

	hasNews := y.send.State.Sync != nil || len(y.alarms()) > 0 || y.o.ConfirmsCopy
	switch {
	case failed && y.hasRun():
		y.report(ctx, iam.SyncFailed)
	case !failed && (y.hasRun() || hasNews), y.doubts[iam.SyncDoubtsUnreadable] != nil:
		y.reportStop(ctx)
	}
}

// reportStop reports that the sync has stopped. Another run of the same source may have moved the cursor meanwhile.
func (y *syncer) reportStop(ctx context.Context) {
	state := iam.SyncStopped
	if now, err := y.send.Ask(ctx); err == nil && now.Cursor != "" {
		y.heldBack = y.heldBack && now.Cursor == y.send.State.Cursor // or the report would replace the other run's cursor
		y.send.State.Cursor = now.Cursor
		if y.o.UntilIdle && hasRunningSync(y.send.State) && hasRunningSync(now) {
			state = iam.SyncRunning // keeps the alarm armed in case the continuous sync falls silent
		}
	}

	y.report(ctx, state)
}

func hasRunningSync(state api.ImportState) bool {
	return state.Sync != nil && state.Sync.State == iam.SyncRunning
}

// report sends the sync's state to the cluster. A failure does not end the sync, because the cluster raises the alarm
// by itself when reports stop.
func (y *syncer) report(ctx context.Context, state string) {
	y.reported = api.ImportSync{State: state, Doubts: y.alarms()}
	y.reportedAt = time.Now()

	cursor := y.send.State.Cursor
	if cursor == "" || y.heldBack {
		cursor = y.cursor()
	}
	if id, isSingle := strings.CutPrefix(y.tag, singleRun); isSingle { // it reports only at its end
		cursor = strings.Replace(cursor, y.tag, finishedRun+id, 1)
	}

	_, err := y.send.Send(ctx, api.ImportRequest{Cursor: cursor, Sync: &y.reported})

	y.isDisplaced = y.recovers() && errors.Is(err, importer.ErrElsewhere)
	if !y.isDisplaced && err != nil && !errors.Is(ctx.Err(), context.Canceled) {
		y.o.Say("warning: the sync could not report its state to the cluster: " + err.Error())
	}
}

// cursor returns the cursor for the next request. If changes are held back or rows have failed, its phase is polling, so
// that the next run reads all rows instead of resuming from the source's log.
func (y *syncer) cursor() string {
	place := y.kept
	place.tag = y.tag
	if y.heldBack || len(y.failedRows) > 0 || place.phase == "" {
		place.phase = polling
	}
	return place.cursor(y.part)
}
