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
			Tag: "Cluster", Summary: "Exempt a load test from the rate limits", ID: "startLoadTest", Success: "The value for the header `Keystone-Load-Test`.", InPath: inPathClient,
			Text: "Returns a value to send in the header `Keystone-Load-Test`. Requests with that header are exempt from the rate limits. " +
				"Limits on password guessing, registration and sending email or SMS still apply. The field `seconds` sets how long the exemption lasts. " +
				"Deleting or disabling the client ends it early.\n\n" +
				"The client's ID must begin with `bench-`, as in `bench-1`. The exemption then covers the client `bench-1`, " +
				"and every user or client whose name begins with `bench-1-`.\n\n" +
				"The command `keystone bench --exempt` uses this endpoint. The request is recorded in the audit log.",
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
