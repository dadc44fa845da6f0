package admin

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/internal/manage/site"
	"github.com/keystone-auth/keystone/store"
)

// centerRoutes are the routes that administrators call at a site.
func (a *API) centerRoutes() []engine.Route {
	const tag, person = "Center", "The user's id."
	conflict := []iam.Code{iam.Conflict}
	return []engine.Route{
		{
			Method:        "GET",
			Path:          "/center",
			Handle:        engine.Handle(a.siteStatus),
			Permission:    iam.ScopeReadCluster,
			AfterDeadline: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Get the status of this site",
				ID:      "siteStatus",
				Success: "The status of the site. The field `state` is `none` if this cluster is not a site.",
			},
		},
		{
			Method:     "PUT",
			Path:       "/center/link",
			Handle:     engine.Handle(a.setSiteLink),
			Permission: iam.ScopeAdminCluster,
			Body:       engine.BodyJSON,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Set how this remote site connects to the main cluster",
				ID:      "setSiteLink",
				Success: "The " +
					"status.",
				Fails: conflict,
			},
		},
		{
			Method:     "POST",
			Path:       "/center/request",
			Handle:     engine.Handle(a.requestEnrollment),
			Permission: iam.ScopeAdminCluster,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Create a request to enroll this cluster as a remote site of a main cluster",
				ID:      "requestEnrollment",
				Success: "The enrollment request. Repeating the call returns the same request.",
				Fails:   conflict,
			},
		},
		{
			Method:        "POST",
			Path:          "/center/feed",
			Handle:        engine.Handle(a.importFeed),
			Permission:    iam.ScopeAdminCluster,
			Body:          engine.BodyJSON,
			BodyLimit:     engine.MaxImportBody,
			Revokes:       true,
			Timeout:       feedTimeout,
			AfterDeadline: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Import a feed file",
				ID:      "importFeed",
				Success: "This site now uses the users and applications from the file.",
				Fails:   []iam.Code{iam.Conflict, iam.PreconditionFailed},
				Text: "A feed file contains users and applications from your main cluster. " +
					"The first import turns this cluster into a remote site of the main cluster, and turns off user registration here. " +
					"For that first import, you need all administrative scopes.\n\n" +
					"Keystone refuses a file that is damaged, incomplete, expired or meant for another site. " +
					"It also refuses a file that is older than the last imported one, or dated more than an hour in the future. A refused file changes nothing.",
			},
		},
		{
			Method:     "POST",
			Path:       "/center/report",
			Handle:     engine.Handle(a.createReport),
			Permission: iam.ScopeAdminCluster,
			Timeout:    feedTimeout,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Create a report file",
				ID:      "createReport",
				Success: "This site's report to the center. Only the center can decrypt the report.",
				Fails:   conflict,
			},
		},
		{
			Method:        "GET",
			Path:          "/blocks",
			Handle:        engine.Handle(a.siteBlocks),
			Permission:    iam.ScopeReadUsers,
			AfterDeadline: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "List blocked people",
				ID:      "siteBlocks",
				Success: "Up to 100 blocks.",
				Query:   []engine.Parameter{cursorParameter},
				Fails:   []iam.Code{iam.ValidationError},
			},
		},
		{
			Method:        "POST",
			Path:          "/users/{id}/block",
			Handle:        engine.Handle(a.blockUser),
			Action:        access.BlockUser,
			Body:          engine.BodyJSON,
			Revokes:       true,
			AfterDeadline: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Block somebody at this site",
				ID:      "blockUser",
				Success: "The person is signed out, and " +
					"can't sign in at this site.",
				Text: "Signs the user out at this remote site, and stops them from signing in here. " +
					"The block stays in place when the site gets new user data from the main cluster.",
				InPath: person,
				Fails:  conflict,
			},
		},
		{
			Method:  "DELETE",
			Path:    "/users/{id}/block",
			Handle:  engine.Handle(a.unblockUser),
			Action:  access.UnblockUser,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Lift a block",
				ID:      "unblockUser",
				Success: "The block is lifted.",
				Query: []engine.Parameter{{
					Name:   "false_alarm",
					Text:   "Set to true to lift a lock-down at this site, although the center has not recovered the account.",
					Schema: engine.Object{{"type", "boolean"}},
				}},
				InPath: person,
				Fails:  conflict,
			},
		},
		{
			Method:  "POST",
			Path:    "/users/{id}/setup-code",
			Handle:  engine.Handle(a.createSetupCode),
			Action:  access.CreateSetupCode,
			Created: true,
			Doc: engine.Doc{
				Tag:     tag,
				Summary: "Create a code with which a user sets up a second factor",
				ID:      "createSetupCode",
				Success: "The code, which is shown only once.",
				InPath:  person,
				Fails:   conflict,
				Text: "Use this to replace the code from a reset of second factors, or if a user who was copied from the main cluster needs a second factor at this remote site, but has none that works here. The user enters the " +
					"code after their password, and then " +
					"sets up an authenticator app. The code works once, within seven days.",
			},
		},
	}
}

