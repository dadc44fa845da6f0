package bench

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Scenario is one kind of load.
type Scenario struct {
	Name    string
	Summary string
	Foreign bool   // any OAuth 2 server can be measured with it
	subject string // for the title of the report
	prepare func(ctx context.Context, s *fixtures) (*load, error)
}

var scenarios = []Scenario{
	{"introspect", "introspect a mix of valid, revoked, expired and malformed tokens", true, "token checks", prepareIntrospect},
	{"introspect-batch", "introspect valid tokens in batches of 100", false, "token checks in batches", prepareIntrospectBatch},
	{"forward-auth", "send valid tokens to /auth/verify, the way a reverse proxy does", false, "forward authentication", prepareForwardAuth},
	{"verify", "call a protected route with a bearer token", false, "a protected route", prepareVerify},
	{"login", "sign in with a password", false, "password sign-ins", prepareLogin},
	{"refresh", "send token refresh requests, with a separate session for each connection", false, "token refreshes", prepareRefresh},
	{"authorize", "simulate signed-out browsers that send authorization requests", false, "authorization requests", prepareAuthorize},
	{"service-token", "request service tokens with the client credentials grant", true, "service tokens", prepareServiceToken},
	{"revoke", "revoke new tokens, and then introspect them on another node", false, "revocations", prepareRevoke},
	{"mixed", "send a realistic mix of requests, most of which are introspections", false, "mixed requests", prepareMixed},
	{"failover", "kill a node under load, and measure how many requests fail and for how long", false, "a node failure", prepareFailover},
}

// Scenarios returns all of them.
func Scenarios() []Scenario { return slices.Clone(scenarios) }

func find(name string) (Scenario, error) {
	var names []string
	for _, s := range scenarios {
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}
	return Scenario{}, fmt.Errorf("there is no scenario %q: choose one of %s", name, strings.Join(names, ", "))
}
