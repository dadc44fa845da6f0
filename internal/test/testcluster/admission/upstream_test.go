//go:build clusters

package admission_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/store"
)

// acme is another Keystone, at which people of the first one can sign in.
type acme struct {
	*testcluster.Cluster
	url string
}

// twoKeystones starts a cluster whose people can sign in with acme.
func twoKeystones(t *testing.T, change ...func(*node.Config)) (*testcluster.Cluster, acme) {
	t.Helper()
	address := testcluster.FreeAddress(t)
	up := acme{url: "http://" + address}
	up.Cluster = testcluster.StartWith(t, 1, func(c *node.Config) { c.HTTP, c.Settings.URL = address, up.url })
	local, err := outbound.ParseRule("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}

	down := testcluster.StartProvider(t, append(change, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })...)
	password := secret.NewClientSecret()
	digest := secret.DigestOf(password)
	if _, err := up.Nodes[0].Running().Cluster().Propose(t.Context(), fsm.Origin{}, &fsm.CreateClient{Client: iam.Client{
		ID: iam.NewID(), ClientID: "downstream", Name: "The other one", Type: iam.Confidential, Active: true, SecretDigest: digest[:],
		SignIn: iam.SignIn{RedirectURIs: []string{testcluster.Issuer + "/login/with/acme/callback"}},
	}}); err != nil {
		t.Fatal(err)
	}

	made, err := down.Nodes[0].Operator().CreateProvider(t.Context(), api.ProviderRequest{
		Kind:   "oidc",
		Issuer: up.url,
		ProviderSettings: api.ProviderSettings{
			Name:         api.To("acme"),
			Title:        api.To("Acme"),
			ClientID:     api.To("downstream"),
			ClientSecret: api.To(password),
			SignUp:       api.To(true),
			Recheck:      api.To(new(false)), // tests move the clock, and expect that only a sign-in confirms anybody
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if made.CallbackURL != testcluster.Issuer+"/login/with/acme/callback" || !made.HasClientSecret {
		t.Errorf("the provider is %+v", made)
	}
	return down, up
}

// verified makes a user whose e-mail address is confirmed.
func (a acme) verified(t *testing.T, name string) {
	t.Helper()
	a.CreateUser(name)
	n := a.Nodes[0].Running()
	var user iam.User
	if err := n.Store().View(func(r *store.Reader) error {
		user, _ = r.UserByUsername(name)
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	user.Verified = true
	if _, err := n.Cluster().Propose(t.Context(), fsm.Origin{}, &fsm.UpdateUser{User: user}); err != nil {
		t.Fatal(err)
	}
}

// between is a browser that reaches both.
func (a acme) between(t *testing.T, down *testcluster.Cluster) *testcluster.Browser {
	t.Helper()
	b := testcluster.NewBrowser(t, down)
	b.HTTP.Transport = split{strings.TrimPrefix(a.url, "http://"), testcluster.OnlyNode(a.Nodes[0]), testcluster.RoundRobin(down)}
	stop := b.HTTP.CheckRedirect
	b.HTTP.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		if "http://"+r.URL.Host == a.url {
			return nil
		}
		return stop(r, via)
	}
	return b
}

// split sends requests for one host another way than all others.
type split struct {
	host        string
	there, here http.RoundTripper
}

func (s split) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Host == s.host {
		return s.there.RoundTrip(r)
	}
	return s.here.RoundTrip(r)
}

// TestLogInWithAnotherKeystone is the way of people who sign in with an identity provider, with each request at another node.
func TestLogInWithAnotherKeystone(t *testing.T) {
	testcluster.InParallel(t)
	down, up := twoKeystones(t)
	app := testcluster.NewApplication(t, down, nil)
	up.verified(t, "ada")
	up.verified(t, "bob")
	up.CreateUser("eve")
	bob := down.CreateUser("bob")

	t.Run("new account", func(t *testing.T) {
		b := up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("ada")
		_, first := app.Exchange(b.Answered("code"))
		var said struct {
			AMR      []string
			ACR      string
			Email    string
			Verified bool `json:"email_verified"`
		}
		if err := first.Claims(&said); err != nil || strings.Join(said.AMR, " ") != "fed" || said.ACR != "pwd" || said.Email != "ada@example.org" || !said.Verified {
			t.Errorf("the ID token says %+v, %v", said, err)
		}
		b = up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("ada")
		if _, again := app.Exchange(b.Answered("code")); again.Subject != first.Subject {
			t.Error("the second login is another account")
		}
		if page := b.Open(testcluster.Issuer + "/account").Shows(`id="unlink-acme"`).Page; strings.Contains(page, `name="unlink"`) {
			t.Error("the account's owner has a button to disconnect it")
		}
	})

	t.Run("new address", func(t *testing.T) {
		moved := api.UpdateUserRequest{Email: new("lovelace@example.org"), IsVerified: new(true)}
		if _, err := up.Nodes[0].Operator().UpdateUser(t.Context(), "ada", moved); err != nil {
			t.Fatal(err)
		}

		b := up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("ada")
		var said struct{ Email string }
		if _, token := app.Exchange(b.Answered("code")); token.Claims(&said) != nil || said.Email != *moved.Email {
			t.Errorf("the ID token has the address %q", said.Email)
		}
	})

	t.Run("account with the same address", func(t *testing.T) {
		b := up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("bob").Shows(`id="found"`)
		if b.Back != nil {
			t.Fatal("an e-mail address alone has opened an account")
		}
		awaitAccountInTheWay(t, down, "no_account", bob)
		b.LogIn("bob")
		if _, said := app.Exchange(b.Answered("code")); said.Subject != bob.ID {
			t.Errorf("the login is %s's", said.Subject)
		}
		b = up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("bob")
		if _, said := app.Exchange(b.Answered("code")); said.Subject != bob.ID {
			t.Errorf("the second login is %s's", said.Subject)
		}
		b.Open(testcluster.Issuer+"/account").Follow("nav-profile").Follow("nav-data").Submit("download", "1").Shows(`"provider": "Acme"`)
		b.Open(testcluster.Issuer+"/account").Submit("unlink", "acme").LogIn("bob") // the session came from acme, and ends with the link
		b.With("link-acme").Shows(`id="changed"`).Shows(`value="acme"`)
	})

	t.Run("unverified address", func(t *testing.T) {
		up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("eve").Shows(`id="found"`)
	})

	t.Run("second factor", func(t *testing.T) {
		b := up.between(t, down).Open(testcluster.Issuer + "/login").LogIn("bob").Follow("nav-account").Follow("factor-add")
		secret, _ := b.SetUp()
		b = up.between(t, down).Open(app.Request()).With("provider-acme").LogIn("bob").Shows(`id="factor-submit"`)
		b.Submit("code", testcluster.CodeAt(t, secret, 1))
		var said struct{ ACR string }
		if _, token := app.Exchange(b.Answered("code")); token.Claims(&said) != nil || said.ACR != "mfa" {
			t.Errorf("the ID token has the acr %q", said.ACR)
		}
	})

	t.Run("by SAML", func(t *testing.T) { logInBySAML(t, down, up, app) })

	t.Run("another browser", func(t *testing.T) {
		b := up.between(t, down).Open(app.Request())
		jar := b.HTTP.Jar
		b.With("provider-acme")
		b.HTTP.Jar = up.between(t, down).HTTP.Jar // as of somebody who was sent the address of the page
		b.LogIn("ada").Shows("session_expired")
		if b.HTTP.Jar = jar; b.Back != nil {
			t.Error("the application got an answer")
		}
	})
}

// TestProviderIsTested: the test of a provider finds a wrong secret, and an address that is no provider.
func TestProviderIsTested(t *testing.T) {
	testcluster.InParallel(t)
	down, up := twoKeystones(t)
	operator := down.Nodes[0].Operator()
	if result, err := operator.TestProvider(t.Context(), "acme"); err != nil || !result.Works {
		t.Errorf("%+v, %v", result, err)
	}
	if _, err := operator.PatchProvider(t.Context(), "acme", api.ProviderSettings{ClientSecret: api.To("wrong")}); err != nil {
		t.Fatal(err)
	}
	if result, err := operator.TestProvider(t.Context(), "acme"); err != nil || !strings.Contains(result.Problem, "client secret") {
		t.Errorf("a wrong secret: %+v, %v", result, err)
	}

	if _, err := operator.CreateProvider(t.Context(), api.ProviderRequest{
		Kind: "oidc", Issuer: up.url + "/nothing", ProviderSettings: api.ProviderSettings{Name: api.To("none"), Title: api.To("None"), ClientID: api.To("x")},
	}); err != nil {
		t.Fatal(err)
	}

	if result, err := operator.TestProvider(t.Context(), "none"); err != nil || !strings.Contains(result.Problem, "discovery document") {
		t.Errorf("no provider: %+v, %v", result, err)
	}
	if err := operator.DeleteProvider(t.Context(), "acme"); err != nil {
		t.Error(err)
	}
}
