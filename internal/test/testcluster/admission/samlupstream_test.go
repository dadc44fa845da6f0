//go:build clusters

package admission_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// logInBySAML is the way of people whose identity provider knows SAML alone: a new account, and the same one at the next login. An
// answer is good once, and only for the browser that was sent for it.
func logInBySAML(t *testing.T, down *testcluster.Cluster, up acme, app *testcluster.Application) {
	operator := down.Nodes[0].Operator()
	testwait.Poll(t, "the provider has no key", func() error { // which takes long to make on a busy machine
		_, err := up.Nodes[0].Operator().SAMLStatus(t.Context())
		return err
	})
	made, err := operator.CreateProvider(t.Context(), api.ProviderRequest{
		Kind: "saml",
		ProviderSettings: api.ProviderSettings{
			Name:         api.To("company"),
			Title:        api.To("Company"),
			SAMLMetadata: api.To(up.url + "/saml/metadata"),
			SignUp:       api.To(true),
			TrustEmail:   api.To(true),
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if made.Issuer != up.url+"/saml/metadata" || made.ClientID != testcluster.Issuer+"/login/with/company/metadata" || made.MetadataURL != made.ClientID {
		t.Errorf("the provider is %+v", made)
	}
	if result, err := operator.TestProvider(t.Context(), "company"); err != nil || !strings.Contains(result.Problem, "Keystone's metadata") {
		t.Errorf("a provider that does not know Keystone: %+v, %v", result, err)
	}
	metadata := testcluster.NewBrowser(t, down).Open(made.MetadataURL).Page
	ours := true
	if _, err := up.Nodes[0].Operator().CreateClient(t.Context(), api.CreateClientRequest{SignIn: api.SignIn{FirstParty: &ours}, SAML: &api.SAML{Metadata: metadata, RequireSignedRequests: true}}); err != nil {
		t.Fatal(err)
	}
	if result, err := operator.TestProvider(t.Context(), "company"); err != nil || !result.Works {
		t.Errorf("%+v, %v", result, err)
	}

	up.verified(t, "cleo")
	arrive := func() *testcluster.Browser {
		return up.between(t, down).Open(app.Request()).With("provider-company").LogIn("cleo").Shows(`name="SAMLResponse"`)
	}
	bring := func(b *testcluster.Browser) *testcluster.Browser {
		b.Back = nil
		b.Browser.Submit(`name="SAMLResponse"`)
		return b
	}
	b := arrive()
	answer := b.Page
	_, first := app.Exchange(bring(b).Answered("code"))
	var said struct{ Email string }
	if err := first.Claims(&said); err != nil || said.Email != "cleo@example.org" {
		t.Errorf("the ID token says %+v, %v", said, err)
	}
	if _, again := app.Exchange(bring(arrive()).Answered("code")); again.Subject != first.Subject {
		t.Error("the second login is another account")
	}

	b.Page = answer
	bring(b).Shows(`id="fault"`)
	b = arrive()
	b.HTTP.Jar = up.between(t, down).HTTP.Jar
	bring(b).Shows("session_expired")

	signOutBySAML(t, down, up, func() *testcluster.Browser { return bring(arrive()) })
}

// signOutBySAML: a logout at the provider ends the login that came from there, on every node and once. One at Keystone ends the login at
// the provider only if that is set. enter signs in at both.
func signOutBySAML(t *testing.T, down *testcluster.Cluster, up acme, enter func() *testcluster.Browser) {
	b, elsewhere := enter(), enter()
	request, follow := "", b.HTTP.CheckRedirect
	b.HTTP.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		if strings.HasPrefix(r.URL.String(), testcluster.Issuer) && r.URL.Query().Has("SAMLRequest") {
			request = r.URL.String()
		}
		return follow(r, via)
	}
	signOut := func(site string) { b.Open(site+"/logout").Submit("answer", "confirm").Shows(`id="logout-login"`) }
	signOut(up.url)
	for range down.Nodes {
		b.Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)
	}
	elsewhere.Open(testcluster.Issuer + "/account").Shows("cleo")
	b.Open(request).Shows("used before")
	b.Open(strings.Split(request, "&SigAlg")[0]).Shows("not signed")

	b = enter()
	signOut(testcluster.Issuer)
	b.Open(up.url + "/account").Shows("cleo")
	if _, err := down.Nodes[0].Operator().PatchProvider(t.Context(), "company", api.ProviderSettings{SAMLSignOut: api.To(true)}); err != nil {
		t.Fatal(err)
	}
	b = enter()
	signOut(testcluster.Issuer)
	b.Open(up.url + "/account").Shows(`id="login-submit"`)
}
