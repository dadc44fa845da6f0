//go:build system

package browsers_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestPeopleChooseTheLanguageOfTheirEmails(t *testing.T) {
	testcluster.InParallel(t)
	mail := make(testcluster.Mailbox, 100)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Mail = mail })
	b := testcluster.NewBrowser(t, c)
	profileWith := func(locale string) *testcluster.Browser {
		t.Helper()
		c.WaitAgreed()
		return b.Open(testcluster.Issuer + "/account/profile").Shows(`<option value="` + locale + `" selected>`)
	}

	// Italian is not offered, so English is only a fallback.
	b.Open(testcluster.Issuer + "/register?ui_locales=it+en")
	b.Submit("username", "dora", "email", "dora@example.org", "password", testcluster.Password)
	confirm := mail.LinkTo(t, "dora@example.org", "Confirm your email address")
	testcluster.NewBrowser(t, c).Open(confirm).Submit("current_password", testcluster.Password)
	profileWith("").Submit("locale", "de-AT", "email", "dora@example.org")
	profileWith("de-AT").Submit("locale", "es", "email", "dora@example.org")

	// The menu of languages, a form without the field and an invalid value all leave the choice alone.
	b.Open(testcluster.Issuer+"/account/profile?ui_locales=fr").Submit("first_name", "Dora", "email", "dora@example.org")
	profileWith("es").Submit("locale", "!", "email", "dora@example.org").Shows(`id="fault"`)

	stranger := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/login")
	stranger.Follow("login-forgot").Submit("email", "dora@example.org")
	mail.LinkTo(t, "dora@example.org", "Restablece tu contraseña")

	profileWith("es").Submit("locale", "", "email", "dora@example.org")
	profileWith("")
}
