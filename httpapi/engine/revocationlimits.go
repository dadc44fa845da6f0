package engine

import (
	"cmp"
	"context"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A refused revocation leaves a token active. So no default limit applies to a caller who ends access and has the
// permission to do so.

// RevokeToken authenticates the caller like EnterClient, and revokes the token. The request counts toward the default limit only if
// there is nothing that the caller could revoke.
func (x *Exchange) RevokeToken(ctx context.Context, id, clientSecret, raw string) error {
	isFoundKey := x.isAnonymous(id) && secret.IsAPIKey(raw)
	if refusal := x.IdentifyClient(ctx, id, clientSecret); refusal != nil && !isFoundKey {
		// An imported key may be weak, so the limit applies before the answer tells whether it exists.
		if err := x.admitRoute(); err != nil || !x.isAnonymous(id) || !x.server.View.HasAPIKey([]byte(raw)) {
			return cmp.Or(err, refusal)
		}
	}

	index, err := x.server.OAuth.RevokeIfAdmitted(ctx, x.Caller, raw, x.Origin(), x.admitRouteAs)
	x.Reflects(index)
	return err
}

// isAnonymous tells whether a request has no credentials. Whoever has an API key could use it, and so may revoke it
// that way.
func (x *Exchange) isAnonymous(clientID string) bool {
	hasHeader := len(x.HTTP.Request.Header.Peek(fasthttp.HeaderAuthorization)) > 0
	return !hasHeader && clientID == "" && len(x.Form.Get(paramAssertion)) == 0
}

// endsAccess tells whether the request only ends sessions, tokens or keys, and its caller is allowed to do so.
func (x *Exchange) endsAccess() bool {
	switch x.Route.Path {
	case "/logout", "/oauth2/logout": // these pages write nothing unless there is a session to end
		return true
	case BasePath + "/auth/logout":
		return x.Caller.Claims != nil
	case BasePath + "/sessions": // that ends the caller's own token, so nobody can repeat it
		return x.Route.Revokes && x.Caller.Claims != nil && x.permit() == nil
	case BasePath + "/admin/cluster/epoch":
		return x.Caller.Grants(iam.ScopeAdminCluster)
	}

	switch x.Route.Action {
	case access.EndSessions, access.WithdrawConsent, access.RevokeUserKey, access.RevokeClientKey,
		access.LockUser, access.BlockUser, access.LockDownUser, access.LockDownClient, access.OffboardUser, access.DeleteUser, access.DeleteClient:
		return x.Route.Revokes && x.permit() == nil
	default:
		return false
	}
}
