package testcluster_test

import (
	"sync"
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
)

// TestDeviceLogin logs a device in with the library of most Go programs. Each request goes to another node.
func TestDeviceLogin(t *testing.T) {
	inParallel(t)
	c := provider(t)
	alice := c.CreateUser("alice")
	tv := newApplication(t, c, func(client *iam.Client) {
		client.Grants = []string{iam.GrantRefreshToken, iam.GrantDeviceCode}
	})
	start := func() *oauth2.DeviceAuthResponse {
		t.Helper()
		d, err := tv.config.DeviceAuth(tv.ctx)
		if err != nil {
			t.Fatal(err)
		}
		d.Interval = 1 // the first answer is there already
		return d
	}
	d := start()
	b := newBrowser(t, c).open(d.VerificationURIComplete).shows(d.UserCode).submit("user_code", d.UserCode).shows("The Shop").logIn("alice")
	b.shows(`id="device-warning"`).shows(d.UserCode).submit("answer", "allow").shows(`id="device-done"`)
	tokens, err := tv.config.DeviceAccessToken(tv.ctx, d)
	if err != nil {
		t.Fatal(err)
	}
	b.open(issuer+"/logout").submit("answer", "confirm")
	info, err := tv.provider.UserInfo(tv.ctx, oauth2.StaticTokenSource(tokens))
	if err != nil || info.Subject != alice.ID {
		t.Errorf("after the browser has signed out, userinfo says %+v, %v", info, err)
	}

	// Of many polls at once, one gets tokens.
	d = start()
	newBrowser(t, c).open(d.VerificationURI).submit("user_code", d.UserCode).logIn("alice").submit("answer", "allow").shows(`id="device-done"`)
	answers := make([]*oauth2.Token, 6)
	var all sync.WaitGroup
	for i := range answers {
		all.Go(func() { answers[i], _ = tv.config.DeviceAccessToken(tv.ctx, d) })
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
