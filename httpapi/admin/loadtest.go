package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

func (a *API) loadTestRoutes() []engine.Route {
	return []engine.Route{{
		Method: "POST", Path: "/clients/{id}/load-test", Handle: engine.Handle(a.startLoadTest), Permission: iam.ScopeAdminCluster, Body: engine.BodyJSON,
		Doc: engine.Doc{
			Tag: "Cluster", Summary: "Exempt a load test from the rate limits", ID: "startLoadTest", Success: "The pass.", InPath: inPathClient,
			Text: "Returns a pass. Send the pass in the header `Keystone-Load-Test` to exempt a request from the rate limits. " +
				"The `client_id` must begin with `bench-`. A pass for the client `bench-1` works for that client, and for users and clients " +
				"whose names begin with `bench-1-`. The command `keystone bench --exempt` uses this endpoint. " +
				"Limits on password guessing, registration and messages still apply. The pass ends early if the client is deleted or disabled. The request is recorded in the audit log.",
			Fails:  []iam.Code{iam.Forbidden},
			Bodies: []engine.Sample{{Name: "hour", Summary: "For an hour", Value: api.LoadTestRequest{Seconds: 3600}}},
		},
	}}
}

func (a *API) startLoadTest(ctx context.Context, x *engine.Exchange, r api.LoadTestRequest) (api.LoadTest, error) {
	client, err := a.reportedClient(ctx, x)
	if err != nil {
		return api.LoadTest{}, err
	}
	pass, err := a.OAuth.LoadTestPass(client, x.Origin().Actor, r.Seconds)
	if err == nil {
		err = a.recordAct(ctx, x, "cluster.load_test_started", client.ClientID, iam.AuditSuccess)
	}
	if err != nil {
		return api.LoadTest{}, err
	}
	return api.LoadTest{Pass: pass}, nil
}
