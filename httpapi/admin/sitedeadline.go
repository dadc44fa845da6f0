package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/store"
)

// extensionRoutes extend the deadline of a feed. The first route is called at the center, and the others at a site.
func (a *API) extensionRoutes() []engine.Route {
	conflict := []iam.Code{iam.Conflict}
	return []engine.Route{
		{
			Method:     "POST",
			Path:       "/sites/{id}/extension-code",
			Handle:     engine.Handle(a.createExtensionCode),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Created:    true,
			Doc: engine.Doc{
				Tag:     sitesTag,
				Summary: "Create a code that delays the expiry of a remote site's user data",
				ID:      "createExtensionCode",
				InPath:  siteRef,
				Fails:   conflict,
				Success: "A code that lets the remote site keep working offline for longer. " +
					"The response also lists the revocations that the site has not confirmed. " +
					"The affected users may still have access there, so the site's administrators should block them.",
				Text: "A remote site works with a copy of this cluster's users and applications, and that copy expires. " +
					"If the site can't get a new copy in time, its administrator can enter this code to delay the expiry. The code works only once. " +
					"You need both `admin:cluster` and `read:users`.",
			},
		},
		{
			Method:        "POST",
			Path:          "/center/extension",
			Handle:        engine.Handle(a.extendFeed),
			Permission:    iam.ScopeAdminCluster,
			Body:          engine.BodyJSON,
			Revokes:       true,
			AfterDeadline: true,
			Doc: engine.Doc{
				Tag:     "Center",
				Summary: "Enter an extension code, so that this site can work offline for longer",
				ID:      "extendFeed",
				Success: "The site's status. It shows the new expiry time of the site's copy of the users and applications.",
				Fails:   conflict,
			},
		},
		{
			Method:        "POST",
			Path:          "/center/emergency-extension",
			Handle:        engine.Handle(a.extendFeedInEmergency),
			Permission:    iam.ScopeAdminCluster,
			Revokes:       true,
			AfterDeadline: true,
			Doc: engine.Doc{
				Tag:     "Center",
				Summary: "Let an offline site keep signing people in during an emergency",
				ID:      "extendFeedInEmergency",
				Fails:   conflict,
				Success: "The remote site's status. Two administrators must each make this call. After the second call, the status shows the new expiry time.",
				Text: "This call works only after the site's copy of the main cluster's users and applications (its feed) has expired. Two people with the role `admin` must each call this endpoint, " +
					"within one hour of each other.",
			},
		},
	}
}

// siteAccountRoutes show a center the local accounts of its sites.
func (a *API) siteAccountRoutes() []engine.Route {
	fails := []iam.Code{iam.Conflict}
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/sites/{id}/accounts",
			Handle:     engine.Handle(a.siteAccounts),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     sitesTag,
				Summary: "List the local accounts of a site",
				ID:      "siteAccounts",
				Success: "The local accounts in the site's last report.",
				InPath:  siteRef,
			},
		},
		{
			Method:       "POST",
			Path:         "/sites/{id}/accounts/disable",
			Handle:       engine.Handle(a.disableSiteAccount),
			Permission:   iam.ScopeAdminCluster,
			Body:         engine.BodyJSON,
			Revokes:      true,
			MayEndAccess: true,
			Doc: engine.Doc{
				Tag:     sitesTag,
				Summary: "Disable a local account of a site",
				ID:      "disableSiteAccount",
				Success: "All local accounts in the site's last report. A local account is one that was created at the remote site.",
				InPath:  siteRef,
				Fails:   fails,
				Text: "Disables an account that was created at the remote site. This takes effect when the site gets its next data update from this cluster. " +
					"The site never disables its last local administrator.\n\n" + allRights,
			},
		},
		{
			Method:     "POST",
			Path:       "/sites/{id}/accounts/release",
			Handle:     engine.Handle(a.releaseSiteAccount),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Revokes:    true,
			Doc: engine.Doc{
				Tag:     sitesTag,
				Summary: "Let a site's administrators enable a local account again",
				ID:      "releaseSiteAccount",
				Success: "All local accounts in the site's last report. A local account is one that was created at the remote site.",
				InPath:  siteRef,
				Fails:   fails,
				Text: "After you disable a site's local account from this cluster, the site's administrators can't enable it. This call lifts that restriction. " +
					"The account stays disabled until an administrator of the site enables it.\n\n" + allRights,
			},
		},
	}
}

func (a *API) createExtensionCode(ctx context.Context, x *engine.Exchange, r api.ExtensionCodeRequest) (api.ExtensionCode, error) {
	return a.Center.NewExtensionCode(ctx, x.Caller.Permissions(), x.Origin(), x.Key("id"), r.Duration)
}

func (a *API) extendFeed(ctx context.Context, x *engine.Exchange, r api.ExtendFeedRequest) (api.SiteStatus, error) {
	if err := a.Follower.ExtendByCode(ctx, x.Origin(), r.Code); err != nil {
		return api.SiteStatus{}, err
	}
	return a.siteStatus(ctx, x, engine.Nothing{})
}

func (a *API) extendFeedInEmergency(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SiteStatus, error) {
	if err := a.Follower.ExtendInEmergency(ctx, x.Caller.Permissions(), x.Origin()); err != nil {
		return api.SiteStatus{}, err
	}
	return a.siteStatus(ctx, x, engine.Nothing{})
}

func (a *API) siteAccounts(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.SiteAccounts, err error) {
	err = a.withSite(x, func(r *store.Reader, s iam.Site) { out = site.Accounts(r, s) })
	return out, err
}

func (a *API) disableSiteAccount(ctx context.Context, x *engine.Exchange, r api.SiteAccountRequest) (api.SiteAccounts, error) {
	if err := a.Center.DisableAccount(ctx, x.Caller.Permissions(), x.Origin(), x.Key("id"), r.Account, false); err != nil {
		return api.SiteAccounts{}, err
	}
	return a.siteAccounts(ctx, x, engine.Nothing{})
}

func (a *API) releaseSiteAccount(ctx context.Context, x *engine.Exchange, r api.SiteAccountRequest) (api.SiteAccounts, error) {
	if err := a.Center.DisableAccount(ctx, x.Caller.Permissions(), x.Origin(), x.Key("id"), r.Account, true); err != nil {
		return api.SiteAccounts{}, err
	}
	return a.siteAccounts(ctx, x, engine.Nothing{})
}
