package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/accounts"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/site"
	"github.com/keystone-auth/keystone/store"
)

// sitePeopleRoutes are those of a center about people's credentials at sites, and about what a site holds.
func (a *API) sitePeopleRoutes() []engine.Route {
	const person = "The id, username or email address of the user."
	conflict := []iam.Code{iam.Conflict}
	return []engine.Route{
		{
			Method: "GET", Path: "/sites/{id}/readiness", Handle: engine.Handle(a.siteReadiness), Permission: iam.ScopeReadUsers, Timeout: feedTimeout,
			Doc: engine.Doc{
				Tag: sitesTag, Summary: "List the people who would be unable to sign in at a site now", ID: "siteReadiness", Success: "Up to 100 people, each with the reason.", InPath: siteRef,
				Query: []engine.Parameter{cursorParameter}, Fails: []iam.Code{iam.ValidationError, iam.Conflict},
			},
		},
		{
			Method: "GET", Path: "/users/{id}/sites", Handle: engine.Handle(a.userSites), Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{Tag: sitesTag, Summary: "List the sites of a user", ID: "userSites", Success: "The sites that have a copy of " +
				"the user's account, and whether the user could sign in there now.", InPath: person},
		},
		{
			Method: "DELETE", Path: "/users/{id}/site-credentials", Handle: engine.Handle(a.endSiteCredentials), Action: access.RemoveFactors, Revokes: true,
			Doc: engine.Doc{
				Tag: sitesTag, Summary: "Revoke a user's credentials at all sites", ID: "endSiteCredentials", Success: "Each site revokes the credentials when it gets its next feed.", InPath: person, Fails: conflict,
				Text: "Revokes the password that the user has chosen for sites. Also revokes the user's credentials that were created at sites: passwords, second factors, sessions, API keys, device passwords and links. Nothing changes at the center.",
			},
		},
		{
			Method: "GET", Path: "/site-review", Handle: engine.Handle(a.siteReview), Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{Tag: sitesTag, Summary: "List the people who are blocked at " +
				"sites because of a restore of the center", ID: "siteReview", Success: "The blocked people, according to each site's latest report."},
		},
		{
			Method: "POST", Path: "/site-review/lift", Handle: engine.Handle(a.endSiteReview), Permission: iam.ScopeAdminCluster, Body: engine.BodyJSON,
			Doc: engine.Doc{
				Tag: sitesTag, Summary: "Unblock people who are blocked at sites because of a restore of the center", ID: "endSiteReview", Success: "The blocks that sites last reported. The people you unblocked have `lifted` set, and stay blocked at each site until it imports its next feed.", Fails: conflict,
				Text: "This does not lift blocks that were set by a site's own administrators. " + allRights,
			},
		},
		{
			Method: "GET", Path: "/sites/{id}/holdings", Handle: engine.Handle(a.siteHoldings), Permission: iam.ScopeReadClients,
			Doc: engine.Doc{Tag: sitesTag, Summary: "Preview what retiring a site would remove from its clients", ID: "siteHoldings", Success: "The site's clients, each with the URIs that it would lose, and whether it would lose its keys.", InPath: siteRef},
		},
		{
			Method: "POST", Path: "/sites/{id}/last-feed", Handle: engine.Handle(a.createLastFeed), Permission: iam.ScopeAdminCluster, Timeout: feedTimeout,
			Doc: engine.Doc{Tag: sitesTag, Summary: "Create a feed that erases the center's data from a retired site", ID: "createLastFeed", Success: "The feed, which has no users and no applications.", InPath: siteRef, Fails: conflict},
		},
	}
}

func (a *API) siteReadiness(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.SiteReadiness, err error) {
	after, err := idCursor(x.Query("cursor"))
	if err != nil {
		return out, err
	}
	err = a.Store.View(func(r *store.Reader) error {
		s, err := site.Find(r, x.Key("id"))
		if err == nil {
			out, err = site.Readiness(r, s, x.Now, after, sitePage)
		}
		return err
	})
	return out, err
}

func (a *API) userSites(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (out api.PersonSites, err error) {
	u, err := a.Accounts.Person(ctx, x.Key("id"))
	if err != nil {
		return out, err
	}
	err = a.Store.View(func(r *store.Reader) error {
		out = site.OfPerson(r, u, x.Now)
		return nil
	})
	return out, err
}

func (a *API) endSiteCredentials(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	err := a.Accounts.EndSiteCredentials(ctx, accounts.Target{Ref: x.Key("id"), By: by(x), Origin: x.Origin()})
	return api.Message{Message: "Each site revokes the credentials when it imports its next feed."}, err
}

func (a *API) siteReview(_ context.Context, _ *engine.Exchange, _ engine.Nothing) (out api.SiteReview, err error) {
	err = a.Store.View(func(r *store.Reader) error {
		out = site.Review(r)
		return nil
	})
	return out, err
}

func (a *API) endSiteReview(ctx context.Context, x *engine.Exchange, r api.EndSiteReviewRequest) (api.SiteReview, error) {
	if err := a.Center.EndReview(ctx, x.Caller.Permissions(), x.Origin(), r); err != nil {
		return api.SiteReview{}, err
	}
	return a.siteReview(ctx, x, engine.Nothing{})
}

func (a *API) siteHoldings(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.SiteHoldings, err error) {
	err = a.withSite(x, func(r *store.Reader, s iam.Site) { out = site.Holdings(r, s) })
	return out, err
}

func (a *API) createLastFeed(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SiteFile, error) {
	return a.Center.LastFeedFile(ctx, x.Origin(), x.Key("id"))
}

// deletedAndBlocked returns the id of a block that has outlasted its account, by that id or by one of the account's names.
func (a *API) deletedAndBlocked(ref string) (id iam.ID, found bool) {
	if id, err := iam.ParseID(ref); err == nil {
		return id, true
	}
	_ = a.Store.View(func(r *store.Reader) error { // a state that cannot be read stops the node
		var names iam.BlockedNames
		names, found = r.BlockedNamesWith(ref)
		id = names.User
		return nil
	})
	return id, found
}
