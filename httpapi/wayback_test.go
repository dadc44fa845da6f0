package httpapi_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
)

const ownSite = "http://keystone.test"

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// tab returns a browser in a world where every other host than Keystone's is answered by the handler. Like nginx, it takes no answer of
// Keystone with more than 4 KiB of headers.
func (s *stack) tab(others http.HandlerFunc) *testbrowser.Browser {
	b := testbrowser.New(s.t)
	b.HTTP.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.URL.Host != "keystone.test" {
			w := httptest.NewRecorder()
			others(w, r)
			resp := w.Result()
			resp.Request = r
			return resp, nil
		}

		resp, err := s.public.Transport.RoundTrip(r)
		var head strings.Builder
		if err == nil && resp.Header.Write(&head) == nil && head.Len() > 4000 {
			s.t.Errorf("%s answers with %d bytes of headers", r.URL.Path, head.Len())
		}
		return resp, err
	})
	return b
}

func anyApplication(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "an application") }

func logInAs(b *testbrowser.Browser, name, pass string) *testbrowser.Browser {
	b.Helper()
	return b.Submit(`id="login-submit"`, "username", name, "password", pass)
}

func dropCookies(b *testbrowser.Browser) *testbrowser.Browser {
	b.HTTP.Jar, _ = cookiejar.New(nil)
	return b
}

func (s *stack) operate(c call) {
	s.t.Helper()
	if a := s.do(s.operator, c); a.status > 299 {
		s.t.Fatalf("%s %s: %d %s", c.method, c.path, a.status, a.body)
	}
}

// detour is one person's sign-in to the application shop.
type detour struct {
	*stack
	*testbrowser.Browser
	mails *outbox
	ago   *atomic.Int64
}

// begin opens the application's request, that long ago.
func (d detour) begin(ago time.Duration, more ...string) *testbrowser.Browser {
	d.ago.Store(int64(ago))
	defer d.ago.Store(0)
	return d.Open(ownSite + request("shop", append([]string{"state", "mine"}, more...)...).path)
}

func (d detour) logIn() *testbrowser.Browser { return logInAs(d.Browser, "alice", password) }

func (d detour) resetPassword(meanwhile func(*testbrowser.Browser) *testbrowser.Browser) {
	meanwhile(d.Follow("login-forgot").Submit(`name="email"`, "email", "bob@example.com"))
	d.Open(ownSite + "/reset-password?token=" + d.mails.tokenTo(d.t, "bob@example.com", resetSubject, 1)).Shows(`class="languages"`)
	if strings.Contains(d.Submit(`name="password"`, "password", password+"2").Page, `class="languages"`) {
		d.t.Error("the result offers other languages, and would ask for them with the spent link")
	}
	logInAs(d.Follow("done-login"), "bob", password+"2")
}

func (d detour) register(meanwhile func(*testbrowser.Browser) *testbrowser.Browser) {
	d.operate(patch("/admin/settings", `{"settings":{"KEYSTONE_REGISTRATION":"verified"}}`))
	meanwhile(d.Follow("login-register").Submit(`name="email"`, "username", "carol", "email", "carol@example.com", "password", password))
	d.Open(ownSite+"/verify-email?token="+d.mails.tokenTo(d.t, "carol@example.com", verifySubject, 1)).Submit(`id="verify-submit"`, "current_password", password)
	logInAs(d.Follow("done-login"), "carol", password)
}

func (d detour) thirdParty() { d.operate(patch("/admin/clients/shop", `{"first_party":false}`)) }

func stay(b *testbrowser.Browser) *testbrowser.Browser { return b }

const (
	withCode = "https://shop.example/cb?code="
	atHome   = "https://shop.example/"
	week     = 7 * 24 * time.Hour
)

