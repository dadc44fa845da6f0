//go:build clusters

package sites_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestLockDownAtTheCenterEndsTheSecretAtASite(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := f.startSite("ship7", 1)
	use := func(secret string) error {
		return second(s.node().Client().ServiceToken(ctx, api.ServiceTokenRequest{ClientID: "log", ClientSecret: secret}))
	}

	send := func(clients ...string) {
		f.change(s, api.SiteSpec{Clients: list(clients...)})
		f.carry(s)
	}
	for _, dormant := range []bool{false, true} {
		secret := must(s.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t).ClientSecret
		send()
		send("log")
		noError(t, use(secret)) // an earlier lock-down does not reach a later secret

		if dormant {
			send()
		}

		must(f.admin().LockDownClient(ctx, "log"))(t)
		must(f.admin().RotateSecret(ctx, "log", api.RotateSecretRequest{}))(t)
		must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{IsActive: api.To(new(true))}))(t)
		send("log")
		refused(t, use(secret), "invalid_client")

		if missing := s.status().ClientsWithoutSecret; len(missing) != 1 {
			t.Errorf("the site would make secrets for %v", missing)
		}
	}
}

func TestLockAtASiteOutlastsAChangeOfTheSelection(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "mira"), t.Context()
	s := f.startSite("ship7", 1)
	must(s.admin().LockUser(ctx, "mira"))(t)

	for _, aboard := range []bool{false, true} {
		f.setCrew("mira", aboard)
		f.carry(s)
	}

	refused(t, second(s.signIn("mira")), "account_locked")
	must(s.admin().UnlockUser(ctx, "mira"))(t)
	must(s.signIn("mira"))(t)
}
