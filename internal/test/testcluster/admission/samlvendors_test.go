//go:build clusters

package admission_test

import (
	"encoding/base64"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestSAMLFromAPortal: a provider that takes requests by forms alone has a tile for Keystone, and lists more groups than fit into an address.
func TestSAMLFromAPortal(t *testing.T) {
	testcluster.InParallel(t)
	down, up := twoKeystones(t)
	here, there, ctx, v := down.Nodes[0].Operator(), up.Nodes[0].Operator(), t.Context(), &visitor{t: t}
	testwait.Poll(t, "the provider has no key", func() error { _, err := there.SAMLStatus(ctx); return err })
	metadata := regexp.MustCompile(`<md:SingleSignOnService [^>]*HTTP-Redirect[^>]*>`).ReplaceAllString(up.between(t, down).Open(up.url+"/saml/metadata").Page, "")
	made, err := here.CreateProvider(ctx, api.ProviderRequest{Kind: "saml", ProviderSettings: api.ProviderSettings{
		Name:         api.To("company"),
		Title:        api.To("Company"),
		SAMLMetadata: api.To(metadata),
		SignUp:       api.To(true),
		TrustEmail:   api.To(true),
		SyncGroups:   api.To(true),
	}})
	v.must(nil, err)
	v.must(there.CreateClient(ctx, api.CreateClientRequest{SignIn: api.SignIn{FirstParty: new(true)}, SAML: &api.SAML{
		Metadata:     testcluster.NewBrowser(t, down).Open(made.MetadataURL).Page,
		IDPInitiated: true,
		Attributes:   map[string]string{"mail": "email", "memberOf": "groups"},
	}}))
	if result, err := here.TestProvider(ctx, "company"); err != nil || !result.Works {
		t.Errorf("%+v, %v", result, err)
	}
	up.verified(t, "cleo")
	up.verified(t, "mallory")
	var groups []string
	for i := range 25 {
		groups = append(groups, fmt.Sprintf("%02d %s", i, strings.Repeat("x", 200)))
		v.must(there.CreateGroup(ctx, api.GroupSpec{Name: api.To(groups[i])}))
	}
	v.must(there.UpdateUser(ctx, "cleo", api.UpdateUserRequest{Groups: &groups}))
	send := func(b *testcluster.Browser, field string) *testcluster.Browser {
		b.Browser.Submit(`name="` + field + `"`)
		return b
	}
	tile := up.url + "/saml/sso?client_id=" + url.QueryEscape(made.ClientID)

	b := up.between(t, down).Open(tile).LogIn("cleo")
	for _, field := range []string{"SAMLResponse", "answered", "SAMLRequest", "SAMLResponse", "answered"} {
		send(b, field)
	}
	b.Shows(`id="nav-sign-out"`)
	if cleo, err := here.User(ctx, "cleo"); err != nil || !slices.Equal(cleo.Groups, append(groups, "user")) {
		t.Errorf("her groups are %v, %v", cleo.Groups, err)
	}

	// Somebody else's assertion signs nobody in.
	victim := up.between(t, down)
	theirs := up.between(t, down).Open(tile).LogIn("mallory")
	victim.Page, victim.At = theirs.Page, theirs.At
	send(send(victim, "SAMLResponse"), "SAMLRequest").Shows(`id="login-submit"`)
	victim.Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)

	// The link for a tile works with OpenID Connect too.
	up.verified(t, "ada")
	up.between(t, down).Open(testcluster.Issuer + "/login/with/acme").LogIn("ada").Shows(`id="nav-sign-out"`)

	// A new name arrives at the next sign-in.
	v.must(there.UpdateUser(ctx, "ada", api.UpdateUserRequest{ProfileChange: api.ProfileChange{LastName: new("Vogt")}}))
	b = up.between(t, down).Open(testcluster.Issuer + "/login/with/acme").LogIn("ada").Shows(`id="nav-sign-out"`)
	if ada, err := here.User(ctx, "ada"); err != nil || ada.LastName != "Vogt" {
		t.Errorf("her name is %q, %v", ada.LastName, err)
	}

	// An application that forbids other providers does not take that sign-in, but one with a password.
	testcluster.RegisterSAML(t, down, api.SAML{}, true)
	down.CreateUser("alice")
	direct := testcluster.Issuer + "/saml/sso?RelayState=here&SAMLRequest=" + url.QueryEscape(base64.StdEncoding.EncodeToString(testcluster.Deflated(t, fmt.Sprintf(
		`<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0" IssueInstant="%s"><Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">%s</Issuer>`+
			`<Scoping ProxyCount="0"/></AuthnRequest>`, time.Now().UTC().Format(time.RFC3339), html.EscapeString(testcluster.Wiki)))))
	b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).Asserted(down)
	if b.Open(direct).Shows(`id="login-submit"`); strings.Contains(b.Page, "provider-acme") {
		t.Error("the page offers a provider")
	}
	if testcluster.NewBrowser(t, down).Open(direct).LogIn("alice").Asserted(down).FindElement("./Assertion") == nil {
		t.Error("a password is not enough")
	}
}

