//go:build clusters

package admission_test

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-json-experiment/json"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	signInButton = `id="login-submit"`
	notYouLink   = `id="login-other"`
)

// hinted is a cluster with an application whose people can sign in with acme.
type hinted struct {
	*testcluster.Cluster
	up  acme
	app *testcluster.Application
	log string // the file to which all nodes write
}

func TestHintsAndDenials(t *testing.T) {
	testcluster.InParallel(t)
	h := hinted{log: filepath.Join(t.TempDir(), "log")}
	log, err := os.Create(h.log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })

	h.Cluster, h.up = twoKeystones(t, func(c *node.Config) {
		c.Logger = slog.New(slog.NewTextHandler(log, nil))
		c.NoLimits = true
	})
	h.app = testcluster.NewApplication(t, h.Cluster, nil)
	h.CreateUser("alice")
	h.CreateUser("bob")
	h.up.verified(t, "ada")

	t.Run("login_hint", h.testLoginHint)
	t.Run("login_hint on a shared computer", h.testLoginHintOnSharedComputer)
	t.Run("subject of a SAML request", h.testSAMLSubject)
	t.Run("kc_idp_hint", h.testProviderHint)
	t.Run("kc_idp_hint is ignored", h.testIgnoredProviderHint)
	t.Run("kc_idp_hint at a public provider", h.testHintAtPublicProvider)
	t.Run("denial", h.testDenial)
	t.Run("refused secret", h.testRefusedSecret)
}

func (h hinted) browser(t *testing.T) *testcluster.Browser {
	t.Helper()
	return h.up.between(t, h.Cluster)
}

// opensAtKeystone opens an address, and expects Keystone's own sign-in page.
func opensAtKeystone(b *testcluster.Browser, address string) *testcluster.Browser {
	b.Helper()
	return isAt(b.Open(address), testcluster.Issuer).Shows(signInButton)
}

func isAt(b *testcluster.Browser, site string) *testcluster.Browser {
	b.Helper()
	if !strings.HasPrefix(b.At.String(), site+"/") {
		b.Fatalf("the browser is at %s, and not at %s", b.At, site)
	}
	return b
}

func offersName(b *testcluster.Browser, name string, asSignedIn bool) {
	b.Helper()
	if b.Shows(`value="` + name + `"`); strings.Contains(b.Page, notYouLink) != asSignedIn {
		b.Errorf("the page for %s speaks of the person who is signed in: %v", name, !asSignedIn)
	}
}

func (h hinted) testLoginHint(t *testing.T) {
	b := h.browser(t).Open(h.app.Request()).LogIn("bob")
	tokens, bob := h.app.Exchange(b.Answered("code"))
	b = h.browser(t).Open(h.app.Request()).LogIn("alice")

	for query, want := range map[string]struct {
		name       string
		asSignedIn bool
	}{
		"prompt=login":                              {"alice", true},
		"prompt=login&login_hint=ALICE":             {"ALICE", true},
		"prompt=login&login_hint=alice@example.org": {"alice@example.org", true},
		"prompt=login&login_hint=bob":               {"bob", false},
		"prompt=login&login_hint=Bob@example.org":   {"Bob@example.org", false},
		"prompt=login&login_hint=nobody":            {"nobody", false},
		"max_age=0&login_hint=bob":                  {"bob", false},

		fmt.Sprint("login_hint=bob&id_token_hint=", tokens.Extra("id_token")): {"bob", false},
	} {
		offersName(b.Open(h.app.Request()+"&"+query), want.name, want.asSignedIn)
	}

	b.Open(h.app.Request()+"&prompt=login&login_hint=bob").Submit("username", "bob", "password", "wrong")
	offersName(b, "bob", false)
	if _, said := h.app.Exchange(b.LogIn("bob").Answered("code")); said.Subject != bob.Subject {
		t.Error("bob is not the one who has signed in")
	}
}

func (h hinted) testLoginHintOnSharedComputer(t *testing.T) {
	b := tickAndLogIn(h.browser(t).Open(h.app.Request()), "alice")
	offersName(b.Open(h.app.Request()+"&prompt=login&login_hint=alice"), "alice", true)

	tokens, alice := h.app.Exchange(b.Open(h.app.Request()).Answered("code"))
	isAliceSignedIn := func() bool {
		ctx := oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.RoundRobin(h.Cluster)})
		_, err := h.app.Provider.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
		return err == nil
	}

	offersName(opensAtKeystone(b, h.app.Request()+"&prompt=login&login_hint=bob&kc_idp_hint=acme"), "bob", false)
	offersName(b.Open(h.app.Request()+"&prompt=login&login_hint=bob"), "bob", false)
	if !isAliceSignedIn() {
		t.Error("a hint alone has ended alice's session")
	}

	if _, said := h.app.Exchange(b.LogIn("bob").Answered("code")); said.Subject == alice.Subject {
		t.Error("bob has got a code for alice")
	}
	if isAliceSignedIn() {
		t.Error("alice's session outlasts bob's sign-in")
	}

	// The next person has to see which applications are still open.
	opensAtKeystone(switchPerson(b), h.app.Request()+"&kc_idp_hint=acme").Shows(">The Shop</strong>")
}

