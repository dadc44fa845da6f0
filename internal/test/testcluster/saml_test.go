package testcluster_test

import (
	"bytes"
	"compress/flate"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	dsig "github.com/russellhaering/goxmldsig"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// wiki is an application that uses SAML. Nobody listens at its address.
const wiki = "https://wiki.example/saml?tenant=1"

// register adds the application.
func register(t *testing.T, c *testcluster.Cluster, part api.SAML, firstParty bool) {
	t.Helper()
	if _, err := c.Leader().Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID: wiki, Name: "Wiki", ClientType: "public", SignIn: api.SignIn{RedirectURIs: []string{wiki + "&acs"}, FirstParty: &firstParty}, SAML: &part,
	}); err != nil {
		t.Fatal(err)
	}
}

// authnRequest is the address to which the application sends people. The attributes are those of the request beside the usual ones.
func authnRequest(t *testing.T, entity, attributes string) string {
	t.Helper()
	text := fmt.Sprintf(`<p:AuthnRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0" IssueInstant="%s" %s>`+
		`<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">%s</Issuer></p:AuthnRequest>`,
		time.Now().UTC().Format(time.RFC3339), attributes, html.EscapeString(entity))
	return issuer + "/saml/sso?RelayState=here&SAMLRequest=" + url.QueryEscape(base64.StdEncoding.EncodeToString(deflated(t, text)))
}

func deflated(t *testing.T, text string) []byte {
	t.Helper()
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.DefaultCompression)
	_, err := w.Write([]byte(text))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

var samlResponse = regexp.MustCompile(`name="SAMLResponse" value="([^"]+)"`)

// asserted is the response that the page sends to the application, which checks it with the first of Keystone's certificates.
func (b *browser) asserted(c *testcluster.Cluster) *etree.Element {
	b.Helper()
	b.shows(`action="` + html.EscapeString(wiki+"&acs") + `"`).shows(`name="RelayState" value="here"`)
	text, err := base64.StdEncoding.DecodeString(html.UnescapeString(samlResponse.FindStringSubmatch(b.Page)[1]))
	if err != nil {
		b.Fatal(err)
	}
	provider, err := c.Leader().Operator().SAMLStatus(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	block, _ := pem.Decode([]byte(provider.Certificates[0].Certificate))
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		b.Fatal(err)
	}
	doc := etree.NewDocument()
	if err := doc.ReadFromBytes(text); err != nil {
		b.Fatal(err)
	}
	signed, err := dsig.NewDefaultValidationContext(&dsig.MemoryX509CertificateStore{Roots: []*x509.Certificate{certificate}}).Validate(doc.Root())
	if err != nil {
		b.Fatal(err)
	}
	return signed
}

func nameID(e *etree.Element) string { return e.FindElement("./Assertion/Subject/NameID").Text() }

// TestSAMLAsksFirst: a third party's application gets nothing that the person has not allowed, and no page is shown where it wants none.
func TestSAMLAsksFirst(t *testing.T) {
	inParallel(t)
	c := provider(t)
	c.CreateUser("alice")
	register(t, c, api.SAML{NameID: "email"}, false)
	b := newBrowser(t, c)
	told := func(want string) {
		t.Helper()
		if got := b.asserted(c).FindElement("./Status/StatusCode/StatusCode").SelectAttrValue("Value", ""); got != "urn:oasis:names:tc:SAML:2.0:status:"+want {
			t.Errorf("the application is told %s, want %s", got, want)
		}
	}
	b.open(authnRequest(t, wiki, `IsPassive="true"`))
	told("NoPassive")
	b.open(authnRequest(t, wiki, "")).logIn("alice").shows("Wiki").submit("answer", "deny")
	told("RequestDenied")

	b.open(authnRequest(t, wiki, "")).submit("answer", "allow").shows("yours is not verified yet")
	verified := true
	if _, err := c.Leader().Operator().UpdateUser(t.Context(), "alice", api.UpdateUserRequest{IsVerified: &verified}); err != nil {
		t.Fatal(err)
	}
	if name := nameID(b.open(authnRequest(t, wiki, "")).asserted(c)); name != "alice@example.org" {
		t.Errorf("the application knows her as %s", name)
	}
}

