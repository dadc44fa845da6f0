package importer

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
)

func TestBlockedPersonIsExportedDisabled(t *testing.T) {
	active := slices.Index(usersTable.names(), "is_active")
	for _, blocked := range []bool{false, true} {
		u := iam.User{ID: iam.NewID(), Username: "ada", Active: true, Fed: true, Blocked: blocked}
		if got := userRows(new(side), usersTable, &u)[0][active]; got != !blocked {
			t.Errorf("blocked %v: is_active is %v", blocked, got)
		}
		if details := fmt.Sprint(userRows(new(side), besideUsers, &u)); strings.Contains(details, `"hold":"disabled"`) != blocked {
			t.Errorf("blocked %v: the details are %s", blocked, details)
		}
		if !u.Active {
			t.Error("the export has changed its row")
		}
	}
}
