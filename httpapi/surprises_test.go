package httpapi_test

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func setSettings(pairs string) call { return patch("/admin/settings", `{"settings":{`+pairs+`}}`) }

func (s *stack) previewed(body string) api.AccessLoss {
	s.t.Helper()
	return get[api.AccessLoss](s, s.asRoot(post("/admin/access/preview", body)))
}

func TestGracePeriodForSecondFactors(t *testing.T) {
	s := newStack(t)
	key := decoded[api.APIKey](t, s.do(s.operator, post("/admin/users/bob/api-keys", `{"name":"script"}`)))
	const required = `"KEYSTONE_SECOND_FACTOR":"required"`
	atOnce := s.previewed(`{"kind":"settings","change":{"settings":{` + required + `}}}`)
	if atOnce.SecondFactor != 3 || atOnce.SignedOut != 3 || atOnce.APIKeys != 1 || !atOnce.AffectsCaller || fmt.Sprint(atOnce.Usernames) != "[Alice bob root]" {
		t.Errorf("without a grace period: %+v", atOnce)
	}
	graceful := required + `,"KEYSTONE_SECOND_FACTOR_FROM":"` + time.Now().AddDate(0, 0, 14).Format(time.DateOnly) + `"`
	planned := s.previewed(`{"kind":"settings","change":{"settings":{` + graceful + `}}}`)
	if later := planned.AfterGracePeriod; planned.SignedOut+planned.APIKeys != 0 || later == nil || later.SecondFactor != 3 || later.APIKeys != 1 {
		t.Errorf("with a grace period: %+v, and later %+v", planned, later)
	}

	s.asOperator(setSettings(graceful))
	signIn := post("/auth/token", loginBody("bob", password))
	if a := s.do(s.public, signIn); a.status != 200 || !s.active(key.Key) {
		t.Fatalf("during the grace period, the sign-in is %d and the key works: %v", a.status, s.active(key.Key))
	}

	// The end needs no command, and reaches a key whose answer the node remembers.
	s.asOperator(setSettings(`"KEYSTONE_SECOND_FACTOR_FROM":"` + time.Now().Add(2*time.Second).Format(time.RFC3339) + `"`))
	testwait.Until(t, "the key still works", func() bool { return !s.active(key.Key) })
	testwait.Until(t, "the password still suffices", func() bool { return strings.Contains(s.do(s.public, signIn).body, "second_factor") })

	s.asOperator(setSettings(`"KEYSTONE_SECOND_FACTOR_FROM":"2199-01-01"`))
	if a := s.do(s.public, signIn); a.status != 200 || s.active(key.Key) {
		t.Errorf("after another grace period began, the sign-in is %d and the ended key works: %v", a.status, s.active(key.Key))
	}
}

func TestPreviewOfChangesToPeople(t *testing.T) {
	s := newStack(t)
	s.asOperator(post("/admin/groups", `{"name":"Sales"}`), patch("/admin/groups/Sales/members", `{"add":["alice","bob"]}`),
		post("/admin/roles", `{"name":"careful","second_factor":true}`))

	s.makeApplication("shop", "")
	s.asOperator(patch("/admin/clients/shop", `{"allowed_groups":["Sales"]}`))
	before := s.log.Applied()

	for body, want := range map[string]string{ // sign-in, applications, rights, signed out, second factor, refused, names
		`"kind":"user","name":"bob","change":{"is_active":false}`:                     "1 map[shop:1] 0 1 0 0 [bob]",
		`"kind":"user","names":["alice","bob","nobody"],"change":{"is_active":false}`: "2 map[shop:2] 0 2 0 1 [Alice bob]",
		`"kind":"user","name":"bob","change":{"groups":[]}`:                           "0 map[shop:1] 1 0 0 0 [bob]",
		`"kind":"user","name":"bob","change":{"remove_roles":["user"]}`:               "0 map[] 1 0 0 0 [bob]",
		`"kind":"user","name":"bob","change":{"add_roles":["careful"]}`:               "0 map[] 0 1 1 0 [bob]",
		`"kind":"user","name":"bob","delete":true`:                                    "1 map[shop:1] 1 1 0 0 [bob]",
		`"kind":"user","name":"bob","action":"end_sessions"`:                          "0 map[] 0 1 0 0 [bob]",
		`"kind":"user","name":"bob","action":"set_password"`:                          "0 map[] 0 1 0 0 [bob]",
		`"kind":"user","name":"bob","action":"remove_factors"`:                        "0 map[] 0 1 0 0 [bob]",
		`"kind":"user","name":"bob","action":"lock"`:                                  "1 map[shop:1] 0 1 0 0 [bob]",
		`"kind":"user","name":"bob","action":"lock_down"`:                             "1 map[shop:1] 0 1 0 0 [bob]",
		`"kind":"members","name":"Sales","change":{"remove":["alice"]}`:               "0 map[shop:1] 1 0 0 0 [Alice]",
		`"kind":"client","names":["shop","nothing"],"change":{"is_active":false}`:     "0 map[shop:2] 0 0 0 1 [Alice bob]",
	} {
		l := s.previewed("{" + body + "}")
		if got := fmt.Sprint(l.SignIn, l.Applications, l.Rights, l.SignedOut, l.SecondFactor, l.Refused, l.Usernames); got != want {
			t.Errorf("%s: %s, want %s", body, got, want)
		}
	}

	for body, want := range map[string]int{
		`"kind":"user","name":"nobody","delete":true`:                   404,
		`"kind":"user","name":"root","change":{"is_active":false}`:      409,
		`"kind":"user","name":"bob","change":{"email":"x@example.com"}`: 422,
		`"kind":"user","name":"bob","action":"vanish"`:                  422,
		`"kind":"role","name":"careful","action":"lock_down"`:           422,
		`"kind":"members","name":"Sales","change":{}`:                   422,
	} {
		if a := s.do(s.operator, post("/admin/access/preview", "{"+body+"}")); a.status != want {
			t.Errorf("%s: %d %s, want %d", body, a.status, a.body, want)
		}
	}

	if s.log.Applied() != before || !s.active(s.other.AccessToken) {
		t.Error("a preview has changed something")
	}

	lesser := s.limited("lesser", "admin:users")
	if a := s.do(s.public, post("/admin/access/preview", `{"kind":"user","name":"root","action":"set_password"}`).as(lesser)); a.status != 403 {
		t.Errorf("a preview of what the caller may not do: %d %s", a.status, a.body)
	}
}

