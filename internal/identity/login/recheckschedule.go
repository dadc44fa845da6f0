package login

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Each refresh token has a slot, and each slot has its moment in the hour. That spreads the requests evenly, and lets a
// new leader go on where the old one has stopped.

const (
	// roundsPerRecheck makes an hour of the default time between rounds.
	roundsPerRecheck = 12
	// handOver is how long the previous leader may still be storing the successors of tokens.
	handOver = 15 * time.Second
	// overlapSlots is how far a new leader goes back, to cover the election: a minute of the hour.
	overlapSlots = store.TokenSlots / 60
	// catchUpSpeed is how many times faster than usual the slots pass after an outage.
	catchUpSpeed = 4
)

// rechecks is what the leader remembers about the refresh tokens of one provider.
type rechecks struct {
	next     int64     // the first slot that is not done, counted as in slotNow
	resumeAt time.Time // nothing is due before it
	problem  error     // the latest since the last round
	pace     recheckPace

	thisHour, lastHour tally
	hourEnds           time.Time
	hasFullHour        bool

	// The provider's version whose secret was refused with the latest token, and when that stops counting.
	refusedVersion uint64
	refusedUntil   time.Time
}

// tally counts verdicts.
type tally struct {
	confirmed, refused, needSignIn int
	sample                         []iam.ID // the first of the refused people
}

func (t tally) answered() int { return t.confirmed + t.refused + t.needSignIn }

const maxRefusedSample = 100

func (t *tally) add(more tally) {
	t.confirmed += more.confirmed
	t.needSignIn += more.needSignIn
	t.refused += more.refused
	t.sample = append(t.sample, more.sample[:min(len(more.sample), maxRefusedSample-len(t.sample))]...)
}

func (t tally) refusesMost() bool { return access.AreMostRefused(t.refused, t.answered()) }

// forgetIfReturned ends the alarm about people of whom most have been confirmed again.
func (w *ownerWatch) forgetIfReturned(t *tally) {
	if !t.refusesMost() {
		return
	}

	returned := 0
	_ = w.State.Read(func(r *store.Reader) error { // fails only when the node stops
		for _, id := range t.sample {
			if u, _ := r.User(id); !u.SuspendedBy(iam.DoubtOfProvider) {
				returned++
			}
		}
		return nil
	})

	if returned > len(t.sample)/2 {
		*t, w.rechecks.hasFullHour = tally{}, true
	}
}

func (r *rechecks) foundSecretRefused(p iam.Provider) bool {
	return p.Version == r.refusedVersion && time.Now().Before(r.refusedUntil)
}

// hour is the time between two uses of a refresh token.
func (w *ownerWatch) hour() time.Duration { return roundsPerRecheck * w.every }

// slotNow counts the slots since 1970.
func (w *ownerWatch) slotNow() int64 {
	return w.Now().Std().UnixMilli() * store.TokenSlots / w.hour().Milliseconds()
}

func (w *ownerWatch) beginRechecks() {
	w.rechecks = rechecks{
		next:     w.slotNow() - overlapSlots,
		resumeAt: time.Now().Add(min(handOver, w.every)),
		hourEnds: time.Now().Add(w.hour()),
	}
}

// recheckDue redeems the tokens whose moment has come.
func (w *ownerWatch) recheckDue(ctx context.Context) {
	r := &w.rechecks
	if w.provider.Kind == iam.ProviderLDAP || w.provider.Disabled {
		return
	}
	if time.Now().Before(r.resumeAt) {
		w.noteMassRefusal(ctx)
		return
	}

	now := w.slotNow()
	r.next = min(max(r.next, now-store.TokenSlots), now) // after a long outage, or a change of the clock

	slotsPerStep := 1 + store.TokenSlots*w.step.Milliseconds()/w.hour().Milliseconds()
	from := r.next % store.TokenSlots
	count := min(now-r.next, catchUpSpeed*slotsPerStep, store.TokenSlots-from)

	// Whoever was confirmed during the overlap, or has just signed in, can wait.
	recently := 2 * overlapSlots * (w.hour() / store.TokenSlots)
	found := w.recheckSlots(ctx, store.SlotRange{From: from, Until: from + count}, recently)
	if found.isComplete {
		r.next += count
	}

	if time.Now().After(r.hourEnds) {
		r.lastHour, r.thisHour = r.thisHour, tally{}
		r.hourEnds, r.hasFullHour = time.Now().Add(w.hour()), true
	}

	r.thisHour.add(found.tally)
	w.noteMassRefusal(ctx)
}

// noteMassRefusal raises or ends the alarm. A new leader leaves it on until it has asked about everybody.
func (w *ownerWatch) noteMassRefusal(ctx context.Context) {
	if !w.reload() {
		return
	}

	r := &w.rechecks
	w.forgetIfReturned(&r.thisHour)
	w.forgetIfReturned(&r.lastHour)

	switch {
	case r.thisHour.refusesMost() || r.lastHour.refusesMost():
		w.noteFaults(ctx, w.provider, w.provider.Faults|iam.ProviderRefusesMost)
	case r.hasFullHour:
		w.noteFaults(ctx, w.provider, w.provider.Faults&^iam.ProviderRefusesMost)
	}
}