// TestExpiredSAMLMetadata: they register nothing new, and go on describing what is registered.
func TestExpiredSAMLMetadata(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.Settings.URL = testcluster.Issuer })
	operator, ctx, v := c.Leader().Operator(), t.Context(), &visitor{t: t}
	testwait.Poll(t, "there is no key", func() error {
		_, err := operator.SAMLStatus(ctx)
		return err
	})

	theirs := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/saml/metadata").Page
	app := `<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="urn:app"><SPSSODescriptor>` +
		`<AssertionConsumerService Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://app.example/acs"/></SPSSODescriptor></EntityDescriptor>`
	for name, kind := range map[string]struct {
		metadata, address string
		create, update    func(metadata string) error
	}{
		"application": {app, "/acs", func(metadata string) error {
			_, err := operator.CreateClient(ctx, api.CreateClientRequest{SAML: &api.SAML{Metadata: metadata}})
			return err
		}, func(metadata string) error {
			_, err := operator.PatchClient(ctx, "urn:app", api.PatchClientRequest{SAML: api.To(&api.SAML{Metadata: metadata})})
			return err
		}},
		"provider": {strings.ReplaceAll(theirs, testcluster.Issuer, "https://idp.example"), "/sso", func(metadata string) error {
			_, err := operator.CreateProvider(ctx, api.ProviderRequest{Kind: "saml", ProviderSettings: api.ProviderSettings{Name: api.To("idp"), Title: api.To("IdP"), SAMLMetadata: api.To(metadata)}})
			return err
		}, func(metadata string) error {
			_, err := operator.PatchProvider(ctx, "idp", api.ProviderSettings{SAMLMetadata: api.To(metadata)})
			return err
		}},
	} {
		expired := strings.Replace(kind.metadata, "entityID=", `validUntil="2020-01-01T00:00:00Z" entityID=`, 1)
		refused := func(err error) {
			if err == nil || !strings.Contains(err.Error(), "expired at 2020") {
				t.Errorf("%s: %v", name, err)
			}
		}

		refused(kind.create(expired))
		v.must(nil, kind.create(kind.metadata))
		v.must(nil, kind.update(expired))
		refused(kind.update(strings.ReplaceAll(expired, kind.address, "/moved")))
	}
}

// TestSAMLBeginsAtKeystone is the AWS console, which sends no requests and wants an attribute with a value for each role.
func TestSAMLBeginsAtKeystone(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	operator, ctx, v := c.Leader().Operator(), t.Context(), &visitor{t: t}
	c.CreateUser("alice")
	testcluster.RegisterSAML(t, c, api.SAML{}, true)
	start := testcluster.Issuer + "/saml/sso?client_id=" + url.QueryEscape(testcluster.Wiki)
	b := testcluster.NewBrowser(t, c).Open(start + "&RelayState=here").Shows("must be started from the application")

	const attribute, arn = "https://aws.amazon.com/SAML/Attributes/Role", "arn:aws:iam::1:role/Reader,arn:aws:iam::1:saml-provider/Keystone"
	change := api.PatchClientRequest{SAML: api.To(&api.SAML{
		IDPInitiated: true,
		ACSIndexes:   map[string]string{"1": testcluster.Wiki + "&other", "2": "https://gone.example/acs"},
	})}
	change.RedirectURIs = api.To([]string{testcluster.Wiki + "&acs", testcluster.Wiki + "&other"})
	change.Claims = api.To(map[string]api.Claim{attribute: {
		Type: "list",
		When: []api.ClaimCase{{Role: "user", Value: arn}, {Role: "admin", Value: "other"}},
	}})
	v.must(operator.PatchClient(ctx, testcluster.Wiki, change))

	response := b.Open(start + "&RelayState=here").LogIn("alice").Asserted(c)
	values := response.FindElements("./Assertion/AttributeStatement/Attribute[@Name='" + attribute + "']/AttributeValue")
	if len(values) != 1 || values[0].Text() != arn || response.SelectAttr("InResponseTo") != nil || response.FindElement(".//*[@InResponseTo]") != nil {
		t.Errorf("the response has the roles %v, or names a request", values)
	}
	b.Open(testcluster.Issuer + "/account/applications").Shows(`href="` + start + `"`)
	for index, acs := range map[string]string{"1": "&other", "2": "&acs", "9": "&acs"} {
		b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, `AssertionConsumerServiceIndex="`+index+`"`)).Shows(`action="` + html.EscapeString(testcluster.Wiki+acs) + `"`)
	}
}
