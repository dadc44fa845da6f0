//go:build system

package services_test

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

const tradesAudience = "https://trades.example"

// tradingFloor has an API that is limited to Traders, and the clients that call it. They all have the same secret.
type tradingFloor struct {
	*testing.T
	cluster  *testcluster.Cluster
	operator *client.Client
	secret   string
}

func openTradingFloor(t *testing.T) *tradingFloor {
	t.Helper()
	testcluster.InParallel(t)
	f := &tradingFloor{T: t, cluster: testcluster.StartProvider(t), secret: secret.NewClientSecret()}
	f.operator = f.cluster.Leader().Operator()

	f.must(f.operator.CreateRole(t.Context(), api.RoleRequest{Name: "junior"}))
	for _, name := range []string{"Traders", "Probation"} {
		f.must(f.operator.CreateGroup(t.Context(), api.GroupSpec{Name: api.To(name)}))
	}

	f.cluster.CreateUser("ada")
	f.join("Traders", "ada")
	f.setLimit("ada", "500")

	f.must(f.create(`{"client_id":"web","audiences":["https://trades.example","https://risk.example"],
		"grant_types":["password"],"claims":{"trade_limit":{"value":"1000000"},"theme":{"value":"dark"}}}`))
	f.must(f.create(`{"client_id":"job","audiences":["https://trades.example"],"grant_types":["client_credentials"]}`))
	made, err := f.create(`{"client_id":"trades","name":"Trading API","protocol":"api","audiences":["https://trades.example"],
		"allowed_groups":["Traders"],"cache_lease":true,"self_service_keys":["people"],"claims":{"trade_limit":{"from":"attributes.trade_limit","type":"number",
		"when":[{"role":"junior","value":"20"},{"group":"Probation","value":"30"}]}}}`)
	if err != nil || !strings.Contains(fmt.Sprint(made.Warnings), "can call the API trades: job, web.") {
		t.Fatalf("creating the API says %q, %v", made.Warnings, err)
	}
	return f
}

