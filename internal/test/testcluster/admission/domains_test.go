//go:build clusters

package admission_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	acmeButton   = `id="provider-acme"`
	passwordLink = `id="login-local"`
)

// withDomains is a cluster whose provider acme gets domains. The subtests build on each other.
type withDomains struct{ hinted }

func TestProviderDomains(t *testing.T) {
	testcluster.InParallel(t)
	var d withDomains
	d.Cluster, d.up = twoKeystones(t, func(c *node.Config) { c.NoLimits = true })
	d.app = testcluster.NewApplication(t, d.Cluster, nil)
	d.CreateUser("alice")

	t.Run("an attempt that is not connected", d.testNotConnected)
	t.Run("test and issuer", d.testIssuer)
	t.Run("only its domains are confirmed", d.testOtherAddresses)
	t.Run("settings", d.testSettings)
	t.Run("pages", d.testPages)
	t.Run("an address that the provider calls unverified", d.testDisclaimed)
	t.Run("the provider is named", d.testProviderIsNamed)
	t.Run("a disabled provider gets nobody", d.testDisabled)
}

func (d withDomains) change(t *testing.T, r api.ProviderSettings) api.Provider {
	t.Helper()
	p, err := d.Nodes[0].Operator().PatchProvider(t.Context(), "acme", r)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func domains(all ...string) api.ProviderSettings { return api.ProviderSettings{Domains: api.To(all)} }

func (d withDomains) awaitSignIn(t *testing.T, user, result string) {
	t.Helper()
	testwait.Until(t, "the sign-in at acme is listed", func() bool {
		found, err := d.Nodes[0].Operator().UserSignIns(t.Context(), user)
		return err == nil && slices.ContainsFunc(found.Events, func(e api.AuditEvent) bool {
			return e.Provider == "acme" && e.Result == result
		})
	})
}

func (d withDomains) testNotConnected(t *testing.T) {
	d.up.verified(t, "alice")
	d.browser(t).Open(testcluster.Issuer + "/login/with/acme").LogIn("alice").Shows(`id="found"`)
	d.awaitSignIn(t, "alice", "refused")
}

func (d withDomains) testIssuer(t *testing.T) {
	operator, wrong := d.Nodes[0].Operator(), d.up.url+"/misspelled"
	for issuer, works := range map[string]bool{wrong: false, d.up.url: true} {
		result, err := operator.TestUnsavedProvider(t.Context(), "acme", api.ProviderRequest{Kind: "oidc", Issuer: issuer})
		if err != nil || result.Works != works {
			t.Errorf("the test of %s gives %+v, %v", issuer, result, err)
		}
	}

	for _, issuer := range []string{wrong, d.up.url} {
		if p, err := operator.UpdateProvider(t.Context(), "acme", api.ProviderUpdate{Issuer: issuer}); p.Issuer != issuer {
			t.Fatalf("the issuer is %q, want %q: %v", p.Issuer, issuer, err)
		}
	}
}

func (d withDomains) testOtherAddresses(t *testing.T) {
	d.up.verified(t, "eve")
	signUpFails := func() {
		t.Helper()
		d.browser(t).Open(testcluster.Issuer + "/login/with/acme").LogIn("eve").Shows(`id="found"`)
	}

	d.change(t, domains("sub.example.org"))
	signUpFails()

	d.change(t, domains())
	rival := domains("example.org")
	rival.Title, rival.ClientID = api.To("Rival"), api.To("keystone")
	operator := d.Nodes[0].Operator()
	request := api.ProviderRequest{Kind: "oidc", Issuer: d.up.url + "/rival", ProviderSettings: rival}
	if _, err := operator.CreateProvider(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	signUpFails()

	if _, err := operator.PatchProvider(t.Context(), "acme", domains("EXAMPLE.org")); err == nil {
		t.Error("two providers have one domain")
	}
	if err := operator.DeleteProvider(t.Context(), "oidc"); err != nil {
		t.Fatal(err)
	}
}

func (d withDomains) testSettings(t *testing.T) {
	operator := d.Nodes[0].Operator()
	for _, bad := range []string{"", "example", "@example.org", "*.example.org", "example.org.", "a..org", "https://a.org"} {
		if _, err := operator.PatchProvider(t.Context(), "acme", domains(bad)); err == nil {
			t.Errorf("%q is accepted as a domain", bad)
		}
	}

	public := api.ProviderRequest{Kind: "google", ProviderSettings: domains("example.org")}
	public.ClientID = api.To("keystone")
	if _, err := operator.CreateProvider(t.Context(), public); !strings.Contains(fmt.Sprint(err), "anybody") {
		t.Errorf("a public provider with a domain gets %v", err)
	}

	planned := api.AccessPreviewRequest{Kind: "provider", Create: true, Change: map[string]any{
		"kind": "oidc", "title": "New", "issuer": d.up.url, "client_id": "new", "domains": []string{"example.org"},
	}}
	preview, err := operator.PreviewAccess(t.Context(), planned)
	if !strings.Contains(fmt.Sprint(preview.Warnings), "alice") {
		t.Errorf("the preview does not name alice: %v, %v", preview.Warnings, err)
	}

	opensAtKeystone(d.browser(t), d.app.Request()).Shows(acmeButton)
	p := d.change(t, domains("Example.ORG", "bücher.example", "xn--bcher-kva.example"))
	if got := strings.Join(p.Domains, " "); got != "example.org xn--bcher-kva.example" || *p.Button {
		t.Errorf("the provider has the domains %q, and a button: %v", got, *p.Button)
	}
}

func (d withDomains) testPages(t *testing.T) {
	testwait.Until(t, "every node has the domains", func() bool {
		return !slices.ContainsFunc(d.Nodes, func(*testcluster.Node) bool {
			return !strings.Contains(d.browser(t).Open(d.app.Request()).Page, passwordLink)
		})
	})

	signIn := func() *testcluster.Browser { return opensAtKeystone(d.browser(t), d.app.Request()) }
	if strings.Contains(signIn().Page, acmeButton) {
		t.Error("a provider with domains has a button")
	}

	for _, address := range []string{"alice@example.org", "nobody@EXAMPLE.org", "jo@bücher.example"} {
		isAt(signIn().Submit("username", address, "password", ""), d.up.url).Shows(`value="` + address + `"`)
		isAt(d.browser(t).Open(d.app.Request()+"&login_hint="+address), d.up.url)
	}

	isAt(signIn().Submit("username", "alice@example.org", "password", testcluster.Password), d.up.url)
	isAt(d.browser(t).Open(testcluster.Issuer+"/register").Submit("email", "new@example.org"), d.up.url)
	isAt(signIn().Submit("username", "jo@sub.example.org", "password", "wrong"), testcluster.Issuer)
	opensAtKeystone(d.browser(t), d.app.Request()+"&login_hint=alice")

	b := signIn()
	b.Open(b.At.String()+"&local=1").Submit("username", "alice@example.org", "password", "wrong")
	tokens, id := d.app.Exchange(b.Submit("username", "alice@example.org", "password", testcluster.Password).Answered("code"))
	if got := d.providersIn(t, tokens, id); got != "[<nil> <nil>]" {
		t.Errorf("a sign-in with a password has the idp %s", got)
	}
}

// providersIn returns the claim idp of the ID token and of userinfo, which has it from the access token.
func (d withDomains) providersIn(t *testing.T, tokens *oauth2.Token, id *oidc.IDToken) string {
	t.Helper()
	ctx := oidc.ClientContext(t.Context(), &http.Client{Transport: testcluster.RoundRobin(d.Cluster)})
	info, err := d.app.Provider.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
	if err != nil {
		t.Fatal(err)
	}

	var inToken, inInfo map[string]any
	if id.Claims(&inToken) != nil || info.Claims(&inInfo) != nil {
		t.Fatal("the claims can't be read")
	}
	return fmt.Sprint([]any{inToken["idp"], inInfo["idp"]})
}

func (d withDomains) testDisclaimed(t *testing.T) {
	d.CreateUser("ann")
	d.up.CreateUser("ann")
	d.browser(t).Open(testcluster.Issuer + "/login/with/acme").LogIn("ann").Shows("ask an administrator")

	testwait.Until(t, "the refusal says how to go on", func() bool {
		found, err := d.Nodes[0].Operator().UserSignIns(t.Context(), "ann")
		return err == nil && strings.Contains(fmt.Sprint(found.Events), "--trust-email")
	})
}

func (d withDomains) testProviderIsNamed(t *testing.T) {
	d.up.verified(t, "ada")
	b := d.browser(t).Open(d.app.Request() + "&login_hint=ada@example.org").LogIn("ada")
	tokens, id := d.app.Exchange(b.Answered("code"))
	if got := d.providersIn(t, tokens, id); got != "[acme acme]" {
		t.Errorf("the idp is %s", got)
	}

	operator := d.Nodes[0].Operator()
	if said, err := operator.Introspect(t.Context(), tokens.AccessToken); said.Provider != "acme" {
		t.Errorf("introspection says %+v, %v", said, err)
	}

	d.awaitSignIn(t, "ada", "success")
	list, err := operator.UserSessionsAndBrowsers(t.Context(), "ada")
	if len(list.Sessions) == 0 || slices.ContainsFunc(list.Sessions, func(s api.Session) bool { return s.Provider != "acme" }) {
		t.Errorf("the sessions are %+v, %v", list.Sessions, err)
	}

	b.Open(d.app.Request() + "&prompt=login").Shows(acmeButton)
	if _, err := operator.UpdateProvider(t.Context(), "acme", api.ProviderUpdate{Issuer: d.up.url + "/other"}); err == nil {
		t.Error("the issuer has changed although ada is linked")
	}
}

func (d withDomains) testDisabled(t *testing.T) {
	d.change(t, api.ProviderSettings{Enabled: api.To(false)})
	opensAtKeystone(d.browser(t), d.app.Request()+"&login_hint=alice@example.org").
		Submit("username", "alice@example.org", "password", testcluster.Password).Answered("code")
}
