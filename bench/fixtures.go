package bench

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

// hands is the number of goroutines that create test data. fewHands is used when each item needs a password hash.
const (
	hands    = 16
	fewHands = 4
)

// fixtures creates a scenario's test data, and tracks it for removal after the run.
type fixtures struct {
	site    Target
	nodes   []node
	paths   paths
	plan    Plan
	options Options
	foreign bool
	prefix  string // of the names; "": bench
	made    []func(ctx context.Context) error

	cluster     api.Cluster      // zero if it is not known
	population  *population      // nil unless the plan has people
	gateway     *gateway         // nil unless the load has its checks
	admins      []*client.Client // one for each node, if a node may be stopped
	inAnalytics atomic.Bool      // some users could not be marked as those of a load test
}

// removeAll removes the test data in the reverse order of its creation. It continues even if ctx ends.
func (s *fixtures) removeAll(ctx context.Context) error {
	if len(s.made) > 0 {
		s.options.Say("removing the benchmark's test data")
	}

	var errs []error
	ctx = context.WithoutCancel(ctx)
	prefix := cmp.Or(s.prefix, "bench-")
	if s.admins != nil && !hasMajority(s.awaitStatus(ctx, hasMajority)) {
		return fmt.Errorf("can't remove the benchmark's test data, because no node with a majority answers. "+
			"Start the nodes again, and delete the users and clients whose names begin with %q", prefix)
	}

	if s.population != nil {
		if err := s.deletePeople(ctx); err != nil {
			errs = append(errs, err)
		}
	}

	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()

	for _, remove := range slices.Backward(s.made) {
		if err := remove(ctx); err != nil {
			errs = append(errs, err)
		}
	}

	if len(errs) > 0 { // there may be a thousand, mostly with one cause
		return fmt.Errorf("can't remove all of the benchmark's test data, so delete the users and clients whose names begin with %q (failed deletions: %d): %w",
			prefix, len(errs), errs[0])
	}
	return nil
}

// name returns a unique name for a test object.
func (s *fixtures) name(of string) string {
	var b [6]byte
	_, _ = rand.Read(b[:])
	return cmp.Or(s.prefix, "bench") + "-" + of + "-" + hex.EncodeToString(b[:])
}

// program is a client with its secret.
type program struct{ id, secret string }

// basic returns the client's HTTP Basic Authorization header (RFC 6749 §2.3.1).
func (p program) basic() string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(p.id)+":"+url.QueryEscape(p.secret)))
}

