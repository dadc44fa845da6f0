package httpapi_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
)

// revocable is a kind of token, with the callers who revoke it and those who are refused. The others get a success that
// changes nothing.
type revocable struct {
	issue             func() string
	revokers, refused []string
}

// revocationStage has an application with two APIs, and every kind of caller around it.
type revocationStage struct {
	*stack
	front   api.Client
	callers map[string]func(call) call
}

func newRevocationStage(t *testing.T) *revocationStage {
	s := &revocationStage{stack: newStack(t)}
	client := func(id, fields string) api.Client {
		return s.makeClient(`{"client_id":"` + id + `","name":"` + id + `",` + fields + `}`)
	}
	bySecret := func(c api.Client) func(call) call {
		return func(r call) call { return r.with(c.ClientID, c.ClientSecret) }
	}
	byToken := func(issue func() string) func(call) call {
		return func(r call) call { return r.as(issue()) }
	}

	key := newSigner(t)
	trades := client("trades", `"protocol":"api","audiences":["https://trades.test"]`)
	client("ledger", `"protocol":"api","audiences":["https://ledger.test"],"jwks":`+key.keys())
	other := client("other", `"protocol":"api","audiences":["https://other.test"]`)
	s.front = client("front", `"audiences":["https://trades.test","https://ledger.test"]`)
	backend := client("backend", `"audiences":["https://trades.test","https://ledger.test"],`+
		`"grant_types":["client_credentials","`+oauth.GrantTokenExchange+`"]`)
	stranger := client("stranger", `"audiences":["https://stranger.test"]`)
	janitor := client("janitor", `"scopes":["admin:tokens"]`)
	auditor := client("auditor", `"scopes":["read:tokens"]`)
	client("app", `"client_type":"public","grant_types":["password"],"audiences":["https://trades.test"]`)

	s.callers = map[string]func(call) call{
		"front's secret": bySecret(s.front),
		"front's form": func(r call) call {
			r.form += "&client_id=front&client_secret=" + s.front.ClientSecret
			return r
		},
		"front's token":     byToken(s.serviceTokenOf(s.front)),
		"backend's secret":  bySecret(backend),
		"backend's token":   byToken(s.serviceTokenOf(backend)),
		"stranger's secret": bySecret(stranger),
		"stranger's token":  byToken(s.serviceTokenOf(stranger)),
		"janitor's secret":  bySecret(janitor),
		"janitor's token":   byToken(s.serviceTokenOf(janitor)),
		"auditor's secret":  bySecret(auditor),
		"auditor's token":   byToken(s.serviceTokenOf(auditor)),
		"API's secret":      bySecret(trades),
		"API's token": byToken(func() string {
			trade := postForm("/oauth2/token", "grant_type=client_credentials&"+key.assertion("ledger"))
			return get[api.TokenResponse](s.stack, trade).AccessToken
		}),
		"other API's secret": bySecret(other),
		"public client": func(r call) call {
			r.form += "&client_id=app"
			return r
		},
		"owner's token":         byToken(func() string { return s.user.AccessToken }),
		"bob's token":           byToken(func() string { return s.other.AccessToken }),
		"administrator's token": byToken(func() string { return s.admin.AccessToken }),
	}
	return s
}

func (s *revocationStage) serviceTokenOf(c api.Client) func() string {
	return func() string {
		return get[api.TokenResponse](s.stack, grant(c, "grant_type", "client_credentials")).AccessToken
	}
}

func (s *revocationStage) signIn() api.TokenResponse {
	return get[api.TokenResponse](s.stack, passwordGrant(s.front, "alice", password))
}

