//go:build clusters

package export_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testsource"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// holdCommits makes the commit of every later export wait until release is called.
func holdCommits(t *testing.T, url string) (release func()) {
	t.Helper()
	testsource.Exec(t, url, `
		CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
		CREATE CONSTRAINT TRIGGER hold AFTER INSERT OR UPDATE ON keystone_export INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION hold()`)

	holder, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}

	release = func() { _ = holder.Close(context.Background()) }
	t.Cleanup(release)

	if _, err := holder.Exec(t.Context(), "SELECT pg_advisory_lock(1)"); err != nil {
		t.Fatal(err)
	}
	return release
}

// stopDuringCommit starts an export, and stops it when its commit is held.
func stopDuringCommit(t *testing.T, url string, snapshot *export.Snapshot) <-chan error {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	ended := make(chan error, 1)
	go func() {
		_, err := export.Run(ctx, url, snapshot, export.Options{})
		ended <- err
	}()

	testwait.Until(t, "the commit is held", func() bool {
		return len(testsource.Query(t, url, `SELECT FROM pg_stat_activity
			WHERE datname = current_database() AND query = 'commit' AND wait_event = 'advisory'`)) > 0
	})
	return ended
}

func TestStoppedExportFinishesItsCommit(t *testing.T) {
	s, url, undisturbed := testsource.NewState(t), testpostgres.Database(t), testpostgres.Database(t)
	s.Fill()
	testsource.MustExport(t, url, s.Snapshot(), export.Options{})
	testsource.Rewrite(s)
	testsource.MustExport(t, undisturbed, s.Snapshot(), export.Options{})

	release := holdCommits(t, url)
	ended := stopDuringCommit(t, url, s.Snapshot())
	release()

	if err := await(t, ended); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff(testsource.Contents(t, undisturbed), testsource.Contents(t, url)); diff != "" {
		t.Errorf("the copy (-want +got):\n%s", diff)
	}
}

func TestStoppedExportDoubtsAnUnansweredCommit(t *testing.T) {
	s, url := testsource.NewState(t), testpostgres.Database(t)
	s.Fill()
	testsource.MustExport(t, url, s.Snapshot(), export.Options{})
	testsource.Rewrite(s)

	holdCommits(t, url)
	err := await(t, stopDuringCommit(t, url, s.Snapshot()))

	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "may not have been saved") {
		t.Errorf("got %v", err)
	}
}
