//go:build clusters

package accessmodel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/identity/mfa/softkey"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestLocalAccounts(t *testing.T) {
	startSite(t, nil).checkAccounts(30, accountSteps, createdByAdmin, registered)
}

func TestDirectoryAccounts(t *testing.T) {
	startSite(t, startDirectory(t)).checkAccounts(12, slices.Concat(accountSteps, directorySteps), fromDirectory)
}

func TestGroupsLoseApplications(t *testing.T) {
	s := startSite(t, nil)
	s.runSequences(4, []step{
		{"gets tokens for a password", 1, (*sequence).passwordGrant},
		{"authorizes an application", 3, (*sequence).authorize},
		{"uses something", 2, (*sequence).useSomething},
		{"loses an application with their group", 1, (*sequence).excludeTeam},
	}, createdByAdmin)
	outcomes{"refresh token works": s.outcomes["refresh token works"]}.requireBoth(t)
}

// step is one operation. It sends requests, compares the outcomes with the model, and updates the model.
type step struct {
	name   string
	weight int
	do     func(*sequence, *person)
}

var accountSteps = []step{
	{"gets tokens for a password", 3, (*sequence).passwordGrant},
	{"signs in on the page", 4, (*sequence).signInSomehow},
	{"authorizes an application", 8, (*sequence).authorize},
	{"uses something", 8, (*sequence).useSomething},
	{"changes factors", 5, (*sequence).changeFactors},
	{"links or unlinks the provider", 2, (*sequence).toggleLink},
	{"changes the password", 2, (*sequence).changePassword},
	{"asks for a reset link", 2, (*sequence).requestReset},
	{"has the address confirmed", 1, (*sequence).confirmAddress},
	{"loses a consent", 2, (*sequence).withdrawConsent},
	{"gains or loses a role", 2, (*sequence).toggleRole},
	{"is disabled", 1, (*sequence).disableUser},
	{"is provisioned", 1, (*sequence).provision},
	{"is helped by an administrator", 1, (*sequence).recoverAccount},
	{"sees the provider change", 2, (*sequence).changeProvider},
	{"sees an application restricted", 2, (*sequence).restrictApplication},
	{"gets everything back", 3, (*sequence).restore},
}

var directorySteps = []step{
	{"leaves or joins the group", 3, (*sequence).toggleRole},
	{"leaves the directory", 2, (*sequence).leaveDirectory},
	{"changes the password in the directory", 2, (*sequence).changeDirectoryPassword},
	{"sees a local colleague reset a password", 1, (*sequence).resetBystander},
	{"sees the directory disabled", 1, (*sequence).disableDirectory},
}

// secrets is what a person knows. They go on trying it after it was withdrawn.
type secrets struct {
	id, name, email       string
	password, oldPassword string
	passkey               *softkey.Key
	passkeyID             string
	recoveryCodes         []string
	providerCookies       []*http.Cookie
	mails                 int // that they have asked for; there is a limit
}

// proofs is what the owner of a holding presents.
type proofs struct {
	window *testbrowser.Browser
	tokens api.TokenResponse
	value  string // a code, a device code or a mailed token
}

// sequence is one run with two people of its own.
type sequence struct {
	*site
	policy
	rt           *rapid.T
	ctx          context.Context
	people       []*person
	portal, shop *application
	answer       string // the last refusal or page
}

func (s *site) checkAccounts(sequences int, steps []step, origins ...origin) {
	s.runSequences(sequences, steps, origins...)
	s.outcomes.requireBoth(s.t)
}

func (s *site) runSequences(sequences int, steps []step, origins ...origin) {
	var weighted []step
	for _, one := range steps {
		weighted = append(weighted, slices.Repeat([]step{one}, one.weight)...)
	}

	checkSequences(s.t, sequences, func(rt *rapid.T) {
		s.outages.happened.Store(false)
		q := &sequence{site: s, rt: rt, ctx: s.t.Context()}
		q.portal, q.shop = &application{id: "portal"}, &application{id: "shop", secret: s.shopSecret, thirdParty: true}
		defer q.cleanUp()

		main, bystander := q.newPerson(pick(rt, "origin", origins...)), q.newPerson(createdByAdmin)
		rt.Repeat(map[string]func(*rapid.T){
			"": func(*rapid.T) { q.checkAccessTokens() },
			"step": func(*rapid.T) {
				p, next := pick(rt, "person", main, main, main, main, main, bystander), pick(rt, "step", weighted...)
				rt.Logf("%s %s", p.name, next.name)
				next.do(q, p)
			},
		})

		for _, p := range q.people {
			q.restore(p) // which must revive nothing
			for _, h := range slices.Backward(p.having(everything)) {
				if h.kind != resetLink {
					q.use(p, h)
				}
			}

			for _, h := range p.having(ofKind(resetLink)) { // last, because it ends the others
				q.use(p, h)
			}
		}

		q.checkAccessTokens()
	})
}

