package httpapi_test

import "testing"

func TestChoosingPosixNamesAndNumbers(t *testing.T) {
	s := newStack(t)
	s.asOperator(post("/admin/groups", `{"name":"Crew"}`), post("/admin/clients", `{"client_id":"nas","name":"NAS","protocol":"ldap"}`))
	most := s.limited("most", "admin:users", "admin:roles", "admin:clients")
	bob := func(body string) call { return patch("/admin/users/bob/posix", body).as(s.admin.AccessToken) }
	crew := func(body string) call { return patch("/admin/groups/Crew", body).as(s.admin.AccessToken) }
	s.run([]scenario{
		{"assigned", fetch("/admin/users/root").as(s.admin.AccessToken), 200, []string{`"posix_name":"u-root"`, `"uid_number":18790481`, `"gid_number":1879048192`}, nil},
		{"without credentials", patch("/admin/users/bob/posix", `{"uid_number":5000}`), 401, nil, nil},
		{"without all scopes", patch("/admin/users/bob/posix", `{"uid_number":1000}`).as(most), 403, nil, nil},
		{"a group without all scopes", patch("/admin/groups/Crew", `{"gid_number":1000}`).as(most), 403, nil, nil},
		{"a new group without all scopes", post("/admin/groups", `{"name":"Ops","posix_name":"devops"}`).as(most), 403, nil, nil},
		{"the name that a group has", patch("/admin/groups/Crew", `{"posix_name":"crew","gid_number":null}`).as(most), 200, nil, nil},
		{"their own", patch("/admin/users/root/posix", `{"uid_number":1000}`).as(s.admin.AccessToken), 403, []string{"your own account"}, nil},
		{"nothing", bob(`{}`), 400, nil, nil},
		{"root's number", bob(`{"uid_number":0}`), 422, []string{`"field":"uid_number"`}, nil},
		{"a number that overflows", bob(`{"uid_number":4294972296}`), 422, []string{`"field":"uid_number"`}, nil},
		{"sudo's number", bob(`{"gid_number":27}`), 422, []string{`"field":"gid_number"`}, nil},
		{"a system name", bob(`{"posix_name":"systemd-resolve"}`), 422, []string{"system account"}, nil},
		{"an option", bob(`{"posix_name":"-rf"}`), 422, []string{`"field":"posix_name"`}, nil},
		{"another's name", bob(`{"posix_name":"alice"}`), 409, []string{"belongs to another user"}, nil},
		{"chosen", bob(`{"posix_name":"robert","uid_number":5000}`), 200, []string{`"posix_name":"robert"`, `"uid_number":5000`}, nil},
		{"root's group", crew(`{"gid_number":0}`), 422, []string{`"field":"gid_number"`}, nil},
		{"everybody's group", crew(`{"gid_number":1879048192}`), 422, []string{"keystone-users"}, nil},
		{"a system group", crew(`{"posix_name":"wheel"}`), 422, []string{"system account"}, nil},
		{"chosen for a group", crew(`{"posix_name":"sailors","gid_number":5000}`), 200, []string{`"posix_name":"sailors"`, `"gid_number":5000`}, nil},
	})
}
