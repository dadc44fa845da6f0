//go:build clusters

package importer_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func TestNamedFieldStaysUntilItChangesAtTheSource(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns+"ALTER TABLE users ADD shell text DEFAULT '/bin/sh'")
	a.mapColumns("{attributes.department: department, attributes.loginShell: shell, phone: phone, locale: language}")
	a.importAll()

	own := api.ProfileChange{Phone: new("+436607654321"), Locale: new("fr")}
	_, err := a.node.Operator().UpdateUser(t.Context(), "bob", api.UpdateUserRequest{ProfileChange: own})
	a.check(err)
	a.setHere("bob", iam.ShellAttribute, "/sbin/nologin")

	for _, step := range []struct{ change, want string }{
		{"department = 'Legal'", "+436607654321 fr map[department:Legal loginShell:/sbin/nologin]"},
		{"language = 'it'", "+436607654321 it map[department:Legal loginShell:/sbin/nologin]"},
		{"department = NULL", "+436607654321 it map[loginShell:/sbin/nologin]"},
	} {
		testimport.Execute(t, a.url, "UPDATE users SET "+step.change)
		a.check(follow.Sync(t.Context(), a.open(), testimport.Syncing(t, a.node)))
		a.expectProfile("bob", step.want)
	}
}

func TestRowWithoutProfileFieldsHasThemAll(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns)
	row := api.ImportUser{ID: iam.NewID().String(), Username: "cid", Email: "cid@old.example", Active: true}
	cursor := ""
	send := func(fields []string, profile api.ProfileChange) {
		row.ProfileChange = profile
		_, err := a.node.Operator().Import(t.Context(), api.ImportRequest{
			Source:        "old",
			After:         cursor,
			Cursor:        "sent",
			OnConflict:    api.ConflictSkip,
			ProfileFields: fields,
			Users:         []api.ImportUser{row},
		})
		a.check(err)
		cursor = "sent"
	}

	filled := api.ProfileChange{Locale: new("de"), Attributes: &map[string]string{"department": "Sales"}}
	send([]string{"locale", "attributes.department"}, filled)
	a.setHere("cid", iam.ShellAttribute, "/sbin/nologin")

	send([]string{}, api.ProfileChange{})
	a.expectProfile("cid", "de map[department:Sales loginShell:/sbin/nologin]")

	send(nil, api.ProfileChange{})
	a.expectProfile("cid", "map[loginShell:/sbin/nologin]")
}

func TestDryRunOfNewlyNamedFields(t *testing.T) {
	t.Parallel()
	a := newApplication(t, staffColumns+"UPDATE users SET department = NULL WHERE id = 2")
	a.mapColumns("{}")
	a.importAll()
	for _, name := range []string{"ann", "bob"} {
		a.setHere(name, "department", "Unknown")
		a.setHere(name, iam.ShellAttribute, "/sbin/nologin")
	}

	a.mapColumns("{attributes.department: department}")
	dryRun := testimport.Options(t, a.node)
	dryRun.DryRun = true
	for _, o := range []importer.Options{dryRun, testimport.Options(t, a.node)} {
		report, err := a.open().Import(t.Context(), o)
		a.check(err)

		if users := counts(report, "user"); users.Updated != 1 || users.Unchanged != 1 {
			t.Errorf("with DryRun %t, the report has %+v", o.DryRun, users)
		}
	}

	a.expectProfile("ann", "map[department:Sales loginShell:/sbin/nologin]")
	a.expectProfile("bob", "map[department:Unknown loginShell:/sbin/nologin]")
	a.expectSame(true, "after the import")
}

func TestDatabaseChangesANameAndNotTheBio(t *testing.T) {
	t.Parallel()
	a := newApplication(t, "ALTER TABLE users ADD last_name text DEFAULT 'Hill', ADD bio text DEFAULT 'Sells'")
	a.mapColumns("{}")
	a.importAll()

	own := api.UpdateUserRequest{ProfileChange: api.ProfileChange{Bio: new("Sails")}}
	_, err := a.node.Operator().UpdateUser(t.Context(), "ann", own)
	a.check(err)

	testimport.Execute(t, a.url, "UPDATE users SET last_name = 'Dale'")
	a.expectSame(false, "before the import")
	a.importAll()
	a.expectSame(true, "after the import")

	if ann := a.user("ann"); ann.LastName != "Dale" || ann.Bio != "Sails" {
		t.Errorf("ann has the name %q and the bio %q", ann.LastName, ann.Bio)
	}
}
