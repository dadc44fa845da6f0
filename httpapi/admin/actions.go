package admin

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/httpapi/render"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file adds allowed_actions to responses, so that the console offers no action that the guard would refuse.

var actionsParameter = engine.Parameter{
	Name:   "allowed_actions",
	Text:   "Set to `false` to leave out the field `allowed_actions`, which makes a long list faster.",
	Schema: isTrue,
}

func (a *API) moment(r *store.Reader, x *engine.Exchange) access.Moment {
	return access.Moment{State: r, Now: x.Now, Settings: a.View.Settings}
}

func (a *API) actor(r *store.Reader, x *engine.Exchange) *access.Actor {
	return access.NewActor(a.moment(r, x), x.Caller.Permissions())
}

// describeUsers returns users as the caller sees them.
func (a *API) describeUsers(x *engine.Exchange, users ...iam.User) (out []api.User, err error) {
	withActions := x.Query(actionsParameter.Name) != "false"
	out = make([]api.User, len(users))

	return out, a.Store.View(func(r *store.Reader) error {
		r.ShareRows()
		actor := a.actor(r, x)
		for i, u := range users {
			out[i] = render.UserIn(r, x.Now, u)
			out[i].ProtectedBecause = actor.Protection().OfUser(u)
			out[i].Obstacle = describeObstacle(access.ExplainSignIn(a.moment(r, x), u))
			out[i].Posix = describePosix(r, u.ID)
			if withActions {
				out[i].AllowedActions = access.AllowedActions(actor, access.OfUser(u))
			}
		}
		return nil
	})
}

// singleUser returns the response about one user, and sets the ETag to that user's version.
func (a *API) singleUser(x *engine.Exchange, u iam.User, index uint64) (api.User, error) {
	x.Reflects(index)
	x.Version(u.ID, u.Version)
	out, err := a.describeUsers(x, u)
	if err != nil {
		return api.User{}, err
	}
	return out[0], nil
}

// clientFor returns a function that describes a client as the caller sees it.
func (a *API) clientFor(x *engine.Exchange) func(*store.Reader, iam.Client, string) api.Client {
	return func(r *store.Reader, c iam.Client, secret string) api.Client {
		out := a.describeClient(r, c, secret)
		out.AllowedActions = access.AllowedActions(a.actor(r, x), access.OfClient(c))
		return out
	}
}

// groupFor returns a function that describes a group as the caller sees it.
func (a *API) groupFor(x *engine.Exchange) func(*store.Reader, iam.Group, string) api.Group {
	return func(r *store.Reader, g iam.Group, _ string) api.Group {
		out := describeGroup(r, g)
		out.AllowedActions = access.AllowedActions(a.actor(r, x), access.OfGroup(g))
		return out
	}
}
