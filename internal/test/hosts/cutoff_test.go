//go:build system && linux

package hosts_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/ops/demo"
	"github.com/keystone-auth/keystone/internal/test/hosts"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	ashore, aboard = 1, 2 // the hosts
	satellite      = "s"  // the network between them

	centerName = "auth.example.test"
	shipName   = "ship7." + centerName
	wikiName   = "wiki.ship7.example.test"
)

// voyage is a center and a site, each on a host of its own, and an application at the site.
type voyage struct {
	*site
	ca   *testca.CA
	wiki *httptest.Server
}

func newVoyage(t *testing.T) *voyage {
	v := &voyage{
		site: &site{Set: hosts.New(t, 2), t: t, dir: t.TempDir(), nodes: map[int]*testprocess.Process{}},
		ca:   testca.New(t),
	}

	v.Connect(satellite, v.address)
	v.link("down")
	t.Cleanup(func() {
		for i := range v.nodes {
			v.stop(i)
		}
	})

	for i, name := range map[int]string{ashore: centerName, aboard: shipName} {
		settings := filepath.Join("/etc/netns", v.Name(i))
		t.Cleanup(func() { _ = os.RemoveAll(settings) })
		config := fmt.Sprintf("keystone_http: %s:443\nkeystone_public_url: https://%s\nkeystone_tls_cert: tls.crt\nkeystone_tls_key: tls.key\nkeystone_outbound_ca: %s\n",
			v.address(i), name, v.ca.File)
		if err := errors.Join(
			os.MkdirAll(settings, 0o700), os.WriteFile(filepath.Join(settings, "hosts"), []byte(v.address(ashore)+" "+centerName+"\n"), 0o600),
			os.Mkdir(v.folder(i), 0o700), os.WriteFile(filepath.Join(v.folder(i), "keystone.yaml"), []byte(config), 0o600),
		); err != nil {
			t.Fatal(err)
		}

		v.ca.Issue(v.folder(i), time.Hour, name)
		v.start(i)
	}
	return v
}

func (v *voyage) link(state string) { v.Must("link", "set", v.Cable(satellite, aboard), state) }

func (v *voyage) start(i int) {
	v.t.Helper()
	v.serve(i, "NO_PROXY=example.test")
	testwait.Poll(v.t, "the node does not serve", func() error {
		response, err := v.web(i).Get("https://" + map[int]string{ashore: centerName, aboard: shipName}[i] + "/health/ready")
		if err != nil {
			return err
		}
		if response.Body.Close(); response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return nil
	})
}

// web is how a program on a host reaches the three names. Only the application runs in this process.
func (v *voyage) web(i int) *http.Client {
	return &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		TLSClientConfig:   &tls.Config{RootCAs: v.ca.Pool},
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			switch address {
			case centerName + ":443":
				return v.Dial(ctx, i, network, v.address(ashore)+":443")
			case shipName + ":443":
				return v.Dial(ctx, i, network, v.address(aboard)+":443")
			case wikiName + ":443":
				return new(net.Dialer).DialContext(ctx, network, v.wiki.Listener.Addr().String())
			}
			return nil, fmt.Errorf("%s is no part of this test", address)
		},
	}}
}

func (v *voyage) browser(i int) *testbrowser.Browser {
	b := testbrowser.New(v.t)
	b.HTTP.Transport = v.web(i).Transport
	return b
}

// answer runs a command with --json.
func answer[T any](v *voyage, i int, line string) (out T) {
	v.t.Helper()
	if err := json.Unmarshal([]byte(v.shell(i, line+" --json")), &out); err != nil {
		v.t.Fatalf("%s: %v", line, err)
	}
	return out
}

func (v *voyage) hire(name string) {
	v.shell(ashore, fmt.Sprintf("echo %s | keystone user create --username %s --email %[2]s@example.test --verified --group Crew --password-file -", password, name))
}

// enroll takes the three commands, while the cable is out.
func (v *voyage) enroll() {
	v.shell(aboard, "keystone admin create --username captain")
	request := answer[api.SiteEnrollment](v, aboard, "keystone site request -o ../ship7.request")
	added := answer[struct{ Feed api.SiteFile }](v, ashore, "keystone site add ship7 ../ship7.request --group Crew --client wiki -o ../ship7.feed --yes --fingerprint "+request.Fingerprint)
	v.shell(aboard, "keystone site join ../ship7.feed --fingerprint "+added.Feed.Fingerprint)
}

// serveWiki starts an application that uses go-oidc, and knows only the site.
func (v *voyage) serveWiki() {
	made := answer[api.Client](v, aboard, "keystone client rotate-secret wiki")
	ctx := oidc.ClientContext(v.t.Context(), v.web(aboard))
	app, err := demo.New(ctx, demo.Config{
		Issuer:       "https://" + shipName,
		ClientID:     "wiki",
		ClientSecret: made.ClientSecret,
		URL:          "https://" + wikiName,
	})
	if err != nil {
		v.t.Fatal(err)
	}

	v.ca.Issue(v.dir, time.Hour, wikiName)
	certificate, err := tls.LoadX509KeyPair(filepath.Join(v.dir, "tls.crt"), filepath.Join(v.dir, "tls.key"))
	if err != nil {
		v.t.Fatal(err)
	}

	v.wiki = httptest.NewUnstartedServer(app.Handler())
	v.wiki.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	v.wiki.Config.BaseContext = func(net.Listener) context.Context { return ctx }
	v.wiki.StartTLS()
	v.t.Cleanup(v.wiki.Close)
}

