//go:build clusters

package apply_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// shop calls the API trades and the backend stock. audit is trusted, and legacy has Keystone's own audience.
const callersAndReaders = `
scopes: [{name: 'read:trades'}, {name: 'write:trades'}]
roles: [{name: trader, scopes: ['read:trades', 'write:trades']}, {name: clerk}]
groups: [{name: Desk}, {name: Empty}]
organizations: [{name: acme}]
clients:
  - {client_id: trades, protocol: api, audiences: ['https://trades.example'], client_secret: {env: CLIENT},
     claims: {mail: email}, admit: [clerk]}
  - {client_id: stock, audiences: [warehouse], grant_types: [client_credentials], client_secret: {env: CLIENT}}
  - {client_id: audit, audiences: [logs], is_trusted: true, client_secret: {env: CLIENT}}
  - {client_id: legacy, client_secret: {env: CLIENT}}
  - {client_id: shop, first_party: true, client_secret: {env: CLIENT}, scopes: ['read:trades'], service_roles: [clerk],
     audiences: ['https://trades.example', warehouse], admit: [clerk, Empty], web_origins: ['https://shop.example'],
     keycloak_tokens: true,
     grant_types: [password, refresh_token, authorization_code, client_credentials],
     redirect_uris: ['https://shop.example/a', 'https://shop.example/b']}
  - {client_id: app, client_type: public, first_party: true, audiences: ['https://trades.example', other],
     grant_types: [password]}
  - {client_id: wiki, client_type: public, redirect_uris: ['https://wiki.example/.keystone/callback'],
     open_paths: [/public]}
  - {client_id: nas, protocol: ldap, linux: true, allowed_groups: [Desk], client_secret: {env: CLIENT}}
  - {client_id: wifi, protocol: radius, allowed_ips: [192.0.2.0/24], client_secret: {env: RADIUS}}
  - {client_id: sp, saml: {}, redirect_uris: ['https://sp.example/acs']}`

const (
	publicKeys = `{"keys":[{"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`
	thumbprint = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

	// newReader is a trusted client that only one change uses, because a replaced secret can't return.
	newReader = ""

	losesSecret = "would lose the secret that it uses now"
	losesTokens = "the access tokens that it has now"
	// elsewhere begins a sentence about a loss that a gateway, a browser or the token endpoint shows.
	elsewhere = "elsewhere: "
)

