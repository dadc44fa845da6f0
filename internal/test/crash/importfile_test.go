//go:build system

package crash_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// BenchmarkImportFile imports a CSV file of 100,000 rows, or of IMPORT_ROWS, into three nodes. It fails beyond a minute, or beyond
// 200 MB of private memory in the node that is asked. Then it imports the file again, which should take half as long.
func BenchmarkImportFile(b *testing.B) {
	const mostSeconds, mostMB = 60, 200
	rows, err := strconv.Atoi(cmp.Or(os.Getenv("IMPORT_ROWS"), "100000"))
	if err != nil {
		b.Fatalf("IMPORT_ROWS must be a number: %v", err)
	}

	text := bytes.NewBufferString("\ufeffUsername;E-Mail;First name;Last name;Roles;Groups;Password hash\r\n")
	for i := range rows {
		fmt.Fprintf(text, "person%d;person%[1]d@example.com;Zoë;Müller %[1]d;role%d;Team %d;$2b$10$%053[1]d\r\n", i, i%20, i%200)
	}

	path := filepath.Join(b.TempDir(), "people.csv")
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		f := startFleet(b, shipped)
		_, idle := residentOf(b, f.pid(0))
		watch, began := watchMemory(b, f.pid(0)), time.Now()
		c := f.run("import", "--from", path, "--data", f.folder(0), "--json")
		failure := <-c.done
		seconds := time.Since(began).Seconds()
		_, node := watch()
		var report api.ImportFileReport
		if err := cmp.Or(failure, json.Unmarshal(c.out.Bytes(), &report)); err != nil {
			b.Fatalf("keystone import: %v\n%s", err, c.err.String())
		}
		if users := report.Counts[len(report.Counts)-1]; users.Created != rows || report.WithoutPassword > 0 {
			b.Fatalf("of %d rows: %+v, %d without a password", rows, users, report.WithoutPassword)
		}

		command := float64(c.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) * 1024 / 1e6
		b.ReportMetric(seconds, "s/import")
		b.ReportMetric(command, "MB-command")
		b.ReportMetric(node-idle, "MB-node-above-idle")

		if seconds > mostSeconds || node-idle > mostMB {
			b.Errorf("%.0f s and %.0f MB more in the node: the limits are %d s and %d MB", seconds, node-idle, mostSeconds, mostMB)
		}

		began = time.Now()
		again := f.run("import", "--from", path, "--data", f.folder(0), "--json")
		if err := cmp.Or(<-again.done, json.Unmarshal(again.out.Bytes(), &report)); err != nil {
			b.Fatalf("keystone import: %v\n%s", err, again.err.String())
		}

		b.ReportMetric(time.Since(began).Seconds()/seconds, "unchanged/first")
		if users := report.Counts[len(report.Counts)-1]; users.Unchanged != rows {
			b.Fatalf("of %d unchanged rows: %+v", rows, users)
		}

		f.stop()
	}
}
