package store

import (
	"bytes"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A cluster can't tell a long downtime from a clock that is ahead. So it refuses anything that has expired by its
// clock, but deletes and disables only according to its trusted time. The trusted time leaves out the gaps that are not
// confirmed yet.

const (
	// LongGap is the longest time between two commands that the cluster trusts at once.
	LongGap = 24 * time.Hour
	// GapProbation is how long the cluster must run after a gap before it trusts the new date.
	GapProbation = 7 * 24 * time.Hour
	// MaxIdle is the longest time that a running leader goes without a command, so that an idle cluster has no gaps.
	MaxIdle = 30 * time.Minute
)

// TimeGap is a period of more than LongGap between two commands.
type TimeGap struct {
	From iam.Time      `cbor:"1,keyasint"`
	To   iam.Time      `cbor:"2,keyasint"`
	Ran  time.Duration `cbor:"3,keyasint,omitempty"` // how long the cluster has run since
	// Shared says that all nodes have recorded the gap, which earlier releases don't do. Commands may depend only on such gaps.
	Shared bool `cbor:"4,keyasint,omitempty"`
}

// AdvanceTime moves the state's clock to the time of a command, and keeps track of the gaps. A gap itself counts as an hour of
// running, which limits the list to 168 gaps.
func (m *Meta) AdvanceTime(to iam.Time, shared bool) {
	if to <= m.Time {
		return
	}

	ran := min(to, m.Time.Add(2*MaxIdle)).Sub(m.Time)
	var gaps []TimeGap
	for _, gap := range m.Gaps {
		if gap.Ran += ran; gap.Ran < GapProbation {
			gaps = append(gaps, gap)
		}
	}

	if m.Time != 0 && to > m.Time.Add(LongGap) {
		gaps = append(gaps, TimeGap{From: m.Time, To: to, Shared: shared})
	}

	m.Time, m.Gaps = to, gaps
}

// GapsAt returns the unconfirmed gaps, oldest first. They include the gap that a command at this time would record.
func (m Meta) GapsAt(now iam.Time) []TimeGap {
	m.AdvanceTime(now, false)
	return m.Gaps
}

// TrustedTime returns now minus the unconfirmed gaps. Use it to decide what to delete or disable because of its age.
func (m Meta) TrustedTime(now iam.Time) iam.Time { return withoutGaps(now, m.GapsAt(now)) }

// TrustedAge is the time from since to now, without the unconfirmed gaps in between.
func (m Meta) TrustedAge(since, now iam.Time) time.Duration {
	for _, gap := range m.GapsAt(now) {
		now -= max(0, gap.To-max(gap.From, since))
	}
	return now.Sub(since)
}

// TrustedTime is Meta.TrustedTime for the command that is being applied.
func (tx *Tx) TrustedTime() iam.Time {
	return withoutGaps(tx.Meta.Time, slices.DeleteFunc(slices.Clone(tx.Meta.Gaps), func(gap TimeGap) bool { return !gap.Shared }))
}

func withoutGaps(now iam.Time, gaps []TimeGap) iam.Time {
	for _, gap := range gaps {
		now -= gap.To - gap.From
	}
	return now
}

// gapsUntil returns what is left of the gaps when the state's clock is set back.
func gapsUntil(gaps []TimeGap, now iam.Time) (left []TimeGap) {
	for _, gap := range gaps {
		if gap.To = min(gap.To, now); gap.To > gap.From.Add(LongGap) {
			left = append(left, gap)
		}
	}
	return left
}

// Aging says which expired rows may be removed.
type Aging struct {
	Now     iam.Time
	Trusted iam.Time // see Meta.TrustedTime
	Resumed iam.Time // the end of the last unconfirmed gap; 0: there is none
}

// AgingAt returns the Aging for a reading of the clock.
func (m Meta) AgingAt(now iam.Time) Aging {
	a := Aging{Now: now, Trusted: m.TrustedTime(now)}
	if gaps := m.GapsAt(now); len(gaps) > 0 {
		a.Resumed = gaps[len(gaps)-1].To
	}
	return a
}

// agedKeys returns the keys of up to most rows that may be removed, from an index that is ordered by expiry.
func (r *Reader) agedKeys(index string, a Aging, most int) (keys [][]byte) {
	collect := func(from, before iam.Time) {
		c, end := r.bucket(index).cursor(), timeKey(before)
		for k, key := c.Seek(timeKey(from)); k != nil && bytes.Compare(k[:8], end) < 0 && len(keys) < most; k, key = c.Next() {
			keys = append(keys, bytes.Clone(key))
		}
	}

	trusted := min(a.Now, a.Trusted)
	switch index {
	case "":
	case "outcomes_by_expiry", "codes_by_expiry", "devices_by_expiry", "locks_by_expiry":
		collect(0, a.Now) // these belong to single requests, and a busy cluster would collect millions in a week
	case "sessions_by_expiry", "browsers_by_end":
		collect(0, trusted)
		if a.Resumed != 0 { // a session that expires after the gap ends as usual, so that its applications are notified
			collect(max(a.Resumed, trusted), a.Now)
		}
	default:
		collect(0, trusted)
	}
	return keys
}

// ExpireAged is like ExpireSome, but keeps the rows that have expired only because of an unconfirmed gap.
func (tx *Tx) ExpireAged(a Aging, most int) (removed int) {
	for _, t := range tables {
		for _, key := range tx.agedKeys(expiry(t), a, most-removed) {
			tx.remove(t, key)
			removed++
		}
	}
	return removed
}

// HasAged tells whether ExpireAged or a sweep has work to do.
func (r *Reader) HasAged(a Aging) bool {
	_, sweeping := r.Sweep()
	return sweeping || slices.ContainsFunc(tables, func(t anyTable) bool { return len(r.agedKeys(expiry(t), a, 1)) > 0 })
}

// AgedBrowsers returns expired browser sessions, except those that have expired during an unconfirmed gap.
func (r *Reader) AgedBrowsers(a Aging, most int) (all []iam.Browser) {
	for _, key := range r.agedKeys("browsers_by_end", a, most) {
		if b, ok := browsers.get(r, key); ok {
			all = append(all, b)
		}
	}
	return all
}

// sessionsKeptOverGap counts the expired sessions that wait for the date to be confirmed.
func (r *Reader) sessionsKeptOverGap(meta Meta) (n int) {
	c, end := r.bucket("sessions_by_expiry").cursor(), timeKey(meta.AgingAt(meta.Time).Resumed)
	for k, _ := c.First(); k != nil && bytes.Compare(k[:8], end) < 0; k, _ = c.Next() {
		n++
	}
	return n
}
