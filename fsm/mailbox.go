package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// claimMailbox applies the decision of access.ClaimMailbox to a user's links, factors and address. The caller replaces the password, ends
// the sessions and writes the user.
func claimMailbox(tx *store.Tx, m Meta, u *iam.User, claim access.MailboxClaim) {
	if u.Fed { // only the center verifies an address
		return
	}
	switch claim {
	case access.ProvesNothing:
		u.Verified = false
		return
	case access.TakesAccount:
		noteFactorReset(tx, m, u.ID)
		endCredentials(tx, m, u.ID, access.AccountClaimed)
	case access.TakesFirstFactors:
		endCredentials(tx, m, u.ID, access.FirstFactorsClaimed)
	case access.KeepsCredentials:
	}
	reloadMemberships(tx, u)
	u.Verified, u.MustConfirm, u.ConfirmedApart = true, false, 0
	tx.DeleteTicket(iam.VerifyEmail, u.ID)
}

// confirmWithoutHolder confirms an address for somebody who has not shown that they hold the account. It tells whether the account has
// lost its password by that.
func confirmWithoutHolder(tx *store.Tx, m Meta, u *iam.User) (removed bool, err error) {
	claim := access.ClaimMailbox(momentOf(tx, m), *u)
	if claim == access.ProvesNothing {
		return false, iam.Invalid("current_password", "is required to confirm this account's email address. Send the password, or sign in to the account first")
	}
	claimMailbox(tx, m, u, claim)
	if claim == access.KeepsCredentials {
		return false, nil
	}
	u.PasswordHash, u.PasswordChangedAt = iam.UnusableHash, m.At
	endSessionsOf(tx, m, u.ID)
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	return true, nil
}

// isSignedIn tells whether a browser session is the user's.
func isSignedIn(tx *store.Tx, m Meta, user, browser iam.ID) bool {
	b, _ := tx.Browser(browser)
	return b.UserID == user && b.ExpiresAt > m.At
}

// The rest of this file is the rule of command version 3.

// proveMailbox marks the address as verified. A stranger may have registered with it, so linked identities and factors are removed: a
// passkey would survive the new password. Factors stay if administrators rely on them, because the mailbox must not replace a factor.
func proveMailbox(tx *store.Tx, m Meta, u *iam.User) {
	removeLinks(tx, m, u)
	if !factorsAreReliedOn(tx, *u) {
		removeFactors(tx, u.ID)
	}
	u.Verified, u.MustConfirm, u.ConfirmedApart = true, false, 0
	tx.DeleteTicket(iam.VerifyEmail, u.ID)
}

// factorsAreReliedOn tells whether administrators gave the user a role that asks for a second factor. Everybody who registers has the
// default role, so that one says nothing about who has the account.
func factorsAreReliedOn(tx *store.Tx, u iam.User) bool {
	settings, _ := tx.Settings()
	return access.HasRole(&tx.Reader, u, func(role iam.Role) bool {
		return role.SecondFactor && role.Name != settings.DefaultRole
	})
}

// confirmApart is the first proof of the mailbox by somebody who is not signed in to the account: a stranger may have registered it.
// It tells whether the stranger's other ways in were removed. Sessions that a password has opened stay, because the password would
// open others; its owner ends them by choosing a new one, see iam.ClaimTime.
func confirmApart(tx *store.Tx, m Meta, u *iam.User) (removed bool) {
	removed = len(tx.LinksOf(u.ID)) > 0 || len(tx.FactorsOf(u.ID)) > 0 && !factorsAreReliedOn(tx, *u)
	if removed {
		endSessionsOf(tx, m, u.ID)
		revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	}
	proveMailbox(tx, m, u)
	u.ConfirmedApart = m.At
	return removed
}
