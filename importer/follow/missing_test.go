//go:build clusters

package follow_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// withNamedRows runs a test with an import and with both kinds of sync. user1 has the role editor, with the scope
// read:news, and is in the group staff. after changes the database, and returns how many rows the next run deletes.
func withNamedRows(t *testing.T, test func(t *testing.T, n *testnode.Node, after func(change string) int)) {
	for _, way := range []string{byImport, follow.Logical, follow.Polling} {
		t.Run(way, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			testimport.Execute(t, database, namedTables, namedRows, grantedScopes, `
				CREATE TABLE role_scopes (role_id int, scope_id int, PRIMARY KEY (role_id, scope_id));
				INSERT INTO role_scopes VALUES (1, 1);
				ALTER TABLE user_roles ADD PRIMARY KEY (user_id, role_id);
				ALTER TABLE user_groups ADD PRIMARY KEY (user_id, group_id)`)

			m := mapping.Mapping{Tables: map[string]mapping.Table{"groups": {Table: new("groups")}, "user_groups": {Table: new("user_groups")}}}
			o := testimport.Syncing(t, n)
			o.Method = way

			var last follow.Status
			o.Status = func(s follow.Status) { last = s }
			after := func(change string) (deleted int) {
				t.Helper()
				testimport.Execute(t, database, change)
				source := checked(importer.Open(t.Context(), database, m))(t)
				if way == byImport {
					report := checked(source.Import(t.Context(), o.Options))(t)
					last = follow.Status{Deleted: int64(report.Sum().Deleted), FailedRows: report.FailedRows()}
				} else if err := follow.Sync(t.Context(), source, o); err != nil {
					t.Fatal(err)
				}

				if last.FailedRows > 0 || last.InDoubt {
					t.Errorf("%s: %+v", change, last)
				}
				return int(last.Deleted)
			}

			after("SELECT")
			test(t, n, after)
		})
	}
}

func TestMissingRoleScopeAndGroupComeBackWhole(t *testing.T) {
	t.Parallel()
	withNamedRows(t, func(t *testing.T, n *testnode.Node, after func(string) int) {
		operator, ctx := n.Operator(), t.Context()
		checked(operator.CreateScope(ctx, api.CreateScopeRequest{Name: "read:own"}))(t)
		checked(operator.CreateRole(ctx, api.RoleRequest{Name: "own", Scopes: []string{"read:news"}}))(t)
		checked(operator.PatchRole(ctx, "editor", api.PatchRoleRequest{
			Scopes:       api.To([]string{"read:news", "read:own"}),
			SecondFactor: api.To(true),
			Protected:    api.To(true),
		}))(t)
		var more api.PatchClientRequest
		more.Scopes = api.To([]string{"read:news", "read:own"})
		checked(operator.PatchClient(ctx, "billing", more))(t)
		checked(operator.SetRoles(ctx, "user1", []string{"editor", "own"}))(t)
		checked(operator.SetRoles(ctx, "user2", []string{"editor"}))(t)
		checked(operator.ChangeMembers(ctx, "staff", api.MembersRequest{Add: []string{"user2"}}))(t)

		const noLinks = "; DELETE FROM user_roles; DELETE FROM user_groups; DELETE FROM role_scopes"
		for _, step := range []struct {
			change  string
			isThere bool
		}{
			{"DELETE FROM roles; DELETE FROM scopes; DELETE FROM groups", false},
			{"INSERT INTO roles VALUES (1, 'editor'); INSERT INTO scopes VALUES (1, 'read:news'); INSERT INTO groups VALUES (1, 'staff')", true},
			{"DELETE FROM roles; DELETE FROM scopes; DELETE FROM groups" + noLinks, false},
			{`INSERT INTO roles VALUES (2, 'editor'); INSERT INTO scopes VALUES (2, 'read:news'); INSERT INTO groups VALUES (2, 'staff');
				INSERT INTO user_roles VALUES (1, 2); INSERT INTO user_groups VALUES (1, 2); INSERT INTO role_scopes VALUES (2, 2)`, true},
			{"UPDATE roles SET id = 3; UPDATE user_roles SET role_id = 3; UPDATE role_scopes SET role_id = 3", true},
			{"SELECT" + noLinks, false},
			{`INSERT INTO user_roles VALUES (1, 3); INSERT INTO user_groups VALUES (1, 2);
				INSERT INTO role_scopes VALUES (3, 2)`, true},
		} {
			if deleted := after(step.change); deleted > 0 {
				t.Errorf("%s: %d rows were deleted", step.change, deleted)
			}

			editor, own := checked(operator.Role(ctx, "editor"))(t), checked(operator.Role(ctx, "own"))(t)
			imported, local := checked(operator.User(ctx, "user1"))(t), checked(operator.User(ctx, "user2"))(t)
			for _, given := range []bool{
				slices.Contains(editor.Scopes, "read:news"), slices.Contains(imported.Roles, "editor"), slices.Contains(imported.Groups, "staff"),
			} {
				if given != step.isThere {
					t.Errorf("%s: the role has %v, and its holder %v and %v", step.change, editor.Scopes, imported.Roles, imported.Groups)
				}
			}

			kept := []bool{
				editor.SecondFactor, editor.Protected, slices.Contains(editor.Scopes, "read:own"), slices.Contains(own.Scopes, "read:news"),
				slices.Contains(imported.Roles, "own"), slices.Contains(local.Roles, "editor"), slices.Contains(local.Groups, "staff"),
				slices.Contains(checked(operator.ClientByID(ctx, "billing"))(t).Scopes, "read:own"),
			}
			if slices.Contains(kept, false) {
				t.Errorf("%s: something from Keystone is lost: %v", step.change, kept)
			}
		}
	})
}

