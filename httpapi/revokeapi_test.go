package httpapi_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestAPIRevokesOnlyItsCallersTokens(t *testing.T) {
	s := newStack(t)
	trades := s.makeClient(`{"client_id":"trades","name":"Trades","protocol":"api","audiences":["https://trades.test"]}`)
	other := s.makeClient(`{"client_id":"other","name":"Other","protocol":"api","audiences":["https://other.test"]}`)
	s.operate(patch("/admin/clients/demo", `{"audiences":["https://trades.test"]}`))

	signIn := postForm("/oauth2/token", "grant_type=password&username=alice&password="+password)
	form := "token=" + get[api.TokenResponse](s, signIn.with(s.client.ClientID, s.client.ClientSecret)).AccessToken
	isActiveAfterRevocationBy := func(c api.Client) bool {
		get[map[string]any](s, postForm("/oauth2/revoke", form).with(c.ClientID, c.ClientSecret))
		return get[map[string]any](s, postForm("/oauth2/introspect", form).with(trades.ClientID, trades.ClientSecret))["active"] == true
	}

	if !isActiveAfterRevocationBy(other) {
		t.Error("another API has revoked the token")
	}
	if isActiveAfterRevocationBy(trades) {
		t.Error("the token is active after its API has revoked it")
	}
}
