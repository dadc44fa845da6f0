package engine

import (
	"context"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// ManagerScope is the scope that the token of a group manager or of an organization's administrator needs in place of
// the route's Permission. It is "" for a route that is open to neither.
func (rt *Route) ManagerScope() string {
	switch {
	case !rt.Managers && !rt.OrganizationAdmins:
		return ""
	case rt.Method == fasthttp.MethodGet:
		return iam.ScopeReadProfile
	}
	return iam.ScopeWriteProfile
}

// ByOrganizationAdmin tells whether the caller was admitted because of Route.OrganizationAdmins.
func (x *Exchange) ByOrganizationAdmin() bool { return x.Agent.Kind == iam.AgentAdministrator }

// callsAsManager tells whether the caller administers an organization or manages any group, and the route is open to
// such callers.
func (x *Exchange) callsAsManager() (bool, error) {
	user, isPerson := x.Caller.User()
	scope := x.Route.ManagerScope()
	if scope == "" || !isPerson || !x.Caller.Grants(scope) {
		return false, nil
	}

	ctx, cancel := context.WithTimeout(x.Context(), RequestTimeout)
	defer cancel()

	agent, manages, err := state.Find(ctx, x.server.State, func(r *store.Reader) (iam.Agent, bool) {
		// The token's client is checked below, where the refusal can name it.
		agent := access.AgentOf(access.Moment{State: r, Now: x.Now}, access.OnAccountPage(user))
		u, _ := r.User(user)
		return agent, agent.Kind == iam.AgentAdministrator || (x.Route.Managers && access.IsNamedAsManager(r, u))
	})
	if !manages || err != nil {
		return manages, err
	}

	if x.Route.OrganizationAdmins {
		x.Agent = agent
	}
	return true, x.server.State.Read(func(r *store.Reader) error {
		return access.CheckManagersClient(r, x.Caller.Permissions())
	})
}
