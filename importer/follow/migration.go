package follow

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file keeps a sync running when the application changes its tables. The plan stays as it is, because a new one could miss a
// renamed restriction.

func (y *syncer) runThroughMigrations(ctx context.Context) error {
	hasWorked := y.source.Draft.HasWorkedFor(y.send.State.Restrictions)
	for {
		err := y.doubts[iam.SyncDoubtsUnreadable] // from before the sync started over
		if err == nil {
			err = y.run(ctx)
		}

		switch {
		case err != nil && y.source.PlanAgain(ctx, y.o.Name):
			y.o.Say("Reading the whole source database again, because a table was created or dropped. " +
				"This can happen when the database is also the target of \"keystone export\".")
		case errors.As(err, new(source.UnreadableError)) && (y.hasRun() || hasWorked):
			if err := y.revokeUntilReadable(ctx, err); err != nil {
				return err
			}
		default:
			return err
		}

		y.kept = syncPlace{} // all of the source is read again
		clear(y.retry)
	}
}

// checkPublicationWhenDue notices a table that was renamed or replaced, whose changes would silently stop arriving.
func (y *syncer) checkPublicationWhenDue(ctx context.Context, conn *pgx.Conn) error {
	if time.Since(y.publicationChecked) < max(y.o.Every, guardEvery) {
		return nil
	}

	y.publicationChecked = time.Now()
	missing, _, err := unpublished(ctx, conn, y.o.Publication, y.source.Followed(y.o.Sessions))
	if len(missing) > 0 {
		return source.UnreadableError{Err: fmt.Errorf("the publication %s no longer has %s", y.o.Publication, strings.Join(missing, ", "))}
	}
	return err
}

func (y *syncer) beginUnreadable(ctx context.Context, cause error) {
	y.setDoubt(iam.SyncDoubtsUnreadable, cause)
	if !y.o.UntilIdle {
		y.withdraw(ctx, y.o.Method != Polling)
	}
	y.status.beginPolling(following)
	y.seen = newSeen()
}

func (y *syncer) warnOfBlindness(ctx context.Context, err error) {
	if y.recovers() && errors.Is(err, importer.ErrElsewhere) {
		y.isDisplaced = true
	} else if err != nil && ctx.Err() == nil {
		y.warnOnce(err.Error(), "the sync can't tell who is disabled: "+err.Error())
	}
}

// revokeUntilReadable polls for blocked accounts, until a comparison of all rows works again.
func (y *syncer) revokeUntilReadable(ctx context.Context, cause error) error {
	y.beginUnreadable(ctx, cause)
	if y.o.UntilIdle {
		y.warnOfBlindness(ctx, y.revokeByWhatIsLeft(ctx))
		return cause
	}

	for errors.As(cause, new(source.UnreadableError)) {
		began := time.Now()
		if cause = y.everything(ctx, source.Position{}); errors.As(cause, new(source.UnreadableError)) {
			y.warnOfBlindness(ctx, y.revokeByWhatIsLeft(ctx))
		}
		if err := y.rest(ctx, max(y.o.Every, y.polls.restAfter(began))); err != nil {
			return err
		}
	}

	y.seen = nil
	if cause == nil {
		y.setDoubt(iam.SyncDoubtsUnreadable, nil)
	}
	return cause
}

// revokeByWhatIsLeft compares the users, clients and API keys, without the tables that are linked to them.
func (y *syncer) revokeByWhatIsLeft(ctx context.Context) error {
	planned := y.source
	conn, err := postgres.Dial(ctx, planned.Config)
	if err != nil {
		return planned.Explain(ctx, err)
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()

	left, unread := planned.WhatIsLeft(ctx, conn)
	y.source, y.read.Source = &importer.Source{Database: left, Draft: planned.Draft}, left
	defer func() { y.source, y.read.Source = planned, planned.Database }()

	return errors.Join(unread, y.everything(ctx, source.Position{}))
}
