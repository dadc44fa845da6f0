package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the order in which some writers of users work in entries from before iam.OneWayToChange.

// checkNamesFirst makes a taken name the first reason for which an update is refused.
func checkNamesFirst(tx *store.Tx, m Meta, u iam.User) error {
	if !m.Version.Predates(iam.OneWayToChange) {
		return nil
	}
	return checkNames(tx, u)
}

// followRegroupingAfterWrite audits the account's end last, and signs nobody out.
func followRegroupingAfterWrite(tx *store.Tx, m Meta, old, u iam.User) {
	if m.Version.Predates(iam.OneWayToChange) {
		withdrawApplications(tx, m, old, u)
		grantedGroups(tx, m, old, u)
		grantedEnds(tx, m, old, u)
		grantedExpiry(tx, m, old, u)
	}
}

// followImportBeforeWrite withdraws applications before the mailbox.
func followImportBeforeWrite(tx *store.Tx, m Meta, old, u iam.User, c cause) {
	if !m.Version.Predates(iam.OneWayToChange) {
		return
	}

	sameMailbox := u
	sameMailbox.Email = old.Email
	endLostLogins(tx, m, old, sameMailbox, c.signsOutAs)

	withdrawApplications(tx, m, old, u)
	if changesMailbox(old, u) {
		withdrawMailbox(tx, m, u.ID, iam.ID{})
	}
}

// followRoleDeletionBeforeWrite withdraws no application. It tests no version, because changeUser would do the same.
func followRoleDeletionBeforeWrite(tx *store.Tx, m Meta, old, u iam.User) {
	endLostLogins(tx, m, old, u, nil)
	keepPastAccess(tx, m, accessOfUser(old))
}

// followFeedAfterKeys comes after the fed passkeys and SSH keys. It calls between before the audit entries.
func followFeedAfterKeys(tx *store.Tx, m Meta, old, u iam.User, between func()) {
	if !m.Version.Predates(iam.OneWayToChange) {
		between()
		return
	}

	withdrawApplications(tx, m, old, u)
	between()
	grantedToUser(tx, m, old, u, "")
}

// holderOfMailbox knows only one spelling of an international domain until the rule is in force.
func holderOfMailbox(tx *store.Tx, m Meta, address string) (iam.User, bool) {
	if m.Version.Predates(iam.OneWayToChange) {
		return tx.UserByEmail(address)
	}
	return access.UserByMailbox(&tx.Reader, address)
}
