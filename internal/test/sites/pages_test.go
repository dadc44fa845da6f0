//go:build clusters

package sites_test

import (
	"html"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const shipURL = "https://ship7.auth.example.com"

// toNode sends every request to one node, as a proxy in front of it would.
type toNode struct{ node *testcluster.Node }

func (to toNode) RoundTrip(r *http.Request) (*http.Response, error) {
	inner := r.Clone(r.Context())
	inner.Host, inner.URL.Scheme, inner.URL.Host, inner.Close = r.URL.Host, "http", to.node.Config().HTTP, true
	answer, err := http.DefaultTransport.RoundTrip(inner)
	if err == nil {
		answer.Request = r
	}
	return answer, err
}

func (p *place) open(path string) *testbrowser.Browser {
	p.t.Helper()
	b := testbrowser.New(p.t)
	b.HTTP.Transport = toNode{p.node()}
	return b.Open(p.node().Config().Settings.URL + path)
}

func (p *place) signInOnPage(name string) *testbrowser.Browser {
	p.t.Helper()
	return p.open("/login").Submit(`name="username"`, "username", name, "password", testcluster.Password)
}

func found(b *testbrowser.Browser, pattern string) string {
	b.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(b.Page)
	if match == nil {
		b.Fatalf("%s does not have %s:\n%s", b.At, pattern, b.Page)
	}
	return html.UnescapeString(match[1])
}

func (p *place) usePasskey(key *softkey.Key) *testbrowser.Browser {
	p.t.Helper()
	b := p.open("/login")
	return b.Submit(`name="passkey"`, "passkey", string(must(key.Get([]byte(found(b, `data-options="([^"]*)"`))))(p.t)))
}

func TestPagesAtASite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor", "pia"), t.Context()
	passkey := &softkey.Key{Origin: centerURL, Verified: true}
	if err := addPasskey(f.place, must(f.signIn("mira"))(t), passkey); err != nil {
		t.Fatal(err)
	}
	setUpApp(f.place, must(f.signIn("noor"))(t))
	s := f.startSite("ship7", 1)

	passkey.Origin = shipURL
	if b := s.usePasskey(passkey).Follow("nav-account").Shows("main sign-in service instead"); strings.Contains(b.Page, "passkey-add") {
		t.Error("the site offers to overwrite the center's passkey")
	}
	f.usePasskey(passkey).Shows(`id="fault"`) // what a site is told opens nothing at the center
	local := &softkey.Key{Origin: shipURL, Verified: true}
	if err := addPasskey(s, must(s.signIn("ship7-admin"))(t), local); err != nil {
		t.Fatal(err)
	}
	local.Origin = centerURL
	f.usePasskey(local).Shows(`id="fault"`) // the center doesn't know a passkey of a site

	b := s.signInOnPage("noor").Shows(`id="setup_code"`)
	enter := func(setupCode string) {
		secret := strings.ReplaceAll(found(b, `id="secret"[^>]*>([^<]*)<`), " ", "")
		b.Submit(`name="code"`, "code", must(totp.GenerateCode(secret, time.Now()))(t), "setup_code", setupCode)
	}
	enter("abcd-efgh-ijkl-mnop")
	b.Shows("This setup code is wrong")
	enter(" " + strings.ToUpper(must(s.admin().CreateSetupCode(ctx, "noor"))(t).Code))
	b.Shows(`id="recovery-codes"`)
	refused(t, second(s.admin().CreateSetupCode(ctx, "noor")), "have a second factor at this site")

	b = s.signInOnPage("pia").Follow("nav-account").Shows("Your account is copied to this location")
	b.Open(shipURL + "/account/profile").Shows("change your name or contact details at this location")
	b.Open(shipURL + "/account").Follow("password-change").Shows("works only at this location")
	must(s.admin().BlockUser(ctx, "pia", ""))(t)
	s.signInOnPage("pia").Shows("blocked at this location")

	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{RedirectURIs: list("https://log.example/callback")}))(t)
	f.carry(s)
	s.restartAt(15 * day)
	const reason = "accounts has expired"
	s.signInOnPage("noor").Shows(reason)
	s.usePasskey(passkey).Shows(reason)
	authorize := "/oauth2/authorize?response_type=code&client_id=log&redirect_uri=https://log.example/callback&code_challenge_method=S256&code_challenge=" + strings.Repeat("A", 43)
	s.open(authorize).Submit(`name="username"`, "username", "noor", "password", testcluster.Password).Shows(reason)
}

// TestAnswersStateTheAgeOfTheFeed: also those of the short path, which begins with the second request on a connection.
func TestAnswersStateTheAgeOfTheFeed(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	s.restartAt(2 * day)

	for p, isSite := range map[*place]bool{s: true, f.place: false} {
		token := must(p.signIn("mira"))(t).AccessToken
		for range 4 {
			r := must(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+p.node().Config().HTTP+"/api/v1/auth/verify", nil))(t)
			r.Header.Set("Authorization", "Bearer "+token)
			answer := must(http.DefaultClient.Do(r))(t)
			must(io.Copy(io.Discard, answer.Body))(t)
			answer.Body.Close()
			age, err := strconv.Atoi(answer.Header.Get("Keystone-Feed-Age"))
			if answer.StatusCode != http.StatusOK || (err == nil) != isSite || err == nil && (age < 2*86400 || age > 2*86400+3600) {
				t.Errorf("%s answers %d, with an age of %d", p.name, answer.StatusCode, age)
			}
		}
	}
}
