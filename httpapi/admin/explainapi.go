package admin

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
	"github.com/keystone-auth/keystone/store"
)

// explainService is explainAccess for a service that calls an API.
func (a *API) explainService(ctx context.Context, service, called *iam.Client) (api.AccessExplanation, error) {
	out := api.AccessExplanation{
		Username:   service.ClientID,
		ClientID:   called.ClientID,
		Restricted: called.Restricted(),
		Decision:   string(access.ClientDisabled),
		Reason:     "The service or the API is disabled.",
	}

	var callers []api.AccessClient
	err := a.State.ReadLatest(ctx, func(r *store.Reader) error {
		callers = accessreport.Callers(access.Moment{State: r, Now: a.OAuth.Now(), Settings: a.View.Settings}, called)
		return nil
	})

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
