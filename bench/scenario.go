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
	{"introspect", "introspection of many tokens: valid, revoked, expired and garbage ones", true, prepareIntrospect},
	{"introspect-batch", "introspection of valid tokens, 100 in a request", false, prepareIntrospectBatch},
	{"forward-auth", "checks of many valid tokens at /auth/verify, as a proxy sends them", false, prepareForwardAuth},
	{"verify", "a protected route with a bearer token", false, prepareVerify},
	{"login", "logins with a password", false, prepareLogin},
	{"refresh", "the exchange of refresh tokens, one session for each connection", false, prepareRefresh},
	{"authorize", "authorization requests from browsers that are not signed in", false, prepareAuthorize},
	{"service-token", "tokens for a client (client credentials)", true, prepareServiceToken},
	{"revoke", "revocations: each new token is revoked, and then introspected on another node", false, prepareRevoke},
	{"mixed", "a realistic day: mostly introspection, some of everything else", false, prepareMixed},
	{"failover", "introspections and refreshes while a node is killed, to count failures and their duration", false, prepareFailover},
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
