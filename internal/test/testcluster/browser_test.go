package testcluster_test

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
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// issuer is how browsers and applications know the cluster of these tests. Each connection to it goes to another node.
const issuer = "http://localhost"

// provider starts three nodes that people can sign in to.
func provider(t *testing.T, change ...func(*node.Config)) *testcluster.Cluster {
	t.Helper()
	c := testcluster.StartWith(t, 3, func(c *node.Config) {
		c.Settings.URL, c.Settings.Issuer = issuer, "keystone-auth"
		for _, f := range change {
			f(c)
		}
	})
	for _, n := range c.Nodes {
		testcluster.Poll(t, "there is no key for ID tokens", func() error {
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

// everywhere is a transport that sends each request to the next node.
func everywhere(c *testcluster.Cluster) *http.Transport {
	var turn atomic.Uint64
	return &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		n := c.Nodes[turn.Add(1)%uint64(len(c.Nodes))]
		return new(net.Dialer).DialContext(ctx, network, n.Config().HTTP)
	}}
}

// only is a transport that sends each request to that node.
func only(n *testcluster.Node) *http.Transport {
	return everywhere(&testcluster.Cluster{Nodes: []*testcluster.Node{n}})
}

// browser is one that stops where it would leave Keystone for an application.
type browser struct {
	*testbrowser.Browser
	back *url.URL // the address of the application that it was sent to last

	confirmedWith string // the code with which setUp confirmed an authenticator app
}

// callback is the redirect URI of the applications in these tests. Nobody listens there.
const callback = "https://app.example/callback"

func newBrowser(t *testing.T, c *testcluster.Cluster) *browser {
	t.Helper()
	b := &browser{Browser: testbrowser.New(t)}
	b.HTTP.Transport = everywhere(c)
	b.HTTP.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Host != "localhost" {
			b.back = r.URL
			return http.ErrUseLastResponse
		}
		return nil
	}
	return b
}

func (b *browser) open(address string) *browser {
	b.Helper()
	b.back = nil
	b.Open(address)
	return b
}

func (b *browser) follow(id string) *browser {
	b.Helper()
	b.back = nil
	b.Follow(id)
	return b
}

// submit sends the first form that has the first of the names, with what a person enters or the button that they use, given as names
// and values.
func (b *browser) submit(entered ...string) *browser {
	b.Helper()
	b.back = nil
	mark := ""
	if len(entered) > 0 {
		mark = `name="` + entered[0] + `"`
	}
	b.Submit(mark, entered...)
	return b
}

func (b *browser) shows(text string) *browser {
	b.Helper()
	b.Shows(text)
	return b
}

// logIn fills in the sign-in page.
func (b *browser) logIn(name string) *browser {
	b.Helper()
	b.shows(`id="login-submit"`)
	return b.submit("username", name, "password", testcluster.Password)
}

// answered returns a parameter that the application got.
func (b *browser) answered(name string) string {
	b.Helper()
	if b.back == nil {
		b.Fatalf("the browser was not sent back to the application, but is at %s:\n%s", b.At, b.Page)
	}
	return b.back.Query().Get(name)
}
