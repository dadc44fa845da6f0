//go:build clusters

package apply_test

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
)

func TestAReplacedClientSecretIsNotApplied(t *testing.T) {
	t.Parallel()
	for _, grace := range []int64{0, 3600} {
		s := start(t)
		const (
			outdated = "clients: [{client_id: job, client_secret: {env: CLIENT}}]"
			updated  = "clients: [{client_id: job, client_secret: {env: CLIENT2}}]"
			problem  = "file:1: clients[job].client_secret was replaced"
		)
		s.apply(outdated)
		rotation := api.RotateSecretRequest{ClientSecret: secrets["CLIENT2"], GraceSeconds: grace}
		_, err := s.caller.RotateSecret(t.Context(), "job", rotation)
		must(t, err)

		s.refused(outdated, plain, problem)
		s.expect(updated, plain, "")
		if _, err := s.token("job", "CLIENT"); (client.CodeOf(err) == "invalid_client") != (grace == 0) {
			t.Errorf("with a grace period of %d seconds, the old secret gets %v", grace, err)
		}

		s.expect("clients: []", prune, "delete client job")
		s.refused(outdated, plain, problem)
		s.expect(updated, plain, "create client job")
	}
}

func TestAReplacedRADIUSSecretGetsItsOwnAdvice(t *testing.T) {
	t.Parallel()
	s := start(t)
	const (
		outdated = "clients: [{client_id: wifi, protocol: radius, allowed_ips: [192.0.2.0/24], " +
			"radius: {no_disconnect: true}, client_secret: {env: RADIUS}}]"
		problem = "file:1: clients[wifi].client_secret was replaced or may have leaked, so it can't be used again. " +
			"Use the client's current secret, or create a new one with: keystone secret generate radius"
	)
	s.apply(outdated)
	_, err := s.caller.RotateSecret(t.Context(), "wifi", api.RotateSecretRequest{})
	must(t, err)

	s.refused(outdated, plain, problem)
	s.expect("clients: []", prune, "delete client wifi")
	s.refused(outdated, plain, problem)
}

func TestAReplacedWebhookSecretIsNotApplied(t *testing.T) {
	t.Parallel()
	s := start(t)
	const (
		outdated = "webhooks: [{url: 'https://crm.invalid', events: [site.joined], secret: {env: WEBHOOK}}]"
		updated  = "webhooks: [{url: 'https://crm.invalid', events: [site.joined], secret: {env: WEBHOOK2}}]"
		problem  = "file:1: webhooks[0].secret was replaced"
	)
	s.apply(outdated)
	hooks, err := s.caller.Webhooks(t.Context())
	must(t, err)
	_, err = s.caller.RotateWebhookKey(t.Context(), hooks.Webhooks[0].ID)
	must(t, err)

	s.refused(outdated, plain, problem)
	s.expect(updated, plain, "update webhook crm.invalid secret")

	s.expect("webhooks: []", prune, "delete webhook crm.invalid")
	s.refused(outdated, plain, problem)
	s.expect(updated, plain, "create webhook crm.invalid")
}
