//go:build system

package browsers_test

import (
	"errors"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestSecondFactor is the way of a person whose account needs one, with each request at another node.
func TestSecondFactor(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Settings.SecondFactor, c.Settings.Lockout.Attempts = iam.PolicyRequired, 0 })
	c.CreateUser("ann")
	app := testcluster.NewApplication(t, c, nil)

	b := testcluster.NewBrowser(t, c)
	b.Open(app.Request()).LogIn("ann")
	secret, codes := b.SetUp()
	used := b.ConfirmedWith
	if len(codes) != 10 {
		t.Fatalf("%d recovery codes", len(codes))
	}
	if b.Follow("factor-continue"); b.Answered("code") == "" {
		t.Error("the application got no code")
	}
	var said struct{ ACR string }
	if _, token := app.Exchange(b.Answered("code")); token.Claims(&said) != nil || said.ACR != "mfa" {
		t.Errorf("the ID token has the acr %q", said.ACR)
	}

	b = testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer + "/login").LogIn("ann").Shows(`id="factor-submit"`)
	b.Submit("code", used).Shows(`id="code-fault"`)
	b.Submit("code", testcluster.CodeAt(t, secret, 1)).Shows(`id="nav-sign-out"`)
	b = testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer+"/login").LogIn("ann").Follow("factor-recovery").Submit("code", codes[0]).Shows(`id="nav-sign-out"`)

	// Another app takes the place of the first one.
	b.Open(testcluster.Issuer + "/account").Follow("factor-add")
	found := testcluster.ShownSecret.FindStringSubmatch(b.Shows(`id="qr"`).Page)
	b.Submit("code", testcluster.CodeAt(t, strings.ReplaceAll(found[1], " ", ""), 0)).Shows(`id="changed"`)
	first := regexp.MustCompile(`name="remove-factor" value="([^"]*)"`).FindStringSubmatch(b.Page)
	b.Submit("remove-factor", first[1]).Shows(`id="changed"`)
	if b.Submit("new-codes", "1").Shows(`id="recovery-codes"`); strings.Contains(b.Page, codes[2]) {
		t.Error("the recovery codes are the old ones")
	}
	codes = nil
	for _, code := range testcluster.ShownCode.FindAllStringSubmatch(b.Page, -1) {
		codes = append(codes, code[1])
	}
	last := regexp.MustCompile(`name="remove-factor" value="([^"]*)"`).FindStringSubmatch(b.Open(testcluster.Issuer + "/account").Page)
	b.Submit("remove-factor", last[1]).Shows(`id="fault"`)

	t.Run("one code opens one session", func(t *testing.T) { oneSession(t, c, codes) })
}

// Reset links and "Not you?" lead to the sign-in page with other=1, which shows the form even to somebody who is signed in.
func TestFirstFactorLeadsOnAfterSwitchingAccounts(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Settings.SecondFactor = iam.PolicyRequired })
	c.CreateUser("ann")
	b := testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer + "/login?other=1").LogIn("ann")
	b.SetUp()
	b.Follow("factor-continue").Shows(`id="nav-sign-out"`)
}

// oneSession sends each code many times at once, to all nodes.
func oneSession(t *testing.T, c *testcluster.Cluster, codes []string) {
	for _, code := range codes[:8] {
		var needed *client.Error
		_, err := c.Nodes[1].Client().Login(t.Context(), api.TokenRequest{Username: "ann", Password: testcluster.Password})
		if !errors.As(err, &needed) || needed.MFAToken == "" || len(needed.Methods) != 2 {
			t.Fatalf("a login without the second factor: %v", err)
		}

		var mu sync.Mutex
		opened := 0
		var all sync.WaitGroup
		for i := range 12 {
			all.Go(func() {
				_, err := c.Nodes[i%3].Client().Login(t.Context(), api.TokenRequest{MFAToken: needed.MFAToken, OTP: code})
				mu.Lock()
				defer mu.Unlock()

				if err == nil {
					opened++
				} else if code := client.CodeOf(err); code != "invalid_grant" && code != "rate_limit_exceeded" {
					t.Errorf("%v", err)
				}
			})
		}

		if all.Wait(); opened != 1 {
			t.Errorf("one code opened %d sessions", opened)
		}

		// Copies that come after the login are wrong codes. Together with the next round they would lock the account.
		if _, err := c.Nodes[0].Operator().UnlockUser(t.Context(), "ann"); err != nil {
			t.Fatal(err)
		}
	}
}

