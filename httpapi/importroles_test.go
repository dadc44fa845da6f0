package httpapi_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestFileLeavesBuiltInRolesAlone(t *testing.T) {
	s := newStack(t)
	admin := s.admin.AccessToken

	for _, name := range []string{iam.RoleAdmin, iam.RoleSupport, iam.RoleAuditReader} {
		builtIn := get[api.Role](s, fetch("/admin/roles/"+name).as(admin))

		file := fileOf(name+".csv", "username,roles\nof-"+name+","+name)
		for _, file.DryRun = range []bool{true, false, false} {
			report := get[api.ImportFileReport](s, uploadOf(t, file).as(admin))
			if !slices.ContainsFunc(report.Notes, func(n api.ImportFileNote) bool { return n.Kind == "role" }) {
				t.Errorf("%s: no note names the new name: %+v", name, report.Notes)
			}
		}

		if roles := s.imported("of-" + name).Roles; !slices.Contains(roles, "app-"+name) || slices.Contains(roles, name) {
			t.Errorf("the file's %s has become %v", name, roles)
		}
		if after := get[api.Role](s, fetch("/admin/roles/"+name).as(admin)); after.ID != builtIn.ID {
			t.Errorf("%s is another role than before", name)
		}
	}
}

func TestFileKeepsTheClustersOwnSupportRole(t *testing.T) {
	s := newStack(t)
	get[api.Role](s, post("/admin/roles", `{"name":"support"}`).as(s.admin.AccessToken))

	file := fileOf("staff.csv", "username,roles\nada,Support;audit-reader")
	get[api.ImportFileReport](s, uploadOf(t, file).as(s.admin.AccessToken))

	want := []string{"app-audit-reader", "support", "user"}
	if roles := s.imported("ada").Roles; !slices.Equal(slices.Sorted(slices.Values(roles)), want) {
		t.Errorf("ada has the roles %v", roles)
	}
}

func TestFileDecidesWhoHasItsRoleUser(t *testing.T) {
	s := newStack(t)

	for _, night := range []struct {
		rows     string
		ada, ben []string
	}{
		{"ada,user;editor\nben,guest", []string{"editor", "user"}, []string{"guest", "own-profile"}},
		{"ada,editor\nben,user", []string{"editor", "own-profile"}, []string{"user"}},
		{"ada,editor\nben,guest", []string{"editor", "own-profile"}, []string{"guest", "own-profile"}},
	} {
		get[api.ImportFileReport](s, uploadOf(t, fileOf("wiki.csv", "username,roles\n"+night.rows)).as(s.admin.AccessToken))

		for name, want := range map[string][]string{"ada": night.ada, "ben": night.ben} {
			if got := slices.Sorted(slices.Values(s.imported(name).Roles)); !slices.Equal(got, want) {
				t.Errorf("after %q, %s has the roles %v", night.rows, name, got)
			}
		}
	}

	get[api.ImportFileReport](s, uploadOf(t, fileOf("wiki.csv", "username,roles\ncleo,guest")).as(s.admin.AccessToken))
	if roles := s.imported("cleo").Roles; slices.Contains(roles, "user") {
		t.Errorf("a newcomer in a file of guests has the roles %v", roles)
	}

	role := get[api.Role](s, fetch("/admin/roles/own-profile").as(s.admin.AccessToken))
	if !slices.Contains(role.Scopes, iam.ScopeWriteProfile) {
		t.Errorf("own-profile has the scopes %v", role.Scopes)
	}
}
