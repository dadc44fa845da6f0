//go:build system && unix

package ldap_test

import (
	"crypto/tls"
	"net/http"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testldap"
)

func TestIdleConnectionsLeaveRoomAtTheNode(t *testing.T) {
	t.Parallel()
	const most = 32
	n := testcluster.StartWith(t, 1, func(c *node.Config) {
		testcluster.WithProtocols(c)
		c.Connections.Most = most
	}).Leader()

	app, server := testldap.NewApp(t, n.Operator(), "nas", api.ClientOptions{}), testldap.Of(n)
	for range 2 * most {
		// No retry: a node that refuses here would recover when the earlier connections time out.
		conn, err := (&tls.Dialer{Config: server.TLS}).DialContext(t.Context(), "tcp", server.Address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
	}

	server.Bound(t, app.Service(), app.Secret)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Config().HTTP+"/login", nil)
	if err != nil {
		t.Fatal(err)
	}

	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		t.Fatalf("a new HTTP connection: %v", err)
	}

	_ = response.Body.Close()
}
