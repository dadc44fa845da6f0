package follow

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Any run of a sync may fall between the two steps of a reload, and a deleted row would return without what it has got
// in Keystone. So what is merely missing is paused. Only a clear signal deletes: a row that is marked as deleted, a
// name that another row needs, Options.DeleteMissing, or a user who has long been gone from a plain table.

// loss lists the rows that one table has lost, and the reasons to suspect a mistake.
type loss struct {
	paused, deleted []string
	news            int // how many of them count toward the limit
	tooMany, empty  error
}

// gone pauses or deletes the rows that the source no longer has. The rows of an empty table stay as they are.
func (y *syncer) gone(ctx context.Context) error {
	paused, deleted := map[*schema.Table][]string{}, map[*schema.Table][]string{}
	var tooMany, refused error
	empty, err := y.reviewTruncated(ctx)
	if err != nil {
		return err
	}

	for _, s := range schema.DeleteOrder {
		if y.source.Tables[s] == nil || (s == schema.Tokens && !y.o.Sessions) {
			continue // nothing of that kind is followed
		}

		l, err := y.lossOf(ctx, s)
		if err != nil {
			return err
		}

		refused = cmp.Or(refused, l.tooMany)
		if l.empty != nil {
			empty = l.empty
			continue
		}

		tooMany = cmp.Or(tooMany, l.tooMany)
		paused[s], deleted[s] = l.paused, l.deleted
	}

	if empty == nil && y.doubts[iam.SyncDoubtsUnreadable] == nil {
		y.truncated = nil
	}

	y.refusedDeletion = refused
	y.deletionsWait = refused != nil
	y.setDoubt(iam.SyncDoubtsEmptyTable, empty)
	y.setDoubt(iam.SyncDoubtsDeletion, tooMany)

	for _, s := range schema.DeleteOrder {
		if err := y.pause(ctx, s, paused[s]); err != nil {
			return err
		}
	}

	p := &request{y: y}
	if err := p.deleteAll(ctx, deleted); err != nil {
		return err
	}
	return p.flush(ctx)
}

// absent is importer.Sender.FindAbsent with errors that tell the cluster from the source.
func (y *syncer) absent(ctx context.Context, s *schema.Table) (a importer.Absent, err error) {
	if a.ImportedRows, err = y.send.ImportedRows(ctx, y.o.Name, s, math.MaxInt); err != nil {
		return a, &clusterError{err}
	}

	a.Missing, a.Marked, err = y.read.Absent(ctx, s, a.IDs)
	return a, err
}

func (y *syncer) lossOf(ctx context.Context, s *schema.Table) (l loss, err error) {
	a, err := y.absent(ctx, s)
	if err != nil {
		return l, err
	}

	switch s {
	case schema.Tokens:
		l.deleted = slices.Concat(a.Missing, a.Marked)
	case schema.APIKeys: // they have no brake, and don't wait for the end of the comparison
		l.deleted, a.Marked = a.Marked, nil
		l.paused = a.ToPause()
		y.keyMarks, err = y.read.KeyMarks(ctx)
		y.nextKeyPoll = time.Now().Add(y.o.Every)
		return l, err
	case schema.Users:
		l, err = y.sortUsers(ctx, a)
	default:
		l = y.sortOthers(s, a)
	}
	if err != nil {
		return l, err
	}

	imported := len(a.IDs) - (len(a.Missing) + len(a.Marked) - l.news)
	isAllowed := y.allowsLoss(s, l.news)
	tooMany := y.admitDeletions(s, l.news, imported)

	// The holders of a paused role lose it through their own rows, so no limit could protect them.
	deletesFew := len(l.deleted) <= cmp.Or(y.o.MaxDeleted, iam.MostVanished(imported))
	if !deletesFew || !slices.Contains(schema.Named, s) {
		l.tooMany = tooMany
	}

	if tooMany == nil && (isAllowed || s != schema.Users) {
		return l, nil
	}

	t := y.source.Tables[s]
	isEmpty, err := y.read.IsEmpty(ctx, t)
	if isEmpty {
		l.tooMany = tooMany
		l.empty = fmt.Errorf("the table %s is empty. Restore its rows, or allow their loss with --most-deleted %d",
			t.Relation.Name, l.news)
	}
	return l, err
}

