//go:build system

package browsers_test

import (
	"html"
	"net/url"
	"regexp"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

var (
	languageForm = regexp.MustCompile(`(?s)<details class="languages">.*action="([^"]*)">(.*)</form>`)
	hiddenInput  = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)"`)
)

func switchLanguage(b *testcluster.Browser, tag string) *testcluster.Browser {
	b.Helper()
	form := languageForm.FindStringSubmatch(b.Shows(`class="languages"`).Page)

	query := url.Values{"ui_locales": {tag}}
	for _, field := range hiddenInput.FindAllStringSubmatch(form[2], -1) {
		query.Set(field[1], html.UnescapeString(field[2]))
	}
	return b.Open(testcluster.Issuer + form[1] + "?" + query.Encode()).Shows(`<html lang="` + tag)
}

func TestSecondStepLosesNothing(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t, func(c *node.Config) { c.Settings.SecondFactor = iam.PolicyRequired })
	c.CreateUser("ann")

	signIn := func(b *testcluster.Browser) *testcluster.Browser {
		return b.Open(testcluster.Issuer + "/login").LogIn("ann")
	}
	secretOf := func(b *testcluster.Browser) string {
		return testcluster.ShownSecret.FindStringSubmatch(b.Shows(`id="qr"`).Page)[1]
	}

	b := testcluster.NewBrowser(t, c)
	abandoned := secretOf(signIn(b))
	first := secretOf(signIn(b))
	if first == abandoned {
		t.Error("another sign-in at this browser gets the same secret")
	}
	if secretOf(b.Open(b.At.String())) != first || secretOf(switchLanguage(b, "en")) != first {
		t.Error("the first secret has changed")
	}

	_, codes := b.SetUp()
	second := secretOf(b.Follow("factor-continue").Open(testcluster.Issuer + "/account").Follow("factor-add"))
	if second == first {
		t.Error("the secret of a finished setup is shown again")
	}
	if secretOf(b.Follow("factor-cancel").Follow("factor-add")) != second {
		t.Error("the second secret has changed")
	}

	b = signIn(testcluster.NewBrowser(t, c)).Follow("factor-recovery")
	switchLanguage(b, "de").Shows(`id="factor-app"`).Submit("code", codes[0]).Shows(`id="nav-sign-out"`)

	const used = "This recovery code is wrong or has been used already"
	b = signIn(testcluster.NewBrowser(t, c))
	b.Submit("code", codes[0]).Shows(used)
	b.Follow("factor-recovery").Submit("code", codes[0]).Shows(used)
}
