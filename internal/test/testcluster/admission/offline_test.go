//go:build clusters

package admission_test

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// strictProvider has one person. Unless it is a Keycloak, it gives a refresh token only after a consent screen. Each
// token works once.
type strictProvider struct {
	workspace
	t       *testing.T
	server  *httptest.Server
	cluster *testcluster.Cluster

	mu      sync.Mutex
	trips   []string      // what each visit of the sign-in page has asked for
	refuses string        // the path that refuses the scope offline_access
	token   int           // the number of the refresh token that works
	delay   time.Duration // of the answer to a refresh token
}

func startStrictProvider(t *testing.T, isKeycloak bool) *strictProvider {
	must := (&visitor{t: t}).must
	p := &strictProvider{t: t}
	p.isKeycloak = isKeycloak
	p.key = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	p.server = httptest.NewServer(p)
	t.Cleanup(p.server.Close)
	p.url = p.server.URL

	local, err := outbound.ParseRule("127.0.0.1")
	must(local, err)
	p.cluster = testcluster.StartProvider(t, func(c *node.Config) { c.Outbound.Allow = []outbound.Rule{local} })

	request := api.ProviderRequest{Kind: "oidc", Issuer: p.url}
	request.Title, request.ClientID = api.To("Acme"), api.To("keystone")
	request.SignUp = api.To(true)
	must(p.cluster.Leader().Operator().CreateProvider(t.Context(), request))
	return p
}

func (p *strictProvider) locked(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

func (p *strictProvider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var status int
	var body map[string]any
	var delay time.Duration

	switch isProbe := r.FormValue("state") == "test" || r.FormValue("code") == "test"; {
	case r.URL.Path == p.signInPath() && !isProbe:
		p.locked(func() { p.authorize(w, r) })
		return
	case r.URL.Path == "/token" && !isProbe:
		p.locked(func() {
			status, body = p.issue(r)
			delay = p.delay
		})
	default:
		p.workspace.ServeHTTP(w, r)
		return
	}

	time.Sleep(delay)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

func (p *strictProvider) authorize(w http.ResponseWriter, r *http.Request) {
	trip := "online"
	if strings.Contains(r.FormValue("scope"), "offline_access") {
		trip = "offline"
	}
	if strings.Contains(r.FormValue("prompt"), "consent") {
		trip += "+consent"
	}
	p.trips = append(p.trips, trip)

	back := url.Values{"state": {r.FormValue("state")}, "code": {r.FormValue("nonce") + " " + trip}}
	if p.refuses == "everything" || (p.refuses == r.URL.Path && trip != "online") {
		back.Set("error", "invalid_scope")
	}
	http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+back.Encode(), http.StatusFound)
}

func (p *strictProvider) issue(r *http.Request) (status int, body map[string]any) {
	nonce, trip, isCode := strings.Cut(r.FormValue("code"), " ")
	switch {
	case isCode && p.refuses == r.URL.Path && trip != "online":
		return http.StatusBadRequest, map[string]any{"error": "not_allowed"}
	case !isCode && r.FormValue("refresh_token") != fmt.Sprint(p.token):
		return http.StatusBadRequest, map[string]any{"error": "invalid_grant"}
	}

	body = p.tokens(nonce, false)
	if !isCode || trip == "offline+consent" || (p.isKeycloak && trip == "offline") {
		p.token++
		body["refresh_token"] = fmt.Sprint(p.token)
	}
	return http.StatusOK, body
}

// signIn checks which trips to the provider a sign-in needs.
func (p *strictProvider) signIn(want string) *testcluster.Browser {
	p.t.Helper()
	p.cluster.WaitAgreed()
	b := testcluster.NewBrowser(p.t, p.cluster)
	nodes := testcluster.RoundRobin(p.cluster)
	b.HTTP.Transport = split{p.server.Listener.Addr().String(), p.server.Client().Transport, nodes}
	b.HTTP.CheckRedirect = nil
	b.Open(testcluster.Issuer + "/login").With("provider-oidc")

	p.locked(func() {
		if got := strings.Join(p.trips, " "); got != want {
			p.t.Errorf("the trips are %q, want %q", got, want)
		}
		p.trips = nil
	})
	return b
}

func TestSignInAsksForARefreshTokenOnlyAsFarAsNeeded(t *testing.T) {
	testcluster.InParallel(t)
	p := startStrictProvider(t, false)

	for _, c := range []struct {
		refuses, trips string
		signsIn        bool
	}{
		{"everything", "offline online", false},
		{"/authorize", "offline online", true},
		{"/token", "offline online", true},
		{"", "offline offline+consent", true},
		{"", "offline", true},
	} {
		p.locked(func() { p.refuses = c.refuses })
		if b := p.signIn(c.trips); b.ShowsAccount() != c.signsIn {
			t.Errorf("if %q refuses the scope, the sign-in ends at %s", c.refuses, b.Page)
		}
	}

	b := p.signIn("offline")
	for _, key := range []struct{ days, shows string }{
		{"7", " · Never used"},
		{"365", " · Sign in with Acme to extend it"},
	} {
		b.Open(testcluster.Issuer+"/account/api-keys").Submit("name", "Script", "days", key.days, "scope", "profile")
		b.Open(testcluster.Issuer + "/account/api-keys").Shows(key.shows)
		if key.days == "7" && strings.Contains(b.Page, "to extend it") {
			t.Error("a sign-in is said to extend a key that expires before the limit")
		}
	}
}

func TestKeycloakIsAskedForATokenOnASecondTrip(t *testing.T) {
	testcluster.InParallel(t)
	p := startStrictProvider(t, true)

	for _, c := range []struct{ refuses, trips string }{
		{"/token", "online offline online"},
		{"", "online offline"},
		{"", "online"},
	} {
		p.locked(func() { p.refuses = c.refuses })
		if b := p.signIn(c.trips); !b.ShowsAccount() {
			t.Errorf("after the trips %q, the sign-in ends at %s", c.trips, b.Page)
		}
	}
}

func TestStoppingNodesStoreNewRefreshTokens(t *testing.T) {
	testcluster.InParallel(t)
	p := startStrictProvider(t, false)
	c := p.cluster
	p.signIn("offline offline+consent")

	for name, nodes := range map[string]func() []*testcluster.Node{
		"the leader": func() []*testcluster.Node { return []*testcluster.Node{c.Leader()} },
		"all nodes":  func() []*testcluster.Node { return append(c.Followers(), c.Leader()) },
	} {
		var spent int
		p.locked(func() { spent, p.delay = p.token, 3*time.Second })

		var stopping sync.WaitGroup
		stopped, operator := nodes(), c.Leader().Operator()
		stopping.Go(func() { _, _ = operator.ConfirmLeavers(t.Context(), "oidc") })
		testwait.Until(t, "the provider has replaced the token", func() (isReplaced bool) {
			p.locked(func() { isReplaced = p.token > spent })
			return isReplaced
		})

		for _, n := range stopped {
			stopping.Go(n.Stop)
		}
		stopping.Wait()

		p.locked(func() { p.delay = 0 })
		for _, n := range stopped {
			n.Start()
		}
		c.WaitReady()

		var result api.Message
		testwait.Poll(t, "no leader answers", func() (err error) {
			result, err = c.Leader().Operator().ConfirmLeavers(t.Context(), "oidc")
			return err
		})
		if !strings.Contains(result.Message, "confirmed: 1. Refused: 0.") {
			t.Fatalf("after a stop of %s: %s", name, result.Message)
		}
	}
}