// slowLimits are the default ones, with a period that no test outlasts.
func slowLimits(period time.Duration) option {
	set := ratelimit.Defaults()
	set.Login.Per = period
	return withLimits(set)
}

// moveToOffice gives the requests of s.public a network address, which they otherwise lack.
func (s *stack) moveToOffice() {
	office := &net.TCPAddr{IP: net.IPv4(192, 0, 2, 7), Port: 1024}
	s.public = s.serve(func(l net.Listener) error { return s.server.Serve(listenerFrom{l, office}) })
}

// listenerFrom says that all its connections come from one address.
type listenerFrom struct {
	net.Listener
	address net.Addr
}

func (l listenerFrom) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return connFrom{conn, l.address}, nil
}

type connFrom struct {
	net.Conn
	address net.Addr
}

func (c connFrom) RemoteAddr() net.Addr { return c.address }

// mistype uses up the limit that the address of the tests shares.
func (s *stack) mistype() {
	for i := range 2 * ratelimit.Defaults().Login.Count {
		s.do(s.public, post("/auth/token", loginBody(fmt.Sprint("typo", i), "wrong")))
	}
}

func formLogin(name, pass string) call {
	return postForm("/login", url.Values{"username": {name}, "password": {pass}}.Encode())
}

func TestColleaguesPassTheThrottle(t *testing.T) {
	s := newStack(t, slowLimits(time.Hour))
	s.moveToOffice()
	get[api.TokenResponse](s, post("/auth/token", loginBody("alice", password)))
	s.mistype()
	grant := postForm("/oauth2/token", url.Values{
		"grant_type": {"password"},
		"username":   {"ALICE@example.com"},
		"password":   {password},
	}.Encode())
	for _, c := range []call{post("/auth/token", loginBody("alice", password)), grant, formLogin("alice", password)} {
		if a := s.do(s.browser(), c); a.status != 200 {
			t.Errorf("%s, for an account that has signed in from here: %d %s", c.path, a.status, a.body)
		}
	}

	// Bob has signed in only on the operator's socket. A wrong password must not tell him or an unknown name from Alice.
	for _, attempt := range [][2]string{{"bob", password}, {"bob", "wrong"}, {"nobody", "wrong"}, {"alice", "wrong"}} {
		if a := s.do(s.public, post("/auth/token", loginBody(attempt[0], attempt[1]))); a.status != 429 {
			t.Errorf("%v: %d %s, want 429", attempt, a.status, a.body)
		}
	}

	for range ratelimit.Defaults().Login.Count {
		s.do(s.public, post("/auth/token", loginBody("alice", "wrong")))
	}

	if a := s.do(s.public, post("/auth/token", loginBody("alice", password))); a.status != 429 {
		t.Errorf("the limit for one name no longer applies: %d %s", a.status, a.body)
	}
}

func TestLockedAccountTellsTheWholeWait(t *testing.T) {
	s := newStack(t, slowLimits(5*time.Minute))
	for _, name := range []string{"alice", "nobody"} {
		for range 5 {
			s.do(s.public, formLogin(name, "wrong"))
		}

		body := s.do(s.public, formLogin(name, password)).body
		if !strings.Contains(body, "15 min") && !strings.Contains(body, "14 min") {
			t.Errorf("%s is not told how long the lock lasts: %s", name, body)
		}
	}
}