func (h hinted) testSAMLSubject(t *testing.T) {
	testcluster.RegisterSAML(t, h.Cluster, api.SAML{}, true)
	b := h.browser(t).Open(h.app.Request()).LogIn("alice")
	request := func(format, name string) string {
		text := fmt.Sprintf(`<p:AuthnRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0"
			xmlns="urn:oasis:names:tc:SAML:2.0:assertion" IssueInstant="%s" ForceAuthn="true"><Issuer>%s</Issuer>
			<Subject><NameID Format="urn:oasis:names:tc:SAML:%s">%s</NameID></Subject></p:AuthnRequest>`,
			time.Now().UTC().Format(time.RFC3339), testcluster.Wiki, format, name)
		packed := base64.StdEncoding.EncodeToString(testcluster.Deflated(t, text))
		return testcluster.Issuer + "/saml/sso?SAMLRequest=" + url.QueryEscape(packed)
	}

	offersName(b.Open(request("1.1:nameid-format:emailAddress", "bob@example.org")), "bob@example.org", false)
	offersName(b.Open(request("2.0:nameid-format:persistent", "7f3a")), "alice", true)
}

func (h hinted) testProviderHint(t *testing.T) {
	request := h.app.Request() + "&kc_idp_hint=acme"
	b := isAt(h.browser(t).Open(request), h.up.url).LogIn("ada")
	if _, said := h.app.Exchange(b.Answered("code")); said.Nonce != "the nonce" || b.Answered("state") != "the state" {
		t.Errorf("the answer is %s", b.Back)
	}

	// The provider has to ask again too.
	isAt(b.Open(request+"&prompt=login"), h.up.url).Shows(notYouLink)

	isAt(h.browser(t).Open(h.push(t, request)), h.up.url)
}

// push sends a request to the pushed authorization request endpoint, and returns the address for the browser.
func (h hinted) push(t *testing.T, request string) string {
	t.Helper()
	var endpoints struct {
		Push string `json:"pushed_authorization_request_endpoint"`
	}
	if err := h.app.Provider.Claims(&endpoints); err != nil {
		t.Fatal(err)
	}

	authorize, query, _ := strings.Cut(request, "?")
	form := strings.NewReader(query + "&client_secret=" + url.QueryEscape(h.app.Config.ClientSecret))
	web := &http.Client{Transport: testcluster.RoundRobin(h.Cluster)}
	answer, err := web.Post(endpoints.Push, "application/x-www-form-urlencoded", form)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	var pushed struct {
		URI string `json:"request_uri"`
	}
	if err := json.UnmarshalRead(answer.Body, &pushed); err != nil || pushed.URI == "" {
		t.Fatalf("status %d, %v", answer.StatusCode, err)
	}
	return authorize + "?client_id=shop&request_uri=" + url.QueryEscape(pushed.URI)
}

func (h hinted) testIgnoredProviderHint(t *testing.T) {
	h.addProvider(t, "oidc", "off", api.ProviderSettings{Enabled: api.To(false)})
	for _, name := range []string{"", "unknown", "off", "%ff", strings.Repeat("x", 5000)} {
		opensAtKeystone(h.browser(t), h.app.Request()+"&kc_idp_hint="+name).Shows("The Shop")
	}

	stranger := testcluster.NewApplication(t, h.Cluster, func(c *iam.Client) {
		c.ClientID = "stranger"
		c.ThirdParty = true
		c.Registrant = iam.RegisteredItself
	})
	opensAtKeystone(h.browser(t), stranger.Request()+"&kc_idp_hint=acme")

	request := h.app.Request(oauth2.SetAuthURLParam("kc_idp_hint", "acme"))
	if got := h.browser(t).Open(request + "&prompt=none").Answered("error"); got != "login_required" {
		t.Errorf("with prompt=none, the application gets %q", got)
	}
	if h.browser(t).Open(h.app.Request()).LogIn("alice").Open(request).Answered("code") == "" {
		t.Error("somebody who is signed in gets no code")
	}
}

