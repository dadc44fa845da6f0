package federation_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/test/testlogin"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// employer is a provider whose refresh tokens work once, and a leader that watches it. The leader's clock stands still,
// so no token is due until a test moves the clock.
type employer struct {
	t      *testing.T
	up     *upstream
	state  *teststate.State
	people *login.Service
	p      iam.Provider
	probes atomic.Int64

	mu       sync.Mutex
	uses     map[string]int // by subject; a token is its subject and this number
	disabled map[string]bool
	outage   http.Handler // answers in place of the token endpoint

	// idToken and userinfo are claims beside the usual ones, by subject. Userinfo refuses anybody who is not listed.
	idToken, userinfo map[string]jwt.MapClaims
	sendsNoIDToken    bool
	loses             string // the subject whose answers never arrive
}

func newEmployer(t *testing.T, change ...func(*iam.Provider)) *employer {
	c := &employer{t: t, up: newUpstream(t), uses: map[string]int{}, disabled: map[string]bool{}}
	c.state, c.people = testlogin.New(t)
	c.people.Federation = c.up.Service
	c.people.Callback = func(iam.Provider) string { return callback }
	c.people.AskLeaderToConfirm = func(ctx context.Context, provider iam.ID) (results []string) {
		testwait.Until(t, "there is a leader", func() bool {
			results, _ = c.people.ConfirmIfLeader(ctx, provider)
			return results != nil
		})
		return results
	}

	c.p = c.up.provider(iam.ProviderOIDC)
	c.p.Title, c.p.Recheck = "Acme", new(true)
	for _, edit := range change {
		edit(&c.p)
	}

	c.idToken, c.userinfo = map[string]jwt.MapClaims{}, map[string]jwt.MapClaims{}
	c.state.Must(t, &fsm.PutProvider{Provider: c.p})
	return c
}

// lead must follow the last hire, because the provider's handlers can't change under a running leader.
func (c *employer) lead(every time.Duration) {
	signInPage := func(http.ResponseWriter, *http.Request) { c.probes.Add(1) }
	c.up.instead = map[string]http.Handler{"/token": c, "/authorize": http.HandlerFunc(signInPage)}
	c.up.instead["/userinfo"] = http.HandlerFunc(c.serveUserinfo)

	var leader sync.WaitGroup
	leader.Go(func() { c.people.WatchOwners(c.t.Context(), every) })
	c.t.Cleanup(leader.Wait)
}

func (c *employer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()

	subject, number, _ := strings.Cut(r.PostFormValue("refresh_token"), " ")
	switch {
	case c.outage != nil:
		c.outage.ServeHTTP(w, r)
	case c.loses != "" && c.loses == subject:
		panic(http.ErrAbortHandler)
	case c.disabled[subject] || number != fmt.Sprint(c.uses[subject]):
		answerWith(http.StatusBadRequest, `{"error": "invalid_grant"}`)(w, r)
	default:
		c.uses[subject]++
		tokens := fmt.Sprintf(`"access_token": %q, "refresh_token": "%[1]s %d"`, subject, c.uses[subject])
		if c.sendsNoIDToken {
			answerWith(http.StatusOK, "{"+tokens+"}")(w, r)
			return
		}

		claims := jwt.MapClaims{"iss": c.up.URL, "aud": "keystone", "sub": subject}
		maps.Copy(claims, c.idToken[subject])
		c.up.issue(w, claims, tokens)
	}
}

func (c *employer) serveUserinfo(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()

	subject := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
	more, isListed := c.userinfo[subject]
	if !isListed {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}

	claims := jwt.MapClaims{"sub": subject}
	maps.Copy(claims, more)
	_ = json.NewEncoder(w).Encode(claims)
}

func (c *employer) locked(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

// hire creates an account with a refresh token.
func (c *employer) hire(name string, withKey bool) iam.ID {
	link := iam.Link{Provider: c.p.ID, Subject: name}
	u, err := c.people.SignUp(c.t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: name + "@example.org"})
	if err != nil {
		c.t.Fatal(err)
	}

	i := c.up.signInOffline(c.t, c.p, name, `"refresh_token": "`+name+` 0"`)
	if err := c.people.KeepRefreshToken(c.t.Context(), u.ID, c.p, i); err != nil {
		c.t.Fatal(err)
	}

	if withKey {
		key := iam.APIKey{ID: iam.NewID(), Owner: u.ID, Name: "script", Digest: fmt.Appendf(nil, "%32s", name)}
		c.state.Must(c.t, &fsm.CreateAPIKey{Key: key, Days: 90})
	}
	return u.ID
}

