//go:build system

package browsers_test

import (
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestLogInWithKeystone(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	alice := c.CreateUser("alice")
	app := testcluster.NewApplication(t, c, nil)
	b := testcluster.NewBrowser(t, c).Open(app.Request()).Shows("The Shop").LogIn("alice")
	if b.Answered("state") != "the state" || b.Answered("iss") != testcluster.Issuer {
		t.Errorf("the answer is %s", b.Back)
	}
	tokens, said := app.Exchange(b.Answered("code"))
	if said.Subject != alice.ID || said.Nonce != "the nonce" || said.VerifyAccessToken(tokens.AccessToken) != nil {
		t.Errorf("the ID token says %+v", said)
	}
	info, err := app.Provider.UserInfo(app.Ctx, oauth2.StaticTokenSource(tokens))
	if err != nil || info.Subject != alice.ID || info.Email != "alice@example.org" {
		t.Errorf("userinfo says %+v, %v", info, err)
	}
	renewed, err := app.Config.TokenSource(app.Ctx, &oauth2.Token{RefreshToken: tokens.RefreshToken}).Token()
	if err != nil || renewed.AccessToken == tokens.AccessToken {
		t.Errorf("the refresh came to %+v, %v", renewed, err)
	}

	// The next request needs no password, on whatever node, and none at all may show a page.
	if code := b.Open(app.Request()).Answered("code"); code == "" {
		t.Error("somebody who is signed in is asked again")
	}
	if code := b.Open(app.Request(oauth2.SetAuthURLParam("prompt", "none"))).Answered("code"); code == "" {
		t.Error("prompt=none fails for somebody who is signed in")
	}
	if got := testcluster.NewBrowser(t, c).Open(app.Request(oauth2.SetAuthURLParam("prompt", "none"))).Answered("error"); got != "login_required" {
		t.Errorf("prompt=none without a login: %q", got)
	}

	// A code is good once, and what it opened ends when it is used again.
	code := b.Open(app.Request()).Answered("code")
	stolen, _ := app.Exchange(code)
	if _, err := app.Config.Exchange(app.Ctx, code, oauth2.VerifierOption(testcluster.Verifier)); err == nil {
		t.Error("a code is good twice")
	}
	if _, err := app.Provider.UserInfo(app.Ctx, oauth2.StaticTokenSource(stolen)); err == nil {
		t.Error("what a code opened goes on after its second use")
	}
}
