package follow

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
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

// everything does a full sync: it handles the rows that are gone from the source, and then sends all rows after the position.
func (y *syncer) everything(ctx context.Context, from source.Position) error {
	y.read.Disconnect(ctx)       // makes the reader open a fresh snapshot
	defer y.read.Disconnect(ctx) // an open one would block migrations and vacuum at the source

	clear(y.held) // of a round that has failed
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

			if err := y.stopLostKeysWhenDue(groupCtx, &b.Request); err != nil {
				return err
			}

			more, err := y.ship(groupCtx, b, api.ConflictSkip, true)
			if err != nil {
				return err
			}

			waits = append(waits, more...)
			y.tell()
		}
		return groupCtx.Err()
	})

	if err := group.Wait(); err != nil {
		return err
	}

	y.isFailing = false
	y.heldBack = len(y.doubts) > 0
	y.status.set(func(*Status) {
		y.status.compared = began
		if !y.heldBack {
			y.status.complete = began
		}
	})

	y.seen.forgetOldNotes()
	y.nextComparison = time.Now().Add(max(y.o.FullEvery, y.comparisons.restAfter(began)))
	if err := y.read.WithRetries(ctx, func(conn *pgx.Conn) error { return y.settle(ctx, conn, waits) }); err != nil {
		return err
	}
	return y.deleteHeld(ctx)
}
