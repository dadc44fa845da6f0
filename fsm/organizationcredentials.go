package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An organization can sign in to its own accounts. This file keeps that from giving it more than those accounts.

// leavesOrganization tells whether a change moves an account out of its organization.
func leavesOrganization(old, u iam.User) bool { return !old.Organization.IsZero() && isMoved(old, u) }

// shutOutFormerOrganization ends every way into a moved account that its former organization may have chosen or may
// know. It is called after the account is written. Only the link to the account's present owner stays.
func shutOutFormerOrganization(tx *store.Tx, m Meta, old iam.User) {
	noteFactorReset(tx, m, old.ID)
	endCredentials(tx, m, old.ID, access.FactorsReset)
	withdrawMailbox(tx, m, old.ID, iam.ID{})
	endFirstFactorsAtSites(tx, m, old.ID) // after an import, followAtSites doesn't see these changes

	u, _ := tx.User(old.ID)
	u.PasswordHash, u.PasswordChangedAt, u.MustChangePassword = iam.UnusableHash, m.At, false
	putChangedUser(tx, m, u)

	doubtAddressAfterMove(tx, m, old, u)
}

// shutOutAfterImportedMove keeps the credentials if they can only have come from the import's source, which can't
// replace them. Whoever has the mailbox could have set others.
func shutOutAfterImportedMove(tx *store.Tx, m Meta, old iam.User) {
	if hasCredentialFromOthers(tx, old.ID) || access.MayConfirmAddress(&tx.Reader, old.Organization, old.Email) {
		shutOutFormerOrganization(tx, m, old)
		return
	}

	u, _ := tx.User(old.ID)
	doubtAddressAfterMove(tx, m, old, u)
}

// doubtAddressAfterMove keeps a mailbox at the former organization from opening the account.
func doubtAddressAfterMove(tx *store.Tx, m Meta, old, u iam.User) {
	isVouchedAnew := !access.SameMailbox(old.Email, u.Email) || (u.Verified && !old.Verified)
	if !isVouchedAnew && !access.MayConfirmAddress(&tx.Reader, u.Organization, u.Email) {
		doubtAddress(tx, m, u)
	}
}

func hasCredentialFromOthers(tx *store.Tx, user iam.ID) bool {
	return slices.ContainsFunc(tx.MadeFor(user), func(made iam.MadeCredential) bool { return !made.Maker.IsZero() })
}

// withdrawInheritedProofs is called after every command. If an organization has got a way into one of its accounts,
// an address that it could not have confirmed itself no longer stands for that account.
func withdrawInheritedProofs(tx *store.Tx, m Meta, cmd Command, before *store.Reader, changes []store.Change) {
	if tx.OrganizationCount() == 0 {
		return
	}

	for _, id := range openedByOrganization(m, cmd, before, changes) {
		u, _ := tx.User(id)
		if u.Fed || !access.AddressIdentifies(u) || !access.HasForeignAddress(&tx.Reader, u) {
			continue
		}

		u.Verified, u.Holder = false, iam.HolderEntered
		putChangedUser(tx, m, u)
	}
}

// openedByOrganization returns the accounts to which a command has given a credential that their organization may hold.
func openedByOrganization(m Meta, cmd Command, before *store.Reader, changes []store.Change) (users []iam.ID) {
	if redeem, isLink := cmd.(*RedeemSetupLink); isLink {
		link, _ := before.EmailTokenByDigest(redeem.Digest)
		maker, _ := before.User(link.Maker)
		u, _ := before.User(link.User)

		isColleagues := maker.Organization == u.Organization && access.AdministersOrganization(before, maker)
		if isColleagues && link.Email == "" && len(changes) > 0 {
			return []iam.ID{u.ID}
		}
	}
	if m.Agent.IsZero() {
		return nil
	}

	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.User:
			if old, _ := before.User(row.ID); old.PasswordHash != row.PasswordHash && !iam.Unusable(row.PasswordHash) {
				users = append(users, row.ID)
			}
		case iam.Link:
			if _, existed := before.Link(row.User, row.Provider); !existed {
				users = append(users, row.User)
			}
		}
	}
	return users
}