// clientChanges has changes of each field, and a part of what their previews say. "" means that they say nothing.
var clientChanges = []struct{ field, client, change, says string }{
	{"Audiences", "trades", `"audiences":["https://new.example"]`, "The client app would lose access to trades."},
	{"Audiences", "trades", `"audiences":["https://new.example"]`, "The client shop would lose access to trades."},
	{"Audiences", "app", `"audiences":["other"]`, "The client app would lose access to trades"},
	{"Audiences", "app", `"audiences":[]`, "The client app would lose access to trades"},
	{"Audiences", "shop", `"audiences":["https://trades.example"]`, "The client shop would lose access to stock"},
	{"Audiences", "stock", `"audiences":["store"]`, "The client shop would lose access to stock."},
	{"Audiences", "legacy", `"audiences":["mine"]`, "the right to check tokens that have Keystone's own audience"},
	{"Audiences", "app", `"audiences":["https://trades.example","other","more"]`, ""},
	{"Active", "trades", `"is_active":false`, "The client app would lose access to trades."},
	{"Active", "app", `"is_active":false`, "no longer be able to use app"},
	{"Trusted", "audit", `"is_trusted":false`, "the right to check all tokens"},
	{"Scopes", "shop", `"scopes":[]`, "the scope read:trades"},
	{"ThirdParty", "stock", `"first_party":false`, "The client shop would lose access to stock."},
	{"Asks", "shop", `"requestable_scopes":["read:trades"]`, ""},
	{"Grants", "shop", `"grant_types":["password","refresh_token","authorization_code"]`, "shop would lose all access"},
	{"Grants", "app", `"grant_types":["password","refresh_token"]`, ""},
	{"RedirectURIs", "shop", `"redirect_uris":["https://shop.example/a"]`, losesTokens},
	{"AllowedRoles", "trades", `"allowed_roles":["admin"],"admit":[]`, "no longer be able to use trades"},
	{"AllowedRoles", "app", `"allowed_roles":["trader"]`, losesTokens},
	{"AllowedGroups", "stock", `"allowed_groups":["Empty"]`, "The client shop would lose access to stock."},
	{"AdmittedRoles", "trades", `"admit":[]`, "would stop working: 1 API key"},
	{"AdmittedGroups", "shop", `"admit":["clerk"]`, losesTokens},
	{"SecondFactor", "trades", `"second_factor":true`, "have to set up a second factor"},
	{"Claims", "trades", `"claims":null`, "the claim mail"},
	{"LimitRoles", "shop", `"limit_roles":true`, "some role names in its tokens"},
	{"TokenRoles", "shop", `"token_roles":["clerk"]`, "some role names in its tokens"},
	{"ServiceRoles", "shop", `"service_roles":[]`, "a role in its own tokens"},
	{"RoleNames", "shop", `"role_names":{"trader":{"name":"dealer"}}`, "some role names in its tokens"},
	{"KeycloakTokens", "shop", `"keycloak_tokens":false`, "some role names in its tokens"},
	{"AllowedIPs", "trades", `"allowed_ips":["192.0.2.0/24"]`, "trades would lose access from some IP addresses"},
	{"BoundTokens", "shop", `"dpop_bound_access_tokens":true`, "its API keys"},
	{"CertBound", "app", `"tls_client_certificate_bound_access_tokens":true`, elsewhere + "not bound to a key"},
	{"Keys", newReader, `"jwks":` + publicKeys, losesSecret},
	{"KeysURI", newReader, `"jwks_uri":"https://trades.invalid/keys"`, losesSecret},
	{"CertThumbprints", newReader, `"tls_client_auth_thumbprints":["` + strings.Repeat("A", 43) + `"]`, losesSecret},
	{"CertName", newReader, `"tls_client_auth_name":"DNS:trades.example"`, losesSecret},
	{"Workload", newReader, `"workload":{"issuer":"https://ci.invalid","subject":"a"}`, losesSecret},
	{"Routes", "trades", `"routes":["GET /trades=read:trades"]`, elsewhere + "requests that its new routes refuse"},
	{"OpenPaths", "wiki", `"open_paths":[]`, elsewhere + "the open path /public"},
	{"WebOrigins", "shop", `"web_origins":[]`, elsewhere + "the web origin https://shop.example"},

	{"Name", "shop", `"name":"Shop"`, ""},
	{"Description", "shop", `"description":"Sells"`, ""},
	{"ContactEmail", "shop", `"contact_email":"shop@example.org"`, ""},
	{"WebsiteURL", "shop", `"website_url":"https://shop.example"`, ""},
	{"WebhookURL", "shop", `"webhook_url":"https://shop.invalid/hook"`, ""},
	{"LogoutURIs", "shop", `"post_logout_redirect_uris":["https://shop.example/bye"]`, ""},
	{"BackchannelURI", "wiki", `"backchannel_logout_uri":"https://wiki.invalid/logout"`, ""},
	{"WildcardRedirects", "shop", `"allow_wildcard_redirects":true`, ""},
	{"InsecureRedirects", "shop", `"allow_insecure_redirects":true`, ""},
	{"DefaultScopes", "shop", `"default_scopes":["email"]`, ""},
	{"AndroidApps", "shop", `"android_apps":[{"package_name":"a.b","sha256_cert_fingerprints":["` + thumbprint + `"]}]`, ""},
	{"AppleApps", "shop", `"apple_apps":[{"team_id":"ABCDE12345","bundle_id":"com.example.shop"}]`, ""},
	{"PasskeyOrigins", "shop", `"passkey_origins":["https://shop.example"]`, ""},
	{"SelfServiceKeys", "trades", `"self_service_keys":["people"]`, ""},
	{"CacheLease", "trades", `"cache_lease":true`, ""},
	{"AccessLifetime", "shop", `"access_token_lifetime":60`, ""},
	{"RefreshLifetime", "shop", `"refresh_token_lifetime":3600`, ""},
	{"RatePerMinute", "shop", `"rate_limit_per_minute":1000`, ""},
	{"RatePerHour", "shop", `"rate_limit_per_hour":10000`, ""},
	{"TokenFormat", "shop", `"token_format":"jwt"`, ""},
	{"TokenAlgorithm", "shop", `"token_algorithm":"ES256"`, ""},
	{"IDAlgorithm", "shop", `"id_token_signed_response_alg":"ES256"`, ""},
	{"KeepSessions", "shop", `"keep_sessions":true`, ""},
	{"WithoutPKCE", "shop", `"require_pkce":false`, ""},
	{"Pushed", "shop", `"require_pushed_authorization_requests":true`, ""},
	{"Passwords", "nas", `"passwords":"alone"`, ""},
	{"SudoGroup", "nas", `"sudo_group":"Desk"`, ""},
	{"RADIUS", "wifi", `"radius":{"attributes":[{"group":"Desk","vlan":20}]}`, ""},
	{"SAML", "sp", `"saml":{"idp_initiated":true}`, ""},
}

