//go:build system

package tokens_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// BenchmarkContinuousBackup measures what the backup costs the nodes, and how fast an extract applies its batches.
func BenchmarkContinuousBackup(b *testing.B) {
	const advisedMemory = "KEYSTONE_MEMORY_MIB=2048"
	url := testpostgres.Database(b)
	with := startCompany(testbench.Start(b, 3, advisedMemory, "KEYSTONE_CONTINUOUS_BACKUP="+url))
	without := startCompany(testbench.Start(b, 3, advisedMemory))
	ours, _ := with.refreshers(b, with.Fill(*crowd, with.shop.ClientID))
	theirs, _ := without.refreshers(b, without.Fill(*crowd, without.shop.ClientID))

	db, err := pgx.Connect(b.Context(), url)
	testbench.Check(b, err)
	defer db.Close(b.Context())

	// Fill has changed the state without the log, so the backup must begin again.
	peak := with.WatchMemory()
	_, err = db.Exec(b.Context(), "DROP TABLE IF EXISTS keystone_backups")
	testbench.Check(b, err)

	// The test of a dropped full backup may still be recorded.
	awaitRow(b, db, "kind = 'tested' AND backup_id IN (SELECT backup_id FROM keystone_backups WHERE kind = 'full')")

	during := testbench.Sprintf("a full backup of %d people and its test", *crowd)
	testbench.Run(b, testbench.MemoryRow("backup-memory", during), []float64{peak()}, "")

	first, firstSeconds := extractNewest(b, url, with.Secret)

	// A round ends only when its batches are written, and counts both clusters for the same time.
	var ratios []float64
	for range 3 {
		before, baselineBefore := with.Usage(), without.Usage()
		for range 5 {
			ours.Send(b, 2000)
			theirs.Send(b, 2000)
		}

		status, err := with.Nodes[0].Operator.Cluster(b.Context())
		testbench.Check(b, err)
		awaitRow(b, db, "last_index >= $1", status.Nodes[0].AppliedIndex)
		ratios = append(ratios, with.UsageSince(before, 1).Microseconds/without.UsageSince(baselineBefore, 1).Microseconds)
	}

	testbench.Run(b, limits.Row{
		Name:    "backup-refresh-cost",
		What:    "Processor time of a refresh on three nodes with a continuous backup",
		Against: "nodes without it",
		Unit:    "×",
		Target:  1.1,
	}, ratios, "")

	last, lastSeconds := extractNewest(b, url, with.Secret)
	testbench.Run(b, limits.Row{
		Name:    "backup-replay",
		What:    "Log entries that an extract applies in a second of processor time",
		Unit:    "/s",
		Target:  10_000,
		AtLeast: true,
	}, []float64{float64(last.Index-first.Index) / (lastSeconds - firstSeconds)}, "")
}

func awaitRow(b *testing.B, db *pgx.Conn, condition string, args ...any) {
	pace := time.Tick(250 * time.Millisecond)
	testwait.Poll(b, "the backup has no row with "+condition, func() error {
		<-pace

		var found bool
		query := "SELECT EXISTS (SELECT FROM keystone_backups WHERE " + condition + ")"
		if err := db.QueryRow(b.Context(), query, args...).Scan(&found); err != nil || found {
			return err
		}
		return errors.New("not yet")
	})
}

// extractNewest also returns the processor time that it took.
func extractNewest(b *testing.B, url string, key secret.ClusterSecret) (continuous.Extracted, float64) {
	table := backuptable.Open(url)
	defer table.Close()

	folder := b.TempDir()
	began := ownProcessorTime(b)
	out, err := continuous.Extract{
		Table:   table,
		Secrets: []secret.ClusterSecret{key},
		File:    filepath.Join(folder, "extract.ksb"),
		Scratch: folder,
	}.Run(b.Context())
	testbench.Check(b, err)

	return out, (ownProcessorTime(b) - began).Seconds()
}

func ownProcessorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	testbench.Check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkBackupOfAnImport measures the memory of nodes whose backup must keep up with an import.
func BenchmarkBackupOfAnImport(b *testing.B) {
	const peoplePerRequest = 500
	url := testpostgres.Database(b)
	c := testbench.Start(b, 3, "KEYSTONE_MEMORY_MIB=2048", "KEYSTONE_CONTINUOUS_BACKUP="+url)
	operator := c.Nodes[0].Operator

	db, err := pgx.Connect(b.Context(), url)
	testbench.Check(b, err)
	defer db.Close(b.Context())
	awaitRow(b, db, "kind = 'tested'")

	peak := c.WatchMemory()
	request := api.ImportRequest{Source: "hr", OnConflict: "fail"}
	for person := range *crowd {
		name := fmt.Sprint("person", person)
		hash := "$argon2id$v=19$m=64,t=1,p=1$" + rand.Text()[:24] + "$" + (rand.Text() + rand.Text())[:42] + "A"
		request.Users = append(request.Users, api.ImportUser{
			ID:           iam.NewID().String(),
			Username:     name,
			Email:        name + "@example.org",
			PasswordHash: hash,
			Active:       true,
		})

		if len(request.Users) == peoplePerRequest || person == *crowd-1 {
			request.Cursor = name
			_, err := operator.Import(b.Context(), request)
			testbench.Check(b, err)

			request.After = name
			request.Users = nil
		}
	}

	status, err := operator.Cluster(b.Context())
	testbench.Check(b, err)
	awaitRow(b, db, "kind = 'batch' AND last_index >= $1", status.Nodes[0].AppliedIndex)

	row := testbench.MemoryRow("backup-import-memory", testbench.Sprintf("a backed-up import of %d people", *crowd))
	row.Target = 2048
	testbench.Run(b, row, []float64{peak()}, "")

	if out, _ := extractNewest(b, url, c.Secret); out.Rows["users"] < uint64(*crowd) {
		b.Errorf("the extract has %d users, want %d", out.Rows["users"], *crowd)
	}
}