var detours = map[string]struct {
	walk func(detour)
	ends string
}{
	"open for 31 minutes": {func(d detour) { d.begin(31 * time.Minute); d.logIn() }, withCode},
	"open for a week":     {func(d detour) { d.begin(week); d.logIn() }, atHome},
	"a bookmark":          {func(d detour) { dropCookies(d.begin(week)).Open(d.At.String()); d.logIn() }, atHome},
	"cookies are gone":    {func(d detour) { dropCookies(d.begin(0)); d.logIn() }, withCode},
	"another tab's cookie": {func(d detour) {
		d.begin(0).HTTP.Jar.SetCookies(d.At, []*http.Cookie{{
			Name:  "keystone-visit",
			Value: "the value that came last",
			Path:  "/",
		}})
		d.logIn()
	}, withCode},
	"an old page asks for a fresh sign-in": {func(d detour) { d.begin(time.Hour, "prompt", "login"); d.logIn() }, withCode},
	"an old consent": {func(d detour) {
		d.thirdParty()
		d.begin(0)
		d.logIn()
		d.begin(time.Hour).Submit(`value="allow"`, "answer", "allow")
	}, withCode},
	"another browser's consent is asked again": {func(d detour) {
		d.thirdParty()
		d.begin(0)
		foreign := d.logIn().Page
		logInAs(dropCookies(d.Browser).Open(ownSite+"/login"), "alice", password).Page = foreign
		d.Submit(`value="allow"`, "answer", "allow").Shows(`value="allow"`).Submit(`value="allow"`, "answer", "allow")
	}, withCode},
	"a long state": {func(d detour) {
		d.thirdParty()
		d.begin(0, "state", "mine"+strings.Repeat("x", 2500))
		d.logIn().Submit(`value="allow"`, "answer", "allow")
	}, withCode},
	"a password reset":                    {func(d detour) { d.begin(0); d.resetPassword(stay) }, withCode},
	"a password reset in another browser": {func(d detour) { d.begin(0); d.resetPassword(dropCookies) }, atHome},
	"a password reset with a long state":  {func(d detour) { d.begin(0, "state", strings.Repeat("x", 2500)); d.resetPassword(stay) }, atHome},
	"a password reset for the console":    {func(d detour) { d.Open(ownSite + "/console/users"); d.resetPassword(stay) }, ownSite + "/console/users"},
	"a registration":                      {func(d detour) { d.begin(0); d.register(stay) }, withCode},
	"a registration in another browser":   {func(d detour) { d.begin(0); d.register(dropCookies) }, atHome},
	"a second factor has to be set up": {func(d detour) {
		d.operate(patch("/admin/clients/shop", `{"second_factor":true}`))
		d.begin(0)
		d.logIn().Follow("denied-set-up")
		d.operate(patch("/admin/clients/shop", `{"second_factor":false}`))
		d.Follow("way-back")
	}, withCode},
	"a page of the account": {func(d detour) { d.Open(ownSite + "/account/profile"); d.logIn() }, ownSite + "/account/profile"},
	"no other site":         {func(d detour) { d.Open(ownSite + "/login?next=app:https://evil.example"); d.logIn() }, ownSite + "/account"},
	"a wrong request":       {func(d detour) { d.begin(0, "redirect_uri", "https://evil.example").Follow("error-restart") }, atHome},
	"a mangled address":     {func(d detour) { d.Open(ownSite + "/login?r=cut").Follow("error-restart") }, ownSite + "/login"},
	"the cluster is busy": {func(d detour) {
		d.thirdParty()
		d.begin(0)
		d.logIn()
		d.log.FailWith(iam.Unavailable(time.Second, "There is no leader."))
		d.Submit(`value="allow"`, "answer", "allow").Follow("error-restart")
		d.log.FailWith(nil)
	}, atHome},
	"an old logout without a token": {func(d detour) {
		d.begin(0)
		d.logIn()
		d.ago.Store(int64(time.Hour))
		d.Open(ownSite + "/oauth2/logout?" + url.Values{
			"client_id":                {"shop"},
			"post_logout_redirect_uri": {atHome + "#/bye"},
			"state":                    {"s"},
		}.Encode())
		d.ago.Store(0)
		d.Submit(`id="logout-confirm"`)
	}, atHome + "?state=s#/bye"},
	"a logout to another site": {func(d detour) {
		d.Open(ownSite + "/oauth2/logout?client_id=shop&post_logout_redirect_uri=https://evil.example/").Follow("logout-return")
	}, atHome},
}

