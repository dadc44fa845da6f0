//go:build system

package services_test

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const ordersAudience = "https://orders.example"

// ordersService is a cluster with the client of a service that introspects.
type ordersService struct {
	cluster *testcluster.Cluster
	config  client.IntrospectorConfig
}

func (s *ordersService) client(t *testing.T, r api.CreateClientRequest) api.Client {
	t.Helper()
	r.Name = r.ClientID
	made, err := s.cluster.Leader().Operator().CreateClient(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	s.cluster.WaitAgreed()
	return made
}

// token returns one of a new client, and that client.
func (s *ordersService) token(t *testing.T, name, audience string, scopes ...string) (string, *client.Client) {
	t.Helper()
	made := s.client(t, api.CreateClientRequest{ClientID: name, Audiences: []string{audience}, Scopes: scopes})
	caller := s.cluster.Leader().Client().WithCredentials(name, made.ClientSecret)
	issued, err := caller.ServiceToken(t.Context(), api.ServiceTokenRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return issued.AccessToken, caller
}

func (s *ordersService) introspector(t *testing.T, change func(*client.IntrospectorConfig)) *client.Introspector {
	t.Helper()
	config := s.config
	change(&config)
	i, err := client.NewIntrospector(config)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(i.Close)
	return i
}

func (s *ordersService) proxy() http.Handler {
	return httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.cluster.Leader().Config().HTTP})
}

// callGuarded sends a request through the middleware, to a handler that names its caller.
func callGuarded(i *client.Introspector, authorization string, scopes ...string) *httptest.ResponseRecorder {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Authorization", authorization)
	i.Require(scopes...)(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "called by ", client.Caller(r.Context()).Subject)
	})).ServeHTTP(w, r)
	return w
}

func TestIntrospector(t *testing.T) {
	t.Parallel()
	s := &ordersService{cluster: testcluster.StartWith(t, 3, func(c *node.Config) { c.NoLimits = false })}
	orders := s.client(t, api.CreateClientRequest{
		ClientID:  "orders",
		Audiences: []string{ordersAudience, "https://stock.example"},
	})

	s.config = client.IntrospectorConfig{
		ClientID:     "orders",
		ClientSecret: orders.ClientSecret,
		Audience:     ordersAudience,
		Timeout:      3 * time.Minute,
	}
	for _, n := range s.cluster.Nodes {
		s.config.URLs = append(s.config.URLs, "http://"+n.Config().HTTP)
	}

	t.Run("middleware", s.testMiddleware)
	t.Run("batches", s.testBatches)
	t.Run("no answer", s.testNoAnswer)
	t.Run("private authority", s.testPrivateAuthority)
	t.Run("stopped nodes", s.testStoppedNodes)
}

func (s *ordersService) testMiddleware(t *testing.T) {
	if _, err := s.cluster.Leader().Operator().CreateScope(t.Context(), api.CreateScopeRequest{Name: "admin:orders"}); err != nil {
		t.Fatal(err)
	}

	good, caller := s.token(t, "shop", ordersAudience, "admin:orders")
	foreign, _ := s.token(t, "depot", "https://stock.example")
	i := s.introspector(t, func(*client.IntrospectorConfig) {})
	if said, err := i.Introspect(t.Context(), foreign); err != nil || !said.Active {
		t.Fatalf("the token for another service must be active, or its refusal shows nothing: %+v, %v", said, err)
	}

	const invalid = `Bearer error="invalid_token"`
	for name, c := range map[string]struct {
		authorization, scope string
		status               int
		challenge            string
	}{
		"good":            {"bearer " + good, "admin:orders", 200, ""},
		"implied scope":   {"Bearer " + good, "read:orders", 200, ""},
		"missing scope":   {"Bearer " + good, "read:orders read:stock", 403, `Bearer error="insufficient_scope", scope="read:orders read:stock"`},
		"no token":        {"", "", 401, "Bearer"},
		"another scheme":  {"Basic " + good, "", 401, "Bearer"},
		"garbage":         {"Bearer \xff\"", "", 401, invalid},
		"another service": {"Bearer " + foreign, "", 401, invalid},
	} {
		w := callGuarded(i, c.authorization, c.scope)
		if w.Code != c.status || w.Header().Get("WWW-Authenticate") != c.challenge || (w.Body.String() == "called by shop") != (c.status == 200) {
			t.Errorf("%s: %d %v %s", name, w.Code, w.Header(), w.Body)
		}
	}

	wrong := s.introspector(t, func(c *client.IntrospectorConfig) { c.ClientSecret = "wrong" })
	if _, err := wrong.Introspect(t.Context(), good); client.CodeOf(err) != "invalid_client" || errors.Is(err, client.ErrUnavailable) {
		t.Errorf("with a wrong secret: %v", err)
	}
	if w := callGuarded(wrong, "Bearer "+good); w.Code != 500 {
		t.Errorf("with a wrong secret: %d", w.Code)
	}
	if err := caller.Revoke(t.Context(), good); err != nil {
		t.Fatal(err)
	}
	if w := callGuarded(i, "Bearer "+good); w.Code != 401 {
		t.Errorf("a revoked token: %d", w.Code)
	}
}

