package testcluster_test

import (
	"net/http"
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// TestRolesThatNeedAFactor: somebody who is given such a role gets none of its rights by the logins of before, by whatever way.
func TestRolesThatNeedAFactor(t *testing.T) {
	inParallel(t)
	c := provider(t)
	c.CreateUser("ann")
	c.CreateUser("eve", "admin") // one has to stay
	app := newApplication(t, c, nil)
	before := login(t, c.Nodes[0], "ann")
	b := newBrowser(t, c).open(app.request()).logIn("ann")
	tokens, _ := app.exchange(b.answered("code"))
	unused := b.open(app.request()).answered("code")

	operator := c.Nodes[1].Operator()
	if _, err := operator.PatchRole(t.Context(), "admin", api.PatchRoleRequest{SecondFactor: api.To(true)}); err != nil {
		t.Fatal(err)
	}
	if _, err := operator.SetRoles(t.Context(), "ann", []string{"user", "admin"}); err != nil {
		t.Fatal(err)
	}
	for _, refresh := range []string{before.RefreshToken, tokens.RefreshToken} {
		request := api.RefreshRequest{RefreshToken: refresh}
		if refresh == tokens.RefreshToken {
			request.ClientID, request.ClientSecret = app.config.ClientID, app.config.ClientSecret
		}
		if _, err := c.Nodes[2].Client().Refresh(t.Context(), request); client.CodeOf(err) != "invalid_grant" {
			t.Errorf("a refresh: %v", err)
		}
	}
	if _, err := app.config.Exchange(app.ctx, unused, oauth2.VerifierOption(verifier)); err == nil {
		t.Error("a code of before was exchanged")
	}
	if _, status := b.consoleToken("same-origin"); status != http.StatusUnauthorized {
		t.Errorf("the console: %d", status)
	}
	b.open(issuer + "/login?next=/console").logIn("ann").setUp()
	if b.follow("factor-continue"); b.At.Path != "/console" {
		t.Errorf("after the login, the browser is at %s", b.At)
	}
	if _, status := b.consoleToken("same-origin"); status != http.StatusOK {
		t.Errorf("the console after a login with a second factor: %d", status)
	}
}
