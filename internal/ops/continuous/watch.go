package continuous

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

const (
	// otherWriterQuiet is the silence after which another cluster counts as stopped. A running one writes sooner.
	otherWriterQuiet = 2 * store.MaxIdle
	// maxSamples limits the memory of a long outage. Only the oldest sample decides the wait.
	maxSamples = 1000

	olderBytesPerLook = 256 << 20
	// recheckedBytesPerLook lets a node go through 1 GB in an hour.
	recheckedBytesPerLook = 16 << 20
)

// Status is what one node knows about the backup. Nodes send it to each other.
type Status struct {
	// Setting is the same on nodes that agree about the table and the days. It is empty if the table is unknown.
	Setting string `cbor:"1,keyasint"`

	// Wait is how long the oldest change that is not backed up has waited. IsBehind says that this is too long.
	Wait     time.Duration `cbor:"2,keyasint"`
	IsBehind bool          `cbor:"3,keyasint"`
	Problem  string        `cbor:"4,keyasint"`
	// OtherWriterAt is the time of the latest change by a second cluster, if that cluster is still running, or if its rows
	// keep an extract from choosing this cluster's chain.
	OtherWriterAt iam.Time `cbor:"5,keyasint"`

	// The latest period without a gap.
	CoveredFrom  iam.Time `cbor:"6,keyasint"`
	CoveredUntil iam.Time `cbor:"7,keyasint"`
	TestedAt     iam.Time `cbor:"8,keyasint"`
	Bytes        int64    `cbor:"9,keyasint"`
	ChainID      string   `cbor:"10,keyasint"`

	// LostUntil is the end of the last period that has vanished from the table before it expired.
	LostUntil iam.Time `cbor:"11,keyasint,omitempty"`
}

// Status returns the result of the last look at the table.
func (s *Service) Status() Status {
	status := *s.status.Load()
	status.IsBehind = status.Wait >= s.patience()
	status.Problem = s.problem()
	status.Setting = s.setting()
	return status
}

func (s *Service) setting() string {
	if s.config.Destination == "" {
		return ""
	}
	return s.config.Destination + "/" + strconv.Itoa(s.config.Days)
}

// watcher compares the table with this node's own state. So it also notices a leader that lacks the setting.
type watcher struct {
	*Service
	table Table

	backedUp uint64   // the last index that an extract reached, at the last look
	waiting  []sample // of later indexes, the oldest first

	recheckedID int64 // see forgetSomeChecks
}

// sample says that this node had applied an index at a time. The time is monotonic, so a wrong clock has no effect.
type sample struct {
	index uint64
	at    time.Time
}

func (s *Service) keepWatching(ctx context.Context, table Table) {
	w := &watcher{Service: s, table: table}
	for round := 0; ; round++ {
		w.takeSample()

		// While something is amiss, the node looks more often, so that its report ends soon after the cause.
		last := s.status.Load()
		isAmiss := last.CoveredUntil == 0 || last.TestedAt == 0 || last.Wait > 0
		if (isAmiss || round%roundsPerLook == 0) && s.node.IsCurrent() {
			w.updateStatus(ctx)
		}

		if wait.Sleep(ctx, s.config.Round) != nil {
			return
		}
	}
}

func (w *watcher) takeSample() {
	state, err := w.node.Source.Store.Meta()
	if err != nil || len(w.waiting) == maxSamples {
		return
	}

	if len(w.waiting) == 0 || w.waiting[len(w.waiting)-1].index < state.Index {
		w.waiting = append(w.waiting, sample{state.Index, time.Now()})
	}
}

func (w *watcher) updateStatus(ctx context.Context) {
	began := time.Now()
	status, err := w.readStatus(ctx)
	w.noteOutcome(ctx, &w.watching, "watching", err)

	if err == nil {
		w.releaseSent(w.backedUp)
	}

	w.waiting = slices.DeleteFunc(w.waiting, func(s sample) bool { return s.index <= w.backedUp })

	// Every change waits for the next round, so a short wait does not count as a delay.
	if len(w.waiting) > 0 && began.Sub(w.waiting[0].at) > 2*w.config.Round {
		status.Wait = time.Since(w.waiting[0].at)
	}
	w.status.Store(&status)
}

func (w *watcher) readStatus(ctx context.Context) (Status, error) {
	v, err := w.look(ctx, w.table)
	if err != nil {
		return Status{}, err
	}

	var status Status
	for _, c := range v.family {
		status.Bytes += c.bytes()
	}

	own := v.family.newest(func(c *chain) bool {
		return c.history == v.history && v.opens(c) && c.newestFull(anyFull) != nil && w.agreesWithLog(c)
	})
	if own != nil {
		w.forgetSomeChecks(own)
		if err := verifyNewestState(ctx, w.table, own); err != nil {
			return Status{}, err
		}
		if err := verifyContent(ctx, w.table, nextUnverified(own)); err != nil {
			return Status{}, err
		}
	}

	w.backedUp = 0
	if own == nil {
		return status, nil
	}

	spans := own.spans()
	full := own.newestFull(anyFull)
	if len(spans) == 0 || full == nil {
		return status, nil
	}

	latest := spans[len(spans)-1]
	w.backedUp = latest.until.index

	status.ChainID = own.id
	status.CoveredFrom = latest.from.at
	status.CoveredUntil = latest.until.at
	status.TestedAt = full.testedAt()

	for _, other := range v.family.where(own.rivals) {
		at := other.end().at
		isRunning := v.now.Sub(at).Abs() < otherWriterQuiet
		if other.hasData() && (isRunning || own.isCopyOf(other)) {
			status.OtherWriterAt = max(status.OtherWriterAt, at)
		}
	}

	status.LostUntil, err = w.findLoss(ctx, v)
	return status, err
}

// forgetSomeChecks makes the node verify the chain's rows again and again, a few at each look. A bit that flips on the
// database's disk doesn't change the row's version.
func (w *watcher) forgetSomeChecks(c *chain) {
	var count, size int64
	for _, r := range c.rows {
		if r.ID <= w.recheckedID || !r.isUsable() {
			continue
		}
		if count == rowsPerCall || size >= recheckedBytesPerLook {
			return
		}

		r.verified.Store(false)
		w.recheckedID = r.ID
		count++
		size += r.Bytes
	}
	w.recheckedID = 0
}

// nextUnverified returns some of the older rows, so that a node which has just started doesn't make the database read
// all days at once.
func nextUnverified(c *chain) []*record {
	var rows []*record
	var size int64
	for _, r := range slices.Backward(c.rows) {
		if !r.verified.Load() && size < olderBytesPerLook {
			rows = append(rows, r)
			size += r.Bytes
		}
	}
	return rows
}

// agreesWithLog reports whether the chain could be this node's past. After a rollback, it has other changes under the
// same indexes.
func (w *watcher) agreesWithLog(c *chain) bool {
	end := c.lastBatch()
	if end == nil {
		return false
	}

	if digest, known := w.digestAt(end.LastIndex); known && end.Format == Format {
		return end.LastDigest == [32]byte{} || end.LastDigest == digest
	}

	state, err := w.node.Source.Store.Meta()
	return err == nil && (end.LastIndex <= state.Index || w.hasEntry(end.LastIndex))
}
