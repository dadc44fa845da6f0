//go:build clusters

package sites_test

import (
	"bytes"
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/store"
)

func TestEnrollment(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "noor"), t.Context()
	f.CreateUser("ashore")
	must(f.admin().CreateUser(ctx, api.CreateUserRequest{
		Username:        "invited",
		Groups:          []string{"crew"},
		WithoutPassword: true,
	}))(t)
	must(f.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Add: []string{"center-admin"}}))(t)
	s := startPlace(t, "ship7", "https://ship7.auth.example.com", 1)
	local := s.CreateUser("mira")

	request := must(s.admin().RequestEnrollment(ctx))(t).Request
	mailed := "Here it is:\r\n> " + request[:70] + "\r\n> " + request[70:] + "\r\nRegards"
	spec := api.SiteSpec{Name: api.To("ship7"), Request: mailed, Groups: list("crew"), Clients: list("log")}
	p := must(f.admin().PreviewSite(ctx, api.SitePreviewRequest{SiteSpec: spec}))(t)
	got := [][]string{p.People.Usernames, p.Administrators.Usernames, p.WithoutCredentials.Usernames, p.Roles, p.Groups, p.Clients, p.Scopes}
	want := [][]string{{"invited", "mira", "noor"}, {"center-admin"}, {"invited"}, {"sailor", "user"}, {"crew"}, {"log"}, {"write:log"}}
	if !slices.EqualFunc(got, want, slices.Equal) || p.PasswordHashes != 2 || !p.SharesPasskeys {
		t.Errorf("the preview is %+v", p)
	}
	spec.Request = request[:len(request)-9]
	refused(t, second(f.admin().AddSite(ctx, spec)), "damaged or truncated")

	f.add(s)
	file := f.feed(s)
	refused(t, second(s.take(file.Content)), "keystone site join")
	refused(t, second(s.admin().ImportFeed(ctx, api.FeedRequest{
		Content:     file.Content,
		Fingerprint: s.status().Fingerprint,
	})), "fingerprint that you gave does not match the key that signed")
	typed := strings.ToUpper(strings.ReplaceAll(file.Fingerprint, "-", " "))
	must(s.admin().ImportFeed(ctx, api.FeedRequest{Content: file.Content, Fingerprint: typed, Offline: true}))(t)

	status := s.status()
	if status.State != api.FeedValid || status.People != 3 || status.LocalPeople != 2 || !slices.Equal(status.ClientsWithoutSecret, []string{"log"}) {
		t.Errorf("the status is %+v", status)
	}
	if mira := s.user("mira"); mira.ID != f.user("mira").ID || !mira.Fed || !slices.Equal(mira.Scopes, f.user("mira").Scopes) || s.user(local.ID).Username != "mira-local" {
		t.Errorf("mira is %+v, and the local one %+v", mira, s.user(local.ID))
	}
	if tokens := must(s.signIn("mira"))(t); !strings.Contains(tokens.Scope, "write:log") || s.refresh(tokens) != nil {
		t.Errorf("the token has %q, or cannot be refreshed", tokens.Scope)
	}
	refused(t, second(s.node().Client().Register(ctx, api.RegisterRequest{
		Username: "stranger",
		Email:    "s@example.org",
		Password: testcluster.Password,
	})), "forbidden")
	refused(t, second(f.admin().UpdateSite(ctx, "ship7", api.SiteSpec{
		Groups: list(),
		Roles:  list("service"),
	})), "removes 3 people")
	refused(t, f.admin().DeleteGroup(ctx, "crew"), "ship7")
}

