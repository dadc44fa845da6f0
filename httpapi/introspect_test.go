package httpapi_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

// TestIntrospectBatch: each token gets the answer that it gets alone, in the order of the request.
func TestIntrospectBatch(t *testing.T) {
	s := newStack(t)
	revoked := get[api.TokenResponse](s, post("/auth/token", loginBody("alice", password)))
	get[api.Message](s, post("/auth/revoke", `{"token":"`+revoked.AccessToken+`"}`).as(revoked.AccessToken))
	tokens := []string{s.user.AccessToken, "garbage", revoked.AccessToken, s.service.AccessToken, s.user.AccessToken, ""}
	ask := func(tokens []string) call {
		body, err := json.Marshal(api.IntrospectBatchRequest{Tokens: tokens})
		if err != nil {
			t.Fatal(err)
		}
		return post("/auth/introspect-batch", string(body))
	}

	var want []string
	for _, token := range tokens {
		one := `{"active":false}`
		if token != "" {
			one = s.do(s.public, post("/auth/introspect", `{"token":"`+token+`"}`).as(s.service.AccessToken)).body
		}
		want = append(want, one)
	}

	got := s.do(s.public, ask(tokens).as(s.service.AccessToken))
	if got.status != 200 || got.body != `{"results":[`+strings.Join(want, ",")+`]}` {
		t.Errorf("%d %s\nwant %s", got.status, got.body, want)
	}

	for _, n := range []int{0, api.MaxIntrospectBatch + 1} {
		if got := s.do(s.public, ask(make([]string, n)).as(s.service.AccessToken)); got.status != 422 {
			t.Errorf("%d tokens: %d %s", n, got.status, got.body)
		}
	}

	if got := s.do(s.public, ask(tokens).as(s.user.AccessToken)); got.status != 403 {
		t.Errorf("a person without admin:tokens: %d %s", got.status, got.body)
	}
}
