//go:build clusters

package export_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

func TestBlockedPersonIsExportedDisabled(t *testing.T) {
	empty, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer empty.Close()

	rowsOf := func(table *schema.Target, u *iam.User) (rows [][]any) {
		if err := empty.View(func(r *store.Reader) error {
			rows = export.UserRows(&export.State{Reader: r}, table, u)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return rows
	}

	active := slices.Index(schema.UsersTarget.Names(), "is_active")
	for _, blocked := range []bool{false, true} {
		u := iam.User{ID: iam.NewID(), Username: "ada", Active: true, Fed: true, Blocked: blocked}
		if got := rowsOf(schema.UsersTarget, &u)[0][active]; got != !blocked {
			t.Errorf("blocked %v: is_active is %v", blocked, got)
		}
		if details := fmt.Sprint(rowsOf(schema.BesideUsers, &u)); strings.Contains(details, `"hold":"disabled"`) != blocked {
			t.Errorf("blocked %v: the details are %s", blocked, details)
		}
		if !u.Active {
			t.Error("the export has changed its row")
		}
	}
}
