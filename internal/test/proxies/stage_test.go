//go:build clusters

package proxies_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// Addresses on loopback from which the tests connect.
const (
	visitorIP = "127.0.0.2"
	tunnelIP  = "127.0.0.3" // a trusted tunnel in front of the proxy
)

var hostNames = []string{"auth.example.com", "app.example.com", "api.example.com"}

// stage is three nodes, a WSGI application and the place for a proxy. Every host name leads to that proxy.
type stage struct {
	*testcluster.Cluster
	t                  *testing.T
	proxy              string // nginx, caddy or traefik
	address, port      string // of the proxy
	auth, app, backend string // public URLs of Keystone, the website and its API
	application        string // address of the WSGI application
	ca                 *testca.CA
	certificates       string
	log                string // the path of the proxy's log
	endsTLS            bool   // a tunnel ends TLS, so the proxy gets plain HTTP for https URLs
}

func must[V any](value V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// newStage starts everything but the proxy. The client app has websites at /, at /wiki and on a second host.
func newStage(t *testing.T, proxy string, change func(*stage, *node.Config)) *stage {
	s := &stage{
		t:            t,
		proxy:        proxy,
		address:      testcluster.FreeAddress(t),
		application:  testcluster.FreeAddress(t),
		ca:           testca.New(t),
		certificates: t.TempDir(),
	}
	_, s.port, _ = net.SplitHostPort(s.address)
	s.auth, s.app, s.backend = "https://auth.example.com:"+s.port, "https://app.example.com:"+s.port, "https://api.example.com:"+s.port
	s.ca.Issue(s.certificates, time.Hour, hostNames...)
	for _, name := range hostNames { // Caddy does not take one certificate under several file names
		folder := t.TempDir()
		s.ca.Issue(folder, time.Hour, name)
		for from, to := range map[string]string{"tls.crt": ".pem", "tls.key": ".key"} {
			must(0, os.Rename(filepath.Join(folder, from), filepath.Join(s.certificates, name+to)))(t)
		}
	}
	s.Cluster = testcluster.StartWith(t, 3, func(c *node.Config) {
		c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32"), netip.MustParsePrefix(tunnelIP + "/32")}
		// The cases count on every answer, so a short stall of a busy machine must not cost the leader its place.
		c.Timings.Heartbeat, c.Timings.Election, c.Timings.LeaderLease = 2*time.Second, 2*time.Second, 2*time.Second
		change(s, c)
		c.Settings.URL, c.Settings.Issuer = s.auth, s.auth
	})
	_, port, _ := net.SplitHostPort(s.application)
	startProgram(t, s.application, "python3", "testdata/app.py", port)

	must(s.admin().CreateRole(t.Context(), api.RoleRequest{Name: "staff"}))(t)
	s.CreateUser("alice", "staff", "user")
	s.CreateUser("bob", "user")
	s.CreateUser("chief", "admin")
	s.createWebsite("app", s.app, s.app+"/wiki", s.backend)
	return s
}

func (s *stage) admin() *client.Client { return s.Leader().Operator() }

func (s *stage) createWebsite(id string, addresses ...string) {
	var r api.CreateClientRequest
	must(0, json.Unmarshal([]byte(`{"client_id":"`+id+`","name":"Website","client_type":"public","first_party":true,"allowed_roles":["staff"],
		"claims":{"desk_no":{"value":"7"}},"open_paths":["/api/","/health","/flows/hook"]}`), &r))(s.t)
	for _, address := range addresses {
		r.RedirectURIs = append(r.RedirectURIs, address+"/.keystone/callback")
	}
	must(s.admin().CreateClient(s.t.Context(), r))(s.t)
	s.WaitAgreed() // the proxy may ask any node
}

// generate asks the cluster for a configuration on loopback.
func (s *stage) generate(o api.ProxyOptions) (text string) {
	o.Proxy, o.Bind, o.Certificates = s.proxy, "127.0.0.1", s.certificates
	o.Upstreams = append(o.Upstreams, s.application)
	if o.VerifyAddress == "" {
		o.VerifyAddress = testcluster.FreeAddress(s.t)
	}

	testwait.Poll(s.t, "no configuration", func() error { // a node that has just joined may not have announced its address
		config, err := s.admin().ProxyConfig(s.t.Context(), o)
		text = config.Text
		return err
	})
	return text
}

// startProxy returns when the proxy serves Keystone.
func (s *stage) startProxy(files ...string) {
	s.log = startProxy(s.t, s.proxy, s.address, files...)
	testwait.Poll(s.t, "the proxy does not serve Keystone", func() error {
		answer, err := (&http.Client{Transport: s.transport(visitorIP)}).Get(s.auth + "/health/ready")
		if err == nil {
			if answer.Body.Close(); answer.StatusCode != http.StatusOK {
				return fmt.Errorf("status %d", answer.StatusCode)
			}
		}
		return err
	})
}

// findInLog fails unless the proxy has logged all of the texts.
func (s *stage) findInLog(texts ...string) error {
	log, err := os.ReadFile(s.log)
	for _, text := range texts {
		if err == nil && !strings.Contains(string(log), text) {
			return fmt.Errorf("%s is missing", text)
		}
	}
	return err
}

// transport connects to the proxy from an address, whatever the URL says.
func (s *stage) transport(from string) *http.Transport {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	transport := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", s.address)
		},
		TLSClientConfig: &tls.Config{RootCAs: s.ca.Pool},
	}
	if s.endsTLS {
		transport.DialTLSContext = transport.DialContext
	}

	s.t.Cleanup(transport.CloseIdleConnections)
	return transport
}

