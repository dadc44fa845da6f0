package view_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

var tradeLimit = iam.Claim{Name: "limit", From: "attributes.limit", Type: iam.ClaimNumber}

// putClient writes a client whose version differs from all before it.
func (f *fixture) putClient(t *testing.T, c *iam.Client) *iam.Client {
	t.Helper()
	c.ID, c.Active = iam.DerivedID(c.ClientID), true
	c.Version++
	f.writeRows(t, func(tx *store.Tx) { tx.PutClient(*c) })
	return c
}

// putAPI writes an API whose audience is its name.
func (f *fixture) putAPI(t *testing.T, name string, claims ...iam.Claim) *iam.Client {
	t.Helper()
	api := &iam.Client{ClientID: name, Audiences: []string{name}}
	api.Protocol, api.Claims = iam.ProtocolAPI, claims
	return f.putClient(t, api)
}

func (f *fixture) setAttributes(t *testing.T, u iam.User, attributes map[string]string) {
	t.Helper()
	u.Attributes = attributes
	f.Must(t, &fsm.UpdateUser{User: u})
}

// tokenOfWeb returns a person's token from a client with a mapped claim.
func (f *fixture) tokenOfWeb(t *testing.T, u iam.User, audiences ...string) []byte {
	t.Helper()
	if _, exists := f.view.Client("web"); !exists {
		web := &iam.Client{ClientID: "web", Audiences: audiences}
		web.Claims = []iam.Claim{{Name: "limit", Value: "of the caller"}, {Name: "theme", Value: "dark"}}
		f.putClient(t, web)
	}

	return []byte(f.issue(t, func(c *token.Claims) {
		c.Subject, c.ClientID, c.ClientGeneration, c.Audience = u.ID.String(), "web", 1, audiences
	}))
}

func (f *fixture) wantAnswerEnding(t *testing.T, api *iam.Client, raw []byte, later time.Duration, want string) {
	t.Helper()
	now := f.Now().Add(later)
	answer := string(f.view.IntrospectFor(api, []byte("before"), raw, now))
	if !strings.HasPrefix(answer, `before{"active":true`) || !strings.HasSuffix(answer, `"`+want+"}") {
		t.Errorf("%s is told %s, want the ending %s", api.ClientID, answer, want)
	}
	if again, known := f.view.IntrospectKnown(api, []byte("before"), raw, now); !known || string(again) != answer {
		t.Errorf("the short path tells %s %s (known: %v)", api.ClientID, again, known)
	}
}

func TestEachAPIGetsOnlyItsOwnClaims(t *testing.T) {
	f := build(t)
	f.setAttributes(t, f.person, map[string]string{"limit": "500", "desks": `a"b, c`, "word": "null", "vip": "perhaps"})

	nested := func(name, value string) iam.Claim { return iam.Claim{Name: name, Value: value, Nested: true} }
	renamed := tradeLimit
	renamed.Name = "max"
	for _, c := range []struct {
		api           *iam.Client
		json, headers string
	}{
		{f.putAPI(t, "plain"), ``, ``},
		{f.putAPI(t, "trades", tradeLimit), `,"limit":500`, "Limit: 500"},
		{
			f.putAPI(t, "risk",
				iam.Claim{Name: "desks", From: "attributes.desks", Type: iam.ClaimList},
				renamed,
				iam.Claim{Name: "none", From: "attributes.none", Type: iam.ClaimList},
				iam.Claim{Name: "tier", From: "attributes.tier", Value: "basic"},
				iam.Claim{Name: "vip", From: "attributes.vip", Type: iam.ClaimBoolean},
				iam.Claim{Name: "word", From: "attributes.word"}),
			`,"desks":["a\"b","c"],"max":500,"none":null,"tier":"basic","vip":null,"word":"null"`,
			`Desks: a"b,c|Max: 500|None: null|Tier: basic|Vip: null|Word: %6Eull`,
		},
		{
			f.putAPI(t, "nested", nested("a-b", "1"), nested("a.b.c", "2"), nested("a.b.d", "3"), nested("a.e", "4"), nested("f.g", "5")),
			`,"a":{"b":{"c":"2","d":"3"},"e":"4"},"a-b":"1","f":{"g":"5"}`,
			"A-B-C: 2|A-B-D: 3|A-E: 4|A-B: 1|F-G: 5",
		},
	} {
		for range 2 { // the second token is known by its kind
			f.wantAnswerEnding(t, c.api, f.tokenOfWeb(t, f.person, "plain", "trades", "risk", "nested"), 0, c.json)
		}

		layout, row := f.view.APIClaims(c.api, f.person.ID.String(), false, f.Now(), false)
		lines, _ := layout.AppendHeaderLines(nil, row, 3)
		short := strings.NewReplacer("X-Auth-Claim-", "", "\r\n", "|").Replace(string(lines))
		if strings.TrimSuffix(short, "|") != c.headers {
			t.Errorf("%s gets the headers %s", c.api.ClientID, short)
		}
	}
}

