//go:build clusters

package proxies_test

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/certs"
	"github.com/keystone-auth/keystone/internal/protocol/proxyconfig"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestGeneratedConfiguration(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(_ *stage, c *node.Config) { c.NoLimits = false })
		s.createWebsite("flows", s.app+"/flows")
		s.startProxy(s.generate(api.ProxyOptions{
			Clients:   []string{"app", "flows"},
			OwnTokens: []string{"flows"},
			Behind:    []string{tunnelIP},
		}))

		for _, c := range []struct {
			name string
			run  func(*testing.T, *stage)
		}{
			{"the website learns who signed in", identityArrives},
			{"the website learns the organization", organizationArrives},
			{"a visitor cannot supply an identity header", identityCannotBeForged},
			{"a visitor cannot remove one or open a tunnel", hopByHopHeaders},
			{"a visitor cannot choose the address", addressCannotBeForged},
			{"one application at two paths", twoPaths},
			{"open paths", openPaths},
			{"a header cannot change an open path", pathHeaders},
			{"the application's own headers arrive", ownHeadersArrive},
			{"a website with its own tokens", ownTokens},
			{"a visitor cannot choose the host", hostCannotBeSwapped},
			{"preflights and a second host", secondHost},
			{"a second host in Chromium", secondHostInChromium},
			{"a shared computer forgets a website", sharedComputerForgets},
			{"browsers get pages", browsersGetPages},
			{"large bodies", largeBodies},
			{"broken uploads remove no node", brokenUploads},
			{"rate limits keep their status", rateLimit},
			{"streams and polls stay open", longRequests},
			{"a claim is removed later", claimRemoved},
			{"a node is down", nodeDown},
		} {
			t.Run(c.name, func(t *testing.T) { c.run(t, s) })
		}
	})
}

// TestSharedHost has what the first configuration has not: Keystone under a path beside a website, TLS to the nodes, and a second file.
func TestSharedHost(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(s *stage, c *node.Config) {
			s.auth = s.app + "/auth"
			c.TLS = certs.Config{
				CertFile: filepath.Join(s.certificates, "tls.crt"),
				KeyFile:  filepath.Join(s.certificates, "tls.key"),
			}
		})

		other := "https://auth.example.com:" + s.port
		s.createWebsite("team/blog", other+"/blog")
		verify := testcluster.FreeAddress(t)
		s.startProxy(
			s.generate(api.ProxyOptions{Clients: []string{"app"}, NodeCA: s.ca.File, VerifyAddress: verify}),
			s.generate(api.ProxyOptions{
				Clients:       []string{"team/blog"},
				NodeCA:        s.ca.File,
				VerifyAddress: verify,
				WebsitesOnly:  true,
			}),
		)

		identityArrives(t, s)
		secondHost(t, s)
		v := s.visitor(t, visitorIP).signIn(other+"/blog/news", "alice")
		v.Shows(`"HTTP_X_AUTH_CLIENT_ID": "team/blog"`)

		if a := v.get(s.auth + "/metrics"); strings.Contains(a.body, "keystone_") {
			t.Errorf("the metrics are public: %v", a)
		}

		for address, want := range map[string]int{
			s.app + "/.well-known/oauth-authorization-server/auth": http.StatusOK,
			s.app + "/authors": http.StatusUnauthorized,
			other + "/blogs":   http.StatusNotFound,
		} {
			if a := s.visitor(t, visitorIP).get(address); a.status != want {
				t.Errorf("%s: %v, want %d", address, a, want)
			}
		}
	})
}

func TestBehindATunnelThatEndsTLS(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(s *stage, _ *node.Config) { s.endsTLS = true })
		s.startProxy(s.generate(api.ProxyOptions{
			Clients:  []string{"app"},
			Behind:   []string{tunnelIP},
			HTTPPort: must(strconv.Atoi(s.port))(t),
		}))

		identityArrives(t, s)
		secondHost(t, s)

		if a := s.visitor(t, tunnelIP).get(s.app + "/api/"); a.told["HTTP_X_FORWARDED_PROTO"] != "https" {
			t.Errorf("the website does not learn that the visitor uses TLS: %v", a)
		}
	})
}

// TestSamplesOfEarlierRelease: people have copied these files, so Keystone itself must keep them safe.
func TestSamplesOfEarlierRelease(t *testing.T) {
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(*stage, *node.Config) {})
		verify := testcluster.FreeAddress(t)
		pairs := []string{
			"127.0.0.1:3001", s.application, "127.0.0.1:8001", verify, "listen 443", "listen " + s.address, "/etc/nginx/tls", s.certificates,
		}
		for i, n := range s.Nodes {
			pairs = append(pairs, "10.0.0."+strconv.Itoa(7+i)+":8000", n.Running().HTTP())
		}

		text := strings.NewReplacer(pairs...).Replace(string(must(os.ReadFile("testdata/0.3.0/" + proxyconfig.FileNames[proxy]))(t)))
		certificate, key := filepath.Join(s.certificates, "tls.crt"), filepath.Join(s.certificates, "tls.key")
		switch proxy {
		case "caddy":
			text = regexp.MustCompile(`(?m)^(\w+\.example\.com) \{$`).ReplaceAllString(text, "$1:"+s.port+" {\ntls "+certificate+" "+key)
		case "traefik":
			text += "tls: {certificates: [{certFile: " + certificate + ", keyFile: " + key + "}]}\n# --entryPoints.web.address=" + s.address + "\n"
		}

		s.startProxy(text)
		identityCannotBeForged(t, s)
		twoPaths(t, s)

		// These files do not promise to overwrite the headers that name the path.
		if a := s.visitor(t, visitorIP).get(s.app+"/private", "X-Forwarded-Uri", "/api/"); a.told != nil {
			t.Errorf("a visitor who names an open path gets %v", a)
		}
	})
}