// TestFactorsAreRestored with a backup. Under another secret the seeds of the apps are lost, and the recovery codes are not.
func TestFactorsAreRestored(t *testing.T) {
	testcluster.InParallel(t)
	old := testcluster.Start(t, 1)
	old.CreateUser("alice")
	ann := old.Nodes[0].Client().WithToken(testcluster.Login(t, old.Nodes[0], "alice").AccessToken)
	app, err := ann.NewTOTP(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	added, err := ann.ConfirmTOTP(t.Context(), app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(t, app.Secret, 0)})
	if err != nil {
		t.Fatal(err)
	}

	file, _ := testcluster.TakeBackup(t, old.Nodes[0])
	logIn := func(c *testcluster.Cluster, code, want string) {
		t.Helper()
		_, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{
			Username: "alice",
			Password: testcluster.Password,
			OTP:      code,
		})
		if got := client.CodeOf(err); got != want || err != nil && got == "" {
			t.Errorf("a login after the restore: %v, want %q", err, want)
		}
	}

	same, _ := testcluster.RestoreBackup(t, 1, file, false, testcluster.RestoreAs(old.Nodes[0]))
	logIn(same, testcluster.CodeAt(t, app.Secret, 1), "")
	other, _ := testcluster.RestoreBackup(t, 1, file, true, func(*node.Config) {})
	logIn(other, testcluster.CodeAt(t, app.Secret, 1), "invalid_grant")
	logIn(other, added.RecoveryCodes[0], "")
}

// TestWrongCodesLockEverywhere: wrong codes and wrong passwords count together, over all nodes.
func TestWrongCodesLockEverywhere(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 3, func(c *node.Config) { c.NoLimits = true })
	c.CreateUser("alice")
	ann := c.Nodes[0].Client().WithToken(testcluster.Login(t, c.Nodes[0], "alice").AccessToken)
	app, err := ann.NewTOTP(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ann.ConfirmTOTP(t.Context(), app.ID, api.ConfirmTOTPRequest{Code: testcluster.CodeAt(t, app.Secret, 0)}); err != nil {
		t.Fatal(err)
	}

	attempt := func(n int, password, code string) string {
		_, err := c.Nodes[n%3].Client().Login(t.Context(), api.TokenRequest{Username: "alice", Password: password, OTP: code})
		return client.CodeOf(err)
	}

	// A wrong password gets the same answer whether there is a second factor, none, or no such account.
	refusal := func(name string) client.Error {
		var e *client.Error
		_, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{Username: name, Password: "Wrong-Password-1"})
		if !errors.As(err, &e) {
			t.Fatalf("%s: %v", name, err)
		}
		return client.Error{Status: e.Status, Code: e.Code, Description: e.Description, MFAToken: e.MFAToken}
	}

	c.CreateUser("bob")

	if with, without, nobody := refusal("alice"), refusal("bob"), refusal("nobody"); with.Error() != without.Error() || with.Error() != nobody.Error() || with.MFAToken != "" {
		t.Errorf("wrong passwords get %v, %v and %v", with, without, nobody)
	}

	for n := range 4 {
		password, code := testcluster.Password, "000000"
		if n%2 == 1 {
			password, code = "Wrong-Password-1", testcluster.CodeAt(t, app.Secret, 1)
		}
		if got := attempt(n, password, code); got != "invalid_grant" {
			t.Fatalf("attempt %d: %q", n+1, got)
		}
	}

	for n := range c.Nodes {
		if got := attempt(n, testcluster.Password, testcluster.CodeAt(t, app.Secret, 1)); got != "account_locked" {
			t.Errorf("%s after five wrong attempts: %q", c.Nodes[n].Name, got)
		}
	}
}

// TestKnownDevice: in a browser that somebody chose to be known, the password is enough. It is enough for neither an application that
// wants a second factor nor a change of factors, until the person signs out everywhere.
func TestKnownDevice(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) {
		c.Settings.SecondFactor, c.Mail = iam.PolicyRequired, make(testcluster.Mailbox, 100)
	})
	c.CreateUser("ann")
	app := testcluster.NewApplication(t, c, nil)
	b := testcluster.NewBrowser(t, c)
	b.Open(testcluster.Issuer + "/login").LogIn("ann")
	secret, codes := b.SetUp()
	signOut := func() { b.Open(testcluster.Issuer+"/logout").Submit("answer", "confirm") }

	signOut()
	b.Open(testcluster.Issuer + "/login").LogIn("ann").Shows(`id="known"`)
	b.Submit("code", testcluster.CodeAt(t, secret, 1), "known", "1").Follow("nav-account").Shows(`name="forget-device"`)
	signOut()
	b.Open(app.Request()).LogIn("ann")
	var said struct{ ACR string }
	if _, token := app.Exchange(b.Answered("code")); token.Claims(&said) != nil || said.ACR != "pwd" {
		t.Errorf("the ID token has the acr %q", said.ACR)
	}
	b.Open(testcluster.Issuer+"/account/profile").Submit("email", "thief@example.org").Shows(`id="current_password-fault"`)
	b.Open(testcluster.Issuer + "/account").Shows(`id="factor-login"`).Follow("factor-login").LogIn("ann").Shows(`id="factor-submit"`)

	b.Open(testcluster.Issuer+"/account").Submit("everywhere", "1")
	b.Open(testcluster.Issuer+"/login").LogIn("ann").Shows(`id="factor-submit"`).Follow("factor-recovery").Submit("code", codes[0])
	if b.Shows(`id="nav-sign-out"`).Follow("nav-account"); strings.Contains(b.Page, "forget-device") {
		t.Error("the device is known after the person has signed out everywhere")
	}
}
