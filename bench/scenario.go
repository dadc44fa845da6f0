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
	Foreign bool // any OAuth 2 server can be measured with it
	prepare func(ctx context.Context, s *fixtures) (*load, error)
}

var scenarios = []Scenario{
	{"introspect", "introspect a mix of valid, revoked, expired and malformed tokens", true, prepareIntrospect},
	{"introspect-batch", "introspect valid tokens in batches of 100", false, prepareIntrospectBatch},
	{"forward-auth", "send valid tokens to /auth/verify, the way a reverse proxy does", false, prepareForwardAuth},
	{"verify", "call a protected route with a bearer token", false, prepareVerify},
	{"login", "sign in with a password", false, prepareLogin},
	{"refresh", "send token refresh requests, with a separate session for each connection", false, prepareRefresh},
	{"authorize", "simulate signed-out browsers that send authorization requests", false, prepareAuthorize},
	{"service-token", "request service tokens with the client credentials grant", true, prepareServiceToken},
	{"revoke", "revoke new tokens, and then introspect them on another node", false, prepareRevoke},
	{"mixed", "send a realistic mix of requests, most of which are introspections", false, prepareMixed},
	{"failover", "kill a node under load, and measure how many requests fail and for how long", false, prepareFailover},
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
