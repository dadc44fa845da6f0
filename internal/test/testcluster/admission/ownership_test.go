//go:build clusters

package admission_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// samlCompany is a cluster whose people belong to a SAML provider. Both have the same clock.
type samlCompany struct {
	*testcluster.Cluster
	t        *testing.T
	up       acme
	operator *client.Client
	offset   atomic.Int64
	must     func(any, error)
}

func startSAMLCompany(t *testing.T, settings api.ProviderSettings, options ...func(*node.Config)) *samlCompany {
	c := &samlCompany{t: t, must: (&visitor{t: t}).must}
	withClock := func(config *node.Config) {
		config.MaxClockJump = -1
		config.Now = func() iam.Time { return iam.Now().Add(time.Duration(c.offset.Load())) }
	}

	address := testcluster.FreeAddress(t)
	c.up.url = "http://" + address
	c.up.Cluster = testcluster.StartWith(t, 1, func(config *node.Config) {
		config.HTTP, config.Settings.URL = address, c.up.url
		withClock(config)
	})

	local, err := outbound.ParseRule("127.0.0.1")
	c.must(local, err)
	c.Cluster = testcluster.StartProvider(t, withClock, testcluster.WithProtocols, func(config *node.Config) {
		config.Outbound.Allow = []outbound.Rule{local}
		for _, option := range options {
			option(config)
		}
	})
	c.operator = c.Nodes[0].Operator()

	theirs := c.up.Nodes[0].Operator()
	testwait.Poll(t, "the provider has no key", func() error { return testcluster.ErrorOf(theirs.SAMLStatus(t.Context())) })

	settings.Name, settings.Title = api.To("company"), api.To("Company")
	settings.SAMLMetadata, settings.TrustEmail = api.To(c.up.url+"/saml/metadata"), api.To(true)
	made, err := c.operator.CreateProvider(t.Context(), api.ProviderRequest{Kind: "saml", ProviderSettings: settings})
	c.must(made, err)

	metadata := testcluster.NewBrowser(t, c.Cluster).Open(made.MetadataURL).Page
	ours := api.CreateClientRequest{SignIn: api.SignIn{FirstParty: new(true)}, SAML: &api.SAML{Metadata: metadata}}
	c.must(theirs.CreateClient(t.Context(), ours))
	return c
}

// restartAt starts both clusters again, as if so much time had passed since the test began.
func (c *samlCompany) restartAt(offset time.Duration) {
	nodes := slices.Concat(c.Nodes, c.up.Nodes)
	for _, n := range nodes {
		n.Stop()
	}

	c.offset.Store(int64(offset))
	for _, n := range nodes {
		n.Start()
	}

	c.WaitReady()
	c.up.WaitReady()
	c.operator = c.Nodes[0].Operator()
}

// handOver creates a person here and at the provider, and gives the provider their account once it has a passkey.
func (c *samlCompany) handOver(name string) (usePasskey func() *testcluster.Browser) {
	c.up.verified(c.t, name)
	c.CreateUser(name)
	passkey := testcluster.AddPasskey(c.t, c.Cluster, name)
	c.must(c.operator.UpdateUser(c.t.Context(), name, api.UpdateUserRequest{Owner: new("provider:company")}))

	return func() *testcluster.Browser {
		b := c.up.between(c.t, c.Cluster).Open(testcluster.Issuer + "/account")
		b.UsePasskey(passkey)
		return b
	}
}

// signInThere goes on from the provider's page.
func (c *samlCompany) signInThere(b *testcluster.Browser, name string) *testcluster.Browser {
	c.t.Helper()
	if !strings.HasPrefix(b.At.String(), c.up.url) {
		c.t.Fatalf("the browser is not at the provider, but at %s:\n%s", b.At, b.Text())
	}
	if !strings.Contains(b.Page, `name="SAMLResponse"`) {
		b.LogIn(name)
	}

	b.Back = nil
	b.Browser.Submit(`name="SAMLResponse"`)
	return b
}

func (c *samlCompany) signIn(b *testcluster.Browser, name string) *testcluster.Browser {
	c.t.Helper()
	return c.signInThere(b.Open(testcluster.Issuer+"/login/with/company"), name)
}

// visitor lends a person the helpers for RADIUS.
func (c *samlCompany) visitor(name string) *visitor {
	return &visitor{entrance: &entrance{Cluster: c.Cluster}, t: c.t, operator: c.operator, name: name}
}

