package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/token"
)

const typedClaims = `{"frozen":{"from":"attributes.frozen","type":"boolean","value":"false"},
	"limit":{"from":"attributes.limit","type":"number","value":"9"}}`

// claimStage has the application "shop" and the API "trades". Both read frozen, and only the API reads amount.
type claimStage struct {
	*stack
	shop, trades api.Client
}

func newClaimStage(t *testing.T) claimStage {
	s := claimStage{stack: newStack(t)}
	s.trades = s.makeClient(`{"client_id":"trades","name":"Trades","protocol":"api","audiences":["https://trades.test"],
		"claims":{"frozen":{"from":"attributes.frozen","type":"boolean","value":"false"},
		"amount":{"from":"attributes.amount","type":"number","value":"9"}}}`)
	s.shop = s.makeClient(`{"client_id":"shop","name":"Shop","audiences":["https://trades.test"],
		"claims":` + typedClaims + `}`)
	return s
}

// claimOf returns a claim's value for a user, on which the application and the API must agree.
func (s claimStage) claimOf(username, claim string) string {
	s.t.Helper()
	s.operate(post("/admin/users/"+username+"/reset-password", `{"new_password":"`+password+`!"}`))
	raw := get[api.TokenResponse](s.stack, passwordGrant(s.shop, username, password+"!")).AccessToken

	// The OpenAPI document, against which s.do checks each answer, lists no custom claims.
	ask := url.Values{"token": {raw}, "client_id": {s.trades.ClientID}, "client_secret": {s.trades.ClientSecret}}
	response, err := s.public.PostForm("http://keystone.test/oauth2/introspect", ask)
	must(s.t, err)
	defer response.Body.Close()

	var told map[string]any
	must(s.t, json.NewDecoder(response.Body).Decode(&told))
	if told["active"] != true {
		s.t.Fatalf("the API is told %v", told)
	}

	inToken, forAPI := token.UnverifiedClaims(raw)[claim], told[claim]
	if claim == "frozen" && inToken != forAPI {
		s.t.Errorf("%s is frozen: %v in the token, and %v for the API", username, inToken, forAPI)
	}
	if claim == "amount" {
		return fmt.Sprint(forAPI)
	}
	return fmt.Sprint(inToken)
}

// unreadable returns what doctor says about unreadable values.
func (s claimStage) unreadable() []string {
	for _, f := range get[api.Checkup](s.stack, s.asRoot(fetch("/admin/doctor"))).Findings {
		if f.Code == "claim_value_unreadable" {
			return f.Subjects
		}
	}
	return nil
}

// attributeEntrance gives a new user an attribute, and returns the answer that may name a claim.
type attributeEntrance struct {
	write           func(s claimStage, username, name, value string) answer
	refuses, isFile bool
}

func importTable(s claimStage, username, header, value string) answer {
	table := "username;email;" + header + "\n" + username + ";" + username + "@example.org;" + value + "\n"
	return s.do(s.public, s.asRoot(uploadOf(s.t, fileOf("people.csv", table))))
}

func userWith(username, name, value string) string {
	return fmt.Sprintf(`"username":%q,"email":"%[1]s@example.org","attributes":{%q:%q}`, username, name, value)
}

var attributeEntrances = map[string]attributeEntrance{
	"create": {refuses: true, write: func(s claimStage, username, name, value string) answer {
		return s.do(s.operator, post("/admin/users", `{"password":"`+password+`",`+userWith(username, name, value)+`}`))
	}},
	"update": {refuses: true, write: func(s claimStage, username, name, value string) answer {
		s.operate(post("/admin/users", `{"password":"`+password+`","username":"`+username+`"}`))
		return s.do(s.operator, patch("/admin/users/"+username, fmt.Sprintf(`{"attributes":{%q:%q}}`, name, value)))
	}},
	"database": {write: func(s claimStage, username, name, value string) answer {
		id := fmt.Sprintf("00000000-0000-4000-8000-%012x", username)
		row := `{"id":"` + id + `","is_active":true,"is_verified":true,"is_superuser":false,"password_hash":"!",` +
			userWith(username, name, value) + `}`
		batch := `{"source":"` + username + `","after":"","cursor":"1","on_conflict":"skip","users":[` + row + `]}`
		return s.do(s.operator, post("/admin/import", batch))
	}},
	"file": {isFile: true, write: func(s claimStage, username, name, value string) answer {
		return importTable(s, username, "attributes."+name, value)
	}},
	"file in capitals": {isFile: true, write: func(s claimStage, username, name, value string) answer {
		return importTable(s, username, strings.ToUpper("attributes."+name), value)
	}},
	"file with a space": {isFile: true, write: func(s claimStage, username, name, value string) answer {
		return importTable(s, username, "attributes. "+name, value)
	}},
}