func TestDefaultOfAnAPIReplacesOnlyAMissingValue(t *testing.T) {
	f := build(t)
	api := f.putAPI(t, "trades", iam.Claim{Name: "limit", From: "attributes.limit", Type: iam.ClaimNumber, Value: "1000"})
	raw := f.tokenOfWeb(t, f.person, "trades")
	f.wantAnswerEnding(t, api, raw, 0, `,"limit":1000`)

	for value, want := range map[string]string{
		"99": "99", "99.50": "99.50", "-0.5": "-0.5", "1,000": "null", "007": "null", "5.": "null", "none": "null",
	} {
		f.setAttributes(t, f.person, map[string]string{"limit": value})
		f.wantAnswerEnding(t, api, raw, 0, `,"limit":`+want)
	}
}

func TestTokenIsForAnAPIOnlyThroughAClientThatListsIt(t *testing.T) {
	f := build(t)
	api := f.putAPI(t, "trades")
	f.putClient(t, &iam.Client{ClientID: "web", Audiences: []string{"trades", "iss"}})
	f.putClient(t, &iam.Client{ClientID: "wiki"})

	for _, c := range []struct {
		client   string
		audience []string
		want     bool
	}{
		{"web", []string{"iss", "trades"}, true},
		{"web", []string{iam.RefusedAudience + "trades"}, true},
		{"web", []string{"iss"}, false},
		{"web", nil, false},
		{"wiki", []string{"trades"}, false},
		{"wiki", []string{iam.RefusedAudience + "trades"}, false},
		{"", []string{"trades"}, false},
		{"unknown", []string{"trades"}, false},
		{"trades", []string{"trades"}, false},
	} {
		raw := f.issue(t, func(claims *token.Claims) { claims.ClientID, claims.Audience = c.client, c.audience })
		if answer := f.view.IntrospectFor(api, nil, []byte(raw), f.Now()); view.IsInactive(answer) == c.want {
			t.Errorf("%+v: %s", c, answer)
		}
	}
}

func TestAPIClaimsFollowTheEndOfAMembership(t *testing.T) {
	f := build(t)
	seniors := f.newGroup(t, iam.Group{})
	limit := iam.Claim{Name: "limit", When: []iam.ClaimCase{{Group: seniors, Value: "900"}}, Value: "1"}
	api := f.putAPI(t, "trades", limit)
	f.Must(t, &fsm.ChangeMembers{Group: seniors, Add: []iam.ID{f.person.ID}, Until: f.Now().Add(time.Minute)})

	raw := f.tokenOfWeb(t, f.person, "trades")
	f.wantAnswerEnding(t, api, raw, 0, `,"limit":"900"`)
	f.wantAnswerEnding(t, api, raw, time.Minute+time.Second, `,"limit":"1"`)
}

func TestOneCachedRowServesAllAPIsAndOutlastsOtherPeoplesChanges(t *testing.T) {
	f := build(t)
	var apis []*iam.Client
	var audiences []string
	for i := range 12 {
		own := iam.Claim{Name: "own", From: fmt.Sprint("attributes.a", i)}
		apis = append(apis, f.putAPI(t, fmt.Sprint("api-", i), tradeLimit, own))
		audiences = append(audiences, apis[i].ClientID)
	}

	bob := iam.User{ID: f.person.ID, Username: "bob", PasswordHash: "hash", Active: true}
	bob.ID[15]++ // the next slot
	f.Must(t, &fsm.CreateUser{User: bob})
	f.setAttributes(t, f.person, map[string]string{"limit": "7", "a11": "last"})

	raw := f.tokenOfWeb(t, f.person, audiences...)
	f.wantAnswerEnding(t, apis[0], raw, 0, `,"limit":7,"own":null`)
	before := f.view.Stats()

	f.setAttributes(t, bob, map[string]string{"limit": "8"})
	f.writeRows(t, func(tx *store.Tx) { tx.PutRuleMarks(iam.RuleMarks{Subject: bob.ID, APIKeys: 1}) })
	f.wantAnswerEnding(t, apis[11], raw, 0, `,"limit":7,"own":"last"`)
	if after := f.view.Stats(); after.Misses != before.Misses || after.CookieBytes != before.CookieBytes || after.CookieBytes > 320 {
		t.Errorf("before: %+v, after: %+v", before, after)
	}
}

func TestAPIIntrospectionAllocatesNothing(t *testing.T) {
	f := build(t)
	api := f.putAPI(t, "trades", tradeLimit, iam.Claim{Name: "all", From: "roles"}, iam.Claim{Name: "mail", From: "email"})
	raw, now := f.tokenOfWeb(t, f.person, "trades"), f.Now()

	dst := f.view.IntrospectFor(api, make([]byte, 0, 4096), raw, now)
	n := f.allocationsPerRun(t, 100, func() { dst, _ = f.view.IntrospectKnown(api, dst[:0], raw, now) })
	if n != 0 || !strings.Contains(string(dst), `"all":["user"]`) {
		t.Errorf("%v allocations for %s", n, dst)
	}
}
