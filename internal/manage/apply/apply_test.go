//go:build clusters

package apply_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"math/big"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/wire/saml"
)

var (
	plain  = api.ApplyRequest{}
	dry    = api.ApplyRequest{DryRun: true}
	prune  = api.ApplyRequest{Prune: true}
	dryCut = api.ApplyRequest{DryRun: true, Prune: true}
)

const sampleChanges = "create scope read:orders; create scope write:orders; create role staff; create role auditor; " +
	"update settings ACCESS_TOKEN_EXPIRE_MINUTES DEFAULT_USER_ROLE KEYSTONE_PUBLIC_URL KEYSTONE_REGISTRATION; " +
	"create provider google; create provider office; create group Sales Team; create group 営業部; create client wiki; create client billing; create client robot; " +
	"create webhook CRM; create webhook crm.invalid"

func TestSecondRunWritesNothing(t *testing.T) {
	t.Parallel()
	s, file := start(t), sample(t)
	s.unchanged(func() { s.expect(file, dry, sampleChanges) })
	done := s.expect(file, plain, sampleChanges)
	s.unchanged(func() {
		if again := s.expect(file, prune, ""); again.Unchanged != len(done.Changes) {
			t.Errorf("%d entries are unchanged, want %d", again.Unchanged, len(done.Changes))
		}
	})

	_, err := s.token("billing", "CLIENT")
	must(t, err)
	answer, err := json.Marshal(done)
	must(t, err)

	for name, text := range secrets {
		if strings.Contains(string(answer)+s.dump(), text) {
			t.Errorf("the secret %s is shown", name)
		}
	}
}

