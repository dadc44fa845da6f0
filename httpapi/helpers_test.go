package httpapi_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/valyala/fasthttp/fasthttputil"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/store"
)

// TestMain lets the heap grow further between collections, because each of them goes through the whole parsed OpenAPI document.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30) // fasthttp keeps each stopped server in memory for ten seconds
	m.Run()
}

// stack is a test node with some users and a client, served from memory.
type stack struct {
	t        testing.TB
	store    *store.Store
	view     *view.View
	node     *testnode.Node
	log      *testnode.Log
	audit    *audit.Log
	server   *engine.Server
	logged   *syncBuffer
	public   *http.Client
	operator *http.Client

	admin, user, other api.TokenResponse
	client             api.Client
	service            api.TokenResponse
}

const password = "Zx9!kestrel-Moor"

// option changes the configuration of a stack's server.
type option func(*httpapi.Config)

func withLimits(set ratelimit.Set) option {
	return func(c *httpapi.Config) {
		c.Limits, c.Limiter = func() ratelimit.Set { return set }, quorum.New(quorum.Config{
			Windows: ratelimit.NewLimiter(1000),
			Now:     iam.Now,
		})
	}
}

// adjust changes the settings by which people log in.
func adjust(c *httpapi.Config, change func(*iam.Settings)) {
	was := c.Login.Settings
	c.Login.Settings = func() iam.Settings {
		s := was()
		change(&s)
		return s
	}
}

// newStack starts a node with an admin, two users and a confidential client.
func newStack(t testing.TB, options ...option) *stack {
	t.Helper()
	if t, isTest := t.(*testing.T); isTest {
		t.Parallel()
	}

	s := &stack{t: t, logged: new(syncBuffer)}
	s.node = testnode.NewWith(t, testnode.Options{
		Node: s.configureNode,
		API:  func(c *httpapi.Config) { s.applyOptions(c, options) },
	})

	s.log = s.node.Log
	s.server = s.node.Server
	s.store = s.server.Store
	s.view = s.server.View
	s.audit = s.server.Audit
	s.public = s.serve(s.server.Serve)
	s.operator = s.serve(s.server.ServeOperator)

	s.populate()
	return s
}

