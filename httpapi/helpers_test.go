package httpapi_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/hashicorp/raft"
	"github.com/valyala/fasthttp/fasthttputil"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/internal/notify/streams"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/leader"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/protocol/signin"
	"github.com/keystone-auth/keystone/internal/protocol/sshca"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/internal/state/settings"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// loneLog is a Proposer without a cluster: it numbers the commands and applies them at once.
type loneLog struct {
	fsm *fsm.FSM

	mu    sync.Mutex
	index uint64
	fail  error // instead of applying
}

func (l *loneLog) Propose(_ context.Context, origin fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.fail != nil {
		return fsm.Result{}, l.fail
	}
	if origin.RequestID.IsZero() {
		origin.RequestID = iam.NewID()
	}

	entry, err := fsm.Encode(origin, iam.Now(), cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	l.index++
	answer := l.fsm.Apply(&raft.Log{Index: l.index, Term: 1, Type: raft.LogCommand, Data: entry}).(fsm.Response)
	if answer.Refusal != nil {
		return fsm.Result{}, answer.Refusal
	}
	if answer.Revokes {
		origin.Receipts.Add(&fsm.Receipt{Index: l.index, Confirmed: 2, Members: 3, Waited: 1500 * time.Microsecond})
	}
	return answer.Result, nil // however long a busy machine took: tests of deadlines use failWith
}

func (l *loneLog) failWith(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fail = err
}

// stack is a whole node but for its cluster, served from memory.
type stack struct {
	catchUps atomic.Int64 // each would be a round trip to the leader

	t        testing.TB
	store    *store.Store
	view     *view.View
	log      *loneLog
	audit    *audit.Log
	server   *engine.Server
	logged   *syncBuffer
	leader   atomic.Pointer[string]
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
	need.FullRun(t, "starts a whole server")
	return newCoreStack(t, options...)
}

// newCoreStack is newStack for the few tests of the main requests, which make test runs too.
func newCoreStack(t testing.TB, options ...option) *stack {
	t.Helper()
	if t, isTest := t.(*testing.T); isTest {
		t.Parallel()
	}

	s := &stack{t: t, logged: new(syncBuffer)}
	s.setLeader("n1")
	c := s.build(t.TempDir())
	for _, o := range options {
		o(&c)
	}

	c.Resources = &resource.Service{
		State:              c.State,
		View:               c.View,
		Federation:         c.Site.SignIn.Federation,
		Streams:            c.Streams,
		Vault:              c.Streams.Keys,
		KeepKeyFor:         c.OAuth.KeepKeyFor,
		AwaitRevocation:    c.OAuth.AwaitRevocation,
		ServiceMetadataURL: c.Site.SignIn.ServiceMetadataURL,
	}
	c.Site.Resources = c.Resources

	c.OAuth.Resources = c.Resources
	c.Center = site.NewCenter()
	c.Center.State, c.Center.Keys, c.Center.Now, c.Center.Applied = c.State, c.Streams.Keys, iam.Now, s.log.fsm.Applied
	c.Follower, c.PendingSites = &site.Follower{
		State:   c.State,
		Keys:    c.Streams.Keys,
		Now:     iam.Now,
		Version: c.Version,
	}, c.Center.Pending
	if c.Limiter != nil {
		t.Cleanup(c.Limiter.Windows.Close)
	} else {
		c.Limits = func() ratelimit.Set { return ratelimit.Set{} }
	}

	c.Login.Throttle = &login.Throttle{Limiter: c.Limiter, Limits: c.Limits}
	c.State.Lease = c.Cluster.Read
	s.server = httpapi.New(c)
	s.public = s.serve(s.server.Serve)
	s.operator = s.serve(s.server.ServeOperator)
	t.Cleanup(func() {
		if err := s.server.Shutdown(context.Background()); err != nil {
			t.Errorf("shutdown: %v", err)
		}
	})

	s.populate()
	return s
}

func (s *stack) build(dir string) httpapi.Config {
	t := s.t
	st, err := store.Open(filepath.Join(dir, "state.db"))
	must(t, err)
	t.Cleanup(func() {
		if err := errors.Join(st.Check(), st.Close()); err != nil {
			t.Errorf("the state after the test: %v", err)
		}
	})

	shared := secret.NewClusterSecret()
	sealer := secret.NewSealer(shared)
	fatal := func(err error) { t.Errorf("fatal: %v", err) }
	own := settings.Defaults()
	own.Registration = iam.RegistrationOpen
	own.RefreshSeconds, own.Passwords.PreventReuse, own.URL = 86400, 0, "http://keystone.test"
	v, err := view.New(view.Config{Open: sealer.Open, Own: own, Fatal: fatal}, st)
	must(t, err)
	machine, err := fsm.New(fsm.Config{Store: st, Committed: v.Commit, Restored: func() { v.Reload(st) }, Fatal: fatal})
	must(t, err)
	s.store, s.view, s.log = st, v, &loneLog{fsm: machine}
	hasher := secret.NewHasher(secret.HasherConfig{Params: secret.Params{MemoryKiB: 64, Passes: 1, Lanes: 1}})
	replica := &state.State{Store: st, Proposer: s.log, CatchUp: state.SkipRepeats(func(context.Context) error {
		s.catchUps.Add(1)
		return nil
	})}
	people := &login.Service{
		State:    replica,
		Hasher:   hasher,
		Now:      iam.Now,
		Settings: v.Settings,
		Limiter:  quorum.New(quorum.Config{Now: iam.Now}),
	}

	replica.AskOwner = people.FollowDirectory
	web := secret.NewWebSealer(shared)
	people.Passkeys = &mfa.Passkeys{State: replica, Settings: v.Settings, Web: web, Now: iam.Now}
	s.addIDTokenKey(sealer)
	s.settle(&leader.Jobs{
		Store:       st,
		Proposer:    s.log,
		Sealer:      sealer,
		AuditSigner: secret.NewAuditSigner(shared),
		Now:         iam.Now,
		Log:         slog.New(slog.DiscardHandler),
		Every:       time.Millisecond,
		Settings:    own,
	})

	s.audit = audit.New(audit.Config{
		Store:    st,
		Proposer: s.log,
		Now:      iam.Now,
		Logger:   slog.New(slog.DiscardHandler),
		Every:    time.Hour,
	})

	t.Cleanup(func() { _ = s.audit.Close(context.Background()) }) // tests let proposals fail
	people.Refused = s.audit.Refused
	people.Web = web
	people.Codes = &mfa.Codes{State: replica, Settings: v.Settings, Sealer: sealer, Now: iam.Now}
	tokens := &oauth.Service{
		State: replica,
		View:  v,
		Login: people,
		Now:   iam.Now,
		Seal:  sealer.Seal,
		Web:   web,
		AwaitRevocation: func(context.Context) (*fsm.Receipt, error) {
			return &fsm.Receipt{Index: machine.Applied(), Confirmed: 1, Members: 1}, nil
		},
	}

	return httpapi.Config{
		Config: engine.Config{
			State: replica,
			Audit: s.audit,
			OAuth: tokens,
			Login: people,
			View:  v,
			Store: st,
			Cluster: &oneNode{
				leader:  func() string { return *s.leader.Load() },
				applied: machine.Applied,
				current: func() bool { return true },
				read: func(context.Context, lease.Consistency) (lease.Reading, error) {
					return lease.Reading{Index: machine.Applied()}, nil
				},
				status: func(context.Context) api.Cluster {
					return api.Cluster{Leader: "n1", Term: 1, Nodes: []api.Node{{Name: "n1", ID: iam.NewID().String(), State: "alive"}}}
				},
			},
			Logger: slog.New(slog.NewJSONHandler(s.logged, &slog.HandlerOptions{Level: slog.LevelDebug})),
		},
		Streams: &streams.Service{
			State: replica,
			View:  v,
			Web:   outbound.New(outbound.Config{}),
			Now:   iam.Now,
			Log:   slog.New(slog.DiscardHandler),
			Keys:  vault.Keys{State: replica, Sealer: sealer},
		},
		SSH: &sshca.Service{Keys: vault.Keys{State: replica, Sealer: sealer}, OAuth: tokens, Now: iam.Now},
		Site: &hosted.Site{
			Authority: &authority.Service{
				Keys:     vault.Keys{State: replica, Sealer: sealer},
				Now:      iam.Now,
				Settings: v.Settings,
				Bound:    func() (none authority.Addresses) { return none },
			},
			SignIn: &signin.Service{
				State:    replica,
				View:     v,
				Login:    people,
				Accounts: accounts.New(people),
				OAuth:    tokens,
				Web:      web,
				Now:      iam.Now,
				Federation: &federation.Service{
					Web: outbound.New(outbound.Config{}), Now: iam.Now,
					Keys: vault.Keys{State: replica, Sealer: sealer},
				},
			},
			State:     replica,
			Login:     people,
			Accounts:  accounts.New(people),
			Settings:  v.Settings,
			Languages: pages.Builtin(),
			Now:       iam.Now,
			Log:       slog.New(slog.NewJSONHandler(s.logged, nil)),
		},
		Hasher:  hasher,
		Backup:  s.openBackup(shared, dir),
		Version: "v0-test",
		Node:    "n1",
	}
}

// openBackup makes copies of the state, as a node does.
func (s *stack) openBackup(signer secret.ClusterSecret, dir string) func(string) (io.ReadCloser, int64, error) {
	source := &backup.Source{
		Now:       iam.Now,
		Store:     s.store,
		Folder:    dir,
		ClusterID: iam.NewID().String,
		Secrets:   func() []secret.ClusterSecret { return []secret.ClusterSecret{signer} },
		Node:      "n1",
	}

	return func(passphrase string) (io.ReadCloser, int64, error) {
		if passphrase != "" {
			d, err := source.OpenDownload(passphrase)
			if err != nil {
				return nil, 0, err
			}
			return d, d.Size, nil
		}

		a, err := source.Open()
		if err != nil {
			return nil, 0, err
		}
		return a, a.Size, nil
	}
}

// settle runs the leader's duties until there is a key to sign with.
func (s *stack) settle(duties *leader.Jobs) {
	testwait.Until(s.t, "a signing key", func() bool {
		_ = duties.Round(context.Background()) // as in a node, the next round repeats what has failed
		_, _, ok := s.view.Keys().Signer(iam.Now())
		return ok
	})
}

func (s *stack) setLeader(name string) { s.leader.Store(&name) }

func (s *stack) serve(serve func(net.Listener) error) *http.Client {
	l := fasthttputil.NewInmemoryListener()
	go func() { // ends with the server's Shutdown, which closes the listener
		if err := serve(l); err != nil {
			s.t.Errorf("serve: %v", err)
		}
	}()

	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return l.Dial() }}
	s.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// populate makes everybody through the API itself.
