package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// OffboardUser does everything for somebody who leaves. Invariant: the account is disabled, and has no session, token, API key, link,
// password, second factor, SSH key, consent, group or role but the default one; one administrator remains. The account and its connected
// accounts stay, so that the person cannot sign up again under the same name or identity. It is idempotent.
type OffboardUser struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

// Kind implements Command.
func (*OffboardUser) Kind() Kind { return kindOffboardUser }

// Revokes implements Command.
func (*OffboardUser) Revokes() bool { return true }

func (c *OffboardUser) event() Event { return Event{"user.offboarded", c.ID.String()} }

// Validate implements Command.
func (*OffboardUser) Validate() error { return nil }

func (c *OffboardUser) apply(tx *store.Tx, m Meta) (any, error) {
	u, exists := tx.User(c.ID)
	if !exists {
		return nil, noUser()
	}
	mayBeStolen := u.Hold == iam.HoldLockedDown && m.Has(ruleStolenPasswordIsRemembered)
	if _, err := (&UpdateUser{User: Offboarded(&tx.Reader, u), IfVersion: c.IfVersion}).apply(tx, m); err != nil {
		return nil, err
	}
	u, _ = tx.User(c.ID)
	var stolen []string // so that a returning person can't choose it again
	if mayBeStolen {
		stolen = slices.DeleteFunc(append([]string{u.PasswordHash}, u.PreviousHashes...), iam.Unusable)
		stolen = stolen[:min(1, len(stolen))]
	}
	u.PasswordHash, u.PreviousHashes, u.MustChangePassword, u.SitePassword = iam.UnusableHash, stolen, false, false
	tx.PutUser(u)
	endSessionsOf(tx, m, u.ID) // an account that was disabled already has none, but may have got a link or a key since
	endLeaversCredentials(tx, m, u.ID)
	takeOverHold(tx, iam.ImportUser, u.ID)
	if m.Has(ruleImportsFollowAccess) {
		markOffboarded(tx, u.ID, m.At)
	}
	return nil, nil
}

func endLeaversCredentials(tx *store.Tx, m Meta, user iam.ID) {
	dropTickets(tx, user)
	endCredentials(tx, m, user, access.Offboarded)
	for _, consent := range tx.ConsentsOf(user, MaxConsents) {
		tx.DeleteConsent(consent.User, consent.Client)
	}
}

func markOffboarded(tx *store.Tx, user iam.ID, at iam.Time) {
	marks := tx.RuleMarks(user)
	marks.OffboardedAt = max(marks.OffboardedAt, at)
	tx.PutRuleMarks(marks)
}

// Offboarded returns the user with the status, roles and groups that remain after OffboardUser.
func Offboarded(r *store.Reader, u iam.User) iam.User {
	settings, _ := r.Settings()
	everybody, _ := r.RoleByName(settings.DefaultRole)
	u = u.WithoutMemberships(func(id iam.ID) bool { return id != everybody.ID })
	u.Active, u.Superuser, u.Hold = false, false, iam.HoldDisabled
	return u
}
