package httpapi_test

import (
	"encoding/base64"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/test/testorg"
	"github.com/keystone-auth/keystone/store"
)

var attemptField = regexp.MustCompile(`name="attempt" value="([^"]+)"`)

// register sends the form of the page, as a browser does.
func (s *stack) register(name, pass, attempt string) answer {
	s.t.Helper()
	form := url.Values{"username": {name}, "email": {name + "@example.com"}, "password": {pass}, "attempt": {attempt}}
	browser := *s.public
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return s.do(&browser, call{method: "POST", path: "/register", form: form.Encode()})
}

// TestPagesShareTheLimitsOfTheAPI: mistakes in a form do not count.
func TestPagesShareTheLimitsOfTheAPI(t *testing.T) {
	set := ratelimit.Defaults()
	set.Register.Count, set.Mail.Count = 1, 1
	_, mail := withMail(t)
	s := newStack(t, withLimits(set), mail)
	page := s.do(s.public, call{method: "GET", path: "/register"})
	attempt := attemptField.FindStringSubmatch(page.body)
	if page.status != 200 || attempt == nil {
		t.Fatalf("the page: %d %s", page.status, page.body)
	}

	for range 3 {
		if a := s.register("carol", "weak", attempt[1]); a.status != 422 || !strings.Contains(a.body, attempt[1]) {
			t.Fatalf("a weak password: %d %s", a.status, a.body)
		}
	}

	if a := s.register("carol", password, attempt[1]); a.status != 303 || a.header.Get("Location") != "/account" {
		t.Fatalf("a registration: %d %s", a.status, a.body)
	}
	if a := s.register("dave", password, ""); a.status != 429 || !strings.Contains(a.body, "Too many attempts") {
		t.Errorf("one more: %d %s", a.status, a.body)
	}
	if a := s.do(s.public, call{method: "POST", path: v1 + "/users/register", json: `{}`}); a.status != 429 {
		t.Errorf("one more at the API: %d %s", a.status, a.body)
	}

	for _, want := range []int{422, 200, 429} {
		email := map[int]string{422: "carol", 200: "carol@example.com", 429: "carol@example.com"}[want]
		if a := s.do(s.public, call{method: "POST", path: "/forgot-password", form: "email=" + email}); a.status != want {
			t.Errorf("a forgotten password: %d %s, want %d", a.status, a.body, want)
		}
	}
}

// TestRegisterTwice: if the answer to a registration was lost, the person sends the form again.
func TestRegisterTwice(t *testing.T) {
	s := newStack(t)
	for range 2 {
		if a := s.register("carol", password, "random"); a.status != 303 {
			t.Errorf("the same form: %d %s", a.status, a.body)
		}
	}

	if a := s.register("carol", password, "another"); a.status != 422 {
		t.Errorf("another form: %d %s", a.status, a.body)
	}
}

