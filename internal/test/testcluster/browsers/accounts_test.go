//go:build system

package browsers_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestPeopleManageTheirAccounts(t *testing.T) {
	testcluster.InParallel(t)
	mail := make(testcluster.Mailbox, 100)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Mail = mail })
	app := testcluster.NewApplication(t, c, nil)

	// Who registers in the middle of a login arrives at the application.
	phone := testcluster.NewBrowser(t, c).Open(app.Request()).Follow("login-register")
	phone.Submit("username", "dora", "email", "dora@example.org", "password", "Dora2026").Shows(`value="dora"`).Shows(`class="broken"`)
	phone.Submit("username", "dora", "email", "dora@example.org", "password", testcluster.Password)
	if _, said := app.Exchange(phone.Answered("code")); said.Subject == "" {
		t.Error("the ID token names nobody")
	}
	testcluster.NewBrowser(t, c).Open(testcluster.Issuer+"/register").Submit("username", "Dora", "email", "dora@example.org", "password", testcluster.Password).
		Shows(`id="username-fault"`).Shows(`id="email-fault"`)

	// Opening the link of a message changes nothing: mail scanners do it too.
	confirm := mail.LinkTo(t, "dora@example.org", "Confirm your email address")
	testcluster.NewBrowser(t, c).Open(confirm).Shows("dora@example.org")
	testcluster.NewBrowser(t, c).Open(confirm+"&ui_locales=de").Shows("E-Mail-Adresse bestätigen").Submit("current_password", testcluster.Password).Shows("E-Mail-Adresse bestätigt")
	testwait.Poll(t, "the link opens again", func() error { // nodes that were not asked may follow a moment later
		if !strings.Contains(testcluster.NewBrowser(t, c).Open(confirm).Page, `id="error-restart"`) {
			return errors.New("it does")
		}
		return nil
	})

	// A new password signs out whoever knew the old one. Whether there is an account is not told.
	laptop := testcluster.NewBrowser(t, c).Open(app.Request()).Follow("login-forgot")
	stranger := laptop.Submit("email", "nobody@example.org").Text()
	laptop.Open(app.Request()).Follow("login-forgot").Submit("email", "dora@example.org")
	if strings.ReplaceAll(stranger, "nobody@", "dora@") != laptop.Text() {
		t.Errorf("the pages differ:\n%s\n%s", stranger, laptop.Text())
	}
	reset := mail.LinkTo(t, "dora@example.org", "Reset your password")
	newPassword := "another-" + testcluster.Password
	testcluster.NewBrowser(t, c).Open(reset).Submit("password", testcluster.Password).Shows(`class="broken"`).Submit("password", newPassword).Shows(`id="done-login"`)
	phone.Open(app.Request()).Shows(`id="login-submit"`)
	laptop.Follow("done-login").Submit("username", "dora", "password", newPassword)
	if laptop.Answered("code") == "" {
		t.Error("the login does not go on after the reset")
	}
}

// TestProfile: another e-mail address takes the password and a message to it.
func TestProfile(t *testing.T) {
	testcluster.InParallel(t)
	mail := make(testcluster.Mailbox, 100)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Mail = mail })
	c.CreateUser("alice")
	phone := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice").Follow("nav-profile")
	phone.Submit("first_name", "Alice", "last_name", "Martin", "phone", "+49 30 123456", "email", "alice@example.org").Shows(`id="changed"`).Shows("Alice Martin")
	phone.Follow("nav-profile").Shows(`value="+4930123456"`)
	phone.Submit("phone", "", "email", "alice").Shows(`id="email-fault"`)
	phone.Submit("email", "new@example.org", "current_password", "wrong").Shows("This isn’t your current password")
	phone.Submit("email", "new@example.org", "current_password", testcluster.Password).Shows("new email address")

	phone.Shows(`<span dir="auto">alice@example.org</span>`).Shows(`id="new-address"`) // the old one stays until then
	phone.Follow("nav-profile").Shows(`value="alice@example.org"`).Shows("<bdi>new@example.org</bdi>")

	testcluster.NewBrowser(t, c).Open(mail.LinkTo(t, "new@example.org", "Confirm your email address")).Submit("current_password", testcluster.Password).Shows(`id="done-login"`)
	if phone.Open(testcluster.Issuer + "/account").Shows("new@example.org"); strings.Contains(phone.Page, "new-address") {
		t.Error("the confirmed address still waits")
	}

	phone.Follow("nav-profile")
	phone.Submit("first_name", strings.Repeat("ä", 101), "email", "new@example.org").Shows("at most 100 characters")
	phone.Submit("last_name", "a\u202eb", "email", "new@example.org").Shows("characters that aren’t allowed")
}

