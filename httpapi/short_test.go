package httpapi_test

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/test/testca"
)

// shortStack is a stack with a short path that can be turned off, on a TCP port.
type shortStack struct {
	*stack
	off, noLease atomic.Bool
	general      atomic.Int64 // requests that came as far as the lease on the general path
	wait         atomic.Int64 // for the leader, on the general path
	late         atomic.Int64 // by which the cluster's time is ahead
	address      string
	secure       *tls.Config // nil: no TLS
}

func newShortStack(t testing.TB, secure bool, options ...option) *shortStack {
	s := new(shortStack)
	s.stack = newStack(t, append(options, func(c *httpapi.Config) {
		node := c.Cluster.(*oneNode)
		reading := func() lease.Reading {
			return lease.Reading{Index: node.Applied(), Day: iam.Now().Sub(0) + time.Duration(s.late.Load())}
		}

		node.read = func(context.Context, lease.Consistency) (lease.Reading, error) {
			wait := s.wait.Load()
			if wait > 0 {
				<-time.After(time.Duration(wait))
			}
			if s.general.Add(1); s.noLease.Load() {
				return lease.Reading{}, iam.Unavailable(time.Second, "No lease.")
			}

			read := reading()
			read.Waited = wait > 0
			return read, nil
		}

		c.Leased = func() (lease.Reading, bool) { return reading(), !s.off.Load() && !s.noLease.Load() }
		c.Logger = slog.New(slog.DiscardHandler)
	})...)

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	s.address = l.Addr().String()
	if secure {
		ca, folder := testca.New(t), t.TempDir()
		ca.Issue(folder, time.Hour)
		pair, err := tls.LoadX509KeyPair(filepath.Join(folder, "tls.crt"), filepath.Join(folder, "tls.key"))
		must(t, err)
		l, s.secure = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{pair}}), &tls.Config{
			RootCAs:    ca.Pool,
			ServerName: "localhost",
		}
	}

	go s.server.Serve(l) // ends with the stack's Shutdown
	return s
}

// line is a connection that is past its first request, which is always fasthttp's.
type line struct {
	net.Conn
	t       testing.TB
	answers *bufio.Reader
}

func (s *shortStack) open() *line {
	conn, err := net.Dial("tcp", s.address)
	must(s.t, err)

	if s.secure != nil {
		conn = tls.Client(conn, s.secure)
	}

	s.t.Cleanup(func() { conn.Close() })
	must(s.t, conn.SetDeadline(time.Now().Add(2*time.Minute)))
	l := &line{conn, s.t, bufio.NewReader(conn)}
	l.ask(wire("GET /health/live", ""))
	return l
}

func (l *line) ask(request string) answer {
	l.t.Helper()
	_, err := io.WriteString(l, request)
	must(l.t, err)
	return l.next()
}

func (l *line) next() answer {
	l.t.Helper()
	resp, err := http.ReadResponse(l.answers, nil)
	must(l.t, err)
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	must(l.t, err)

	if resp.Close {
		resp.Header.Set("Connection", "close")
	}
	return answer{resp.StatusCode, resp.Header, string(body)}
}

// wire is a request as it is sent.
func wire(target, body string, headers ...string) string {
	if body != "" {
		headers = append(headers, fmt.Sprint("Content-Length: ", len(body)))
	}
	return strings.Join(append([]string{target + " HTTP/1.1", "Host: keystone.test"}, headers...), "\r\n") + "\r\n\r\n" + body
}

const (
	formHeader = "Content-Type: application/x-www-form-urlencoded"
	jsonHeader = "Content-Type: application/json"
	verifying  = "GET " + v1 + "/auth/verify"
)

func basicHeader(c api.Client) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(c.ClientID+":"+c.ClientSecret))
}

func bearerHeader(t api.TokenResponse) string { return "Authorization: Bearer " + t.AccessToken }

func about(t api.TokenResponse, headers ...string) string {
	return wire("POST /oauth2/introspect", "token="+t.AccessToken, append(headers, formHeader)...)
}

var (
	madeID    = regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	ofTheTime = regexp.MustCompile(`"(timestamp|request_id)":"[^"]*"`)
)

