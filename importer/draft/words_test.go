//go:build system

package draft

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
)

// TestGuessAccess: what the names of columns say of who may come in.
func TestGuessAccess(t *testing.T) {
	t.Parallel()
	const doubtful = "?"
	for column, want := range map[string]string{
		"deleted_at D": mapping.Deleted, "deletedAt D": mapping.Deleted, "is_deleted B": mapping.Deleted, "DeletedOn D": mapping.Deleted, "isdeleted N": mapping.Deleted,
		"discarded_at D": mapping.Deleted, "deleteat N": mapping.Deleted, "removed B": mapping.Deleted, "account_deleted B": mapping.Deleted,
		"banned B": mapping.Blocked, "is_blocked B": mapping.Blocked, "suspended_at D": mapping.Blocked, "disabled N": mapping.Blocked, "locked B": mapping.Blocked,
		"account_locked B": mapping.Blocked, "deactivated_at D": mapping.Blocked, "archived_at D": mapping.Blocked, "isBanned B": mapping.Blocked, "login_disabled B": mapping.Blocked,
		"banned_until D": mapping.BlockedUntil, "banExpires D": mapping.BlockedUntil, "LockoutEnd D": mapping.BlockedUntil, "lockoutend D": mapping.BlockedUntil, "suspended_until N": mapping.BlockedUntil,
		"is_approved B": mapping.Allowed, "approved_at D": mapping.Allowed, "active B": mapping.Allowed, "enabled B": mapping.Allowed, "account_non_locked B": mapping.Allowed,
		"accountNonExpired B": mapping.Allowed, "isactive N": mapping.Allowed, "activated B": mapping.Allowed, "can_login_allowed B": mapping.Allowed,
		"expires_at D": mapping.ValidUntil, "valid_until D": mapping.ValidUntil, "account_expires N": mapping.ValidUntil, "expired_at D": mapping.ValidUntil, "valid_from D": mapping.ValidFrom,
		"email_confirmed B": mapping.Verified, "EmailConfirmed B": mapping.Verified, "email_verified_at D": mapping.Verified, "confirmed_at D": mapping.Verified,
		"status S": mapping.OneOf, "account_status E": mapping.OneOf, "state S": mapping.OneOf,
		"shadow_banned B": doubtful, "deletion_requested_at D": doubtful, "blocked_region S": doubtful,

		"ban_reason S": mapping.Ignored, "deleted_by N": mapping.Ignored, "LockoutEnabled B": mapping.Ignored, "last_active_at D": mapping.Ignored,
		"failed_login_attempts N": mapping.Ignored, "password_reset_sent_at D": mapping.Ignored, "email_verification_token S": mapping.Ignored, "phone_verified B": mapping.Ignored,
		"two_factor_enabled B": mapping.Ignored, "newsletter_enabled B": mapping.Ignored, "marital_status S": mapping.Ignored, "subscription_expires_at D": mapping.Ignored,
		"trial_ends_at D": mapping.Ignored, "created_at D": mapping.Ignored, "island S": mapping.Ignored, "estate S": mapping.Ignored, "is_staff B": mapping.Ignored,
		"blocked_users U": mapping.Ignored, "current_sign_in_at D": mapping.Ignored, "marketing_consent B": mapping.Ignored, "token_expires_at D": mapping.Ignored,
	} {
		name, category, _ := strings.Cut(column, " ")
		rule, clear := guessAccess(postgres.Column{Name: name, Category: category})
		if rule != mapping.Ignored && !clear {
			rule = doubtful
		}
		if rule != want {
			t.Errorf("%s: %q, want %q", column, rule, want)
		}
	}
}
