//go:build clusters

package proxies_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/certs"
)

// newOptions are the parts of a generated file that those of release 0.11.0 lack.
var newOptions = regexp.MustCompile(`&header_kib=\d+|(keepalive_idle_conns_per_host|maxIdleConnsPerHost:) \d+`)

// TestProxiesKeepTheirConnections allows one new connection for 100 checks, of which a tenth is refused.
func TestProxiesKeepTheirConnections(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(s *stage, c *node.Config) {
			c.TLS = certs.Config{
				CertFile: filepath.Join(s.certificates, "tls.crt"),
				KeyFile:  filepath.Join(s.certificates, "tls.key"),
			}
		})

		website := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		t.Cleanup(website.Close)
		s.application = website.Listener.Addr().String()

		nodeURL := "https://" + s.Leader().Running().HTTP()
		file := s.generate(api.ProxyOptions{Clients: []string{"app"}, Nodes: []string{nodeURL}, NodeCA: s.ca.File})

		// nginx's limit includes the handshake. With the race detector, a busy machine needs longer for 32 of them at once.
		file = strings.ReplaceAll(file, "proxy_connect_timeout 1s", "proxy_connect_timeout 30s")

		expectKept := func(t *testing.T, file string, visitors, checks int) {
			stage := *s
			stage.t = t // the proxy ends with the subtest
			stage.startProxy(file)

			visit := stage.crowd(t, visitors)
			visit(20 * visitors) // fills the proxy's pool
			before := stage.connectionsWithChecks(nodeURL)
			visit(checks)

			added := stage.connectionsWithChecks(nodeURL) - before
			if t.Logf("%d new connections for %d checks", added, checks); before == 0 || added > checks/100 {
				t.Errorf("the proxy does not keep its connections: it had opened %d before", before)
			}
		}

		t.Run("a new file", func(t *testing.T) { expectKept(t, file, 32, 3200) })
		t.Run("an existing file", func(t *testing.T) {
			visitors := map[string]int{"nginx": 32, "caddy": 2, "traefik": 2}[proxy] // these two keep only two connections
			expectKept(t, newOptions.ReplaceAllString(file, ""), visitors, 1600)
		})
	})
}

// crowd returns a function that sends so many requests to the website, from all visitors at once.
func (s *stage) crowd(t *testing.T, visitors int) func(requests int) {
	type kind struct {
		request *http.Request
		status  int
	}

	alice, stranger := s.visitor(t, visitorIP).signIn(s.app, "alice"), s.visitor(t, visitorIP)
	withToken := func(username string) *http.Request {
		return stranger.request("GET", s.app+"/", "", "Authorization", "Bearer "+s.token(t, username))
	}

	allowed := []kind{
		{alice.request("GET", s.app+"/", ""), http.StatusOK},
		{withToken("alice"), http.StatusOK},
		{stranger.request("GET", s.app+"/health", ""), http.StatusOK},
	}
	kinds := append(slices.Repeat(allowed, 9),
		kind{withToken("bob"), http.StatusForbidden},
		kind{stranger.request("GET", s.app+"/", ""), http.StatusUnauthorized},
		kind{stranger.request("GET", s.app+"/", "", "Sec-Fetch-Mode", "navigate"), http.StatusSeeOther},
	)

	transport := s.transport(visitorIP)
	transport.MaxIdleConnsPerHost = visitors
	return func(requests int) {
		var sent atomic.Int64
		var visiting sync.WaitGroup
		for range visitors {
			visiting.Go(func() {
				for n := int(sent.Add(1)); n <= requests && !t.Failed(); n = int(sent.Add(1)) {
					k := kinds[n%len(kinds)]
					if status, err := statusOf(transport, k.request.Clone(t.Context())); err != nil || status != k.status {
						t.Errorf("status %d, want %d: %v", status, k.status, err)
					}
				}
			})
		}
		visiting.Wait()
	}
}

func statusOf(transport *http.Transport, r *http.Request) (int, error) {
	answer, err := transport.RoundTrip(r)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()

	_, err = io.Copy(io.Discard, answer.Body)
	return answer.StatusCode, err
}