// createClient creates a client that is removed at the end. It waits for the response even if the run is interrupted,
// because the client could otherwise be left behind.
func (s *fixtures) createClient(ctx context.Context, r api.CreateClientRequest) (program, error) {
	if err := ctx.Err(); err != nil {
		return program{}, err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()

	made, err := s.site.Admin.CreateClient(ctx, r)
	if err != nil {
		return program{}, err
	}

	s.made = append(s.made, func(ctx context.Context) error { return s.site.Admin.DeleteClient(ctx, made.ClientID) })
	return program{made.ClientID, made.ClientSecret}, nil
}

// program creates a client with the given token lifetime. Without administrator access, it returns the target's existing client.
func (s *fixtures) program(ctx context.Context, seconds int64) (program, error) {
	if s.site.Admin == nil {
		return program{s.site.ClientID, s.site.ClientSecret}, nil
	}

	r := api.CreateClientRequest{
		ClientID:            s.name("client"),
		Name:                "Load test",
		Description:         "made by keystone bench, which removes it at its end",
		AccessTokenLifetime: seconds,
	}
	if s.gateway != nil {
		r.Audiences = []string{s.gateway.audience}
	}

	p, err := s.createClient(ctx, r)
	if err != nil {
		return program{}, fmt.Errorf("can't create a test client: %w", err)
	}
	return p, s.known(ctx, p)
}

// Callback is the redirect URI of the test applications. Nothing listens there.
const Callback = "http://127.0.0.1/callback"

// application creates a client that users can sign in to.
func (s *fixtures) application(ctx context.Context) (program, error) {
	if err := s.needAdmin(); err != nil {
		return program{}, err
	}

	r := api.CreateClientRequest{
		ClientID:    s.name("app"),
		Name:        "Load test",
		Description: "made by keystone bench, which removes it at its end",
	}

	r.RedirectURIs, r.GrantTypes = []string{Callback}, []string{"authorization_code", "client_credentials"}
	p, err := s.createClient(ctx, r)
	if err != nil {
		return program{}, fmt.Errorf("can't create a test application: %w", err)
	}
	return p, s.known(ctx, p)
}

// known waits until every node accepts a newly created client.
func (s *fixtures) known(ctx context.Context, p program) error {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()

	for i := range s.nodes {
		c := newConn(s.nodes[i:i+1], 0)
		defer c.close()

		var cause error // of the first attempt: the last one may only have run out of time
		for {
			status, body, err := c.do(ctx, s.grant(p))
			if err == nil && (status == 200 || status == 429) { // rate limiting is reported by the run itself
				break
			}

			cause = cmp.Or(cause, err, errors.New(refusal(status, body)))
			select {
			case <-time.After(10 * time.Millisecond):
			case <-ctx.Done():
				return fmt.Errorf("%s does not accept the benchmark's test client: %w", s.nodes[i].url, cause)
			}
		}
	}
	return nil
}

// grant builds a client credentials request.
func (s *fixtures) grant(p program) *request {
	return &request{method: "POST", path: s.paths.service, authorization: p.basic(), body: "grant_type=client_credentials"}
}

// token gets an access token from the token endpoint.
func (s *fixtures) token(ctx context.Context, c *conn, p program) (string, error) {
	status, body, err := c.do(ctx, s.grant(p))
	if err != nil {
		return "", err
	}

	var a api.TokenResponse
	if status != 200 || json.Unmarshal(body, &a) != nil || a.AccessToken == "" {
		return "", fmt.Errorf("the token endpoint answered %s", refusal(status, body))
	}
	return a.AccessToken, nil
}

// tokens issues tokens to a client. It prefers the administrator's connection, because the operator's socket has no rate limit.
func (s *fixtures) tokens(ctx context.Context, p program, count int) ([]string, error) {
	s.options.Say(fmt.Sprintf("issuing %d tokens", count))
	issue := func(ctx context.Context, c *conn) (string, error) {
		if s.site.Admin != nil {
			a, err := s.site.Admin.ServiceToken(ctx, api.ServiceTokenRequest{ClientID: p.id, ClientSecret: p.secret})
			return a.AccessToken, err
		}
		return s.token(ctx, c, p)
	}

	made := make([]string, count)
	err := s.each(ctx, count, hands, func(ctx context.Context, i int, c *conn) (err error) {
		made[i], err = issue(ctx, c)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("can't get test tokens: %w", err)
	}
	return made, nil
}

// Issue returns the target with tokens that several runs can share, because issuing a million takes minutes. Each token has already been
// introspected once. The caller must call remove.
func Issue(ctx context.Context, site Target, count int) (stocked Target, remove func(context.Context) error, err error) {
	s := &fixtures{site: site, options: Options{Say: func(string) {}}}
	if s.nodes, s.paths, err = site.resolve(); err != nil {
		return site, nil, err
	}

	p, err := s.program(ctx, tokenSeconds)
	if err == nil {
		site.Tokens, err = s.tokens(ctx, p, count)
	}

	if err == nil {
		err = s.each(ctx, count, 4*hands, func(ctx context.Context, i int, c *conn) error {
			question := s.about(p.basic(), site.Tokens[i])
			status, body, err := c.do(ctx, &question)
			if result, kind := saysActive(status, body); err == nil && result != answered {
				err = errors.New("introspection of a newly issued token failed: " + DescribeKind(kind))
			}
			return err
		})
	}

	if err != nil {
		return site, nil, errors.Join(err, s.removeAll(ctx))
	}

	site.Admin, site.ClientID, site.ClientSecret = nil, p.id, p.secret
	return site, s.removeAll, nil
}

// each calls do for 0 to count-1 on up to hands goroutines, each with its own connection.
func (s *fixtures) each(ctx context.Context, count, hands int, do func(ctx context.Context, i int, c *conn) error) error {
	var next atomic.Int64
	g, ctx := errgroup.WithContext(ctx)
	for hand := range min(hands, count) {
		g.Go(func() error {
			c := newConn(s.nodes, hand)
			defer c.close()

			for {
				i := int(next.Add(1) - 1)
				if i >= count {
					return nil
				}
				if err := do(ctx, i, c); err != nil {
					return err
				}
			}
		})
	}
	return g.Wait()
}

// newPassword generates the password that the test users share. They have no privileges, and are removed after the run.
func newPassword() string { return "Bench-7-" + rand.Text() }

// person is a user that the bench made.
type person struct{ username, password string }

// people creates test users, unless the target lists existing users.
func (s *fixtures) people(ctx context.Context, count int) (named []person, _ error) {
	for _, name := range s.site.Usernames {
		named = append(named, person{name, s.site.Password})
	}

	if named != nil {
		return named, nil
	}
	if err := s.needAdmin(); err != nil {
		return nil, err
	}

	s.options.Say(fmt.Sprintf("creating %d users", count))
	made, password := make([]person, count), newPassword()
	s.made = append(s.made, func(ctx context.Context) error {
		return s.each(ctx, count, hands, func(ctx context.Context, i int, _ *conn) error {
			if made[i].username == "" {
				return nil
			}
			return s.site.Admin.DeleteUser(ctx, made[i].username)
		})
	})

	err := s.each(ctx, count, fewHands, func(ctx context.Context, i int, _ *conn) error {
		p := person{s.name("user"), password}
		err := ctx.Err()
		if err == nil { // a request that is broken off may still create the user, whom nobody would remove
			err = s.createUser(context.WithoutCancel(ctx), p)
		}
		if err == nil {
			made[i] = p
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("can't create the test users: %w", blameHashing(err))
	}
	return made, nil
}

// createUser keeps the user out of the analytics, if the administrator may ask for it. The user has no email address,
// so nothing can send mail.
func (s *fixtures) createUser(ctx context.Context, p person) error {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()

	r := api.CreateUserRequest{Username: p.username, Password: p.password, LoadTest: true}
	if !s.inAnalytics.Load() {
		if _, err := s.site.Admin.CreateUser(ctx, r); client.CodeOf(err) != "forbidden" {
			return err
		}
	}

	s.inAnalytics.Store(true)
	r.LoadTest = false
	_, err := s.site.Admin.CreateUser(ctx, r)
	return err
}

// awaitAbandoned lets the nodes finish the sign-ins that timed out here. They would slow the next step down, or count as failed
// sign-ins once their users are deleted.
func (s *fixtures) awaitAbandoned(ctx context.Context, last Round) {
	if last.operation(opLogin).Kinds[kindTimedOut] > 0 {
		s.options.Say("waiting for the nodes to finish the sign-ins that timed out")
		sleepUntil(ctx, time.Now().Add(answerTimeout))
	}
}

func (s *fixtures) needAdmin() error {
	switch {
	case s.site.Admin != nil:
		return nil
	case s.site.foreign() && s.plan.Exempt:
		return errors.New("--exempt can't be combined with --token-url or --introspect-url, because it can't turn off another server's rate limits")
	}
	return errors.New("this scenario creates test accounts, so it needs administrator access to the Keystone cluster. " +
		"Pass a node's data folder to --data, or set KEYSTONE_TOKEN to an administrator's token")
}

// sessions logs in count times, cycling through the users, and returns the token responses.
func (s *fixtures) sessions(ctx context.Context, people []person, count int) ([]api.TokenResponse, error) {
	s.options.Say(fmt.Sprintf("logging in %d times", count))
	made := make([]api.TokenResponse, count)
	err := s.each(ctx, count, fewHands, func(ctx context.Context, i int, _ *conn) (err error) {
		p := people[i%len(people)]
		made[i], err = s.site.Admin.Login(ctx, api.TokenRequest{Username: p.username, Password: p.password})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("the test users can't log in: %w", blameHashing(err))
	}
	return made, nil
}

func (s *fixtures) revocation(p program, token string) *request {
	r := s.about(p.basic(), token)
	r.path = s.paths.revoke
	return &r
}

// revoke revokes a token. Once it succeeds, no node may report the token as active.
func (s *fixtures) revoke(ctx context.Context, c *conn, p program, token string) error {
	status, body, err := c.do(ctx, s.revocation(p, token))
	if err != nil {
		return err
	}
	if status != 200 {
		return fmt.Errorf("the revocation endpoint answered %s", refusal(status, body))
	}
	return nil
}

// refusal describes an unexpected response by its status and its error code, if any.
func refusal(status int, body []byte) string {
	var p struct {
		Code string `json:"error"`
	}
	if json.Unmarshal(body, &p) == nil && p.Code != "" && len(p.Code) < 64 {
		return fmt.Sprintf("%d %s", status, p.Code)
	}
	return fmt.Sprintf("%d", status)
}

// ok judges a response by its status alone.
func ok(status int, body []byte) (outcome, string) {
	if status == 200 {
		return answered, ""
	}
	return failed, refusal(status, body)
}
