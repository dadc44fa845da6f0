package httpapi_test

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

const (
	appSeed       = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
	wrongPassword = "Wrong-1-horse"
)

var passedField = regexp.MustCompile(`name="p" value="([^"]+)"`)

// diagnosed is a stack with the applications wiki and hr, which admits only administrators, and with tina, who has an authenticator app.
type diagnosed struct {
	*stack
	wiki, hr api.Client
}

func newDiagnosed(t *testing.T, options ...option) diagnosed {
	s := diagnosed{stack: newStack(t, options...)}
	s.propose(&fsm.Activate{Version: fsm.Version()})
	const own = `,"first_party":true,"grant_types":["authorization_code","refresh_token","password"]`
	s.wiki, s.hr = s.makeApplication("wiki", own), s.makeApplication("hr", own+`,"allowed_roles":["admin"]`)
	tina := oldUser(1, "tina", s.user1("bob").PasswordHash)
	tina.Apps = []api.ImportApp{{Secret: appSeed}}
	(&source{stack: s.stack}).bring(api.ImportRequest{Users: []api.ImportUser{tina}})
	return s
}

func (s diagnosed) propose(cmd fsm.Command) {
	s.t.Helper()
	_, err := s.log.Propose(s.t.Context(), fsm.Origin{}, cmd)
	must(s.t, err)
}

// person makes a user whose row is changed afterwards.
func (s diagnosed) person(name string, change func(*iam.User)) {
	s.do(s.operator, post("/admin/users", `{"username":"`+name+`","email":"`+name+`@example.com","password":"`+password+`"}`))
	u := s.user1(name)
	change(&u)
	s.propose(&fsm.UpdateUser{User: u})
}

// field returns a hidden field of a page's form.
func (s diagnosed) field(field *regexp.Regexp, page answer) string {
	s.t.Helper()
	found := field.FindStringSubmatch(page.body)
	if found == nil {
		s.t.Fatalf("the page has no %s: %d %s", field, page.status, page.body)
	}
	return found[1]
}

// form opens the sign-in page for an application, and returns its form with these names and values.
func (s diagnosed) form(b *http.Client, clientID, path string, fields ...string) call {
	values := url.Values{"r": {s.field(sealedField, s.do(b, request(clientID)))}}
	for pair := range slices.Chunk(fields, 2) {
		values.Set(pair[0], pair[1])
	}
	return postForm(path, values.Encode())
}

// secondStep enters tina's password, and returns the form with a code.
func (s diagnosed) secondStep(b *http.Client, code string) call {
	page := s.do(b, s.form(b, "wiki", "/login", "username", "tina", "password", password))
	return postForm("/login/factor", url.Values{
		"r":    {s.field(sealedField, page)},
		"p":    {s.field(passedField, page)},
		"code": {code},
	}.Encode())
}

func grant(c api.Client, fields ...string) call {
	values := url.Values{}
	for pair := range slices.Chunk(fields, 2) {
		values.Set(pair[0], pair[1])
	}
	return postForm("/oauth2/token", values.Encode()).with(c.ClientID, c.ClientSecret)
}

func passwordGrant(c api.Client, name, pass string) call {
	return grant(c, "grant_type", "password", "username", name, "password", pass)
}

func samlRequest(t *testing.T, issuer, answerTo string) call {
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.DefaultCompression)
	must(t, err)
	fmt.Fprintf(w, `<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0" IssueInstant="%s" AssertionConsumerServiceURL="%s">`+
		`<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">%s</Issuer></AuthnRequest>`, time.Now().UTC().Format(time.RFC3339), answerTo, issuer)

	must(t, w.Close())
	return call{
		method: "GET",
		path:   "/saml/sso?SAMLRequest=" + url.QueryEscape(base64.StdEncoding.EncodeToString(packed.Bytes())),
	}
}

