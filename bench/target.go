package bench

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// Target is what is put under load: nodes of a Keystone cluster, or any OAuth 2 server.
type Target struct {
	// Nodes are the addresses of the nodes, such as http://127.0.0.1:8000. The connections are spread over
	// them.
	Nodes []string
	// Inside says where to connect instead, for those of the Nodes whose published ports are out of reach.
	Inside map[string]InsideAddresses
	// Sessions are existing refresh tokens that the refresh scenario picks at random. It replaces each used token with its successor.
	Sessions []string
	// Usernames are existing users to use instead of new ones. They sign in to ClientID with Password, and own the Sessions.
	Usernames []string
	Password  string
	// Roots are the trusted CAs for https addresses. If nil, the system's roots are used.
	Roots *x509.CertPool
	// Admin creates and removes the test data. It is nil if the server is not Keystone or nothing may be created. ClientID and ClientSecret
	// must then belong to an existing client.
	Admin        *client.Client
	ClientID     string
	ClientSecret string
	// Tokens are existing tokens of ClientID to use instead of new ones. See Issue.
	Tokens []string
	// Turn, if set, makes the run use only Tokens, in order. If nil, tokens are picked at random.
	Turn *Turn
	// Endpoints of a foreign server, whole URLs on one host. Empty: those of Keystone on the Nodes.
	TokenURL, IntrospectURL, RevokeURL, VerifyURL string
	// MetricsToken lets the test read the metrics of nodes that require it.
	MetricsToken string
	// AdminUntil is when the token of Admin expires, if that is known.
	AdminUntil time.Time
	// AdminIsSocket says that Admin has no credentials that another node would accept.
	AdminIsSocket bool
}

// InsideAddresses are a node's listeners in a network of containers, as host:port.
type InsideAddresses struct{ HTTP, LDAP string }

// NodeURL is the URL of a node's API. A node announces host:port, or a URL if it speaks TLS.
func NodeURL(n api.Node) string {
	if strings.Contains(n.HTTP, "://") {
		return n.HTTP
	}
	return "http://" + n.HTTP
}

// paths are a server's endpoint paths.
type paths struct{ token, refresh, service, introspect, revoke, profile, verify string }

var keystonePaths = paths{ //nolint:gosec // paths, no secrets
	token:      "/api/v1/auth/token",
	refresh:    "/api/v1/auth/refresh",
	service:    "/api/v1/auth/service-token",
	introspect: "/api/v1/auth/introspect",
	revoke:     "/api/v1/auth/revoke",
	profile:    "/api/v1/users/profile",
	verify:     "/api/v1/auth/verify",
}

// foreign reports whether the target is a server other than Keystone.
func (s *Target) foreign() bool { return s.TokenURL != "" || s.IntrospectURL != "" }

// resolve parses the target's addresses into nodes and endpoint paths.
func (s *Target) resolve() ([]node, paths, error) {
	if s.foreign() {
		return s.resolveForeign()
	}

	var nodes []node
	for _, address := range s.Nodes {
		n, err := parseNode(address, s.Roots)
		if err != nil {
			return nil, paths{}, err
		}
		n.inside = s.Inside[address].HTTP
		nodes = append(nodes, n)
	}

	if nodes == nil && s.Admin != nil {
		return nil, paths{}, errors.New("the cluster reports no running node with an HTTP address. List the URLs of the nodes in --url")
	}
	if nodes == nil {
		return nil, paths{}, errors.New("there are no nodes to test: list their URLs in --url")
	}
	return nodes, keystonePaths, nil
}

func (s *Target) resolveForeign() ([]node, paths, error) {
	var p paths
	var found []node
	for _, e := range []struct {
		text string
		into *string
	}{{s.TokenURL, &p.service}, {s.IntrospectURL, &p.introspect}, {s.RevokeURL, &p.revoke}, {s.VerifyURL, &p.verify}} {
		if e.text == "" {
			continue
		}

		u, err := url.Parse(e.text)
		if err != nil {
			return nil, p, fmt.Errorf("%q is not a valid endpoint URL", e.text)
		}

		n, err := parseNode(e.text, s.Roots)
		if err != nil {
			return nil, p, err
		}
		if found == nil {
			found = []node{n}
		}
		if found[0].url != n.url {
			return nil, p, errors.New("all endpoints must be on one host: a run measures one server")
		}

		*e.into = u.RequestURI()
	}

	if s.ClientID == "" || s.ClientSecret == "" {
		return nil, p, errors.New("to test another OAuth 2 server, the benchmark needs client credentials: set --client-id and --client-secret-file")
	}
	return found, p, nil
}

// local tells whether a node runs on the machine of the bench.
func local(nodes []node) bool {
	own, _ := net.InterfaceAddrs()
	for _, n := range nodes {
		host, _, _ := net.SplitHostPort(n.address)
		ips, err := net.LookupIP(host)
		if err != nil {
			continue
		}

		for _, ip := range ips {
			if ip.IsLoopback() {
				return true
			}

			for _, a := range own {
				if network, ok := a.(*net.IPNet); ok && network.IP.Equal(ip) {
					return true
				}
			}
		}
	}
	return false
}

// removeTimeout limits the time for removing the test data.
const removeTimeout = 2 * time.Minute

// Options are the optional parts of a run, besides the plan.
type Options struct {
	Version  string       // of the program, for the report
	Say      func(string) // receives messages about the work before and after the load
	Progress func(Moment) // receives a progress update once per second
	// StopNode stops a node. Size calls it in a last step. The failover scenario calls it a third of the way through
	// the first round, and without it expects that somebody else stops a node.
	StopNode func(context.Context) error
	// Working receives the progress of preparing or removing the plan's people.
	Working func(Work)
}

