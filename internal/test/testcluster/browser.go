package testcluster

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// Issuer is how browsers and applications know the cluster of these tests. Each connection to it goes to another node.
const Issuer = "http://localhost"

// StartProvider starts three nodes that people can sign in to.
func StartProvider(t *testing.T, change ...func(*node.Config)) *Cluster {
	t.Helper()
	c := StartWith(t, 3, func(c *node.Config) {
		c.Settings.URL, c.Settings.Issuer = Issuer, "keystone-auth"
		for _, f := range change {
			f(c)
		}
	})
	for _, n := range c.Nodes {
		testwait.Poll(t, "there is no key for ID tokens", func() error {
			answer, err := http.Get("http://" + n.Config().HTTP + "/.well-known/jwks.json")
			if err != nil {
				return err
			}
			defer answer.Body.Close()

			text, err := io.ReadAll(answer.Body)
			if err == nil && !strings.Contains(string(text), "RS256") {
				err = errors.New("not yet")
			}
			return err
		})
	}
	return c
}

// RoundRobin is a transport that sends each request to the next node.
func RoundRobin(c *Cluster) *http.Transport {
	var turn atomic.Uint64
	return &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			n := c.Nodes[turn.Add(1)%uint64(len(c.Nodes))]
			return new(net.Dialer).DialContext(ctx, network, n.Config().HTTP)
		},
	}
}

// OnlyNode is a transport that sends each request to that node.
func OnlyNode(n *Node) *http.Transport {
	return RoundRobin(&Cluster{Nodes: []*Node{n}})
}

// Browser is one that stops where it would leave Keystone for an application.
type Browser struct {
	*testbrowser.Browser
	Back *url.URL // the address of the application that it was sent to last

	ConfirmedWith string // the code with which SetUp confirmed an authenticator app
}

// Callback is the redirect URI of the applications in these tests. Nobody listens there.
const Callback = "https://app.example/callback"

// NewBrowser returns a browser without cookies.
func NewBrowser(t *testing.T, c *Cluster) *Browser {
	t.Helper()
	b := &Browser{Browser: testbrowser.New(t)}
	b.HTTP.Transport = RoundRobin(c)
	b.HTTP.CheckRedirect = b.stopAtApplication
	return b
}

func (b *Browser) stopAtApplication(r *http.Request, _ []*http.Request) error {
	if r.URL.Host != "localhost" {
		b.Back = r.URL
		return http.ErrUseLastResponse
	}
	return nil
}

// CopyTab returns another tab with the same page and the same cookies.
func (b *Browser) CopyTab() *Browser {
	page, client := *b.Browser, *b.HTTP
	tab := &Browser{Browser: &page}
	tab.HTTP = &client
	tab.HTTP.CheckRedirect = tab.stopAtApplication
	return tab
}

// Open goes to an address.
func (b *Browser) Open(address string) *Browser {
	b.Helper()
	b.Back = nil
	b.Browser.Open(address)
	return b
}

// Follow follows the link with this id.
func (b *Browser) Follow(id string) *Browser {
	b.Helper()
	b.Back = nil
	b.Browser.Follow(id)
	return b
}

// Submit sends the first form that has the first of the names, with what a person enters or the button that they use, given as names
// and values.
func (b *Browser) Submit(entered ...string) *Browser {
	b.Helper()
	b.Back = nil
	mark := ""
	if len(entered) > 0 {
		mark = `name="` + entered[0] + `"`
	}
	b.Browser.Submit(mark, entered...)
	return b
}

// Shows fails the test unless the page has the text.
func (b *Browser) Shows(text string) *Browser {
	b.Helper()
	b.Browser.Shows(text)
	return b
}

// LogIn fills in the sign-in page.
func (b *Browser) LogIn(name string) *Browser {
	b.Helper()
	b.Shows(`id="login-submit"`)
	return b.Submit("username", name, "password", Password)
}

// Answered returns a parameter that the application got.
func (b *Browser) Answered(name string) string {
	b.Helper()
	if b.Back == nil {
		b.Fatalf("the browser was not sent back to the application, but is at %s:\n%s", b.At, b.Page)
	}
	return b.Back.Query().Get(name)
}
