package follow

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file is for a sync that starts after the application has changed its tables. For a running one, see migration.go.

// Open is [OpenAgain] for a sync. If the database no longer fits the mapping of the last run, it keeps disabling accounts by the rules
// that still work, until the mapping fits again or the context ends. With UntilIdle, it does so once and fails.
func Open(ctx context.Context, url string, m mapping.Mapping, o Options) (*importer.Source, error) {
	source, cause := importer.OpenAgain(ctx, url, m)
	if cause == nil {
		return source, nil
	}

	left, err := importer.OpenRemainder(ctx, url, m)
	if err != nil {
		return nil, cause
	}
	if o.Name = nameOfLastRun(ctx, left, o.Options); o.Name == "" {
		return nil, cause
	}

	y := newSyncer(left, o)
	if y.resume(ctx) != nil {
		return nil, cause
	}

	y.o.Slot = cmp.Or(y.kept.slot, y.o.Slot) // the slot of a moved database is not named after the import
	y.beginUnreadable(ctx, cause)
	defer y.reportEnd(ctx, false)

	for began := time.Now(); ; began = time.Now() {
		if left, err = importer.OpenRemainder(ctx, url, m); err == nil {
			left.SetName(o.Name)
			y.source = left
			err = y.revokeByWhatIsLeft(ctx)
		}

		y.warnOfBlindness(ctx, err)
		if o.UntilIdle {
			return nil, cause
		}
		if source, err = importer.OpenAgain(ctx, url, m); err == nil {
			y.setDoubt(iam.SyncDoubtsUnreadable, nil)
			return source, nil
		}

		err = y.rest(ctx, max(o.Every, y.polls.restAfter(began)))
		if errors.Is(err, importer.ErrElsewhere) {
			err = y.awaitTurn(ctx)
			y.seen = newSeen()
		}
		if err != nil && (ctx.Err() != nil || y.endsFor(err)) {
			return nil, err
		}
	}
}

// OpenForDrop is [OpenAgain] for [Drop], which needs only the IDs of the users.
func OpenForDrop(ctx context.Context, url string, m mapping.Mapping) (*importer.Source, error) {
	source, cause := importer.OpenAgain(ctx, url, m)
	if cause != nil {
		if left, err := importer.OpenRemainder(ctx, url, m); err == nil && left.Tables[schema.Users] != nil {
			return left, nil
		}
	}
	return source, cause
}

// nameOfLastRun returns the import that has last run with this database and mapping, or "" if there is not exactly one.
func nameOfLastRun(ctx context.Context, s *importer.Source, o importer.Options) string {
	send := &importer.Sender{Options: importer.Options{Nodes: o.Nodes, Say: func(string) {}}, Waits: importer.FirstResponseWait}
	var all api.Imports
	err := send.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
		all, err = c.Imports(ctx)
		return err
	})

	same := slices.DeleteFunc(all.Imports, func(i api.ImportState) bool {
		return !s.Draft.HasWorkedFor(i.Restrictions) || i.Source != cmp.Or(o.Name, i.Source)
	})
	if err != nil || len(same) != 1 {
		return ""
	}
	return same[0].Source
}
