package follow

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// MassDeletionError says that a sync has refused to delete an unusual share of a table's rows.
type MassDeletionError struct {
	Table    string // in the documented schema
	Gone     int    // rows that the source no longer has
	Imported int    // rows that were imported from the table
}

// Error implements error.
func (e *MassDeletionError) Error() string {
	return fmt.Sprintf("%d of the %d rows imported from %s are gone from the source. Losing so many rows looks like a mistake, so Keystone deleted nothing. "+
		"Check that this is the right database. If the deletion was intended, allow it with --most-deleted %[1]d",
		e.Gone, e.Imported, e.Table)
}

// gone deletes the rows that the source no longer has, unless they are too many or their table is empty. For users and
// clients, see sortGoneUsers and sortGoneClients.
func (y *syncer) gone(ctx context.Context) error {
	deleted := map[*schema.Table][]string{}
	var suspended, delayed, disabled []string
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
		deleted[s] = slices.Concat(l.deleted, l.due)
		delayed = append(delayed, l.delayed...)
		disabled = append(disabled, l.disabled...)
		suspended = slices.Concat(suspended, l.suspended, l.stillSuspended)
	}

	if empty == nil && y.doubts[iam.SyncDoubtsUnreadable] == nil {
		y.truncated = nil
		y.hadEmptyTable = false
	}

	y.hadEmptyTable = y.hadEmptyTable || empty != nil
	y.source.MayLackUsers = false
	y.refusedDeletion = refused
	y.deletionsWait = tooMany != nil
	y.setDoubt(iam.SyncDoubtsEmptyTable, empty)
	y.setDoubt(iam.SyncDoubtsDeletion, tooMany)

	if err := y.suspendMissing(ctx, suspended, false); err != nil {
		return err
	}
	if err := y.delayDeletions(ctx, delayed); err != nil {
		return err
	}
	if err := y.suspendMissingClients(ctx, disabled); err != nil {
		return err
	}

	for _, s := range schema.DeleteOrder {
		if deleted[s], err = y.postponeDeletions(ctx, s, deleted[s]); err != nil {
			return err
		}
	}

	p := &request{y: y}
	if err := p.deleteAdmitted(ctx, deleted); err != nil {
		return err
	}
	return p.flush(ctx)
}

// loss lists the rows that one table has lost, and the reasons to suspect a mistake.
type loss struct {
	deleted, suspended []string
	delayed            []string // users to suspend now, and to delete later
	disabled           []string // clients to disable now, and to delete later
	due                []string // users or clients whose delay is over
	counted            int      // users or clients that counted toward the limit when their delay began
	stillSuspended     []string // the cluster may not know yet that their rows are gone
	waiting            int      // users whom a mass deletion has suspended, or clients that count toward the limit
	tooMany, empty     error
}

func (y *syncer) lossOf(ctx context.Context, s *schema.Table) (l loss, err error) {
	missing, imported, err := y.missingRows(ctx, s)
	if err != nil {
		return l, err
	}

	switch s {
	case schema.Users:
		l, err = y.sortGoneUsers(ctx, missing, imported)
	case schema.Clients:
		l, err = y.sortGoneClients(ctx, missing)
	default:
		l.deleted = missing
	}
	if err != nil {
		return l, err
	}

	gone := len(missing) - l.counted
	imported -= l.counted
	isAllowed := y.allowsLoss(s, gone)
	if y.admitDeletions(s, len(l.deleted)+len(l.delayed)+len(l.suspended)+l.waiting, imported) != nil {
		l.tooMany = &MassDeletionError{Table: s.Name, Gone: gone, Imported: imported}
		if s == schema.APIKeys { // holdBack lets their revocations pass
			l.deleted = nil
		}
	}

	deletesUnasked := !isAllowed && (y.wasEmptied(s) || (s == schema.Users && !y.o.DeleteMissing && !y.source.Exported))
	if l.tooMany == nil && !deletesUnasked {
		return l, nil
	}

	t := y.source.Tables[s]
	isEmpty, err := y.read.IsEmpty(ctx, t)
	if isEmpty {
		l.empty = fmt.Errorf("the table %s is empty. Restore its rows, or allow their deletion with --most-deleted %d", t.Relation.Name, gone)
		if s != schema.Users && l.tooMany == nil { // it was truncated, which fails every run with UntilIdle
			y.truncation = cmp.Or(y.truncation, l.empty)
		}
	}
	return l, err
}

