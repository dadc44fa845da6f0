package httpapi_test

import (
	"net/url"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func (s *stack) keyForTrades() api.APIKey {
	s.makeClient(`{"client_id":"trades","name":"Trades","protocol":"api","audiences":["https://trades.test"]}`)
	const body = `{"name":"Bot","application":"trades","expires_in_days":30}`
	return decoded[api.APIKey](s.t, s.do(s.operator, post("/admin/users/alice/api-keys", body)))
}

func TestGatewayReadsKeysFromOtherHeaders(t *testing.T) {
	s := newShortStack(t, false)
	key := s.keyForTrades()
	forAny := decoded[api.APIKey](t, s.do(s.operator, post("/admin/users/alice/api-keys", `{"name":"Any"}`)))

	inHeader := "X-API-Key: " + key.Key
	ask := func(headers ...string) string { return gatewayAsks(askingTrades, "GET /trades", headers...) }
	for name, c := range map[string]struct {
		request string
		status  int
		isShort bool
	}{
		"as a bearer token":    {ask("Authorization: Bearer " + key.Key), 200, true},
		"in X-API-Key":         {ask(inHeader), 200, true},
		"in apikey":            {ask("apikey: " + key.Key), 200, true},
		"in both":              {ask(inHeader, "apikey: "+key.Key), 200, false},
		"two keys":             {ask(inHeader, "apikey: "+forAny.Key), 400, false},
		"for no API":           {ask("X-API-Key: " + forAny.Key), 401, false},
		"beside Authorization": {ask(inHeader, "Authorization: Basic YTpi"), 401, false},
		"a forged ID":          {ask(inHeader, "X-Auth-Key-Id: 7"), 403, false},
		"at a website":         {gatewayAsks(verifying+"?application=demo&mode=check", "GET /", "X-API-Key: "+forAny.Key), 401, false},
		"without a client":     {wire(verifying, "", "apikey: "+forAny.Key), 401, false},
	} {
		a := s.open().ask(c.request)
		if a.status != c.status || (a.header.Get("X-Auth-Key-Id") == key.ID) != (c.status == 200) {
			t.Errorf("%s: %d %v %s", name, a.status, a.header, a.body)
		}
		s.agree(name, c.request, c.isShort)
	}
}

func TestRotationByTheAPI(t *testing.T) {
	s := newShortStack(t, false)
	old := s.keyForTrades()
	passes := func(k api.APIKey) bool {
		return s.open().ask(gatewayAsks(askingTrades, "GET /trades", "apikey: "+k.Key)).status == 200
	}
	rotation := func(k api.APIKey, body string) call { return post("/admin/users/alice/api-keys/"+k.ID+"/rotate", body) }

	if !passes(old) { // which caches it
		t.Fatal("the key does not pass")
	}

	next := decoded[api.APIKey](t, s.do(s.operator, rotation(old, `{"grace_seconds":1}`)))
	isCopy := next.Name == old.Name && next.Application == "trades" &&
		next.ExpiresAt.Sub(next.CreatedAt) == old.ExpiresAt.Sub(old.CreatedAt)
	if !isCopy || next.LastFour != next.Key[len(next.Key)-4:] || !passes(next) {
		t.Errorf("the successor is %+v", next)
	}
	testwait.Until(t, "the old key is refused", func() bool { return !passes(old) })

	last := decoded[api.APIKey](t, s.do(s.operator, rotation(next, "")))
	if !passes(next) || !passes(last) {
		t.Error("both keys must pass during the default grace period")
	}

	root := s.admin.AccessToken
	exchange := url.Values{
		"grant_type":         {iam.GrantTokenExchange},
		"subject_token":      {last.Key},
		"subject_token_type": {"urn:ietf:params:oauth:token-type:access_token"},
	}
	inner := s.makeClient(`{"client_id":"inner","name":"Inner","grant_types":["` + iam.GrantTokenExchange + `"]}`)
	s.run([]scenario{
		{"twice", rotation(next, "").as(root), 409, []string{"already rotated"}, []string{"ksk_"}},
		{"for too long", rotation(last, `{"grace_seconds":2592001}`).as(root), 422, []string{"grace_seconds"}, nil},
		{"as another's key", post("/admin/clients/demo/api-keys/"+last.ID+"/rotate", "").as(root), 404, nil, nil},
		{"by its owner", post("/api-keys/"+last.ID+"/rotate", "").as(s.user.AccessToken), 422, []string{"application"}, nil},
		{"found by its ID", fetch("/admin/api-keys?id=" + next.ID).as(root), 200, []string{`"rotated":true`, "Alice"}, []string{last.ID}},
		{"exchanged", postForm("/oauth2/token", exchange.Encode()).with("inner", inner.ClientSecret), 400, []string{"is an API key"}, nil},
		{"for no API", patch("/admin/clients/demo", `{"self_service_keys":["people"]}`).as(root), 422, []string{"only for an API"}, nil},
		{"for others", patch("/admin/clients/trades", `{"self_service_keys":["all"]}`).as(root), 422, []string{"organizations"}, nil},
		{"for people", patch("/admin/clients/trades", `{"self_service_keys":["people"]}`).as(root), 200, nil, nil},
		{"recorded", fetch("/admin/audit?target=trades").as(root), 200, []string{"self_service_keys"}, nil},
		{"by its owner now", post("/api-keys/"+last.ID+"/rotate", "").as(s.user.AccessToken), 201, []string{"ksk_"}, nil},
	})
}