func (c *employer) confirm() string {
	c.t.Helper()
	result, err := c.people.ConfirmLeavers(c.t.Context(), c.p)
	if err != nil {
		c.t.Fatal(err)
	}
	return result
}

func (c *employer) read(user iam.ID) (u iam.User, hasToken bool, faults iam.DirectoryFaults) {
	_ = c.state.Store.View(func(r *store.Reader) error {
		p, _ := r.Provider(c.p.ID)
		u, _ = r.User(user)
		_, hasToken = r.ProviderToken(user, p.ID)
		faults = p.Faults
		return nil
	})
	return u, hasToken, faults
}

func (c *employer) want(when string, user iam.ID, suspended bool, faults iam.DirectoryFaults) {
	c.t.Helper()
	if u, _, got := c.read(user); u.Suspended() != suspended || got != faults {
		c.t.Errorf("%s: %s is suspended: %t, and the faults are %b", when, u.Username, u.Suspended(), got)
	}
}

func TestRefusedTokenSuspends(t *testing.T) {
	c := newEmployer(t)
	leaver, colleague, idle := c.hire("leaver", true), c.hire("colleague", true), c.hire("idle", false)
	c.lead(time.Hour)

	c.confirm()
	c.locked(func() { c.disabled["leaver"], c.disabled["idle"] = true, true })
	if result := c.confirm(); !strings.Contains(result, "confirmed: 1. Refused: 1.") {
		t.Errorf("the result is %q", result)
	}

	c.want("after the round", leaver, true, 0)
	c.want("after the round", colleague, false, 0)
	c.want("with nothing to lose", idle, false, 0)

	c.locked(func() { c.disabled["leaver"] = false })
	c.confirm()
	c.want("after the token works again", leaver, false, 0)

	c.p.Recheck = new(false)
	c.state.Must(t, &fsm.PutProvider{Provider: c.p})
	c.confirm()
	if _, hasToken, _ := c.read(colleague); hasToken {
		t.Error("a token outlasts the setting")
	}
}

func TestLostSuccessorSuspendsOnlyOnce(t *testing.T) {
	c := newEmployer(t)
	ada := c.hire("ada", true)
	c.uses["ada"]++ // as if a leader had crashed before it could store the answer
	c.lead(time.Hour)

	c.confirm()
	c.want("after the round", ada, true, 0)

	c.state.Must(t, &fsm.ConfirmSignIn{Link: iam.Link{User: ada, Provider: c.p.ID, Subject: "ada"}})
	c.confirm()
	c.want("after a confirmation that brings no new token", ada, false, 0)
}

func TestOutageSuspendsNobody(t *testing.T) {
	c := newEmployer(t)
	ada := c.hire("ada", true)
	c.lead(time.Hour)

	checksCodeFirst := func(w http.ResponseWriter, r *http.Request) {
		code := map[string]string{"authorization_code": "invalid_grant", "refresh_token": "invalid_client"}
		answerWith(400, `{"error": "`+code[r.PostFormValue("grant_type")]+`"}`)(w, r)
	}
	losesAnswers := func(w http.ResponseWriter, r *http.Request) {
		subject, _, _ := strings.Cut(r.PostFormValue("refresh_token"), " ")
		c.uses[subject]++
		w.WriteHeader(http.StatusGatewayTimeout)
	}

	for name, outage := range map[string]struct {
		answer http.HandlerFunc
		want   iam.DirectoryFaults
	}{
		"down":                {answerWith(503, ""), iam.DirectoryUnreachable},
		"lost answers":        {losesAnswers, iam.DirectoryUnreachable},
		"rate limit":          {answerWith(429, ""), iam.DirectoryUnreachable},
		"expired secret":      {answerWith(401, `{"error": "invalid_client"}`), iam.ProviderRefusesSecret},
		"unauthorized":        {answerWith(401, `{"error": "unauthorized"}`), iam.ProviderRefusesSecret},
		"secret checked last": {checksCodeFirst, iam.ProviderRefusesSecret},
	} {
		c.locked(func() { c.outage = outage.answer })
		c.confirm()
		c.want(name, ada, false, outage.want)

		c.locked(func() { c.outage = nil })
		c.confirm()
		c.want("after "+name, ada, false, 0)
	}
}