func TestBrowsersAndGrants(t *testing.T) {
	s := newStack(t)
	if a := s.do(s.public, call{method: "POST", path: "/login", form: url.Values{"username": {"alice"}, "password": {password}}.Encode()}); a.status != 200 {
		t.Fatalf("the login came to %d %s", a.status, a.body)
	}

	var alice iam.User
	var demo iam.Client
	must(t, s.store.View(func(r *store.Reader) error {
		alice, _ = r.UserByUsername("alice")
		demo, _ = r.ClientByClientID("demo")
		return nil
	}))

	allow := func() {
		_, err := s.log.Propose(t.Context(), fsm.Origin{}, &fsm.PutConsent{
			User:   alice.ID,
			Client: demo.ID,
			Scopes: []string{"email"},
		})
		must(t, err)
	}

	allow()
	as := func(who api.TokenResponse, method, path string) call {
		return call{method: method, path: v1 + path, bearer: who.AccessToken}
	}

	open := get[api.Browsers](s, as(s.user, "GET", "/browsers"))
	if len(open.Browsers) != 1 || open.Browsers[0].Current {
		t.Fatalf("alice is signed in at %+v", open)
	}

	one, administered := "/browsers/"+open.Browsers[0].ID, "/admin/users/"+alice.ID.String()+"/grants"
	s.run([]scenario{
		{"another's browser", as(s.other, "DELETE", one), 404, nil, nil},
		{"a browser", as(s.user, "DELETE", one), 200, []string{`"effective"`}, nil},
		{"which has ended", as(s.user, "DELETE", one), 404, nil, nil},
		{"no browser", as(s.user, "DELETE", "/browsers/nope"), 404, nil, nil},
		{"nobody's browsers", as(s.user, "GET", "/browsers"), 200, []string{`"browsers":[]`}, nil},
		{"what alice allowed", as(s.user, "GET", "/grants"), 200, []string{`"client_id":"demo"`, `"client_name":"Demo"`, `"scopes":["email"]`}, nil},
		{"what bob allowed", as(s.other, "GET", "/grants"), 200, []string{`"grants":[]`}, nil},
		{"what bob did not allow", as(s.other, "DELETE", "/grants/demo"), 404, nil, nil},
		{"an end", as(s.user, "DELETE", "/grants/demo"), 200, []string{`"sessions_terminated":0`}, nil},
		{"once more", as(s.user, "DELETE", "/grants/demo"), 404, nil, nil},
	})

	allow()
	s.run([]scenario{
		{"by somebody who is no administrator", as(s.other, "GET", administered), 403, nil, nil},
		{"by an administrator", as(s.admin, "GET", administered), 200, []string{`"client_id":"demo"`}, nil},
		{"an end by an administrator", as(s.admin, "DELETE", administered+"/demo"), 200, nil, nil},
		{"nothing is left", as(s.admin, "GET", administered), 200, []string{`"grants":[]`}, nil},
	})
}

var sheet = regexp.MustCompile(`href="(/ui/theme-284ea7\.css\?v=[0-9a-f]+)"`)

func TestPagesLookLikeTheOrganisation(t *testing.T) {
	s := newStack(t)
	change := `{"settings":{"KEYSTONE_BRAND_NAME":"Northwind","KEYSTONE_BRAND_COLOR":"#284ea7","KEYSTONE_HELP_URL":"https://help.example","KEYSTONE_SIGN_IN_REMEMBER_DAYS":"0"}}`
	if a := s.do(s.operator, call{method: "PATCH", path: v1 + "/admin/settings", json: change}); a.status != 200 {
		t.Fatalf("the settings: %d %s", a.status, a.body)
	}

	page := s.do(s.public, call{method: "GET", path: "/login"}).body
	address := sheet.FindStringSubmatch(page)
	if address == nil || !strings.Contains(page, "· Northwind</title>") || !strings.Contains(page, `href="https://help.example"`) || strings.Contains(page, `id="remember"`) {
		t.Fatalf("the page is %s", page)
	}

	a := s.do(s.public, call{method: "GET", path: address[1]})
	if a.status != 200 || !strings.Contains(a.header.Get("Cache-Control"), "immutable") || !strings.HasPrefix(a.header.Get("Content-Type"), "text/css") || !strings.Contains(a.body, "--accent") {
		t.Errorf("the style sheet: %d %v %s", a.status, a.header, a.body)
	}

	for _, name := range []string{"theme-284ea.css", "theme-.css", "theme-284ea7", "284ea7.css"} {
		if a := s.do(s.public, call{method: "GET", path: "/ui/" + name}); a.status != 404 {
			t.Errorf("%s: %d", name, a.status)
		}
	}
}