func TestWrongFilesChangeNothing(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s, other := f.startSite("ship7", 1), f.startSite("ship8", 1)
	stranger := startFleet(t, "mallory")
	stranger.add(s)
	older := f.feed(s).Content
	f.setActive("mira", false)
	good := f.feed(s).Content
	must(s.take(good))(t)
	flipped := bytes.Clone(good)
	flipped[len(flipped)-40] ^= 1
	before := must(s.node().Running().Store().Meta())(t)
	for words, content := range map[string][]byte{
		"is empty":                           {},
		"was not made by":                    []byte("PK\x03\x04"),
		"is truncated: it":                   good[:len(good)-1],
		"is truncated: copy":                 good[:20],
		"is damaged":                         flipped,
		"as text":                            bytes.ReplaceAll(good, []byte("\n"), []byte("\r\n")),
		"Upgrade this":                       bytes.Replace(good, []byte("feed 1"), []byte("feed 2"), 1),
		"older than the site's current feed": older,
		"for another site":                   f.feed(other).Content,
		"from another cluster":               stranger.feed(s).Content,
		"is a status report":                 must(s.admin().SiteReport(t.Context()))(t).Content,
	} {
		refused(t, second(s.take(content)), words)
	}
	if again := must(s.take(good))(t); !again.Repeated {
		t.Errorf("the same feed again: %+v", again)
	}
	if after := must(s.node().Running().Store().Meta())(t); after.AuditSequence != before.AuditSequence || s.user("mira").IsActive {
		t.Errorf("the audit log went from %d to %d, or mira is back", before.AuditSequence, after.AuditSequence)
	}

	report := must(s.admin().SiteReport(t.Context()))(t).Content
	refused(t, second(f.admin().ImportSiteReport(t.Context(), good)), "is meant for a site")
	refused(t, second(stranger.admin().ImportSiteReport(t.Context(), report)), "for another main cluster")
	refused(t, second(other.admin().ImportSiteReport(t.Context(), report)), "not enrolled with this cluster")
	f.carryBack(s)
	refused(t, second(f.admin().ImportSiteReport(t.Context(), report)), "older")

	late := f.feed(s).Content
	s.restartAt(15 * day)
	refused(t, second(s.take(late)), "expired on")
}

func TestDeadline(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := f.startSite("ship7", 1)
	secret := must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret
	service := func() (api.TokenResponse, error) {
		return s.node().Client().ServiceToken(ctx, api.ServiceTokenRequest{ClientID: "log", ClientSecret: secret})
	}
	key := must(s.admin().CreateAPIKey(ctx, keyOf("mira"), api.APIKeyRequest{Name: "Script"}))(t).Key

	s.restartAt(13 * day)
	must(s.signIn("mira"))(t)
	if state := s.status().State; state != api.FeedEnding || !s.active(key) {
		t.Errorf("on day 13 the feed is %s, or the API key does not work", state)
	}

	s.restartAt(14*day - 5*time.Minute)
	last := must(s.signIn("mira"))(t)
	for _, token := range []string{last.AccessToken, must(service())(t).AccessToken} {
		if expires := expiryOf(t, token); expires != s.status().ValidUntil.Unix() {
			t.Errorf("a token ends at %d, and the feed at %d", expires, s.status().ValidUntil.Unix())
		}
	}

	s.restartAt(15 * day)
	refused(t, second(s.signIn("mira")), "feed has expired")
	refused(t, s.refresh(last), "feed has expired")
	refused(t, second(service()), "feed has expired")
	must(s.signIn("ship7-admin"))(t)
	if state := s.status().State; state != api.FeedExpired || s.active(key) {
		t.Errorf("on day 15 the feed is %s, or the API key works", state)
	}

	f.restartAt(15*day + 2*time.Hour)
	refused(t, second(s.take(f.feed(s).Content)), "but the clock of this site shows")
	s.restartAt(15*day + 2*time.Hour)
	f.carry(s)
	must(s.signIn("mira"))(t)
	if !s.active(key) {
		t.Error("the API key does not work with a new feed")
	}
}

func expiryOf(t *testing.T, token string) int64 {
	t.Helper()
	var claims struct {
		Expires int64 `json:"exp"`
	}
	readClaims(t, token, &claims)
	return claims.Expires
}

func readClaims(t *testing.T, token string, into any) {
	t.Helper()
	if err := json.Unmarshal(must(base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1]))(t), into); err != nil {
		t.Fatal(err)
	}
}

