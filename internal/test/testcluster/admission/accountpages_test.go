//go:build clusters

package admission_test

import (
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func checkReloadCreatesNoSecret(m *managedTeam) {
	const sentTwice = "You have already sent this form"
	wifi := m.newDeviceClient(iam.ProtocolRADIUS, m.group)
	m.must(m.operator.ChangeMembers(m.t.Context(), m.group, adding(m.name)))
	m.catchUp()
	b := m.loginPage().LogIn(m.name)
	check := func(b *testcluster.Browser, secretID, rowButton string, form ...string) {
		m.t.Helper()
		b.Submit(append(form, "stamp", "1.old")...).Shows("open for too long")
		for want := 1; want <= 2; want++ {
			page := b.Submit(form...).Shows(`id="` + secretID + `-copy"`).Reload().Shows(sentTwice).Page
			if rows := strings.Count(page, `name="`+rowButton+`"`); rows != want || strings.Contains(page, `id="`+secretID+`"`) {
				m.t.Errorf("%s has %d rows after a reload, want %d and no secret:\n%s", b.At, rows, want, b.Text())
			}
		}
	}
	check(b.Follow("nav-applications").Follow("nav-wifi"), "device-password", "revoke-password", "name", "Phone", "application", wifi)
	check(b.Follow("nav-account").Follow("api-keys-open"), "key-secret", "revoke-key", "name", "Script", "days", "7")
	check(m.groupPage(), "slip-link", "withdraw", "people", "1", "for", "1d")

	b.Follow("nav-account").Follow("factor-add").SetUp()
	if page := b.Reload().Shows(sentTwice).Page; strings.Count(page, `name="remove-factor"`) != 1 || strings.Contains(page, `id="recovery-codes"`) {
		m.t.Errorf("after a reload of the first recovery codes:\n%s", b.Text())
	}
	code := testcluster.ShownCode.FindStringSubmatch(b.Submit("new-codes", "1").Shows(`id="recovery-codes"`).Page)[1]
	b.Reload().Shows(sentTwice)
	m.catchUp()
	m.loginPage().LogIn(m.name).Follow("factor-recovery").Submit("code", code).Shows(`id="nav-account"`)
}

func checkFirstAppCounts(m *managedTeam) {
	b := checkFirstFactorCounts(m, func(b *testcluster.Browser) { b.Follow("factor-add").SetUp() })
	m.loginPage().LogIn(m.name).Submit("code", b.ConfirmedWith).Shows(`id="code-fault"`)
}

func checkFirstPasskeyCounts(m *managedTeam) {
	checkFirstFactorCounts(m, func(b *testcluster.Browser) {
		b.MakeSetupPasskey(&softkey.Key{Origin: testcluster.Issuer, Verified: true})
	})
}

// checkFirstFactorCounts returns the browser that has set up the factor. Only that browser has proven it.
func checkFirstFactorCounts(m *managedTeam, setUp func(*testcluster.Browser)) *testcluster.Browser {
	const page = testcluster.Issuer + "/account/device-passwords"
	nas := m.newDeviceClient(iam.ProtocolLDAP, m.group)
	m.must(m.operator.PatchClient(m.t.Context(), nas, api.PatchClientRequest{ClientOptions: api.ClientOptions{SecondFactor: api.To(true)}}))
	m.must(m.operator.ChangeMembers(m.t.Context(), m.group, adding(m.name)))
	m.catchUp()
	b, other, copied := m.opens(page).LogIn(m.name), m.opens(page).LogIn(m.name), m.loginPage()
	copied.HTTP.Jar.SetCookies(copied.At, b.HTTP.Jar.Cookies(b.At))
	copied.Open(page).Submit("name", "Phone", "application", nas).Shows("needs a second factor")

	setUp(b.Follow("nav-account"))
	password := b.Shows(`id="recovery-codes"`).Open(page).CreateDevicePassword(nas)
	if m.catchUp(); !m.signsInWith(m.name, nas, password) {
		m.t.Error("the device password counts as created without a second factor")
	}
	other.Open(page).Shows(`id="device-passwords-login"`)
	copied.Open(page).Shows(`id="login-submit"`)
	return b
}
