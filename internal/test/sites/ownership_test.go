//go:build clusters

package sites_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

// TestCrewOfAProviderAtSea: the crew can't reach the provider that owns their accounts.
func TestCrewOfAProviderAtSea(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)
	f.change(s, api.SiteSpec{MaxAge: api.To(int64(365 * secondsInDay))})

	must(f.admin().CreateProvider(t.Context(), api.ProviderRequest{
		Kind:             "oidc",
		Issuer:           "https://acme.invalid",
		ProviderSettings: api.ProviderSettings{Name: api.To("acme"), Title: api.To("Acme"), ClientID: api.To("keystone")},
	}))(t)
	must(f.admin().UpdateUser(t.Context(), "mira", api.UpdateUserRequest{Owner: new("provider:acme")}))(t)
	if _, err := f.signIn("mira"); err == nil {
		t.Error("the password still works at the center")
	}

	f.carry(s)
	s.restartAt(90 * day)
	must(s.signIn("mira"))(t)

	wantWarning := func(want bool) {
		t.Helper()
		lapsing := must(f.admin().SiteReadiness(t.Context(), s.name, ""))(t).Lapsing
		isAboutLapses := func(f api.Finding) bool { return f.Code == "people_lapsing_at_sites" }
		byDoctor := slices.ContainsFunc(must(f.admin().Doctor(t.Context()))(t).Findings, isAboutLapses)
		if (len(lapsing) == 1) != want || byDoctor != want {
			t.Errorf("the readiness report names %v, the doctor warns: %t", lapsing, byDoctor)
		}
	}
	wantWarning(false)
	f.restartAt(151 * day)
	wantWarning(true)

	f.restartAt(181 * day)
	s.restartAt(181 * day)
	must(s.signIn("mira"))(t) // a site applies no limit itself
	f.wantReadiness(s, "mira", api.NotReadyOwnerUnconfirmed)
	f.carry(s)
	if _, err := s.signIn("mira"); err == nil {
		t.Error("a new feed admits somebody who has lapsed")
	}

	if done := must(f.admin().ConfirmMembers(t.Context(), "crew", api.AccountsRequest{}))(t); done.Changed != 1 {
		t.Errorf("the confirmation says %+v", done)
	}
	f.carry(s)
	must(s.signIn("mira"))(t)
	wantWarning(false)

	// Whoever is handed over without access is suspended by the new owner. Nobody is advised to enable them.
	must(f.admin().PatchProvider(t.Context(), "acme", api.ProviderSettings{Enabled: api.To(false)}))(t)
	must(f.admin().CreateProvider(t.Context(), api.ProviderRequest{
		Kind:             "oidc",
		Issuer:           "https://next.invalid",
		ProviderSettings: api.ProviderSettings{Name: api.To("next"), Title: api.To("Next"), ClientID: api.To("keystone")},
	}))(t)
	must(f.admin().UpdateUser(t.Context(), "mira", api.UpdateUserRequest{Owner: new("provider:next")}))(t)
	f.wantReadiness(s, "mira", "refused_by_provider")
}

func TestSitesSendNobodyToAProvider(t *testing.T) {
	t.Parallel()
	f := startFleet(t, "mira")
	s := f.startSite("ship7", 1)

	acme := api.ProviderRequest{Kind: "oidc", Issuer: "https://acme.invalid"}
	acme.Title, acme.ClientID, acme.Domains = api.To("Acme"), api.To("keystone"), list("acme.example")
	for p, sends := range map[*place]bool{f.place: true, s: false} {
		must(p.admin().CreateProvider(t.Context(), acme))(t)

		b := p.open("/login")
		b.Submit(`name="username"`, "username", "jo@acme.example", "password", "wrong")
		if sent := strings.Contains(b.At.Path, "/login/with/") || strings.Contains(b.Page, `id="login-local"`); sent != sends {
			t.Errorf("%s sends people to the provider: %t", b.At, sent)
		}
	}
}
