package client_test

import (
	"crypto/x509"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

func TestManyCallersShareFewConnections(t *testing.T) {
	var connections atomic.Int64
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var asked struct{ Tokens []string }
		json.NewDecoder(r.Body).Decode(&asked)
		json.NewEncoder(w).Encode(map[string]any{"results": make([]api.Introspection, len(asked.Tokens))})
	}))
	node.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}

	node.StartTLS()
	defer node.Close()

	roots := x509.NewCertPool()
	roots.AddCert(node.Certificate())
	tokens, err := client.NewIntrospector(client.IntrospectorConfig{
		URLs:         []string{node.URL},
		ClientID:     "a",
		ClientSecret: "b",
		Audience:     "orders",
		Roots:        roots,
		Timeout:      10 * time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer tokens.Close()

	var callers sync.WaitGroup
	for range 32 {
		callers.Go(func() {
			for range 100 {
				if _, err := tokens.Introspect(t.Context(), "a.b.c"); err != nil {
					t.Error(err)
				}
			}
		})
	}

	callers.Wait()
	if n := connections.Load(); n > 32 {
		t.Errorf("3,200 checks have opened %d connections", n)
	}
}