func TestSignInShowsThatASilentSAMLProviderWorks(t *testing.T) {
	c := newEmployer(t)
	c.p = c.up.provider(iam.ProviderSAML)
	c.p.Name, c.p.Title = "saml", "SAML"
	c.p.SAML = &iam.SAMLSource{SignOn: c.up.URL + "/token", Certificates: [][]byte{{1}}}
	c.state.Must(t, &fsm.PutProvider{Provider: c.p})

	link := iam.Link{Provider: c.p.ID, Subject: "ada"}
	ada, err := c.people.SignUp(t.Context(), fsm.Origin{}, login.SignUp{Link: link, Email: "ada@example.org"})
	if err != nil {
		t.Fatal(err)
	}

	link.User = ada.ID
	c.state.Must(t, &fsm.ConfirmSignIn{Link: link})
	c.outage = answerWith(503, "") // the leader's own first round may overlap the first step
	c.lead(time.Hour)

	for _, step := range []struct {
		name    string
		signsIn bool
		status  int
		want    iam.DirectoryFaults
	}{
		{"without an answer", false, 503, iam.DirectoryUnreachable},
		{"still without an answer", false, 503, iam.DirectoryUnreachable},
		{"after a sign-in", true, 503, 0},
		{"at night", false, 503, 0},
		{"with an answer", false, 200, 0},
		{"in a real outage", false, 503, iam.DirectoryUnreachable},
	} {
		c.state.Advance(iam.Time(0).Add(time.Minute))
		if step.signsIn {
			c.state.Must(t, &fsm.ConfirmSignIn{Link: link})
		}

		c.locked(func() { c.outage = answerWith(step.status, "") })
		c.confirm()
		c.want(step.name, ada.ID, false, step.want)
	}
}

func TestMassRefusalRaisesTheAlarm(t *testing.T) {
	c := newEmployer(t)
	var last iam.ID
	for n := range 2 * fsm.MaxTokenChanges {
		name := fmt.Sprint("person", n)
		last, c.disabled[name] = c.hire(name, true), n > 0
	}
	c.lead(time.Hour)

	c.confirm()
	c.want("after the round", last, true, iam.ProviderRefusesMost)

	c.locked(func() { clear(c.disabled) })
	c.confirm()
	c.want("after the provider is repaired", last, false, 0)

	before := c.state.FSM.Applied()
	c.confirm()
	if entries := c.state.FSM.Applied() - before; entries > 4 {
		t.Errorf("two batches of people need %d log entries", entries)
	}
}

func TestAlarmEndsWhenPeopleSignInAgain(t *testing.T) {
	c := newEmployer(t)
	people := map[string]iam.ID{}
	for _, name := range []string{"ada", "bea", "cal"} {
		people[name], c.disabled[name] = c.hire(name, true), true
	}

	c.lead(time.Minute)
	c.confirm()
	c.want("after the round", people["ada"], true, iam.ProviderRefusesMost)

	for name, id := range people {
		c.state.Must(t, &fsm.ConfirmSignIn{Link: iam.Link{User: id, Provider: c.p.ID, Subject: name}})
	}
	testwait.Poll(t, "the alarm stays", func() error {
		if _, _, faults := c.read(people["ada"]); faults != 0 {
			return fmt.Errorf("the faults are %b", faults)
		}
		return nil
	})
}

func TestRechecksAreSpreadOverTheHour(t *testing.T) {
	const people, every = 60, 20 * time.Millisecond
	c := newEmployer(t)
	for n := range people {
		c.hire(fmt.Sprint("person", n), true)
	}

	c.state.Advance(iam.Time(0).Add(time.Minute))
	c.lead(every)

	asked := func() (count int) {
		c.locked(func() { count = len(c.uses) })
		return count
	}

	// The leader's first slot is fixed before its first probe.
	testwait.Until(t, "the leader has begun", func() bool { return c.probes.Load() > 0 })

	c.state.Advance(iam.Time(0).Add(3 * every))
	testwait.Until(t, "somebody is asked", func() bool { return asked() > 0 })

	probes := c.probes.Load()
	testwait.Until(t, "some rounds pass", func() bool { return c.probes.Load() > probes+4 })
	if asked() > people*2/3 {
		t.Errorf("%d of %d people are asked in a quarter of the hour", asked(), people)
	}

	c.state.Advance(iam.Time(0).Add(9 * every))
	testwait.Until(t, "everybody is asked", func() bool { return asked() == people })
}
