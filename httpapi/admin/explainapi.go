package admin

import (
	"context"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// callersOf returns nil unless the client is an API.
func (a *API) callersOf(ctx context.Context, client *iam.Client) ([]api.AccessClient, error) {
	if !client.IsAPI() {
		return nil, nil
	}

	callers, err := a.OAuth.CallersOfAPI(ctx, client)
	return engine.Each(callers, func(c oauth.APICaller) api.AccessClient { return api.AccessClient(c) }), err
}

// explainService is explainAccess for a service that calls an API.
func (a *API) explainService(ctx context.Context, service, called *iam.Client) (api.AccessExplanation, error) {
	out := api.AccessExplanation{
		Username:   service.ClientID,
		ClientID:   called.ClientID,
		Restricted: called.Restricted(),
		Decision:   string(access.ClientDisabled),
		Reason:     "The service or the API is disabled.",
	}

	callers, err := a.callersOf(ctx, called)
	i := slices.IndexFunc(callers, func(c api.AccessClient) bool { return c.ClientID == service.ClientID })
	switch {
	case !service.Active || !called.Active:
	case !slices.Contains(service.GrantTypes(), iam.GrantClientCredentials):
		out.Decision = iam.CheckServiceNotAllowed
		out.Reason = "The client gets no tokens for itself, because it lacks the grant type client_credentials."
	case i < 0:
		out.Decision = iam.CheckWrongAudience
		out.Reason = "The service lacks the API's audience."
		out.Remedy = "Run: keystone client update " + service.ClientID + a.OAuth.FlagsToAddAudience(service, called.APIAudience())
	default:
		out.Allowed, out.Decision, out.APIKeys = true, string(access.Admitted), callers[i].APIKeys
		out.Reason = "The service has the API's audience. The API's access rules apply only to people."
		out.Claims = map[string]map[string]any{"api": a.OAuth.ClaimsOfAPI(called, service.ClientID, true)}
	}
	return out, err
}

// serviceReportRows leaves out the clients that get only people's tokens.
func serviceReportRows(callers []api.AccessClient) (rows [][]string) {
	for _, c := range callers {
		if c.IsService {
			through := "service with " + strconv.Itoa(c.APIKeys) + " API keys"
			rows = append(rows, []string{"", textfile.SpreadsheetText(c.ClientID), "", "", "false", through})
		}
	}
	return rows
}