// testBatches holds the first requests back until all callers wait. The long tokens would not fit into one request by the hundred.
func (s *ordersService) testBatches(t *testing.T) {
	one, _ := s.token(t, "one", ordersAudience)
	two, _ := s.token(t, "two", ordersAudience)
	long := strings.Repeat("x", 8192)
	var requests atomic.Int64
	release, proxy := make(chan struct{}), s.proxy()
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		<-release
		requests.Add(1)
		proxy.ServeHTTP(w, r)
	}))
	defer front.Close()

	i := s.introspector(t, func(c *client.IntrospectorConfig) { c.URLs = []string{front.URL} })
	var started, answered sync.WaitGroup
	ask := func(token, subject string) {
		started.Add(1)
		answered.Go(func() {
			started.Done()
			if said, err := i.Introspect(t.Context(), token); err != nil || said.Subject != subject || said.Active != (subject != "") {
				t.Errorf("the token of %q: %+v, %v", subject, said, err)
			}
		})
	}
	for range 200 {
		ask(long, "")
	}

	for range 200 {
		ask(one, "one")
		ask(two, "two")
	}

	ask(strings.Repeat(long, 100), "")
	started.Wait()
	close(release)
	answered.Wait()

	if n := requests.Load(); n > 60 {
		t.Errorf("600 tokens took %d requests", n)
	}
}

func (s *ordersService) testNoAnswer(t *testing.T) {
	good, _ := s.token(t, "patient", ordersAudience)
	for name, broken := range map[string]http.HandlerFunc{
		"503":        func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) },
		"404":        http.NotFound,
		"a page":     func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") },
		"no results": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"active":true}`) },
		"silence":    func(_ http.ResponseWriter, r *http.Request) { io.Copy(io.Discard, r.Body); <-r.Context().Done() },
	} {
		front := httptest.NewServer(broken)
		t.Cleanup(front.Close)
		alone := s.introspector(t, func(c *client.IntrospectorConfig) { c.URLs, c.Timeout = []string{front.URL}, 100*time.Millisecond })
		if w := callGuarded(alone, "Bearer "+good); w.Code != 503 || w.Header().Get("Retry-After") == "" {
			t.Errorf("%s alone: %d %v", name, w.Code, w.Header())
		}

		first := s.introspector(t, func(c *client.IntrospectorConfig) { c.URLs, c.Timeout = []string{front.URL, c.URLs[0]}, 3*time.Second })
		testwait.Poll(t, "the node behind "+name+" answers", func() error {
			said, err := first.Introspect(t.Context(), good)
			if err == nil && !said.Active {
				t.Errorf("%s made a good token inactive", name)
			}
			return err
		})
	}

	limited := s.client(t, api.CreateClientRequest{
		ClientID:         "limited",
		Audiences:        []string{ordersAudience},
		RateLimitPerHour: 1,
	})

	i := s.introspector(t, func(c *client.IntrospectorConfig) { c.ClientID, c.ClientSecret = "limited", limited.ClientSecret })
	if first, second := callGuarded(i, "Bearer "+good), callGuarded(i, "Bearer "+good); first.Code != 200 || second.Code != 503 || second.Header().Get("Retry-After") == "1" {
		t.Errorf("over the rate limit: %d, then %d %v", first.Code, second.Code, second.Header())
	}
}

func (s *ordersService) testPrivateAuthority(t *testing.T) {
	good, _ := s.token(t, "private", ordersAudience)
	front := httptest.NewTLSServer(s.proxy())
	defer front.Close()

	roots := x509.NewCertPool()
	roots.AddCert(front.Certificate())
	trusting := s.introspector(t, func(c *client.IntrospectorConfig) { c.URLs, c.Roots = []string{front.URL}, roots })
	if said, err := trusting.Introspect(t.Context(), good); err != nil || !said.Active {
		t.Errorf("with the authority: %+v, %v", said, err)
	}

	wary := s.introspector(t, func(c *client.IntrospectorConfig) { c.URLs, c.Timeout = []string{front.URL}, time.Second })
	testwait.Poll(t, "the error names the certificate", func() error {
		_, err := wary.Introspect(t.Context(), good)
		if !errors.Is(err, client.ErrUnavailable) {
			t.Fatalf("without the authority: %v", err)
		}
		if errors.As(err, new(x509.UnknownAuthorityError)) {
			return nil
		}
		return err
	})
}

func (s *ordersService) testStoppedNodes(t *testing.T) {
	good, _ := s.token(t, "steady", ordersAudience)
	leader := s.cluster.Leader()
	i := s.introspector(t, func(c *client.IntrospectorConfig) {
		c.URLs = append([]string{"http://" + leader.Config().HTTP}, c.URLs...)
	})

	var callers sync.WaitGroup
	var stopped atomic.Bool
	for range 4 {
		callers.Go(func() {
			for last := false; !last; {
				last = stopped.Load()
				if said, err := i.Introspect(t.Context(), good); err != nil || !said.Active {
					t.Errorf("while the leader stops: %+v, %v", said, err)
					return
				}
			}
		})
	}

	leader.Stop()
	stopped.Store(true)
	callers.Wait()

	for _, n := range s.cluster.Nodes {
		n.Stop()
	}

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()

	if said, err := i.Introspect(ctx, good); !errors.Is(err, client.ErrUnavailable) || said.Active {
		t.Errorf("without any node: %+v, %v", said, err)
	}
}
