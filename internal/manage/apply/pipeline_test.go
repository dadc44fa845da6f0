//go:build clusters

package apply_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/client"
)

func TestReadOnlyTokenCompares(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(sample(t))
	reader := s.as("reader", "read:cluster", "read:scopes", "read:roles", "read:clients")

	reader.expect(sample(t), dry, "")
	guesses := strings.NewReplacer("CLIENT}", "CLIENT2}", "GOOGLE}", "GOOGLE2}", "WEBHOOK}", "WEBHOOK2}").Replace(sample(t))
	if done, err := s.try(guesses, dry); err != nil || len(done.Changes) == 0 {
		t.Fatalf("the operator sees no other secret: %v", err)
	}
	reader.expect(guesses, dry, "")

	const file = "clients: [{client_id: mine, scopes: [admin:users]}, {client_id: sp, saml: {metadata_url: 'https://127.0.0.1:1'}}]"
	s.unchanged(func() {
		if done := reader.expect(file, dry, "create client mine; create client sp"); done.Loss != nil {
			t.Errorf("without read:users: %+v", done.Loss)
		}
	})
	reader.refused(file, plain, "file:1: clients cannot be applied: Changing them needs the scope write:clients")
	reader.refused("organizations: []", dry, "file:1: organizations cannot be applied: Reading them needs the scope read:users")

	if _, err := s.as("monitor", "read:cluster").try(file, dry); client.CodeOf(err) != "forbidden" {
		t.Errorf("with read:cluster alone: %v", err)
	}
}

func TestFileAcceptsShorthands(t *testing.T) {
	t.Parallel()
	s := start(t)
	const file = `
site_profiles: [{name: ships, max_age: 3d}]
clients:
  - {client_id: shop, kind: web, redirect_uris: ['https://shop.example/back']}
  - {client_id: wiki, kind: proxy, redirect_uris: [wiki.example]}
  - {client_id: job, kind: service, grant_types: [token_exchange], audiences: ['https://a.example']}
  - {client_id: trades, kind: api, audiences: ['https://trades.example']}
  - {client_id: nas, kind: ldap}`
	s.apply(file)
	s.expect(file, plain, "")

	for _, want := range []string{"max_age: 259200", "first_party: true", "https://wiki.example/.keystone/callback", "token-exchange", "protocol: api"} {
		if dump := s.dump(); !strings.Contains(dump, want) {
			t.Errorf("the dump lacks %q:\n%s", want, dump)
		}
	}

	s.refused("clients: [{client_id: a, kind: wep}]", plain, "file:1: clients[a].kind must be one of these: web")
	const partner = "clients: [{client_id: partner, kind: web, redirect_uris: ['https://p.example/back']"
	s.apply(partner + ", first_party: false}]")
	s.refused(partner+"}]", plain, "file:1: clients[partner].first_party is missing")
}
