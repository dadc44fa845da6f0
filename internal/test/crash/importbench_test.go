//go:build system

package crash_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// BenchmarkImport imports the same database with this build and with release 0.3.0, and fails if a million users come at less than 0.9 of
// its rate. It also compares with COPY of the same users, and says what memory the node that is asked takes on top.
// MIGRATION_BASELINE names another release.
func BenchmarkImport(b *testing.B) {
	const targetUsers, targetRatio = 1_000_000, 0.9
	baseline := cmp.Or(os.Getenv("MIGRATION_BASELINE"), "0.3.0")
	users, releases := migrated(b), release.All()
	program := releases[slices.IndexFunc(releases, func(r release.Release) bool { return r.Version == baseline })].Program(b)
	database, _ := source(b, testpostgres.New(b), users)
	for b.Loop() {
		copied := timeOfCopy(b, database)
		ours := measureImport(b, shipped, database)
		theirs := measureImport(b, func() (string, error) { return program, nil }, database)
		ratio := ours.rate / theirs.rate
		b.ReportMetric(ours.seconds, "s/import")
		b.ReportMetric(ours.rate, "rows/s")
		b.ReportMetric(theirs.rate, "rows/s-"+baseline)
		b.ReportMetric(ratio, "x-"+baseline)
		b.ReportMetric(ours.seconds/copied, "x-COPY")
		b.ReportMetric(ours.aboveIdle, "MB-above-idle")
		b.ReportMetric(ours.own, "MB-of-its-own")

		if users >= targetUsers && ratio < targetRatio {
			b.Errorf("%.0f rows a second, %.2f times the %.0f of %s: the target is at least %g", ours.rate, ratio, theirs.rate, baseline, targetRatio)
		}
	}
}

// importCost is what an import took: time, rows a second, and megabytes as watchMemory counts them.
type importCost struct{ seconds, rate, aboveIdle, own float64 }

// measureImport imports a database into three new nodes of a program.
func measureImport(b *testing.B, program func() (string, error), database string) (c importCost) {
	b.Helper()
	f := startFleet(b, program)
	defer f.stop()

	watch := watchMemory(b, f.pid(0))
	var report importer.Report
	f.must(&report, f.importWith(0, database)...)
	c.aboveIdle, c.own = watch()
	c.seconds, c.rate = report.Seconds, float64(report.Sum().Read)/report.Seconds
	return c
}

// watchMemory looks at a process until it is asked how many megabytes it had at most above what it has now: as a whole,
// and without the pages of files, which are the kernel's cache.
func watchMemory(t testing.TB, pid int) (most func() (whole, own float64)) {
	t.Helper()
	idle, _ := residentOf(t, pid)
	var whole, own float64
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)

		for {
			w, o := residentOf(t, pid)
			whole, own = max(whole, w-idle), max(own, o)

			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
	}()

	return func() (float64, float64) {
		close(stop)
		<-stopped
		return whole, own
	}
}

// residentOf is how many megabytes of a process are in memory, and how many of those are no file's
// (proc_pid_statm(5)).
func residentOf(t testing.TB, pid int) (whole, own float64) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		t.Error(err)
		return 0, 0
	}

	var size, resident, shared float64
	if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err != nil {
		t.Error(err)
	}

	page := float64(os.Getpagesize()) / 1e6
	return resident * page, (resident - shared) * page
}

// timeOfCopy is the median of three times that the database takes to give all users away.
func timeOfCopy(t testing.TB, database string) (seconds float64) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(t.Context()) }()

	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = null.Close() }()

	var all []float64
	for range 3 {
		begun := time.Now()
		if _, err := conn.PgConn().CopyTo(t.Context(), null, "COPY users TO STDOUT"); err != nil {
			t.Fatal(err)
		}
		all = append(all, time.Since(begun).Seconds())
	}

	slices.Sort(all)
	return all[1]
}