func TestRenamedRowTakesNoHoldersFromAMissingOne(t *testing.T) {
	t.Parallel()
	withNamedRows(t, func(t *testing.T, n *testnode.Node, after func(string) int) {
		operator, ctx := n.Operator(), t.Context()
		checked(operator.SetRoles(ctx, "user2", []string{"editor"}))(t)
		checked(operator.ChangeMembers(ctx, "staff", api.MembersRequest{Add: []string{"user2"}}))(t)
		after(`INSERT INTO roles VALUES (2, 'chief'); INSERT INTO groups VALUES (2, 'board');
			INSERT INTO user_roles VALUES (3, 2); INSERT INTO user_groups VALUES (3, 2)`)

		deleted := after("DELETE FROM roles WHERE id = 1; DELETE FROM groups WHERE id = 1; UPDATE roles SET name = 'editor'; UPDATE groups SET name = 'staff'")
		if deleted != 2 {
			t.Errorf("%d rows were deleted", deleted)
		}

		for name, isHolder := range map[string]bool{"user1": false, "user2": false, "user3": true} {
			u := checked(operator.User(ctx, name))(t)
			if slices.Contains(u.Roles, "editor") != isHolder || slices.Contains(u.Groups, "staff") != isHolder {
				t.Errorf("%s has %v and %v", name, u.Roles, u.Groups)
			}
		}
	})
}

func TestExportFindsANamedImportWithAMapping(t *testing.T) {
	t.Parallel()
	database, n := testpostgres.Database(t), testnode.New(t)
	testimport.Some(t, database, 20)

	operator, ctx := n.Operator(), t.Context()
	o := testimport.Syncing(t, n).Options
	o.Name = "chosen"
	m := mapping.Mapping{Tables: map[string]mapping.Table{"users": {Table: new("users")}}}
	checked(checked(importer.Open(ctx, database, m))(t).Import(ctx, o))(t)
	checked(operator.CreateUser(ctx, api.CreateUserRequest{
		Username: "native", Email: "native@example.org", Password: "Tr0ub4dor&3xyz",
	}))(t)

	checked(export.Run(ctx, database, testimport.SnapshotOf(n), export.Options{Overwrite: true}))(t)
	if err := importer.NoteExport(ctx, database, operator); err != nil {
		t.Fatal(err)
	}

	native := checked(operator.User(ctx, "native"))(t)
	if rows := checked(operator.ImportedRows(ctx, o.Name, "user", ""))(t); !slices.Contains(rows.IDs, native.ID) {
		t.Error("the import does not know that its source has the user now")
	}
}

