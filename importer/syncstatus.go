package importer

import (
	"errors"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
)

// statusBoard holds the status that both the sync loop and the guard update.
type statusBoard struct {
	mu     sync.Mutex
	status SyncStatus
	lsn    pglogrepl.LSN // up to which the cluster has everything
	oldest time.Time     // when the oldest change was committed that it has not got; zero = there is none
}

func (b *statusBoard) set(change func(*SyncStatus)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change(&b.status)
}

func (b *statusBoard) get(now time.Time) SyncStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.status
	s.At = now.UTC().Truncate(time.Millisecond)
	return s
}

// behind records the cluster's position and the commit time of the oldest pending change.
func (b *statusBoard) behind(lsn pglogrepl.LSN, oldest time.Time) {
	b.set(func(s *SyncStatus) {
		b.lsn, b.oldest = lsn, oldest
		s.LSN = lsn.String()
		if oldest.IsZero() {
			s.LagSeconds = 0
		}
	})
}

// mayReturn tells whether what failed may work after a while: the source was away, or another connection still has the slot,
// as that of a sync that was killed.
func mayReturn(err error) bool {
	var here *clusterError
	if errors.As(err, &here) {
		return false
	}
	return isSlotInUse(err) || lost(err)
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
