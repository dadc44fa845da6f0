package view_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/internal/test/teststate"
	"github.com/keystone-auth/keystone/store"
)

type fixture struct {
	*teststate.State
	view   *view.View
	sealer *secret.Sealer
	person iam.User
	role   iam.Role // of the person
	scope  iam.Scope
}

func build(t testing.TB) *fixture {
	t.Helper()
	f := &fixture{State: teststate.New(t), sealer: secret.NewSealer(secret.NewClusterSecret())}
	f.Must(t, &fsm.Initialize{Settings: iam.Settings{
		Issuer: "iss", Algorithm: "ES256", AccessSeconds: 900, RefreshSeconds: 900, ServiceSeconds: 900, DefaultRole: "user",
	}})
	f.addKey(t, f.Now())
	v, err := view.New(view.Config{Open: f.sealer.Open, Fatal: func(err error) { t.Error(err) }}, f.Store)
	if err != nil {
		t.Fatal(err)
	}
	f.view = v
	f.OnCommit(v.Commit)
	f.scope = iam.Scope{ID: iam.NewID(), Name: "a:b"}
	f.role = iam.Role{ID: iam.NewID(), Name: "user", Scopes: []iam.ID{f.scope.ID}}
	f.Must(t, &fsm.PutScope{Scope: f.scope})
	f.Must(t, &fsm.PutRole{Role: f.role})
	f.person = f.newPerson(t, "ann")
	return f
}

func (f *fixture) newPerson(t testing.TB, name string) iam.User {
	t.Helper()
	u := iam.User{ID: iam.NewID(), Username: name, Email: name + "@example.org", PasswordHash: "hash", Active: true, Roles: []iam.ID{f.role.ID}}
	f.Must(t, &fsm.CreateUser{User: u})
	return u
}

func (f *fixture) addKey(t testing.TB, from iam.Time) {
	t.Helper()
	key, err := token.NewKey("ES256", from, f.Now(), f.sealer.Seal)
	if err != nil {
		t.Fatal(err)
	}
	f.Must(t, &fsm.AddKey{Key: key})
}

