//go:build clusters

package backups_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// byHost sends the requests for each host to its own transport.
type byHost map[string]http.RoundTripper

func (h byHost) RoundTrip(r *http.Request) (*http.Response, error) { return h[r.URL.Host].RoundTrip(r) }

// signsInWithAcme tells whether ada reaches her account page through the provider.
func signsInWithAcme(t *testing.T, c *testcluster.Cluster, acme *testcluster.Node) bool {
	t.Helper()
	b := testcluster.NewBrowser(t, c)
	b.HTTP.Transport = byHost{"localhost": testcluster.RoundRobin(c), acme.Config().HTTP: testcluster.OnlyNode(acme)}
	b.HTTP.CheckRedirect = nil

	if b.Open(testcluster.Issuer+"/login/with/acme").At.Host == acme.Config().HTTP && b.Status == http.StatusOK {
		b.LogIn("ada")
	}
	return b.Open(testcluster.Issuer+"/account").At.Path == "/account"
}

func switched(on bool) api.ProviderUpdate {
	return api.ProviderUpdate{ProviderSettings: api.ProviderSettings{Enabled: api.To(on)}}
}

func TestDisabledProviderStaysDisabled(t *testing.T) {
	testcluster.InParallel(t)
	ctx, address := t.Context(), testcluster.FreeAddress(t)
	up := testcluster.StartWith(t, 1, func(c *node.Config) { c.HTTP, c.Settings.URL = address, "http://"+address })
	acme := up.Nodes[0]
	up.CreateUser("ada")
	must(acme.Operator().UpdateUser(ctx, "ada", api.UpdateUserRequest{IsVerified: new(true)}))(t)

	const callback = testcluster.Issuer + "/login/with/acme/callback"
	ours := must(acme.Operator().CreateClient(ctx, api.CreateClientRequest{
		ClientID: "ours",
		Name:     "Ours",
		SignIn:   api.SignIn{FirstParty: new(true), RedirectURIs: []string{callback}},
	}))(t)

	reachingAcme := func(c *node.Config) {
		c.Settings.URL, c.Outbound.Allow = testcluster.Issuer, []outbound.Rule{must(outbound.ParseRule("127.0.0.1"))(t)}
	}
	c, db := start(t, 1, reachingAcme)
	must(c.Nodes[0].Operator().CreateProvider(ctx, api.ProviderRequest{
		Kind:   "oidc",
		Issuer: "http://" + address,
		ProviderSettings: api.ProviderSettings{
			Name: api.To("acme"), Title: api.To("Acme"), SignUp: api.To(true),
			ClientID: api.To("ours"), ClientSecret: api.To(ours.ClientSecret),
		},
	}))(t)
	testwait.Until(t, "ada signs up", func() bool { return signsInWithAcme(t, c, acme) })

	before := time.Now()
	must(c.Nodes[0].Operator().UpdateProvider(ctx, "acme", switched(false)))(t)

	c = db.restoreTo(c, before, reachingAcme)
	operator := c.Nodes[0].Operator()
	if signsInWithAcme(t, c, acme) {
		t.Error("ada signs in after the restore")
	}

	done := must(operator.ConfirmUndoneChanges(ctx, api.UndoneChangesRequest{All: true}))(t)
	if done.Remaining != 0 || must(operator.Provider(ctx, "acme"))(t).Enabled || signsInWithAcme(t, c, acme) {
		t.Errorf("got %+v, want a provider that stays disabled", done)
	}

	must(operator.UpdateProvider(ctx, "acme", switched(true)))(t)
	testwait.Until(t, "ada signs in again", func() bool { return signsInWithAcme(t, c, acme) })
}

func TestHoldOutlastsSCIM(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	n, ctx := c.Nodes[0], t.Context()

	var ids []string // SCIM enables only accounts with a verified address
	for _, name := range []string{"held", "returning"} {
		ids = append(ids, c.CreateUser(name).ID)
		must(n.Operator().UpdateUser(ctx, name, api.UpdateUserRequest{IsVerified: new(true)}))(t)
	}

	request := api.CreateClientRequest{ClientID: "entra", Name: "Entra", Scopes: []string{"admin:users"}}
	login := api.ServiceTokenRequest{ClientID: "entra"}
	login.ClientSecret = must(n.Operator().CreateClient(ctx, request))(t).ClientSecret

	switchBySCIM := func(active bool) {
		const patch = `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],` +
			`"Operations":[{"op":"replace","path":"active","value":%t}]}`

		for _, id := range ids {
			body := strings.NewReader(fmt.Sprintf(patch, active))
			r := must(http.NewRequestWithContext(ctx, "PATCH", "http://"+n.Config().HTTP+"/scim/v2/Users/"+id, body))(t)
			r.Header.Set("Content-Type", "application/scim+json")
			r.Header.Set("Authorization", "Bearer "+must(n.Client().ServiceToken(ctx, login))(t).AccessToken)

			answer, err := http.DefaultClient.Do(r)
			check(t, err)
			check(t, answer.Body.Close())
		}
	}

	switchBySCIM(false)
	wantSignIns(t, n, map[string]bool{"held": false, "returning": false})

	before := time.Now()
	must(n.Operator().UpdateUser(ctx, "held", api.UpdateUserRequest{IsActive: new(false)}))(t)

	n = db.restoreTo(c, before).Nodes[0]
	if got := listed(t, n); len(got) != 1 || !strings.HasPrefix(got[0], "held disabled") {
		t.Errorf("got %q, want the hold", got)
	}

	switchBySCIM(true)
	wantSignIns(t, n, map[string]bool{"held": false, "returning": true})

	must(n.Operator().ConfirmUndoneChanges(ctx, api.UndoneChangesRequest{All: true}))(t)
	switchBySCIM(true)
	wantSignIns(t, n, map[string]bool{"held": false, "returning": true})
}
