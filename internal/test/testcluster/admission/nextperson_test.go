//go:build clusters

package admission_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const signInPage = `id="login-submit"`

// TestNextPersonAtBrowser uses Reload, Back and other tabs.
func TestNextPersonAtBrowser(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	for name, check := range map[string]func(*visitor){
		"refused password":     checkRefusedPasswordIsForgotten,
		"two tabs":             checkTwoSignInTabs,
		"finished second step": checkFinishedSecondStep,
		"two second steps":     checkTwoSecondSteps,
		"mailed links":         checkMailedLinksAskWhoIsThere,
		"address of a key":     checkAddressOfKeyIsUseless,
		"program":              checkProgramGetsNoRedirect,
	} {
		t.Run(name, func(t *testing.T) {
			v := e.newVisitor(t, wayIn{})
			v.catchUp()
			check(v)
		})
	}
}

func signOutInAnotherTab(b *testcluster.Browser) {
	b.CopyTab().Open(testcluster.Issuer+"/logout").Submit("answer", "confirm")
}

func checkRefusedPasswordIsForgotten(v *visitor) {
	setActive := func(active bool) {
		v.must(v.operator.UpdateUser(v.t.Context(), v.name, api.UpdateUserRequest{IsActive: &active}))
		v.catchUp()
	}

	setActive(false)
	tab := v.loginPage().LogIn(v.name).Shows(`id="fault"`).Shows(`value="` + v.name + `"`)

	setActive(true)
	if strings.Contains(tab.Reload().Shows(signInPage).Page, v.name) {
		v.t.Errorf("the next person sees who was refused:\n%s", tab.Page)
	}
}

func checkTwoSignInTabs(v *visitor) {
	for _, start := range []string{testcluster.Issuer + "/login", sharedStartPage} {
		first := v.opens(start).Open(v.authorizeURL())
		second := first.CopyTab().Open(v.authorizeURL())
		first.Submit("username", v.name, "password", "wrong").Shows(`id="fault"`)
		second.Submit("username", "nobody", "password", "wrong").Shows(`value="nobody"`)

		if first.LogIn(v.name).Answered("code") == "" || second.LogIn(v.name).Answered("code") == "" {
			v.t.Error("a tab gets no code")
		}
	}

	// A form that a proxy has answered with its own error page stays in the history.
	b := v.loginPage()
	second := b.CopyTab()
	unanswered := b.CopyTab()
	tickAndLogIn(b, v.name).Shows(`id="switch-person"`)
	tickAndLogIn(second, v.name).Shows(`id="switch-person"`)

	switchPerson(b)
	tickAndLogIn(unanswered, v.name).Shows(signInPage)
}

func checkFinishedSecondStep(v *visitor) {
	_, codes := v.addApp()
	v.catchUp()

	b := v.loginPage().LogIn(v.name)
	history := b.CopyTab()
	b.Submit("code", codes[0]).Shows(accountPage)
	history.CopyTab().Reload().Shows(accountPage)

	signOutInAnotherTab(b)
	history.CopyTab().Reload().Shows(signInPage)
	history.CopyTab().Submit("code", codes[1]).Shows(signInPage)

	// A sign-out also ends a second step that nobody has finished.
	abandoned := b.Open(testcluster.Issuer + "/login").LogIn(v.name)
	b.CopyTab().Open(testcluster.Issuer + "/logout")
	abandoned.Reload().Shows(signInPage)
}

func checkTwoSecondSteps(v *visitor) {
	_, codes := v.addApp()
	v.CreateUser(v.name+"-other", "guarded")
	v.catchUp()

	first := v.opens(v.authorizeURL()).LogIn(v.name)
	second := first.CopyTab().Open(v.authorizeURL()).LogIn(v.name)
	somebodyElse := first.CopyTab().Open(v.authorizeURL()).LogIn(v.name + "-other")

	if first.Submit("code", codes[0]).Answered("code") == "" || second.Submit("code", codes[1]).Answered("code") == "" {
		v.t.Error("a tab gets no code")
	}
	somebodyElse.SetUp()
}

func checkMailedLinksAskWhoIsThere(v *visitor) {
	v.CreateUser(v.name + "-owner")
	v.catchUp()
	lent := v.loginPage().LogIn(v.name + "-owner")

	address := v.name + "-new@example.org"
	own := v.ownPage("/account/profile").Submit("email", address, "current_password", goodPassword)
	confirm := v.mail.LinkTo(v.t, address, "Confirm your email address")
	lent.Open(confirm).Submit("current_password", goodPassword)
	lent.CopyTab().Reload().Shows(signInPage)
	lent.Follow("done-login").Shows(signInPage)

	v.catchUp()
	lent.Open(confirm).Follow("error-restart").Shows(signInPage)
	lent.Follow("login-forgot").Submit("email", address).Follow("done-login").Shows(signInPage)

	reset := v.mail.LinkTo(v.t, address, "Reset your password")
	lent.Open(reset).Submit("password", nextPassword).Follow("done-login").Shows(signInPage)

	// Whoever confirms their own address stays signed in.
	own.Open(testcluster.Issuer+"/account/profile").Submit("username", v.name, "password", nextPassword)
	own.Submit("email", "second-"+address, "current_password", nextPassword)
	own.Open(v.mail.LinkTo(v.t, "second-"+address, "Confirm your email address"))
	own.With("verify-submit").Follow("done-login").Shows(accountPage)
}

// checkAddressOfKeyIsUseless stops at the redirect, as a browser does that loses its connection.
func checkAddressOfKeyIsUseless(v *visitor) {
	const key = `id="key-secret"`
	b := v.ownPage("/account/api-keys")
	stopAtRedirect := func() (address string) {
		tab := b.CopyTab()
		tab.HTTP.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			address = r.URL.String()
			return http.ErrUseLastResponse
		}

		tab.Submit("name", "Script", "days", "7")
		b.Reload()
		return address
	}
	hides := func(who string, tab *testcluster.Browser) {
		if strings.Contains(tab.Page, key) {
			v.t.Errorf("%s sees the key", who)
		}
	}

	first, second, third := stopAtRedirect(), stopAtRedirect(), stopAtRedirect()
	hides("another browser of the same user", v.ownPage("/account").Open(first))
	b.CopyTab().Open(second).Shows(key)
	b.CopyTab().Open(first).Shows(key)

	signOutInAnotherTab(b)
	hides("the next person", b.Open(third))
}

func checkProgramGetsNoRedirect(v *visitor) {
	program := v.node().Client()
	if _, err := program.SignIn(v.t.Context(), v.name, "wrong"); err == nil || !strings.Contains(err.Error(), "422") {
		v.t.Errorf("a program without cookies gets %v", err)
	}
	if _, err := program.WithCookies("keystone-seen=1").SignIn(v.t.Context(), v.name, "wrong"); err == nil {
		v.t.Error("the Go client takes a refusal for a sign-in")
	}
}
