package engine

import (
	"cmp"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

var slowVerdict = api.RecordedCheck{
	Reason:      "slow",
	Explanation: "The token was accepted, but the node was slow to answer. It was overloaded, or had to wait for the leader.",
	Remedy:      "Check the cluster with: keystone doctor",
}

// explainFailure returns the reason for the error with which a check has ended.
func (x *Exchange) explainFailure() *api.RecordedCheck {
	refusal, _ := RefusalOf(x.failure)
	check := &api.RecordedCheck{Reason: reasonOf(refusal), Explanation: refusal.Message}
	for _, field := range refusal.Fields {
		check.Explanation += " The field " + field.Field + " " + field.Message + "."
	}

	if x.badBearer != nil && refusal.Code == iam.InvalidToken {
		check = x.badBearer
	}

	// At VerifyPath, the caller's token is the one that is checked.
	status := StatusOf(refusal.Code, false)
	refusesCaller := status == fasthttp.StatusUnauthorized || status == fasthttp.StatusForbidden
	if refusesCaller && x.Route.Path != VerifyPath {
		check.Reason = "caller_" + check.Reason
		check.Explanation = "The token was not checked, because the service that asked was refused. " + check.Explanation
	}
	return check
}

// reasonOf returns the most exact word that a refusal has.
func reasonOf(refusal *iam.Error) string {
	switch {
	case refusal.Code == iam.Unauthorized:
		return "no_credentials"
	case refusal.Code == iam.RateLimitExceeded: // its cause is about sign-ins
		return string(refusal.Code)
	}
	return cmp.Or(refusal.CheckReason, string(iam.CauseOf(refusal)), string(refusal.Code))
}

// askingClient returns the client that has asked, or the application that a reverse proxy has named. It returns "" if
// there is no such client, so that nobody can invent labels for a metric.
func (s *Server) askingClient(rt *Route, caller oauth.Caller, query *fasthttp.Args, inHeader []byte) string {
	if rt.Path == VerifyPath {
		named := cmp.Or(string(inHeader), string(query.Peek("application")), string(query.Peek("audience")))
		return s.knownClient(named)
	}

	if client, isClient := s.callingClient(caller); isClient {
		return client.ClientID
	}
	return ""
}

// claimedClient returns the client as which an introspection has tried to authenticate, or "". The request may have
// been refused before its credentials were read.
func (x *Exchange) claimedClient() string {
	if x.Route.Path == VerifyPath {
		return ""
	}

	claimed := x.presented
	scheme, value, _ := x.Authorization() // without a single header, the request names nobody
	if x.badBearer != nil {
		claimed = x.badBearer.Subject
	} else if isTokenScheme(scheme) {
		if claims, _ := x.server.View.VerifyKnown(value, x.Now); claims != nil {
			claimed = claims.Subject
		}
	} else if basic, isBasic := parseBasic(value); isBasic {
		claimed = basic.id
	}
	return x.server.knownClient(claimed)
}
