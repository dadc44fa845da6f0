package httpapi_test

import (
	"testing"
	"time"
)

func TestTemporaryRightsGiveNothingLasting(t *testing.T) {
	s := newStack(t)
	s.makeFinance()
	s.limited("tess", "read:users")
	s.limited("apps", "admin:clients")
	end := `"` + time.Now().Add(time.Hour).Format(time.RFC3339) + `"`
	s.asOperator(
		patch("/admin/users/tess", `{"roles":["admin"],"role_ends":{"admin":`+end+`}}`),
		patch("/admin/users/apps", `{"roles":["apps","admin"],"role_ends":{"admin":`+end+`}}`),
		post("/admin/clients", `{"client_id":"keystone-cli","name":"C","client_type":"public","is_trusted":true,"first_party":true,
			"redirect_uris":["http://127.0.0.1/a","http://127.0.0.1/b"]}`),
	)
	tess, apps := s.login("tess", "").AccessToken, s.login("apps", "").AccessToken
	const cli = "/admin/clients/keystone-cli"
	redirect := patch(cli, `{"redirect_uris":["https://tess.example/cb"]}`)
	var rows []scenario
	for _, c := range []call{
		redirect,
		patch(cli, `{"grant_types":["authorization_code","refresh_token","password"]}`),
		patch(cli, `{"passkey_origins":["https://tess.example"]}`),
		remove(cli),
		post("/admin/clients", `{"client_id":"mine","name":"M"}`),
		post("/admin/configuration", `{"configuration":{"clients":[{"client_id":"mine","name":"M"}]}}`),
		post("/admin/users", `{"username":"twin","password":"Known-To-Tess-For-Good-7"}`),
		post("/admin/users/bob/api-keys", `{"name":"key"}`),
		post("/admin/users/bob/setup-link", `{}`),
		post("/admin/users", `{"username":"twin","email":"twin@tess.example","without_password":true}`),
		patch("/admin/users/bob", `{"phone":"+4930123456"}`),
		patch("/admin/users/bob", `{"email":"mine@tess.example"}`),
		patch("/admin/users/tess", `{"attributes":{"policy":"consoleAdmin"}}`),
		patch("/admin/groups/Finance/members", `{"add":["tess"]}`),
		patch("/admin/groups/Finance", `{"managed_by":["Interns"]}`),
		post("/admin/invitations", `{"groups":["Finance"]}`),
		post("/admin/providers", `{"kind":"github","client_id":"x"}`),
		post("/admin/webhooks", `{"title":"Mine","url":"https://127.0.0.1/events"}`),
		post("/admin/site-profiles", `{"name":"mine"}`),
		post("/admin/authority/certificates", `{"names":["wiki.ship.example"],"csr":"x"}`),
		post("/admin/authority/domains", `{"domain":"ship.example"}`),
		patch("/admin/settings", `{"settings":{"ACCESS_TOKEN_EXPIRE_MINUTES":"600"}}`),
	} {
		rows = append(rows, scenario{"giving", c.as(tess), 403, []string{"only for a limited time"}, nil})
	}
	s.run(append(rows,
		scenario{"beyond the lasting scopes", redirect.as(apps), 403, []string{"only for a limited time"}, nil},
		scenario{"within the lasting scopes", post("/admin/clients", `{"client_id":"plain","name":"P"}`).as(apps), 201, nil, nil},
		scenario{"a guest", post("/admin/users", `{"username":"guest","email":"guest@tess.example","without_password":true,"expires_at":`+end+`}`).as(tess), 201, nil, nil},
		scenario{"the guest's link", post("/admin/users/guest/setup-link", `{}`).as(tess), 201, nil, nil},
		scenario{"the guest's name", patch("/admin/users/guest", `{"first_name":"G","attributes":{"room":"7"}}`).as(tess), 200, nil, nil},
		scenario{"vouching for an address", patch("/admin/users/guest", `{"is_verified":true}`).as(tess), 403, []string{"limited time"}, nil},
		scenario{"keeping the guest", patch("/admin/users/guest", `{"expires_at":null}`).as(tess), 403, []string{"limited time"}, nil},
		scenario{"a text", patch(cli, `{"description":"For administrators"}`).as(tess), 200, nil, nil},
		scenario{"fewer addresses", patch(cli, `{"redirect_uris":["http://127.0.0.1/a"]}`).as(tess), 200, nil, nil},
		scenario{"disabling", patch(cli, `{"is_active":false}`).as(tess), 200, nil, nil},
		scenario{"a stricter setting", patch("/admin/settings", `{"settings":{"KEYSTONE_COMMAND_LINE_LOGIN":"false"}}`).as(tess), 200, nil, nil},
		scenario{"a colleague's group", patch("/admin/groups/Finance/members", `{"add":["bob"]}`).as(tess), 200, nil, nil},
		scenario{"an own group, until the end", patch("/admin/groups/Finance/members", `{"add":["tess"],"until":`+end+`}`).as(tess), 200, nil, nil},
	))
}
