//go:build clusters

package sites_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestRepairedLinkShowsAfterRestart: the center's first answer clears the stored problem. The site does not wait for the end of a poll.
func TestRepairedLinkShowsAfterRestart(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	center := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: f.Nodes[0].Config().HTTP})
	var repaired, answered atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !repaired.Load():
			w.WriteHeader(http.StatusBadGateway)
		case answered.CompareAndSwap(false, true):
			testcluster.WholeRequests(center).ServeHTTP(w, r)
		default:
			<-t.Context().Done()
		}
	}))
	t.Cleanup(proxy.Close)
	must(s.admin().SetSiteLink(t.Context(), proxy.URL))(t)
	testwait.Until(t, "the site has not noticed that the link is down", func() bool { return s.status().LinkProblem != "" })

	s.Nodes[0].Stop()
	repaired.Store(true)
	s.Nodes[0].Start()
	s.WaitReady()
	testwait.Until(t, "the site still shows the old problem", func() bool { return s.status().LinkProblem == "" })
}
