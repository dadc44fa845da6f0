//go:build system

package browsers_test

import (
	"encoding/base64"
	"fmt"
	"html"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func nameID(e *etree.Element) string { return e.FindElement("./Assertion/Subject/NameID").Text() }

// TestSAMLAsksFirst: a third party's application gets nothing that the person has not allowed, and no page is shown where it wants none.
func TestSAMLAsksFirst(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("alice")
	testcluster.RegisterSAML(t, c, api.SAML{NameID: "email"}, false)
	b := testcluster.NewBrowser(t, c)
	told := func(want string) {
		t.Helper()
		if got := b.Asserted(c).FindElement("./Status/StatusCode/StatusCode").SelectAttrValue("Value", ""); got != "urn:oasis:names:tc:SAML:2.0:status:"+want {
			t.Errorf("the application is told %s, want %s", got, want)
		}
	}
	b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, `IsPassive="true"`))
	told("NoPassive")
	b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).LogIn("alice").Shows("Wiki").Submit("answer", "deny")
	told("RequestDenied")

	b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).Submit("answer", "allow").Shows("yours is not verified yet")
	verified := true
	if _, err := c.Leader().Operator().UpdateUser(t.Context(), "alice", api.UpdateUserRequest{IsVerified: &verified}); err != nil {
		t.Fatal(err)
	}
	if name := nameID(b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).Asserted(c)); name != "alice@example.org" {
		t.Errorf("the application knows her as %s", name)
	}
}

// TestSAML signs somebody in to an application, while each request of the browser goes to another node.
func TestSAML(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("alice")
	testcluster.RegisterSAML(t, c, api.SAML{Attributes: map[string]string{"login": "preferred_username"}}, true)
	address := testcluster.AuthnRequest(t, testcluster.Wiki, "")

	b := testcluster.NewBrowser(t, c)
	first := b.Open(address).LogIn("alice").Asserted(c)
	if audience := first.FindElement("./Assertion/Conditions/AudienceRestriction/Audience").Text(); audience != testcluster.Wiki {
		t.Errorf("the assertion is for %s", audience)
	}
	if login := first.FindElement("./Assertion/AttributeStatement/Attribute[@Name='login']/AttributeValue").Text(); login != "alice" {
		t.Errorf("the attribute login is %q", login)
	}
	if again := b.Open(address).Asserted(c); nameID(again) != nameID(first) { // she is signed in
		t.Errorf("the application knows her as %s and as %s", nameID(first), nameID(again))
	}

	sessions, err := c.Leader().Operator().AllSessions(t.Context(), "alice", "")
	if err != nil || len(sessions.Sessions) != 2 || sessions.Sessions[0].ClientID != testcluster.Wiki {
		t.Errorf("her sessions are %+v: %v", sessions, err)
	}
	if b.Open(testcluster.Issuer + "/oauth2/authorize?response_type=code&client_id=" + url.QueryEscape(testcluster.Wiki) + "&redirect_uri=" + url.QueryEscape(testcluster.Wiki+"&acs")); b.Answered("error") != "unauthorized_client" {
		t.Errorf("the application gets codes too: %s", b.Back)
	}
	for name, refused := range map[string]struct{ address, want string }{
		"another ACS":       {testcluster.AuthnRequest(t, testcluster.Wiki, `AssertionConsumerServiceURL="https://evil.example/acs"`), "AssertionConsumerServiceURL is not registered"},
		"an unknown entity": {testcluster.AuthnRequest(t, "https://other.example", ""), "does not match the entity ID of any active application"},
		"one without SAML":  {testcluster.AuthnRequest(t, "demo", ""), "does not match the entity ID of any active application"},
	} {
		if b.Open(refused.address); !strings.Contains(html.UnescapeString(b.Page), refused.want) {
			t.Errorf("%s: the page does not say %q:\n%s", name, refused.want, b.Text())
		}
	}
}

// logoutMessage is the address by which the application sends a message to the single logout service.
func logoutMessage(t *testing.T, parameter, text string) string {
	t.Helper()
	text = fmt.Sprintf(text, time.Now().UTC().Format(time.RFC3339), html.EscapeString(testcluster.Wiki))
	return testcluster.Issuer + "/saml/slo?" + parameter + "=" + url.QueryEscape(base64.StdEncoding.EncodeToString(testcluster.Deflated(t, text))) + "&RelayState=there"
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
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	c.CreateUser("alice")
	testcluster.RegisterSAML(t, c, api.SAML{
		LogoutURI:         "https://wiki.example/slo",
		LogoutResponseURI: "https://wiki.example/done",
	}, true)
	b := testcluster.NewBrowser(t, c)
	signIn := func() (session string) {
		t.Helper()
		return b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).LogIn("alice").Asserted(c).FindElement("./Assertion/AuthnStatement").SelectAttrValue("SessionIndex", "")
	}
	sentTo := func(path, parameter string) {
		t.Helper()
		if b.Answered(parameter) == "" || b.Back.Path != path || b.Answered("Signature") == "" {
			t.Fatalf("the application got %s, want a signed %s", b.Back, parameter)
		}
	}

	session := signIn()
	b.Open(logoutMessage(t, "SAMLRequest", logoutRequest)).Shows(`id="logout-confirm"`)
	b.Open(logoutMessage(t, "SAMLRequest", strings.Replace(logoutRequest, "SESSION", session, 1)))
	if sentTo("/done", "SAMLResponse"); b.Answered("RelayState") != "there" {
		t.Errorf("the application lost its state: %s", b.Back)
	}

	signIn()
	b.Open(testcluster.Issuer+"/logout").Submit("answer", "confirm")
	sentTo("/slo", "SAMLRequest")
	b.Open(logoutMessage(t, "SAMLResponse", logoutResponse)).Shows(`id="logout-login"`)
	b.Open(testcluster.Issuer + "/account").Shows(`id="login-submit"`)

	// A shared computer names the application until it has answered.
	b.Submit("username", "alice", "password", testcluster.Password, "shared", "on").Open(testcluster.AuthnRequest(t, testcluster.Wiki, ""))
	c.WaitAgreed()
	b.Open(testcluster.Issuer + "/account").With("switch-person")
	sentTo("/slo", "SAMLRequest")
	b.Open(testcluster.Issuer + "/login").Shows(`id="shared-untold"`)
	b.Open(logoutMessage(t, "SAMLResponse", logoutResponse)).Shows(`id="shared-signed-out"`)
}
