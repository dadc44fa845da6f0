package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// rememberFreedUsernames marks the usernames that these users have lost in a command, by a deletion or a rename.
func rememberFreedUsernames(tx *store.Tx, m Meta, before *store.Reader, users []iam.ID) {
	for _, id := range users {
		old, existed := before.User(id)
		if !existed || old.LoadTest {
			continue
		}

		if _, inUse := tx.UserByUsername(old.Username); !inUse && !m.Version.Predates(iam.FreedUsernamesAreRemembered) {
			tx.PutRuleMarks(access.FreedUsernameMark(old))
		}

		rememberFormerAddress(tx, m, old)
	}
}

// rememberFormerAddress marks the address that an organization, or the person, has taken from an account with an end
// date. The cluster's administrators may make room for another account.
func rememberFormerAddress(tx *store.Tx, m Meta, old iam.User) {
	if old.Organization.IsZero() || old.ExpiresAt == 0 || old.Email == "" {
		return
	}

	u, _ := tx.User(old.ID)
	isFromInside := !m.Agent.IsZero() || m.Actor == old.ID.String()
	if isFromInside && iam.Fold(u.Email) != iam.Fold(old.Email) {
		tx.PutRuleMarks(access.FormerAddressMark(old))
	}
}
