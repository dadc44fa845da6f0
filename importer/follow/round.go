package follow

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/internal/grace"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

const (
	// idleStep is how much log about other tables may accumulate before the cluster advances its position.
	// Until then, the source retains that log needlessly.
	idleStep = 16 << 20
	// flushTimeout is how long the source may take to flush a commit that is already visible, with synchronous_commit=off.
	flushTimeout = time.Second
	// roundPause is the interval between checks for new changes.
	roundPause = 20 * time.Millisecond
)

// follow receives changes and sends them to the cluster until the context ends, or with UntilIdle until none are left.
func (y *syncer) follow(ctx context.Context) error {
	y.status.set(func(s *Status) { s.Phase = following })
	return y.withRetries(ctx, func() error { return y.connected(ctx) })
}

// errIdle ends a sync with UntilIdle when it has caught up.
var errIdle = errors.New("idle")

// connected follows the source until a connection breaks. Changes that the cluster has not stored arrive again after reconnecting.
func (y *syncer) connected(ctx context.Context) error {
	f, err := openStream(ctx, y.source.Database, y.o.Slot, y.o.Publication, y.kept.lsn, y.o.Sessions)
	if err != nil {
		return err
	}
	defer f.close(ctx)

	conn, err := postgres.Dial(ctx, y.source.Config)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()

	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return f.run(groupCtx) })
	group.Go(func() error {
		for {
			if err := y.checkPublicationWhenDue(groupCtx, conn); err != nil {
				return err
			}
			if err := y.reviewTablesWhenDue(groupCtx, conn); err != nil {
				return err
			}

			if y.heldBack && !y.o.UntilIdle && time.Now().After(y.nextComparison) {
				if err := y.everything(groupCtx, source.Position{}); err != nil {
					return err
				}
			}

			if err := y.deleteLeaversWhenDue(groupCtx); err != nil {
				return err
			}
			if err := y.showSignOfLife(groupCtx); err != nil {
				return err
			}
			if err := y.round(groupCtx, f, conn); err != nil {
				return err
			}

			y.isFailing = false
		}
	})

	if err = group.Wait(); errors.Is(err, errIdle) {
		return nil
	}
	return err
}

// round advances the cluster to a later snapshot of the source. The log tells which rows have changed. Their values, roles and
// scopes are read from the snapshot. So between rounds the cluster shows a transactionally consistent state of the source,
// and a name that was freed causes no conflict. Rounds are idempotent.
func (y *syncer) round(ctx context.Context, f *stream, conn *pgx.Conn) error {
	waiting, oldest, received := f.changes.waiting()
	y.status.behind(y.kept.lsn, oldest)

	if waiting == 0 && !y.o.UntilIdle && !y.isFailing {
		if received > y.kept.lsn+idleStep {
			return y.keep(ctx, f, received)
		}
		return wait.Sleep(ctx, roundPause)
	}

	// Catch up before opening the snapshot. That can take long after a pause, and an open snapshot would hold up the source.
	if err := y.reach(ctx, f, conn, 0); err != nil {
		return err
	}
	if _, err := conn.Exec(ctx, postgres.BeginSnapshot); err != nil {
		return err
	}
	defer func() { _, _ = conn.Exec(context.WithoutCancel(ctx), "ROLLBACK") }()

	var text, lsn string
	if err := conn.QueryRow(ctx, "SELECT pg_current_snapshot()::text, pg_current_wal_insert_lsn()::text").Scan(&text, &lsn); err != nil {
		return err
	}

	at, err := pglogrepl.ParseLSN(lsn)
	if err != nil {
		return err
	}

	s, ok := parseSnapshot(text, at)
	if !ok {
		return errors.New("the source database returned an unexpected result for pg_current_snapshot(), which the sync needs for replication. " +
			"To sync without replication, use --method polling")
	}

	if err := y.reach(ctx, f, conn, at); err != nil {
		return err
	}

	now := f.changes.take(s)
	y.worked = time.Now()
	if now.transactions == 0 && !now.everything {
		if y.o.UntilIdle {
			return errors.Join(y.keep(ctx, f, now.upTo), errIdle)
		}
		return wait.Sleep(ctx, roundPause)
	}

	y.status.set(func(s *Status) { s.Transactions += int64(now.transactions) })
	if err := y.copyChanges(ctx, conn, now); err != nil {
		return err
	}
	return y.keep(ctx, f, now.upTo)
}