var checkConnections = regexp.MustCompile(`(?m)^keystone_token_check_connections_total (\d+)$`)

// connectionsWithChecks returns how many connections have brought a check to the node. Others say nothing about what a
// proxy keeps: Caddy 2.6 abandons a handshake if a kept connection serves the request first, which is common on a busy machine.
func (s *stage) connectionsWithChecks(nodeURL string) int {
	transport := &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: s.ca.Pool, ServerName: hostNames[0]},
		DisableKeepAlives: true,
	}
	answer := must((&http.Client{Transport: transport}).Get(nodeURL + "/metrics"))(s.t)
	defer answer.Body.Close()

	count := checkConnections.FindSubmatch(must(io.ReadAll(answer.Body))(s.t))
	if count == nil {
		s.t.Fatalf("the metrics have no count of connections: status %d", answer.StatusCode)
	}
	return must(strconv.Atoi(string(count[1])))(s.t)
}

// TestNginxWithInheritedBufferSizes puts common tuning lines into the http block.
func TestNginxWithInheritedBufferSizes(t *testing.T) {
	for _, tuning := range []string{
		"proxy_busy_buffers_size 64k;",
		"proxy_temp_file_write_size 64k;",
		"proxy_buffer_size 128k; proxy_buffers 4 256k; proxy_busy_buffers_size 256k;",
	} {
		t.Run(tuning, func(t *testing.T) {
			s := newStage(t, "nginx", func(*stage, *node.Config) {})
			patchApp(t, s.admin(), `{"claims":{"groups":{"from":"groups"},"teams":{"from":"groups"}}}`)
			s.startProxy(tuning + "\n" + s.generate(api.ProxyOptions{Clients: []string{"app"}}))

			if a := s.visitor(t, visitorIP).signIn(s.app, "alice").get(s.app); a.told == nil {
				t.Errorf("the website was not reached: %v", a)
			}
		})
	}
}

// TestLongHeaders gives a user 90 long group names, and then more than any header holds.
func TestLongHeaders(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(*stage, *node.Config) {})
		patchApp(t, s.admin(), `{"claims":{"groups":{"from":"groups"},"teams":{"from":"groups"},"units":{"from":"groups"}}}`)
		s.startProxy(s.generate(api.ProxyOptions{Clients: []string{"app"}}))
		alice := s.visitor(t, visitorIP).signIn(s.app, "alice")

		var groups []string
		headerWith := func(count int, suffix string) string {
			for len(groups) < count {
				groups = append(groups, fmt.Sprintf("Department %03d of %s", len(groups), suffix))
				must(s.admin().CreateGroup(t.Context(), api.GroupSpec{Name: api.To(groups[len(groups)-1])}))(t)
			}

			must(s.admin().UpdateUser(t.Context(), "alice", api.UpdateUserRequest{Groups: &groups}))(t)
			s.WaitAgreed()
			a := alice.get(s.app)
			if a.told == nil {
				t.Fatalf("with %d groups: %v", count, a)
			}
			return a.told["HTTP_X_AUTH_CLAIM_GROUPS"]
		}

		namedByDoctor := func() []string {
			for _, finding := range must(s.admin().Doctor(t.Context()))(t).Findings {
				if finding.Code == "proxy_header_truncated" {
					return finding.Subjects
				}
			}
			return nil
		}

		if header := headerWith(90, "Research and Development"); header != strings.Join(groups, ",") || namedByDoctor() != nil {
			t.Errorf("90 groups arrive as %s, and the doctor names %q", header, namedByDoctor())
		}

		header := headerWith(150, strings.Repeat("ü", 40))
		if len(header) < 15<<10 || len(header) > 16<<10 || !strings.HasSuffix(header, ",(truncated)") {
			t.Errorf("the header has %d bytes, and ends with %s", len(header), header[max(0, len(header)-40):])
		}
		if named := namedByDoctor(); !slices.Equal(named, []string{"app"}) {
			t.Errorf("the doctor names %q", named)
		}
	})
}