func TestSecondSwitchIsLikeTheFirst(t *testing.T) {
	t.Parallel()
	database, n := testpostgres.Database(t), testnode.New(t)
	testimport.Some(t, database, 20)
	testimport.Execute(t, database, testimport.NewUser(1), testimport.NewUser(2), testimport.NewUser(3), `INSERT INTO scopes (id, name)
		SELECT gen_random_uuid(), unnest('{read:profile,write:profile,read:users,write:users,admin:users}'::text[]) ON CONFLICT DO NOTHING`)

	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)

	operator, ctx := n.Operator(), t.Context()
	for _, name := range []string{"native", "stayer"} {
		checked(operator.CreateUser(ctx, api.CreateUserRequest{Username: name, Email: name + "@example.org", Password: "Tr0ub4dor&3xyz"}))(t)
	}

	checked(operator.CreateClient(ctx, api.CreateClientRequest{ClientID: "native", Name: "Native"}))(t)
	checked(operator.CreateRole(ctx, api.RoleRequest{Name: "payroll"}))(t)
	checked(operator.SetRoles(ctx, "new2", []string{"payroll"}))(t)
	checked(operator.CreateGroup(ctx, api.GroupSpec{Name: api.To("Sales")}))(t)
	checked(operator.ChangeMembers(ctx, "Sales", api.MembersRequest{Add: []string{"stayer", "new2"}}))(t)

	for _, to := range []string{testpostgres.Database(t), database} { // a copy for reports is no way back
		if rows := checked(operator.ImportedRows(ctx, o.Name, "user", ""))(t); len(rows.IDs) != 23 {
			t.Errorf("the import has %d users", len(rows.IDs))
		}

		checked(export.Run(ctx, to, testimport.SnapshotOf(n), export.Options{Overwrite: true}))(t)
		if err := importer.NoteExport(ctx, to, operator); err != nil {
			t.Fatal(err)
		}
	}

	if v := testimport.Differences(t, database, n); !v.Same {
		t.Errorf("after the export: %+v", v.Differences)
	}
	checked(schema.MigrateDown(ctx, database, true))(t)

	testimport.Execute(t, database, `DELETE FROM users WHERE username IN ('native', 'new1'); DELETE FROM service_clients WHERE client_id = 'native';
		UPDATE users SET is_active = false WHERE username = 'stayer';
		DELETE FROM user_roles WHERE user_id = (SELECT id FROM users WHERE username = 'new2')`)
	if v := testimport.Differences(t, database, n); len(v.Differences) != 5 {
		t.Errorf("before the second switch: %+v", v.Differences)
	}

	if got := testimport.CaughtUp(t, database, o); got.InDoubt || got.Suspended != 2 || got.FailedRows > 0 {
		t.Errorf("the second switch: %+v", got)
	}
	if v := testimport.Differences(t, database, n); !v.Same || v.MissingUsers != 2 || v.MissingClients != 1 {
		t.Errorf("after the second switch: %+v", v)
	}

	if u := checked(operator.User(ctx, "new2"))(t); slices.Contains(u.Roles, "payroll") || !slices.Contains(u.Groups, "Sales") {
		t.Errorf("new2 has %v and %v", u.Roles, u.Groups)
	}
	if u := checked(operator.User(ctx, "stayer"))(t); u.IsActive || !slices.Contains(u.Groups, "Sales") {
		t.Errorf("stayer is %+v", u)
	}
}