func TestLimitsOfASAMLProvider(t *testing.T) {
	testcluster.InParallel(t)
	const keyLimit = 20 * time.Hour
	c := startSAMLCompany(t, api.ProviderSettings{SignUp: api.To(true), KeyLimitSeconds: api.To(int64(keyLimit.Seconds()))})
	app := testcluster.NewApplication(t, c.Cluster, nil)
	wiki := testldap.NewApp(t, c.operator, "wiki", api.ClientOptions{})
	usePasskey := c.handOver("pia")

	wifi := api.CreateClientRequest{ClientID: "wifi", Name: "Wi-Fi"}
	registerForRADIUS(&wifi)
	network, err := c.operator.CreateClient(t.Context(), wifi)
	c.must(network, err)

	// collect returns a function that lists what still works for a person.
	collect := func(name string) func() string {
		c.up.verified(t, name)
		b := c.signIn(c.up.between(t, c.Cluster), name)
		tokens, _ := app.Exchange(b.Open(app.Request(oauth2.SetAuthURLParam("scope", "openid offline_access"))).Answered("code"))
		key, device := b.KeyFromPage("scope", "profile"), wiki.DevicePassword(t, c.operator, name)
		phone := c.visitor(name).radiusPassword("wifi")

		return func() string {
			var works []string
			if next, err := app.Config.TokenSource(app.Ctx, &oauth2.Token{RefreshToken: tokens.RefreshToken}).Token(); err == nil {
				tokens, works = next, append(works, "refresh")
			}
			if testcluster.IsActive(t, c.Cluster, key) {
				works = append(works, "key")
			}
			if testldap.Of(c.Nodes[1]).Dial(t).Bind(wiki.Person(name), device) == nil {
				works = append(works, "device")
			}
			if accepted(c.visitor(name).radiusSignIn("wifi", network.ClientSecret, phone))() {
				works = append(works, "wifi")
			}
			return strings.Join(works, " ")
		}
	}
	leaver, colleague := collect("lea"), collect("col")

	want := func(when string, works func() string, want string) {
		t.Helper()
		c.WaitAgreed()
		if got := works(); got != want {
			t.Errorf("%s, these work: %q, want %q", when, got, want)
		}
	}
	const all = "refresh key device wifi"
	want("at first", leaver, all)

	c.restartAt(11 * time.Hour)
	c.signIn(c.up.between(t, c.Cluster), "col")
	open := usePasskey()
	if !open.ShowsAccount() {
		t.Errorf("a passkey is refused within the limit:\n%s", open.Text())
	}

	c.restartAt(12*time.Hour + 5*time.Minute)
	want("after the limit of sessions", leaver, "key device wifi")
	for _, b := range []*testcluster.Browser{usePasskey(), open.Open(testcluster.Issuer + "/account")} {
		if !strings.HasPrefix(b.At.String(), c.up.url) {
			t.Errorf("after the limit, the browser is at %s", b.At)
		}
	}

	c.signIn(c.up.between(t, c.Cluster), "pia") // after the limit of keys, her first link would end her passkey
	c.restartAt(keyLimit + 5*time.Minute)
	want("after the limit of keys", leaver, "")
	want("for a colleague", colleague, all)

	_, err = c.operator.CreateAPIKey(t.Context(), client.KeyOwner{User: "lea"}, api.APIKeyRequest{Name: "script"})
	if err == nil || !strings.Contains(err.Error(), "has not confirmed this user") {
		t.Errorf("a new key for somebody who has lapsed: %v", err)
	}

	c.signIn(c.up.between(t, c.Cluster), "lea")
	want("after the next sign-in", leaver, all)

	c.must(c.operator.PatchProvider(t.Context(), "company", api.ProviderSettings{Enabled: api.To(false)}))
	want("while the provider is disabled", leaver, "")
	c.must(c.operator.PatchProvider(t.Context(), "company", api.ProviderSettings{Enabled: api.To(true)}))
	c.must(c.operator.UpdateUser(t.Context(), "lea", api.UpdateUserRequest{IsActive: new(true)}))
	want("after an administrator's confirmation", leaver, "key device wifi")

	// A passkey leads somebody whom only the provider has suspended to the sign-in that ends the suspension.
	wantPia := func(noAccess string) {
		t.Helper()
		c.WaitAgreed()
		pia, err := c.operator.User(t.Context(), "pia")
		if c.must(pia, err); pia.NoAccess != noAccess {
			t.Errorf("pia has no access because of %q, want %q", pia.NoAccess, noAccess)
		}
	}

	wantPia("user_suspended")
	c.signInThere(usePasskey(), "pia")
	wantPia("")
}

func TestProviderWithNewSubjects(t *testing.T) {
	testcluster.InParallel(t)
	c := startSAMLCompany(t, api.ProviderSettings{SignUp: api.To(true)})
	signIn := func() *testcluster.Browser { return c.signIn(c.up.between(t, c.Cluster), "ada") }
	c.up.verified(t, "ada")
	signIn()
	before, err := c.operator.User(t.Context(), "ada")
	if c.must(before, err); before.Owner != "provider:company" || before.Confirmation == nil {
		t.Fatalf("the account is %+v", before)
	}

	c.must(nil, c.up.Nodes[0].Operator().DeleteUser(t.Context(), "ada"))
	c.up.verified(t, "ada")
	signIn().Shows("Ask an administrator")

	renewed, err := c.operator.RenewLinks(t.Context(), "company", api.AccountsRequest{})
	if c.must(renewed, err); renewed.Changed != 1 || renewed.Next != "" {
		t.Errorf("the renewal says %+v", renewed)
	}

	account := signIn().Open(testcluster.Issuer + "/account").Shows("ada@example.org")
	if strings.Contains(account.Page, `name="unlink"`) || strings.Contains(account.Page, "change your password") {
		t.Errorf("the page of an owned account offers what it can't do:\n%s", account.Text())
	}

	after, err := c.operator.User(t.Context(), "ada@example.org")
	if c.must(after, err); after.ID != before.ID || after.Confirmation.AwaitsLink {
		t.Errorf("the account is now %+v", after)
	}
}
