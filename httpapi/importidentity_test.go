package httpapi_test

import (
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func (s *stack) renameImported(from, to string) {
	s.t.Helper()
	get[api.User](s, put("/admin/users/"+from, `{"username":"`+to+`"}`).as(s.admin.AccessToken))
}

func TestRowWithAnotherIDLeavesItsNamesakeAlone(t *testing.T) {
	const header = "id,username,email,is_active,expires_at\n"

	s := newStack(t)
	send := func(rows, want string) {
		t.Helper()
		s.upload(fileOf("users.csv", header+rows), want)
	}

	send("17,jsmith,john@example.org,yes,", oneCreated)
	john := s.imported("jsmith")

	for _, row := range []string{
		"942,jsmith,jane@example.net,yes,",
		"942,jsmith,jane@example.net,no,",
		"942,jsmith,not an address,yes,",
		"942,jsmith,jane@example.net,yes,last May",
		oldID(1) + ",jsmith,jane@example.net,yes,",
	} {
		send(row, oneRefused)
		if u := s.imported(john.ID); u.Email != john.Email || !u.IsActive || s.isSuspended(u) {
			t.Errorf("after %s: %+v", row, u)
		}
	}

	s.renameImported("jsmith", "john")
	const both = "17,john,john@example.org,yes,\n942,jsmith,jane@example.net,yes,"
	send(both, "user +1 ~0 =1 !0")
	send(both, "user +0 ~0 =2 !0")

	if jane := s.imported("jsmith"); jane.ID == john.ID || s.imported(john.ID).Email != john.Email {
		t.Errorf("want two accounts: %+v", jane)
	}

	send(oldID(2)+",ada,ada@example.org,yes,", oneCreated)
	send("3,ada,other@example.org,yes,", oneRefused)
	must(t, s.store.Check())
}

func TestRowWithAnotherUsernameOnlyDisablesItsUser(t *testing.T) {
	s := newStack(t)
	send := func(row, want string) {
		t.Helper()
		s.upload(fileOf("users.csv", "id,username,email,is_active\n"+row), want)
	}

	send("5,mmiller,m@example.org,yes", oneCreated)
	s.upload(fileOf("others.csv", "id,username\n5,stranger"), oneCreated)

	for _, step := range []struct {
		row, outcome string
		isActive     bool
	}{
		{"5,mjones,j@example.org,yes", oneRefused, true},
		{"5,mjones,j@example.org,no", oneRefused, false},
		{"5,mmiller,m@example.org,yes", oneUpdated, true},
		{"5,mjones,not an address,no", oneRefused, false},
	} {
		send(step.row, step.outcome)
		if u := s.imported("mmiller"); u.IsActive != step.isActive || u.Email != "m@example.org" {
			t.Errorf("after %s: %+v", step.row, u)
		}
	}

	s.renameImported("mmiller", "mjones")
	send("5,mjones,j@example.org,yes", oneUpdated)

	if !s.imported("mjones").IsActive || !s.imported("stranger").IsActive {
		t.Error("want both users enabled")
	}
}

func TestFileWithRowNumbers(t *testing.T) {
	s := newStack(t)
	s.upload(fileOf("users.csv", "username\nada\nben"), "user +2 ~0 =0 !0")
	s.upload(fileOf("users.csv", "id,username,first_name\n1,ada,A\n2,ben,B"), "user +0 ~2 =0 !0")

	sorted := fileOf("users.csv", "id,username,is_active\n1,ben,no\n2,ada,yes")
	get[api.ImportFileReport](s, uploadOf(t, sorted).as(s.admin.AccessToken))

	if !s.imported("ada").IsActive || s.imported("ben").IsActive {
		t.Error("want only ben disabled")
	}

	// A spreadsheet counts its header too. The newcomer in dan's line must not get his account.
	s.upload(fileOf("crew.csv", "id,username\n2,cem\n3,dan"), "user +2 ~0 =0 !0")
	s.upload(fileOf("crew.csv", "id,username\n2,cem\n3,eve"), "user +0 ~0 =1 !1")

	if s.standingOf("dan") != "true []" || s.standingOf("eve") != "none" {
		t.Error("want dan unchanged, and eve refused")
	}
}

func TestFileGivesNoProtectedAccess(t *testing.T) {
	s := newStack(t)
	admin := s.admin.AccessToken
	get[api.Role](s, post("/admin/roles", `{"name":"ops","scopes":["admin:users"]}`).as(admin))
	for _, group := range []string{
		`{"name":"Admins","roles":["admin"]}`,
		`{"name":"Finance","protected":true}`,
		`{"name":"Payroll","parents":["Finance"]}`,
		`{"name":"Staff"}`,
	} {
		get[api.Group](s, post("/admin/groups", group).as(admin))
	}

	refusals := func(file api.ImportFileRequest) (count int) {
		for _, n := range get[api.ImportFileReport](s, uploadOf(t, file).as(admin)).Notes {
			if n.Outcome == api.ImportRefused && n.Rule == api.RuleProtected {
				count++
			}
		}
		return count
	}

	const header = "username,roles,groups,is_active\n"
	file := fileOf("wiki.csv", header+"ada,,admins,yes\nben,,Finance,yes\ncem,,Payroll,yes\ndan,ops,,yes\neve,support,Staff,yes")
	for _, file.DryRun = range []bool{true, false} {
		if got := refusals(file); got != 4 {
			t.Errorf("dry run %t: %d rows are refused", file.DryRun, got)
		}
	}
	s.run([]scenario{{"the refused user", fetch("/admin/users/ada").as(admin), 404, nil, nil}})

	for _, file.Administrators = range []bool{true, false} { // members stay without the option
		if refusals(file) > 0 || !slices.Contains(s.imported("ada").Groups, "Admins") {
			t.Errorf("administrators %t: %+v", file.Administrators, s.imported("ada"))
		}
	}

	got := refusals(fileOf("wiki.csv", header+"eve,,Admins,no"))
	if eve := s.imported("eve"); got != 1 || eve.IsActive || len(eve.Groups) > 0 {
		t.Errorf("a refused row must only take access away: %+v", eve)
	}

	const realm = `{"realm":"ship","groups":[{"name":"crew","path":"/crew","realmRoles":["ops"]}],` +
		`"users":[{"username":"fay","enabled":true,"groups":["/crew"]}]}`
	if refusals(fileOf("realm.json", realm)) != 1 || len(s.imported("fay").Groups) > 0 {
		t.Errorf("a new group has got a protected role: %+v", s.imported("fay"))
	}
}

func TestFileKeepsATemporaryAdministratorTemporary(t *testing.T) {
	s := newStack(t)
	admin := s.admin.AccessToken
	get[api.Group](s, post("/admin/groups", `{"name":"Admins","roles":["admin"]}`).as(admin))
	s.upload(fileOf("wiki.csv", "username,email,groups\nada,ada@example.org,"), oneCreated)
	get[api.MembersChanged](s, patch("/admin/groups/Admins/members", `{"add":["ada"],"until":"2099-01-01T00:00:00Z"}`).as(admin))

	get[api.ImportFileReport](s, uploadOf(t, fileOf("wiki.csv", "username,groups\nada,Admins")).as(admin))

	s.run([]scenario{{"the end", fetch("/admin/groups/Admins/members").as(admin), 200, []string{"2099-01-01"}, nil}})
}
