//go:build clusters

package otlp

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/tracing"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testnode"
)

const (
	traceID  = "4bf92f3577b34da6a3ce929d0e0e4736"
	parentID = "00f067aa0ba902b7"
	sampled  = "00-" + traceID + "-" + parentID + "-01"
)

// post sends a form with a request ID, and with pairs of further headers. It returns the whole response.
func post(t testing.TB, url, id, form string, headers ...string) string {
	r := must(http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(form)))(t)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("X-Request-ID", id)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}

	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Error(err)
		return ""
	}
	defer response.Body.Close()

	body, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", response.Header, string(body))
}

// checker returns the credentials of a new service, and a token for it to check.
func checker(t testing.TB, n *testnode.Node) (basic, token string) {
	n.CreateUser("grace")
	user := must(n.Client().Login(t.Context(), api.TokenRequest{Username: "grace", Password: testnode.Password}))(t)
	service := must(n.Operator().CreateClient(t.Context(), api.CreateClientRequest{ClientID: "orders", Name: "Orders"}))(t)
	return "Basic " + base64.StdEncoding.EncodeToString([]byte("orders:"+service.ClientSecret)), user.AccessToken
}

func tracedNode(t testing.TB, tracer *tracing.Tracer) *testnode.Node {
	return testnode.NewWith(t, testnode.Options{Node: func(c *node.Config) { c.Tracer = tracer }})
}

func TestWhatASpanTells(t *testing.T) {
	c := newCollector(t)
	n := tracedNode(t, start(t, new(lines), endpoint, c.URL))
	basic, token := checker(t, n)

	post(t, n.URL()+"/oauth2/introspect", "unsampled", "token="+token, "Authorization", basic,
		"Traceparent", strings.TrimSuffix(sampled, "1")+"0")
	post(t, n.URL()+"/oauth2/token?private=1", "stranger", "grant_type=password&username=grace&password=private&client_id=private")
	post(t, n.URL()+"/private", "lost", "")

	for id, header := range map[string]string{"short": "Accept", "general": "Keystone-Unknown"} {
		answer := post(t, n.URL()+"/oauth2/introspect", id, "token="+token, "Authorization", basic, header, "*/*",
			"Traceparent", sampled, "Tracestate", "a=private", "Baggage", "b=private")
		if !strings.HasPrefix(answer, "200") || strings.Contains(answer, traceID) {
			t.Errorf("%s: %s", id, answer)
		}

		got, want := c.await(id), map[string]string{
			"http.request.method":       "POST",
			"http.route":                "/oauth2/introspect",
			"http.response.status_code": "200",
			"keystone.request_id":       id,
			"keystone.client_id":        "orders",
		}
		isChild := hex.EncodeToString(got.TraceId) == traceID && hex.EncodeToString(got.ParentSpanId) == parentID
		isNamed := got.Name == "POST /oauth2/introspect" && got.Kind == tracepb.Span_SPAN_KIND_SERVER
		if !isChild || !isNamed || !maps.Equal(got.attributes, want) || len(got.phases) > 0 {
			t.Errorf("%s: %v with %v", id, got.Span, got.phases)
		}
	}

	if got := c.await("stranger"); got.attributes["keystone.error_code"] == "" || len(got.ParentSpanId) > 0 {
		t.Errorf("a refused sign-in: %v", got.Span)
	}

	c.await("lost")
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, text := range []string{"private", "grace", "127.0.0.1", "unsampled", token} {
		if bytes.Contains(c.raw, []byte(text)) {
			t.Errorf("the collector has got %q", text)
		}
	}
}

func TestSlowHashQueue(t *testing.T) {
	c, log := newCollector(t), new(lines)
	n := testnode.NewWith(t, testnode.Options{Node: func(config *node.Config) {
		config.Tracer = start(t, log, endpoint, c.URL)
		config.Logger = log.logger()
		config.Hasher.Workers = 1
		config.Hasher.Params = secret.Params{MemoryKiB: 16 << 10, Passes: 3, Lanes: 1}
	}})
	n.CreateUser("grace")

	const crowd = 8
	var signingIn sync.WaitGroup
	for i := range crowd {
		signingIn.Go(func() {
			post(t, n.URL()+"/oauth2/token", fmt.Sprint("crowd-", i), "grant_type=password&username=grace&password="+testnode.Password)
		})
	}
	signingIn.Wait()

	var last request // of those that were not refused as too many
	for i := range crowd {
		got := c.await(fmt.Sprint("crowd-", i))
		if got.phases["hash"] > 0 && got.phases["hash_wait"] >= last.phases["hash_wait"] {
			last = got
		}
	}
	if p := last.phases; p["hash"] == 0 || p["hash_wait"] < p["hash"]/2 {
		t.Fatalf("the last in the queue has %v", p)
	}

	for line := range strings.Lines(log.String()) {
		isSlow := last.EndTimeUnixNano-last.StartTimeUnixNano >= uint64(engine.SlowCheck)
		if strings.Contains(line, last.attributes["keystone.request_id"]) && strings.Contains(line, "phases.hash_wait=") != isSlow {
			t.Errorf("its log line is %s", line)
		}
	}
}

