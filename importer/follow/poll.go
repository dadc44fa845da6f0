package follow

import (
	"context"
	"encoding/json"
	"errors"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// seen holds a digest of each row that was sent, so that polling sends only changed rows. It is nil with logical replication.
type seen struct {
	seed maphash.Seed
	rows map[source.RowID]uint64
	sent int // rows sent in the current poll

	notes, earlierNotes map[uint64]bool // digests of the notes since the last comparison, and of those before it

	refused   map[source.RowID]uint64 // digests of the rows that the cluster has refused since retriedAt
	resting   map[source.RowID]uint64 // refused rows that the current comparison does not send again
	retriedAt time.Time
}

func newSeen() *seen {
	return &seen{
		seed:    maphash.MakeSeed(),
		rows:    map[source.RowID]uint64{},
		notes:   map[uint64]bool{},
		refused: map[source.RowID]uint64{},
	}
}

// retryRefused causes the refused rows to be sent again, because the conflict may be gone.
func (s *seen) retryRefused() {
	if s != nil {
		clear(s.refused)
		s.resting = nil
		s.retriedAt = time.Now()
	}
}

// withdraw moves the digest of a refused row from news to s.refused.
func (s *seen) withdraw(news map[source.RowID]uint64, key source.RowID) {
	if digest, wasSent := news[key]; wasSent {
		s.refused[key] = digest
		delete(news, key)
	}
}

// repeatsNote keeps each comparison from adding the same notes to the report.
func (s *seen) repeatsNote(n api.ImportNote) bool {
	if s == nil {
		return false
	}
	digest := maphash.Comparable(s.seed, n)
	repeats := s.notes[digest] || s.earlierNotes[digest]
	s.notes[digest] = true
	return repeats
}

func (s *seen) forgetOldNotes() {
	if s != nil {
		s.earlierNotes = s.notes
		s.notes = map[uint64]bool{}
	}
}

// deletedDigest is the digest of a deleted row.
const deletedDigest = 1

// staleDigest matches no row, so the row is sent again.
const staleDigest = deletedDigest + 1

// sift removes unchanged rows from a request, and returns the digests to record once it succeeds.
func (s *seen) sift(r *api.ImportRequest) map[source.RowID]uint64 {
	if s == nil {
		return nil
	}

	news := map[source.RowID]uint64{}
	for _, shape := range schema.SendOrder {
		source.KeepRows(r, shape, func(id string, row any) bool { return s.isNew(news, source.RowID{Kind: shape.Kind, ID: id}, row) })
	}

	r.Deleted = slices.DeleteFunc(r.Deleted, func(d api.ImportDeleted) bool {
		key := source.RowID{Kind: d.Kind, ID: d.ID}
		if s.resting[key] == deletedDigest {
			return true
		}

		was, known := s.rows[key]
		news[key] = deletedDigest
		return known && was == deletedDigest
	})

	r.Paused = slices.DeleteFunc(r.Paused, func(d api.ImportDeleted) bool {
		return !s.isNew(news, source.RowID{Kind: d.Kind, ID: d.ID}, "paused")
	})

	s.siftRefusedUsers(r, news)
	r.BlockedClients = slices.DeleteFunc(r.BlockedClients, func(id string) bool {
		return !s.isNew(news, source.RowID{Kind: schema.Clients.Kind, ID: id}, []any{"blocked", r.DeletesLater})
	})

	if source.RowsIn(r) == 0 {
		r.Cursor = ""
	}

	s.sent += source.RowsIn(r)
	return news
}

// siftRefusedUsers keeps or removes both entries of a user who is refused and blocked.
func (s *seen) siftRefusedUsers(r *api.ImportRequest, news map[source.RowID]uint64) {
	isNew := map[string]bool{}
	r.RefusedUsers = slices.DeleteFunc(r.RefusedUsers, func(u api.ImportUser) bool {
		isNew[u.ID] = s.isNew(news, source.RowID{Kind: schema.Users.Kind, ID: u.ID}, &u)
		return !isNew[u.ID]
	})

	r.BlockedUsers = slices.DeleteFunc(r.BlockedUsers, func(id string) bool {
		if stays, hasRow := isNew[id]; hasRow {
			return !stays
		}
		return !s.isNew(news, source.RowID{Kind: schema.Users.Kind, ID: id}, []any{"blocked", r.RowsMissing, r.DeletesLater})
	})
}

// noteRefused records that the cluster refused a row. The row is resent with each poll, so it must not count as a change.
// Its previous digest is invalidated, because the cluster may have applied part of the row.
func (s *seen) noteRefused(key source.RowID) {
	if s == nil {
		return
	}
	s.sent--
	if s.rows[key] > deletedDigest {
		s.rows[key] = staleDigest
	}
}

// isNew tells whether a row differs from what was sent last, and if so notes its digest in news.
func (s *seen) isNew(news map[source.RowID]uint64, key source.RowID, row any) bool {
	text, err := json.Marshal(row)
	digest := maphash.Bytes(s.seed, text)
	if was, known := s.rows[key]; err == nil && known && was == digest {
		return false
	}
	if was, rests := s.resting[key]; err == nil && rests && was == digest {
		return false
	}

	news[key] = digest
	return true
}

// learn records the digests of the rows that the cluster has accepted.
func (s *seen) learn(news map[source.RowID]uint64) {
	for key, digest := range news {
		s.rows[key] = digest
		delete(s.refused, key)
	}
}

// restShare is the minimum ratio of pause to polling time, so that slow polls don't overload a large source.
const restShare = 9

// pacer computes the pause between repeated work. It uses the shorter of the last two durations, because one that was
// stretched by an outage or a lock says nothing about the load.
type pacer struct{ last time.Duration }

func (p *pacer) restAfter(began time.Time) time.Duration {
	before := p.last
	p.last = time.Since(began)
	return restShare * min(before, p.last)
}

// poll follows a source without replication. It looks for changes by updated_at every few seconds. Now and then it
// compares all rows, because links have no updated_at, and a deleted row leaves no trace.
func (y *syncer) poll(ctx context.Context) error {
	y.seen = newSeen()
	y.kept = syncPlace{phase: polling}
	y.part++
	y.status.beginPolling(copying)
	var since time.Time // all changes up to this time, by the source's clock, are known
	y.nextComparison = time.Time{}
	for {
		began := time.Now()
		full := !began.Before(y.nextComparison)
		y.seen.sent = 0
		if err := y.withRetries(ctx, func() error { return y.cycle(ctx, full, &since) }); err != nil {
			return err
		}

		y.worked = time.Now()
		if full {
			y.status.set(func(s *Status) { s.Phase = following })
		}

		y.status.set(func(*Status) { y.status.polled = began })
		y.tell()
		if y.o.UntilIdle && !full && y.seen.sent <= 0 {
			return nil
		}
		if y.o.UntilIdle && full {
			continue
		}
		if err := y.rest(ctx, max(y.o.Every, y.polls.restAfter(began))); err != nil {
			return err
		}
	}
}

// rest waits, and reports the lag every second.
func (y *syncer) rest(ctx context.Context, d time.Duration) error {
	for end := time.Now().Add(d); ; {
		left := time.Until(end)
		if left <= 0 {
			return nil
		}
		if err := wait.Sleep(ctx, min(left, guardEvery)); err != nil {
			return err
		}

		y.tell()
		if err := y.showSignOfLife(ctx); err != nil {
			return err
		}
	}
}

// cycle does one poll, or with full one comparison of all rows.
func (y *syncer) cycle(ctx context.Context, full bool, since *time.Time) error {
	y.read.Disconnect(ctx) // makes the reader open a fresh snapshot
	defer y.read.Disconnect(ctx)

	now, err := y.clock(ctx)
	if err != nil {
		return err
	}
	if err := y.read.WithRetries(ctx, func(conn *pgx.Conn) error { return y.source.CheckExportTables(ctx, conn) }); err != nil {
		return err
	}
	if !full {
		err = y.updated(ctx, since.Add(-y.o.Overlap))
	}
	if !full && err == nil { // after their owners
		err = y.pollKeys(ctx)
	}
	if full || errors.As(err, new(*MassDeletionError)) {
		err = y.compareAll(ctx)
	}
	if err == nil {
		*since = now
	}
	return err
}

// compareAll compares all rows, and sends those that have changed since they were last sent. It skips unchanged refused
// rows until retryRefused is called, because each request adds to the audit log.
func (y *syncer) compareAll(ctx context.Context) error {
	if time.Since(y.seen.retriedAt) >= y.o.ReviewEvery {
		y.seen.retryRefused()
	}

	y.seen.resting = maps.Clone(y.seen.refused)
	err := y.everything(ctx, source.Position{})
	y.seen.resting = nil
	return err
}

// clock returns when the snapshot was taken, by the source's clock.
func (y *syncer) clock(ctx context.Context) (now time.Time, err error) {
	err = y.read.WithRetries(ctx, func(conn *pgx.Conn) error { return conn.QueryRow(ctx, "SELECT now()").Scan(&now) })
	return now, err
}

// updated sends the rows with updated_at after since. That column has the transaction's start time or the application's time,
// but becomes visible only at commit. So polls overlap, and rows that were already sent are skipped.
func (y *syncer) updated(ctx context.Context, since time.Time) error {
	if y.status.get(time.Now()).AtBrake == 0 { // rows at the brake come with each poll, and are counted again with the next full one
		y.send.ExpectedSuspensions = 0
	}

	y.send.Namesakes = importer.Namesakes{}
	p, gone := &request{y: y}, map[*schema.Table][]string{}
	for _, s := range schema.SendOrder {
		t := y.source.Tables[s]
		if t == nil || s == schema.APIKeys || (s == schema.Tokens && !y.o.Sessions) {
			continue
		}

		if s == schema.Groups { // groups have no updated_at, and must arrive before the rows that name them
			if err := p.addAllGroups(ctx); err != nil {
				return err
			}
			continue
		}

		if at, ok := t.At["updated_at"]; !ok || !t.IsTime(at) {
			continue // the next full comparison finds its changes
		}

		after := [2]string{since.UTC().Format("2006-01-02 15:04:05.999999"), ""}
		for {
			var page []*source.Row
			if err := y.read.WithRetries(ctx, func(conn *pgx.Conn) (err error) {
				page, err = y.read.UpdatedAfter(ctx, conn, t, after)
				if s != schema.Users || len(page) == 0 || err != nil {
					return err
				}

				ids := make([]string, len(page))
				for i, one := range page {
					ids[i], _ = one.Value("id")
				}
				return y.doubtRestrictions(y.source.Draft.ReviewUsers(ctx, conn, ids))
			}); err != nil {
				return err
			}

			if s == schema.Roles && len(page) > 0 { // one of them may have the name of a role that is gone
				if err := y.pauseAbsent(ctx, s); err != nil {
					return err
				}
			}

			for _, one := range page {
				after[0], _ = one.Value("updated_at")
				after[1], _ = one.Value("id")
				if !one.Gone {
					if err := p.add(ctx, one); err != nil {
						return err
					}
				} else if y.seen.rows[source.RowID{Kind: s.Kind, ID: t.ClusterID(after[1])}] != deletedDigest {
					gone[s] = append(gone[s], after[1])
				}
			}

			if len(page) < y.read.Rows {
				break
			}
		}
	}

	if err := y.admitKeys(ctx, gone); err != nil {
		return err
	}
	if err := p.deleteAll(ctx, gone); err != nil {
		return err
	}
	if err := p.flush(ctx); err != nil {
		return err
	}
	if err := y.read.WithRetries(ctx, func(conn *pgx.Conn) error { return y.settle(ctx, conn, p.waits) }); err != nil {
		return err
	}
	return y.deleteHeld(ctx)
}

func (p *request) addAllGroups(ctx context.Context) error {
	isNew := func(group *source.Row) bool {
		key, _ := group.Value("id")
		id := p.y.source.Tables[schema.Groups].ClusterID(key)
		_, isSent := p.y.seen.rows[source.RowID{Kind: schema.Groups.Kind, ID: id}]
		return !isSent
	}

	all, err := p.y.read.AllGroupsWithRetries(ctx)
	if err == nil && slices.ContainsFunc(all, isNew) { // it may have the name of a group that is gone
		err = p.y.pauseAbsent(ctx, schema.Groups)
	}

	for i := 0; err == nil && i < len(all); i++ {
		err = p.add(ctx, all[i])
	}
	return err
}
