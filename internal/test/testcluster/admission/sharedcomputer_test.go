//go:build clusters

package admission_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const (
	switchButton    = `id="switch-person"`
	sharedStartPage = testcluster.Issuer + "/login?shared=1"
	markPage        = testcluster.Issuer + "/account/shared-computer"
)

// tickAndLogIn also asks to stay signed in, which must not count.
func tickAndLogIn(b *testcluster.Browser, name string) *testcluster.Browser {
	return b.Shows(`id="shared"`).Submit("username", name, "password", testcluster.Password, "shared", "on", "remember", "on")
}

func switchPerson(b *testcluster.Browser) *testcluster.Browser {
	return b.Open(testcluster.Issuer + "/account").With("switch-person").Shows(`id="login-submit"`)
}

// markedBrowser is at the sign-in page of a browser that an administrator has marked.
func (v *visitor) markedBrowser() *testcluster.Browser {
	v.CreateUser(v.name+"-admin", "admin")
	return v.upstream.between(v.t, v.Cluster).Open(markPage).LogIn(v.name+"-admin").Submit("mark", "on").Shows(`id="shared-notice"`)
}

// sharedSignIns are the ways to begin a browser session. Each returns a browser that must count as shared.
var sharedSignIns = map[string]func(v *visitor) *testcluster.Browser{
	"password": func(v *visitor) *testcluster.Browser { return v.markedBrowser().LogIn(v.name) },
	"checkbox": func(v *visitor) *testcluster.Browser { return tickAndLogIn(v.loginPage(), v.name) },
	"checkbox in a private session": func(v *visitor) *testcluster.Browser {
		return tickAndLogIn(v.loginPage().LogIn(v.name).Open(testcluster.Issuer+"/login?again=1"), v.name)
	},
	"passkey": func(v *visitor) *testcluster.Browser {
		b := v.markedBrowser().Submit("passkey", `{"authenticatorAttachment":"platform"}`).Shows(`id="shared-passkey"`)
		b.UsePasskey(testcluster.AddPasskey(v.t, v.Cluster, v.name))
		return b
	},
	"second factor on a known device": func(v *visitor) *testcluster.Browser {
		v.CreateUser(v.name + "-plain") // administrators have no known devices
		v.name += "-plain"
		seed, codes := v.addApp()
		b := v.loginPage().LogIn(v.name).Shows(`id="known"`).Submit("code", testcluster.CodeAt(v.t, seed, 1), "known", "on")
		b.Open(testcluster.Issuer+"/logout").Submit("answer", "confirm").Follow("logout-login")
		if strings.Contains(tickAndLogIn(b, v.name).Page, `id="known"`) {
			v.t.Error("the page offers to remember the second factor")
		}
		return b.Follow("factor-recovery").Submit("code", codes[0], "known", "on")
	},
	"mailed code": func(v *visitor) *testcluster.Browser {
		account := v.account()
		v.must(account.NewCodes(v.t.Context(), ""))
		v.must(account.ConfirmCodes(v.t.Context(), "email", v.mail.Code(v.t)))
		return tickAndLogIn(v.loginPage(), v.name).Submit("send", "email").Submit("code", v.mail.Code(v.t))
	},
	"provider": func(v *visitor) *testcluster.Browser {
		name := v.name + "-acme"
		v.upstream.verified(v.t, name)
		b := v.markedBrowser().With("provider-acme").LogIn(name)
		return switchPerson(b).Shows(">Acme</strong>").With("provider-acme").LogIn(name) // the provider must ask again
	},
	"setup link": func(v *visitor) *testcluster.Browser {
		_, link := v.invited()
		return v.opens(link.URL).Shows(`id="shared"`).Submit("password", testcluster.Password, "shared", "on")
	},
	"setup link with a passkey": func(v *visitor) *testcluster.Browser {
		_, link := v.invited()
		return v.opens(sharedStartPage).Open(link.URL).MakeSetupPasskey(&softkey.Key{
			Origin:   testcluster.Issuer,
			Verified: true,
		})
	},
	"registration": func(v *visitor) *testcluster.Browser {
		return tickAndLogIn(v.opens(testcluster.Issuer+"/register"), v.name+"-new")
	},
}

// offlineTokens asks for offline access.
func (v *visitor) offlineTokens(b *testcluster.Browser) api.TokenResponse {
	code := b.Open(strings.Replace(v.authorizeURL(), "scope=openid", "scope=openid+offline_access+read:profile", 1)).Answered("code")
	return v.shortTokens(v.grant(iam.GrantAuthorizationCode, "code", code, "code_verifier", testcluster.Verifier))
}

func (v *visitor) shortTokens(grant func() bool) api.TokenResponse {
	if !grant() || time.Duration(v.tokens.ExpiresIn)*time.Second > sharedIdle+time.Second {
		v.t.Fatalf("the token lasts %d seconds: %s", v.tokens.ExpiresIn, v.refusal)
	}
	return v.tokens
}

func (v *visitor) staysActive(token string) func() bool {
	return func() bool { return testcluster.IsActive(v.t, v.Cluster, token) }
}

func (v *visitor) refreshesAgain() bool {
	return v.grant(iam.GrantRefreshToken, "refresh_token", v.tokens.RefreshToken)()
}

