//go:build system

package browsers_test

import (
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// interruptedSite is a site on which no sign-out of a shared computer gets to its last request.
type interruptedSite struct {
	address  string
	provider string // another Keystone, in which ada has her account
}

// linksToProvider returns a portal's link and an application's, which both skip the sign-in page.
func (s interruptedSite) linksToProvider() []string {
	return []string{
		s.address + "/login/with/acme",
		s.address + "/oauth2/authorize?response_type=code&scope=openid&client_id=shop&kc_idp_hint=acme" +
			"&code_challenge_method=S256&code_challenge=" + strings.Repeat("A", 43) +
			"&redirect_uri=" + url.QueryEscape(s.address+"/health"),
	}
}

// TestInterruptedSignOut has the next person open a link that leads straight to the provider, where ada is still signed in.
func TestInterruptedSignOut(t *testing.T) {
	testcluster.InParallel(t)
	s := startInterruptedSite(t)
	b := testbrowser.NewChromium(t)
	links := s.linksToProvider()

	signInAs(b.Open(links[0]).Arrives(s.provider), "ada").Arrives(s.address + "/account")

	// A private browser without cookies needs no password, because the provider knows it.
	b.Forget().Open(links[1]).Arrives(s.address + "/health?code=")

	// Somebody tries the box, and the browser later drops its cookie. A private sign-in still works at the first attempt.
	b.Open(s.address + "/logout").Click("#logout-confirm").Shows("#logout-login")
	b.Open(s.address + "/login?shared=1").Drop("keystone-shared-ticked").Open(s.address + "/login")
	signInAs(b, "chief").Arrives(s.address + "/account")

	asksAtEachLink := func() {
		t.Helper()
		b.Shows("#lost")
		for _, link := range links {
			b.Open(link).Arrives(s.provider).Shows("#password")
			b.Open(s.address + "/health").Forget()
		}
	}

	// Somebody selects "This is a shared computer".
	signInAs(b.Forget().Open(s.address+"/login").Click("#shared"), "chief").Click("#switch-person")
	asksAtEachLink()

	// The next person clears the box. The provider must still ask, and the box does not come back.
	b.Open(s.address + "/login").Shows("[name=turn] ~ * #shared:checked").Click("#shared")
	b.Click("#provider-acme").Arrives(s.provider).Shows("#password")
	b.Open(s.address + "/health").Forget().Open(s.address + "/login").Shows("#shared:not(:checked)")

	// A start page selects the box, and nobody sends its form.
	b.Open(s.address + "/login?shared=1").Forget().Open(links[0]).Arrives(s.provider).Shows("#password")

	// The sign-in page is older than the loss of the cookies, and its box is clear.
	b.Open(s.address + "/login").Click("#shared").Forget()
	b.Click("#provider-acme").Arrives(s.provider).Shows("#password")
	b.Open(s.address + "/health").Forget().Open(s.address + "/account/shared-computer")

	// The sign-out that sets the administrator's mark is itself interrupted.
	signInAs(b, "chief").Click("#shared-mark")
	asksAtEachLink()
	b.Open(s.address + "/login").Shows("#shared-notice").Forget()
	b.Click("#provider-acme").Arrives(s.provider).Shows("#password")
}

// TestInterruptedSignOutWithoutScripts leaves the browser only its cached copy.
func TestInterruptedSignOutWithoutScripts(t *testing.T) {
	testcluster.InParallel(t)
	s := startInterruptedSite(t)
	b := testbrowser.NewChromium(t).TurnOffScripts()
	links := s.linksToProvider()
	login := s.address + "/login"

	signInAs(b.Open(links[0]).Click("#form-post-submit").Arrives(s.provider), "ada").Arrives(s.address + "/account")

	// A private browser without cookies needs no password, because the provider knows it.
	b.Forget().Open(links[1]).Click("#form-post-submit").Arrives(s.address + "/health?code=")
	b.Forget().Open(login).Click("#provider-acme").Arrives(s.address + "/account")

	// The browser's first sign-in on a shared computer.
	signInAs(b.Forget().Open(login).Click("#shared"), "chief").Click("#switch-person").Shows("#lost")
	b.Open(links[0]).Click("#form-post-submit").Arrives(s.provider).Shows("#password")

	// The next person presses the Back button.
	signInAs(b.Open(login), "chief").Click("#switch-person").Shows("#lost")
	b.Back().Click("#provider-acme").Arrives(s.provider).Shows("#password")

	// The sign-in page doesn't know of the loss yet. Its form works at the first attempt, and the session is shared.
	signInAs(b.Open(login), "chief").Click("#switch-person").Shows("#lost")
	signInAs(b.Open(login).Shows("#shared:not(:checked)"), "chief").Shows("#switch-person")

	// The sign-out that sets the administrator's mark is itself interrupted.
	b.Open(s.address + "/account/shared-computer").Click("#shared-mark").Shows("#lost")
	b.Open(links[1]).Click("#form-post-submit").Arrives(s.provider).Shows("#password")

	// A later sign-out on the marked computer is interrupted too.
	signInAs(b.Open(login).Shows("#shared-notice"), "chief").Click("#switch-person").Shows("#lost")
	signInAs(b.Open(login), "chief").Shows("#switch-person")

	// Deleting the cookies still removes the mark.
	b.Forget().Open(login).Open(login).Shows("#shared:not(:checked)")

	// A tab is older than everything that has made the computer shared.
	loseCookies := func() {
		signInAs(b.TurnOffScripts().Open(login).Click("#shared"), "chief").Click("#switch-person").Shows("#lost")
	}

	b.InAnotherTab(loseCookies)
	b.Click("#provider-acme").Click("#form-post-submit").Arrives(s.provider).Shows("#password")

	// Its password form expires.
	b.Open(login).Forget().Open(login).InAnotherTab(loseCookies)
	signInAs(b, "chief").Shows("#fault")
	signInAs(b, "chief").Shows("#switch-person")
}

// TestSignOutCachesAndEmptiesCopy follows a sign-out that is interrupted before it deletes the cookies, and a whole one.
func TestSignOutCachesAndEmptiesCopy(t *testing.T) {
	testcluster.InParallel(t)
	var loseCopied atomic.Bool
	address, site := frontBehind(t, func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("copied") && loseCopied.CompareAndSwap(true, false) {
				showLostConnection(w)
				return
			}
			next.ServeHTTP(w, r)
		})
	})

	site.CreateUser("chief", "admin")
	_, err := site.Leader().Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: "shop",
		Name:     "Shop",
		SignIn: api.SignIn{
			RedirectURIs:           []string{address + "/health"},
			PostLogoutRedirectURIs: []string{address + "/health"},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	site.WaitAgreed()

	b := testbrowser.NewChromium(t).TurnOffScripts()
	signInAs(b.Open(address+"/account/shared-computer"), "chief").Shows("#shared-mark")

	interruptSignOut := func(button string) {
		b.Run(`document.cookie = "wiki=chief; Path=/"`, nil)
		loseCopied.Store(true)
		b.Click(button).Shows("#lost")
	}
	expectFinished := func() {
		t.Helper()
		var cookies string
		b.Shows("#shared-signed-out").Shows("#shared-notice").Run("return document.cookie", &cookies)
		if strings.Contains(cookies, "wiki") {
			t.Errorf("the sign-in page has not finished the sign-out: the cookies are %q", cookies)
		}
	}

	// A restart of the browser deletes the cookie of the handover.
	interruptSignOut("#shared-mark")
	b.Drop("keystone-handover").Open(address + "/login")
	expectFinished()

	// The next person uses a sign-in page that was already open.
	b.Open(address + "/login").InAnotherTab(func() {
		signInAs(b.TurnOffScripts().Open(address+"/login"), "chief").Shows("#switch-person")
		interruptSignOut("#switch-person")
	})
	signInAs(b, "chief").Shows("#password:invalid")
	expectFinished()

	// No sign-in page follows an application's sign-out. Deleting the cookies must still remove the mark.
	signInAs(b, "chief").Shows("#switch-person")
	b.Open(address + "/oauth2/logout?client_id=shop&post_logout_redirect_uri=" + url.QueryEscape(address+"/health"))
	b.Click("#logout-confirm").Arrives(address + "/health").Forget()
	b.Open(address + "/login").Open(address + "/login").Shows("#shared:not(:checked)")
}

