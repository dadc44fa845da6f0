package lease_test

import (
	"errors"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/lease"
)

// TestNoCallerAnswersBeforeWhatWasConfirmed is the promise for callers: in no world does one answer from its cache by a state before a
// confirmed change, and none delays a confirmation by more than one lease.
func TestNoCallerAnswersBeforeWhatWasConfirmed(t *testing.T) {
	t.Parallel()
	confirmed, hits := 0, 0
	worlds := runs(t, max(8, 300/slower))
	for seed := range worlds {
		w := newWorld(uint64(seed), []int{3, 3, 5, 1}[seed%4], rules{})
		w.addCallers(3)
		w.run(lifetime)

		if w.violation != "" {
			t.Fatalf("seed %d: %s", seed, w.violation)
		}

		confirmed, hits = confirmed+w.confirmed, hits+w.hits
	}

	t.Logf("%d worlds, %d confirmed, %d answers from caches", worlds, confirmed, hits)
	if confirmed < 10*worlds || hits < 100*worlds {
		t.Error("too little has happened to show anything")
	}
}

// TestEachCallerRuleIsNeeded takes away one rule of internal/lease/callers.md after the other.
func TestEachCallerRuleIsNeeded(t *testing.T) {
	if slower > 1 || testing.Short() {
		t.Skip("needs the whole simulation, which make test-all runs")
	}

	for name, broken := range map[string]callerRules{
		"2: leases that count from the answer":      {fromReceipt: true},
		"2: a clock that sleeps":                    {sleepingClock: true},
		"3: leases longer than the node's":          {outlasting: true},
		"3: no margin":                              {noMargin: true},
		"3: leases from a node that is behind":      {behindPromise: true},
		"4: notices only for fences":                {onlyFences: true},
		"4: no notice for a snapshot":               {silentSnapshot: true},
		"5: renewals report what is applied":        {renewalApplied: true},
		"5: fences report what is applied":          {fenceApplied: true},
		"5: promises despite callers":               {fencePromise: true},
		"5: a leader that does not wait for itself": {leaderSkipsOwn: true},
		"6: sent counts as acknowledged":            {sentIsAcked: true},
		"6: renewal without acknowledgment":         {renewsUnacked: true},
		"6: a closed stream ends the lease":         {closedStream: true},
		"6: a dropped lease forgets callers":        {droppedLease: true},
		"6: a new term forgets callers":             {newTerm: true},
		"7: no wait after a restart":                {restart: true},
		"8: answers from another node or stream":    {foreignAnswers: true},
		"8: answers that a notice has overtaken":    {overtakenAnswer: true},
		"9: a cache without a lease":                {withoutLease: true},
		"9: a cache that outlives a gap":            {keepsAfterGap: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			most := runs(t, 1000)
			for seed := range most {
				w := newWorld(uint64(seed), []int{3, 3, 5, 1}[seed%4], rules{callers: broken})
				w.addCallers(3)
				w.run(lifetime)

				if w.violation != "" {
					t.Logf("seed %d: %s", seed, w.violation)
					return
				}
			}

			t.Errorf("%d worlds without this rule are all right", most)
		})
	}
}

// desk is one node's callers on a clock that the test moves. The node always has a lease.
type desk struct {
	*lease.Callers
	t       *testing.T
	now     lease.Stamp
	applied uint64
}

func newDesk(t *testing.T) *desk {
	return &desk{Callers: lease.NewCallers(lease.Config{Length: length, Margin: 0.05}), t: t, now: lease.Stamp(time.Hour)}
}

func (d *desk) open(stream, name string) (index uint64) {
	d.t.Helper()
	index, err := d.Open(d.now, stream, lease.Caller{Client: "shop", Name: name, Address: "192.0.2.1"})
	if err != nil {
		d.t.Fatal(err)
	}
	return index
}