// timeless is an answer without what differs each time.
func timeless(t testing.TB, a answer) answer {
	t.Helper()
	if at, err := http.ParseTime(a.header.Get("Date")); err != nil || time.Since(at).Abs() > time.Minute {
		t.Errorf("the date is %q", a.header.Get("Date"))
	}

	a.header.Del("Date")
	if madeID.MatchString(a.header.Get("X-Request-Id")) {
		a.header.Set("X-Request-Id", "made")
	}
	if a.header.Get("Content-Type") == "application/token-introspection+jwt" {
		a.body = "signed"
	}
	if a.status != 200 || a.body == "signed" {
		a.body = ofTheTime.ReplaceAllString(a.body, "")
		a.header.Del("Content-Length")
	}
	return a
}

// agree sends a request with the short path turned off and then on, and fails unless both answers are the same.
func (s *shortStack) agree(name, request string, short bool) {
	s.t.Helper()
	l := s.open()
	s.off.Store(true)
	want := timeless(s.t, l.ask(request))
	l = s.open()
	s.off.Store(false)
	before := s.general.Load()
	got := timeless(s.t, l.ask(request))
	if !reflect.DeepEqual(got, want) {
		s.t.Errorf("%s:\nshort   %v\ngeneral %v", name, got, want)
	}
	if took := got.status == 200 && s.general.Load() == before; took != short {
		s.t.Errorf("%s: answered on the short path: %v, with %d %s", name, took, got.status, got.body)
	}
}

func (s *shortStack) serviceToken(c api.Client) api.TokenResponse {
	return get[api.TokenResponse](s.stack, post("/auth/service-token", "{}").with(c.ClientID, c.ClientSecret))
}

// TestShortPathAgrees: whatever is asked, the answer is the same with the short path and without, to the last header.
func TestShortPathAgrees(t *testing.T) {
	t.Run("plain", func(t *testing.T) { shortPathAgrees(newShortStack(t, false)) })
	t.Run("TLS, origins, hosts and limits", func(t *testing.T) {
		shortPathAgrees(newShortStack(t, true, withLimits(ratelimit.Set{}), func(c *httpapi.Config) {
			c.AllowedOrigins, c.AllowedHosts = []string{"https://app.example"}, []string{"keystone.test"}
		}))
	})
}

