//go:build system

package browsers_test

import (
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestApplicationsAskForAPasskey: people are led to theirs, and the application is told the acr that it asked for if the login was at
// least that strong.
func TestApplicationsAskForAPasskey(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	app := testcluster.NewApplication(t, c, nil)
	demand := func(acr string) oauth2.AuthCodeOption {
		return oauth2.SetAuthURLParam("claims", `{"id_token": {"acr": {"essential": true, "values": ["`+acr+`"]}}}`)
	}

	told := func(b *testcluster.Browser, want string) {
		t.Helper()
		var said struct{ ACR string }
		if _, token := app.Exchange(b.Answered("code")); token.Claims(&said) != nil || said.ACR != want {
			t.Errorf("the ID token has the acr %q, want %q", said.ACR, want)
		}
	}
	for name, asks := range map[string]oauth2.AuthCodeOption{"ann": oauth2.SetAuthURLParam("acr_values", "phr"), "bob": demand("phr")} {
		c.CreateUser(name)
		b := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/login").LogIn(name)
		if b.Open(app.Request(demand("phr"))); b.Answered("error") != "unmet_authentication_requirements" {
			t.Errorf("without a passkey, %s got %s", name, b.Back)
		}

		k := testcluster.AddPasskey(t, c, name)
		b.Open(app.Request(asks)).Shows(`id="factor-passkey"`).UsePasskey(k)
		told(b, "phr")
		told(b.Open(app.Request(demand("mfa"))), "mfa")
		told(b.Open(app.Request()), "phr")
		b = testcluster.NewBrowser(t, c).Open(app.Request(demand("mfa")))
		b.UsePasskey(k)
		told(b, "mfa")
	}
}