// copyChanges sends the rows of a round. It compares everything instead if too many rows have changed or are gone.
func (y *syncer) copyChanges(ctx context.Context, conn *pgx.Conn, now taken) error {
	for _, t := range now.truncated {
		y.truncated = append(y.truncated, t)
		next := "run the sync again, and follow its advice"
		if !t.Spec.OfRows() {
			next = "restart the sync, which then removes them from Keystone too"
		}
		y.truncation = fmt.Errorf("the table %s was truncated in the source. If that was a mistake, restore its rows. Otherwise %s", t.Relation.Name, next)
	}

	if !now.everything {
		if err := y.apply(ctx, conn, now.rows); !errors.As(err, new(*MassDeletionError)) {
			return err
		}
	}

	y.o.Say("Reading all of the source again, because too many rows have changed to copy them one by one.")
	if _, err := conn.Exec(ctx, "ROLLBACK"); err != nil {
		return err
	}
	return y.everything(ctx, source.Position{})
}

// reach waits until the log has been received up to an LSN; 0 means its current end. The source sends only flushed log, and may
// never flush the changes of an open transaction. So after flushTimeout, reaching the flushed position is enough.
func (y *syncer) reach(ctx context.Context, f *stream, conn *pgx.Conn, to pglogrepl.LSN) error {
	end := func(which string) (pglogrepl.LSN, error) {
		var text string
		if err := conn.QueryRow(ctx, "SELECT pg_current_wal_"+which+"_lsn()::text").Scan(&text); err != nil {
			return 0, err
		}
		return pglogrepl.ParseLSN(text)
	}

	var err error
	if to == 0 {
		if to, err = end("flush"); err != nil {
			return err
		}
	}

	f.wanted.Store(uint64(to))
	for began, asked := time.Now(), time.Now(); ; {
		if _, _, received := f.changes.waiting(); received >= to {
			return nil
		}

		if time.Since(began) > flushTimeout && time.Since(asked) > flushTimeout/4 {
			asked = time.Now()
			flushed, err := end("flush")
			if err != nil {
				return err
			}
			to = min(to, flushed)
		}

		if err := wait.Sleep(ctx, roundPause/4); err != nil {
			return err
		}
	}
}

// keep stores the position in the cluster, and only then lets the source discard its log up to there, so a crash loses nothing.
func (y *syncer) keep(ctx context.Context, f *stream, lsn pglogrepl.LSN) error {
	if lsn <= y.kept.lsn && y.part == 0 {
		return nil
	}

	y.kept = syncPlace{phase: following, lsn: max(lsn, y.kept.lsn), slot: y.o.Slot, system: y.system}
	y.part = 0
	if _, err := y.request(ctx, api.ImportRequest{}, y.o.OnConflict, true); err != nil {
		return err
	}

	_, oldest, _ := f.changes.waiting()
	y.status.behind(y.kept.lsn, oldest)
	f.kept.Store(uint64(y.kept.lsn))
	y.tell()
	return nil
}

// request sends rows to the cluster. A round may need several requests. Until the last request, the cursor keeps the round's
// starting position, and only its request number changes. The caller handles the notes in the response.
func (y *syncer) request(ctx context.Context, r api.ImportRequest, onConflict string, last bool) (answer api.ImportResponse, err error) {
	if !last {
		y.part++
	}
	if slices.ContainsFunc(r.Deleted, func(d api.ImportDeleted) bool { return d.Kind == schema.Users.Kind }) {
		limited, cancel := context.WithTimeout(ctx, grace.Period) // this may wait for a migration that the reader's snapshot blocks
		y.source.Draft.NoteDeletedUsersAgain(limited)
		cancel()
	}

	r.Cursor = y.cursor()
	y.send.Options.OnConflict = onConflict
	answer, err = y.send.Send(ctx, r)
	for errors.Is(err, importer.ErrElsewhere) && y.overtakesContinuousRun(ctx) {
		answer, err = y.send.Send(ctx, r)
	}

	if err != nil {
		return answer, &clusterError{err}
	}

	y.count(answer, 0)
	y.reportWhenDue(ctx)
	return answer, y.watchBrake(ctx, answer)
}

// clusterError marks a failed request to the cluster, for which retrying the source does not help.
type clusterError struct{ error }

// Unwrap returns the error itself.
func (e *clusterError) Unwrap() error { return e.error }

