//go:build clusters

package main

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// limitedChanges are allowed changes of people with few permissions. max manages a group, and hugh may only administer users.
var limitedChanges = []terminalChange{
	{"request create --group Tills $EVE", `│ (?P<ID>[0-9a-f-]{36}) `},
	{"request approve $ID --until never $MAX", `Approved the request\.`},
	{"group remove Tills eve $MAX", `Removed eve from Tills\.`},
	{"group add Tills eve $MAX", `Added eve to Tills\.`},
	{"user create --username newcomer $HUGH", `Created the user newcomer\.`},
	{"user reset-password newcomer $HUGH", `Changed the password of newcomer`},
	{"user update newcomer --first-name Nia $HUGH", `  first_name: none → "Nia"`},
}

// The audit log records every refusal, so a command must not try lookups that its caller may not make.
func TestAllowedChangesCauseNoRefusals(t *testing.T) {
	c := startForTerminal(t)
	t.Chdir(t.TempDir())
	t.Setenv("KEYSTONE_DATA", c.Nodes[0].Dir)
	target, err := url.Parse(c.Nodes[0].Config().Settings.URL)
	if err != nil {
		t.Fatal(err)
	}
	watcher := httptest.NewServer(testcluster.WholeRequests(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) },
		ModifyResponse: func(r *http.Response) error {
			if r.StatusCode == http.StatusForbidden {
				t.Errorf("%s %s was refused", r.Request.Method, r.Request.URL.Path)
			}
			return nil
		},
	}))
	t.Cleanup(watcher.Close)

	variables := map[string]string{}
	run := func(rows ...terminalChange) {
		for _, row := range rows {
			if err := row.run(t, variables); err != nil {
				t.Fatal(err)
			}
		}
	}
	run(terminalChange{line: "role create personnel --scope admin:users"})
	c.CreateUser("hugh", "user", "personnel")
	c.CreateUser("max", "user")
	c.CreateUser("eve", "user")
	run(terminalChange{line: "group create Leads"}, terminalChange{line: "group add Leads max"},
		terminalChange{line: "group create Tills --managed-by Leads --allow-requests"})
	for variable, name := range map[string]string{"HUGH": "hugh", "MAX": "max", "EVE": "eve"} {
		tokens, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{
			Username: name,
			Password: testcluster.Password,
		})
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, name+".token", tokens.AccessToken)
		variables[variable] = "--url " + watcher.URL + " --token-file " + name + ".token"
	}
	run(limitedChanges...)
}