func (v *voyage) openWiki() *testbrowser.Browser {
	return v.browser(aboard).Open("https://" + wikiName).Follow("login")
}

func enterPassword(b *testbrowser.Browser, name string) *testbrowser.Browser {
	b.Helper()
	return b.Submit(`id="login-submit"`, "username", name, "password", password)
}

// found is what the group of a pattern matches on the page.
func found(b *testbrowser.Browser, pattern string) string {
	b.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(b.Page)
	if match == nil {
		b.Fatalf("%s has no %s:\n%s", b.At, pattern, b.Page)
	}
	return html.UnescapeString(match[1])
}

// usePasskey does what the script behind a button does.
func usePasskey(b *testbrowser.Browser, button string, use func([]byte) ([]byte, error)) *testbrowser.Browser {
	b.Helper()
	credential, err := use([]byte(found(b, `id="`+button+`"[^>]* data-options="([^"]*)"`)))
	if err != nil {
		b.Fatal(err)
	}
	return b.Submit(`id="`+button+`"`, "passkey", string(credential), "name", "Phone")
}

func appCode(b *testbrowser.Browser, seed string, at time.Time) string {
	b.Helper()
	code, err := totp.GenerateCode(seed, at)
	if err != nil {
		b.Fatal(err)
	}
	return code
}

// setUpApp fills in the page for a new authenticator app, and returns its seed.
func setUpApp(b *testbrowser.Browser, more ...string) string {
	b.Helper()
	seed := strings.ReplaceAll(found(b, `<code id="secret"[^>]*>([^<]*)`), " ", "")
	b.Submit(`id="factor-submit"`, append(more, "code", appCode(b, seed, time.Now()))...).Shows(`id="recovery-codes"`)
	return seed
}

// inWiki checks whom the application has let in, and by what method according to the ID token.
func inWiki(b *testbrowser.Browser, name, method string) *testbrowser.Browser {
	b.Helper()
	b.Shows("You are signed in").Shows(name + "@example.test").Shows("<dd>https://" + shipName + "</dd>")
	if methods := found(b, `<dt>amr</dt>\s*<dd>([^<]*)`); !strings.Contains(methods, method) {
		b.Errorf("%s has signed in with %q, want %s", name, methods, method)
	}
	return b
}

// TestCutOffSite: the link is cut, the site restarts, and an application still signs people in with password, passkey and TOTP.
func TestCutOffSite(t *testing.T) {
	v := newVoyage(t)
	v.shell(ashore, "keystone group create Crew && keystone client create wiki --redirect-uri https://"+wikiName+"/callback")
	v.hire("pat")
	v.hire("tom")
	v.hire("kim")
	phone := &softkey.Key{Origin: "https://" + centerName, Verified: true, Synced: true}
	atCenter := func(name string) *testbrowser.Browser {
		return enterPassword(v.browser(ashore).Open("https://"+centerName+"/account"), name)
	}
	usePasskey(atCenter("kim"), "passkey-add", phone.Create).Shows(`id="recovery-codes"`)
	seedAshore := setUpApp(atCenter("tom").Follow("factor-add"))
	v.enroll()
	v.serveWiki()
	status := func() api.SiteStatus { return answer[api.SiteStatus](v, aboard, "keystone site status") }
	reaches := func(what string, done func(api.SiteStatus) bool) {
		t.Helper()
		testwait.Poll(v.t, what, func() error {
			if now := status(); !done(now) {
				return fmt.Errorf("%+v", now)
			}
			return nil
		})
	}

	v.link("up")
	v.hire("lee")
	reaches("the link brings nobody", func(s api.SiteStatus) bool { return s.People == 4 })
	before := inWiki(enterPassword(v.openWiki(), "pat"), "pat", "pwd")

	v.link("down")
	v.shell(ashore, "keystone user delete lee")
	code := answer[api.SetupCode](v, aboard, "keystone site setup-code tom")
	seed := setUpApp(enterPassword(v.openWiki(), "tom"), "setup_code", code.Code)
	v.stop(aboard)
	v.start(aboard)
	before.Submit(`id="refresh"`).Shows("new tokens")
	inWiki(enterPassword(v.openWiki(), "pat"), "pat", "pwd")
	phone.Origin = "https://" + shipName
	inWiki(usePasskey(v.openWiki(), "login-passkey", phone.Get), "kim", "swk")
	b := enterPassword(v.openWiki(), "tom")
	later := time.Now().Add(30 * time.Second) // the code of now may be used up
	b.Submit(`id="factor-submit"`, "code", appCode(b, seedAshore, later)).Shows(`id="factor-submit"`)
	inWiki(b.Submit(`id="factor-submit"`, "code", appCode(b, seed, later)), "tom", "otp")
	reaches("the site does not notice that it is cut off", func(s api.SiteStatus) bool { return s.LinkProblem != "" })
	if now := status(); now.People != 4 || now.State != api.FeedValid {
		t.Errorf("without a link the site shows %+v", now)
	}

	v.link("up")
	reaches("the site does not catch up", func(s api.SiteStatus) bool { return s.People == 3 })
	enterPassword(v.openWiki(), "lee").Shows(`id="login-submit"`)
}