func (s *revocationStage) tokens() map[string]revocable {
	access := func() string { return s.signIn().AccessToken }
	beforeAdmission := func() string {
		s.operate(patch("/admin/clients/trades", `{"allowed_roles":["admin"]}`))
		defer s.operate(patch("/admin/clients/trades", `{"allowed_roles":[]}`))
		return access()
	}
	exchanged := func() string {
		exchange := exchanging(api.Client{}, access())
		return get[api.TokenResponse](s.stack, s.callers["backend's secret"](exchange)).AccessToken
	}
	apiKey := func() string {
		return get[api.APIKey](s.stack, s.asRoot(post("/admin/clients/front/api-keys", `{"name":"job"}`))).Key
	}

	admins := []string{"administrator", "janitor's token"}
	readers := []string{"janitor's secret", "auditor"}
	with := func(callers []string, more ...string) []string { return slices.Concat(callers, more) }

	return map[string]revocable{
		"access token":           {access, with(admins, "front", "owner", "API"), with(readers, "backend")},
		"token before admission": {beforeAdmission, with(admins, "front", "owner", "API"), with(readers, "backend")},
		"exchanged token":        {exchanged, with(admins, "backend", "owner", "API"), with(readers, "front")},
		"service token":          {s.serviceTokenOf(s.front), with(admins, "front", "API"), with(readers, "backend")},
		"refresh token": {
			func() string { return s.signIn().RefreshToken },
			with(admins, "front", "owner"), with(readers, "backend", "API"),
		},
		"API key": {apiKey, []string{""}, nil},
	}
}

// works asks as somebody who can see the token: its client for a refresh token, and else an administrator.
func (s *revocationStage) works(raw string) bool {
	ask := postForm("/oauth2/introspect", "token_type_hint=refresh_token&token="+raw)
	return s.isShownTo("administrator's token", ask) || s.isShownTo("front's secret", ask)
}

func (s *revocationStage) isShownTo(caller string, ask call) bool {
	return strings.Contains(s.do(s.public, s.callers[caller](ask)).body, `"active":true`)
}

func TestRevokedIsTrueOrTheAnswerIsAnError(t *testing.T) {
	s := newRevocationStage(t)

	for _, path := range []string{"/oauth2/revoke", v1 + "/auth/revoke"} {
		for kind, token := range s.tokens() {
			raw := token.issue()

			for caller, authenticate := range s.callers {
				label := path + ", " + kind + ", " + caller
				isCaller := func(prefix string) bool { return strings.HasPrefix(caller, prefix) }
				if !s.works(raw) {
					t.Fatalf("%s: the token does not work beforehand", label)
				}

				a := s.do(s.public, authenticate(postForm(path, "token="+raw)))
				works := s.works(raw)

				switch {
				case slices.ContainsFunc(token.revokers, isCaller):
					if a.status != 200 || works {
						t.Errorf("%s: want a revocation, got %d %s; the token works: %v", label, a.status, a.body, works)
					}
				case slices.ContainsFunc(token.refused, isCaller):
					if a.status != 400 || !strings.Contains(a.body, `"unauthorized_client"`) || !works {
						t.Errorf("%s: want a refusal, got %d %s; the token works: %v", label, a.status, a.body, works)
					}
				case a.status != 200 || !works || s.isShownTo(caller, postForm("/oauth2/introspect", "token="+raw)):
					t.Errorf("%s: want a hidden token, got %d %s; the token works: %v", label, a.status, a.body, works)
				}

				if works {
					continue
				}
				if again := s.do(s.public, s.callers["backend's secret"](postForm(path, "token="+raw))); again.status != 200 {
					t.Errorf("%s: the revoked token gets %d %s", label, again.status, again.body)
				}
				raw = token.issue()
			}
		}
	}
}

func TestLogoutEndsEveryKindOfBearerToken(t *testing.T) {
	s := newRevocationStage(t)

	for kind, token := range s.tokens() {
		raw := token.issue()
		a := s.do(s.public, post("/auth/logout", "").as(raw))

		isBearer := kind != "refresh token" && kind != "API key"
		if works := s.works(raw); (a.status == 200) != isBearer || works == isBearer {
			t.Errorf("%s: %d %s; the token works: %v", kind, a.status, a.body, works)
		}
	}
}

func TestAdministratorsTokenForOthersGetsNoEmptySuccess(t *testing.T) {
	s := newRevocationStage(t)
	sweeper := s.makeClient(`{"client_id":"sweeper","name":"Sweeper","scopes":["admin:tokens"],"audiences":["https://z.test"]}`)
	own := s.serviceTokenOf(sweeper)()
	revoke := func(raw string) call { return postForm("/oauth2/revoke", "token="+raw).as(own) }

	advice := []string{"unauthorized_client", "own audience"}
	s.run([]scenario{
		{"another client's token", revoke(s.signIn().AccessToken), 400, advice, nil},
		{"no token", revoke("nonsense"), 400, advice, nil},
		{"its own token", revoke(own), 200, nil, nil},
	})
}
