//go:build system

package tokens_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestRefusalIsFoundFromAnyNode(t *testing.T) {
	c, ctx := testcluster.Start(t, 3), t.Context()
	asked, refusing := c.Nodes[0], c.Nodes[1]
	made := must(refusing.Operator().CreateClient(ctx, api.CreateClientRequest{ClientID: "orders", Name: "Orders"}))(t)
	tokens := must(client.NewIntrospector(client.IntrospectorConfig{
		URLs:         []string{"http://" + refusing.Running().HTTP()},
		ClientID:     "orders",
		ClientSecret: made.ClientSecret,
		Audience:     "orders",
	}))(t)
	defer tokens.Close()

	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Authorization", "Bearer nonsense")
	r.Header.Set("X-Request-ID", "go-1")
	tokens.Require()(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), r)

	q := api.RefusalQuery{RequestID: "go-1", Reason: "malformed"}
	found := must(asked.Operator().TokenRefusals(ctx, q))(t)
	if len(found.Checks) != 1 || found.Checks[0].Node != refusing.Name || len(found.SilentNodes) > 0 {
		t.Errorf("from another node: %+v", found)
	}

	asked.Stop()
	c.Nodes[2].Stop()
	if found = must(refusing.Operator().TokenRefusals(ctx, q))(t); len(found.Checks) != 1 || len(found.SilentNodes) != 2 {
		t.Errorf("without a leader: %+v", found)
	}
}
