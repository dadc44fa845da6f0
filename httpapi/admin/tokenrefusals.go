package admin

import (
	"context"
	"strconv"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
)

// maxRefusalFilter is longer than every client_id, request ID and reason, in bytes.
const maxRefusalFilter = 512

func (a *API) tokenRefusalsRoute() engine.Route {
	limit := engine.Object{{"type", "integer"}, {"minimum", 1}, {"maximum", api.MaxRefusals}, {"default", api.DefaultRefusals}}
	return engine.Route{
		Method:     "GET",
		Path:       "/tokens/refusals",
		Handle:     engine.Handle(a.listTokenRefusals),
		Permission: iam.ScopeReadAudit,
		Alone:      true,
		Doc: engine.Doc{
			Tag:     "Clients",
			Summary: "List the latest refused or slow token checks",
			ID:      "listTokenRefusals",
			Success: "The latest checks of all nodes that answer, and the counts by reason.",
			Text: "Each node keeps about 4,000 checks in memory until it restarts. This call also works without a leader.\n\n" +
				"To see the subject and the explanation of a user's token, you also need `read:users`, and the cluster needs a leader.",
			Fails: []iam.Code{iam.ValidationError},
			Query: []engine.Parameter{
				{Name: "request_id", Text: "Only the checks with this request ID or trace ID.", Schema: isText},
				{Name: "client_id", Text: "Only the checks for which this client asked.", Schema: isText},
				{Name: "reason", Text: "Only the checks with this reason.", Schema: isText},
				{Name: "limit", Text: "The maximum number of checks.", Schema: limit},
			},
		},
	}
}

func (a *API) listTokenRefusals(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.TokenRefusals, error) {
	q, err := a.readRefusalQuery(x)
	if err != nil {
		return api.TokenRefusals{}, err
	}

	found := a.TokenRefusals(ctx, q)
	switch {
	case !x.Caller.ReadsAllUsers():
		hideUsers(found.Checks, "To see the details about a user's token, you need the scope read:users.")
	case !x.Operator && !a.Cluster.HasLease(): // the caller's token may have been revoked
		hideUsers(found.Checks, "Without a leader, the details about a user's token are shown only on a node's own machine.")
	}
	return found, nil
}

func (a *API) readRefusalQuery(x *engine.Exchange) (q api.RefusalQuery, err error) {
	for _, name := range []string{"request_id", "client_id", "reason"} {
		if len(x.Query(name)) > maxRefusalFilter {
			return q, iam.Invalid(name, "must have at most %d characters", maxRefusalFilter)
		}
	}

	q = api.RefusalQuery{ClientID: x.Query("client_id"), RequestID: x.Query("request_id"), Reason: x.Query("reason")}
	if _, known := a.View.Client(q.ClientID); q.ClientID != "" && !known {
		return q, iam.UnknownReference("client_id", "client")
	}

	if text := x.Query("limit"); text != "" {
		if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 1 || q.Limit > api.MaxRefusals {
			return q, iam.Invalid("limit", "must be a number from 1 to %d", api.MaxRefusals)
		}
	}
	return q, nil
}

// hideUsers leaves only the reason of the checks that are about a user. Their texts may name the user and their groups.
func hideUsers(checks []api.RecordedCheck, why string) {
	for i := range checks {
		if _, err := iam.ParseID(checks[i].Subject); err == nil {
			checks[i].Subject = ""
			checks[i].Explanation = why
			checks[i].Remedy = ""
		}
	}
}