func (f *fixture) issue(t testing.TB, change func(*token.Claims)) string {
	t.Helper()
	c := &token.Claims{
		Issuer: "iss", Subject: f.person.ID.String(), Audience: []string{"iss"}, ID: iam.NewID().String(),
		SessionID: iam.NewID(), Type: token.TypeAccess, Scope: []string{"a:b"}, Roles: []string{"user"},
		IssuedAt: f.Now().Unix(), ExpiresAt: f.Now().Unix() + 900,
	}
	change(c)
	raw, err := f.view.Keys().Sign(c, f.Now())
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func (f *fixture) active(raw string) bool {
	_, err := f.view.Verify([]byte(raw), f.Now())
	body := string(f.view.Introspect(nil, []byte(raw), f.Now()))
	if (err == nil) != (body != `{"active":false}`) {
		panic("Verify and Introspect disagree: " + body)
	}
	return err == nil
}

func TestEachRevocationKills(t *testing.T) {
	f := build(t)
	session, user, person := iam.NewID(), f.newPerson(t, "bob").ID, f.person
	digest := make([]byte, 32)
	open := iam.Session{ID: iam.NewID(), UserID: person.ID, Family: digest, Refresh: digest, TokenID: "x", ExpiresAt: f.Now().Add(time.Hour)}
	f.Must(t, &fsm.StartSession{Session: open, VerifiedHash: "hash"})
	off := iam.Client{ID: iam.NewID(), ClientID: "off", Name: "off", Type: iam.Public, Active: true}
	gone := iam.Client{ID: iam.NewID(), ClientID: "gone", Name: "gone", Type: iam.Public, Active: true}
	f.Must(t, &fsm.CreateClient{Client: off})
	f.Must(t, &fsm.CreateClient{Client: gone})
	made := f.FSM.Applied()
	off.Active = false
	cron := iam.Client{ID: iam.NewID(), ClientID: "cron", Name: "cron", Type: iam.Public, Active: true}
	f.Must(t, &fsm.CreateClient{Client: cron})
	kinds := map[string]struct {
		token func(*token.Claims)
		cmd   fsm.Command
	}{
		"token":           {func(c *token.Claims) { c.ID = "j" }, &fsm.RevokeToken{Jti: "j"}},
		"client":          {func(c *token.Claims) { c.ClientID = "shop" }, &fsm.RevokeIssued{Client: "shop"}},
		"service":         {func(c *token.Claims) { c.Subject, c.ClientID, c.Type = "cron", "cron", token.TypeService }, &fsm.RevokeIssued{Client: "cron"}},
		"user":            {func(c *token.Claims) { c.Subject, c.SessionID = user.String(), iam.ID{} }, &fsm.RevokeIssued{User: user}},
		"session":         {func(c *token.Claims) { c.SessionID = open.ID }, &fsm.EndSessions{User: person.ID, Session: open.ID}},
		"disabled client": {func(c *token.Claims) { c.ClientID, c.ClientGeneration = off.ClientID, 1<<40 }, &fsm.UpdateClient{Client: off}},
		"deleted client":  {func(c *token.Claims) { c.ClientID, c.ClientGeneration = gone.ClientID, made }, &fsm.DeleteClient{ID: gone.ID}},
	}
	bystander := f.issue(t, func(c *token.Claims) { c.SessionID = session })
	for name, k := range kinds {
		t.Run(name, func(t *testing.T) {
			fresh, known := f.issue(t, k.token), f.issue(t, k.token)
			if !f.active(known) {
				t.Fatal("a good token is not active")
			}
			f.Must(t, k.cmd)
			if f.active(known) || f.active(fresh) {
				t.Error("a revoked token is active")
			}
			if !f.active(bystander) {
				t.Error("another token died")
			}
		})
	}
}

func TestIntrospectForClients(t *testing.T) {
	f := build(t)
	for _, c := range []struct {
		audience []string
		reader   iam.Client
		want     bool
	}{
		{[]string{"iss"}, iam.Client{}, true},
		{[]string{"iss"}, iam.Client{Audiences: []string{"stock"}}, false},
		{[]string{"iss", "stock"}, iam.Client{Audiences: []string{"stock"}}, true},
		{nil, iam.Client{Audiences: []string{"stock"}}, true},
		{[]string{"orders"}, iam.Client{}, false},
		{[]string{"orders"}, iam.Client{Trusted: true}, true},
		{[]string{"orders"}, iam.Client{ClientID: "shop"}, true},
		{[]string{"orders"}, iam.Client{ClientID: "orders"}, true},
		{[]string{"orders"}, iam.Client{ClientID: "orders", SignIn: iam.SignIn{ThirdParty: true}}, true},
		{[]string{"orders"}, iam.Client{ClientID: "shop", SignIn: iam.SignIn{ThirdParty: true}}, true},
		{[]string{"iss", "stock"}, iam.Client{Audiences: []string{"stock"}, SignIn: iam.SignIn{ThirdParty: true}}, false},
		{nil, iam.Client{SignIn: iam.SignIn{ThirdParty: true}}, false},
	} {
		raw := f.issue(t, func(claims *token.Claims) { claims.ClientID, claims.Audience = "shop", c.audience })
		if got := !view.IsInactive(f.view.IntrospectFor(&c.reader, nil, []byte(raw), f.Now())); got != c.want {
			t.Errorf("a token for %q is active for client %+v: %v", c.audience, c.reader, got)
		}
	}
}

func TestReloadKeepsWhatWasRevoked(t *testing.T) {
	f := build(t)
	raw := f.issue(t, func(c *token.Claims) { c.ID = "gone" })
	f.Must(t, &fsm.RevokeToken{Jti: "gone"})
	f.view.Reload(f.Store)
	if f.active(raw) {
		t.Error("a revoked token is active after the view was made anew")
	}
	again, err := view.New(view.Config{Open: f.sealer.Open}, f.Store)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := again.Verify([]byte(raw), f.Now()); err == nil {
		t.Error("a revoked token is active after a restart")
	}
}

func TestExpires(t *testing.T) {
	f := build(t)
	raw := f.issue(t, func(*token.Claims) {})
	if !f.active(raw) {
		t.Fatal("a good token is not active")
	}
	f.Advance(iam.Time(900 * time.Second / time.Microsecond))
	if f.active(raw) {
		t.Error("a remembered token outlives its exp")
	}
}

func TestKeyThatIsGoneTakesItsTokens(t *testing.T) {
	f := build(t)
	raw := f.issue(t, func(c *token.Claims) { c.ExpiresAt = c.IssuedAt + 86400 })
	if !f.active(raw) {
		t.Fatal("a good token is not active")
	}
	var keys []iam.Key
	if err := f.Store.View(func(r *store.Reader) error { keys = r.Keys(); return nil }); err != nil {
		t.Fatal(err)
	}
	f.addKey(t, f.Now()+1)
	if !f.active(raw) {
		t.Error("a token died when another key was added")
	}
	f.view.Commit([]store.Change{{Row: keys[0], Deleted: true}})
	if f.active(raw) {
		t.Error("a remembered token outlives the key that signed it")
	}
}

func TestOtherSecretIsRefused(t *testing.T) {
	f := build(t)
	other := secret.NewSealer(secret.NewClusterSecret())
	if _, err := view.New(view.Config{Open: other.Open}, f.Store); err == nil {
		t.Error("keys were opened under another cluster secret")
	}
}

// allocationsPerRun flushes the store first, because testing.AllocsPerRun would also count a flush in the background.
func (f *fixture) allocationsPerRun(t *testing.T, runs int, run func()) float64 {
	t.Helper()
	if err := f.Store.Flush(); err != nil {
		t.Fatal(err)
	}
	return testing.AllocsPerRun(runs, run)
}

func TestIntrospectHitAllocatesNothing(t *testing.T) {
	f := build(t)
	raw := []byte(f.issue(t, func(c *token.Claims) { c.ClientID = "shop" }))
	dst := f.view.Introspect(make([]byte, 0, 4096), raw, f.Now())
	now := f.Now()
	if n := f.allocationsPerRun(t, 1000, func() { dst = f.view.Introspect(dst[:0], raw, now) }); n != 0 {
		t.Errorf("%v allocations on a hit", n)
	}
}

func TestIntrospectionBody(t *testing.T) {
	f := build(t)
	id, sid := f.person.ID, iam.NewID()
	raw := f.issue(t, func(c *token.Claims) {
		c.Subject, c.ID, c.SessionID, c.ClientID, c.Username, c.NotBefore = id.String(), "j", sid, "shop", "before", c.IssuedAt
		c.Audience = []string{"x", "y"}
		c.AuthTime, c.ACR, c.AMR = c.IssuedAt-60, "mfa", []string{"otp", "pwd"}
	})
	renamed := f.person
	renamed.Username = `A"b`
	f.Must(t, &fsm.UpdateUser{User: renamed})
	now := f.Now().Unix()
	want := fmt.Sprintf(`{"active":true,"scope":"a:b","client_id":"shop","username":"A\"b","email":"ann@example.org","email_verified":false,"token_type":"Bearer","exp":%d,"iat":%d,"nbf":%d,"sub":"%s","aud":["x","y"],"iss":"iss","jti":"j","roles":["user"],"sid":"%s","auth_time":%d,"acr":"mfa","amr":["otp","pwd"]}`,
		now+900, now, now, id, sid, now-60)
	if got := string(f.view.Introspect(nil, []byte(raw), f.Now())); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func BenchmarkIntrospectHit(b *testing.B) {
	f := build(b)
	raw := []byte(f.issue(b, func(*token.Claims) {}))
	now, dst := f.Now(), make([]byte, 0, 4096)
	for b.Loop() {
		dst = f.view.Introspect(dst[:0], raw, now)
	}
}

// BenchmarkIntrospectMany asks about many tokens in random order, so that they are not in the processor's cache.
func BenchmarkIntrospectMany(b *testing.B) {
	f := build(b)
	tokens := make([][]byte, 10_000)
	now, dst := f.Now(), make([]byte, 0, 4096)
	for i := range tokens {
		tokens[i] = []byte(f.issue(b, func(c *token.Claims) { c.ClientID = "shop" }))
		dst = f.view.Introspect(dst[:0], tokens[i], now)
	}
	rand.Shuffle(len(tokens), func(i, j int) { tokens[i], tokens[j] = tokens[j], tokens[i] })
	for i := 0; b.Loop(); i++ {
		dst = f.view.Introspect(dst[:0], tokens[i%len(tokens)], now)
	}
}

// BenchmarkIntrospectAgain asks about tokens that were pushed out of the memory since the last time. Only their signatures are
// known to be good.
func BenchmarkIntrospectAgain(b *testing.B) {
	f := build(b)
	v, err := view.New(view.Config{Open: f.sealer.Open, Remembered: 1, Fatal: func(err error) { b.Error(err) }}, f.Store)
	if err != nil {
		b.Fatal(err)
	}
	tokens := make([][]byte, 10_000)
	now, dst := f.Now(), make([]byte, 0, 4096)
	for i := range tokens {
		tokens[i] = []byte(f.issue(b, func(c *token.Claims) { c.ClientID = "shop" }))
		dst = v.Introspect(dst[:0], tokens[i], now)
	}
	for i := 0; b.Loop(); i++ {
		dst = v.Introspect(dst[:0], tokens[i%len(tokens)], now)
	}
}