func TestDumpApplyDump(t *testing.T) {
	t.Parallel()
	first, second := start(t), start(t)
	first.apply(sample(t))
	public, private, err := ed25519.GenerateKey(nil)
	must(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	must(t, err)
	metadata := saml.Provider{
		EntityID:     "urn:idp",
		SignOn:       "https://idp.example/sso?a=1&b=2",
		Logout:       "https://idp.example/slo",
		LogoutByForm: true,
		SignOnByForm: true,
		OwnNameID:    true,
		Certificates: [][]byte{der},
	}

	_, err = first.caller.CreateProvider(t.Context(), api.ProviderRequest{
		Kind: "saml",
		ProviderSettings: api.ProviderSettings{
			Title:          api.To("no"),
			SAMLMetadata:   api.To(metadata.Document()),
			SAMLAttributes: api.To([]string{"mail=email"}),
		},
	})

	must(t, err)
	_, err = first.caller.CreateProvider(t.Context(), api.ProviderRequest{
		Kind: "ldap",
		ProviderSettings: api.ProviderSettings{
			Name:        api.To("replicas"),
			Addresses:   api.To([]string{"ldaps://b.example", "ldap://a.example"}),
			ClientID:    api.To("cn=x"),
			BaseDN:      api.To("ou=a"),
			GroupBaseDN: api.To("ou=b"),
		},
	})

	must(t, err)

	for _, r := range []api.CreateClientRequest{
		{ClientID: "007", Name: "1.10", Description: " two\n\tlines \n", ClientType: "public", SignIn: api.SignIn{RedirectURIs: []string{"com.example.app:/back"}}},
		{ClientID: "keyed", Name: "null", SignIn: api.SignIn{JWKS: []byte(`{"keys": [{"x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo", "kty":"OKP", "crv":"Ed25519"}]}`)}},
		{
			ClientID: "https://sp.example/saml", Name: "営業部", SignIn: api.SignIn{RedirectURIs: []string{"https://sp.example/acs"}},
			SAML: &api.SAML{
				NameID: "email", LogoutURI: "https://sp.example/slo", Attributes: map[string]string{"urn:oid:2.5.4.42": "given_name", "mail": "email"},
				IDPInitiated: true, ACSIndexes: map[string]string{"0": "https://sp.example/acs"}, RequiredAttributes: []string{"mail"},
			},
		},
	} {
		_, err := first.caller.CreateClient(t.Context(), r)
		must(t, err)
	}

	dump := first.dump()
	first.unchanged(func() { first.expect(dump, prune, "") })
	second.apply(dump)

	if again := second.dump(); again != dump {
		t.Errorf("the first dump is\n%s\nand the second\n%s", dump, again)
	}

	for _, want := range []string{"require_pkce: false", "is_active: false", "enabled: false", "urn:idp", "policy: attributes.policy", "KEYSTONE_REGISTRATION: \"off\"", "scopes: ['read:audit', 'read:users']"} {
		if !strings.Contains(dump, want) {
			t.Errorf("the dump lacks %s:\n%s", want, dump)
		}
	}
}

func TestEntryDescribesTheWholeResource(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(sample(t))
	done := s.expect(`
clients:
  - {client_id: billing, scopes: [read:orders], grant_types: [client_credentials], description: "A & B"}
  - {client_id: robot, allowed_roles: [staff], second_factor: true, jwks: '{"keys":[{"x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo","kty":"OKP","crv":"Ed25519"}]}'}
roles:
  - {name: admin}
`, plain, "update role admin description scopes; update client billing access_token_lifetime description; update client robot allowed_groups claims")

	want := []api.ChangedMember{{Name: "access_token_lifetime", From: "120"}, {Name: "description", To: `"A & B"`}}
	if !reflect.DeepEqual(done.Changes[1].Members, want) || len(done.Notes) != 1 || !strings.Contains(done.Notes[0], "robot is disabled") {
		t.Errorf("the answer is %+v", done)
	}

	_, err := s.token("billing", "CLIENT")
	must(t, err)
}

func TestSecretsAreReplaced(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(sample(t))
	next := strings.NewReplacer("GOOGLE}", "GOOGLE2}", "CLIENT}", "CLIENT2}", "WEBHOOK}", "WEBHOOK2}", "lifetime: 120", "lifetime: 180").Replace(sample(t))
	s.expect(next, plain, "update provider google client_secret; update provider office client_secret; update client wiki client_secret; "+
		"update client billing access_token_lifetime client_secret; update webhook CRM secret")

	s.expect(next, plain, "")
	_, err := s.token("billing", "CLIENT2")
	must(t, err)

	if _, err := s.token("billing", "CLIENT"); client.CodeOf(err) != "invalid_client" {
		t.Errorf("the old secret gets %v", err)
	}
}

func TestWholeFileIsCheckedFirst(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.refused(`scopes:
  - name: read:orders
  - name: has space
  - name: READ:orders
  - name: read:orders
roles:
  - name: sales
    scopes: [read:orders, has space]
  - name: typo
    scopes: [read:order]
settings:
  ACCESS_TOKEN_EXPIRE_MINUTES: forever
clients:
  - name: Nameless
  - client_id: weak
    client_secret: {env: GOOGLE}
  - client_id: shop
    redirect_uris: [http://shop.example/callback]
webhooks:
  - url: https://crm.invalid
    secret: {env: GOOGLE}
`, plain,
		"file:3: scopes[has space].name ", "file:4: scopes[READ:orders] cannot be applied: A scope with this name already exists", "file:5: scopes[read:orders].name has the same value as",
		"file:10: roles[typo].scopes names a scope that does not exist", "file:12: settings.ACCESS_TOKEN_EXPIRE_MINUTES must be a whole number",
		"file:14: clients[0].client_id is missing", "file:16: clients[weak].client_secret must be created with \"keystone secret generate client\" (such a secret is ksc_", "file:18: clients[shop].redirect_uris ",
		"file:21: webhooks[0].secret must be whsec_")

	s.apply(sample(t))
	s.refused("providers:\n  - {name: google, kind: gitlab}", plain, "file:2: providers[google].kind cannot be changed")
	s.refused("clients:\n  - {client_id: spa, name: SPA, claims: {IdP: {value: acme}}}", plain, "file:2: clients[spa].claims.idp uses a reserved name")
	s.refused("clients:\n  - {client_id: wiki, client_type: public}", plain, "file:2: clients[wiki].client_type cannot be changed")
}

func TestRightsAreThoseOfTheRoutes(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(sample(t))
	ci := s.as("ci", "read:cluster", "read:scopes", "write:scopes", "read:clients", "write:clients", "read:orders")
	const scope = "scopes: [{name: new}]\n"
	ci.refused(scope+"roles: []", plain, "file:2: roles cannot be applied: Reading them needs the scope read:roles")
	ci.refused(scope+"providers: []", plain, "file:2: providers cannot be applied: Changing them needs the scope admin:cluster")
	ci.refused(scope+"settings: {KEYSTONE_BRAND_NAME: Mine}", dry, "file:2: settings cannot be applied: Changing settings needs the scope admin:cluster")
	ci.refused(scope+"clients: [{client_id: mine, scopes: [admin:users]}]", plain, "file:2: clients[mine] cannot be applied: You can't create this client, because the client would have the scope admin:users")
	ci.refused("scopes: [{name: read:orders, description: Orders}]", prune, "file:1: scopes could not be pruned. The problem is with the scope \"write:orders\": Deleting scopes needs the scope admin:scopes")
	ci.refused("clients: [{client_id: billing, scopes: [read:orders], grant_types: [client_credentials], access_token_lifetime: 120, client_secret: {env: CLIENT2}}]",
		plain, "file:1: clients[billing] cannot be applied: You can't replace the secret of the client \"billing\", because your token does not have the scope admin:clients")

	ci.expect(scope, plain, "create scope new")

	if _, err := ci.caller.Configuration(t.Context()); client.CodeOf(err) != "forbidden" {
		t.Errorf("a dump without read:roles: %v", err)
	}
}

func TestPruneSparesWhatOthersOwn(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(sample(t))
	s.apply("settings: {KEYSTONE_CLIENT_REGISTRATION: open}\nroles: [{name: provisioned, external_id: '17'}]\nclients: [{client_id: stolen}]")
	answer, err := http.Post("http://"+s.Nodes[0].Running().HTTP()+"/oauth2/register", "application/json", strings.NewReader(`{"redirect_uris":["https://app.example/back"]}`))
	must(t, err)
	if answer.Body.Close(); answer.StatusCode != http.StatusCreated {
		t.Fatalf("registering: %s", answer.Status)
	}
	_, err = s.caller.LockDownClient(t.Context(), "stolen")
	must(t, err)
	_, err = s.caller.Import(t.Context(), api.ImportRequest{
		Source:     "old",
		OnConflict: "fail",
		Cursor:     "1",
		Scopes:     []api.ImportScope{{ID: "0b0e7bd2-0000-4000-8000-000000000001", Name: "legacy"}},
	})
	must(t, err)
	s.expect("clients: [{client_id: stolen, is_active: true, client_secret: {env: CLIENT}}]", plain, "")
	s.expect("settings: {}\nroles:", prune, "")

	const nothing = "scopes: []\nroles: []\nproviders: []\nclients: []\nwebhooks: []"
	holder := s.CreateUser("grace", "auditor")
	s.refused(nothing, prune, "file:2: roles could not be pruned. The problem is with the role \"auditor\": The role is still in use")
	must(t, s.caller.DeleteUser(t.Context(), holder.ID))
	s.refused(nothing, prune, "file:1: scopes could not be pruned. The problem is with the scope \"read:orders\": The scope is still in use")
	ci := s.as("ci", "admin:users", "admin:clients", "admin:roles", "admin:scopes", "admin:tokens", "admin:permissions", "admin:audit", "admin:keys", "admin:cluster", "admin:import", "admin:backup")
	done := ci.expect(strings.Replace(nothing, "[]", "[{name: read:orders}]", 1), prune, "update scope read:orders description; delete webhook crm.invalid; delete webhook CRM; "+
		"delete client wiki; delete client robot; delete client billing; delete provider office; delete provider google; delete role auditor; delete scope write:orders")
	want := []string{
		"Not pruned: clients that are locked down (1).", "Not pruned: clients that made this request (1).", "Not pruned: clients that registered themselves (1).",
		"Not pruned: roles that are managed by SCIM (1).", "Not pruned: scopes that came from an import (1).",
	}
	if !slices.Equal(done.Notes, want) {
		t.Errorf("the notes are %q", done.Notes)
	}
}

func TestDryRunCountsWhoLosesAccess(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply(sample(t))
	s.CreateUser("ada", "staff")
	s.CreateUser("bob", "staff", "user")
	s.CreateUser("eve", "auditor")

	for file, want := range map[string]string{
		"scopes: [{name: read:orders}, {name: new}]": "0 map[] 0",
		"roles: [{name: staff, scopes: [read:orders]}, {name: auditor, scopes: [admin:audit, read:users], second_factor: true}]": "1 map[] 1",
		"clients: [{client_id: robot, allowed_roles: [staff], second_factor: true}]":                                             "3 map[wiki:3] 0",
	} {
		done, err := s.try(file, dryCut)
		must(t, err)
		if got := fmt.Sprint(done.Loss.People, done.Loss.Applications, done.Loss.Rights); got != want || done.Loss.Partial {
			t.Errorf("%s: people, applications and rights are %s, want %s", file, got, want)
		}
	}
}