// TestWhySignInsFail: at every entrance, the id of a refused request leads administrators to the person, the application and the
// true reason, in the audit log and in the server's log. The caller is told none of it.
func TestWhySignInsFail(t *testing.T) {
	s := newDiagnosed(t, withLimits(ratelimit.Set{Login: ratelimit.Limit{
		Name:  "login",
		Count: 50,
		Per:   time.Hour,
	}}), func(c *httpapi.Config) {
		c.Login.Federation = c.Site.SignIn.Federation
		c.Login.Federation.Log = slog.New(slog.DiscardHandler)
		adjust(c, func(s *iam.Settings) { s.Registration = iam.RegistrationVerified })
	})
	s.person("dora", func(u *iam.User) { u.Active = false })
	s.person("edda", func(u *iam.User) { u.ExpiresAt = iam.Now().Add(-time.Hour) })
	s.person("luke", func(*iam.User) {})
	s.propose(&fsm.LockUser{ID: s.user1("luke").ID, Until: iam.Now().Add(time.Hour)})
	s.propose(&fsm.CreateUser{User: iam.User{
		ID:           iam.NewID(),
		Username:     "uma",
		Email:        "uma@example.com",
		PasswordHash: s.user1("bob").PasswordHash,
		Active:       true,
		MustConfirm:  true,
	}})
	s.makeApplication("crm", `,"first_party":true,"saml":{}`)
	gone := httptest.NewServer(http.NotFoundHandler())
	defer gone.Close()
	upstream := iam.Provider{
		ID:       iam.NewID(),
		Name:     "acme",
		Title:    "Acme",
		Kind:     iam.ProviderOIDC,
		Issuer:   "https://" + gone.Listener.Addr().String(),
		ClientID: "keystone",
	}
	s.propose(&fsm.PutProvider{Provider: upstream})

	just := func(c call) func(*http.Client) call { return func(*http.Client) call { return c } }
	page := func(clientID, name, pass string) func(*http.Client) call {
		return func(b *http.Client) call { return s.form(b, clientID, "/login", "username", name, "password", pass) }
	}
	for i, c := range []struct {
		name    string
		prepare func(*http.Client) call
		want    string // type, reason, person, application and cause
	}{
		{"page, wrong password", page("wiki", "alice", wrongPassword), "login.failed invalid_grant Alice wiki wrong_password"},
		{"page, unknown name", page("wiki", typedAsName, "x"), "login.failed invalid_grant  wiki unknown_user"},
		{"page, locked", page("wiki", "luke", password), "login.failed account_locked luke wiki user_locked"},
		{"page, disabled", page("wiki", "dora", password), "login.failed account_disabled dora wiki user_disabled"},
		{"page, expired", page("wiki", "edda", password), "login.failed account_disabled edda wiki user_expired"},
		{"page, not allowed", page("hr", "alice", password), "login.failed not_assigned Alice hr not_assigned"},
		{"page, wrong code", func(b *http.Client) call { return s.secondStep(b, "12345") }, "login.failed invalid_grant tina wiki wrong_second_factor"},
		{"page, wrong passkey", func(b *http.Client) call { return s.form(b, "wiki", "/login", "passkey", "{}") }, "login.failed invalid_grant  wiki wrong_passkey"},
		{"page, provider", func(b *http.Client) call { return s.form(b, "wiki", "/login/with/acme") }, "login.failed invalid_grant  wiki provider_failed"},
		{"page, too late", just(call{method: "GET", path: "/login?r=old"}), "request.refused session_expired   session_expired"},
		{"wrong redirect URI", just(request("wiki", "redirect_uri", "https://wiki.example/other")), "request.refused invalid_request  wiki wrong_redirect_uri"},
		{"unknown application", just(request(typedAsName)), "request.refused invalid_request   unknown_client"},
		{"plain PKCE", just(request("wiki", "code_challenge_method", "plain")), "request.refused invalid_request  wiki invalid_request"},
		{"SAML, wrong address", just(samlRequest(t, "crm", "https://crm.example/other")), "request.refused invalid_request  crm wrong_redirect_uri"},
		{"grant, wrong password", just(passwordGrant(s.wiki, "bob", wrongPassword)), "login.failed invalid_grant bob wiki wrong_password"},
		{"grant, unconfirmed", just(passwordGrant(s.wiki, "uma", password)), "login.failed account_disabled uma wiki address_unconfirmed"},
		{"grant, not allowed", just(passwordGrant(s.hr, "bob", password)), "login.failed access_denied bob hr not_assigned"},
		{"grant, no second factor", just(passwordGrant(s.wiki, "tina", password)), "session.started second_factor_required tina wiki second_factor_required"},
		{"wrong secret", just(passwordGrant(api.Client{ClientID: "wiki", ClientSecret: "ksc_wrong"}, "bob", password)), "client.refused invalid_client bob wiki wrong_client_secret"},
		{"code, wrong verifier", func(*http.Client) call {
			return grant(s.wiki, "grant_type", "authorization_code", "code", s.answerTo(s.signedIn(), request("wiki")).Get("code"), "code_verifier", verifier+"x")
		}, "request.refused invalid_grant Alice wiki invalid_grant"},
		{"code, used twice", func(*http.Client) call {
			again := exchange(s.wiki, s.answerTo(s.signedIn(), request("wiki")).Get("code"))
			s.do(s.public, again)
			return again
		}, "code.replayed invalid_grant Alice wiki code_replayed"},
		{"refresh", just(grant(s.wiki, "grant_type", "refresh_token", "refresh_token", "x")), "request.refused invalid_grant  wiki invalid_grant"},
		{"old route", just(post("/auth/token", loginBody("dora", password))), "login.failed account_disabled dora  user_disabled"},
		{"service, unknown", just(post("/auth/service-token", `{"client_id":"`+typedAsName+`","client_secret":"x"}`)), "client.refused invalid_client   unknown_client"},
		{"proxy", just(call{method: "GET", path: v1 + "/auth/verify?application=hr"}.as(s.other.AccessToken)), "access.denied forbidden bob hr not_assigned"},
		{"directory", func(b *http.Client) call {
			s.propose(&fsm.PutProvider{Provider: iam.Provider{
				ID: iam.NewID(), Name: "ldap", Title: "Directory", Kind: iam.ProviderLDAP, Issuer: "ldaps://" + gone.Listener.Addr().String(),
				ClientID: "cn=x", Directory: &iam.Directory{Base: "dc=example"},
			}})
			return page("wiki", typedAsName, "x")(b)
		}, "login.failed temporarily_unavailable  wiki directory_unreachable"},
		{"rate limit", func(b *http.Client) call {
			form := page("wiki", "luke", password)(b)
			for range 50 {
				s.do(b, form)
			}
			must(t, s.audit.Flush(t.Context()))
			return form
		}, "limit.exceeded rate_limit_exceeded luke wiki too_many_attempts"},
	} {
		b, id := s.browser(), fmt.Sprint("request-", i)
		a := s.do(b, c.prepare(b).sending("X-Request-ID", id))
		must(t, s.audit.Flush(t.Context()))
		var got []string
		for _, e := range s.events("?result=refused&request_id=" + id).Events {
			if e.Cause != "" {
				got = append(got, strings.Join([]string{e.Type, e.Reason, e.Username, e.ClientID, e.Cause}, " "))
			}
			if (e.Cause == "") != (e.Explanation == "") || e.Cause != "" && e.Cause != e.Reason && strings.Contains(a.body, e.Cause) {
				t.Errorf("%s: the event is %+v, and the caller is told %s", c.name, e, a.body)
			}
		}
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: the answer is %d, and the audit log has %q, want %q", c.name, a.status, got, c.want)
		}
		if line := `"level":"INFO"[^\n]*"request_id":"` + id + `"`; c.name != "proxy" && !regexp.MustCompile(line).MatchString(s.logged.String()) {
			t.Errorf("%s: the request is not in the server's log", c.name)
		}
	}
	if all := s.do(s.public, getAudit("/export").as(s.admin.AccessToken)).body + s.logged.String(); strings.Contains(all, typedAsName) || strings.Contains(all, wrongPassword) {
		t.Error("what was typed is in a log")
	}
}

