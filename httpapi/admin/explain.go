package admin

import (
	"bufio"
	"cmp"
	"context"
	"encoding/csv"
	"slices"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/text/textfile"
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
				Query: cursorPageQuery,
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
				Text:    "Values that a spreadsheet would run as a formula are prefixed with an apostrophe.",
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
		Paths:                pathsOf(e.Standing),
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

func pathsOf(s oauth.Standing) []api.AccessPath {
	return engine.Each(s.Paths, func(p access.Path) api.AccessPath { return api.AccessPath(p) })
}

func accessUserOf(s oauth.Standing) api.AccessUser {
	u := s.Subject.User
	return api.AccessUser{
		ID:              u.ID.String(),
		Username:        u.Username,
		Email:           u.Email,
		FullName:        listedName(u),
		HasSecondFactor: s.HasSecondFactor,
		APIKeys:         s.APIKeys,
		Paths:           pathsOf(s),
	}
}

func (a *API) accessReport(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.AccessReport, err error) {
	client, err := a.clientInPath(ctx, x)
	after, most, wrong := parseCursorPage(x)
	if err := cmp.Or(err, wrong); err != nil {
		return out, err
	}

	found, next, err := a.OAuth.Admitted(client, after, most)
	out = api.AccessReport{
		ClientID:   client.ClientID,
		Restricted: client.Restricted(),
		Users:      engine.Each(found, accessUserOf),
		NextCursor: cursorAfter(next),
	}
	if err == nil && next.IsZero() {
		out.SiteUsers, err = a.accessAtSites(client)
	}
	if err == nil && next.IsZero() {
		out.Clients, err = a.callersOf(ctx, client)
	}
	return out, err
}

func (a *API) exportAccessReport(x *engine.Exchange) error {
	if err := x.Enter(); err != nil {
		return err
	}

	client, err := a.clientInPath(x.Context(), x)
	if err != nil {
		return err
	}

	callers, err := a.callersOf(x.Context(), client)
	if err != nil {
		return err
	}

	var after iam.ID

	// Without the byte order mark, Excel does not read UTF-8.
	rows := [][]string{{"\ufeffid", "username", "email", "name", "second_factor", "through"}}
	rows = append(rows, serviceReportRows(callers)...)
	a.sendLines(x, func(_ context.Context, w *bufio.Writer) (more bool, err error) {
		var found []oauth.Standing
		if found, after, err = a.OAuth.Admitted(client, after, 4*exportAtOnce); err != nil {
			return false, err
		}

		var atSites []api.SiteAccessUser
		if after.IsZero() {
			atSites, err = a.accessAtSites(client)
		}

		rows = slices.Concat(rows, engine.Each(engine.Each(found, accessUserOf), reportRow), engine.Each(atSites, siteReportRow))
		err = cmp.Or(err, csv.NewWriter(w).WriteAll(rows))
		rows = nil
		return !after.IsZero(), err
	})

	x.HTTP.SetContentType("text/csv; charset=utf-8")
	return nil
}

// listedName returns the first and last name if the user has both. Otherwise it returns the display name, which is the
// only name that many imports provide.
func listedName(u iam.User) string {
	if u.FirstName != "" && u.LastName != "" {
		return u.FullName()
	}
	return u.Name()
}

func reportRow(u api.AccessUser) []string {
	through := cmp.Or(strings.Join(engine.Each(u.Paths, api.AccessPath.String), " | "), "everybody")
	return engine.Each([]string{u.ID, u.Username, u.Email, u.FullName, strconv.FormatBool(u.HasSecondFactor), through}, textfile.SpreadsheetText)
}

func siteReportRow(u api.SiteAccessUser) []string {
	return engine.Each([]string{u.ID, u.Username, "", "", strconv.FormatBool(u.HasSecondFactor), u.Through()}, textfile.SpreadsheetText)
}