func shortPathAgrees(s *shortStack) {
	demo, user, raw := basicHeader(s.client), bearerHeader(s.user), s.user.AccessToken
	shop := s.makeClient(`{"client_id":"shop","name":"Shop","audiences":["https://shop.example"]}`)
	near := s.makeClient(`{"client_id":"near","name":"Near","allowed_ips":["127.0.0.0/8"]}`)
	far := s.makeClient(`{"client_id":"far","name":"Far","allowed_ips":["192.0.2.0/24"]}`)
	ruled := s.makeClient(`{"client_id":"ruled","name":"Ruled","audiences":["ruled"],"allowed_roles":["user"]}`)
	through := func(c api.Client) api.TokenResponse {
		return get[api.TokenResponse](s.stack, post("/auth/token", loginBody("alice", password)).with(c.ClientID, c.ClientSecret))
	}

	foreign, admitted, revoked := through(shop), through(ruled), through(s.client)
	get[api.Message](s.stack, post("/auth/logout", "").as(revoked.AccessToken))
	own, standard := "POST "+v1+"/auth/introspect", "POST /oauth2/introspect"
	for name, request := range map[string]string{
		"Basic":                       about(s.user, demo),
		"bearer":                      about(s.user, bearerHeader(s.service)),
		"an administrator":            about(foreign, bearerHeader(s.admin)),
		"a service token":             about(s.service, demo),
		"a token for others":          about(foreign, demo),
		"a revoked token":             about(revoked, demo),
		"an allowed address":          about(s.user, basicHeader(near)),
		"a hint":                      wire(own, "token="+raw+"&token_type_hint=access_token", demo, formHeader+"; charset=UTF-8"),
		"a hint first":                wire(own, "token_type_hint=access_token&token="+raw, demo, formHeader),
		"JSON":                        wire(own, `{"token": "`+raw+`"}`, demo, jsonHeader),
		"the usual headers":           about(s.user, demo, "user-agent: x/1", "Accept: */*", "Connection: Keep-Alive", "X-Forwarded-For: 192.0.2.1", "Cookie: a=b"),
		"an origin":                   about(s.user, demo, "Origin: https://app.example"),
		"JSON with a hint":            wire(own, `{"token_type_hint": "access_token", "token": "`+raw+`"}`, demo, jsonHeader),
		"Java's offer of HTTP/2":      about(s.user, demo, "Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAEAAEAA"),
		"verify for rules":            wire(verifying+"?audience=ruled", "", bearerHeader(admitted)),
		"a load test":                 about(s.user, demo, api.LoadTestHeader+": x"),
		"a request id":                about(s.user, demo, "x-request-id: abc-1"),
		"a harmful request id":        about(s.user, demo, "X-Request-ID: a b"),
		"a trace":                     about(s.user, demo, "traceparent: "+traceparent),
		"a trace and a request id":    about(s.user, demo, "traceparent: "+traceparent, "X-Request-ID: abc-1"),
		"a malformed trace":           about(s.user, demo, "traceparent: 00-1-2-01"),
		"verify a person":             wire(verifying, "", user),
		"verify a program":            wire(verifying, "", bearerHeader(s.service), "Content-Length: 0"),
		"verify an administrator":     wire(verifying, "", bearerHeader(s.admin), "Cookie: a=b"),
		"verify a foreign token":      wire(verifying, "", bearerHeader(foreign)),
		"verify scopes":               wire(verifying+"?scope=read:profile%20write:profile&scope=read%3Aprofile", "", user),
		"verify an audience":          wire(verifying+"?audience=https://shop.example", "", bearerHeader(foreign)),
		"verify as nginx asks":        wire(verifying+"?application=ruled&mode=check", "", user, "X-Forwarded-Host: ruled.example", "X-Forwarded-Uri: /a"),
		"verify as Caddy asks":        wire(verifying+"?application=demo&mode=forward", "", bearerHeader(s.service), "X-Forwarded-Host: shop.example"),
		"verify a client's own rules": wire(verifying, "", bearerHeader(admitted)),
	} {
		s.agree(name, request, true)
	}

	wrong := s.client
	wrong.ClientSecret += "x"
	for name, request := range map[string]string{
		"nobody":                   about(s.user),
		"a wrong secret":           about(s.user, basicHeader(wrong)),
		"another address":          about(s.user, basicHeader(far), "X-Forwarded-For: 192.0.2.1"),
		"a person":                 about(s.other, user),
		"a revoked caller":         about(s.user, bearerHeader(revoked)),
		"two callers":              about(s.user, demo, demo),
		"garbage":                  about(api.TokenResponse{AccessToken: "a.b.c"}, demo),
		"no token":                 wire(standard, "", demo, formHeader),
		"two tokens":               wire(standard, "token="+raw+"&token="+raw, demo, formHeader),
		"two hints":                wire(standard, "token_type_hint=access_token&token="+raw+"&token_type_hint=access_token", demo, formHeader),
		"another client in a form": wire(standard, "token="+raw+"&client_id=shop", demo, formHeader),
		"JSON at the standard":     wire(standard, `{"token":"`+raw+`"}`, demo, jsonHeader),
		"a form as JSON":           wire(own, "token="+raw, demo, jsonHeader),
		"no media type":            wire(own, "token="+raw, demo),
		"compressed":               about(s.user, demo, "Content-Encoding: gzip"),
		"signed":                   about(s.user, demo, "Accept: application/token-introspection+jwt"),
		"strict":                   about(s.user, demo, "Keystone-Consistency: strict"),
		"a WebSocket":              about(s.user, demo, "Connection: Upgrade", "Upgrade: websocket"),
		"the last request":         about(s.user, demo, "Connection: close"),
		"a blank in a name":        about(s.user, demo, "A b: c"),
		"two lengths":              about(s.user, demo, "Content-Length: 1"),
		"a malformed host":         strings.Replace(about(s.user, demo), "keystone.test", "keystone..test", 1),
		"HTTP/1.0":                 strings.Replace(about(s.user, demo), "HTTP/1.1", "HTTP/1.0", 1),
		"verify a client":          wire(verifying, "", demo),
		"verify a revoked token":   wire(verifying, "", bearerHeader(revoked)),
		"verify a missing scope":   wire(verifying+"?scope=read:profile&scope=admin:users", "", user),
		"verify by a header":       wire(verifying, "", user, "X-Required-Scope: admin:users"),
		"verify with own roles":    wire(verifying, "", user, "x-auth-roles: admin"),
		"verify with an own claim": wire(verifying, "", user, "X_Auth_Claim_Mail: a@example.org"),
		"verify another audience":  wire(verifying+"?audience=https://shop.example", "", user),
		"verify and explain":       wire(verifying+"?application=ruled&mode=explain", "", user),
		"verify two applications":  wire(verifying+"?application=ruled&application=shop", "", user),
		"verify an application":    wire(verifying+"?application=ruled", "", bearerHeader(s.service)),
		"verify with a body":       wire(verifying, "x", user),
		"verify as DPoP":           wire(verifying, "", "Authorization: DPoP "+raw),
	} {
		s.agree(name, request, false)
	}

	s.agree("another host", strings.Replace(about(s.user, demo), "keystone.test", "other.test", 1), len(s.server.AllowedHosts) == 0)
}

