//go:build clusters

package proxies_test

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestTwoPeopleShareABrowser uses a website that lets browsers cache its pages, and that names the person in a cookie of its own.
func TestTwoPeopleShareABrowser(t *testing.T) {
	need.Program(t, "nginx")
	t.Parallel()
	s := newStage(t, "nginx", func(*stage, *node.Config) {})
	s.CreateUser("carol", "staff", "user")
	s.startProxy(s.generate(api.ProxyOptions{Clients: []string{"app"}}))
	// With --ignore-certificate-errors, Chromium would cache nothing.
	b := testbrowser.NewChromium(t, "--host-resolver-rules=MAP *.example.com 127.0.0.1, MAP * ~NOTFOUND", "--no-proxy-server",
		"--ignore-certificate-errors-spki-list="+s.publicKeyHashes())
	work := func(name string) {
		for _, address := range []string{s.app + "/careless/inbox", s.app + "/careless/letter", s.auth + "/logout", s.auth + "/account"} {
			if !strings.Contains(b.Open(address).Source(), name) {
				t.Fatalf("%s does not show %s:\n%s", address, name, b.Source())
			}
		}
	}
	switchPerson := func() {
		b.Click("#switch-person").Shows("#shared-signed-out")
		b.Run(`return Promise.all([...document.images].map((image) => image.decode())).then(() => true)`, nil)
	}
	findsNothingOf := func(name string, steps int) {
		t.Helper()
		for step := range steps {
			if page := b.Back().Source(); strings.Contains(page, name) {
				t.Fatalf("%d steps back, %s shows %s:\n%s", step+1, b.At(), name, page)
			}
		}
		if page := b.Open(s.app + "/careless/inbox").Source(); strings.Contains(page, name) {
			t.Fatalf("the website shows %s:\n%s", name, page)
		}
	}

	b.Open(s.auth + "/account/shared-computer")
	signInAs(b, "chief").Click("#shared-mark").Shows("#shared-notice")

	b.Open(s.app + "/careless/start")
	signInAs(b, "alice").Arrives(s.app + "/careless/start")
	work("alice")
	switchPerson()
	findsNothingOf("alice", 6)

	signInAs(b, "carol").Arrives(s.app + "/careless/inbox")
	work("carol")
	switchPerson()
	signInAs(b, "alice").Shows("#switch-person")
	findsNothingOf("carol", 7)

	// A page that was left open closes by itself when the session ends.
	b.Open(s.auth + "/account").Shows("#switch-person")
	b.Run(`return fetch("/logout", {method: "POST", redirect: "manual"}).then(() => document.dispatchEvent(new Event("visibilitychange")))`, nil)
	b.Shows("#login-submit")

	signInAs(b, "alice").Shows("#switch-person")
	s.checkHandoverWithoutSession(b)
	s.checkSignOutIsNotCancelled(b)
	s.checkMarkOutlivesCookies(b)
}

func signInAs(b *testbrowser.Chromium, name string) *testbrowser.Chromium {
	return b.Type("#username", name).Type("#password", testcluster.Password).Click("#login-submit")
}

// checkMarkOutlivesCookies leaves the browser without cookies, as a sign-out does if Back cancels its last request.
func (s *stage) checkMarkOutlivesCookies(b *testbrowser.Chromium) {
	b.Open(s.auth + "/login").Forget()
	b.Open(s.auth + "/account").Shows("#shared-notice")

	// This form is older than the next loss of the cookies, like one that Back and Reload would send again.
	b.Forget().Run(`document.body.id = "old-page"`, nil)
	signInAs(b, "alice").Shows("body:not(#old-page) #shared-notice")

	signInAs(b.Open(s.auth+"/account/shared-computer"), "chief").Click("#shared-unmark").Shows("#shared")
	b.Forget()
	if strings.Contains(signInAs(b.Open(s.auth+"/account"), "alice").Shows("#nav-account").Source(), "switch-person") {
		s.t.Error("the mark has come back after an administrator removed it")
	}
}