func (d *desk) poll(stream string, ack uint64) lease.Delivery {
	d.t.Helper()
	p := lease.Poll{Stream: stream, Client: "shop", Ack: ack, Received: d.now}
	if _, err := d.Acknowledge(p); err != nil {
		d.t.Fatal(err)
	}

	got, _, err := d.Deliver(d.now, p, true, func() (lease.Stamp, bool) { return d.now.Plus(length), true })
	if err != nil {
		d.t.Fatal(err)
	}
	return got
}

func (d *desk) revoke() {
	d.Publish(d.now, d.applied, lease.Notice{Tags: []string{"t"}})
	d.applied++
}

// acknowledgeAfter has a caller take so long for one notice, and returns the answer to its acknowledgment.
func (d *desk) acknowledgeAfter(stream string, ack uint64, wait time.Duration) lease.Delivery {
	ack = d.poll(stream, ack).Index
	d.revoke()
	ack = d.poll(stream, ack).Index
	d.now = d.now.Plus(wait)
	return d.poll(stream, ack)
}

func TestSlowCallersLoseOnlyTheirOwnLease(t *testing.T) {
	d := newDesk(t)
	for offense := range 3 {
		stream := strconv.Itoa(offense)
		got := d.acknowledgeAfter(stream, d.open(stream, "slow"), lease.LateAfter) // just in time
		for late := 1; late <= 3; late++ {
			if got = d.acknowledgeAfter(stream, got.Index, lease.LateAfter+1); (got.Lasts == 0) != (late == 3) {
				t.Fatalf("after %d late acknowledgments the lease is %s", late, got.Lasts)
			}
		}

		if again, other := d.poll("again"+stream, d.open("again"+stream, "slow")), d.poll("other"+stream, d.open("other"+stream, "quick")); again.Lasts != 0 || other.Lasts == 0 {
			t.Fatalf("on a new stream the slow caller gets %s, and another one %s", again.Lasts, other.Lasts)
		}

		d.Release(d.now, "other"+stream, "shop")
		want := []lease.SlowCaller{{
			Caller: lease.Caller{Client: "shop", Name: "slow", Address: "192.0.2.1"},
			Late:   3 * (offense + 1),
			Paused: true,
		}}
		if slow := d.Conduct(d.now).Slow; !slices.Equal(slow, want) {
			t.Fatalf("slow callers: %+v", slow)
		}

		d.now = d.now.Plus(time.Minute)
		d.Sweep(d.now)
	}
}

// TestLateReleasesCount: a caller that gives up its stream instead of acknowledging delays revocations just as long.
func TestLateReleasesCount(t *testing.T) {
	for wait, wantLate := range map[time.Duration]uint64{lease.LateAfter: 0, lease.LateAfter + 1: 3} {
		d := newDesk(t)
		for _, stream := range []string{"a", "b", "c"} {
			d.poll(stream, d.open(stream, "web"))
			d.revoke()
			d.now = d.now.Plus(wait)
			d.Release(d.now, stream, "shop")
		}

		late, paused := d.Conduct(d.now).Late, d.poll("d", d.open("d", "web")).Lasts == 0
		if late != wantLate || paused != (wantLate == 3) {
			t.Errorf("three releases after %s count as %d late acknowledgments; paused: %t", wait, late, paused)
		}
	}
}

func TestCallersThatDie(t *testing.T) {
	die := func(d *desk, names ...string) {
		for _, name := range names {
			d.poll(name, d.open(name, name))
		}

		d.revoke()
		if _, waits := d.Awaits(d.now.Plus(length-1), d.applied); !waits || d.Confirmed(d.now, d.applied) != d.applied-1 {
			t.Fatal("a revocation does not wait for a lease")
		}

		d.now = d.now.Plus(length)
		d.revoke()

		if _, waits := d.Awaits(d.now, d.applied); waits || d.Confirmed(d.now, d.applied) != d.applied {
			t.Fatal("a dead caller delays a second revocation")
		}

		d.Sweep(d.now)
	}

	var fleet []string
	for n := range 100 {
		fleet = append(fleet, strconv.Itoa(n))
	}

	die(newDesk(t), fleet...)
	d := newDesk(t)
	for _, name := range fleet {
		d.now = d.now.Plus(5 * time.Second)
		die(d, name)
	}

	if d.poll("healthy", d.open("healthy", "healthy")).Lasts == 0 {
		t.Error("a caller that crashes in a loop has cost another one its lease")
	}
}