// sortOthers is for clients, scopes, roles and groups.
func (y *syncer) sortOthers(s *schema.Table, a importer.Absent) loss {
	l := loss{deleted: a.Marked}
	wasPaused := a.WasPaused()
	for _, id := range a.Missing {
		if y.o.DeleteMissing {
			l.deleted = append(l.deleted, id)
		} else if !wasPaused[id] || (s == schema.Clients && y.deletionsWait) { // until the loss is allowed
			l.news++
		}
	}

	l.news += len(l.deleted)
	l.paused = a.ToPause()
	return l
}

func (y *syncer) sortUsers(ctx context.Context, a importer.Absent) (l loss, err error) {
	slices.Sort(a.AwaitingDeletion)
	var unsettled []string
	for i, id := range slices.Concat(a.Marked, a.Missing) {
		// These have passed the limit before. The cluster deletes them if another row takes their username.
		_, isAwaited := slices.BinarySearch(a.AwaitingDeletion, id)

		switch isMarked := i < len(a.Marked); {
		case isMarked || y.o.DeleteMissing || y.isOverdue(a.ImportedRows, id):
			l.deleted = append(l.deleted, id)
			if !isAwaited {
				l.news++
			}
		case isAwaited:
			l.paused = append(l.paused, id)
		default:
			unsettled = append(unsettled, id)
		}
	}

	users, err := y.send.DescribeMissing(ctx, unsettled)
	if err != nil {
		return l, &clusterError{err}
	}
	if len(users) == 0 {
		return l, nil
	}

	isPlain := y.readsPlainTable()
	if !isPlain {
		y.warnOnce("missing users", "Keystone keeps the data of some users whose rows are missing in the source. "+
			"To delete these users, add --delete-missing.")
	}

	wasPaused := a.WasPaused()
	reused, err := importer.ReusedNames(ctx, y.read, users)
	for _, u := range users {
		if reused[u.Username] {
			l.deleted = append(l.deleted, u.ID)
		} else {
			l.paused = append(l.paused, u.ID)
		}

		losesAccess := u.IsActive && !wasPaused[u.ID]
		beginsToWait := isPlain && (y.deletionsWait || !wasPaused[u.ID]) // a mass deletion lasts until it is allowed
		if reused[u.Username] || losesAccess || beginsToWait {
			l.news++
		}
	}
	return l, err
}

// readsPlainTable tells whether a missing row suggests that its user was deleted. A row can leave a view or a query for
// long, and an unconfirmed copy may be incomplete.
func (y *syncer) readsPlainTable() bool {
	return y.source.Tables[schema.Users].Relation.IsTable && !y.o.UnconfirmedCopy
}

func (y *syncer) isOverdue(known api.ImportedRows, user string) bool {
	seconds, waits := known.WaitedSeconds[user]
	return waits && y.readsPlainTable() && time.Duration(seconds)*time.Second >= y.o.DeleteAfter
}

// pause takes IDs of the cluster. It can be undone, so the cluster's brake does not judge it.
func (y *syncer) pause(ctx context.Context, s *schema.Table, all []string) error {
	for ids := range slices.Chunk(all, y.o.Batch) {
		r := importer.PauseRequest(s, ids)
		if s == schema.Users {
			r = api.ImportRequest{BlockedUsers: ids, RowsMissing: true, SuspendDisabled: true}
			r.MostSuspended = math.MaxInt32
			r.DeletesLater = y.readsPlainTable() && len(y.doubts) == 0
		}

		if _, err := y.ship(ctx, &source.Batch{Request: r}, api.ConflictSkip, false); err != nil {
			return err
		}
	}
	return nil
}

// pauseAbsent pauses scopes, roles or groups between two comparisons.
func (y *syncer) pauseAbsent(ctx context.Context, s *schema.Table) error {
	a, err := y.absent(ctx, s)
	if err != nil {
		return err
	}
	return y.pause(ctx, s, a.ToPause())
}
