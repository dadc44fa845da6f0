package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// endCredentials removes those credentials of a user or a client that end at the event. The order of access.Credentials is that of the
// audit entries. Roles and groups go with a connected account, so a caller that then writes the user must call reloadMemberships first.
func endCredentials(tx *store.Tx, m Meta, owner iam.ID, event access.CredentialEvent) {
	for _, kind := range access.Credentials() {
		if kind.EndsAt(event) {
			removeCredentials(tx, m, owner, kind.Type, event)
		}
	}
}

// removeCredentials removes an owner's credentials of one kind, including expired ones.
func removeCredentials(tx *store.Tx, m Meta, owner iam.ID, of iam.CredentialType, event access.CredentialEvent) {
	switch of {
	case iam.TypePassword, iam.TypeSitePassword, iam.TypeClientSecret: // fields of the owner's row, which the command writes itself
	case iam.TypeGroupInvitation: // see endOutdatedInvitations
	case iam.TypePasskey:
		removeFactorsOfKind(tx, owner, iam.FactorPasskey)
	case iam.TypeAuthenticatorApp:
		removeFactorsOfKind(tx, owner, iam.FactorTOTP)
	case iam.TypeRecoveryCodes:
		removeFactorsOfKind(tx, owner, iam.FactorRecovery)
	case iam.TypeEmailCodes:
		removeFactorsOfKind(tx, owner, iam.FactorEmail)
	case iam.TypeSMSCodes:
		removeFactorsOfKind(tx, owner, iam.FactorSMS)
	case iam.TypeConnectedAccount:
		removeLinksAt(tx, m, owner, event)
	case iam.TypeSetupLink, iam.TypeSetupCode, iam.TypeOneTimeCode:
		tx.DeleteTicket(ticketKinds[of].purpose, owner)
	case iam.TypeAPIKey, iam.TypeDevicePassword, iam.TypeSSHCertificate:
		if kind, _ := access.KindOfCredential(of); m.suspendsKeys && kind.Restore == access.RestoreSuspends {
			return
		}
		removeAPIKeys(tx, owner, func(k iam.APIKey) bool { return k.Type() == of })
	case iam.TypeSSHKey:
		removeMatchingSSHKeys(tx, m, owner, func(iam.SSHKey) bool { return true })
	}
}

func removeFactorsOfKind(tx *store.Tx, user iam.ID, kind iam.FactorKind) {
	for _, f := range tx.FactorsOf(user) {
		if f.Kind == kind {
			tx.DeleteFactor(user, f.ID)
		}
	}
}

func removeLinksAt(tx *store.Tx, m Meta, user iam.ID, event access.CredentialEvent) {
	switch u, _ := tx.User(user); event {
	case access.FactorsReset, access.Recovered: // the owner must still be able to sign in
		removeAddedLinks(tx, m, u)
	case access.UserDeleted: // the memberships go with the account, and need no audit entries
		for _, l := range tx.LinksOf(user) {
			tx.DeleteLink(user, l.Provider)
		}
	default:
		removeLinks(tx, m, &u)
	}
}
