//go:build clusters

package accessmodel

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// This file has the parts of TestLimitedAdministrators in which a right must end with its source: a provider's group with the provider
// and the link to it, and a key or a reset link with the administrator who made it.

const providerGroup, providerRole = "Partners", "partner"

// letProviderFillGroup makes the provider acme name a group for its first person, which gives a role here.
func (s *site) letProviderFillGroup() {
	ctx, must := s.t.Context(), succeed(s.t)
	must(s.providerOperator.CreateGroup(ctx, api.GroupSpec{Name: api.To(providerGroup)}))
	must(s.providerOperator.ChangeMembers(ctx, providerGroup, api.MembersRequest{Add: []string{"first"}}))
	must(s.operator.PatchProvider(ctx, "acme", api.ProviderSettings{SyncGroups: api.To(true)}))
	must(s.operator.CreateRole(ctx, api.RoleRequest{Name: providerRole}))
	must(s.operator.CreateGroup(ctx, api.GroupSpec{
		Name:       api.To(providerGroup),
		Roles:      api.To([]string{providerRole}),
		Provider:   api.To("acme"),
		ExternalID: api.To(providerGroup),
	}))
}

// restoreProvider enables the provider, links the user remote to it, and signs them in there.
func (a *administration) restoreProvider() {
	a.must(a.operator.PatchProvider(a.ctx, "acme", api.ProviderSettings{Enabled: api.To(true)}))
	tb := sequenceTB{a.t, a.rt.Fatalf}
	if !a.linked {
		b := a.newBrowser(tb)
		b.HTTP.Jar.SetCookies(a.providerURL, a.providerCookies[0])
		b.Open(issuer+"/login").Submit(`name="username"`, "username", "remote", "password", testcluster.Password)
		b.Open(issuer + "/account").Submit(`id="link-acme"`).Shows(`name="unlink"`)
		a.linked = true
	}

	b := a.newBrowser(tb)
	b.HTTP.Jar.SetCookies(a.providerURL, a.providerCookies[0])
	b.Open(issuer + "/login").Submit(`id="provider-acme"`).Shows(accountPage)
}

func (a *administration) perhapsRestoreProvider() {
	if flip(a.rt, "the provider comes back") {
		a.restoreProvider()
	}
}

// checkProviderGroup signs the user remote in with a password, which needs no provider, and looks at the roles of the token.
func (a *administration) checkProviderGroup() {
	providers, err := a.operator.Providers(a.ctx)
	a.must(nil, err)
	enabled := slices.ContainsFunc(providers.Providers, func(p api.Provider) bool { return p.Name == "acme" && p.Enabled })
	tokens, err := a.public.Login(a.ctx, api.TokenRequest{Username: "remote", Password: testcluster.Password})
	a.must(nil, err)
	said, err := a.operator.Introspect(a.ctx, tokens.AccessToken)
	a.must(nil, err)
	has := slices.Contains(said.Roles, providerRole)
	if has != (enabled && a.linked) {
		a.rt.Fatalf("remote has the role of the provider's group: %t, although the provider is enabled: %t, and linked: %t", has, enabled, a.linked)
	}

	a.outcomes.count("the provider's group counts", has)
}

// madeCredential is a way into somebody else's account.
type madeCredential struct {
	kind, owner string
	works       func() bool
}

func (a *administration) createKey(owner client.KeyOwner) (any, error) {
	key, err := a.as.CreateAPIKey(a.ctx, owner, api.APIKeyRequest{Name: "script"})
	if err == nil {
		a.made = append(a.made, madeCredential{"key", owner.User + owner.Client, func() bool {
			said, err := a.operator.Introspect(a.ctx, key.Key)
			a.must(nil, err)
			return said.Active
		}})
	}
	return key, err
}

func (a *administration) createLink(user string) (any, error) {
	link, err := a.as.CreateSetupLink(a.ctx, user, api.SetupLinkRequest{})
	if err == nil {
		a.made = append(a.made, madeCredential{"link", user, func() bool {
			return strings.Contains(a.newBrowser(sequenceTB{a.t, a.rt.Fatalf}).Open(link.URL).Page, `type="password"`)
		}})
	}
	return link, err
}

// checkLockDown treats the administrator as a thief. What they made must stay dead when the account is given back to its owner.
func (a *administration) checkLockDown() {
	// Few of the earlier ones have survived the sequence. Anybody with admin:users can make these.
	a.must(a.operator.CreateUser(a.ctx, api.CreateUserRequest{
		Username:        "colleague",
		Roles:           []string{},
		WithoutPassword: true,
	}))

	for _, create := range []func() (any, error){
		func() (any, error) { return a.createKey(client.KeyOwner{User: "colleague"}) },
		func() (any, error) { return a.createLink("colleague") },
	} {
		if _, err := create(); !isRefusal(err) {
			a.must(nil, err)
		}
	}

	for _, c := range a.made {
		a.outcomes.count("a "+c.kind+" for somebody else works", c.works())
	}

	a.must(a.operator.LockDownUser(a.ctx, "limited"))
	for _, when := range []string{"after the lock-down of its maker", "when its maker is enabled again"} {
		for _, c := range a.made {
			if c.works() {
				a.rt.Fatalf("the %s for %s works %s", c.kind, c.owner, when)
			}
			a.outcomes.count("a "+c.kind+" for somebody else works", false)
		}

		a.must(a.operator.UpdateUser(a.ctx, "limited", api.UpdateUserRequest{IsActive: new(true), FalseAlarm: true}))
	}
}
