//go:build clusters

package benchcmd

import (
	"maps"
	"net/http/httptest"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/authority"
	"github.com/keystone-auth/keystone/internal/test/testport"
)

func TestBenchAvoidsUnreachablePublishedPorts(t *testing.T) {
	reachable := httptest.NewServer(nil)
	defer reachable.Close()

	closed := testport.Free(t)
	members := []api.Node{
		{Address: "node-1:7400", HTTP: reachable.Listener.Addr().String()},
		{Address: "node-2:7400", HTTP: closed, LDAPURLs: []string{"ldaps://localhost:10636"}},
		{Address: "node-3:7400", HTTP: "https://" + closed, LDAPURLs: []string{"ldap://localhost:1389"}},
		{Address: "node-4:7400"},
	}

	own := node.Config{HTTP: ":8000"}
	own.Protocols.LDAPS = ":636"
	if got := findInsideAddresses(t.Context(), own, members); len(got) > 0 {
		t.Errorf("without published ports: %v", got)
	}

	own.Published = authority.PublishedPorts{"8000": "127.0.0.1:8001"}
	want := map[string]bench.InsideAddresses{
		"http://" + closed:  {HTTP: "node-2:8000", LDAP: "node-2:636"},
		"https://" + closed: {HTTP: "node-3:8000", LDAP: "node-3:1389"},
	}
	if got := findInsideAddresses(t.Context(), own, members); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
