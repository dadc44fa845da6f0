package httpapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestChangeOfAClientSaysWhatItEnds(t *testing.T) {
	const (
		rotate  = "rotate"
		current = "the secret that it had until now"
		older   = "the older secret that would have worked until"
		tokens  = "all of its access tokens"
		people  = "everybody's sessions and API keys"
		ownKeys = "its own API keys"
		grace   = rotate + `{"grace_seconds":3600}`
	)
	certificate := `{"tls_client_auth_name":"DNS:shop.example"}`

	s := newStack(t)
	for i, c := range []struct{ changes, ends []string }{
		{[]string{grace}, nil},
		{[]string{grace, grace}, nil},
		{[]string{grace, grace, grace, grace, grace, grace}, []string{older}},
		{[]string{grace, grace, rotate}, []string{current, older, older}},
		{[]string{rotate}, []string{current}},
		{[]string{grace, rotate}, []string{current, older}},
		{[]string{grace, `{"name":"Other"}`}, nil},
		{[]string{grace, certificate}, []string{current, older}},
		{[]string{certificate, `{"tls_client_auth_name":"DNS:new.example"}`}, nil},
		{[]string{`{"audiences":["a","b","c"]}`}, nil},
		{[]string{`{"audiences":["a"]}`}, []string{tokens}},
		{[]string{`{"audiences":["a"]}`, `{"audiences":["a"]}`}, nil},
		{[]string{`{"redirect_uris":["https://new.example/cb"]}`}, []string{tokens, "everybody's sessions for it"}},
		{[]string{`{"first_party":false}`}, []string{tokens, people}},
		{[]string{`{"grant_types":["authorization_code","refresh_token"]}`}, []string{tokens, ownKeys}},
		{[]string{`{"second_factor":true}`}, []string{tokens, "don't meet its new access rules"}},
		{[]string{`{"dpop_bound_access_tokens":true}`}, []string{"people's API keys"}},
		{[]string{`{"is_active":false}`}, []string{tokens, people, ownKeys}},
		{[]string{`{"is_active":false}`, `{"is_active":true}`}, nil},
	} {
		path := fmt.Sprint("/admin/clients/shop", i)
		s.makeClient(fmt.Sprintf(`{"client_id":"shop%d","name":"Shop","audiences":["a","b"],"first_party":true,`+
			`"redirect_uris":["https://shop.example/cb"],`+
			`"grant_types":["authorization_code","refresh_token","client_credentials"]}`, i))

		var ended []string
		for _, change := range c.changes {
			request := patch(path, change)
			if body, rotates := strings.CutPrefix(change, rotate); rotates {
				request = post(path+"/rotate-secret", body)
			}
			ended = get[api.Client](s, request.as(s.admin.AccessToken)).Ended
		}

		isRight := len(ended) == len(c.ends)
		for j := 0; isRight && j < len(ended); j++ {
			isRight = strings.Contains(ended[j], c.ends[j])
		}
		if !isRight {
			t.Errorf("after %v, the response says %q, want %q", c.changes, ended, c.ends)
		}
	}
}

func TestOneKeyTooManyOfAWebhookSaysWhatItEnds(t *testing.T) {
	s := newStack(t)
	hook := get[api.WebhookSecret](s, post("/admin/webhooks", `{"url":"https://siem.example/hook"}`).as(s.admin.AccessToken))
	rotate := post("/admin/webhooks/"+hook.ID+"/rotate-key", "").as(s.admin.AccessToken)
	for range iam.MaxOldSecrets {
		s.run([]scenario{{"there is room", rotate, 200, nil, []string{`"ended"`}}})
	}
	s.run([]scenario{{"there is no room", rotate, 200, []string{"ends the older secret"}, nil}})
}

func TestDeployedSecretOutlastsASecondRotation(t *testing.T) {
	s := newStack(t)
	deployed := s.makeClient(`{"client_id":"shop","name":"Shop"}`)
	token := postForm("/oauth2/token", "grant_type=client_credentials").with("shop", deployed.ClientSecret)
	rotate := func(body string) call { return post("/admin/clients/shop/rotate-secret", body).as(s.admin.AccessToken) }
	s.run([]scenario{
		{"the first rotation", rotate(`{"grace_seconds":3600}`), 200, nil, nil},
		{"the second", rotate(`{"grace_seconds":60}`), 200, nil, nil},
		{"the deployed secret", token, 200, nil, nil},
		{"no grace period", rotate(`{"grace_seconds":0}`), 200, nil, nil},
		{"the deployed secret afterward", token, 401, nil, nil},
		{"going back", rotate(`{"client_secret":"` + deployed.ClientSecret + `"}`), 422, []string{"was replaced"}, nil},
	})
}
