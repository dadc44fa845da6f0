package admin

import (
	"cmp"
	"context"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/accessreport"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) explainRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/clients/{id}/access",
			Handle:     engine.Handle(a.accessReport),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "List who can use a client",
				ID:      "accessReport",
				Success: "One page of people.",
				InPath:  inPathClient,
				Text: "Lists the people who can use the client, one page at a time.\n\n" +
					"If you run remote sites, the last page also has the people who were given access by a site's own administrators.\n\n" +
					"If you call this endpoint at a remote site, the list leaves out people who are blocked there. The list may be out of date if the site has been offline.",
				Query: reportPageQuery,
				Fails: []iam.Code{iam.ValidationError},
			},
		},
		{
			Method:     "GET",
			Path:       "/clients/{id}/access/export",
			Handle:     engine.Raw(a.exportAccessReport),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "Export who can use a client",
				ID:      "exportAccessReport",
				Success: "One person on each line, as CSV.",
				InPath:  inPathClient,
				Media:   "text/csv",
				Text:    formulasAreText,
			},
		},
		{
			Method:     "GET",
			Path:       "/clients/{id}/access/explain",
			Handle:     engine.Handle(a.explainAccess),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Clients",
				Summary: "Explain why a user can or can't use a client",
				ID:      "explainAccess",
				Success: "The decision, its reason and the claims.",
				InPath:  inPathClient,
				Fails:   []iam.Code{iam.ValidationError},
				Query: []engine.Parameter{
					{Name: "user", Text: "The user's id, username or email address. For an API, also the client_id of a service.", Schema: isText},
					{Name: "scope", Text: "The scopes that the client requests. Default: `" + explainedScope + "`.", Schema: isText},
				},
			},
		},
	}
}

const explainedScope = "openid profile email groups"

// clientInPath finds the client that the path names.
func (a *API) clientInPath(ctx context.Context, x *engine.Exchange) (*iam.Client, error) {
	c, known, err := state.Find(ctx, a.State, func(r *store.Reader) (iam.Client, bool) { return r.ClientByClientID(x.Key("id")) })
	if err == nil && !known {
		err = iam.NoSuch("client")
	}
	return &c, err
}

func (a *API) explainAccess(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.AccessExplanation, err error) {
	client, err := a.clientInPath(ctx, x)
	if err != nil {
		return out, err
	}

	scope, err := iam.ParseScopes(cmp.Or(x.Query("scope"), explainedScope))
	if err != nil || x.Query("user") == "" {
		return out, cmp.Or(err, error(iam.Invalid("user", "must be an id, a username or an email address")))
	}

	user, err := a.Accounts.Person(ctx, x.Query("user"))
	if service, known := a.View.Client(x.Query("user")); known && client.IsAPI() && iam.CodeOf(err) == iam.NotFound {
		return a.explainService(ctx, service, client)
	}
	if err != nil {
		return out, err
	}

	e, err := a.OAuth.Explain(ctx, user.ID, client, scope)
	if err == nil && client.Protocol == iam.ProtocolLDAP {
		e.Scope = nil
		e.Warnings = nil
		e.Claims, err = a.explainLDAP(e.Subject.User, client)
	}

	if err == nil && client.IsAPI() && e.Decision == access.Admitted {
		e.Claims["api"] = a.OAuth.ClaimsOfAPI(client, user.ID.String(), false)
	}

	if err == nil && client.Linux && e.Decision == access.Admitted {
		e.Claims["ssh"], err = a.explainSSH(e.Subject.User, client)
	}

	return api.AccessExplanation{
		UserID:               user.ID.String(),
		Username:             user.Username,
		ClientID:             client.ClientID,
		Restricted:           client.Restricted(),
		Allowed:              e.Decision == access.Admitted,
		Decision:             string(e.Decision),
		Remedy:               e.Remedy,
		Obstacle:             describeObstacle(e.Verdict),
		Paths:                accessreport.Paths(e.Paths),
		Reason:               strings.TrimSpace(explainDecision(e, client) + " " + e.Passwords),
		SecondFactorRequired: e.NeedsSecondFactor,
		HasSecondFactor:      e.HasSecondFactor,
		Roles:                e.Subject.RoleNames(),
		Groups:               e.Subject.GroupNames(),
		Scopes:               e.Scope,
		Claims:               e.Claims,
		Warnings:             e.Warnings,
		Callers:              e.Callers,
		APIKeys:              e.APIKeys,
	}, err
}

func explainDecision(e oauth.Explanation, client *iam.Client) string {
	switch {
	case e.Decision != access.Admitted:
		return e.Verdict.Cause
	case e.Subject.User.Outsider && !access.NeedsNoName(client, true):
		return "The user is an outsider, and the application names one of their roles or groups."
	}
	return e.Decision.Reason(client)
}

func describeObstacle(v access.Verdict) *api.Obstacle {
	if v.Decision == access.Admitted {
		return nil
	}

	return &api.Obstacle{
		Decision:    string(v.Decision),
		Kind:        string(v.Kind),
		Label:       v.Label,
		Cause:       v.Cause,
		NextStep:    v.NextStep,
		SelfService: v.SelfService,
	}
}