// TestSAML signs somebody in to an application, while each request of the browser goes to another node.
func TestSAML(t *testing.T) {
	inParallel(t)
	c := provider(t)
	c.CreateUser("alice")
	register(t, c, api.SAML{Attributes: map[string]string{"login": "preferred_username"}}, true)
	address := authnRequest(t, wiki, "")

	b := newBrowser(t, c)
	first := b.open(address).logIn("alice").asserted(c)
	if audience := first.FindElement("./Assertion/Conditions/AudienceRestriction/Audience").Text(); audience != wiki {
		t.Errorf("the assertion is for %s", audience)
	}
	if login := first.FindElement("./Assertion/AttributeStatement/Attribute[@Name='login']/AttributeValue").Text(); login != "alice" {
		t.Errorf("the attribute login is %q", login)
	}
	if again := b.open(address).asserted(c); nameID(again) != nameID(first) { // she is signed in
		t.Errorf("the application knows her as %s and as %s", nameID(first), nameID(again))
	}

	sessions, err := c.Leader().Operator().AllSessions(t.Context(), "alice", "")
	if err != nil || len(sessions.Sessions) != 2 || sessions.Sessions[0].ClientID != wiki {
		t.Errorf("her sessions are %+v: %v", sessions, err)
	}
	if b.open(issuer + "/oauth2/authorize?response_type=code&client_id=" + url.QueryEscape(wiki) + "&redirect_uri=" + url.QueryEscape(wiki+"&acs")); b.answered("error") != "unauthorized_client" {
		t.Errorf("the application gets codes too: %s", b.back)
	}
	for name, refused := range map[string]struct{ address, want string }{
		"another ACS":       {authnRequest(t, wiki, `AssertionConsumerServiceURL="https://evil.example/acs"`), "AssertionConsumerServiceURL is not registered"},
		"an unknown entity": {authnRequest(t, "https://other.example", ""), "does not match the entity ID of any active application"},
		"one without SAML":  {authnRequest(t, "demo", ""), "does not match the entity ID of any active application"},
	} {
		if b.open(refused.address); !strings.Contains(html.UnescapeString(b.Page), refused.want) {
			t.Errorf("%s: the page does not say %q:\n%s", name, refused.want, b.Text())
		}
	}
}

// logoutMessage is the address by which the application sends a message to the single logout service.
func logoutMessage(t *testing.T, parameter, text string) string {
	t.Helper()
	text = fmt.Sprintf(text, time.Now().UTC().Format(time.RFC3339), html.EscapeString(wiki))
	return issuer + "/saml/slo?" + parameter + "=" + url.QueryEscape(base64.StdEncoding.EncodeToString(deflated(t, text))) + "&RelayState=there"
}

const (
	logoutRequest = `<p:LogoutRequest xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" ID="_2" Version="2.0" IssueInstant="%s">` +
		`<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">%s</Issuer><p:SessionIndex>SESSION</p:SessionIndex></p:LogoutRequest>`
	logoutResponse = `<p:LogoutResponse xmlns:p="urn:oasis:names:tc:SAML:2.0:protocol" ID="_3" Version="2.0" IssueInstant="%s">` +
		`<Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion">%s</Issuer><p:Status><p:StatusCode Value="urn:oasis:names:tc:SAML:2.0:status:Success"/></p:Status></p:LogoutResponse>`
)

// TestSAMLLogout: an application that names the login signs the person out without a question, and one that does not has them asked.
// Somebody who signs out at Keystone is sent to the application first.
func TestSAMLLogout(t *testing.T) {
	inParallel(t)
	c := provider(t)
	c.CreateUser("alice")
	register(t, c, api.SAML{LogoutURI: "https://wiki.example/slo", LogoutResponseURI: "https://wiki.example/done"}, true)
	b := newBrowser(t, c)
	signIn := func() (session string) {
		t.Helper()
		return b.open(authnRequest(t, wiki, "")).logIn("alice").asserted(c).FindElement("./Assertion/AuthnStatement").SelectAttrValue("SessionIndex", "")
	}
	sentTo := func(path, parameter string) {
		t.Helper()
		if b.answered(parameter) == "" || b.back.Path != path || b.answered("Signature") == "" {
			t.Fatalf("the application got %s, want a signed %s", b.back, parameter)
		}
	}

	session := signIn()
	b.open(logoutMessage(t, "SAMLRequest", logoutRequest)).shows(`id="logout-confirm"`)
	b.open(logoutMessage(t, "SAMLRequest", strings.Replace(logoutRequest, "SESSION", session, 1)))
	if sentTo("/done", "SAMLResponse"); b.answered("RelayState") != "there" {
		t.Errorf("the application lost its state: %s", b.back)
	}

	signIn()
	b.open(issuer+"/logout").submit("answer", "confirm")
	sentTo("/slo", "SAMLRequest")
	b.open(logoutMessage(t, "SAMLResponse", logoutResponse)).shows(`id="logout-login"`)
	b.open(issuer + "/account").shows(`id="login-submit"`)
}
