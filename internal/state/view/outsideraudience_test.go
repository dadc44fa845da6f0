package view_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

func TestOutsiderAudiencesAreRestored(t *testing.T) {
	f := build(t)
	for _, c := range []struct{ client, audiences, want string }{
		{"", "iss", `"aud":"iss"`},
		{iam.CommandLineClient, "iss orders", `"aud":["iss","orders"]`},
		{iam.CommandLineClient, "orders", `"aud":"orders"`},
		{"shop", "iss", `"aud":"` + iam.OutsiderAudience + `"`}, // a client could be given this name
	} {
		for range 2 { // the second token is of a known kind
			raw := []byte(f.issue(t, func(claims *token.Claims) {
				claims.ClientID = c.client
				claims.Audience = iam.ToOutsiderAudiences("iss", strings.Fields(c.audiences))
			}))

			now := f.Now()
			answer := f.view.Introspect(make([]byte, 0, 4096), raw, now)
			if !strings.Contains(string(answer), c.want) {
				t.Errorf("%q for %s: %s", c.client, c.audiences, answer)
			}

			again := func() { answer = f.view.Introspect(answer[:0], raw, now) }
			if n := f.allocationsPerRun(t, 100, again); n != 0 {
				t.Errorf("%q for %s: %v allocations on a hit", c.client, c.audiences, n)
			}
		}
	}
}
