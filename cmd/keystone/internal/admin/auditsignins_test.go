//go:build clusters

package admin

import (
	"testing"

	"github.com/keystone-auth/keystone/api"
)

func TestSignInThatWaitsForSecondFactor(t *testing.T) {
	for _, c := range []struct{ kind, reason, want string }{
		{"browser.started", "second_factor_required", "waiting: Why."},
		{"browser.started", "second_factor_unset", "waiting: Why."},
		{"session.started", "second_factor_required", "refused: Why."}, // a program has no page on which it could go on
		{"login.failed", "second_factor_required", "refused: Why."},
		{"browser.started", "account_disabled", "refused: Why."},
	} {
		event := api.AuditEvent{Type: c.kind, Result: "refused", Reason: c.reason, Explanation: "Why."}
		if got := signInOutcome(event); got != c.want {
			t.Errorf("%s, %s: %q, want %q", c.kind, c.reason, got, c.want)
		}
	}
}
