package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// admit asks the access rules, as they are for the entry that is being applied.
func admit(tx *store.Tx, m Meta, e access.Entry) access.Decision {
	return access.Admit(momentOf(tx, m), e)
}

func momentOf(tx *store.Tx, m Meta) access.Moment {
	return momentIn(&tx.Reader, m)
}

// ruleStaffDoOrdinaryWork: an end date limits its holder's links, codes and invitations only if they lead to protected access.
const ruleStaffDoOrdinaryWork versionRule = 8

// ruleStaffReplaceFactors: the setup codes and one-time codes of staff with an end date work for protected people who stay longer.
const ruleStaffReplaceFactors versionRule = 9

// momentIn is momentOf for any state, such as the one before the command.
func momentIn(r *store.Reader, m Meta) access.Moment {
	return access.Moment{
		State:            r,
		Now:              m.At,
		Version:          m.Version,
		EarlierStaffRule: !m.Has(ruleStaffDoOrdinaryWork),
		EarlierCodeRule:  !m.Has(ruleStaffReplaceFactors),
	}
}

// admitLogin returns the user and the strength of their login, if every proof is still valid and the user is admitted. clientID is "" for a
// login without an application.
func admitLogin(tx *store.Tx, m Meta, id iam.ID, clientID string, proofs []Proof, before assurance) (iam.User, assurance, error) {
	u, ok := tx.User(id)
	if !ok || slices.ContainsFunc(proofs, func(p Proof) bool { return p.Method != ByDevice && !p.holds(tx, m, u) }) {
		return u, assurance{}, badGrant()
	}
	how := strength(tx, id, proofs, before)
	how.known = how.acr == iam.ACRPassword && slices.ContainsFunc(proofs, func(p Proof) bool { return p.isKnown(tx, m, u) })
	how.openedBy = credentialsOf(tx, m, u, proofs, before)
	decision := admit(tx, m, access.Entry{
		Occasion: access.NewLogin, User: u, Client: access.ClientNamed(&tx.Reader, clientID),
		Strength: access.Strength{ACR: how.acr, KnownDevice: how.known},
	})
	return u, how, decision.Refusal(u)
}

// HasSecondFactor tells whether the user has set up a second factor. Recovery codes alone are none.
func HasSecondFactor(r *store.Reader, user iam.ID) bool { return access.HasSecondFactor(r, user) }

// Suffices tells whether a login that was as strong as acr says is still enough for the user. known says that it was in a known device.
func Suffices(r *store.Reader, u iam.User, acr string, known bool) bool {
	return access.Suffices(r, u, access.Strength{ACR: acr, KnownDevice: known})
}

// NeedsSecondFactor tells whether the settings or a role require a second factor of the user.
func NeedsSecondFactor(r *store.Reader, u iam.User) bool { return access.NeedsSecondFactor(r, u) }

// MayKnowDevices tells whether the user may skip the second factor in known devices.
func MayKnowDevices(r *store.Reader, u iam.User) bool { return access.MayKnowDevices(r, u) }

// checkUsable refuses an account that is disabled, expired or blocked, and says which; see access.Usable.
func checkUsable(tx *store.Tx, m Meta, u iam.User) error {
	return access.Usable(momentOf(tx, m), u).Refusal(u)
}

// usableUser returns a user whom checkUsable accepts. It refuses a disabled user as if there were none.
func usableUser(tx *store.Tx, m Meta, id iam.ID) (iam.User, error) {
	u, _ := tx.User(id)
	decision := access.Usable(momentOf(tx, m), u)
	if decision == access.UnknownUser || decision == access.UserDisabled {
		return u, noUser()
	}
	return u, decision.Refusal(u)
}