func signInAs(b *testbrowser.Chromium, name string) *testbrowser.Chromium {
	return b.Type("#username", name).Type("#password", testcluster.Password).Click("#login-submit")
}

// loseLastRequest keeps the request that restores the cookies from reaching Keystone.
func loseLastRequest(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("cleared") {
			showLostConnection(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func showLostConnection(w http.ResponseWriter) {
	_, _ = w.Write([]byte(`<!DOCTYPE html><p id="lost">The connection is lost.</p>`))
}

func startInterruptedSite(t *testing.T) (s interruptedSite) {
	t.Helper()
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	address, site := frontBehind(t, loseLastRequest, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })
	s = interruptedSite{address: address, provider: "http://" + testcluster.FreeAddress(t)}
	site.CreateUser("chief", "admin")
	registerFirstParty(t, site, "shop", s.address+"/health")

	provider := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.HTTP = strings.TrimPrefix(s.provider, "http://")
		c.Settings.URL = s.provider
	})
	ada := api.CreateUserRequest{Username: "ada", Email: "ada@example.org", Password: testcluster.Password, IsVerified: true}
	if _, err := provider.Nodes[0].Operator().CreateUser(t.Context(), ada); err != nil {
		t.Fatal(err)
	}

	clientSecret := registerFirstParty(t, provider, "site", s.address+"/login/with/acme/callback")
	_, err = site.Leader().Operator().CreateProvider(t.Context(), api.ProviderRequest{
		Kind:   "oidc",
		Issuer: s.provider,
		ProviderSettings: api.ProviderSettings{
			Name:         api.To("acme"),
			Title:        api.To("Acme"),
			ClientID:     api.To("site"),
			ClientSecret: api.To(clientSecret),
			SignUp:       api.To(true),
			TrustEmail:   api.To(true),
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	site.WaitAgreed()
	return s
}

// registerFirstParty registers an application that needs no consent, and returns its secret.
func registerFirstParty(t *testing.T, c *testcluster.Cluster, name, callback string) string {
	t.Helper()
	made, err := c.Leader().Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: name,
		Name:     name,
		SignIn:   api.SignIn{RedirectURIs: []string{callback}, FirstParty: new(true)},
	})
	if err != nil {
		t.Fatal(err)
	}
	return made.ClientSecret
}