func TestSlowProvider(t *testing.T) {
	const delay = engine.SlowCheck
	provider := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Traceparent") != "" {
			t.Error("the provider is told of the trace")
		}

		w.(http.Flusher).Flush() // only the body is slow
		<-time.After(delay)
		fmt.Fprint(w, "{}")
	}))
	defer provider.Close()

	c, log := newCollector(t), new(lines)
	n := testnode.NewWith(t, testnode.Options{Node: func(config *node.Config) {
		config.Tracer = start(t, log, endpoint, c.URL)
		config.Logger = log.logger()
		config.Settings.URL = "https://keystone.test"
		config.Outbound.Unguarded = true
		config.Outbound.Roots = provider.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	}})

	must(n.Operator().CreateProvider(t.Context(), api.ProviderRequest{
		Kind:             "oidc",
		Issuer:           provider.URL,
		ProviderSettings: api.ProviderSettings{Name: api.To("acme"), Title: api.To("Acme"), ClientID: api.To("a"), ClientSecret: api.To("b")},
	}))(t)
	must(n.Operator().TestProvider(t.Context(), "acme"))(t)

	got := c.await("/api/v1/admin/providers/{id}/test")
	if got.phases["provider"] < delay || !strings.Contains(log.String(), "phases.provider=") {
		t.Errorf("the phases are %v, and the log has %s", got.phases, log)
	}
}

// pausingConn stands still before each write while its destination is the paused node.
type pausingConn struct {
	net.Conn
	address string
	paused  *atomic.Value
}

const pause = 600 * time.Millisecond

func (c pausingConn) Write(p []byte) (int, error) {
	if c.paused.Load() == c.address {
		<-time.After(pause)
	}
	return c.Conn.Write(p)
}

func TestPausedNodes(t *testing.T) {
	c, paused := newCollector(t), new(atomic.Value)
	tracer := start(t, new(lines), endpoint, c.URL)
	cluster := testcluster.StartWith(t, 3, func(config *node.Config) {
		testcluster.WithSteadyLeader(config)
		config.Tracer = tracer
		config.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err != nil {
				return nil, err
			}
			return pausingConn{conn, address, paused}, nil
		}
	})

	leader, follower := cluster.Leader(), cluster.Followers()[0]
	at := func(n *testcluster.Node, path string) string { return "http://" + n.Running().HTTP() + path }
	cluster.CreateUser("grace")
	token := must(follower.Client().Login(t.Context(), api.TokenRequest{Username: "grace", Password: testcluster.Password}))(t).AccessToken

	paused.Store(leader.Config().Bind)
	post(t, at(follower, "/oauth2/introspect"), "lease", "token="+token, "Authorization", "Bearer "+token, "Keystone-Consistency", "strict")
	post(t, at(follower, "/oauth2/token"), "commit", "grant_type=password&username=grace&password="+testcluster.Password)

	paused.Store(follower.Config().Bind)
	post(t, at(leader, "/oauth2/revoke"), "fence", "token="+token, "Authorization", "Bearer "+token)
	paused.Store("")

	for _, name := range []string{"lease", "commit", "fence"} {
		if got := c.await(name); got.phases[name] < pause/3 {
			t.Errorf("the request that waits for the %s has %v: %v", name, got.phases, got.attributes)
		}
	}

	found := must(leader.Operator().TokenRefusals(t.Context(), api.RefusalQuery{RequestID: "lease"}))(t)
	if len(found.Checks) != 1 || found.Checks[0].Phases.LeaseMs < float64(pause.Milliseconds()) {
		t.Errorf("the record has %+v", found.Checks)
	}
}
