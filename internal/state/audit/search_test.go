package audit

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

var benchEvents = flag.Int("events", 400_000, "the size of the larger audit log in BenchmarkSearch")

const (
	logBegins  = iam.Time(1_800_000_000_000_000)
	eventEvery = 2 * time.Second
)

func person(n int) iam.ID { return iam.ID{0: 0xab, 13: byte(n >> 16), 14: byte(n >> 8), 15: byte(n)} }

func request(sequence int) string {
	return iam.ID{0: 0xcd, 13: byte(sequence >> 16), 14: byte(sequence >> 8), 15: byte(sequence)}.String()
}

// madeLog is a log with the events of an ordinary organization.
type madeLog struct {
	*store.Store
	tb     testing.TB
	random *rand.Rand
	people int
	now    iam.Time
}

func makeLog(tb testing.TB, people int) *madeLog {
	s, err := store.Open(filepath.Join(tb.TempDir(), "state.db"))
	if err != nil {
		tb.Fatal(err)
	}

	tb.Cleanup(func() { _ = s.Close() })
	return &madeLog{Store: s, tb: tb, random: rand.New(rand.NewPCG(1, 2)), people: people, now: logBegins}
}

func (l *madeLog) add(events int) {
	for ; events > 0; events -= 5000 {
		if _, err := l.Update(func(tx *store.Tx) error {
			for range min(events, 5000) {
				l.now = l.now.Add(eventEvery)
				tx.AppendAudit(l.event(int(tx.Meta.AuditSequence)))
			}
			tx.Meta.Time = l.now
			return nil
		}); err != nil {
			l.tb.Fatal(err)
		}
	}
}

func (l *madeLog) event(n int) iam.AuditEntry {
	who, other := person(l.random.IntN(l.people)), person(l.random.IntN(l.people)).String()
	e := iam.AuditEntry{
		At:        l.now,
		Type:      "session.refreshed",
		Actor:     who.String(),
		Target:    who.String(),
		Result:    iam.AuditSuccess,
		IP:        "192.0.2.1",
		UserAgent: "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0",
		RequestID: request(n),
		Notes:     iam.AuditNotes{Client: fmt.Sprint("app", l.random.IntN(3))},
	}

	switch l.random.IntN(12) {
	case 0, 1:
		e.Type = "browser.started"
	case 2:
		e.Type, e.Result, e.Reason = "browser.started", iam.AuditRefused, string(iam.SecondFactorRequired)
	case 3, 4:
		e.Type, e.Notes.Routine = sessionStarted, true
	case 5:
		e.Type, e.Result, e.Actor, e.Target = fsm.LoginFailed, iam.AuditRefused, "", ""
		e.Notes.User, e.Notes.Requests = who, request(n+1)+" by-hand"
		e.At = e.At.Add(-time.Duration(l.random.IntN(300)) * time.Second)
	case 6:
		e.Type, e.Actor, e.Notes = "user.updated", other, iam.AuditNotes{}
	case 7:
		e.Type, e.Actor, e.Reason = "group.changed", "client:app1", "+"+strings.ToUpper(other)
	}
	return e
}

func (l *madeLog) index() {
	err := l.Flush()
	for more := true; more && err == nil; {
		more, err = l.IndexAudit()
	}
	if err != nil {
		l.tb.Fatal(err)
	}
}

func drawQuery(t *rapid.T) Query {
	someone := person(rapid.IntRange(0, 2).Draw(t, "person"))
	q := Query{Most: 100, Oldest: rapid.Bool().Draw(t, "oldest")}
	filters := []func(){
		func() { q.Actor = someone.String() },
		func() { q.Actor = "app1" },
		func() { q.Target, q.OtherTargets = "ann", []string{someone.String()} },
		func() { q.User = someone },
		func() { q.Person = someone },
		func() { q.Client = "app2" },
		func() { q.Search = someone.String() },
		func() { q.Search = request(rapid.IntRange(0, 3000).Draw(t, "request")) },
		func() { q.Search = "group" },
		func() { q.Request = rapid.SampledFrom([]string{"by-hand", request(17)}).Draw(t, "request") },
		func() { q.Result = iam.AuditRefused },
		func() { q.Types = []string{"user.*", fsm.LoginFailed} },
		func() { q.Types = []string{rapid.SampledFrom([]string{"session.st*", "br*"}).Draw(t, "prefix")} },
		func() { q.View = Brief },
		func() { q.View = SignIns },
		func() { q.From = logBegins.Add(time.Duration(rapid.IntRange(0, 2500).Draw(t, "from")) * eventEvery) },
		func() { q.To = logBegins.Add(time.Duration(rapid.IntRange(0, 2500).Draw(t, "to")) * eventEvery) },
	}

	for _, i := range rapid.SliceOfN(rapid.IntRange(0, len(filters)-1), 1, 3).Draw(t, "filters") {
		filters[i]()
	}
	return q
}

