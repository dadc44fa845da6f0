//go:build system

package browsers_test

import (
	"net/http"
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestRolesThatNeedAFactor: somebody who is given such a role gets none of its rights by the logins of before, by whatever way.
func TestRolesThatNeedAFactor(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("ann")
	c.CreateUser("eve", "admin") // one has to stay
	app := testcluster.NewApplication(t, c, nil)
	before := testcluster.Login(t, c.Nodes[0], "ann")
	b := testcluster.NewBrowser(t, c).Open(app.Request()).LogIn("ann")
	tokens, _ := app.Exchange(b.Answered("code"))
	unused := b.Open(app.Request()).Answered("code")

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
			request.ClientID, request.ClientSecret = app.Config.ClientID, app.Config.ClientSecret
		}
		if _, err := c.Nodes[2].Client().Refresh(t.Context(), request); client.CodeOf(err) != "invalid_grant" {
			t.Errorf("a refresh: %v", err)
		}
	}
	if _, err := app.Config.Exchange(app.Ctx, unused, oauth2.VerifierOption(testcluster.Verifier)); err == nil {
		t.Error("a code of before was exchanged")
	}
	if _, status := b.ConsoleToken("same-origin"); status != http.StatusUnauthorized {
		t.Errorf("the console: %d", status)
	}
	b.Open(testcluster.Issuer + "/login?next=/console").LogIn("ann").SetUp()
	if b.Follow("factor-continue"); b.At.Path != "/console" {
		t.Errorf("after the login, the browser is at %s", b.At)
	}
	if _, status := b.ConsoleToken("same-origin"); status != http.StatusOK {
		t.Errorf("the console after a login with a second factor: %d", status)
	}
}