// sharedLeftovers are what a browser session gives to programs. Each returns whether that still works.
var sharedLeftovers = map[string]func(v *visitor, b *testcluster.Browser) func() bool{
	"access token": func(v *visitor, b *testcluster.Browser) func() bool {
		return v.staysActive(v.offlineTokens(b).AccessToken)
	},
	"offline refresh token": func(v *visitor, b *testcluster.Browser) func() bool {
		v.offlineTokens(b)
		return v.refreshesAgain
	},
	"exchanged token": func(v *visitor, b *testcluster.Browser) func() bool {
		exchange := v.grant(iam.GrantTokenExchange, "subject_token", v.offlineTokens(b).AccessToken, "subject_token_type", oauth.TypeAccessToken)
		return v.staysActive(v.shortTokens(exchange).AccessToken)
	},
	"device": func(v *visitor, b *testcluster.Browser) func() bool {
		var d api.DeviceResponse
		v.send("/oauth2/device", "", url.Values{"client_id": {v.name}, "scope": {"openid"}}, &d)
		b.Open(d.VerificationURI).Submit("user_code", d.UserCode).Submit("answer", "allow").Shows(`id="shared-device"`)
		v.catchUp()
		v.shortTokens(v.grant(iam.GrantDeviceCode, "device_code", d.DeviceCode))
		return v.refreshesAgain
	},
	"console": func(v *visitor, b *testcluster.Browser) func() bool {
		token, _ := b.ConsoleToken("same-origin")
		return v.staysActive(token)
	},
	"SSH certificate": func(v *visitor, b *testcluster.Browser) func() bool {
		hosts := api.CreateClientRequest{ClientID: v.name + "-linux", Name: "Servers"}
		registerForLinux(&hosts)
		v.must(v.operator.CreateClient(v.t.Context(), hosts))
		issued := v.sshCertificate(b, hosts.ClientID)
		return func() bool { return v.opensHosts(issued) }
	},
}

// sharedIdle is shorter than the lifetime of access tokens.
const sharedIdle = 7 * time.Minute

func TestSharedComputers(t *testing.T) {
	testcluster.InParallel(t)
	e := newEntrance(t)
	if _, err := e.Leader().Operator().ChangeSettings(t.Context(), map[string]*string{iam.SharedIdleSetting: new("7")}); err != nil {
		t.Fatal(err)
	}

	e.WaitAgreed()
	for name, signIn := range sharedSignIns {
		t.Run(name, func(t *testing.T) {
			b := signIn(e.newVisitor(t, wayIn{})).Shows(switchButton).Shows("after 7 min")
			for _, cookie := range b.HTTP.Jar.Cookies(b.At) {
				if cookie.Name == "keystone-device" || cookie.Name == "keystone-returning" {
					t.Errorf("the browser keeps %s", cookie.Name)
				}
			}

			switchPerson(b).Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)
		})
	}

	for name, get := range sharedLeftovers {
		t.Run(name, func(t *testing.T) {
			v := e.newVisitor(t, wayIn{})
			b := tickAndLogIn(v.loginPage(), v.name)
			works := get(v, b)
			if v.catchUp(); !works() {
				t.Fatal("it does not work while the person is signed in")
			}
			if switchPerson(b); works() {
				t.Error("it outlives the session")
			}
		})
	}

	t.Run("mark", func(t *testing.T) { checkSharedMark(e.newVisitor(t, wayIn{})) })
	t.Run("ended session", func(t *testing.T) { checkHandoverAfterEndedSession(e.newVisitor(t, wayIn{})) })
	t.Run("untold applications", func(t *testing.T) { checkUntoldApplications(e.newVisitor(t, wayIn{})) })
}

func checkSharedMark(v *visitor) {
	v.CreateUser(v.name + "-plain")
	b := v.markedBrowser().Submit("username", v.name+"-plain", "password", testcluster.Password, "shared-asked", "1").Shows(switchButton)
	b.Open(markPage).Shows("Only an administrator")
	switchPerson(b).Open(markPage).LogIn(v.name+"-admin").Submit("mark", "off")

	if !b.LogIn(v.name).ShowsAccount() || strings.Contains(b.Page, switchButton) {
		v.t.Errorf("without the mark, the browser shows %s", b.Text())
	}

	found, err := v.operator.AuditEvents(v.t.Context(), client.AuditQuery{Type: "shared_computer.unmarked"})
	if err != nil || len(found.Events) != 1 {
		v.t.Errorf("the audit log has %+v, %v", found, err)
	}
}

func checkUntoldApplications(v *visitor) {
	testcluster.RegisterSAML(v.t, v.Cluster, api.SAML{}, true)
	b := tickAndLogIn(v.opens(testcluster.AuthnRequest(v.t, testcluster.Wiki, "")), v.name)
	text := b.Asserted(v.Cluster).FindElement("./Assertion/AuthnStatement").SelectAttrValue("SessionNotOnOrAfter", "")
	if end, err := time.Parse(time.RFC3339, text); err != nil || time.Until(end) > sharedIdle+time.Minute {
		v.t.Errorf("the SAML session ends at %q", text)
	}

	history := *b.Browser // this page has followed the form with the password
	v.offlineTokens(b)
	switchPerson(b).Shows(`id="shared-untold"`).Shows(">Wiki</strong>").Shows(">" + v.name + "</strong>")
	history.Reload().Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)
}

func checkHandoverAfterEndedSession(v *visitor) {
	b := v.markedBrowser()
	app := ">" + v.name + "</strong>"
	for _, signsInAgain := range []bool{false, true} {
		v.offlineTokens(b.LogIn(v.name))
		v.must(v.operator.SignOutUser(v.t.Context(), v.name))
		b.Open(testcluster.Issuer + "/login").Shows(`id="shared-left-open"`).Shows(app)

		if signsInAgain {
			switchPerson(b.LogIn(v.name))
		} else {
			b.Open(testcluster.Issuer + "/logout")
		}

		b.Shows(`id="shared-untold"`).Shows(app).Shows(`id="shared-notice"`)
	}
}
