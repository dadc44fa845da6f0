package follow

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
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

// allowsLoss tells whether the operator has allowed that so many rows of a table are gone.
func (y *syncer) allowsLoss(s *schema.Table, gone int) bool {
	return max(y.o.MaxDeleted, y.o.Confirmed[s.Name]) >= gone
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

// admitKeys refuses the changes of a round or a poll if too many rows of a table may be gone. A comparison then decides.
// It counts the cluster's rows only if the previous count is too low.
func (y *syncer) admitKeys(ctx context.Context, gone map[*schema.Table][]string) error {
	for _, s := range schema.DeleteOrder {
		if y.refusedDeletion != nil || y.admitDeletions(s, len(gone[s]), y.imported[s]) == nil { // or holdBack deletes nothing
			continue
		}

		ids, err := y.send.ImportedIDs(ctx, y.o.Name, s, math.MaxInt)
		if err != nil {
			return &clusterError{err}
		}
		if err := y.admitDeletions(s, len(gone[s]), len(ids)); err != nil {
			return err
		}
	}
	return nil
}

// deleteAll deletes the rows with these keys at the source, or with these IDs in the cluster.
func (p *request) deleteAll(ctx context.Context, gone map[*schema.Table][]string) error {
	for _, s := range schema.DeleteOrder {
		for _, id := range gone[s] {
			if err := p.delete(ctx, s, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// holdDeletions takes the deletions of scopes, roles and groups out of a request, for deleteHeld.
func (y *syncer) holdDeletions(r *api.ImportRequest) {
	r.Deleted = slices.DeleteFunc(r.Deleted, func(d api.ImportDeleted) bool {
		isOfKind := func(s *schema.Table) bool { return s.Kind == d.Kind }
		waits := y.held != nil && slices.ContainsFunc(schema.Named, isOfKind)
		if waits {
			y.held[d.Kind] = append(y.held[d.Kind], d.ID)
		}
		return waits
	})
}

// deleteHeld deletes scopes, roles and groups after the other rows have been sent. By then no row names them any more,
// and one that the source has created again under a new ID has continued under that ID.
func (y *syncer) deleteHeld(ctx context.Context) error {
	gone := map[*schema.Table][]string{}
	for _, s := range schema.Named {
		gone[s] = naming.Distinct(y.held[s.Kind])
	}

	y.held = nil
	defer func() { y.held = map[string][]string{} }()

	p := &request{y: y}
	if err := p.deleteAll(ctx, gone); err != nil {
		return err
	}
	return p.flush(ctx)
}