// allowsLoss tells whether the operator has allowed that so many rows of a table are gone.
func (y *syncer) allowsLoss(s *schema.Table, gone int) bool {
	return max(y.o.MaxDeleted, y.o.Confirmed[s.Name]) >= gone
}

// wasEmptied tells whether the table may have been empty at the last comparison, or since.
func (y *syncer) wasEmptied(s *schema.Table) bool {
	return s != schema.Tokens && (y.hadEmptyTable || slices.ContainsFunc(y.truncated, func(t *source.Table) bool { return t.Spec == s }))
}

// reviewTruncated returns a doubt while a truncated table such as user_roles is empty. For the other tables, see lossOf.
func (y *syncer) reviewTruncated(ctx context.Context) (doubt, err error) {
	for _, t := range y.truncated {
		if t.Spec.OfRows() || y.source.Tables[t.Spec] == nil {
			continue
		}
		if isEmpty, err := y.read.IsEmpty(ctx, t); err != nil || isEmpty {
			return y.truncation, err
		}
	}
	return nil, nil
}

// admitDeletions refuses to delete so many rows that it looks like a mistake: a DELETE without WHERE, a narrower view, or the URL
// of another database.
func (y *syncer) admitDeletions(s *schema.Table, gone, imported int) error {
	most := y.o.MaxDeleted
	if most == 0 {
		most = iam.MostVanished(imported)
	}

	if gone > most && s != schema.Tokens { // tokens end all the time, and their holders sign in again
		if gone > y.o.Confirmed[s.Name] {
			return &MassDeletionError{Table: s.Name, Gone: gone, Imported: imported}
		}
		delete(y.o.Confirmed, s.Name)
	}

	y.imported[s] = max(0, imported-gone)
	return nil
}

// admitDeletedKeys is admitDeletions for keys of the source, some of which the cluster may never have had. It counts
// the cluster's rows only if the deletions would be refused by the previous count.
func (y *syncer) admitDeletedKeys(ctx context.Context, s *schema.Table, keys []string) error {
	if y.refusedDeletion != nil { // holdBack deletes nothing
		return nil
	}
	if y.admitDeletions(s, len(keys), y.imported[s]) == nil {
		return nil
	}

	deleted := make(map[string]bool, len(keys))
	for _, key := range keys {
		deleted[y.source.Tables[s].ClusterID(key)] = true
	}

	ids, err := y.send.ImportedIDs(ctx, y.o.Name, s, math.MaxInt)
	if err != nil {
		return &clusterError{err}
	}

	gone := 0
	for _, id := range ids {
		if deleted[id] {
			gone++
		}
	}
	return y.admitDeletions(s, gone, len(ids))
}

// admitKeys refuses to delete the rows with these keys at the source if there are too many of any table.
func (y *syncer) admitKeys(ctx context.Context, gone map[*schema.Table][]string) error {
	for _, s := range schema.DeleteOrder {
		if err := y.admitDeletedKeys(ctx, s, gone[s]); err != nil {
			return err
		}
	}
	return nil
}

// deleteKeys deletes the rows with these keys at the source, or none if there are too many of any table.
func (p *request) deleteKeys(ctx context.Context, gone map[*schema.Table][]string) error {
	if err := p.y.admitKeys(ctx, gone); err != nil {
		return err
	}
	return p.deleteAdmitted(ctx, gone)
}

// deleteOrSuspendKeys is deleteKeys for keys whose rows may be gone, and not only marked as deleted.
func (p *request) deleteOrSuspendKeys(ctx context.Context, conn *pgx.Conn, gone map[*schema.Table][]string) error {
	if err := p.y.admitKeys(ctx, gone); err != nil {
		return err
	}
	if err := p.y.suspendLeavers(ctx, conn, gone); err != nil {
		return err
	}
	return p.deleteAdmitted(ctx, gone)
}

func (p *request) deleteAdmitted(ctx context.Context, gone map[*schema.Table][]string) error {
	for _, s := range schema.DeleteOrder {
		for _, id := range gone[s] {
			if err := p.delete(ctx, s, id); err != nil {
				return err
			}
		}
	}
	return nil
}
