package fsm

import (
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func firstBatchOf(source string, rows ...ImportedUser) *ImportBatch {
	return &ImportBatch{Source: source, Cursor: "end", OnConflict: iam.ConflictSkip, Users: rows}
}

func TestFilesShareTheirUsers(t *testing.T) {
	m := peopled(t)
	row := theirs(31, "uta", "hash")
	wantSource := func(id iam.ID, want string) {
		t.Helper()
		m.view(func(r *store.Reader) {
			if rec, _ := r.Imported(iam.ImportUser, id); rec.Source != want {
				t.Errorf("the record is from %q, want %q", rec.Source, want)
			}
		})
	}

	m.do(firstBatchOf("file-a", row))
	m.do(firstBatchOf("file-b", with(row, func(u *iam.User) { u.LastName = "Hill" })))
	wantSource(row.User.ID, "file-a")

	m.do(&DeleteUser{ID: row.User.ID})
	wantSource(FileUserID("file-a", "uta", ""), "file-a")
}

func TestOnlyUnchangedRowsAreSkipped(t *testing.T) {
	s := importInto(peopled(t))

	var rows []ImportedUser
	for i := range bulkRows {
		rows = append(rows, theirs(100+i, fmt.Sprint("user", i), "hash"))
	}
	s.bring(people(rows...))

	rows[7] = with(rows[7], func(u *iam.User) { u.Active = false })
	batch := s.command(people(append(rows, theirs(99, "new", "hash"))...))
	batch.CountSignIns = true

	obstacles, err := batch.SkipUnchanged(s.store, s.now)
	if err != nil || len(batch.Users) != 2 || len(obstacles) != bulkRows-1 {
		t.Fatalf("%d rows are left, and %d are counted: %v", len(batch.Users), len(obstacles), err)
	}

	out := decoded[ImportOutcome](s.tester, s.do(batch))
	if out.Created != 1 || out.Updated != 1 || out.Unchanged != bulkRows-1 {
		t.Errorf("the outcome is %+v", out)
	}
}