// TestSignInLeadsBack walks the detours of a sign-in, with old, missing and racing cookies.
func TestSignInLeadsBack(t *testing.T) {
	for name, c := range detours {
		t.Run(name, func(t *testing.T) {
			mails, mail := withMail(t)
			ago := new(atomic.Int64)
			s := newStack(t, mail, func(c *httpapi.Config) {
				c.Site.SignIn.Now = func() iam.Time { return iam.Now().Add(-time.Duration(ago.Load())) }
			})

			shop := s.makeApplication("shop", `,"first_party":true,"post_logout_redirect_uris":["https://shop.example/#/bye"]`)
			d := detour{s, s.tab(anyApplication), mails, ago}
			c.walk(d)

			switch answer := d.At.Query(); {
			case c.ends == withCode && strings.HasPrefix(d.At.String(), withCode) && strings.HasPrefix(answer.Get("state"), "mine"):
				get[map[string]any](s, exchange(shop, answer.Get("code")))
			case d.At.String() != c.ends:
				t.Errorf("the browser is at %s:\n%s", d.At, d.Text())
			}
		})
	}
}

func TestCookiesAreExplained(t *testing.T) {
	s := newStack(t)
	for what, c := range map[string]struct {
		path, header, value string
		status              int
		says                string
	}{
		"none come back":       {"/login", "Referer", ownSite + "/login", 422, "needs cookies"},
		"a first visit":        {"/login", "Referer", "https://shop.example/login", 200, `id="login-submit"`},
		"many":                 {"/login", "Cookie", "a=" + strings.Repeat("x", 31<<10), 200, `id="login-submit"`},
		"too many":             {"/oauth2/authorize?client_id=shop", "Cookie", "a=" + strings.Repeat("x", 33<<10), 431, "Delete the cookies"},
		"too many for the API": {v1 + "/users/me", "Cookie", "a=" + strings.Repeat("x", 33<<10), 400, `"invalid_request"`},
	} {
		conn := s.dial()
		go fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: keystone.test\r\n%s: %s\r\n\r\n", c.path, c.header, c.value) // fails when the server has seen enough
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		must(t, err)

		if body, _ := io.ReadAll(resp.Body); resp.StatusCode != c.status || !strings.Contains(string(body), c.says) {
			t.Errorf("%s: %d %s", what, resp.StatusCode, body)
		}
	}
}

// TestInsecureRedirects: the option is what lets a code go to an address without TLS, and a PUT that does not know it keeps it.
func TestInsecureRedirects(t *testing.T) {
	s := newStack(t)
	const nas = `{"client_id":"nas","name":"NAS","first_party":true,"redirect_uris":["http://nas.lan","myapp://"]`
	admin, replace := s.admin.AccessToken, call{method: "PUT", path: v1 + "/admin/clients/nas", json: nas + "}"}
	s.run([]scenario{
		{"without", post("/admin/clients", nas+"}").as(admin), 422, []string{"allow_insecure_redirects"}, nil},
		{"with", post("/admin/clients", nas+`,"allow_insecure_redirects":true}`).as(admin), 201, []string{`"allow_insecure_redirects":true`}, nil},
		{"replaced", replace.as(admin), 200, []string{`"allow_insecure_redirects":true`}, nil},
		{"taken away", patch("/admin/clients/nas", `{"allow_insecure_redirects":false}`).as(admin), 422, []string{`"field":"redirect_uris"`}, nil},
		{"recorded", fetch("/admin/audit?type=client.insecure_redirects_changed").as(admin), 200, []string{"+allow_insecure_redirects"}, nil},
	})

	b := s.signedIn()
	for _, uri := range []string{"http://nas.lan", "myapp://"} {
		if to := s.do(b, request("nas", "redirect_uri", uri)).header.Get("Location"); !strings.HasPrefix(to, uri+"?code=") {
			t.Errorf("%s gets %s", uri, to)
		}
	}
}