// TestStolenSite: its disk and its secret give away nothing but what was selected, and its tokens work nowhere else.
func TestStolenSite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira", "former"), t.Context()
	must(f.admin().CreateRole(ctx, api.RoleRequest{Name: "payroll-clerk"}))(t)
	must(f.admin().SetRoles(ctx, "mira", []string{"user", "payroll-clerk"}))(t)
	must(f.admin().CreateClient(ctx, api.CreateClientRequest{ClientID: "payroll-app", Name: "Payroll"}))(t)
	must(f.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Add: []string{"center-admin"}}))(t)
	f.CreateUser("stays-ashore")
	setUpApp(f.place, must(f.signIn("former"))(t))
	s, other := f.startSite("ship7", 1), f.startSite("ship8", 1)
	must(f.admin().ChangeMembers(ctx, "crew", api.MembersRequest{Remove: []string{"former"}}))(t)
	f.hire("later")
	f.carry(s)

	token := must(s.signIn("mira"))(t)
	if !s.active(token.AccessToken) || f.active(token.AccessToken) || other.active(token.AccessToken) || f.refresh(token) == nil || other.refresh(token) == nil ||
		s.active(must(f.signIn("mira"))(t).AccessToken) {
		t.Error("a token works at a cluster that has not issued it")
	}

	travels, stays := secretsOf(t, f)
	s.node().Stop()
	disk := everythingIn(t, s.Nodes[0].Dir)
	if !bytes.Contains(disk, travels) {
		t.Fatal("the search does not even find what has traveled")
	}
	for what, text := range stays {
		if bytes.Contains(disk, text) {
			t.Errorf("the site's disk has %s", what)
		}
	}
	s.Nodes[0].Start()
	s.WaitReady()
	thief := secret.NewSealer(s.Nodes[0].Config().Secret)
	view(t, f.place, func(r *store.Reader) {
		for _, k := range r.DataKeys() {
			if _, err := thief.Open(k.Sealed, k.Bound()); err == nil {
				t.Errorf("the site's secret opens the center's key %s", k.Name)
			}
		}
	})

	refused(t, second(f.admin().ResetExposed(ctx, "ship7", "")), "Retire the site before")
	must(f.admin().RetireSite(ctx, "ship7"))(t)
	refused(t, second(f.admin().SiteFeed(ctx, "ship7")), "retired")
	var names []string
	for _, p := range must(f.admin().ResetExposed(ctx, "ship7", ""))(t).People {
		if names = append(names, p.Username); p.NeedsReset || !strings.HasPrefix(p.ResetURL, centerURL) {
			t.Errorf("%+v", p)
		}
	}
	if slices.Sort(names); !slices.Equal(names, []string{"former", "later", "mira"}) {
		t.Errorf("to reset: %v", names)
	}
	refused(t, second(f.signIn("mira")), "invalid_grant")
}

// secretsOf returns something that goes to the sites, and all that must not.
func secretsOf(t *testing.T, f fleet) (travels []byte, stays map[string][]byte) {
	t.Helper()
	stays = map[string][]byte{
		"a role that no site needs": []byte("payroll-clerk"),
		"another client":            []byte("payroll-app"),
	}

	view(t, f.place, func(r *store.Reader) {
		for _, name := range []string{"stays-ashore", "center-admin"} {
			u, _ := r.UserByUsername(name)
			stays["the name "+name], stays["the id of "+name], stays["the hash of "+name] = []byte(name), u.ID[:], []byte(u.PasswordHash)
		}

		mira, _ := r.UserByUsername("mira")
		former, _ := r.UserByUsername("former")
		log, _ := r.ClientByClientID("log")
		travels, stays["a client's secret"] = []byte(mira.PasswordHash), log.SecretDigest
		for _, factor := range r.FactorsOf(former.ID) {
			if factor.Kind == iam.FactorTOTP {
				stays["a TOTP secret"] = factor.Seed
			} else {
				stays["a recovery code"] = factor.Codes[0]
			}
		}

		for _, k := range r.Keys() {
			stays["the signing key "+k.ID] = k.Sealed
		}
	})
	return travels, stays
}

func view(t *testing.T, p *place, fn func(*store.Reader)) {
	t.Helper()
	if err := p.node().Running().Store().View(func(r *store.Reader) error { fn(r); return nil }); err != nil {
		t.Fatal(err)
	}
}

func everythingIn(t *testing.T, dir string) (all []byte) {
	t.Helper()
	if err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			all = append(all, must(os.ReadFile(path))(t)...)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return all
}
