//go:build clusters

package importer_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func TestDryRunFindsTheSameDuplicatesAsTheImport(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `ALTER TABLE users ADD email text;
		UPDATE users SET email = (ARRAY['', '', ' ', ' ', 'n/a', 'n/a', 'a@example.org', ' A@example.org', 'b@example.org', 'c@example.org'])[id];
		UPDATE users SET username = '' WHERE id > 8`)

	o := testimport.Options(t, n)
	o.Batch = 1
	for _, o.DryRun = range []bool{true, false} {
		if got := testimport.ImportFrom(t, database, o).Sum(); got.Created != 9 || got.Refused != 1 {
			t.Errorf("dry run %t: %+v", o.DryRun, got)
		}
	}
}
