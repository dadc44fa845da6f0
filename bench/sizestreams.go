package bench

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"time"
)

// The operations of a Demand, as reports name them.
const (
	opLogin        = "login"
	opIntrospect   = "introspect"
	opGateway      = "gateway-check"
	opRefresh      = "refresh"
	opServiceToken = "service-token"
	opLDAPBind     = "ldap-bind"
)

// requestKind is one part of a Demand.
type requestKind struct {
	operation, flag string
	singular, noun  string
	rate            float64
	maxP99          time.Duration
	prepare         func(ctx context.Context, s *fixtures) (*load, error)
}

// kinds returns the parts that have a rate. LDAP comes first, because its preparation fails if the cluster has no listener.
func (d Demand) kinds() []requestKind {
	return slices.DeleteFunc([]requestKind{
		{opLDAPBind, "ldap-binds", "LDAP bind", "LDAP binds", d.LDAPBinds, d.MaxP99, prepareLDAPBinds},
		{opLogin, "logins", "sign-in", "sign-ins", d.Logins, d.MaxLoginP99, prepareLogin},
		{opIntrospect, "checks", "token check", "token checks", d.Checks, d.MaxP99, prepareChecks},
		{opGateway, "gateway-checks", "gateway check", "gateway checks", d.GatewayChecks, d.MaxP99, prepareGatewayChecks},
		{opRefresh, "refreshes", "refresh", "refreshes", d.Refreshes, d.MaxP99, prepareRefresh},
		{opServiceToken, "service-tokens", "service token", "service tokens", d.ServiceTokens, d.MaxP99, prepareServiceToken},
	}, func(k requestKind) bool { return k.rate == 0 })
}

func (d Demand) hasChecks() bool { return d.Checks+d.GatewayChecks > 0 }

// describe writes a multiple of the load, such as "20 sign-ins and 5,000 token checks per second".
func (d Demand) describe(factor float64) string {
	var parts []string
	for _, k := range d.kinds() {
		rate, noun := FormatRate(factor*k.rate), k.noun
		if rate == "1" {
			noun = k.singular
		}
		parts = append(parts, rate+" "+noun)
	}

	if last := len(parts) - 1; last > 0 {
		parts = []string{strings.Join(parts[:last], ", "), parts[last]}
	}
	return strings.Join(parts, " and ") + " per second"
}

// stream sends one kind of request. Each has its own connections, so that slow sign-ins can't hold token checks up in the load generator.
type stream struct {
	requestKind
	phase *phase
}

func (s *fixtures) streams(ctx context.Context, d Demand) (all []stream, _ error) {
	mostPerNode := s.plan.Connections
	for _, k := range d.kinds() {
		needed := math.Ceil(d.UpTo * k.rate * k.maxP99.Seconds() / float64(len(s.nodes))) // for all requests that may be under way
		perNode := int(min(needed, float64(mostPerNode)))
		if left := len(s.nodes) - 1; s.options.StopNode != nil { // so that the nodes that are left get equal shares too
			perNode = max(left, perNode-perNode%left)
		}

		s.plan.Connections = len(s.nodes) * perNode
		l, err := k.prepare(ctx, s)
		if err != nil {
			return nil, err
		}

		p := newPhase(ctx, s.nodes, s.plan, l)
		s.made = append(s.made, func(context.Context) error { p.close(); return nil })
		all = append(all, stream{k, p})
	}
	return all, nil
}

// connect opens the connections before a step, so that their handshakes are not measured.
func (st stream) connect(ctx context.Context, nodes []node) {
	if st.operation == opLDAPBind { // which has opened its own
		return
	}

	var all sync.WaitGroup
	for _, w := range st.phase.workers {
		c := w.conn
		home := w.number % len(nodes)
		if c.nodes[c.at].url != nodes[home].url { // it switched away from an overloaded node, or a node was stopped
			c.close()
		}
		c.nodes, c.at = nodes, home

		// A node soon closes a connection that has never sent a request. After an error, the step tries again and counts it.
		all.Go(func() { _, _, _ = c.do(ctx, &request{method: "GET", path: "/health/live"}) })
	}

	all.Wait()
}

// startStreams runs all streams at once, at a multiple of their rates. wait returns a round for each.
func startStreams(ctx context.Context, streams []stream, factor float64, duration time.Duration) (wait func() []Round) {
	rounds := make([]Round, len(streams))
	var all sync.WaitGroup
	for i, st := range streams {
		st.phase.plan.Rate = factor * st.rate
		all.Go(func() { rounds[i] = st.phase.run(ctx, duration, func(Second) {}) })
	}

	return func() []Round {
		all.Wait()
		return rounds
	}
}

// prepareChecks introspects valid tokens. Unlike prepareIntrospect it revokes none, because the Demand has no such writes.
func prepareChecks(ctx context.Context, s *fixtures) (*load, error) {
	by, pick, err := s.tokensToCheck(ctx)
	question := s.about(by.basic(), "")
	return &load{operations: []string{opIntrospect}, step: func(w *worker) {
		r := question
		r.token = pick(w)
		w.call(0, &r, saysActive)
	}}, err
}

// tokensToCheck returns a client that may introspect the tokens of the people, or else of a service. pick chooses
// at random, because people don't take turns. In a fixed order, a cache that is slightly too small would always miss.
func (s *fixtures) tokensToCheck(ctx context.Context) (by program, pick func(*worker) string, err error) {
	if s.population != nil {
		people := s.population.signedIn
		pick = func(w *worker) string { return *people[w.random.IntN(len(people))].access.Load() }
		return s.population.service, pick, nil
	}

	if by, err = s.program(ctx, tokenSeconds); err != nil {
		return by, nil, err
	}

	tokens, err := s.tokens(ctx, by, max(1, s.plan.Tokens))
	return by, s.nextToken(tokens), err
}
