package tokenapi

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/gateway"
	"github.com/keystone-auth/keystone/internal/protocol/hosted"
)

// findAPI returns the API that the proxy names by its audience or its client_id, or nil.
func (a *API) findAPI(q *proxyCheck) *iam.Client {
	if api := a.View.APIWithAudience(string(q.query.Peek("audience"))); api != nil {
		return api
	}

	if named, count := q.namedApplication(); count == 1 {
		return a.View.APIWithClientID(named)
	}
	return nil
}

// readsPlaceholders reads the store only until the rule is in force, because a command version never falls.
func (a *API) readsPlaceholders() bool {
	if !a.hasPlaceholders.Load() && a.State.CommandVersion().Has(iam.RoutesHavePlaceholders) {
		a.hasPlaceholders.Store(true)
	}
	return a.hasPlaceholders.Load()
}

// isOpenAt tells whether the request needs no token at the API that findAPI has found.
func (q *proxyCheck) isOpenAt(api *iam.Client) bool {
	// No host is registered for an API. So if a header could name the API, a caller could open its paths behind any
	// proxy that names no application.
	named, count := q.namedApplication()
	isOnlyOne := count == 0 || (count == 1 && string(named) == api.ClientID)
	return isOnlyOne && len(q.applicationHeaders) == 0 && q.describeCall().IsOpen(api)
}

// describeCall returns the request for an API. Without a mode, the X-Forwarded headers may be the caller's own.
func (q *proxyCheck) describeCall() gateway.Request {
	call := gateway.Request{
		HasOverride:         q.overridesPath || q.overridesMethod,
		SharesServer:        q.sharesServer(),
		PlaceholdersAreText: !q.askedAt.readsPlaceholders(),
	}
	if mode, _ := q.mode(); mode != hosted.ProxyModeUnknown {
		call.Method = q.method
		call.URI = q.uri
	} else if q.appended != nil {
		call.Method = q.appended.Method
		call.URI = q.appended.URI
	}
	return call
}