// TestShortPathOnAnOpenConnection: nothing that a connection was told once holds for its next request.
func TestShortPathOnAnOpenConnection(t *testing.T) {
	s := newShortStack(t, false, withLimits(ratelimit.Set{}))
	l, admin := s.open(), s.admin.AccessToken
	after := func(what, request string, change func(), status int, says string) {
		t.Helper()
		l.ask(request)
		before := s.general.Load()
		if a := l.ask(request); a.status != 200 || s.general.Load() != before || strings.Contains(a.body, `"active":false`) {
			t.Fatalf("before %s, the short path does not say yes: %d %s", what, a.status, a.body)
		}
		change()
		if a := l.ask(request); a.status != status || !strings.Contains(a.body, says) {
			t.Errorf("after %s: %d %s", what, a.status, a.body)
		}
	}
	do := func(c call) func() { return func() { get[map[string]any](s.stack, c) } }
	client := func(id string) api.Client { return s.makeClient(`{"client_id":"` + id + `","name":"x"}`) }
	demo := basicHeader(s.client)
	after("a new secret", about(s.user, basicHeader(client("a"))), do(post("/admin/clients/a/rotate-secret", `{"grace_seconds":0}`).as(admin)), 401, "invalid_client")
	after("disabling", about(s.user, basicHeader(client("b"))), do(patch("/admin/clients/b", `{"is_active":false}`).as(admin)), 401, "")
	after("disabling a bearer", about(s.user, bearerHeader(s.serviceToken(client("c")))), do(patch("/admin/clients/c", `{"is_active":false}`).as(admin)), 401, "")
	limited := about(s.user, basicHeader(client("d")))
	after("a limit", limited, func() {
		do(patch("/admin/clients/d", `{"rate_limit_per_minute":1}`).as(admin))()
		l.ask(limited)
	}, 429, "")
	after("a logout", about(s.other, demo), do(post("/auth/logout", "").as(s.other.AccessToken)), 200, `{"active":false}`)
	after("the lease", about(s.user, demo), func() { s.noLease.Store(true) }, 503, "")
	s.noLease.Store(false)
	after("a day", wire(verifying, "", bearerHeader(s.user)), func() { s.late.Store(int64(24 * time.Hour)) }, 401, "invalid_token")
	s.late.Store(0)

	s.server.Leave()
	if a := l.ask(about(s.admin, demo)); a.status != 200 || a.header.Get("Connection") != "close" {
		t.Errorf("a node that stops: %d %v", a.status, a.header)
	}
}

// TestShortPathKeepsTheOrder: requests of both paths are answered one by one, however they are cut into packets, and a body that looks
// like a request is none.
func TestShortPathKeepsTheOrder(t *testing.T) {
	s := newShortStack(t, false)
	demo := basicHeader(s.client)
	var all strings.Builder
	const requests = 12
	for i := range requests {
		id := fmt.Sprint("X-Request-ID: r", i)
		switch i % 4 {
		case 2:
			all.WriteString(wire("POST /nowhere", about(s.user, demo, "X-Request-ID: smuggled"), id))
		default:
			all.WriteString(about(s.user, demo, id))
		}
	}

	head := strings.Index(all.String(), "\r\n\r\n") + 4
	for _, size := range []int{all.Len(), 1000, head, head - 1, 7} {
		l := s.open()
		for rest := all.String(); rest != ""; rest = rest[min(size, len(rest)):] {
			_, err := io.WriteString(l, rest[:min(size, len(rest))])
			must(t, err)
		}

		for i := range requests {
			if a := l.next(); a.header.Get("X-Request-Id") != fmt.Sprint("r", i) || strings.Contains(a.body, `"active":true`) == (i%4 == 2) {
				t.Fatalf("in pieces of %d, answer %d is %d %v %s", size, i, a.status, a.header, a.body)
			}
		}
	}
}