// TestErrorPagesAreBatched: a flood costs one entry, and its requests are found all the same.
func TestErrorPagesAreBatched(t *testing.T) {
	s := newDiagnosed(t)
	var ids []string
	for range 100 {
		a := s.do(s.public, request("wiki", "redirect_uri", "https://wiki.example/other"))
		if ids = append(ids, a.header.Get("X-Request-ID")); !strings.Contains(a.body, ids[len(ids)-1]) {
			t.Fatalf("the page does not show its request: %s", a.body)
		}
	}

	must(t, s.audit.Flush(t.Context()))
	for _, query := range []string{"?type=request.refused", "?request_id=" + ids[0], "?request_id=" + ids[20], "?view=brief&search=" + ids[7]} {
		if got := s.events(query).Events; len(got) != 1 || got[0].Count != 100 {
			t.Errorf("%s finds %+v", query, got)
		}
	}

	if !regexp.MustCompile(ids[99] + `[^\n]*"cause":"wrong_redirect_uri","client_id":"wiki"`).MatchString(s.logged.String()) {
		t.Error("the server's log lacks the last request")
	}
}

// TestOneLineForEachSignIn compares what administrators, the charts and the person's own page say of a sign-in.
func TestOneLineForEachSignIn(t *testing.T) {
	code := func(t *testing.T) string {
		code, err := totp.GenerateCode(appSeed, time.Now())
		must(t, err)
		return code
	}

	use := func(s diagnosed, back answer) {
		to, err := url.Parse(back.header.Get("Location"))
		must(s.t, err)
		tokens := get[api.TokenResponse](s.stack, exchange(s.wiki, to.Query().Get("code")))
		for range 3 {
			tokens = get[api.TokenResponse](s.stack, grant(s.wiki, "grant_type", "refresh_token", "refresh_token", tokens.RefreshToken))
		}
	}
	for name, c := range map[string]struct {
		do               func(*testing.T, diagnosed, *http.Client)
		lines            []string // newest first
		signedIn, failed int      // on the account page
	}{
		"code and refreshes": {func(t *testing.T, s diagnosed, b *http.Client) {
			use(s, s.do(b, s.secondStep(b, code(t))))
			use(s, s.do(b, request("wiki")))
		}, []string{"browser.started success wiki "}, 1, 0},
		"a wrong code first": {func(t *testing.T, s diagnosed, b *http.Client) {
			s.do(b, s.secondStep(b, "12345"))
			must(t, s.audit.Flush(t.Context()))
			use(s, s.do(b, s.secondStep(b, code(t))))
		}, []string{"browser.started success wiki ", "login.failed refused wiki wrong_second_factor"}, 1, 1},
		"somebody else stops at the code": {func(t *testing.T, s diagnosed, b *http.Client) {
			other := s.browser()
			s.do(other, s.form(other, "hr", "/login", "username", "tina", "password", password).sending("User-Agent", "a stranger's"))
			use(s, s.do(b, s.secondStep(b, code(t))))
		}, []string{"browser.started success wiki ", "browser.started refused hr second_factor_required"}, 1, 1},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDiagnosed(t)
			s.asOperator(setSettings(`"KEYSTONE_AUDIT_REFRESHES":"all"`))
			logins := func() (n uint64) {
				for _, p := range get[api.Analytics](s.stack, call{method: "GET", path: v1 + "/admin/analytics"}.as(s.admin.AccessToken)).Points {
					n += p.Logins
				}
				return n
			}

			b, before := s.browser(), logins()
			c.do(t, s, b)
			var lines []string
			for _, e := range s.events("?view=sign_ins&search=tina").Events {
				lines = append(lines, strings.Join([]string{e.Type, e.Result, e.ClientID, e.Cause}, " "))
			}

			if !slices.Equal(lines, c.lines) || logins()-before != 1 {
				t.Errorf("the lines are %q, want %q; %d sign-ins are counted", lines, c.lines, logins()-before)
			}

			page := s.do(b, call{method: "GET", path: "/account/activity"}).body
			if strings.Count(page, ">Signed in<") != c.signedIn || strings.Count(page, "Failed sign-in to your account") != c.failed {
				t.Errorf("the account page is %s", page)
			}

			if brief := s.events("?view=brief&type=session.*&search=tina"); brief.Total != 0 {
				t.Errorf("the brief view has %+v", brief.Events)
			}
			if all := s.events("?type=session.*&client_id=wiki"); all.Total < 4 {
				t.Errorf("the whole log, which webhooks get, has only %+v", all.Events)
			}
		})
	}
}
