//go:build clusters

package proxies_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestNodesBackUpTheSharedAddress(t *testing.T) {
	const sharedIP = "127.0.0.10"
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(_ *stage, c *node.Config) {
			c.SharedAddress = func() *api.SharedAddress { return &api.SharedAddress{Address: sharedIP} }
		})
		holder := s.Nodes[0]
		_, port, _ := net.SplitHostPort(holder.Running().HTTP())
		toHolder := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: holder.Running().HTTP()})
		toHolder.ModifyResponse = func(r *http.Response) error {
			r.Header.Set("Via", sharedIP)
			return nil
		}
		shared := httptest.NewUnstartedServer(testcluster.WholeRequests(toHolder))
		shared.Listener.Close()
		shared.Listener = must(net.Listen("tcp", net.JoinHostPort(sharedIP, port)))(t)
		shared.Start()
		defer shared.Close()
		file := s.generate(api.ProxyOptions{Clients: []string{"app"}})
		if !strings.Contains(file, sharedIP) {
			t.Fatalf("the file lacks the shared address:\n%s", file)
		}
		s.startProxy(file)
		v := s.visitor(t, visitorIP).signIn(s.app, "alice")

		s.sendBrokenUpload(t)
		if a := v.get(s.auth + "/login"); !slices.Contains(a.header.Values("Via"), sharedIP) {
			t.Errorf("a visitor's broken upload has taken the shared address out of use: %v", a.header)
		}

		holder.Stop()
		shared.Close()
		for range 6 {
			if a := v.get(s.app + "/page"); a.told == nil {
				t.Fatalf("without the shared address, a page fails: %v", a)
			}
		}
	})
}

func brokenUploads(t *testing.T, s *stage) {
	for range s.Nodes {
		s.sendBrokenUpload(t)
	}
	if a := s.visitor(t, visitorIP).get(s.auth + "/login"); a.status != http.StatusOK {
		t.Errorf("the next visitor gets %v", a)
	}
}

// sendBrokenUpload sends Keystone a body with an invalid chunk, and waits until the proxy has dealt with it.
func (s *stage) sendBrokenUpload(t *testing.T) {
	t.Helper()
	conn := must(tls.Dial("tcp", s.address, &tls.Config{RootCAs: s.ca.Pool, ServerName: "auth.example.com"}))(t)
	defer conn.Close()
	must(0, conn.SetDeadline(time.Now().Add(time.Minute)))(t)

	const request = "POST /oauth2/token HTTP/1.1\r\nHost: auth.example.com:%s\r\nTransfer-Encoding: chunked\r\n" +
		"Content-Type: application/x-www-form-urlencoded\r\nConnection: close\r\n\r\n1\r\na\r\nbroken\r\n"
	must(fmt.Fprintf(conn, request, s.port))(t)
	must(io.ReadAll(conn))(t)
}
