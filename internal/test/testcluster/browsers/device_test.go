//go:build system

package browsers_test

import (
	"sync"
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestDeviceLogin logs a device in with the library of most Go programs. Each request goes to another node.
func TestDeviceLogin(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	alice := c.CreateUser("alice")
	tv := testcluster.NewApplication(t, c, func(client *iam.Client) {
		client.Grants = []string{iam.GrantRefreshToken, iam.GrantDeviceCode}
	})
	start := func() *oauth2.DeviceAuthResponse {
		t.Helper()
		d, err := tv.Config.DeviceAuth(tv.Ctx)
		if err != nil {
			t.Fatal(err)
		}
		d.Interval = 1 // the first answer is there already
		return d
	}
	d := start()
	b := testcluster.NewBrowser(t, c).Open(d.VerificationURIComplete).Shows(d.UserCode).Submit("user_code", d.UserCode).Shows("The Shop").LogIn("alice")
	b.Shows(`id="device-warning"`).Shows(d.UserCode).Submit("answer", "allow").Shows(`id="device-done"`)
	tokens, err := tv.Config.DeviceAccessToken(tv.Ctx, d)
	if err != nil {
		t.Fatal(err)
	}
	b.Open(testcluster.Issuer+"/logout").Submit("answer", "confirm")
	info, err := tv.Provider.UserInfo(tv.Ctx, oauth2.StaticTokenSource(tokens))
	if err != nil || info.Subject != alice.ID {
		t.Errorf("after the browser has signed out, userinfo says %+v, %v", info, err)
	}

	// Of many polls at once, one gets tokens.
	d = start()
	testcluster.NewBrowser(t, c).Open(d.VerificationURI).Submit("user_code", d.UserCode).LogIn("alice").Submit("answer", "allow").Shows(`id="device-done"`)
	answers := make([]*oauth2.Token, 6)
	var all sync.WaitGroup
	for i := range answers {
		all.Go(func() { answers[i], _ = tv.Config.DeviceAccessToken(tv.Ctx, d) })
	}
	all.Wait()
	successes := 0
	for _, tokens := range answers {
		if tokens != nil {
			successes++
		}
	}
	if successes != 1 {
		t.Errorf("a device code was good %d times", successes)
	}
}