func (a *API) siteStatus(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.SiteStatus, err error) {
	err = a.Store.View(func(r *store.Reader) error {
		out = site.Status(r, x.Now)
		return nil
	})
	return out, err
}

func (a *API) setSiteLink(ctx context.Context, x *engine.Exchange, r api.SiteLinkRequest) (api.SiteStatus, error) {
	if err := a.Follower.SetLink(ctx, x.Origin(), r.Link); err != nil {
		return api.SiteStatus{}, err
	}
	return a.siteStatus(ctx, x, engine.Nothing{})
}

func (a *API) requestEnrollment(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SiteEnrollment, error) {
	return a.Follower.Request(ctx, x.Origin())
}

func (a *API) importFeed(ctx context.Context, x *engine.Exchange, r api.FeedRequest) (api.FeedImport, error) {
	return a.Follower.ImportFeed(ctx, x.Caller.Permissions(), x.Origin(), r)
}

func (a *API) createReport(ctx context.Context, _ *engine.Exchange, _ engine.Nothing) (api.SiteFile, error) {
	return a.Follower.ReportFile(ctx)
}

func (a *API) siteBlocks(_ context.Context, x *engine.Exchange, _ engine.Nothing) (out api.SiteBlocks, err error) {
	after, err := idCursor(x.Query("cursor"))
	if err != nil {
		return out, err
	}

	err = a.Store.View(func(r *store.Reader) error {
		blocks := r.Blocks(after, sitePage+1)
		if len(blocks) > sitePage {
			blocks = blocks[:sitePage]
			out.NextCursor = new(blocks[sitePage-1].User.String())
		}

		out.Blocks = site.DescribeBlocks(r, blocks)
		actor := a.actor(r, x)
		for i, b := range blocks {
			u, _ := r.User(b.User)
			u.ID = b.User // a block outlasts its account
			out.Blocks[i].MayLift = access.MayActFor(actor, access.UnblockUser, access.OfUser(u)) == nil
		}
		return nil
	})
	return out, err
}

func (a *API) blockUser(ctx context.Context, x *engine.Exchange, r api.BlockRequest) (api.SessionsEnded, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if err != nil {
		return api.SessionsEnded{}, err
	}

	receipt, err := a.beginUserReceipt(ctx, user)
	if err != nil {
		return api.SessionsEnded{}, err
	}

	ended, err := a.Follower.Block(ctx, x.Origin(), fsm.BlockUser{User: user.ID, Reason: r.Reason})
	if err != nil {
		return api.SessionsEnded{}, err
	}

	meta, err := a.State.Store.Meta()
	done := api.SessionsEnded{
		Message:            "User blocked successfully",
		SessionsTerminated: ended,
		BrowsersSignedOut:  receipt.Browsers,
	}

	done.UnconfirmedDevices, done.UnconfirmedApplications = a.awaitConfirmations(ctx, receipt, user.ID, "", meta.Index)
	return done, err
}

func (a *API) unblockUser(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Message, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if id, deleted := a.deletedAndBlocked(x.Key("id")); deleted && err != nil && iam.CodeOf(err) == iam.NotFound { // a block outlasts its account
		user.ID, err = id, nil
	}
	if err == nil {
		falseAlarm := x.Query("false_alarm") == "true"
		_, err = a.Follower.Block(ctx, x.Origin(), fsm.BlockUser{User: user.ID, Lift: true, FalseAlarm: falseAlarm})
	}
	return api.Message{Message: "Block lifted successfully"}, err
}

func (a *API) createSetupCode(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SetupCode, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if err != nil {
		return api.SetupCode{}, err
	}
	return a.Follower.NewSetupCode(ctx, x.Origin(), user)
}
