//go:build system

package browsers_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestConsole: an administrator's browser gets a token that is worth what the person holds at each moment, on each node, and dies
// with the browser session. Nobody else's does.
func TestConsole(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("ada", "admin")
	c.CreateUser("eve", "admin") // one has to stay
	c.CreateUser("bob", "user")
	b := testcluster.NewBrowser(t, c)
	if _, status := b.ConsoleToken("same-origin"); status != http.StatusUnauthorized {
		t.Errorf("a browser in which nobody is signed in: %d", status)
	}
	b.Open(testcluster.Issuer + "/console/users?search=bob")
	if b.At.Path != "/login" {
		t.Fatalf("the console led to %s", b.At)
	}
	b.LogIn("ada")
	if b.At.RequestURI() != "/console/users?search=bob" || !strings.Contains(b.Page, "/console/assets/") {
		t.Errorf("the sign-in led to %s:\n%s", b.At, b.Page)
	}
	for _, site := range []string{"", "none", "same-site", "cross-site"} {
		if token, status := b.ConsoleToken(site); status != http.StatusForbidden || token != "" {
			t.Errorf("a request from %q: %d", site, status)
		}
	}
	b.Open(testcluster.Issuer + "/account").Follow("console")
	if b.At.Path != "/console" {
		t.Errorf("the link to the console led to %s", b.At)
	}
	token, status := b.ConsoleToken("same-origin")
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
	if _, status := b.ConsoleToken("same-origin"); status != http.StatusForbidden {
		t.Errorf("somebody who is no administrator any more: %d", status)
	}
	if _, err := c.Nodes[0].Operator().SetRoles(t.Context(), "ada", []string{"admin"}); err != nil {
		t.Fatal(err)
	}
	everyNode("")
	b.Open(testcluster.Issuer + "/logout").Browser.Submit("logout-confirm")
	everyNode(iam.InvalidToken)

	other := testcluster.NewBrowser(t, c)
	other.Open(testcluster.Issuer + "/login?next=" + "https://evil.example/console").LogIn("bob")
	if other.At.Path != "/account" {
		t.Errorf("the sign-in led to %s", other.At)
	}
	if _, status := other.ConsoleToken("same-origin"); status != http.StatusForbidden {
		t.Errorf("somebody without rights over Keystone: %d", status)
	}
}

// TestConsoleHasItsOwnLimit: an administrator who clicks briskly does not wait, and does not hold up their own scripts.
func TestConsoleHasItsOwnLimit(t *testing.T) {
	testcluster.InParallel(t)
	const limit = 3
	c := testcluster.StartProvider(t, func(c *node.Config) {
		c.NoLimits, c.Settings.Rates.API = false, iam.Rate{Count: limit, Milliseconds: time.Hour.Milliseconds()}
	})

	c.CreateUser("ada", "admin")
	b := testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer + "/console")
	b.LogIn("ada")
	console, _ := b.ConsoleToken("same-origin")
	script, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{
		Username: "ada",
		Password: testcluster.Password,
	})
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
