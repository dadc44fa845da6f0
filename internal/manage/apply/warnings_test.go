//go:build clusters

package apply_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

func googleFor(organizations string) string {
	return "providers: [{kind: google, client_id: id, client_secret: {env: GOOGLE}, organizations: [" + organizations + "]}]"
}

// startWithPartners links three people to Google. Only the partner paul has no passkey.
func startWithPartners(t *testing.T) site {
	t.Helper()
	s := start(t)
	s.apply(googleFor("example.org, partner.example"))
	google, err := s.caller.Provider(t.Context(), "google")
	must(t, err)
	provider, err := iam.ParseID(google.ID)
	must(t, err)

	propose := func(c fsm.Command) {
		_, err := s.Nodes[0].Running().Cluster().Propose(t.Context(), fsm.Origin{}, c)
		must(t, err)
	}
	for _, address := range []string{"ada@example.org", "pia@partner.example", "paul@partner.example"} {
		id := iam.NewID()
		name, _, _ := strings.Cut(address, "@")
		propose(&fsm.CreateUser{User: iam.User{ID: id, Username: name, Active: true, PasswordHash: iam.UnusableHash}})
		propose(&fsm.LinkIdentity{Link: iam.Link{User: id, Provider: provider, Subject: name, Account: address}})
		if name != "paul" {
			passkey := iam.Factor{ID: iam.NewID(), User: id, Kind: iam.FactorPasskey, Credential: id[:], PublicKey: id[:]}
			propose(&fsm.AddFactor{Factor: passkey})
		}
	}
	return s
}

// expectWarnings wants one warning for each text.
func expectWarnings(t *testing.T, warnings []string, texts ...string) {
	t.Helper()
	if len(warnings) != len(texts) {
		t.Fatalf("the warnings are %q, want %q", warnings, texts)
	}

	for i, text := range texts {
		if !strings.Contains(warnings[i], text) {
			t.Errorf("%q lacks %q", warnings[i], text)
		}
	}
}

func TestOutsidersWhoCanStillSignInAreNamed(t *testing.T) {
	t.Parallel()
	s, ctx := startWithPartners(t), t.Context()
	const pia = ": pia. To end their access"

	preview := func(change map[string]any) []string {
		r := api.AccessPreviewRequest{Kind: "provider", Name: "google", Change: change, Delete: change == nil}
		loss, err := s.caller.PreviewAccess(ctx, r)
		must(t, err)
		return loss.Warnings
	}
	expectWarnings(t, preview(map[string]any{"organizations": []string{"example.org"}}), pia)
	expectWarnings(t, preview(map[string]any{"organizations": []string{}}))
	expectWarnings(t, preview(map[string]any{"enabled": false}), ": ada, pia.")
	expectWarnings(t, preview(nil), ": ada, pia.")

	for _, r := range []api.ApplyRequest{dry, plain} {
		done := s.expect(googleFor("example.org"), r, "update provider google organizations")
		expectWarnings(t, done.Notes, pia)
	}
	expectWarnings(t, s.apply(googleFor("example.org")).Notes)

	changed, err := s.caller.PatchProvider(ctx, "google", api.ProviderSettings{Title: api.To("Work")})
	must(t, err)
	expectWarnings(t, changed.Warnings, pia)

	show := func(by site) []string {
		p, err := by.caller.Provider(ctx, "google")
		must(t, err)
		return p.Warnings
	}
	expectWarnings(t, show(s.as("monitor", iam.ScopeReadCluster)), ": you need the scope read:users to see who.")

	_, err = s.caller.UpdateUser(ctx, "pia", api.UpdateUserRequest{IsActive: new(false)})
	must(t, err)
	expectWarnings(t, show(s))
}

func TestRoleSettingsWithoutEffectAreNamed(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply("roles: [{name: staff}]\nclients: [{client_id: job, grant_types: [client_credentials]}]")

	for fields, want := range map[string][]string{
		"service_roles: [staff]":                                           {"staff. Turn on keycloak_tokens"},
		"service_roles: [staff], keycloak_tokens: true":                    nil,
		"service_roles: [staff], claims: {team: {from: roles}}":            nil,
		"service_roles: [staff], keycloak_tokens: true, limit_roles: true": {"staff. List them in token_roles"},
		"role_names: {staff: {name: crew}}":                                {"no effect. Turn on keycloak_tokens"},
		"role_names: {staff: {name: crew}}, keycloak_tokens: true":         nil,
	} {
		if !strings.Contains(fields, "limit_roles") {
			fields += ", limit_roles: false"
		}
		done := s.apply("clients: [{client_id: job, grant_types: [client_credentials], " + fields + "}]")
		expectWarnings(t, done.Notes, want...)
	}
}