func sequences(entries []iam.AuditEntry) (all []uint64) {
	for _, e := range entries {
		all = append(all, e.Sequence)
	}
	return all
}

// TestIndexHidesNothing compares lists, totals and exports with a test of each entry. The log has a clock repair, and
// its end is not indexed.
func TestIndexHidesNothing(t *testing.T) {
	l := makeLog(t, 20)
	l.add(1300)
	l.now = logBegins.Add(1000 * eventEvery)
	if err := l.RewindClock(l.now); err != nil {
		t.Fatal(err)
	}

	l.add(900)
	l.index()

	var all []iam.AuditEntry
	_ = l.View(func(r *store.Reader) error {
		r.WalkAudit(1, false, func(e iam.AuditEntry) bool { all = append(all, e); return true })
		return nil
	})

	rapid.Check(t, func(t *rapid.T) {
		q := drawQuery(t)
		var want []uint64
		_ = l.View(func(r *store.Reader) error {
			index := r.AuditIndex()
			want = sequences(slices.DeleteFunc(slices.Clone(all), func(e iam.AuditEntry) bool { return !q.shows(index, e) }))
			return nil
		})

		var exported []uint64
		for part, more := q, true; more; more = part.After != 0 {
			entries, next, err := (&Log{Config: Config{Store: l.Store}}).Span(part)
			if err != nil {
				t.Fatal(err)
			}
			exported, part.After = append(exported, sequences(entries)...), next
		}
		if !slices.Equal(exported, want) {
			t.Fatalf("the export has %d, want %d", exported, want)
		}

		if !q.Oldest {
			slices.Reverse(want)
		}

		q.Skip = rapid.IntRange(0, len(want)).Draw(t, "skip")
		found, err := Find(l.Store, q)
		if page := want[q.Skip:min(q.Skip+q.Most, len(want))]; err != nil || !slices.Equal(sequences(found.Entries), page) {
			t.Fatalf("the list has %d, want %d: %v", sequences(found.Entries), page, err)
		}
		if found.Total > len(want) || (found.Total < len(want) && !found.Partial) {
			t.Fatalf("the total is %d, want %d", found.Total, len(want))
		}
	})
}

// TestOldEventsAreFoundOnceIndexed uses an event that lies further back than a scan reaches.
func TestOldEventsAreFoundOnceIndexed(t *testing.T) {
	l := makeLog(t, 1)
	l.add(1)
	l.people = 1 << 20
	l.add(maxScan + 2000)

	for _, indexed := range []bool{false, true} {
		for _, q := range []Query{{Person: person(0)}, {Search: person(0).String()}, {Request: request(0)}} {
			q.Most = 5
			found, err := Find(l.Store, q)
			if err != nil || found.Partial == indexed || found.Indexing == indexed || (len(found.Entries) == 1) != indexed {
				t.Errorf("indexed %t: %+v finds %+v, %v", indexed, q, found, err)
			}
		}
		l.index()
	}

	found, err := Find(l.Store, Query{Result: iam.AuditSuccess, Skip: 18_000, Most: 5})
	if err != nil || found.Partial || found.Total < 18_005 || len(found.Entries) != 5 {
		t.Errorf("a deep page is %+v, %v", found, err)
	}
}

// BenchmarkSearch times searches in two logs, of which one is ten times as long. A person has 100 events in both.
func BenchmarkSearch(b *testing.B) {
	for _, events := range []int{*benchEvents / 10, *benchEvents} {
		l := makeLog(b, events/100)
		l.add(events)
		began := time.Now()
		l.index()
		indexing := time.Since(began)

		someone, hourAgo := person(7), l.now.Add(-time.Hour)
		for _, c := range []struct {
			name  string
			query Query
		}{
			{"person", Query{Person: someone}},
			{"history", Query{Search: someone.String(), View: Brief}},
			{"sign-ins", Query{User: someone, View: SignIns, Uncounted: true}},
			{"actor", Query{Actor: someone.String()}},
			{"target", Query{Target: someone.String()}},
			{"client", Query{Client: "app1"}},
			{"client-sign-ins", Query{Client: "app1", View: SignIns}},
			{"type", Query{Types: []string{"user.*"}}},
			{"time", Query{From: logBegins.Add(time.Hour), To: hourAgo}},
			{"account", Query{Target: someone.String(), Types: []string{fsm.LoginFailed}, From: hourAgo, View: Brief}},
		} {
			c.query.Most = 25
			b.Run(fmt.Sprintf("%s/%d", c.name, events), func(b *testing.B) {
				for b.Loop() {
					if _, err := Find(l.Store, c.query); err != nil {
						b.Fatal(err)
					}
				}
				b.ReportMetric(float64(indexing.Nanoseconds())/float64(events), "indexing-ns/event")
			})
		}
	}
}
