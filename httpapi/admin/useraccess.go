package admin

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/accounts"
	"github.com/keystone-auth/keystone/store"
)

func (a *API) userAccessRoutes() []engine.Route {
	return []engine.Route{
		{
			Method:     "GET",
			Path:       "/users/{id}/sessions",
			Handle:     engine.Handle(a.userSessions),
			Permission: iam.ScopeReadUsers,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:     "Sessions",
				Summary: "List the sessions of a user",
				ID:      "userSessions",
				Success: "One page of sessions.",
				InPath:  "The user's id.",
				Sorts:   []string{"created_at", "last_activity", "expires_at"},
				Query:   []engine.Parameter{browsersParameter},
			},
		},
		{
			Method:  "DELETE",
			Path:    "/users/{id}/sessions",
			Handle:  engine.Handle(a.endUserSessions),
			Action:  access.EndSessions,
			Revokes: true,

			OrganizationAdmins: true,

			Doc: engine.Doc{
				Tag:     "Sessions",
				Summary: "End all sessions of a user",
				ID:      "endUserSessions",
				Success: "All tokens of the user are revoked.",
				InPath:  "The user's id.",
			},
		},
		{
			Method:     "GET",
			Path:       "/users/{id}/grants",
			Handle:     engine.Handle(a.userGrants),
			Permission: iam.ScopeReadUsers,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "List the applications that have access to a user's account",
				ID:      "userGrants",
				Success: "The applications that have access.",
				InPath:  "The user's id.",
			},
		},
		{
			Method:  "DELETE",
			Path:    "/users/{id}/grants/{client_id}",
			Handle:  engine.Handle(a.endUserGrant),
			Action:  access.WithdrawConsent,
			Revokes: true,
			Doc: engine.Doc{
				Tag:     "Users",
				Summary: "Remove an application's access to a user's account",
				ID:      "endUserGrant",
				Success: "The application's access is removed, and its tokens are revoked.",
			},
		},
	}
}

func (a *API) userSessions(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Sessions, error) {
	user, err := a.person(ctx, x)
	if err != nil {
		return api.Sessions{}, err
	}
	return render.SessionsAndBrowsers(x, a.Store, user.ID)
}

func (a *API) endUserSessions(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SessionsEnded, error) {
	user, _ := a.person(ctx, x) // EndSessions reports any error
	var browsers int
	var keys []api.Credential
	if err := a.State.ReadLatest(ctx, func(r *store.Reader) error {
		keys = describeKeysOf(access.Moment{State: r, Now: x.Now}, x.Caller.Permissions(), user.ID)
		browsers = len(slices.DeleteFunc(r.BrowsersOf(user.ID, fsm.MaxBrowsers), func(b iam.Browser) bool { return !access.BrowserIsOpen(r, b, x.Now) }))
		return nil
	}); err != nil {
		return api.SessionsEnded{}, err
	}

	ended, index, err := a.Accounts.EndSessions(ctx, accounts.Target{Ref: x.Key("id"), By: by(x), Origin: x.Origin()})
	x.Reflects(index)
	done := api.SessionsEnded{
		Message:            "All sessions terminated successfully",
		SessionsTerminated: ended,
		BrowsersSignedOut:  browsers,
	}
	if len(keys) > 0 {
		done.EndedKeys = &keys
	}
	return done, err
}

// describeKeysOf returns a user's API keys and device passwords, or nil if there are none.
func describeKeysOf(m access.Moment, reader iam.Permissions, user iam.ID) []api.Credential {
	keys := slices.DeleteFunc(access.CredentialsOf(m, user), func(c access.Credential) bool {
		return c.Type != iam.TypeAPIKey && c.Type != iam.TypeDevicePassword
	})
	if len(keys) == 0 {
		return nil
	}
	return describeCredentials(m.State, reader, keys)
}

func (a *API) userGrants(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.Grants, error) {
	user, err := a.person(ctx, x)
	if err != nil {
		return api.Grants{}, err
	}
	return render.Grants(a.SignIn, user.ID)
}

func (a *API) endUserGrant(ctx context.Context, x *engine.Exchange, _ engine.Nothing) (api.SessionsEnded, error) {
	user, err := a.Accounts.Managed(ctx, accounts.Target{Ref: x.Key("id"), By: by(x)}, x.Route.Action)
	if err != nil {
		return api.SessionsEnded{}, err
	}
	ended, index, err := a.SignIn.Withdraw(ctx, x.Origin(), user.ID, x.Key("client_id"))
	x.Reflects(index)
	return api.SessionsEnded{Message: "Access removed successfully", SessionsTerminated: ended}, err
}
