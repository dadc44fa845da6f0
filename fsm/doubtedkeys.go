package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A group that a provider no longer shows may only be hidden or renamed. Its members lose it at once, but their API keys and device
// passwords for its applications stay stored. These open nothing meanwhile, because each use checks the application's access rules.

// doubtKeys follows a change of a user's roles and groups. It marks the keys that an inferred loss stops, and unmarks those that work again.
func doubtKeys(tx *store.Tx, m Meta, old, u iam.User) {
	gains := lacks(old.Roles, u.Roles) || lacks(old.Groups, u.Groups)
	if !m.Has(ruleKeysOutlastDoubt) || (!m.inferred && !gains) {
		return
	}
	for _, k := range tx.APIKeysOf(u.ID) {
		stops := m.inferred && access.HasApplicationOfKey(&tx.Reader, old, k) && !access.HasApplicationOfKey(&tx.Reader, u, k)
		if stops && k.SSH == nil && !access.KeyOfUserEnded(trustedMoment(tx, m), k, old) {
			k.InDoubtSince = m.At
			tx.PutAPIKey(k)
		} else {
			endDoubtOfKey(tx, m, u, k)
		}
	}
}

// endDoubtOfKey makes a key last again if its owner has regained its application in time.
func endDoubtOfKey(tx *store.Tx, m Meta, owner iam.User, k iam.APIKey) {
	if k.InDoubtSince == 0 || !access.HasApplicationOfKey(&tx.Reader, owner, k) || access.KeyOfUserEnded(trustedMoment(tx, m), k, owner) {
		return
	}
	k.InDoubtSince = 0
	k.DoubtEnded = m.Index
	tx.PutAPIKey(k)
}

// endDoubtOfUsedKey notices access that has returned by a change of a group or a client, which writes no user.
func endDoubtOfUsedKey(tx *store.Tx, m Meta, k iam.APIKey) {
	if k.InDoubtSince != 0 {
		owner, _ := tx.User(k.Owner)
		endDoubtOfKey(tx, m, owner, k)
	}
}

// noteLostMemberships records for sites whether a command has taken roles or groups from a user by a decision.
func noteLostMemberships(m Meta, cmd Command, before *store.Reader, u iam.User, losses *iam.MembershipLosses) {
	old, _ := before.User(u.ID)
	loses := lacks(u.Roles, old.Roles) || lacks(u.Groups, old.Groups)
	if !loses || !m.Has(ruleKeysOutlastDoubt) {
		return
	}
	if update, isUpdate := cmd.(*UpdateUser); isUpdate && update.Inferred {
		losses.Inferred = m.Index
	} else {
		losses.Decided = m.Index
	}
}
