package follow

import (
	"context"
	"errors"
	"maps"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// copy reads the whole source once, after the slot is created and before streaming begins. The slot retains concurrent changes,
// so none are lost. Rows that were already imported are unchanged and cost little. An interrupted copy resumes after the last
// row that the cluster has.
func (y *syncer) copy(ctx context.Context) error {
	y.status.set(func(s *Status) { s.Phase = copying })
	if err := y.everything(ctx, y.kept.copied); err != nil {
		return err
	}
	y.kept = syncPlace{phase: following, lsn: y.kept.lsn, slot: y.o.Slot, system: y.system}
	y.part = 0
	_, err := y.request(ctx, api.ImportRequest{}, y.o.OnConflict, true)
	return err
}

// everything does a full sync: it deletes the rows that are gone from the source, and then sends all rows after the position.
func (y *syncer) everything(ctx context.Context, from source.Position) error {
	y.read.Disconnect(ctx)       // makes the reader open a fresh snapshot
	defer y.read.Disconnect(ctx) // an open one would block migrations and vacuum at the source

	y.send.ExpectedSuspensions = 0
	y.send.Namesakes = importer.Namesakes{}
	began := time.Now()

	if y.doubts[iam.SyncDoubtsUnreadable] == nil { // that doubt holds back more than any review could
		if err := y.reviewSource(ctx); err != nil {
			return err
		}
	}

	if err := y.gone(ctx); err != nil {
		return err
	}

	batches := make(chan *source.Batch, 2)
	var waits []source.RowKey
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(batches)
		return y.read.Run(groupCtx, from, batches)
	})

	group.Go(func() error {
		for b := range batches {
			if b.Request.Cursor == source.Ended || groupCtx.Err() != nil {
				continue
			}

			if y.kept.phase == copying {
				if at, err := source.ParsePosition(b.Request.Cursor); err == nil && at.Table != "" {
					y.kept.copied = at
				}
			}

			more, err := y.ship(groupCtx, b, api.ConflictSkip, true)
			if err != nil {
				return err
			}

			waits = append(waits, more...)
		}
		return groupCtx.Err()
	})

	if err := group.Wait(); err != nil {
		return err
	}

	y.isFailing = false
	y.status.set(func(*Status) { y.status.compared = began })
	y.seen.forgetOldNotes()
	y.heldBack = len(y.doubts) > 0
	y.nextComparison = time.Now().Add(max(y.o.FullEvery, y.comparisons.restAfter(began)))
	return y.read.WithRetries(ctx, func(conn *pgx.Conn) error {
		if err := y.settle(ctx, conn, waits); err != nil {
			return err
		}
		return y.deleteHeld(ctx, conn)
	})
}

// deleteHeld retries deleting groups, roles and scopes that were still in use, now that the referring rows have been sent.
// If the source has reused a name under a new ID, the new row has taken over the cluster's row, which stays.
func (y *syncer) deleteHeld(ctx context.Context, conn *pgx.Conn) error {
	held := y.held
	y.held = nil // report refusals this time
	defer func() { y.held = map[api.ImportDeleted]bool{} }()

	p := &request{y: y}
	if err := p.deleteHeldGroups(ctx, conn, held); err != nil {
		return err
	}

	for _, s := range []*schema.Table{schema.Roles, schema.Scopes} {
		for one := range held {
			if one.Kind != s.Kind {
				continue
			}

			again, err := y.namedAgain(ctx, conn, s, one.ID)
			if err != nil {
				return err
			}
			if again {
				continue
			}
			if err := p.delete(ctx, s, one.ID); err != nil {
				return err
			}
		}
	}
	return p.flush(ctx)
}

// nameInCluster returns the name of a role or scope, or "" if none has that ID.
func (y *syncer) nameInCluster(ctx context.Context, s *schema.Table, id string) (name string, err error) {
	err = y.send.WithRetries(ctx, func(ctx context.Context, c *client.Client) error {
		if s == schema.Roles {
			role, err := c.Role(ctx, id)
			name = role.Name
			return err
		}

		scope, err := c.Scope(ctx, id)
		name = scope.Name
		return err
	})

	var refused *client.Error
	if errors.As(err, &refused) && refused.Status == http.StatusNotFound {
		return "", nil // it has another id here
	}

	if err != nil {
		return "", &clusterError{y.send.Refusal(err)}
	}
	return name, nil
}

// namedAgain tells whether the source has a row with the same name as the cluster's role or scope with this ID.
func (y *syncer) namedAgain(ctx context.Context, conn *pgx.Conn, s *schema.Table, id string) (again bool, err error) {
	name, err := y.nameInCluster(ctx, s, id)
	if err != nil || name == "" {
		return false, err
	}
	t := y.source.Tables[s]
	err = conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+t.SQL()+" WHERE "+t.Column("name")+"::text = $1)", name).Scan(&again)
	return again, err
}

// missingRows returns the IDs of the imported rows that the source no longer has, and the number of imported rows.
func (y *syncer) missingRows(ctx context.Context, s *schema.Table) (missing []string, imported int, err error) {
	if s == schema.Groups {
		err = y.read.WithRetries(ctx, func(conn *pgx.Conn) (err error) {
			missing, imported, err = y.goneGroups(ctx, conn, false)
			return err
		})
		return missing, imported, err
	}

	ids, err := y.send.ImportedIDs(ctx, y.o.Name, s, math.MaxInt)
	if err != nil {
		return nil, 0, &clusterError{err}
	}

	held := y.source.Tables[s].Held()
	if s == schema.APIKeys { // a row that says that its key has ended needs no brake, and is sent with the others
		held = ""
	}

	gone, err := y.read.WithoutRow(ctx, s, ids, held)
	if err != nil {
		return nil, 0, err
	}

	missing, err = y.withoutTakenOver(ctx, s, slices.Sorted(maps.Keys(gone)))
	return missing, len(ids), err
}
