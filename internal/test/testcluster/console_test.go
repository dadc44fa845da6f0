package testcluster_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// consoleToken asks for the console's access token, as a page of the given site.
func (b *browser) consoleToken(site string) (token string, status int) {
	b.Helper()
	request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, issuer+"/session/token", nil)
	if err != nil {
		b.Fatal(err)
	}
	if site != "" {
		request.Header.Set("Sec-Fetch-Site", site)
	}
	answer, err := b.HTTP.Do(request)
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()
	var got api.TokenResponse
	if err := json.UnmarshalRead(answer.Body, &got); err != nil && answer.StatusCode == http.StatusOK {
		b.Fatal(err)
	}
	if got.RefreshToken != "" || got.ExpiresIn > 900 {
		b.Errorf("the console got more than a token for 15 minutes: %+v", got)
	}
	return got.AccessToken, answer.StatusCode
}

// TestConsole: an administrator's browser gets a token that is worth what the person holds at each moment, on each node, and dies
// with the browser session. Nobody else's does.
func TestConsole(t *testing.T) {
	inParallel(t)
	c := provider(t)
	c.CreateUser("ada", "admin")
	c.CreateUser("eve", "admin") // one has to stay
	c.CreateUser("bob", "user")
	b := newBrowser(t, c)
	if _, status := b.consoleToken("same-origin"); status != http.StatusUnauthorized {
		t.Errorf("a browser in which nobody is signed in: %d", status)
	}
	b.open(issuer + "/console/users?search=bob")
	if b.At.Path != "/login" {
		t.Fatalf("the console led to %s", b.At)
	}
	b.logIn("ada")
	if b.At.RequestURI() != "/console/users?search=bob" || !strings.Contains(b.Page, "/console/assets/") {
		t.Errorf("the sign-in led to %s:\n%s", b.At, b.Page)
	}
	for _, site := range []string{"", "none", "same-site", "cross-site"} {
		if token, status := b.consoleToken(site); status != http.StatusForbidden || token != "" {
			t.Errorf("a request from %q: %d", site, status)
		}
	}
	b.open(issuer + "/account").Follow("console")
	if b.At.Path != "/console" {
		t.Errorf("the link to the console led to %s", b.At)
	}
	token, status := b.consoleToken("same-origin")
	if status != http.StatusOK {
		t.Fatalf("the console: %d", status)
	}
	everyNode := func(want iam.Code) {
		t.Helper()
		for _, n := range c.Nodes {
			if _, err := n.Client().WithToken(token).User(t.Context(), "bob"); client.CodeOf(err) != string(want) {
				t.Errorf("%s: %v, want %q", n.Name, err, want)
			}
		}
	}
	everyNode("")
	if _, err := c.Nodes[0].Operator().SetRoles(t.Context(), "ada", []string{"user"}); err != nil {
		t.Fatal(err)
	}
	everyNode(iam.InsufficientScope)
	if _, status := b.consoleToken("same-origin"); status != http.StatusForbidden {
		t.Errorf("somebody who is no administrator any more: %d", status)
	}
	if _, err := c.Nodes[0].Operator().SetRoles(t.Context(), "ada", []string{"admin"}); err != nil {
		t.Fatal(err)
	}
	everyNode("")
	b.open(issuer + "/logout").Submit("logout-confirm")
	everyNode(iam.InvalidToken)

	other := newBrowser(t, c)
	other.open(issuer + "/login?next=" + "https://evil.example/console").logIn("bob")
	if other.At.Path != "/account" {
		t.Errorf("the sign-in led to %s", other.At)
	}
	if _, status := other.consoleToken("same-origin"); status != http.StatusForbidden {
		t.Errorf("somebody without rights over Keystone: %d", status)
	}
}

// TestConsoleHasItsOwnLimit: an administrator who clicks briskly does not wait, and does not hold up their own scripts.
func TestConsoleHasItsOwnLimit(t *testing.T) {
	inParallel(t)
	const limit = 3
	c := provider(t, func(c *node.Config) {
		c.NoLimits, c.Settings.Rates.API = false, iam.Rate{Count: limit, Milliseconds: time.Hour.Milliseconds()}
	})
	c.CreateUser("ada", "admin")
	b := newBrowser(t, c)
	b.open(issuer + "/console")
	b.logIn("ada")
	console, _ := b.consoleToken("same-origin")
	script, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: "ada", Password: testcluster.Password})
	if err != nil {
		t.Fatal(err)
	}
	for token, want := range map[string]int{console: 10 * limit, script.AccessToken: limit} {
		admitted := 0
		for range 11 * limit {
			if _, err := c.Nodes[0].Client().WithToken(token).User(t.Context(), "ada"); err == nil {
				admitted++
			} else if client.CodeOf(err) != string(iam.RateLimitExceeded) {
				t.Fatal(err)
			}
		}
		if admitted != want {
			t.Errorf("%d requests were admitted, want %d", admitted, want)
		}
	}
}