func (q *sequence) newPerson(from origin) *person {
	q.serial++
	p := &person{policy: &q.policy, origin: from, hasPassword: true}
	p.name, p.password, p.oldPassword = fmt.Sprintf("person%d", q.serial), testcluster.Password, "Never-Was-The-Password-1"
	p.email, p.providerCookies = p.name+"@example.org", q.providerCookies[len(q.people)]
	switch from {
	case createdByAdmin:
		p.verified = flip(q.rt, "verified")
		q.must(q.operator.CreateUser(q.ctx, api.CreateUserRequest{
			Username:   p.name,
			Email:      p.email,
			Password:   p.password,
			IsVerified: p.verified,
		}))
	case registered:
		q.must(q.public.Register(q.ctx, api.RegisterRequest{Username: p.name, Email: p.email, Password: p.password}))
	case fromDirectory:
		p.verified = true
		q.must(nil, q.directory.hire(p))
		q.must(q.public.Login(q.ctx, api.TokenRequest{Username: p.name, Password: p.password}))
	}

	user, err := q.operator.User(q.ctx, p.name)
	q.must(nil, err)
	p.id, q.people = user.ID, append(q.people, p)
	if !p.verified {
		q.awaitMail(p, "Confirm")
	}
	if flip(q.rt, "buyer") {
		q.toggleRole(p)
	}
	if flip(q.rt, "linked") {
		q.toggleLink(p)
	}

	q.passwordGrant(p)
	return p
}

// cleanUp leaves the site as the next sequence expects it.
func (q *sequence) cleanUp() {
	for _, p := range q.people {
		succeed(q.t)(nil, q.operator.DeleteUser(q.ctx, p.id))
	}
	q.people = nil
	q.restoreConfiguration()
	q.setTrustMFA(false)
}

// checkAccessTokens asks about every access token, also those that ended long ago.
func (q *sequence) checkAccessTokens() {
	for _, p := range q.people {
		sessions := p.having(ofKind(session))
		if p.unsettled {
			continue
		}

		for some := range slices.Chunk(sessions, 50) {
			var tokens []string
			for _, h := range some {
				tokens = append(tokens, h.tokens.AccessToken)
			}

			said, err := q.operator.IntrospectBatch(q.ctx, tokens)
			q.must(nil, err)

			for i, h := range some {
				q.answer = fmt.Sprintf("%s has %s", p.name, h)
				if q.expect("access token is active", said[i].Active, !h.ended && !h.tokenRevoked) {
					q.expect("access token is worth "+orders, hasOrders(said[i].Scope), h.tokenHasOrders && p.buyer)
				}
			}
		}
	}
}

func (h *holding) String() string {
	return fmt.Sprintf("a %s (ended %t, opened by %05b, application %v, on a device %t)", h.kind, h.ended, h.openedBy, h.app, h.onDevice)
}

func hasOrders(scope string) bool { return slices.Contains(strings.Fields(scope), orders) }

// expect compares an outcome with the model, and returns it.
func (q *sequence) expect(what string, got, want bool) bool {
	q.rt.Helper()
	if got != want {
		q.fatalf("%s: %t, but the model says %t\n%s", what, got, want, q.answer)
	}
	q.outcomes.count(what, got)
	return got
}

func (q *sequence) fatalf(format string, args ...any) {
	q.rt.Helper()
	if q.outages.happened.Load() {
		q.rt.Skip("the directory was too slow, and the model has no outages")
	}
	q.rt.Fatalf(format, args...)
}

func (q *sequence) must(_ any, err error) {
	q.rt.Helper()
	if err != nil {
		q.fatalf("%v", err)
	}
}

// granted tells a success from a refusal. Any other failure is an error.
func (q *sequence) granted(_ any, err error) bool {
	q.rt.Helper()
	if q.answer = fmt.Sprint(err); !isRefusal(err) {
		q.must(nil, err)
	}
	return err == nil
}

func isRefusal(err error) bool {
	var refusal *client.Error
	return errors.As(err, &refusal) && refusal.Status >= http.StatusBadRequest && refusal.Status < http.StatusTooManyRequests
}

// send is for requests that package client has no method for. The answer is decoded into out, unless that is nil.
func (q *sequence) send(method, path, bearer, contentType, body string, out any) error {
	r, err := http.NewRequestWithContext(q.ctx, method, issuer+path, strings.NewReader(body))
	q.must(nil, err)
	r.Header.Set("Content-Type", contentType)

	if bearer != "" {
		r.Header.Set("Authorization", "Bearer "+bearer)
	}

	answer, err := q.transport.RoundTrip(r)
	q.must(nil, err)
	defer answer.Body.Close()

	text, err := io.ReadAll(answer.Body)
	switch {
	case answer.StatusCode/100 != 2:
		return &client.Error{Status: answer.StatusCode, Description: string(text)}
	case err != nil || out == nil:
		return err
	}
	return json.Unmarshal(text, out)
}

// awaitMail returns the token of the next message whose subject begins with a word.
func (q *sequence) awaitMail(p *person, word string) (token string) {
	testwait.Poll(sequenceTB{q.t, q.fatalf}, p.email+" waits for a message", func() error {
		select {
		case token = <-q.mail.inbox(p.email, word):
			return nil
		default:
			return errors.New("none begins with " + word)
		}
	})
	return token
}
