package bench

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"

	"github.com/keystone-auth/keystone/api"
)

// defaultUsers is how many users a scenario creates if the plan does not say.
const defaultUsers = 16

func (s *fixtures) users() int {
	if s.plan.Users > 0 {
		return s.plan.Users
	}
	return defaultUsers
}

func prepareVerify(ctx context.Context, s *fixtures) (*load, error) {
	people, err := s.people(ctx, s.users())
	if err != nil {
		return nil, err
	}

	open, err := s.sessions(ctx, people, len(people))
	if err != nil {
		return nil, err
	}

	requests := make([]request, len(open))
	for i, a := range open {
		requests[i] = s.profile(a.AccessToken)
	}

	return &load{
		operations: []string{"verify"},
		step:       func(w *worker) { w.call(0, &requests[w.random.IntN(len(requests))], ok) },
	}, nil
}

func (s *fixtures) profile(token string) request {
	return request{method: "GET", path: s.paths.profile, authorization: "Bearer " + token}
}

func prepareLogin(ctx context.Context, s *fixtures) (*load, error) {
	people, err := s.people(ctx, s.users())
	if err != nil {
		return nil, err
	}

	requests := s.logins(people)
	return &load{
		operations: []string{"login"},
		step:       func(w *worker) { w.call(0, &requests[w.random.IntN(len(requests))], ok) },
	}, nil
}

func (s *fixtures) logins(people []person) []request {
	requests := make([]request, len(people))
	for i, p := range people {
		form := url.Values{"grant_type": {"password"}, "username": {p.username}, "password": {p.password}}
		requests[i] = request{method: "POST", path: s.paths.token, body: form.Encode() + s.clientOfPeople()}
	}
	return requests
}

// clientOfPeople returns the client credentials to append to a form, if the target lists existing users.
func (s *fixtures) clientOfPeople() string {
	if s.site.Usernames == nil {
		return ""
	}
	return "&client_id=" + url.QueryEscape(s.site.ClientID) + "&client_secret=" + url.QueryEscape(s.site.ClientSecret)
}

func prepareServiceToken(ctx context.Context, s *fixtures) (*load, error) {
	if s.paths.service == "" {
		return nil, errors.New("this scenario needs the server's token endpoint: set --token-url")
	}

	p, err := s.program(ctx, tokenSeconds)
	if err != nil {
		return nil, err
	}

	r := s.grant(p)
	return &load{operations: []string{"service-token"}, step: func(w *worker) { w.call(0, r, ok) }}, nil
}

// AuthorizationRequest builds a typical authorization request with Callback as the redirect URI. The "moved" parameter makes a node answer
// under any host name, instead of redirecting to the public URL.
func AuthorizationRequest(clientID, challenge string) url.Values {
	return url.Values{
		"client_id": {clientID}, "redirect_uri": {Callback}, "response_type": {"code"}, "scope": {"openid profile email"},
		"state": {"af0ifjsldkj-af0ifjsldkj-af0ifjsldkj"}, "nonce": {"n-0S6_WzA2Mj-n-0S6_WzA2Mj"},
		"code_challenge": {challenge}, "code_challenge_method": {"S256"}, "moved": {"1"},
	}
}

func prepareAuthorize(ctx context.Context, s *fixtures) (*load, error) {
	p, err := s.application(ctx)
	if err != nil {
		return nil, err
	}

	r := &request{
		method: "GET",
		path:   "/oauth2/authorize?" + AuthorizationRequest(p.id, "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM").Encode(),
	} // the example in RFC 7636
	return &load{operations: []string{"authorize"}, step: func(w *worker) { w.call(0, r, redirects) }}, nil
}

// redirects checks that the response is a redirect.
func redirects(status int, body []byte) (outcome, string) {
	if status == 303 {
		return answered, ""
	}
	return failed, refusal(status, body)
}

// chain holds a session's current refresh token. Each token can be used once.
type chain struct{ refresh string }

// next rotates the refresh token and returns the new access token, or "". If the response is lost, the next call reuses the old token, as a
// real client would. The server recognizes that as a retry.
func (c *chain) next(s *fixtures, w *worker, operation int) string {
	body, good := w.call(operation, &request{
		method: "POST",
		path:   s.paths.refresh,
		body:   "refresh_token=" + url.QueryEscape(c.refresh) + s.clientOfPeople(),
	}, ok)

	var a api.TokenResponse
	if good && json.Unmarshal(body, &a) == nil {
		c.refresh = a.RefreshToken
	}
	return a.AccessToken
}

// sessionEach opens a session for each connection. It uses dedicated users, because a user's hundredth session would end the oldest.
func (s *fixtures) sessionEach(ctx context.Context) ([]api.TokenResponse, error) {
	people, err := s.people(ctx, max(s.users(), (s.plan.Connections+49)/50))
	if err != nil {
		return nil, err
	}
	return s.sessions(ctx, people, s.plan.Connections)
}

// chains opens a session for each connection.
func (s *fixtures) chains(ctx context.Context) ([]chain, error) {
	open, err := s.sessionEach(ctx)
	if err != nil {
		return nil, err
	}

	chains := make([]chain, len(open))
	for i, a := range open {
		chains[i].refresh = a.RefreshToken
	}
	return chains, nil
}

func prepareRefresh(ctx context.Context, s *fixtures) (*load, error) {
	if s.population != nil && len(s.population.signedIn) >= s.plan.Connections { // with fewer, connections would wait for a person
		return s.refreshesOfPeople(), nil
	}

	if each := len(s.site.Sessions) / s.plan.Connections; each > 0 {
		return &load{operations: []string{"refresh"}, step: func(w *worker) {
			token := &s.site.Sessions[w.number*each+w.random.IntN(each)]
			c := chain{*token}
			c.next(s, w, 0)
			*token = c.refresh
		}}, nil
	}

	chains, err := s.chains(ctx)
	if err != nil {
		return nil, err
	}
	return &load{operations: []string{"refresh"}, step: func(w *worker) { chains[w.number].next(s, w, 0) }}, nil
}

// issueAndRevoke issues, revokes and introspects a token. The introspection goes to another node, because no node may report the token as
// active once the revocation is confirmed.
func (s *fixtures) issueAndRevoke(w *worker, p program, issue, revoke, ask int) {
	body, good := w.call(issue, s.grant(p), ok)
	var a api.TokenResponse
	if !good || json.Unmarshal(body, &a) != nil {
		return
	}

	if _, good := w.call(revoke, s.revocation(p, a.AccessToken), ok); !good {
		return
	}

	r := s.about(p.basic(), a.AccessToken)
	w.callBy(w.other, ask, &r, saysInactive)
}

func prepareRevoke(ctx context.Context, s *fixtures) (*load, error) {
	p, err := s.program(ctx, tokenSeconds)
	if err != nil {
		return nil, err
	}

	return &load{
		operations: []string{"service-token", "revoke", "introspect revoked"},
		step:       func(w *worker) { s.issueAndRevoke(w, p, 0, 1, 2) },
		notes:      []string{noteRevoke},
	}, nil
}