func TestLogos(t *testing.T) {
	s := newStack(t)
	const drawing = `<svg xmlns="http://www.w3.org/2000/svg"/>`
	put := func(path, content, colour string) call {
		return call{
			method: "PUT",
			path:   v1 + path,
			bearer: s.admin.AccessToken,
			json:   `{"logo":"` + base64.StdEncoding.EncodeToString([]byte(content)) + `","color":"` + colour + `"}`,
		}
	}

	create := `{"client_id":"shop","name":"Shop","redirect_uris":["https://shop.example/cb"],"require_pkce":false}`
	s.run([]scenario{
		{"a client", call{
			method: "POST",
			path:   v1 + "/admin/clients",
			bearer: s.admin.AccessToken,
			json:   create,
		}, 201, nil, nil},
		{"a logo", put("/admin/look", drawing, ""), 200, nil, nil},
		{"a page as a logo", put("/admin/look", "<html>", ""), 422, []string{`"field":"logo"`}, nil},
		{"a PNG that is cut short", put("/admin/look", testorg.Logo[:45], ""), 422, []string{"cut short"}, nil},
		{"an SVG that is cut short", put("/admin/look", "<svg><g>", ""), 422, []string{"cut short"}, nil},
		{"a large logo", put("/admin/look", drawing+strings.Repeat(" ", 64<<10), ""), 422, []string{`"field":"logo"`}, nil},
		{"the colour of all", put("/admin/look", "", "#284ea7"), 422, []string{`"field":"color"`}, nil},
		{"the look of a client", put("/admin/clients/shop/look", testorg.Logo, "#284ea7"), 200, nil, nil},
		{"a colour that is none", put("/admin/clients/shop/look", "", "blue"), 422, []string{`"field":"color"`}, nil},
		{"the look of nobody", put("/admin/clients/nobody/look", drawing, ""), 404, nil, nil},
	})

	browser := *s.public
	var err error
	browser.Jar, err = cookiejar.New(nil)
	must(t, err)
	logo := regexp.MustCompile(`<img src="([^"]+)"`)
	for path, want := range map[string][]string{
		"/login": {"image/svg+xml", drawing},
		"/oauth2/authorize?client_id=shop&response_type=code&scope=openid&redirect_uri=https://shop.example/cb": {"image/png", testorg.Logo},
	} {
		page := s.do(&browser, call{method: "GET", path: path}).body
		address := logo.FindStringSubmatch(page)
		if address == nil || strings.Contains(page, "theme-284ea7") != (path != "/login") {
			t.Fatalf("%s: %s", path, page)
		}

		a := s.do(s.public, call{method: "GET", path: address[1]})
		if a.status != 200 || a.header.Get("Content-Type") != want[0] || a.body != want[1] || !strings.HasSuffix(a.header.Get("Content-Security-Policy"), "sandbox") {
			t.Errorf("%s: %d %v %q", address[1], a.status, a.header, a.body)
		}
	}
}

// TestConfirmBeforeTheFirstLogin goes through a registration where the e-mail address has to be confirmed.
func TestConfirmBeforeTheFirstLogin(t *testing.T) {
	sent, mail := withMail(t)
	s := newStack(t, mail)
	s.confirmWithPasskey(sent, "dora", true)
	s.confirmWithPasskey(sent, "dave", false)

	if a := s.do(s.operator, call{method: "PATCH", path: v1 + "/admin/settings", json: `{"settings":{"KEYSTONE_REGISTRATION":"verified"}}`}); a.status != 200 {
		t.Fatalf("the setting: %d %s", a.status, a.body)
	}

	signIn := call{
		method: "POST",
		path:   "/login",
		form:   url.Values{"username": {"carol"}, "password": {password}}.Encode(),
	}

	if a := s.register("carol", password, ""); a.status != 200 || !strings.Contains(a.body, "Check your email") {
		t.Fatalf("the registration: %d %s", a.status, a.body)
	}

	token := "token=" + sent.tokenTo(t, "carol@example.com", verifySubject, 1) // before a login, which sends another one if there is none yet
	if a := s.do(s.public, signIn); a.status != 422 || !strings.Contains(a.body, "Confirm your email address first") {
		t.Errorf("a login before: %d %s", a.status, a.body)
	}

	token += "&" + url.Values{"current_password": {password}}.Encode() // this is not the browser that registered
	if a := s.do(s.public, call{method: "POST", path: "/verify-email", form: token}); a.status != 200 {
		t.Errorf("the link: %d %s", a.status, a.body)
	}
	if a := s.do(s.public, call{method: "POST", path: "/verify-email", form: token}); a.status != 400 || !strings.Contains(a.body, "expired") {
		t.Errorf("the link once more: %d %s", a.status, a.body)
	}
	if a := s.do(s.public, signIn); a.status != 200 {
		t.Errorf("a login afterwards: %d %s", a.status, a.body)
	}
	if a := s.do(s.operator, call{method: "PATCH", path: v1 + "/admin/settings", json: `{"settings":{"KEYSTONE_REGISTRATION":"off"}}`}); a.status != 200 {
		t.Fatalf("the setting: %d %s", a.status, a.body)
	}
	if a := s.do(s.public, call{method: "GET", path: "/register"}); a.status != 403 || !strings.Contains(a.body, "create an account here yourself") {
		t.Errorf("a closed registration: %d %s", a.status, a.body)
	}
}

