// Package tokenapi serves applications. It issues, introspects and revokes tokens, both at Keystone's own endpoints and
// at the standard ones.
package tokenapi

import (
	"slices"
	"sync/atomic"

	"github.com/keystone-auth/keystone/httpapi/engine"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/view"
)

// API holds the dependencies of the handlers.
type API struct {
	State *state.State
	OAuth *oauth.Service
	Login *login.Service
	View  *view.View
	Site  *hosted.Site

	Callers Callers // nil: this node grants no cache leases

	hasPlaceholders atomic.Bool // see readsPlaceholders
}

// Routes returns the operations.
func (a *API) Routes() []engine.Route {
	return slices.Concat(
		a.tokenRoutes(), a.codeRoutes(), a.deviceRoutes(), a.introspectionRoutes(), a.revocationRoutes(), a.userinfoRoutes(), a.pushedRoutes(), a.metadataRoutes(), a.associationRoutes(), a.registrationRoutes(), a.verifyRoutes(), a.consoleRoutes(),
		a.keycloakRoutes(), a.cacheLeaseRoutes(),
		engine.Group{
			Path:      engine.BasePath + "/authz",
			Auth:      engine.ClientOrBearer,
			BodyLimit: engine.MaxChecksBody,
			Limit:     engine.LimitAPI,
			NoStore:   true,
		}.Of(a.authzRoutes()),
	)
}