// TestShortPathCutsOffSlowClients: a request that stops halfway has the ten seconds of any other, not the minutes of an idle connection.
func TestShortPathCutsOffSlowClients(t *testing.T) {
	s := newShortStack(t, false)
	l, request := s.open(), about(s.user, basicHeader(s.client))
	l.ask(request)
	l.ask(request)
	_, err := io.WriteString(l, request[:len(request)-1])
	must(t, err)
	must(t, l.SetReadDeadline(time.Now().Add(time.Minute)))

	if said, err := io.ReadAll(l.answers); errors.Is(err, os.ErrDeadlineExceeded) || bytes.Contains(said, []byte("200 OK")) {
		t.Errorf("%v after %q", err, said)
	}
}

func TestShortPathIsCounted(t *testing.T) {
	s := newShortStack(t, false)
	l := s.open()
	for range 5 {
		l.ask(about(s.user, basicHeader(s.client)))
	}

	metrics := l.ask(wire("GET /metrics", "")).body
	for _, want := range []string{
		`http_requests_total{endpoint="/oauth2/introspect",method="POST",status="200"} 5`,
		`http_request_duration_seconds_count{endpoint="/oauth2/introspect",method="POST"} 5`,
	} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}

	requests := func() int64 {
		must(t, s.server.OAuth.RecordUses(t.Context()))
		c, _ := s.view.Client("demo")
		return c.TotalRequests
	}

	before := requests()
	l.ask(about(s.user, basicHeader(s.client)))
	l.ask(wire(verifying, "", bearerHeader(s.service)))
	l.ask(wire(verifying, "", bearerHeader(s.service)))
	l.ask(about(api.TokenResponse{AccessToken: "a.b.c"}, basicHeader(s.client))) // is looked at by both paths

	if n := requests() - before; n != 4 {
		t.Errorf("4 requests of the client count as %d", n)
	}
}

// TestAllocationsFromSocketToSocket counts what the whole process allocates for one request. The least of many counts, because the race
// detector empties pools at random.
func TestAllocationsFromSocketToSocket(t *testing.T) {
	s := newShortStack(struct{ testing.TB }{t}, false) // not beside other tests
	demo := basicHeader(s.client)
	hundred := `{"tokens":["` + strings.Repeat(s.user.AccessToken+`","`, api.MaxIntrospectBatch-1) + s.user.AccessToken + `"]}`
	for name, c := range map[string]struct {
		request string
		most    float64
	}{
		"Basic":              {about(s.user, demo), 0},
		"bearer":             {about(s.user, bearerHeader(s.service)), 0},
		"verify":             {wire(verifying+"?scope=read:profile", "", bearerHeader(s.user)), 0},
		"a secret in a form": {wire("POST /oauth2/introspect", "token="+s.user.AccessToken+"&"+formCredentials(s.client), demo, formHeader), 0},
		"a batch of one":     {wire(batching, batchOf(s.user.AccessToken), demo, jsonHeader), 0},
		"the general path":   {about(s.user, demo, "Keystone-Unknown: 1"), 5},
		"a batch":            {wire("POST "+v1+"/auth/introspect-batch", hundred, demo, jsonHeader), 8},
	} {
		l, request, room := s.open(), []byte(c.request), make([]byte, 256<<10)
		want := l.ask(c.request)
		if want.status != 200 {
			t.Fatalf("%s: %d %s", name, want.status, want.body)
		}

		body := []byte(want.body)
		exchange := func() {
			_, err := l.Write(request)
			for have, n := 0, 0; err == nil && !bytes.HasSuffix(room[:have], body); have += n {
				n, err = l.Read(room[have:])
			}

			if err != nil {
				t.Fatal(err)
			}
		}

		least := testing.AllocsPerRun(1, exchange)
		for range 100 {
			least = min(least, testing.AllocsPerRun(1, exchange))
		}

		if t.Log(name, least); least > c.most+raceAllocations {
			t.Errorf("%s: %v allocations, and there may be %v", name, least, c.most)
		}
	}
}