func TestUnreadableValueNeverPassesInSilence(t *testing.T) {
	const none = "<nil>"
	values := []struct{ name, value, want string }{
		{"frozen", "TRUE", "true"},
		{"frozen", "Ja", "true"},
		{"frozen", "0", "false"},
		{"frozen", "", "false"},
		{"frozen", "perhaps", none},
		{"limit", "1000", "1000"},
		{"limit", "1,000", none},
		{"limit", "2500.5", none},
		{"amount", "2500.5", "2500.5"},
		{"amount", "2500,5", none},
		{"amount", "12.000", "12"},
	}

	for entrance, e := range attributeEntrances {
		t.Run(entrance, func(t *testing.T) {
			s := newClaimStage(t)
			for i, v := range values {
				username := fmt.Sprint("user", string(rune('a'+i)))
				a := e.write(s, username, v.name, v.value)

				isRefused := e.refuses && v.want == none
				isNamed := v.want == none || (e.isFile && v.value == "12.000")
				if (a.status >= 300) != isRefused || strings.Contains(a.body, "the claim "+v.name) != isNamed {
					t.Fatalf("%v: %d %s", v, a.status, a.body)
				}

				isFound := slices.ContainsFunc(s.unreadable(), func(subject string) bool {
					return strings.HasPrefix(subject, username+": "+v.name+" for the claim "+v.name)
				})
				if isFound != (v.want == none && !isRefused) {
					t.Errorf("%v: doctor names %q", v, s.unreadable())
				}

				if isRefused {
					continue
				}
				if got := s.claimOf(username, v.name); got != v.want {
					t.Errorf("%v: the claim is %s", v, got)
				}
			}
		})
	}
}

func TestClaimThatIsNewerThanItsValues(t *testing.T) {
	s := newStack(t)
	applyClaims := func(claims string) {
		s.operate(post("/admin/configuration", `{"configuration":{"clients":[{"client_id":"shop","name":"Shop",
			"client_type":"public","redirect_uris":["https://shop.example/cb"],"claims":`+claims+`}]}}`))
	}

	applyClaims(`{"frozen":"attributes.frozen"}`)
	s.operate(patch("/admin/users/bob", `{"attributes":{"frozen":"perhaps","limit":"1,000"}}`))
	applyClaims(typedClaims)

	want := []string{
		"bob: frozen for the claim frozen of the client shop",
		"bob: limit for the claim limit of the client shop",
	}
	if got := (claimStage{stack: s}).unreadable(); !slices.Equal(got, want) {
		t.Errorf("doctor names %q", got)
	}

	change := func(body string) call { return s.asRoot(patch("/admin/users/bob", body)) }
	newcomer := `{"password":"` + password + `",` + userWith("eve", "frozen", "perhaps") + `}`
	s.run([]scenario{
		{"a stranger learns of no claim", post("/users/register", newcomer), 422, nil, []string{"claim"}},
		{"one of two is corrected", change(`{"attributes":{"frozen":"yes","limit":"1,000"}}`), 200, nil, nil},
		{"a name in capitals", change(`{"attributes":{"FROZEN":"yes"}}`), 422, []string{"the claim frozen"}, nil},
		{"the other holds nothing back", change(`{"is_active":false}`), 200, nil, nil},
		{"both are corrected", change(`{"attributes":{"frozen":"yes","limit":"1000"}}`), 200, nil, nil},
	})

	if got := (claimStage{stack: s}).unreadable(); got != nil {
		t.Errorf("doctor still names %q", got)
	}
}
