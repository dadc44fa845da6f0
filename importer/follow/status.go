package follow

import (
	"cmp"
	"errors"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/postgres"
)

// Status describes the progress of a sync.
type Status struct {
	Method       string    `json:"method"` // logical or polling
	Phase        string    `json:"phase"`  // copying or following
	At           time.Time `json:"at"`
	LagBytes     int64     `json:"lag_bytes"`            // of the source's log that the cluster lacks; 0 when polling
	LagSeconds   float64   `json:"lag_seconds"`          // the age of the oldest change that the cluster may lack
	SlotBytes    int64     `json:"slot_bytes,omitempty"` // of log that the source retains for the slot
	LSN          string    `json:"lsn,omitempty"`        // up to which the cluster has everything
	Transactions int64     `json:"transactions"`         // of the source, in this run
	Created      int64     `json:"created"`
	Updated      int64     `json:"updated"`
	Unchanged    int64     `json:"unchanged"`
	Deleted      int64     `json:"deleted"`
	Refused      int64     `json:"refused"`
	InDoubt      bool      `json:"in_doubt,omitempty"` // changes are held back
	api.RefusalEffects

	// FailedRows is like [Report.FailedRows]. Unlike Refused, it counts a row only once.
	FailedRows int `json:"-"`
	// ComparedSecondsAgo is the age of the last comparison of all rows, when polling. Only a comparison finds deleted rows and changed roles.
	ComparedSecondsAgo float64 `json:"compared_seconds_ago,omitempty"`
	// PolledSecondsAgo is the age of the last poll, which finds changed API keys and rows with a new updated_at.
	PolledSecondsAgo float64 `json:"polled_seconds_ago,omitempty"`
}

// statusBoard holds the status that both the sync loop and the guard update.
type statusBoard struct {
	mu     sync.Mutex
	status Status
	lsn    pglogrepl.LSN // up to which the cluster has everything
	oldest time.Time     // the commit time of the oldest change that the cluster lacks; zero if there is none

	// When the last poll began, the last comparison of all rows, and the last one that held nothing back.
	polled, compared, complete time.Time
}

func (b *statusBoard) set(change func(*Status)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change(&b.status)
}

func (b *statusBoard) get(now time.Time) Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.status
	s.At = now.UTC().Truncate(time.Millisecond)
	age := func(of time.Time) float64 { return now.Sub(cmp.Or(of, now)).Seconds() }
	if s.Method == Polling {
		s.LagSeconds, s.ComparedSecondsAgo, s.PolledSecondsAgo = age(b.complete), age(b.compared), age(b.polled)
	}
	return s
}

// beginPolling starts the lag's clock, unless the sync has polled before.
func (b *statusBoard) beginPolling(phase string) {
	b.set(func(s *Status) {
		if s.Method != Polling {
			b.complete = time.Now()
		}
		s.Method, s.Phase = Polling, phase
	})
}

// behind records the cluster's position and the commit time of the oldest pending change.
func (b *statusBoard) behind(lsn pglogrepl.LSN, oldest time.Time) {
	b.set(func(s *Status) {
		b.lsn, b.oldest = lsn, oldest
		s.LSN = lsn.String()
		if oldest.IsZero() {
			s.LagSeconds = 0
		}
	})
}

// lag notes how far the cluster is behind, by the clock and the log of the source.
func (y *syncer) lag(is slotState) {
	y.status.set(func(s *Status) {
		s.SlotBytes, s.LagSeconds = is.retained, 0
		s.LagBytes = int64(is.lsn) - int64(max(y.status.lsn, is.confirmed))
		if s.LagBytes < 0 {
			s.LagBytes = 0
		}
		if !y.status.oldest.IsZero() {
			s.LagSeconds = max(0, is.now.Sub(y.status.oldest).Seconds())
		}
	})
}

func (y *syncer) tell() {
	if y.o.Status != nil {
		y.o.Status(y.status.get(time.Now()))
	}
}

// count adds the results of a request to the status.
func (y *syncer) count(answer api.ImportResponse, refused int) {
	y.status.set(func(s *Status) {
		s.Created += int64(answer.Created)
		s.Updated += int64(answer.Updated)
		s.Unchanged += int64(answer.Unchanged)
		s.Deleted += int64(answer.Deleted)
		s.Restricted += answer.Restricted
		s.Suspended += answer.Suspended
		s.Refused += int64(answer.Refused + refused)
	})
}

// isTemporary tells whether an error may go away by itself: the source was unreachable, or another connection still holds
// the slot, such as that of a sync that was killed.
func isTemporary(err error) bool {
	var here *clusterError
	if errors.As(err, &here) {
		return false
	}
	return isSlotInUse(err) || postgres.IsAway(err)
}

func isSlotInUse(err error) bool {
	var refused *pgconn.PgError
	return errors.As(err, &refused) && refused.Code == "55006"
}

func whyRetrying(err error) string {
	if isSlotInUse(err) {
		return "The replication slot is in use, probably by another sync. Retrying."
	}
	return "The source database is not responding. Retrying."
}