// Run prepares a scenario and runs it as planned. It removes its test data afterwards, even if ctx ends.
func Run(ctx context.Context, site Target, scenario string, plan Plan, o Options) (*Report, error) {
	sc, err := find(scenario)
	if err != nil {
		return nil, err
	}
	if plan.People > 0 && sc.Name != opIntrospect {
		return nil, errors.New("only the scenario introspect can use active people")
	}

	return withFixtures(ctx, site, sc.Name, plan, o, func(s *fixtures, r *Report) (err error) {
		if plan.People > 0 {
			if r.People, err = s.preparePeopleForChecks(ctx); err != nil {
				return err
			}
			r.Notes = r.People.notes()
		}

		l, err := sc.prepare(ctx, s)
		if err != nil {
			return err
		}

		r.Notes = append(r.Notes, l.notes...)
		if err := run(ctx, s.nodes, r, l, s.options); err != nil {
			return err
		}

		s.awaitAbandoned(ctx, r.Rounds[len(r.Rounds)-1])
		r.Notes = append(r.Notes, r.judge()...)
		if sc.Name == "failover" {
			s.reportStopped(ctx, r)
		}

		r.Unusable = r.whyUnusable()
		return nil
	})
}

// withFixtures connects to the site, lets measure fill a report, and removes the test data.
func withFixtures(ctx context.Context, site Target, scenario string, plan Plan, o Options, measure func(*fixtures, *Report) error) (_ *Report, err error) {
	if err := plan.check(); err != nil {
		return nil, err
	}
	if plan.People > 0 && (site.Admin == nil || site.foreign()) {
		return nil, errors.New("--people creates test users, so it needs administrator access to a Keystone cluster")
	}

	nodes, paths, err := site.resolve()
	if err != nil {
		return nil, err
	}

	o = o.withDefaults()
	s := &fixtures{site: site, nodes: nodes, paths: paths, plan: plan, options: o, foreign: site.foreign()}
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = errInterrupted // in place of the error of whichever request was under way
		}
		err = errors.Join(err, s.removeAll(ctx))
	}()

	if site.Admin != nil {
		s.cluster, _ = site.Admin.Cluster(ctx) // the scenarios also work for an administrator who may not read it
	}

	for i := range s.nodes {
		if err := s.nodes[i].checkCertificate(ctx, s.cluster.Nodes); err != nil {
			return nil, err
		}
	}

	if plan.Exempt {
		if err := s.exempt(ctx); err != nil {
			return nil, err
		}
	}

	r := &Report{
		Format:   Format,
		Scenario: scenario,
		Started:  time.Now().UTC().Truncate(time.Second),
		Version:  o.Version,
		Plan:     plan,
		Machine:  machine(),
	}

	r.Machine.Local = local(nodes)
	for _, n := range nodes {
		r.Targets = append(r.Targets, n.url)
	}

	if err := measure(s, r); err != nil {
		return nil, err
	}
	if s.inAnalytics.Load() {
		r.Notes = append(r.Notes, noteInAnalytics)
	}
	return r, nil
}

func (o Options) withDefaults() Options {
	if o.Say == nil {
		o.Say = func(string) {}
	}
	if o.Progress == nil {
		o.Progress = func(Moment) {}
	}
	if o.Working == nil {
		o.Working = func(Work) {}
	}
	return o
}

// check refuses a plan that cannot be run.
func (p *Plan) check() error {
	switch {
	case p.Connections < 1 || p.Connections > 10_000:
		return errors.New("--connections must be a number from 1 to 10000")
	case p.Rate < 0 || p.Rate > 10_000_000:
		return errors.New("--rate must be a number of requests per second, at most 10000000")
	case p.Rounds < 1 || p.Rounds > 1000:
		return errors.New("--rounds must be a number from 1 to 1000")
	case p.Duration < 100*time.Millisecond || p.Duration > 24*time.Hour:
		return errors.New("--duration must be a duration from 100ms to 24h")
	case p.Warmup < 0 || p.Warmup > time.Hour:
		return errors.New("--warmup must be a duration from 0s to 1h")
	case p.P99 < 0 || p.P99 > answerTimeout:
		return errors.New("--p99 must be a duration of at most 10s")
	case p.Tokens < 0 || p.Tokens > 5_000_000:
		return errors.New("--tokens must be a number up to 5000000")
	case p.Users < 0 || p.Users > 100_000:
		return errors.New("--users must be a number up to 100000")
	case p.People < 0 || p.People > MaxPeople:
		return fmt.Errorf("--people must be a number up to %d", MaxPeople)
	}
	return nil
}

// Above these levels of CPU usage, the results reflect the load generator more than the server.
const (
	maxOwnCPU = 0.7 // of a machine of its own
	fullCPU   = 0.9
)

// judge returns the caveats that a reader needs to interpret the figures.
func (r *Report) judge() (notes []string) {
	var own, all []float64
	for _, round := range r.Rounds {
		own, all = append(own, round.OwnCPU), append(all, round.AllCPU)
	}

	mine, whole := SpreadOf(own).Median, SpreadOf(all).Median
	switch {
	case mine > maxOwnCPU:
		notes = append(notes, fmt.Sprintf(noteBottleneck, wholePercent(mine)))
	case r.Machine.Local && whole > fullCPU && r.Plan.Rate == 0:
		notes = append(notes, fmt.Sprintf(noteShared, wholePercent(mine/whole)))
	case whole > fullCPU:
		notes = append(notes, noteBusy)
	}

	if r.Plan.Exempt {
		notes = append(notes, noteExempt)
	}
	if r.Wrong() > 0 {
		notes = append(notes, noteWrong)
	}
	return notes
}
