//go:build system

package operation_test

import (
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestCommandLineClientGivesNothingWithoutApproval(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Settings.URL = testcluster.Issuer })
	n, ctx := c.Nodes[0], t.Context()
	c.CreateUser("alice", "admin")
	var logins sync.WaitGroup
	for range 3 {
		logins.Go(func() {
			if _, err := n.Client().StartDevice(ctx, iam.CommandLineClient); client.CodeOf(err) != "unauthorized_client" {
				t.Errorf("no administrator has allowed the device grant: %v", err)
			}
		})
	}
	logins.Wait()
	cookies, err := n.Client().SignIn(ctx, "alice", testcluster.Password)
	if err != nil {
		t.Fatal(err)
	}
	challenge := "&code_challenge_method=S256&code_challenge=" + strings.Repeat("a", 43)
	for query, want := range map[string]string{
		"http://127.0.0.1:5000/keystone-login" + challenge: "account_selection_required",
		"http://127.0.0.1:5000/keystone-login":             "invalid_request",
		"https://shop.example/keystone-login" + challenge:  "", // no redirect at all
	} {
		request, _ := url.ParseQuery("response_type=code&client_id=" + iam.CommandLineClient + "&redirect_uri=" + query)
		if got, err := n.Client().WithCookies(cookies).Authorize(ctx, request); got.Has("code") || got.Get("error") != want {
			t.Errorf("%s: %v, %v", query, got, err)
		}
	}
	token := testcluster.Login(t, n, "alice").AccessToken
	for _, row := range [][2]string{
		{"token", "grant_type=client_credentials"},
		{"token", "grant_type=password&username=alice&password=" + url.QueryEscape(testcluster.Password)},
		{"token", "grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token_type=urn:ietf:params:oauth:token-type:access_token&subject_token=" + token},
		{"introspect", "token=" + token},
	} {
		form, _ := url.ParseQuery(row[1] + "&client_id=" + iam.CommandLineClient)
		answer, err := http.PostForm("http://"+n.Config().HTTP+"/oauth2/"+row[0], form)
		if err != nil {
			t.Fatal(err)
		}
		_ = answer.Body.Close()
		if answer.StatusCode < http.StatusBadRequest || answer.StatusCode > http.StatusForbidden {
			t.Errorf("%s %s: %s", row[0], form.Get("grant_type"), answer.Status)
		}
	}

	if _, err := n.Operator().PatchClient(ctx, iam.CommandLineClient, api.PatchClientRequest{IsActive: api.To(new(false))}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Operator().Apply(ctx, api.ApplyRequest{Prune: true, Configuration: api.Configuration{Clients: []api.ClientSpec{{ClientID: "shop"}}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Client().StartDevice(ctx, iam.CommandLineClient); client.CodeOf(err) != "invalid_client" {
		t.Errorf("a login brought the disabled client back: %v", err)
	}
}
