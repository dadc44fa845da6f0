//go:build clusters

package sites_test

import (
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func TestUndatedPasswordSignsOut(t *testing.T) {
	t.Parallel()
	const next = "Back-ashore-77!"
	c := startCompany(t, "access to attrs=userPassword by anonymous auth by * none\naccess to * by users read")
	f := c.startFleet(day)
	check := func(name string, notice func(old api.TokenResponse)) {
		c.employ(f, name)
		old := must(f.signIn(name))(t)
		c.set(name, "description", "cook")
		if f.signInAndOut(name, testcluster.Password); !f.active(old.AccessToken) {
			t.Errorf("%s: a new description ends the session", name)
		}
		c.set(name, "userPassword", next)
		if notice(old); f.active(old.AccessToken) {
			t.Errorf("%s: the session outlasts the password", name)
		}
	}
	check("readable", func(old api.TokenResponse) { refused(t, f.refresh(old), "invalid_grant") })

	reader := api.ProviderSettings{ClientID: api.To(personDN("readable")), ClientSecret: api.To(next)}
	must(f.admin().PatchProvider(t.Context(), "ldap", reader))(t)
	check("hidden", func(api.TokenResponse) { f.signInAndOut("hidden", next) })
}

func TestFactorResetNeedsACodeAtSites(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "ada", "bob"), t.Context()
	s := f.startSite("ship", 1)
	check := func(name string) {
		must(f.admin().ResetUserFactors(ctx, name))(t)
		if f.carry(s); !s.user(name).NeedsSetupCode {
			t.Errorf("the password of %s sets up a factor at the site", name)
		}
	}
	setUpApp(f.place, must(f.signIn("ada"))(t))
	f.carry(s)
	setUpApp(s, must(s.signIn("bob"))(t))

	must(s.admin().CreateRole(ctx, api.RoleRequest{Name: "guarded", SecondFactor: new(true)}))(t)
	must(s.admin().CreateGroup(ctx, api.GroupSpec{Name: api.To("bridge"), Roles: list("guarded")}))(t)
	must(s.admin().ChangeMembers(ctx, "bridge", api.MembersRequest{
		Add:   []string{"bob"},
		Until: new(time.Now().Add(time.Hour)),
	}))(t)
	check("bob")

	must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{ClientOptions: api.ClientOptions{SecondFactor: api.To(true)}}))(t)
	check("ada")
}

func TestSiteLockDownVoidsFedKeys(t *testing.T) {
	t.Parallel()
	f, ctx, stolen, fresh := startFleet(t, "mira"), t.Context(), newClientKey(t), newClientKey(t)
	s := f.startSite("ship", 1)
	send := func(key clientKey) {
		must(f.admin().PatchClient(ctx, "log", api.PatchClientRequest{JWKS: api.To(key.set)}))(t)
		f.carry(s)
		must(s.tokenBy("log", key))(t)
	}

	send(stolen)
	must(s.admin().LockDownClient(ctx, "log"))(t)
	must(s.admin().PatchClient(ctx, "log", api.PatchClientRequest{IsActive: api.To(new(true))}))(t)

	if f.carry(s); second(s.tokenBy("log", stolen)) == nil {
		t.Error("the stolen key works again")
	}

	send(fresh)
}

func TestSiteApplicationNeedsASetupCode(t *testing.T) {
	t.Parallel()
	f, ctx := startFleet(t, "ada", "bob", "cyd", "dee", "eve"), t.Context()
	s := f.startSite("ship", 1)
	for _, name := range []string{"ada", "bob", "cyd"} {
		setUpApp(s, must(s.signIn(name))(t))
	}
	check := func(name, when string, want bool) {
		if f.carry(s); s.user(name).NeedsSetupCode != want {
			t.Errorf("%s: want needs_setup_code = %t", when, want)
		}
	}
	must(f.admin().ResetUserFactors(ctx, "cyd"))(t)
	check("cyd", "nothing requires a factor", false)

	must(s.admin().CreateClient(ctx, api.CreateClientRequest{
		ClientID:      "helm",
		Name:          "Helm",
		ClientOptions: api.ClientOptions{SecondFactor: api.To(true)},
	}))(t)
	must(f.admin().ResetUserFactors(ctx, "ada"))(t)
	check("ada", "after a reset", true)

	f.setCrew("ada", false)
	f.setCrew("bob", false)
	f.carry(s)
	must(f.admin().ResetUserFactors(ctx, "bob"))(t)
	f.setCrew("ada", true)
	f.setCrew("bob", true)
	check("ada", "after a return", true)
	check("bob", "after a reset while away", true)
}