// unchangeable are the fields that no update of a client sets. TestWhatIsSaidAboutServices replaces a secret.
var unchangeable = strings.Fields(`ID ClientID Type Protocol Linux Organization CreatedAt UpdatedAt Version
	Hold Generation SessionsFrom LastUsed TotalRequests CacheLeaseSuspendedUntil Registrant ManageDigest Fed SiteLock
	WorkloadBearer SecretDigest SecretHash SealedSecret PreviousSealed PreviousDigest PreviousHash
	PreviousUntil OlderSecrets`)

func TestEveryFieldOfAClientHasAChange(t *testing.T) {
	covered := slices.Clone(unchangeable)
	for _, c := range clientChanges {
		covered = append(covered, c.field)
	}

	for _, field := range iam.ClientFields {
		if !slices.Contains(covered, field.Go) {
			t.Errorf("add a change of %s to clientChanges", field.Go)
		}
	}
}

func TestPreviewOfAClientAgreesWithIntrospection(t *testing.T) {
	need.FullRun(t, "works through a long table")
	t.Parallel()
	s, ctx := start(t), t.Context()
	s.apply(callersAndReaders)
	s.CreateUser("ada", "trader")
	s.CreateUser("otto", "clerk")
	must(t, testcluster.ErrorOf(s.caller.UpdateUser(ctx, "otto", api.UpdateUserRequest{IsOutsider: new(true)})))

	for _, c := range clientChanges {
		t.Run(c.field, func(t *testing.T) {
			s := site{s.Cluster, t, s.caller}
			s.apply(callersAndReaders)
			readers := []string{"trades", "stock", "audit", "legacy", "shop"}
			if c.client == newReader {
				c.client = strings.ToLower(c.field)
				readers = append(readers, c.client)
				s.apply("clients: [{client_id: " + c.client + ", is_trusted: true, client_secret: {env: CLIENT}}]")
			}
			defer func() { must(t, s.caller.DeleteClient(ctx, c.client)) }()

			credentials := s.issueCredentials()
			before := s.introspectAll(readers, credentials)

			body := []byte("{" + c.change + "}")
			said := s.previewByEveryEntrance(c.client, body)

			var patch api.PatchClientRequest
			must(t, json.Unmarshal(body, &patch))
			must(t, testcluster.ErrorOf(s.caller.PatchClient(ctx, c.client, patch)))
			lost := iam.Without(before, s.introspectAll(readers, credentials))

			want, isElsewhere := strings.CutPrefix(c.says, elsewhere)
			if !strings.Contains(said, want) || (want == "") != (said == "") {
				t.Errorf("%s of %s: the preview says %q, want %q", c.change, c.client, said, want)
			}
			if cutsOff := want != "" && !isElsewhere; cutsOff != (len(lost) > 0) {
				t.Errorf("%s of %s: the preview says %q, and introspections have lost %q", c.change, c.client, said, lost)
			}
		})
	}
}

