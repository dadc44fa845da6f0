//go:build clusters

package apply_test

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
)

type object = map[string]any

// says fails unless a preview has the wanted sentence. "" wants no sentence at all.
func (s site) says(r api.AccessPreviewRequest, want string) {
	s.t.Helper()
	loss, err := s.caller.PreviewAccess(s.t.Context(), r)
	must(s.t, err)

	got := strings.TrimSpace(strings.Join(loss.Sentences, " ") + " " + loss.Afterward)
	if !strings.Contains(got, want) || (want == "" && got != "") {
		s.t.Errorf("%+v says %q, want %q", r, got, want)
	}
}

func changeOf(kind, name string, change object) api.AccessPreviewRequest {
	return api.AccessPreviewRequest{Kind: kind, Name: name, Change: change}
}

func TestWhatIsSaidAboutPeople(t *testing.T) {
	t.Parallel()
	s, ctx := start(t), t.Context()
	s.apply("organizations: [{name: acme}, {name: bolt}, {name: shut, disabled: true}]\nroles: [{name: staff}]")
	create := func(name, organization string) api.User {
		r := api.CreateUserRequest{Username: name, Password: secrets["GOOGLE"], Organization: organization}
		u, err := s.caller.CreateUser(ctx, r)
		must(t, err)
		return u
	}

	if kim := create("kim", "acme"); kim.Obstacle != nil {
		t.Errorf("a customer's working account: %+v", kim.Obstacle)
	}
	if o := create("lou", "shut").Obstacle; o == nil || o.Kind != "stopped" || o.Label != "organization disabled" {
		t.Errorf("a new account of a disabled organization: %+v", o)
	}

	move := object{"organization": "bolt"}
	s.says(changeOf("user", "kim", move),
		"would stop working: 1 password. They would not be able to sign in afterward. The account has no password")
	s.says(changeOf("user", "lou", move), "would stop working: 1 password.")
	s.says(changeOf("user", "kim", object{"groups": []string{}}), "")

	enable := object{"is_active": true}
	_, err := s.caller.UpdateUser(ctx, "kim", api.UpdateUserRequest{IsActive: new(false)})
	must(t, err)
	s.says(changeOf("user", "kim", enable), "They would be able to sign in again.")

	_, err = s.caller.OffboardUser(ctx, "kim")
	must(t, err)
	s.says(changeOf("user", "kim", enable), "They would not be able to sign in afterward. The account has no password")

	s.CreateUser("ada", "staff")
	s.says(changeOf("role", "staff", object{"name": "crew"}), "")
}

func TestWhatIsSaidAboutServices(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.CreateUser("ada")
	const services = `
groups: [{name: Sales}, {name: Support}]
clients:
  - {client_id: orders, grant_types: [client_credentials], audiences: [orders]}
  - {client_id: trades, protocol: api, audiences: ['https://trades.example']}
  - {client_id: batch, grant_types: [client_credentials], scopes: ['read:users'], client_secret: {env: CLIENT},
     audiences: [orders, 'https://trades.example']}`
	s.apply(services)

	limit := object{"allowed_groups": []string{"Sales", "Support"}}
	s.says(changeOf("client", "orders", limit), "The client batch would lose access to orders.")
	s.says(changeOf("client", "orders", limit), "1 person would no longer be able to use orders.")
	s.says(changeOf("client", "trades", limit), "1 person would no longer be able to use trades. Affected: ada.")
	s.says(changeOf("client", "trades", object{"is_active": false}), "batch would lose access to trades.")
	s.says(changeOf("client", "batch", object{"is_active": false}), "The client batch would lose all access.")
	s.says(changeOf("client", "batch", object{"scopes": []string{}}), "the scope read:users, the access tokens")
	s.says(changeOf("client", "batch", object{"allowed_ips": []string{"192.0.2.0/24"}}), "from some IP addresses.")
	s.says(changeOf("client", "batch", object{"name": "Batch"}), "")

	planned, err := s.try(strings.Replace(services, "CLIENT", "CLIENT2", 1), dry)
	must(t, err)
	if got := strings.Join(planned.Loss.Sentences, " "); got != "The client batch would lose the secret that it uses now." {
		t.Errorf("another secret in the file: %q", got)
	}
}

func TestWhatIsSaidAboutSecrets(t *testing.T) {
	t.Parallel()
	s, ctx := start(t), t.Context()
	s.apply("clients: [{client_id: batch, client_secret: {env: CLIENT}}]")
	countSecrets := func() int {
		all, err := s.caller.ClientCredentials(ctx, "batch")
		must(t, err)
		return len(all.Credentials)
	}

	_, err := s.caller.RotateSecret(ctx, "batch", api.RotateSecretRequest{GraceSeconds: 7 * 24 * 3600})
	must(t, err)
	second, err := s.caller.RotateSecret(ctx, "batch", api.RotateSecretRequest{GraceSeconds: 3600})
	must(t, err)
	if !strings.Contains(strings.Join(second.Warnings, " "), "2 old secrets still work") || countSecrets() != 3 {
		t.Errorf("after two replacements, %d secrets are listed, and the receipt says %q", countSecrets(), second.Warnings)
	}

	_, err = s.caller.LockDownClient(ctx, "batch")
	must(t, err)
	enabled, err := s.caller.PatchClient(ctx, "batch", api.PatchClientRequest{IsActive: api.To(new(true))})
	must(t, err)
	if !strings.Contains(strings.Join(enabled.Warnings, " "), "has no secret") || countSecrets() != 0 {
		t.Errorf("after a lock-down, %d secrets are listed, and the receipt says %q", countSecrets(), enabled.Warnings)
	}
}