// TestOwnDataHidesAdministrators: what people download about themselves does not tell from where an administrator works. Nor can they
// keep a node busy with it, for it has to be searched for in the audit log.
func TestOwnDataHidesAdministrators(t *testing.T) {
	s := newStack(t, withLimits(ratelimit.Set{}), func(c *httpapi.Config) { c.Login.Limiter = c.Limiter })
	change := call{
		method: "PATCH",
		path:   v1 + "/admin/users/alice",
		json:   `{"first_name":"Alice"}`,
		header: map[string]string{"User-Agent": "the administrator's"},
	}

	s.run([]scenario{{"an administrator's change", change.as(s.admin.AccessToken), 200, nil, nil}})
	browser, refused := s.signedIn(), 0
	a := s.do(browser, postForm("/account/data", "download=1"))
	if a.status != 200 || !strings.Contains(a.body, `"user.updated"`) || strings.Contains(a.body, "the administrator's") {
		t.Errorf("%d %s", a.status, a.body)
	}

	for range 25 {
		if a := s.do(browser, call{method: "GET", path: "/account/activity"}); a.status == 429 {
			refused++
		}
	}

	if refused != 6 {
		t.Errorf("%d of 25 searches were refused", refused)
	}
}

// confirmWithPasskey registers, adds a passkey at once, and follows the link in the mail: in the same browser, where the passkey stays,
// or in another one, which may be that of somebody else.
func (s *stack) confirmWithPasskey(sent *outbox, name string, sameBrowser bool) {
	s.t.Helper()
	registered := s.register(name, password, "")
	id := s.user1(name).ID
	_, err := s.log.Propose(s.t.Context(), fsm.Origin{}, &fsm.AddFactor{Factor: iam.Factor{
		User:       id,
		ID:         iam.NewID(),
		Kind:       iam.FactorPasskey,
		Credential: id[:],
		PublicKey:  []byte("key"),
	}})

	must(s.t, err)
	follow := call{
		method: "POST",
		path:   "/verify-email",
		form:   "token=" + sent.tokenTo(s.t, name+"@example.com", verifySubject, 1),
	}
	if sameBrowser {
		var cookies []string
		for _, c := range registered.header.Values("Set-Cookie") {
			pair, _, _ := strings.Cut(c, ";")
			cookies = append(cookies, pair)
		}
		follow = follow.sending("Cookie", strings.Join(cookies, "; "))
	}

	if a := s.do(s.public, follow); a.status != 200 {
		s.t.Errorf("%s: the link: %d %s", name, a.status, a.body)
	}

	var left []iam.Factor
	must(s.t, s.store.View(func(r *store.Reader) error { left = r.FactorsOf(id); return nil }))

	if (len(left) == 1) != sameBrowser || !s.user1(name).Verified {
		s.t.Errorf("%s, in the same browser %v: %d passkeys are left", name, sameBrowser, len(left))
	}
}

func TestResetPageSaysWhetherThePersonCanSignIn(t *testing.T) {
	sent, mail := withMail(t)
	s := newStack(t, mail)

	for name, want := range map[string]string{"carol": "You can sign in now", "dora": "Ask your administrator for help"} {
		u := iam.User{ID: iam.NewID(), Username: name, Email: name + "@example.com", Verified: true, Active: true}
		u.PasswordHash, u.AwaitsFactor = iam.UnusableHash, name == "dora" // she needs a setup code
		s.propose(&fsm.CreateUser{User: u})

		s.do(s.public, post("/users/password-reset/request", `{"email":"`+u.Email+`"}`))
		form := url.Values{"token": {sent.tokenTo(t, u.Email, resetSubject, 1)}, "password": {newPassword}}.Encode()
		if a := s.do(s.public, call{method: "POST", path: "/reset-password", form: form}); !strings.Contains(a.body, want) {
			t.Errorf("want %q, got %d %s", want, a.status, a.body)
		}
	}
}