// TestAccountPage: what people end there has ended on every node when they are told.
func TestAccountPage(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("alice")
	shop := testcluster.NewApplication(t, c, nil)
	calendar := testcluster.NewApplication(t, c, func(c *iam.Client) { c.ClientID, c.Name, c.ThirdParty = "calendar", "Tidy Calendar", true })

	phone := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice").Shows(`id="browsers"`)
	phone.Open(calendar.Request()).Shows(`id="consent-allow"`).Submit("answer", "allow")
	tokens, _ := calendar.Exchange(phone.Answered("code"))
	source := oauth2.StaticTokenSource(tokens)
	if _, err := calendar.Provider.UserInfo(calendar.Ctx, source); err != nil {
		t.Fatal(err)
	}
	phone.Open(testcluster.Issuer+"/account").Shows("Tidy Calendar").Submit("app", "calendar").Shows(`id="changed"`)
	if _, err := calendar.Provider.UserInfo(calendar.Ctx, source); err == nil || strings.Contains(phone.Page, "Tidy Calendar") {
		t.Error("the application still has access")
	}
	phone.Open(calendar.Request()).Shows(`id="consent-allow"`)

	laptop := testcluster.NewBrowser(t, c).Open(shop.Request()).LogIn("alice")
	phone.Open(testcluster.Issuer + "/account")
	others := regexp.MustCompile(`name="browser" value="([^"]+)"`).FindAllStringSubmatch(phone.Page, -1)
	if len(others) != 2 {
		t.Fatalf("%d browsers are shown:\n%s", len(others), phone.Page)
	}
	own := strings.Index(phone.Page, "This browser")
	other := others[0][1] // the one whose row does not hold those words
	if own < strings.Index(phone.Page, `name="browser" value="`+other) {
		other = others[1][1]
	}
	phone.Submit("browser", other).Shows(`id="changed"`)
	laptop.Open(shop.Request()).Shows(`id="login-submit"`).LogIn("alice")

	phone.Open(testcluster.Issuer+"/account").Submit("everywhere", "1").Shows(`id="logout-login"`)
	phone.Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)
	laptop.Open(shop.Request()).Shows(`id="login-submit"`)
}

// TestOwnData: people change their password, download what is stored about them and delete their account, which ends everything
// that was issued to them.
func TestOwnData(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("alice")
	const next = "Another-9-Kestrel"
	phone := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice")
	laptop := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice")

	phone.Follow("password-change")
	phone.Submit("current_password", "wrong", "password", next).Shows("This isn’t your current password")
	phone.Submit("current_password", testcluster.Password, "password", "short").Shows(`class="broken"`)
	phone.Submit("current_password", testcluster.Password, "password", next).Shows(`id="changed"`)
	laptop.Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)

	phone.Open(testcluster.Issuer+"/account").Follow("nav-profile").Follow("nav-data").Submit("download", "1").Shows(`"username": "alice"`)
	if strings.Contains(phone.Page, "argon2") || !strings.Contains(phone.Page, `"type": "password.changed"`) {
		t.Errorf("the download has a secret or lacks an event:\n%s", phone.Page)
	}
	phone.Open(testcluster.Issuer + "/account").Follow("nav-activity").Shows("Password changed").Shows("Signed in")
	phone.Open(testcluster.Issuer+"/account/data").Submit("confirm", "1").Shows("Your account was deleted")
	phone.Open(testcluster.Issuer+"/account").Shows(`id="login-submit"`).Submit("username", "alice", "password", next).Shows(`id="fault"`)
}
