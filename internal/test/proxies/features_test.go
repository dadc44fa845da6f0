//go:build clusters

package proxies_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

func addressCannotBeForged(t *testing.T, s *stage) {
	for i, c := range []struct {
		from, want string
		headers    []string
	}{
		{visitorIP, visitorIP, []string{"Forwarded", "for=203.0.113.9"}},
		{visitorIP, visitorIP, []string{"X-Forwarded-For", "203.0.113.9"}},
		{tunnelIP, "198.51.100.7", []string{"X-Forwarded-For", "203.0.113.9, 198.51.100.7", "Forwarded", "for=203.0.113.9"}},
	} {
		user := s.CreateUser(fmt.Sprint("typist", i), "user")
		headers := append(c.headers, "Content-Type", "application/x-www-form-urlencoded")
		a := s.visitor(t, c.from).send("POST", s.auth+"/api/v1/auth/token", "password=wrong&username="+user.Username, headers...)
		if a.status != http.StatusUnauthorized {
			t.Fatalf("a wrong password gets %v", a)
		}

		if e := s.awaitAudit(t, client.AuditQuery{Type: "login.failed", Target: user.ID}); e.IPAddress != c.want {
			t.Errorf("a failed sign-in with %q is recorded from %q, want %s", c.headers, e.IPAddress, c.want)
		}

		id := fmt.Sprint("denied-", i)
		s.visitor(t, c.from).get(s.app, append(c.headers, "Authorization", "Bearer "+s.token(t, user.Username), "X-Request-Id", id)...)

		if e := s.awaitAudit(t, client.AuditQuery{RequestID: id}); e.IPAddress != c.want {
			t.Errorf("a refusal at the website with %q is recorded from %q, want %s", c.headers, e.IPAddress, c.want)
		}
	}
}

func largeBodies(t *testing.T, s *stage) {
	file := "username,email\nzoe,zoe@example.org\n"
	body := string(must(json.Marshal(api.ImportFileRequest{
		FileName: "people.csv",
		Content:  []byte(file),
		DryRun:   true,
	}))(t))

	body = "{" + strings.Repeat(" ", 1_300_000) + body[1:]
	v := s.visitor(t, visitorIP).signIn(s.app, "alice")
	a := v.send("POST", s.auth+"/api/v1/admin/import/file", body, "Content-Type", "application/json", "Authorization", "Bearer "+s.token(t, "chief"))
	if a.status != http.StatusOK {
		t.Errorf("an import gets %v", a)
	}
	if a := v.send("POST", s.app+"/upload", body); a.told["BODY_LENGTH"] != strconv.Itoa(len(body)) {
		t.Errorf("an upload to the website gets %v", a)
	}
}

func rateLimit(t *testing.T, s *stage) {
	v := s.visitor(t, "127.0.0.9")
	for range 2000 {
		switch a := v.get(s.app, "Authorization", "Bearer a.b.c"); {
		case a.status == http.StatusTooManyRequests && a.header.Get("Retry-After") != "":
			return
		case a.status != http.StatusUnauthorized:
			t.Fatalf("a wrong token gets %v", a)
		}
	}

	t.Error("wrong tokens are not limited")
}

// longRequests keeps an event stream, a WebSocket and the poll of a site open, and silent for longer than ten seconds.
func longRequests(t *testing.T, s *stage) {
	v, token := s.visitor(t, visitorIP).signIn(s.app, "alice"), s.token(t, "bob")
	open := func(status int, headers ...string) *bufio.Reader {
		got := must(v.HTTP.Transport.RoundTrip(v.request("GET", s.auth+"/api/v1/events", "", headers...)))(t)
		t.Cleanup(func() { got.Body.Close() })
		if got.StatusCode != status {
			t.Fatalf("a stream with %q gets %d", headers[0], got.StatusCode)
		}
		return bufio.NewReader(got.Body)
	}

	streams := map[string]*bufio.Reader{
		"the event stream": open(http.StatusOK, "Authorization", "Bearer "+token),
		"the WebSocket": open(http.StatusSwitchingProtocols, "Upgrade", "websocket", "Connection", "Upgrade", "Origin", s.auth, "Sec-WebSocket-Version", "13",
			"Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==", "Sec-WebSocket-Protocol", "keystone.v1, bearer."+token),
	}

	failedPolls := s.linkSite(t)

	for end, tick := time.Now().Add(12*time.Second), time.Tick(200*time.Millisecond); time.Now().Before(end); <-tick {
		if a := v.get(s.app); a.told == nil {
			t.Fatalf("while a site polls, the website gives %v", a)
		}
	}

	if n := failedPolls.Load(); n > 0 {
		t.Errorf("%d requests of the site have failed", n)
	}

	s.token(t, "bob")
	for name, stream := range streams {
		for text := ""; !strings.Contains(text, "session.started"); {
			var err error
			if text, err = stream.ReadString('}'); err != nil {
				t.Errorf("%s has ended with %q: %v", name, text, err)
				break
			}
		}
	}
}

// linkSite starts a site that polls its center through the proxy. It counts the requests that fail from then on.
func (s *stage) linkSite(t *testing.T) *atomic.Int64 {
	failed, ctx := new(atomic.Int64), t.Context()

	// The site cannot resolve the center's name, so a relay stands for DNS.
	relay := httptest.NewServer(testcluster.WholeRequests(&httputil.ReverseProxy{
		Transport: s.transport(visitorIP),
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(must(url.Parse(s.auth))(t)) },
		ModifyResponse: func(r *http.Response) error {
			if r.StatusCode >= http.StatusBadRequest {
				failed.Add(1)
			}
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			failed.Add(1)
			w.WriteHeader(http.StatusBadGateway)
		},
	}))

	t.Cleanup(relay.Close)
	site := testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Settings.URL = "https://ship.example.com"
		c.Outbound.Allow = []outbound.Rule{must(outbound.ParseRule("127.0.0.1"))(t)}
	})

	site.CreateUser("captain", "admin")
	captain := site.Nodes[0].Operator()
	must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("crew")}))(t)
	request := must(captain.RequestEnrollment(ctx))(t).Request
	must(s.admin().AddSite(ctx, api.SiteSpec{
		Name:    api.To("ship"),
		Request: request,
		Groups:  api.To([]string{"crew"}),
		Clients: api.To([]string{"app"}),
	}))(t)

	file := must(s.admin().SiteFeed(ctx, "ship"))(t)
	must(captain.ImportFeed(ctx, api.FeedRequest{Content: file.Content, Fingerprint: file.Fingerprint, Offline: true}))(t)

	if fed := must(captain.ClientByID(ctx, "app"))(t); len(fed.OpenPaths.Value) != 3 {
		t.Errorf("the site has the open paths %q", fed.OpenPaths.Value)
	}

	must(captain.SetSiteLink(ctx, relay.URL))(t)
	testwait.Poll(t, "the site does not reach its center", func() error {
		if must(s.admin().Site(ctx, "ship"))(t).LastContact == nil {
			return errors.New("no contact yet")
		}
		return nil
	})
	return failed
}

func nodeDown(t *testing.T, s *stage) {
	v := s.visitor(t, visitorIP).signIn(s.app, "alice")
	s.Followers()[0].Stop()
	for range 12 {
		if website, keystone := v.get(s.app), v.get(s.auth+"/.well-known/openid-configuration"); website.told == nil || keystone.status != http.StatusOK {
			t.Fatalf("the website gives %v, and Keystone %v", website, keystone)
		}
	}
}