// previewByEveryEntrance asks as the command line and the console do, and compares that with the dry run of a file.
func (s site) previewByEveryEntrance(clientID string, change []byte) string {
	request := api.AccessPreviewRequest{Kind: "client", Name: clientID}
	must(s.t, json.Unmarshal(change, &request.Change))
	loss, err := s.caller.PreviewAccess(s.t.Context(), request)
	must(s.t, err)

	file, err := s.caller.Configuration(s.t.Context())
	must(s.t, err)
	i := slices.IndexFunc(file.Clients, func(c api.ClientSpec) bool { return c.ClientID == clientID })
	must(s.t, json.Unmarshal(change, &file.Clients[i]))

	planned, err := s.caller.Apply(s.t.Context(), api.ApplyRequest{Configuration: file, DryRun: true})
	must(s.t, err)

	loss.Sentences = slices.DeleteFunc(loss.Sentences, func(s string) bool { return strings.HasPrefix(s, "Affected:") })
	if len(planned.Changes) != 1 || !slices.Equal(planned.Loss.Sentences, loss.Sentences) {
		s.t.Errorf("the file's dry run has %+v and says %q, but the preview says %q",
			planned.Changes, planned.Loss.Sentences, loss.Sentences)
	}
	return strings.Join(loss.Sentences, " ")
}

// issueCredentials returns a token or key of each kind, by its description. The keys end with the test.
func (s site) issueCredentials() map[string]string {
	ctx, all := s.t.Context(), map[string]string{}
	for clientID, secret := range map[string]string{"shop": secrets["CLIENT"], "app": "", "": ""} {
		login := api.TokenRequest{Username: "ada", Password: testcluster.Password, ClientID: clientID, ClientSecret: secret}
		got, err := s.Nodes[0].Client().Login(ctx, login)
		must(s.t, err)
		all["ada's token from "+cmp.Or(clientID, "Keystone")] = got.AccessToken
	}

	var err error
	all["shop's token"], err = s.token("shop", "CLIENT")
	must(s.t, err)

	for owner, application := range map[client.KeyOwner]string{{User: "otto"}: "trades", {Client: "shop"}: ""} {
		key, err := s.caller.CreateAPIKey(ctx, owner, api.APIKeyRequest{Name: "Key", Application: application})
		must(s.t, err)
		all[owner.User+owner.Client+"'s key"] = key.Key
		s.t.Cleanup(func() { _, _ = s.caller.RevokeAPIKey(context.WithoutCancel(ctx), owner, key.ID) }) // it may be gone
	}
	return all
}

// introspectAll lists what each reader learns about each credential: that it is active, its scopes, roles and claims.
func (s site) introspectAll(readers []string, credentials map[string]string) (facts []string) {
	for _, reader := range readers {
		asker := s.Nodes[0].Client().WithCredentials(reader, secrets["CLIENT"])
		for name, credential := range credentials {
			answer, _ := asker.Introspect(s.t.Context(), credential) // a reader that is refused learns nothing
			if !answer.Active {
				continue
			}

			var claims []string
			for claim, value := range answer.Claims {
				claims = append(claims, fmt.Sprint(claim, "=", value))
			}

			for _, fact := range slices.Concat([]string{"active"}, strings.Fields(answer.Scope), answer.Roles, claims) {
				facts = append(facts, fmt.Sprintf("%s at %s: %s", name, reader, fact))
			}
		}
	}
	return facts
}
