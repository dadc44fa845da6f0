package importer

import (
	"context"
	"fmt"

	"github.com/keystone-auth/keystone/internal/iam"
)

// MassDeletionError says that a sync has stopped before deleting an unusual share of a table's rows.
type MassDeletionError struct {
	Table    string // in the documented schema
	Gone     int    // rows that the source has no more
	Imported int    // rows that came from it
}

// Error implements error.
func (e *MassDeletionError) Error() string {
	return fmt.Sprintf("%d of the %d rows imported from %s are gone from the source. Losing so many rows looks like a mistake, so Keystone deleted nothing. "+
		"Check that this is the right database. If the deletion was intended, allow it with --most-deleted %[1]d",
		e.Gone, e.Imported, e.Table)
}

// admitDeletions refuses to delete so many rows that it looks like a mistake: a DELETE without WHERE, a narrower view, or the URL
// of another database.
func (y *syncer) admitDeletions(s *tableSpec, gone, imported int) error {
	most := y.o.MaxDeleted
	if most == 0 {
		most = iam.MostVanished(imported)
	}
	if gone > most && s != tokensShape { // tokens end all the time, and their holders sign in again
		if gone > y.o.Confirmed[s.name] {
			return &MassDeletionError{Table: s.name, Gone: gone, Imported: imported}
		}
		delete(y.o.Confirmed, s.name)
	}
	y.imported[s] = max(0, imported-gone)
	return nil
}

// admitDeletedKeys is admitDeletions for keys of the source, some of which the cluster may never have had. It counts the cluster's
// rows only if the last count leaves a doubt.
func (y *syncer) admitDeletedKeys(ctx context.Context, s *tableSpec, keys []string) error {
	if y.admitDeletions(s, len(keys), y.imported[s]) == nil {
		return nil
	}
	deleted := make(map[string]bool, len(keys))
	for _, key := range keys {
		deleted[y.source.tables[s].clusterID(key)] = true
	}
	var gone, imported int
	for after := ""; ; {
		page, err := y.brought(ctx, s.kind, after)
		if err != nil {
			return err
		}
		imported += len(page.IDs)
		for _, id := range page.IDs {
			if deleted[id] {
				gone++
			}
		}
		if after = page.Next; after == "" {
			return y.admitDeletions(s, gone, imported)
		}
	}
}

// deleteKeys deletes the rows with these keys at the source, or none if there are too many of any table.
func (p *request) deleteKeys(ctx context.Context, gone map[*tableSpec][]string) error {
	for _, s := range deleteOrder {
		if err := p.y.admitDeletedKeys(ctx, s, gone[s]); err != nil {
			return err
		}
	}
	return p.deleteAdmitted(ctx, gone)
}

func (p *request) deleteAdmitted(ctx context.Context, gone map[*tableSpec][]string) error {
	for _, s := range deleteOrder {
		for _, id := range gone[s] {
			if err := p.delete(ctx, s, id); err != nil {
				return err
			}
		}
	}
	return nil
}
