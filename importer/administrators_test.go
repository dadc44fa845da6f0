//go:build clusters

package importer_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func TestDatabaseJoinsOnlyItsOwnProtectedGroups(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `CREATE TABLE teams (user_id int, name text);
		INSERT INTO users VALUES (3, 'cem');
		INSERT INTO teams VALUES (1, 'Finance'), (2, 'Admins'), (3, 'Payroll')`)
	operator := a.node.Operator()

	var err error
	a.mapping, err = readMapping(t, `{version: 2, profile: {confirmed: true},
  tables: {users: {sql: {groups: "SELECT user_id, name FROM teams"}}}}`)
	a.check(err)

	_, err = operator.CreateGroup(t.Context(), api.GroupSpec{Name: api.To("Admins"), Roles: api.To([]string{"admin"})})
	a.check(err)
	_, err = operator.CreateGroup(t.Context(), api.GroupSpec{Name: api.To("Payroll"), Protected: api.To(true)})
	a.check(err)
	a.importAll()

	if count := testimport.CountUsers(t, a.node); count != 1 {
		t.Fatalf("want only ann, got %d users", count)
	}

	_, err = operator.PatchGroup(t.Context(), "Finance", api.GroupSpec{Protected: api.To(true)})
	a.check(err)
	testimport.Execute(t, a.url, `UPDATE teams SET name = 'Finance'`)
	a.importAll()

	if groups := a.user("bob").Groups; !slices.Equal(groups, []string{"Finance"}) {
		t.Errorf("bob is in %v, and not in the database's own group", groups)
	}

	testimport.Execute(t, a.url, `INSERT INTO teams VALUES (2, 'Admins')`)
	a.mapping.Administrators = true
	a.importAll()

	if groups := a.user("bob").Groups; !slices.Contains(groups, "Admins") {
		t.Errorf("with administrators: true, bob is in %v", groups)
	}
}
