//go:build clusters

package apply_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

const customers = `
roles: [{name: customer}]
providers:
  - {kind: oidc, name: acme, title: Acme, issuer: "https://idp.acme.example", client_id: keystone, client_secret: {env: GOOGLE}}
organizations:
  - {name: acme, title: Acme Ltd, roles: [customer], provider: acme}
  - {name: globex}
groups:
  - {name: org/acme/Sales}
  - {name: org/acme, parents: [Customers]}
  - {name: Customers}
clients:
  - {client_id: portal, client_type: public, allowed_groups: [org/acme/Sales, org/globex]}
`

func TestOrganizationsInFiles(t *testing.T) {
	s := start(t)
	if dump := s.dump(); strings.Contains(dump, "organizations") {
		t.Errorf("a cluster without organizations dumps\n%s", dump)
	}

	s.apply(customers)
	s.expect(customers, api.ApplyRequest{}, "")

	dump := s.dump()
	s.expect(dump, api.ApplyRequest{Prune: true}, "")

	copied := start(t)
	copied.apply(dump[strings.Index(dump, "\nroles:"):])
	if got := copied.dump(); got[strings.Index(got, "\nroles:"):] != dump[strings.Index(dump, "\nroles:"):] {
		t.Errorf("the copy has\n%s\nwant\n%s", got, dump)
	}

	s.expect("organizations: [{name: acme, title: Acme Ltd}]", api.ApplyRequest{}, "update organization acme roles")
	s.refused("groups: [{name: org/acme, roles: [customer]}]", api.ApplyRequest{}, "file:1: groups[org/acme].roles must be set")
}

func TestFileKeepsWhatItDoesNotKnowOfAnOrganization(t *testing.T) {
	s := start(t)
	s.apply(customers)

	_, err := s.caller.CreateUser(t.Context(), api.CreateUserRequest{
		Username:        "kim",
		WithoutPassword: true,
		Organization:    "globex",
	})
	must(t, err)

	s.apply("organizations: [{name: globex, admins: [kim], disabled: true}]")
	s.expect(customers, api.ApplyRequest{}, "")

	const emptied = "{organizations: [], providers: [], groups: [{name: Customers}], clients: []}"
	s.expect(emptied, api.ApplyRequest{Prune: true}, "delete client portal")
}