// addProvider adds acme once more, under another name and with its own client.
func (h hinted) addProvider(t *testing.T, kind, name string, settings api.ProviderSettings) {
	t.Helper()
	made, err := h.up.Nodes[0].Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: name,
		Name:     name,
		SignIn: api.SignIn{
			RedirectURIs: []string{testcluster.Issuer + "/login/with/" + name + "/callback"},
			FirstParty:   new(true),
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	settings.Name = api.To(name)
	settings.Title = api.To(name)
	settings.ClientID = api.To(name)
	settings.ClientSecret = api.To(made.ClientSecret)
	request := api.ProviderRequest{Kind: kind, Issuer: h.up.url, ProviderSettings: settings}
	if _, err := h.Leader().Operator().CreateProvider(t.Context(), request); err != nil {
		t.Fatal(err)
	}

	for _, n := range h.Nodes {
		if err := n.Running().Cluster().ReadIndex(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func (h hinted) testHintAtPublicProvider(t *testing.T) {
	h.addProvider(t, "google", "public", api.ProviderSettings{SignUp: api.To(true), TrustEmail: api.To(true)})
	h.up.verified(t, "nina")
	request := h.app.Request() + "&kc_idp_hint=public"

	b := isAt(h.browser(t).Open(request), h.up.url).LogIn("nina")
	if isAt(b, testcluster.Issuer).Shows(signInButton); strings.Contains(b.Page, `id="found"`) {
		t.Error("the page offers to connect an account that the person has not chosen")
	}
	if _, err := h.Leader().Operator().User(t.Context(), "nina"); err == nil {
		t.Error("a link has created an account")
	}

	_, first := h.app.Exchange(b.With("provider-public").Answered("code"))
	b = isAt(h.browser(t).Open(request), h.up.url).LogIn("nina")
	if _, again := h.app.Exchange(b.Answered("code")); again.Subject != first.Subject {
		t.Error("the hint has opened another account")
	}
}

// deniedAfter lets acme answer with access_denied when leave has sent the browser there.
func (h hinted) deniedAfter(b *testcluster.Browser, leave func()) *testcluster.Browser {
	b.Helper()
	var state string
	follow := b.HTTP.CheckRedirect
	b.HTTP.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		if strings.HasPrefix(r.URL.String(), h.up.url+"/oauth2/authorize") {
			state = r.URL.Query().Get("state")
		}
		return follow(r, via)
	}
	leave()

	b.Open(testcluster.Issuer + "/login/with/acme/callback?error=access_denied&state=" + url.QueryEscape(state))
	return isAt(b, testcluster.Issuer).Shows("was canceled or not allowed")
}

func (h hinted) testDenial(t *testing.T) {
	b := h.browser(t)
	h.deniedAfter(b, func() { b.Open(h.app.Request()).With("provider-acme") })

	text, err := os.ReadFile(h.log)
	isDenial := func(line string) bool {
		return strings.Contains(line, `provider failed" provider=acme`) && strings.Contains(line, "access_denied")
	}
	if err != nil || !slices.ContainsFunc(strings.Split(string(text), "\n"), isDenial) {
		t.Errorf("the log does not tell of the denial: %v\n%s", err, text)
	}

	// The hint is followed once, and the application's request goes on.
	h.deniedAfter(b, func() { b.Open(h.app.Request() + "&kc_idp_hint=acme") })
	h.app.Exchange(b.LogIn("alice").Answered("code"))

	h.deniedAfter(b, func() { b.Open(testcluster.Issuer + "/account").With("link-acme") }).Shows(`id="link-acme"`)
}

func (h hinted) testRefusedSecret(t *testing.T) {
	setSecret := func(text string) {
		t.Helper()
		change := api.ProviderSettings{ClientSecret: api.To(text)}
		if _, err := h.Leader().Operator().PatchProvider(t.Context(), "acme", change); err != nil {
			t.Fatal(err)
		}
	}
	doctorNames := func(want ...string) {
		t.Helper()
		for _, n := range h.Nodes {
			testwait.Poll(t, "the doctor names other providers", func() error {
				report, err := n.Operator().Doctor(t.Context())
				var named []string
				for _, f := range report.Findings {
					if f.Code == "provider_secret_refused" {
						named = f.Subjects
					}
				}
				if err == nil && !slices.Equal(named, want) {
					err = fmt.Errorf("%q, want %q", named, want)
				}
				return err
			})
		}
	}

	doctorNames()
	setSecret("expired")
	h.browser(t).Open(h.app.Request()).With("provider-acme").LogIn("ada").Shows(`id="fault"`)
	doctorNames("acme")

	setSecret("another")
	doctorNames()

	if result, err := h.Leader().Operator().TestProvider(t.Context(), "acme"); err != nil || result.Works {
		t.Errorf("%+v, %v", result, err)
	}
	doctorNames("acme")
}
