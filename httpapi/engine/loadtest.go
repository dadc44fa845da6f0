package engine

import (
	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// A load test lifts the limits on API calls, refreshes, successful sign-ins and authorization requests. The limits on
// guessing, registration and messages still apply.

// loadTest returns the load test that the request's pass belongs to.
func (x *Exchange) loadTest() oauth.LoadTest {
	if x.server.Limiter == nil {
		return oauth.LoadTest{}
	}
	pass := x.HTTP.Request.Header.Peek(api.LoadTestHeader)
	if len(pass) == 0 {
		return oauth.LoadTest{}
	}
	return x.server.OAuth.LoadTestOf(string(pass), x.Now)
}

func (x *Exchange) exemptsUser(user iam.ID) bool {
	return x.loadTest().CoversUser(x.server.State, user)
}

// exemptsRoute tells whether the request is exempt from its route's limit because of a load test.
func (x *Exchange) exemptsRoute() bool {
	test := x.loadTest()
	switch {
	case test.Client == "":
		return false
	case x.Route.Limit == LimitPage:
		return x.Route.Path == "/oauth2/authorize" && x.HTTP.IsGet() && test.Covers(x.Query("client_id"))
	case x.Route.Limit != LimitAPI && x.Route.Limit != LimitAPIOrCheck, x.Caller.Client == nil && x.Caller.Claims == nil:
		return false
	case x.Origin().Actor == test.Actor:
		return true
	}

	if user, person := x.Caller.User(); person {
		return test.CoversUser(x.server.State, user)
	}
	if x.Caller.Client != nil {
		return test.Covers(x.Caller.Client.ClientID)
	}
	return test.Covers(x.Caller.Claims.ClientID)
}

// overloadedByLoadTest tells whether an account of a load test was refused because the node was too busy. A wrong password for such an
// account is not part of the test, and counts like any other.
func (x *Exchange) overloadedByLoadTest(refusal *iam.Error, user iam.ID) bool {
	if refusal.Code != iam.TemporarilyUnavailable || user.IsZero() {
		return false
	}
	u, err := x.server.Login.UserByID(user)
	return err == nil && u.LoadTest
}