// note reports a note about a row.
func (y *syncer) note(n api.ImportNote) error {
	if n.Outcome == api.ImportRefused {
		y.noteFailedRow(n)
	}
	if y.o.Note == nil || (!y.o.UntilIdle && y.seen.repeatsNote(n)) {
		return nil
	}
	return y.o.Note(n)
}

// apply updates or deletes the given rows in the cluster to match a snapshot of the source.
func (y *syncer) apply(ctx context.Context, conn *pgx.Conn, rows []source.RowKey) error {
	y.send.ExpectedSuspensions = 0
	y.send.Namesakes = importer.Namesakes{}
	ids := map[*schema.Table][]string{}
	for _, row := range rows {
		ids[row.Spec] = append(ids[row.Spec], row.ID)
	}

	named := len(rows)
	for row := range y.retry { // their names may be free by now
		if !slices.Contains(rows, row) {
			ids[row.Spec] = append(ids[row.Spec], row.ID)
			named++
		}
	}

	gone := map[*schema.Table][]string{}
	for _, shape := range schema.DeleteOrder {
		there, err := y.present(ctx, conn, shape, ids[shape])
		if err != nil {
			return err
		}

		for _, id := range ids[shape] {
			if !there[id] {
				gone[shape] = append(gone[shape], id)
			}
		}

		ids[shape] = slices.DeleteFunc(ids[shape], func(id string) bool { return !there[id] })
	}

	holders, err := y.addHolders(ctx, conn, ids, gone)
	if err != nil {
		return err
	}

	y.read.Names = map[*schema.Table]map[string]string{} // of this snapshot
	if changed := ids[schema.Users]; len(changed) > 0 {
		if err := y.doubtRestrictions(y.source.Draft.ReviewUsers(ctx, conn, changed)); err != nil {
			return err
		}
	}

	if err := y.sortGroups(ctx, conn, ids); err != nil {
		return err
	}

	if err := y.admitKeys(ctx, gone); err != nil {
		return err
	}
	if err := y.pauseKeys(ctx, conn, gone); err != nil {
		return err
	}

	p := &request{y: y, single: named+holders <= y.o.Batch}
	if err := p.deleteAll(ctx, gone); err != nil {
		return err
	}

	for _, shape := range schema.SendOrder {
		for chunk := range slices.Chunk(ids[shape], y.o.Batch) {
			found, err := y.read.RowsOf(ctx, conn, y.source.Tables[shape], chunk)
			if err != nil {
				return err
			}

			for _, row := range found {
				if err := p.add(ctx, row); err != nil {
					return err
				}
			}
		}
	}

	if err := p.end(ctx, conn); err != nil {
		return err
	}
	return y.deleteHeld(ctx)
}

// sortGroups puts the changed groups of a round into the order for sending.
func (y *syncer) sortGroups(ctx context.Context, conn *pgx.Conn, changed map[*schema.Table][]string) (err error) {
	if len(changed[schema.Groups]) == 0 {
		return nil
	}

	t := y.source.Tables[schema.Groups]
	sql := "SELECT " + t.Column("id") + "::text AS key FROM " + t.SQL() + " WHERE " + t.Among("id") +
		" ORDER BY " + t.Order()
	rows, _ := conn.Query(ctx, sql, changed[schema.Groups]) // CollectRows returns its error
	changed[schema.Groups], err = pgx.CollectRows(rows, pgx.RowTo[string])
	return err
}

// present tells which of the IDs exist in the source.
func (y *syncer) present(ctx context.Context, conn *pgx.Conn, s *schema.Table, ids []string) (map[string]bool, error) {
	t := y.source.Tables[s]
	if t == nil {
		return map[string]bool{}, nil
	}
	return y.matching(ctx, conn, t, ids, t.Held())
}

// matching tells which of the IDs have a row that meets a condition, such as Table.Held.
func (y *syncer) matching(ctx context.Context, conn *pgx.Conn, t *source.Table, ids []string, condition string) (map[string]bool, error) {
	there := map[string]bool{}
	for chunk := range slices.Chunk(ids, 10*y.o.Batch) {
		rows, err := conn.Query(ctx, "SELECT "+t.Column("id")+" FROM "+t.SQL()+" WHERE "+t.Among("id")+condition, pgx.QueryResultFormats{pgx.TextFormatCode}, chunk)
		if err != nil {
			return nil, err
		}

		for rows.Next() {
			there[string(rows.RawValues()[0])] = true
		}

		rows.Close()
		if err := rows.Err(); err != nil {
			return nil, err
		}
	}
	return there, nil
}