func (s *stage) token(t *testing.T, username string) string {
	t.Helper()
	form := "username=" + username + "&password=" + testcluster.Password
	var tokens api.TokenResponse
	a := s.visitor(t, visitorIP).send("POST", s.auth+"/api/v1/auth/token", form, "Content-Type", "application/x-www-form-urlencoded")
	if err := json.Unmarshal([]byte(a.body), &tokens); err != nil || tokens.AccessToken == "" {
		t.Fatalf("no token for %s: %v", username, a)
	}
	return tokens.AccessToken
}

// visitor is a browser without scripts, and a program with its cookies.
type visitor struct {
	*testbrowser.Browser
	t *testing.T
}

func (s *stage) visitor(t *testing.T, from string) visitor {
	b := testbrowser.New(t)
	b.HTTP.Transport = s.transport(from)
	b.HTTP.CheckRedirect = func(_ *http.Request, before []*http.Request) error {
		if len(before) > 20 { // as browsers do
			return fmt.Errorf("too many redirects")
		}
		return nil
	}
	return visitor{b, t}
}

func (v visitor) signIn(address, username string) visitor {
	v.t.Helper()
	v.Open(address).Submit(`name="username"`, "username", username, "password", testcluster.Password)
	return v
}

// answer is what a visitor gets.
type answer struct {
	status int
	header http.Header
	body   string
	told   map[string]string // what the application was told; nil if the request did not reach it
}

func (a answer) String() string { return fmt.Sprintf("%d %.600s", a.status, a.body) }

// request keeps the spelling of the path and of the headers, which are given as names and values.
func (v visitor) request(method, address, body string, headers ...string) *http.Request {
	v.t.Helper()
	host, target, _ := strings.Cut(strings.TrimPrefix(address, "https://"), "/")
	r := must(http.NewRequestWithContext(v.t.Context(), method, "https://"+host+"/", strings.NewReader(body)))(v.t)
	r.URL.Path, r.URL.RawQuery, _ = strings.Cut("/"+target, "?")
	for _, cookie := range v.HTTP.Jar.Cookies(r.URL) {
		r.AddCookie(cookie)
	}

	r.URL.Opaque = r.URL.Path
	for i := 0; i < len(headers); i += 2 {
		r.Header[headers[i]] = []string{headers[i+1]}
	}
	return r
}

// send follows no redirect.
func (v visitor) send(method, address, body string, headers ...string) answer {
	v.t.Helper()
	got := must(v.HTTP.Transport.RoundTrip(v.request(method, address, body, headers...)))(v.t)
	defer got.Body.Close()
	a := answer{status: got.StatusCode, header: got.Header, body: string(must(io.ReadAll(got.Body))(v.t))}
	if got.Header.Get("X-Application") != "" {
		must(0, json.Unmarshal([]byte(a.body), &a.told))(v.t)
	}
	return a
}

func (v visitor) get(address string, headers ...string) answer {
	v.t.Helper()
	return v.send("GET", address, "", headers...)
}

// awaitAudit returns the newest entry that fits.
func (s *stage) awaitAudit(t *testing.T, q client.AuditQuery) (event api.AuditEvent) {
	t.Helper()
	testwait.Poll(t, fmt.Sprintf("no audit entry for %+v", q), func() error {
		found, err := s.admin().AuditEvents(t.Context(), q)
		if err != nil || len(found.Events) == 0 {
			return fmt.Errorf("none yet: %v", err)
		}
		event = found.Events[0]
		return nil
	})
	return event
}
