package proxies_test

import (
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
)

func TestNodesBackUpTheSharedAddress(t *testing.T) {
	const sharedIP = "127.0.0.10"
	forEachProxy(t, func(t *testing.T, proxy string) {
		s := newStage(t, proxy, func(_ *stage, c *node.Config) {
			c.SharedAddress = func() *api.SharedAddress { return &api.SharedAddress{Address: sharedIP} }
		})
		holder := s.Nodes[0]
		_, port, _ := net.SplitHostPort(holder.Running().HTTP())
		shared := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: holder.Running().HTTP()}))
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

		holder.Stop()
		shared.Close()
		for range 6 {
			if a := v.get(s.app + "/page"); a.told == nil {
				t.Fatalf("without the shared address, a page fails: %v", a)
			}
		}
	})
}