// TestHoldOfAPoll: an idle caller gets its next lease before the last one ends, and as seldom as that allows.
func TestHoldOfAPoll(t *testing.T) {
	for _, c := range []struct{ length, sinceGrant, want time.Duration }{
		{time.Second, 0, 750 * time.Millisecond},
		{time.Second, 200 * time.Millisecond, 586 * time.Millisecond},
		{time.Second, 900 * time.Millisecond, 250 * time.Millisecond},
		{time.Second, 5 * time.Second, 250 * time.Millisecond},
		{lease.Shortest, 0, 79 * time.Millisecond},
		{lease.Longest, 0, 750 * time.Millisecond},
	} {
		d := newDesk(t)
		d.Callers = lease.NewCallers(lease.Config{Length: c.length, Margin: 0.05})
		p := lease.Poll{Stream: "s", Client: "shop", Ack: d.open("s", "web"), Received: d.now}
		if _, _, err := d.Deliver(d.now, p, true, func() (lease.Stamp, bool) { return d.now.Plus(c.length), true }); err != nil {
			t.Fatal(err)
		}

		if got := d.Hold(d.now.Plus(c.sinceGrant), "s").Round(time.Millisecond); got != c.want {
			t.Errorf("%v after a lease of %v was granted, a poll is held for %v, want %v", c.sinceGrant, c.length, got, c.want)
		}
	}
}

// TestIdleCallerKeepsItsLease: a caller counts each lease from when it sent the poll, so a large margin must shorten the hold.
func TestIdleCallerKeepsItsLease(t *testing.T) {
	for _, margin := range []float64{0, 0.05, 0.2, 0.5} {
		d := newDesk(t)
		d.Callers = lease.NewCallers(lease.Config{Length: time.Second, Margin: margin})
		ack, answered, usable := d.open("s", "web"), d.now, d.now
		for round := range 10 {
			p := lease.Poll{Stream: "s", Client: "shop", Ack: ack, Received: answered}
			if round > 0 {
				answered = answered.Plus(d.Hold(answered, "s"))
				if left := answered.Until(usable); left < 150*time.Millisecond {
					t.Errorf("with a margin of %g, answer %d is sent when the caller's lease has %v left", margin, round, left)
				}
			}

			got, _, err := d.Deliver(answered, p, true, func() (lease.Stamp, bool) { return answered.Plus(time.Second), true })
			if err != nil {
				t.Fatal(err)
			}

			usable = p.Received.Plus(got.Lasts)
		}
	}
}

func TestLimitsOfCallers(t *testing.T) {
	d := newDesk(t)
	d.poll("a", d.open("a", "a"))

	if _, err := d.Acknowledge(lease.Poll{Stream: "a", Client: "shop", Ack: 1}); !errors.Is(err, lease.ErrUnsentNotice) {
		t.Errorf("an acknowledgment in advance: %v", err)
	}

	d.Release(d.now, "a", "other")
	if _, err := d.Acknowledge(lease.Poll{Stream: "a", Client: "other"}); !errors.Is(err, lease.ErrUnknownStream) || d.Idle(d.now) {
		t.Errorf("another client can use or release the stream: %v", err)
	}

	for range 5000 {
		d.revoke()
	}

	if confirmed, got := d.Confirmed(d.now, d.applied), d.poll("a", 0); confirmed != 0 || !got.Clear {
		t.Errorf("after a gap %d is confirmed, and the caller is told %+v", confirmed, got)
	}

	for n := 1; n < lease.MaxCallersOfClient; n++ {
		d.open(strconv.Itoa(n), "a")
	}

	if _, err := d.Open(d.now, "more", lease.Caller{Client: "shop"}); !errors.Is(err, lease.ErrTooManyCallers) {
		t.Errorf("one caller too many: %v", err)
	}
	if d.Sweep(d.now.Plus(time.Minute)); d.Any() {
		t.Error("idle streams stay")
	}
}