func (s *stack) configureNode(c *node.Config) {
	c.Name = "n1"
	c.Version = "v0-test"
	c.Logger = slog.New(slog.NewJSONHandler(s.logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
	c.AuditEvery = time.Hour // tests flush the audit log themselves
	c.Settings.URL = "http://keystone.test"
	c.Settings.RefreshSeconds = 86400
	c.Settings.Passwords.PreventReuse = 0
}

func (s *stack) applyOptions(c *httpapi.Config, options []option) {
	c.Cluster = &oneNode{
		Cluster: c.Cluster,
		leader:  c.Cluster.Leader,
		current: c.Cluster.Current,
		read:    c.Cluster.Read,
		status:  c.Cluster.Status,
	}

	c.State.Lease = c.Cluster.Read
	for _, o := range options {
		o(c)
	}

	if c.Limiter != nil {
		s.t.Cleanup(c.Limiter.Windows.Close)
		c.Login.Throttle.Limiter = c.Limiter
		c.Login.Throttle.Limits = c.Limits
	}
}

// serve returns a client whose connections reach a method of the server.
func (s *stack) serve(serve func(net.Listener) error) *http.Client {
	l := fasthttputil.NewInmemoryListener()
	s.node.Serve(l, serve)

	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return l.Dial() }}
	s.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// hasPopulated is set by the first stack. The later ones repeat its requests, and so need not hold them against the document.
var hasPopulated atomic.Bool

// populate makes everybody through the API itself.
func (s *stack) populate() {
	isFirst := !hasPopulated.Swap(true)
	mustDo := func(client *http.Client, r call, into any) {
		s.t.Helper()
		req, a := s.send(client, r)
		if a.status > 299 || json.Unmarshal([]byte(a.body), into) != nil {
			s.t.Fatalf("%s %s: %d %s", r.method, r.path, a.status, a.body)
		}
		if isFirst {
			record(s.t, client == s.operator, r, req, a)
		}
	}

	var user api.User
	mustDo(s.operator, call{
		method: "POST",
		path:   v1 + "/admin/users",
		json:   `{"username":"root","email":"root@example.com","password":"` + password + `","roles":["admin","user"]}`,
	}, &user)

	for _, name := range []string{"Alice", "bob"} {
		mustDo(s.operator, call{
			method: "POST",
			path:   v1 + "/admin/users",
			json:   `{"username":"` + name + `","email":"` + name + `@example.com","password":"` + password + `"}`,
		}, &user)
	}

	var scope api.Scope
	mustDo(s.operator, call{method: "POST", path: v1 + "/admin/scopes", json: `{"name":"read:demo"}`}, &scope)
	mustDo(s.operator, call{
		method: "POST",
		path:   v1 + "/admin/clients",
		json:   `{"client_id":"demo","name":"Demo","scopes":["read:demo"],"audiences":["https://a.example","https://b.example","keystone-auth"]}`,
	}, &s.client)

	for name, into := range map[string]*api.TokenResponse{"root": &s.admin, "alice": &s.user, "bob": &s.other} {
		mustDo(s.operator, call{method: "POST", path: v1 + "/auth/token", json: loginBody(name, password)}, into)
	}

	mustDo(s.operator, call{
		method: "POST",
		path:   v1 + "/auth/service-token",
		json:   `{"client_id":"demo","client_secret":"` + s.client.ClientSecret + `"}`,
	}, &s.service)
}

func loginBody(name, pass string) string {
	return `{"username":"` + name + `","password":"` + pass + `"}`
}

const v1 = "/api/v1"

// call is one request.
type call struct {
	method, path string
	json, form   string
	header       map[string]string
	bearer       string
	basic        [2]string
	host         string
}

// answer is what came back.
type answer struct {
	status int
	header http.Header
	body   string
}

// do sends a request, and holds it and its answer against the OpenAPI document.
func (s *stack) do(client *http.Client, c call) answer {
	s.t.Helper()
	req, a := s.send(client, c)
	record(s.t, client == s.operator, c, req, a)
	s.node.AwaitChores()
	return a
}

func (s *stack) send(client *http.Client, c call) (*http.Request, answer) {
	s.t.Helper()
	req, err := http.NewRequest(c.method, "http://keystone.test"+c.path, strings.NewReader(c.json+c.form))
	must(s.t, err)

	switch {
	case c.json != "":
		req.Header.Set("Content-Type", "application/json")
	case c.form != "":
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	if c.bearer != "" {
		req.Header.Set("Authorization", "Bearer "+c.bearer)
	}
	if c.basic[0] != "" {
		req.SetBasicAuth(c.basic[0], c.basic[1])
	}
	if c.host != "" {
		req.Host = c.host
	}

	for name, value := range c.header {
		req.Header.Set(name, value)
	}

	resp, err := client.Do(req)
	must(s.t, err)
	defer resp.Body.Close()

	var body []byte
	if resp.Header.Get("Content-Type") != "text/event-stream" { // which never ends
		body, err = io.ReadAll(resp.Body)
		must(s.t, err)
	}

	return req, answer{resp.StatusCode, resp.Header, string(body)}
}

// get is a public request that must succeed, with its answer decoded.
func get[T any](s *stack, c call) (out T) {
	s.t.Helper()
	a := s.do(s.public, c)
	if a.status > 299 {
		s.t.Fatalf("%s %s: %d %s", c.method, c.path, a.status, a.body)
	}
	return decoded[T](s.t, a)
}

func decoded[T any](t testing.TB, a answer) (out T) {
	t.Helper()
	must(t, json.Unmarshal([]byte(a.body), &out))
	return out
}

func (s *stack) active(raw string) bool {
	s.t.Helper()
	return get[api.Introspection](s, call{
		method: "POST",
		path:   v1 + "/auth/introspect",
		json:   `{"token":"` + raw + `"}`,
		bearer: s.service.AccessToken,
	}).Active
}

// problem decodes an error body, which must have its fixed members.
func problem(t testing.TB, a answer) api.Problem {
	t.Helper()
	var p api.Problem
	if a.header.Get("Content-Type") == "application/scim+json" { // whose errors have other members
		_, code, _ := strings.Cut(a.header.Get("WWW-Authenticate"), `error="`)
		p.Code, _, _ = strings.Cut(code, `"`)
		return p
	}

	if err := json.Unmarshal([]byte(a.body), &p); err != nil {
		t.Fatalf("the body of a %d is no problem: %v: %s", a.status, err, a.body)
	}
	if p.Code == "" || p.Description == "" || p.Timestamp.IsZero() || p.RequestID == "" {
		t.Errorf("the problem lacks a member: %s", a.body)
	}
	return p
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// syncBuffer is a log that a test can read while it is written.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// isPage tells whether a path is one of the pages for people, which the document leaves out.
func isPage(path string) bool {
	if path == "/" {
		return true
	}

	for _, page := range []string{"/redoc", "/docs", "/ui/", "/login", "/logout", "/session/activity", "/consent", "/device", "/oauth2/authorize", "/oauth2/logout", "/register", "/forgot-password", "/reset-password", "/verify-email", "/setup", "/join", "/account", "/console", "/session/token", "/saml/", "/protocol/openid-connect/"} {
		if strings.HasPrefix(path, page) {
			return true
		}
	}
	return path == "/"
}

// oneNode is the test node's cluster, with answers that an option can replace.
type oneNode struct {
	engine.Cluster
	leader  func() string
	current func() bool
	read    func(context.Context, lease.Consistency) (lease.Reading, error)
	status  func(context.Context) api.Cluster
}

func (n *oneNode) Leader() string                         { return n.leader() }
func (n *oneNode) Current() bool                          { return n.current() }
func (n *oneNode) Status(ctx context.Context) api.Cluster { return n.status(ctx) }

func (n *oneNode) Read(ctx context.Context, c lease.Consistency) (lease.Reading, error) {
	return n.read(ctx, c)
}