func TestPassphrases(t *testing.T) {
	s, n := newStack(t), 0
	accepts := func(pass string) bool {
		n++
		return s.do(s.operator, post("/admin/users", fmt.Sprintf(`{"username":"person%d","password":%q}`, n, pass))).status == 201
	}

	const phrase = "purple lamps hum near trains"
	for pass, want := range map[string]bool{
		phrase: true, password: true, "purple lamps hum": false, "purple lamps" + strings.Repeat(" ", 20): false,
		strings.Repeat("a", 28): false, strings.Repeat("password", 4): false,
	} {
		if accepts(pass) != want {
			t.Errorf("%q is accepted: %v", pass, !want)
		}
	}

	for _, step := range []struct {
		settings string
		want     bool
	}{
		{`"PASSWORD_REQUIRE_SPECIAL":"false"`, true},
		{`"PASSWORD_REQUIRE_DIGITS":"true"`, false},
		{`"PASSWORD_REQUIRE_DIGITS":"true","PASSWORD_PASSPHRASE_LENGTH":"28"`, true},
		{`"PASSWORD_MIN_LENGTH":"30"`, false},
	} {
		if s.asOperator(setSettings(step.settings)); accepts(phrase) != step.want {
			t.Errorf("after %s, the passphrase is accepted: %v", step.settings, !step.want)
		}
	}
}

func (s *stack) usernames(query string) string {
	s.t.Helper()
	var names []string
	for _, u := range get[api.Users](s, s.asRoot(fetch("/admin/users?sort=username,asc&"+query))).Users {
		names = append(names, u.Username)
	}
	return strings.Join(names, " ")
}

func TestUsersByCredentials(t *testing.T) {
	s := newStack(t)
	s.asOperator(post("/admin/groups", `{"name":"Sales"}`),
		post("/admin/users", `{"username":"ines","without_password":true,"groups":["Sales"]}`), post("/admin/users/ines/setup-link", `{}`),
		post("/admin/users", `{"username":"nora","without_password":true}`), post("/admin/users/bob/setup-link", `{}`))

	for query, want := range map[string]string{
		"is_invited=true":                     "ines", // Bob's link is for a reset
		"has_password=false":                  "ines nora",
		"has_password=false&is_invited=false": "nora",
		"has_password=false&group=Sales":      "ines",
		"has_password=true&role=admin":        "root",
		"has_second_factor=false&search=o":    "Alice bob nora root",
		"has_second_factor=true":              "",
	} {
		if got := s.usernames(query); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}

	if a := s.do(s.operator, fetch("/admin/users?is_invited=perhaps")); a.status != 422 {
		t.Errorf("a filter that is no boolean: %d %s", a.status, a.body)
	}
}