func (f *tradingFloor) must(_ any, err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func decoded[V any](f *tradingFloor, text string) (v V) {
	f.Helper()
	f.must(nil, json.Unmarshal([]byte(text), &v))
	return v
}

func (f *tradingFloor) create(text string) (api.Client, error) {
	r := decoded[api.CreateClientRequest](f, text)
	r.Name = cmp.Or(r.Name, r.ClientID)
	if r.Workload.Value == nil && r.ClientType == "" {
		r.ClientSecret = f.secret
	}
	return f.operator.CreateClient(f.Context(), r)
}

func (f *tradingFloor) patch(clientID, text string) {
	f.Helper()
	f.must(f.operator.PatchClient(f.Context(), clientID, decoded[api.PatchClientRequest](f, text)))
}

func (f *tradingFloor) join(group, user string) {
	f.Helper()
	f.must(f.operator.ChangeMembers(f.Context(), group, api.MembersRequest{Add: []string{user}}))
}

func (f *tradingFloor) setLimit(user, limit string) {
	f.Helper()
	change := decoded[api.UpdateUserRequest](f, `{"attributes":{"trade_limit":"`+limit+`"}}`)
	f.must(f.operator.UpdateUser(f.Context(), user, change))
}

// send returns the response to a request with one Authorization header, and its body.
func (f *tradingFloor) send(n *testcluster.Node, method, path, body string, authorize func(*http.Request)) (*http.Response, string) {
	f.Helper()
	request, err := http.NewRequestWithContext(f.Context(), method, "http://"+n.Config().HTTP+path, strings.NewReader(body))
	f.must(nil, err)
	authorize(request)

	response, err := http.DefaultClient.Do(request)
	f.must(nil, err)
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	f.must(nil, err)
	return response, string(text)
}

// grant returns an access token, or else the refusal.
func (f *tradingFloor) grant(clientID string, form url.Values) string {
	f.Helper()
	response, body := f.send(f.cluster.Leader(), http.MethodPost, "/oauth2/token", form.Encode(), func(r *http.Request) {
		r.SetBasicAuth(clientID, f.secret)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	})
	if response.StatusCode != http.StatusOK {
		return body
	}
	return decoded[api.TokenResponse](f, body).AccessToken
}

func (f *tradingFloor) signIn(user string) string {
	return f.grant("web", url.Values{"grant_type": {"password"}, "username": {user}, "password": {testcluster.Password}})
}

func (f *tradingFloor) serviceToken(clientID string) string {
	return f.grant(clientID, url.Values{"grant_type": {"client_credentials"}})
}

func (f *tradingFloor) key(owner client.KeyOwner, application string) string {
	f.Helper()
	made, err := f.operator.CreateAPIKey(f.Context(), owner, api.APIKeyRequest{Name: "script", Application: application})
	f.must(nil, err)
	return made.Key
}

// limitIn returns the claim as a header has it, or "refused".
func limitIn(said api.Introspection) string {
	limit, has := said.Claims["trade_limit"]
	switch {
	case !said.Active:
		return "refused"
	case !has || len(said.Claims) > 1:
		return fmt.Sprint("the claims ", said.Claims)
	case limit == nil:
		return "null"
	}
	return fmt.Sprint(limit)
}

// wantLimit asks each node in each way. The first request takes the general path, and the others the short one.
func (f *tradingFloor) wantLimit(what, raw, want string) {
	f.Helper()
	for _, n := range f.cluster.Nodes {
		trades := n.Client().WithCredentials("trades", f.secret)
		single, err := trades.Introspect(f.Context(), raw)
		f.must(nil, err)
		batch, err := trades.IntrospectBatch(f.Context(), []string{raw, raw})
		f.must(nil, err)

		response, _ := f.send(n, http.MethodGet, "/api/v1/auth/verify?application=trades", "", func(r *http.Request) {
			r.Header.Set("Authorization", "Bearer "+raw)
		})
		header := response.Header.Get("X-Auth-Claim-Trade-Limit")
		if response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden {
			header = "refused"
		}

		got := []string{limitIn(single), limitIn(batch[0]), limitIn(batch[1]), header}
		if !slices.Equal(got, slices.Repeat([]string{want}, len(got))) {
			f.Errorf("%s at %s: introspection, batch and gateway say %q, want %s", what, n.Name, got, want)
		}
	}
}

func (f *tradingFloor) wantRefusal(what, raw, reason, advice string) {
	f.Helper()
	f.wantLimit(what, raw, "refused")
	said, err := f.operator.ExplainToken(f.Context(), api.TokenQuestion{Token: raw, ClientID: "trades"})
	if err != nil || said.Reason != reason || !strings.Contains(said.Remedy, advice) {
		f.Errorf("%s is explained with %s: %s %s (%v)", what, said.Reason, said.Explanation, said.Remedy, err)
	}
}

func TestEveryCallerOfAnAPI(t *testing.T) {
	f := openTradingFloor(t)
	ada := client.KeyOwner{User: "ada"}
	f.must(f.create(`{"client_id":"risk","protocol":"api","audiences":["https://risk.example"]}`))
	f.must(f.create(`{"client_id":"other","audiences":["https://other.example"]}`))
	f.must(f.create(`{"client_id":"risk-calls","audiences":["https://risk.example","https://trades.example"],
		"grant_types":["` + iam.GrantTokenExchange + `"]}`))

	const tokenType = "urn:ietf:params:oauth:token-type:access_token"
	web := f.signIn("ada")
	exchanged := f.grant("risk-calls", url.Values{
		"grant_type":         {iam.GrantTokenExchange},
		"subject_token":      {web},
		"subject_token_type": {tokenType},
		"audience":           {tradesAudience},
	})

	browser := testcluster.NewBrowser(t, f.cluster)
	browser.Open(testcluster.Issuer + "/account/api-keys").LogIn("ada").Shows("Trading API")

	f.wantLimit("a web application's token", web, "500")
	f.wantLimit("an exchanged token", exchanged, "500")
	f.wantLimit("a person's key", browser.KeyFromPage("application", "trades"), "500")
	f.wantLimit("a service's token", f.serviceToken("job"), "null")
	f.wantLimit("a service's key", f.key(client.KeyOwner{Client: "job"}, ""), "null")
	if claims := token.UnverifiedClaims(exchanged); claims["trade_limit"] != nil {
		t.Errorf("a token has the API's claim: %v", claims)
	}

	const addAudience = "client update other --add-audience " + tradesAudience
	f.wantRefusal("a key without an application", f.key(ada, ""), "wrong_audience", "--application trades")
	f.wantRefusal("a key for a caller", f.key(ada, "web"), "wrong_audience", "--application trades")
	f.wantRefusal("a key for another API", f.key(ada, "risk"), "wrong_audience", "--application trades")
	f.wantRefusal("a person's own token", testcluster.Login(t, f.cluster.Leader(), "ada").AccessToken, "wrong_audience", "client")
	f.wantRefusal("another service's token", f.serviceToken("other"), "wrong_audience", addAudience)
	f.wantRefusal("another service's key", f.key(client.KeyOwner{Client: "other"}, ""), "wrong_audience", addAudience)

	report, err := f.operator.AccessReport(t.Context(), "trades", client.ListQuery{})
	if got := fmt.Sprint(report.Clients); err != nil || len(report.Users) != 1 || report.Users[0].APIKeys != 1 ||
		got != "[{job true false 1} {risk-calls false true 0} {web false true 0}]" {
		t.Errorf("the report has %+v and %s (%v)", report.Users, got, err)
	}

	for name, want := range map[string]string{
		"ada":   "admitted map[api:map[trade_limit:500]] [risk-calls web] 1",
		"job":   "admitted map[api:map[trade_limit:<nil>]] [] 1",
		"other": "wrong_audience map[] [] 0",
	} {
		e, err := f.operator.ExplainAccess(t.Context(), name, "trades", "")
		if got := fmt.Sprint(e.Decision, " ", e.Claims, " ", e.Callers, " ", e.APIKeys); err != nil || got != want {
			t.Errorf("%s is explained with %s (%v)", name, got, err)
		}
	}

	if refusal := f.serviceToken("trades"); !strings.Contains(refusal, "checks tokens and gets none") {
		t.Errorf("the API asks for a token, and gets %s", refusal)
	}
}

func TestAPIRefusesPeopleAlsoOffline(t *testing.T) {
	f := openTradingFloor(t)
	wantSigned := func(raw string, want bool) {
		t.Helper()
		if aud, _ := token.UnverifiedClaims(raw)["aud"].([]any); slices.Contains(aud, any(tradesAudience)) != want {
			t.Errorf("the token is signed for %v", aud)
		}
	}

	f.cluster.CreateUser("bob")
	early := f.signIn("bob")
	wantSigned(early, false)
	f.wantRefusal("somebody without the group", early, "not_assigned", "Traders")

	f.join("Traders", "bob")
	f.wantLimit("the same token after joining", early, "null")
	wantSigned(f.signIn("bob"), true)

	f.cluster.CreateUser("guest", "junior")
	f.must(f.operator.UpdateUser(t.Context(), "guest", decoded[api.UpdateUserRequest](f, `{"is_outsider":true}`)))
	f.patch("web", `{"admit":["junior"]}`)
	f.patch("trades", `{"allowed_groups":[]}`)
	wantSigned(f.signIn("guest"), false)
	f.wantRefusal("an outsider", f.signIn("guest"), "not_assigned", "")

	f.patch("trades", `{"admit":["junior"]}`)
	wantSigned(f.signIn("guest"), true)
	f.wantLimit("an admitted outsider", f.signIn("guest"), "20")
}

// Each change must return a receipt, which proves that it has waited for all nodes and caches.
func TestLoweredClaimHoldsForTheNextRequest(t *testing.T) {
	f := openTradingFloor(t)
	ctx, id := t.Context(), iam.NewID().String()
	cursor := ""
	importLimit := func(limit string) {
		r := decoded[api.ImportRequest](f, `{"source":"hr","on_conflict":"fail","users":[{"id":"`+id+`","username":"ivy",
			"email":"ivy@example.org","password_hash":"!","is_active":true,"attributes":{"trade_limit":"`+limit+`"}}]}`)
		r.After, r.Cursor, cursor = cursor, limit, limit
		f.must(f.operator.Import(ctx, r))
	}

	importLimit("900")
	f.join("Traders", "ivy")
	key := f.key(client.KeyOwner{User: "ivy"}, "trades")

	var caches []*client.Introspector
	for _, n := range f.cluster.Nodes {
		cache, err := client.NewIntrospector(client.IntrospectorConfig{
			URLs:         []string{"http://" + n.Config().HTTP},
			ClientID:     "trades",
			ClientSecret: f.secret,
			Audience:     tradesAudience,
			CacheLease:   true,
			Timeout:      3 * time.Minute,
		})
		f.must(nil, err)
		t.Cleanup(cache.Close)
		caches = append(caches, cache)
	}

	plain := f.operator
	for _, step := range []struct {
		how, want string
		change    func()
	}{
		{"an import", "800", func() { importLimit("800") }},
		{"the user", "700", func() { f.setLimit("ivy", "700") }},
		{"the next import", "600", func() { importLimit("600") }},
		{"joining a group", "30", func() { f.join("Probation", "ivy") }},
		{"a group's role", "20", func() {
			f.must(f.operator.PatchGroup(ctx, "Traders", decoded[api.GroupSpec](f, `{"roles":["junior"]}`)))
		}},
		{"the mapping", "10", func() { f.patch("trades", `{"claims":{"trade_limit":{"from":"attributes.none","value":"10"}}}`) }},
		{"the default", "null", func() { f.patch("trades", `{"claims":{"trade_limit":"attributes.none"}}`) }},
	} {
		var receipt api.Effective
		f.operator = plain.WithReceipt(&receipt)
		if step.change(); receipt.Nodes == "" {
			t.Errorf("%s has not waited for the nodes", step.how)
		}

		for _, cache := range slices.Concat(caches, caches) {
			if said, err := cache.Introspect(ctx, key); err != nil || limitIn(said) != step.want {
				t.Errorf("after %s, a cache says %s (%v), want %s", step.how, limitIn(said), err, step.want)
			}
		}
		f.wantLimit("after "+step.how, key, step.want)
	}
}

func TestInvalidAPIs(t *testing.T) {
	f := openTradingFloor(t)
	const own = `"client_id":"new","protocol":"api","audiences":["https://new.example"],`
	for fields, field := range map[string]string{
		`"client_id":"new","protocol":"api"`:                                            "audiences",
		`"client_id":"new","protocol":"api","audiences":["a","b"]`:                      "audiences",
		`"client_id":"new","protocol":"api","audiences":["keystone-auth"]`:              "audiences",
		`"client_id":"new","protocol":"api","audiences":["` + testcluster.Issuer + `"]`: "audiences",
		`"client_id":"new","protocol":"api","audiences":["https://Trades.example/"]`:    "audiences",
		`"client_id":"new","protocol":"api","audiences":["web"]`:                        "audiences",
		`"client_id":"new","protocol":"api","audiences":["urn:keystone:outsider"]`:      "audiences",

		own + `"client_type":"public"`:                 "client_type",
		own + `"is_trusted":true`:                      "is_trusted",
		own + `"grant_types":["client_credentials"]`:   "grant_types",
		own + `"scopes":["read:profile"]`:              "scopes",
		own + `"claims":{"org_id":"attributes.org"}`:   "claims",
		own + `"claims":{"active":"attributes.maybe"}`: "claims.active",
	} {
		_, err := f.create("{" + fields + "}")
		if client.CodeOf(err) != string(iam.ValidationError) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: %v, want a refusal of %s", fields, err, field)
		}
	}

	f.must(f.create(`{"client_id":"stock-api","protocol":"api","audiences":["stock"]}`))
	if _, err := f.create(`{"client_id":"stock"}`); client.CodeOf(err) != string(iam.ValidationError) {
		t.Errorf("a client is named like an API's audience: %v", err)
	}
	f.must(f.create(`{"client_id":"orders","protocol":"api","audiences":["orders"]}`))

	row := `{"id":"%s","client_id":"%s","name":"x","client_type":"confidential","client_secret_hash":"!","protocol":"api","audiences":["%s"]}`
	rows := fmt.Sprintf(row, iam.NewID(), "twin", tradesAudience) + "," + fmt.Sprintf(row, iam.NewID(), "single", "single")
	r := decoded[api.ImportRequest](f, `{"source":"old","cursor":"1","on_conflict":"skip","clients":[`+rows+`]}`)
	if done, err := f.operator.Import(t.Context(), r); err != nil || done.Created != 1 || done.Refused != 1 {
		t.Errorf("an import with a taken audience: %+v, %v", done, err)
	}
}

func TestAPISurvivesDumpAndBackup(t *testing.T) {
	f := openTradingFloor(t)
	dumped, err := f.operator.Configuration(t.Context())
	f.must(nil, err)
	if again, err := f.operator.Apply(t.Context(), api.ApplyRequest{Configuration: dumped}); err != nil || len(again.Changes) > 0 {
		t.Errorf("applying the dump changes %+v, %v", again.Changes, err)
	}

	file, _ := testcluster.TakeBackup(t, f.cluster.Leader())
	f.cluster, _ = testcluster.RestoreBackup(t, 1, file, false, testcluster.RestoreAs(f.cluster.Leader()))
	f.wantLimit("after a restore", f.signIn("ada"), "500")
}
