//go:build clusters

package admission_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// collectKeys gives the holder a key of each kind.
func (h *holder) collectKeys(w withdrawal) {
	isActive := func(key string) func() bool {
		if !testcluster.IsActive(h.t, h.Cluster, key) { // so that every node remembers it
			h.t.Fatal("a new API key is not active")
		}
		return func() bool { return testcluster.IsActive(h.t, h.Cluster, key) }
	}

	made := func(owner client.KeyOwner, application string) string {
		k, err := h.operator.CreateAPIKey(h.t.Context(), owner, api.APIKeyRequest{Name: "Script", Application: application})
		h.must(nil, err)
		h.key = k.ID
		return k.Key
	}

	if !w.device { // which is no reason to be trusted with a new credential
		h.has("own API key", ownKey, isActive(h.browser.KeyFromPage()))
		h.collectDevicePassword()
	}

	h.has("API key of the service", serviceKey, isActive(made(client.KeyOwner{Client: h.name}, "")))
	h.has("API key for the application", appKey, isActive(made(client.KeyOwner{User: h.name}, h.name)))
}

func TestAPIKeys(t *testing.T) {
	testcluster.InParallel(t)
	c := testcluster.StartProvider(t)
	ctx, operator := t.Context(), c.Leader().Operator()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, scope := range []string{"read:orders", "write:orders", "read:salaries"} {
		must(operator.CreateScope(ctx, api.CreateScopeRequest{Name: scope}))
	}
	must(operator.CreateRole(ctx, api.RoleRequest{Name: "clerk", Scopes: []string{"read:orders", "write:orders"}}))
	ada := c.CreateUser("ada", "user", "clerk", "admin")
	c.CreateUser("eve", "admin")
	page := api.SignIn{RedirectURIs: []string{testcluster.Callback}, FirstParty: new(true)}
	orders, err := operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID:  "orders",
		Name:      "Orders",
		Audiences: []string{"https://orders.example"},
		SignIn:    page,
	})
	must(nil, err)
	must(operator.CreateClient(ctx, api.CreateClientRequest{
		ClientID: "billing",
		Name:     "Billing",
		Scopes:   []string{"read:orders"},
	}))
	page.FirstParty = new(false)
	must(operator.CreateClient(ctx, api.CreateClientRequest{ClientID: "stranger", Name: "Stranger", SignIn: page}))
	own, self, billing := c.Followers()[0].Client().WithToken(testcluster.Login(t, c.Followers()[0], "ada").AccessToken), client.KeyOwner{}, client.KeyOwner{Client: "billing"}

	for name, bad := range map[string]api.APIKeyRequest{
		"name":            {Name: " "},
		"scopes: held":    {Name: "x", Scopes: []string{"read:salaries"}},
		"scopes: our API": {Name: "x", Scopes: []string{"admin:users"}},
		"expires_in_days": {Name: "x", ExpiresInDays: iam.MaxAPIKeyDays + 1},
		"application":     {Name: "x", Application: "stranger"},
		"application: no": {Name: "x", Application: "nobody"},
	} {
		field, _, _ := strings.Cut(name, ":")
		if _, err := own.CreateAPIKey(ctx, self, bad); client.CodeOf(err) != string(iam.ValidationError) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: %v", name, err)
		}
	}
	key, err := own.CreateAPIKey(ctx, self, api.APIKeyRequest{Name: "Export", Scopes: []string{"read:orders"}})
	must(nil, err)
	forOrders, err := own.CreateAPIKey(ctx, self, api.APIKeyRequest{Name: "Sync", Application: "orders"})
	must(nil, err)
	service, err := operator.CreateAPIKey(ctx, billing, api.APIKeyRequest{Name: "Cron", Scopes: []string{"read:orders"}})
	must(nil, err)

	verify := func(n *testcluster.Node, secret, query string) string {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, testcluster.Issuer+"/api/v1/auth/verify"+query, nil)
		must(nil, err)
		request.Header.Set("Authorization", "Bearer "+secret)
		answer, err := testcluster.OnlyNode(n).RoundTrip(request)
		must(nil, err)
		defer answer.Body.Close()
		return strings.TrimSpace(answer.Status[:3] + " " + answer.Header.Get("X-Auth-Subject"))
	}
	for _, n := range c.Nodes {
		got, err := n.Operator().Introspect(ctx, key.Key)
		if err != nil || !got.Active || got.Subject != ada.ID || got.Scope != "read:orders" || got.ExpiresAt != key.ExpiresAt.Unix() {
			t.Errorf("%s introspects %+v: %v", n.Name, got, err)
		}
		for _, c := range [][3]string{
			{key.Key, "?scope=read:orders", "200 " + ada.ID},
			{key.Key, "?scope=write:orders", "403"},
			{key.Key, "?audience=https://orders.example", "401"},
			{forOrders.Key, "?audience=https://orders.example", "200 " + ada.ID},
			{forOrders.Key, "?application=orders", "200 " + ada.ID},
			{forOrders.Key, "?application=billing", "403"},
			{service.Key, "?scope=read:orders", "200 billing"},
			{key.Key[:len(key.Key)-1] + "!", "", "401"},
		} {
			if got := verify(n, c[0], c[1]); got != c[2] {
				t.Errorf("%s verifies %q with %s, want %s", n.Name, c[1], got, c[2])
			}
		}
		reader := n.Client().WithCredentials("orders", orders.ClientSecret)
		for secret, want := range map[string]bool{key.Key: false, forOrders.Key: true} {
			if got, err := reader.Introspect(ctx, secret); err != nil || got.Active != want {
				t.Errorf("the application is told %+v, want %t: %v", got, want, err)
			}
		}
		if _, err := n.Client().WithToken(key.Key).Logout(ctx, false); client.CodeOf(err) != string(iam.InvalidToken) {
			t.Errorf("a key at Keystone's own API: %v", err)
		}
		if _, err := n.Client().WithToken(service.Key).Introspect(ctx, key.Key); client.CodeOf(err) != string(iam.InvalidToken) {
			t.Errorf("a key in place of a client's credentials: %v", err)
		}
	}

	leaving := c.Followers()[1]
	leaving.Stop() // which records its uses at once
	leaving.Start()
	c.WaitReady()
	listed, err := operator.APIKeys(ctx, client.KeyOwner{User: "ada"})
	if err != nil || len(listed.APIKeys) != 2 || listed.APIKeys[0].Key != "" || listed.APIKeys[0].LastUsedAt == nil {
		t.Errorf("the keys are %+v: %v", listed, err)
	}

	must(operator.SetRoles(ctx, "ada", []string{"user"}))
	for _, n := range c.Nodes {
		if got := verify(n, key.Key, "?scope=read:orders"); got != "403" {
			t.Errorf("%s: a scope that was taken away: %s", n.Name, got)
		}
	}
	if _, err := own.RevokeAPIKey(ctx, self, service.ID); client.CodeOf(err) != string(iam.NotFound) || !testcluster.IsActive(t, c, service.Key) {
		t.Errorf("revoking the key of another: %v", err)
	}
	must(own.RevokeAPIKey(ctx, self, key.ID))
	must(nil, own.Revoke(ctx, service.Key)) // by whoever has found it
	if testcluster.IsActive(t, c, key.Key) || testcluster.IsActive(t, c, service.Key) || !testcluster.IsActive(t, c, forOrders.Key) {
		t.Error("revoking has not ended exactly those keys")
	}
	(&visitor{
		entrance: &entrance{Cluster: c},
		t:        t,
		name:     "orders",
	}).changeClient(func(app *iam.Client) { app.SecondFactor = true })
	if testcluster.IsActive(t, c, forOrders.Key) {
		t.Error("a key that was made with a password alone opens an application that needs a second factor")
	}
	for n := 0; err == nil; n++ {
		if _, err = operator.CreateAPIKey(ctx, billing, api.APIKeyRequest{Name: "More"}); (err != nil) != (n == iam.MaxAPIKeys) {
			t.Fatalf("key %d: %v", n, err)
		}
	}
}
