//go:build system

package tokens_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testproxy"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const visitorsAtOnce = 32

var proxyTitles = map[string]string{"nginx": "nginx", "caddy": "Caddy", "traefik": "Traefik"}

// BenchmarkRealProxies measures what a node spends on a visitor's cookie behind each proxy, with the generated file.
func BenchmarkRealProxies(b *testing.B) {
	people := *crowd / 5
	c := startCompany(testbench.Start(b, 1, behindProxy))
	c.addWebsite(b)
	tokens := c.signTokens(b, people)

	for _, proxy := range testproxy.Names {
		b.Run(proxy, func(b *testing.B) {
			visits := c.visitsThrough(b, proxy, c.FillCookies(people, website)) // an older cookie would cause a write
			row := costRow(0, "proxy-"+proxy, "a cookie's check through "+proxyTitles[proxy], plainCheck)
			row.AtLeast = true // it has no target
			testbench.CompareCosts(b, row, visits, c.warmChecks(b, tokens))
		})
	}
}

// BenchmarkRealProxiesBesideEarlierRelease gives each release the file that it generates.
func BenchmarkRealProxiesBesideEarlierRelease(b *testing.B) {
	earlier := release.Named("0.11.0") // the targets are gains over this release
	people := *crowd / 100
	ours := startCompany(testbench.Start(b, 1, behindProxy))
	theirs := startCompany(testbench.StartProgram(b, earlier.Program(b), 1, behindProxy))
	for _, c := range []*company{ours, theirs} {
		c.addWebsite(b)
		c.FillSome(people, 0, website)
	}

	targets := map[string]float64{"nginx": 0.1, "caddy": 0.2, "traefik": 0.2}
	for _, proxy := range testproxy.Names {
		b.Run(proxy, func(b *testing.B) {
			request := "a cookie's check through " + proxyTitles[proxy]
			testbench.CompareCosts(b, costRow(targets[proxy], "proxy-"+proxy+"-release", request, "release "+earlier.Version),
				ours.visitsThrough(b, proxy, ours.FillCookies(people, website)),
				theirs.visitsThrough(b, proxy, theirs.FillCookies(people, website)))
		})
	}
}

// visitsThrough starts a proxy and a website, and returns visitors who have each been there once.
func (c *company) visitsThrough(b *testing.B, proxy string, cookies []string) testbench.Load {
	address := c.startProxy(b, proxy)

	var senders []testbench.Sender
	for range visitorsAtOnce {
		conn := &fasthttp.HostClient{Addr: address}
		b.Cleanup(conn.CloseIdleConnections)

		request, answer := new(fasthttp.Request), new(fasthttp.Response)
		request.SetRequestURI("http://" + websiteHost + "/pages/welcome")
		for _, h := range browserHeaders {
			request.Header.Set(h[0], h[1])
		}

		senders = append(senders, func(person int) error {
			request.Header.DelAllCookies()
			request.Header.Set(fasthttp.HeaderCookie, cookies[person])
			err := conn.Do(request, answer)
			if err == nil && len(answer.Header.Peek("X-Visitor")) == 0 {
				return fmt.Errorf("status %d: %s", answer.StatusCode(), answer.Body())
			}
			return err
		})
	}

	testwait.Poll(b, proxy+" does not serve the website", func() error { return senders[0](0) })
	return warmUp(b, testbench.Load{Cluster: c.Cluster, Crowd: testbench.NewCrowd(len(cookies), senders)}, len(cookies))
}

// startProxy returns the proxy's address. It reaches the node over TLS, but visitors use none, to spare the processors.
func (c *company) startProxy(b *testing.B, proxy string) (address string) {
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Visitor", r.Header.Get("X-Auth-Subject"))
	}))
	b.Cleanup(upstream.Close)

	address = testport.Free(b)
	_, portText, _ := net.SplitHostPort(address)
	port, err := strconv.Atoi(portText)
	testbench.Check(b, err)

	file, err := c.Nodes[0].Operator.ProxyConfig(b.Context(), api.ProxyOptions{
		Proxy:         proxy,
		Clients:       []string{website},
		WebsitesOnly:  true,
		Nodes:         c.shop.Nodes,
		NodeCA:        c.Certificate.File,
		Upstreams:     []string{upstream.URL},
		Bind:          "127.0.0.1",
		HTTPPort:      port,
		VerifyAddress: testport.Free(b),
	})
	testbench.Check(b, err)

	b.Cleanup(testprocess.Start(b, testproxy.Command(b, proxy, file.Text)).Kill)
	return address
}