// checkSignOutIsNotCancelled ends the session while a page is being left. The page must turn blank, and not navigate by itself.
func (s *stage) checkSignOutIsNotCancelled(b *testbrowser.Chromium) {
	signInAs(b.Open(s.auth+"/account"), "alice").Shows("#switch-person")
	b.Run(`return (async () => {
		const blank = new Promise((done) => new MutationObserver(done).observe(document.body, { childList: true }));
		dispatchEvent(new Event("beforeunload"));
		await fetch("/logout", { method: "POST", redirect: "manual" });
		document.dispatchEvent(new Event("visibilitychange"));
		await blank;
	})()`, nil)

	if at, page := b.At(), b.Source(); at != s.auth+"/account" || strings.Contains(page, "alice") {
		s.t.Errorf("the browser is at %s:\n%s", at, page)
	}
}

// checkHandoverWithoutSession has alice use two applications that have no logout address, and switch person after her session has ended.
func (s *stage) checkHandoverWithoutSession(b *testbrowser.Chromium) {
	t := s.t
	page := s.backend + "/health"
	for name, addresses := range map[string][]string{"Forge": {page}, "Abroad": {page, "https://example.org/callback"}} {
		var app api.CreateClientRequest
		must(0, json.Unmarshal([]byte(`{"client_type":"public","first_party":true}`), &app))(t)
		app.ClientID, app.Name = name, name
		app.RedirectURIs = addresses
		must(s.admin().CreateClient(t.Context(), app))(t)
		s.WaitAgreed()
		b.Open(s.auth + "/oauth2/authorize?response_type=code&scope=openid&code_challenge_method=S256&code_challenge=" + strings.Repeat("A", 43) +
			"&client_id=" + name + "&redirect_uri=" + page).Arrives(page + "?code=")
	}

	b.Run(`document.cookie = "forge=alice; path=/"`, nil)
	must(s.admin().SignOutUser(t.Context(), "alice"))(t)

	if !strings.Contains(b.Open(page).Source(), "forge=alice") {
		t.Fatal("the application has no cookie to lose")
	}

	warning := b.Open(s.auth + "/login").Click("#hand-over").Shows("#shared-untold").Shows("#shared-notice").Source()
	if strings.Contains(warning, ">Forge<") || !strings.Contains(warning, ">Abroad<") {
		t.Errorf("the warning must name only the application in another domain:\n%s", warning)
	}
	if strings.Contains(warning, "needs cookies") {
		t.Error("the next person is told that the browser keeps no cookies")
	}
	if strings.Contains(b.Open(page).Source(), "forge=alice") {
		t.Error("the next person has the last one's cookie")
	}
}

// publicKeyHashes names the keys of the proxy's certificates as Chromium wants them.
func (s *stage) publicKeyHashes() string {
	var hashes []string
	for _, name := range hostNames {
		file := filepath.Join(s.certificates, name)
		sum := sha256.Sum256(must(tls.LoadX509KeyPair(file+".pem", file+".key"))(s.t).Leaf.RawSubjectPublicKeyInfo)
		hashes = append(hashes, base64.StdEncoding.EncodeToString(sum[:]))
	}
	return strings.Join(hashes, ",")
}

func sharedComputerForgets(t *testing.T, s *stage) {
	page, forget := s.app+"/careless/inbox", s.app+"/.keystone/forget"
	isUncached := func(v visitor) bool { return slices.Contains(v.get(page).header.Values("Cache-Control"), "no-store") }
	v := s.visitor(t, visitorIP)
	v.Open(page).Submit(`id="shared"`, "username", "alice", "password", testcluster.Password, "shared", "on")

	if !isUncached(v) && s.proxy != "traefik" { // which can't add a header on a condition
		t.Error("a shared computer may cache the page")
	}
	if a := v.get(forget); a.header.Get("Clear-Site-Data") != "" {
		t.Error("a link clears the website while the person is signed in")
	}

	v.Open(page).Shows("own=alice").Open(s.auth + "/account").Submit(`id="switch-person"`).Shows(forget)
	if a := v.get(forget); a.header.Get("Clear-Site-Data") != `"cache"` {
		t.Errorf("the cache is not cleared: %v", a.header)
	}

	// This browser has loaded no images, and the next person clears the checkbox.
	if v.signIn(page, "alice").Shows("HTTP_COOKIE"); strings.Contains(v.Page, "own=") {
		t.Errorf("the website gets the last person's cookie: %s", v.Page)
	}
	if isUncached(v) {
		t.Error("a private computer may not cache the page")
	}
}
