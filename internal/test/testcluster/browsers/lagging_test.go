//go:build system

package browsers_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// startLaggingProvider also returns a function that holds a node back for a second. The node still stores the next change,
// and then waits.
func startLaggingProvider(t *testing.T) (_ *testcluster.Cluster, holdBack func(*testcluster.Node)) {
	t.Helper()
	type lag struct {
		node  string
		until time.Time
	}
	var current atomic.Pointer[lag]

	c := testcluster.StartProvider(t, func(c *node.Config) {
		c.Committed = func() {
			if l := current.Load(); l != nil && l.node == c.Name {
				time.Sleep(time.Until(l.until))
			}
		}
	})

	return c, func(n *testcluster.Node) { current.Store(&lag{n.Name, time.Now().Add(time.Second)}) }
}

// TestSAMLLogoutOnALaggingNode signs out on a node that has not yet applied the sign-in to the application.
func TestSAMLLogoutOnALaggingNode(t *testing.T) {
	testcluster.InParallel(t)
	c, holdBack := startLaggingProvider(t)
	c.CreateUser("alice")
	testcluster.RegisterSAML(t, c, api.SAML{
		LogoutURI:         "https://wiki.example/slo",
		LogoutResponseURI: "https://wiki.example/done",
	}, true)

	for wantPath, signOut := range map[string]func(b *testcluster.Browser, session string){
		"/slo": func(b *testcluster.Browser, _ string) {
			b.Open(testcluster.Issuer+"/logout").Submit("answer", "confirm")
		},
		"/done": func(b *testcluster.Browser, session string) {
			b.Open(logoutMessage(t, "SAMLRequest", strings.Replace(logoutRequest, "SESSION", session, 1)))
		},
	} {
		b := testcluster.NewBrowser(t, c).Open(testcluster.Issuer + "/account").LogIn("alice")
		c.WaitAgreed()
		slow := c.Followers()[0]
		b.HTTP.Transport = testcluster.OnlyNode(c.Leader())

		holdBack(slow)
		unrelated := api.CreateUserRequest{
			Username: wantPath[1:],
			Email:    wantPath[1:] + "@example.org",
			Password: testcluster.Password,
		}
		if _, err := c.Leader().Operator().CreateUser(t.Context(), unrelated); err != nil {
			t.Fatal(err)
		}
		response := b.Open(testcluster.AuthnRequest(t, testcluster.Wiki, "")).Asserted(c)
		session := response.FindElement("./Assertion/AuthnStatement").SelectAttrValue("SessionIndex", "")

		b.HTTP.Transport = testcluster.OnlyNode(slow)
		signOut(b, session)
		if b.Back == nil || b.Back.Path != wantPath {
			t.Errorf("the browser went to %v, want the application's %s", b.Back, wantPath)
		}
	}
}
