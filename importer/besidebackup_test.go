//go:build clusters

package importer_test

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// The continuous backup may share its database with the old service, or with an export.
func TestImportsAndExportsIgnoreTheBackupTable(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	emptyDraft := draftText(t, database)
	addBackupRow := backupTableOfManual(t, database)
	addBackupRow()

	// A draft that finds no users lists the database's tables.
	if diff := cmp.Diff(emptyDraft, draftText(t, database)); diff != "" {
		t.Errorf("the backup has changed the draft for an empty database:\n%s", diff)
	}

	origin := testnode.New(t)
	origin.CreateUser("ada")
	snapshot := &export.Snapshot{Store: origin.Store(), ClusterID: "origin"}
	for _, overwrite := range []bool{false, true} {
		if _, err := export.Run(t.Context(), database, snapshot, export.Options{Overwrite: overwrite}); err != nil {
			t.Fatalf("an export with Overwrite %v: %v", overwrite, err)
		}
	}
	testimport.Same(t, database, origin)

	migrations, err := schema.MigrateStatus(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	for range migrations {
		if _, err := schema.MigrateDown(t.Context(), database, true); err != nil {
			t.Fatal(err)
		}
	}

	// From here on, the database is that of an old service.
	testimport.Some(t, database, 10)
	if draft := draftText(t, database); strings.Contains(draft, "keystone_backups") {
		t.Errorf("the draft mentions the backup:\n%s", draft)
	}

	syncBesideBackup(t, database, addBackupRow)

	if rows := testimport.Number(t, database, "SELECT count(*) FROM keystone_backups"); rows != 4 {
		t.Errorf("the backup has %d rows, want all 4", rows)
	}
}

// syncBesideBackup adds three rows to the backup, one for each way to sync.
func syncBesideBackup(t *testing.T, database string, addBackupRow func()) {
	t.Helper()
	n := testnode.NewWith(t, testnode.Options{Node: withoutDefaultRole})
	testimport.Execute(t, database, "CREATE PUBLICATION everything FOR ALL TABLES")

	for i, way := range []struct{ method, publication string }{
		{follow.Logical, follow.DefaultPublication},
		{follow.Logical, "everything"},
		{follow.Polling, follow.DefaultPublication},
	} {
		o := testimport.Syncing(t, n)
		o.Method = way.method
		o.Publication = way.publication
		testimport.CaughtUp(t, database, o)

		addBackupRow()
		testimport.Execute(t, database, testimport.NewUser(i))
		testimport.CaughtUp(t, database, o)
		testimport.Same(t, database, n)
	}

	const published = "SELECT count(*) FROM pg_publication_tables WHERE tablename = 'keystone_backups' AND pubname <> 'everything'"
	if testimport.Number(t, database, published) != 0 {
		t.Error("the sync's own publication has the backup")
	}
}

// backupTableOfManual runs the statements in docs/schema.md. It returns a function that adds a row with their account.
func backupTableOfManual(t *testing.T, database string) (addRow func()) {
	t.Helper()
	page, err := os.ReadFile("../docs/schema.md")
	if err != nil {
		t.Fatal(err)
	}

	statements := regexp.MustCompile("CREATE TABLE keystone_backups[^`]+").Find(page)
	testimport.Execute(t, database, "CREATE ROLE keystone_backup LOGIN", string(statements))
	t.Cleanup(func() {
		_ = testimport.Attempt(context.Background(), database, "DROP OWNED BY keystone_backup; DROP ROLE keystone_backup")
	})

	table := backuptable.Open(strings.Replace(database, "user=keystone", "user=keystone_backup", 1))
	t.Cleanup(table.Close)

	return func() {
		t.Helper()
		row := continuous.Row{Header: continuous.Header{Format: continuous.Format, Kind: continuous.KindPart}}
		if err := table.Add(t.Context(), row, make([]byte, 1<<20)); err != nil {
			t.Fatal(err)
		}
	}
}

func draftText(t *testing.T, database string) string {
	t.Helper()
	source, err := draft.Inspect(t.Context(), database, mapping.Mapping{})
	if err != nil {
		return err.Error()
	}

	var text strings.Builder
	if err := source.WriteMapping(&text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}