func TestUsersByAddressAndUsername(t *testing.T) {
	s := newStack(t)
	s.asOperator(post("/admin/users", `{"username":"nora","without_password":true}`),
		post("/admin/users", `{"username":"bobby","email":"bob+by@example.com","without_password":true}`))

	for query, want := range map[string]string{
		"email=bob@example.com":                   "bob",
		"email=aLICE@EXAMPLE.com":                 "Alice",
		"email=bob%2Bby@example.com":              "bobby",
		"email=al%C4%B0ce@example.com":            "",
		"email=example.com":                       "",
		"email=bob":                               "",
		"email=":                                  "",
		"email":                                   "",
		"email=&username=nora":                    "",
		"username=BOB":                            "bob",
		"username=nora":                           "nora",
		"username=bo":                             "",
		"username=bob@example.com":                "",
		"username=":                               "",
		"username=bob&email=bob@example.com":      "bob",
		"username=alice&email=bob@example.com":    "",
		"username=bob&role=admin":                 "",
		"username=root&role=admin":                "root",
		"username=bob&group=none":                 "",
		"username=bob&has_password=false":         "",
		"username=bob&search=alice":               "",
		"email=bob@example.com&is_verified=true":  "",
		"email=bob@example.com&is_verified=false": "bob",
	} {
		if got := s.usernames(query); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
}

func TestTheseAddressesAreOurs(t *testing.T) {
	s := newStack(t)
	unverified := func() []string {
		findings := get[api.Checkup](s, s.asRoot(fetch("/admin/doctor"))).Findings
		if i := slices.IndexFunc(findings, func(f api.Finding) bool { return f.Code == "addresses_unverified" }); i >= 0 {
			return findings[i].Subjects
		}
		return nil
	}

	s.register("stranger", password, "")
	file := fileOf("staff.csv", "username,email\nada,ada@example.org\nmax,\n")
	if report := s.upload(file, "user +2 ~0 =0 !0"); report.UnverifiedAddresses != 1 || fmt.Sprint(unverified()) != "[Alice ada bob root]" {
		t.Errorf("%d unverified addresses in the report, and the doctor names %v", report.UnverifiedAddresses, unverified())
	}

	file.VerifyAddresses = true
	if report := s.upload(file, "user +0 ~1 =1 !0"); report.UnverifiedAddresses != 0 || s.usernames("is_verified=true") != "ada" {
		t.Errorf("%d unverified addresses in the report, and verified are: %s", report.UnverifiedAddresses, s.usernames("is_verified=true"))
	}

	file.VerifyAddresses = false
	s.upload(file, "user +0 ~0 =2 !0")

	if slices.Contains(unverified(), "ada") || !s.imported("stranger").SelfRegistered {
		t.Errorf("the doctor names %v, and the stranger is %+v", unverified(), s.imported("stranger"))
	}
}

func TestDateOrderOfAnUpload(t *testing.T) {
	s := newStack(t)
	file := fileOf("staff.csv", "username,expires\nada,3/4/2131\n")
	s.upload(file, "user +0 ~0 =0 !1")

	file.DateOrder = api.DateOrderDayFirst
	s.upload(file, "user +1 ~0 =0 !0")

	if end := fmt.Sprint(s.imported("ada").ExpiresAt); !strings.HasPrefix(end, "2131-04-04 00:00:00") {
		t.Errorf("the account ends at %s", end)
	}
}

func TestAuditByNameWithChangedFields(t *testing.T) {
	s := newStack(t)
	s.asOperator(post("/admin/groups", `{"name":"Sales"}`), post("/admin/users", `{"username":"demo","without_password":true}`))
	get[api.User](s, s.asRoot(patch("/admin/users/bob", `{"first_name":"Bob","email":"robert@example.com"}`)))
	get[api.Group](s, s.asRoot(patch("/admin/groups/Sales", `{"description":"They sell"}`)))
	get[api.Client](s, s.asRoot(patch("/admin/clients/demo", `{"name":"Demonstration"}`)))

	for query, want := range map[string]string{
		"?actor=ROOT&target=bob&type=user.updated":    "first_name email",
		"?actor=root&target=Sales&type=group.saved":   "description",
		"?actor=root&target=demo&type=client.updated": "name",
		"?target=demo&type=client.values_changed":     "name: Demo -> Demonstration",
	} {
		if found := s.events(query).Events; len(found) != 1 || found[0].Reason != want {
			t.Errorf("%s: %+v, want one event with the reason %q", query, found, want)
		}
	}

	if found := s.events("?target=demo&type=user.created").Events; len(found) != 0 {
		t.Errorf("a user who is called like a client is found in its place: %+v", found)
	}
}

func TestCountsLeaveOutEndedMemberships(t *testing.T) {
	s := newStack(t)
	until := time.Now().Add(3 * time.Second).Format(time.RFC3339Nano)
	s.asOperator(post("/admin/roles", `{"name":"seller"}`), post("/admin/groups", `{"name":"Sales","roles":["seller"]}`), patch("/admin/groups/Sales/members", `{"add":["alice"]}`))

	// On a stalled machine the end has passed already. Bob is then refused, and must not be counted either.
	s.do(s.operator, patch("/admin/groups/Sales/members", `{"add":["bob"],"until":"`+until+`"}`))
	testwait.Until(t, "Bob is still counted", func() bool {
		return decoded[api.Group](t, s.do(s.operator, fetch("/admin/groups/Sales"))).MemberCount == 1 &&
			decoded[api.Role](t, s.do(s.operator, fetch("/admin/roles/seller"))).UserCount == 1
	})
}

func TestPreviewWithoutReadingUsersOnlyCountsKeys(t *testing.T) {
	s := newStack(t)
	s.makeClient(`{"client_id":"trades","name":"Trades","protocol":"api","audiences":["https://trades.test"]}`)
	s.operate(post("/admin/users/alice/api-keys", `{"name":"Bot","application":"trades"}`))

	pipeline := s.limited("pipeline", "admin:clients")
	preview := func(fields string) call { return post("/admin/access/preview", "{"+fields+"}").as(pipeline) }

	const narrowing = `"kind":"client","name":"trades","change":{"allowed_roles":["admin"]}`
	s.run([]scenario{
		{"the keys", preview(narrowing + `,"sites_only":true`), 200, []string{`"api_keys":1`}, []string{"Alice", "trades"}},
		{"more", preview(narrowing), 403, []string{"read:users"}, nil},
		{"a person", preview(`"kind":"user","name":"alice","delete":true,"sites_only":true`), 403, []string{"read:users"}, nil},
	})
}