func (s *stack) populate() {
	mustDo := func(client *http.Client, r call, into any) {
		s.t.Helper()
		if a := s.do(client, r); a.status > 299 || json.Unmarshal([]byte(a.body), into) != nil {
			s.t.Fatalf("%s %s: %d %s", r.method, r.path, a.status, a.body)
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

func (s *stack) do(client *http.Client, c call) answer {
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

	a := answer{resp.StatusCode, resp.Header, string(body)}
	record(s.t, client == s.operator, c, req, a)
	return a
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

// oneNode is a cluster of one node. A test can replace what it answers.
type oneNode struct {
	engine.Cluster // nil: tests of members are in internal/test/testcluster
	leader         func() string
	applied        func() uint64
	current        func() bool
	read           func(context.Context, lease.Consistency) (lease.Reading, error)
	status         func(context.Context) api.Cluster
}

func (n *oneNode) Role() string                           { return "leader" }
func (n *oneNode) Leader() string                         { return n.leader() }
func (n *oneNode) Applied() uint64                        { return n.applied() }
func (n *oneNode) Current() bool                          { return n.current() }
func (n *oneNode) Trouble() error                         { return nil }
func (n *oneNode) ReadOnly() bool                         { return false }
func (n *oneNode) HasLease() bool                         { return true }
func (n *oneNode) Status(ctx context.Context) api.Cluster { return n.status(ctx) }

func (n *oneNode) Read(ctx context.Context, c lease.Consistency) (lease.Reading, error) {
	return n.read(ctx, c)
}
