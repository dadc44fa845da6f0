package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A session remembers the credentials that opened it, and ends with each of them. Every command that removes one calls one of the functions below.

// credentialsOf returns the credentials that a login relies on: those of the proofs, and those that were proven before.
func credentialsOf(tx *store.Tx, u iam.User, proofs []Proof, before assurance) []iam.Credential {
	if before.acr != "" && len(before.openedBy) == 0 { // a partial list would hide what an older session began with
		return nil
	}

	all := slices.DeleteFunc(slices.Clone(before.openedBy), func(c iam.Credential) bool {
		_, exists := tx.Factor(u.ID, c.ID)
		return c.Kind == iam.CredentialFactor && !exists // or the list could grow without end
	})

	add := func(kind iam.CredentialKind, id iam.ID) {
		if c := (iam.Credential{Kind: kind, ID: id}); !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	for _, p := range proofs {
		switch p.Method {
		case ByPassword:
			add(iam.CredentialPassword, iam.ID{})
		case ByProvider:
			add(iam.CredentialProvider, p.Provider)
			if provider, _ := tx.Provider(p.Provider); p.Multiple && provider.TrustMFA {
				add(iam.CredentialProviderMFA, p.Provider)
			}
		case ByDevice:
			add(iam.CredentialDevice, p.Factor)
		case ByOneTimeCode: // the code is used up, so the login cannot depend on it
		default:
			add(iam.CredentialFactor, p.Factor)
		}
	}
	return all
}

// endMatchingLogins ends a user's matching sessions, browser sessions and API keys, and returns the number of sessions. keep is the caller's
// session or browser session. It is spared, along with its browser and the applications in that browser. Other device and offline sessions
// are not spared, because they may be anywhere.
func endMatchingLogins(tx *store.Tx, m Meta, user, keep iam.ID, matches func(access.Login) bool) (ended int) {
	if m.later {
		return endSessionsOf(tx, m, user)
	}

	ended = endMatchingSessions(tx, m, user, keep, matches)
	removeAPIKeys(tx, user, func(k iam.APIKey) bool { return matches(access.LoginOfAPIKey(k)) })
	return ended
}

// endMatchingSessions is endMatchingLogins without the API keys.
func endMatchingSessions(tx *store.Tx, m Meta, user, keep iam.ID, matches func(access.Login) bool) (ended int) {
	browser := keep
	if s, ok := tx.Session(keep); ok && !s.Offline {
		browser = s.Browser
	}

	for _, s := range tx.SessionsOf(user, MaxSessions+1) {
		kept := s.ID == keep || (!browser.IsZero() && s.Browser == browser && !s.Offline)
		if !kept && matches(access.LoginOfSession(s)) {
			endSession(tx, m, s)
			ended++
		}
	}

	for _, b := range tx.BrowsersOf(user, MaxBrowsers+1) {
		if b.ID != browser && matches(access.LoginOfBrowser(b)) {
			endBrowser(tx, m, b)
		}
	}
	return ended
}

// withdrawCredential ends the logins that have used a removed credential, and voids the user's pending sign-ins, links
// and codes.
func withdrawCredential(tx *store.Tx, m Meta, user, keep iam.ID, used func(access.Login) bool) {
	if m.Version.Predates(iam.RemovalsEndSignIns) {
		return
	}

	endMatchingLogins(tx, m, user, keep, used)
	voidPending(tx, m, user)
	voidMailed(tx, m, user)
	endCredentials(tx, m, user, access.CredentialRemoved)
}

// withdrawFactor removes a factor, and ends the logins that rely on it or on a factor that is removed along with it.
func withdrawFactor(tx *store.Tx, m Meta, f iam.Factor, keep iam.ID) {
	gone := []iam.Factor{f}
	if isLastFactor(tx, f) {
		gone = tx.FactorsOf(f.User)
	}
	removeFactor(tx, f)
	withdrawFactorLogins(tx, m, keep, gone...)
}

// withdrawFactorLogins ends the logins that used one of the given factors, which all belong to one user. It also
// forgets the user's known devices and ends their logins, because a device does not record its factor.
func withdrawFactorLogins(tx *store.Tx, m Meta, keep iam.ID, gone ...iam.Factor) {
	if m.Version.Predates(iam.RemovalsEndSignIns) {
		return
	}

	forgetDevices(tx, gone[0].User)
	withdrawCredential(tx, m, gone[0].User, keep, func(l access.Login) bool {
		return l.KnownDevice || slices.ContainsFunc(gone, l.UsedFactor)
	})
}

// withdrawLink removes a user's link to a provider, and ends the logins that came from that provider.
func withdrawLink(tx *store.Tx, m Meta, user, provider iam.ID) {
	deleteLink(tx, m, user, provider)
	withdrawCredential(tx, m, user, iam.ID{}, func(l access.Login) bool { return l.UsedProvider(iam.CredentialProvider, provider) })
}

// withdrawMailbox voids what was sent to an address that is no longer the user's, and ends the logins that used a code from there.
func withdrawMailbox(tx *store.Tx, m Meta, user, keep iam.ID) {
	dropTickets(tx, user)
	endCredentials(tx, m, user, access.AddressChanged)
	for _, f := range tx.FactorsOf(user) {
		if f.Kind == iam.FactorEmail {
			withdrawFactorLogins(tx, m, keep, f)
		}
	}
}

// voidPending voids what is pending for a user, a provider or a consent; see access.Voided.
func voidPending(tx *store.Tx, m Meta, subject iam.ID) {
	revokeIssued(tx, m, iam.RevokedPending, subject.String())
}

// voidMailed voids the links and codes that were sent to a user and could open the account.
func voidMailed(tx *store.Tx, m Meta, user iam.ID) {
	if !m.Version.Predates(iam.RemovalsVoidPending) {
		tx.DeleteTicket(iam.ResetPassword, user)
		tx.DeleteTicket(iam.ChangeEmail, user)
		spendCode(tx, iam.EmailCode, user)
		spendCode(tx, iam.SMSCode, user)
	}
}

// checkCaller refuses a change of credentials by a session that has ended, or become too weak, since its node checked it.
func checkCaller(tx *store.Tx, user, caller iam.ID) error {
	if !caller.IsZero() && !access.ProvedEnough(&tx.Reader, user, caller) {
		return access.WeakLogin()
	}
	return nil
}

// noteRevocation records that an import has removed a credential. Every node must then know of the change before the
// import gets its response.
func (b *importing) noteRevocation() { b.out.Revoked = true }

// endCredentials removes those credentials of a user or a client that end at the event. The audit entries are written
// in the order of access.Credentials. Removing a connected account also removes its roles and groups, so a caller that
// then writes the user must call reloadMemberships first.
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
		removeAPIKeys(tx, owner, func(k iam.APIKey) bool {
			return k.Type() == of && !access.KeyOutlasts(&tx.Reader, k, event) && !isSparedImportedKey(tx, m, k)
		})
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
	u, _ := tx.User(user)
	switch event {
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

// recoverAccount ends the credentials that somebody else may have added after choosing a password for the user. The
// caller then replaces that password. A mailbox alone must not remove a second factor, so passkeys are left to
// removeFactorsSince and passOnHelpDeskMaker.
func recoverAccount(tx *store.Tx, m Meta, u *iam.User) {
	if m.Version.Predates(iam.RecoveryEndsCredentials) {
		return
	}
	endCredentials(tx, m, u.ID, access.Recovered)
	reloadMemberships(tx, u)
}

// passOnHelpDeskMaker is called when a credential ends. If the help desk could sign in with it, the passkeys, connected accounts
// and SSH keys that were added since are recorded as that maker's. The account need not be protected yet:
// doctor must warn if it is protected later.
func passOnHelpDeskMaker(tx *store.Tx, m Meta, ended iam.MadeCredential) {
	if !access.LetsHelpDeskIn(momentOf(tx, m), ended) {
		return
	}

	recorded := tx.MadeFor(ended.Owner)
	record := func(t iam.CredentialType, id iam.ID, added iam.Time) {
		if added >= ended.At && !slices.ContainsFunc(recorded, func(made iam.MadeCredential) bool { return made.ID == id }) {
			tx.PutMade(iam.MadeCredential{
				Owner:  ended.Owner,
				Type:   t,
				ID:     id,
				Maker:  ended.Maker,
				At:     ended.At,
				MadeAs: ended.MadeAs,
			})
		}
	}

	fed, _ := tx.FedRow(iam.FedKindUser, ended.Owner)
	for _, f := range tx.FactorsOf(ended.Owner) {
		if f.Kind == iam.FactorPasskey && f.Index != m.Index && !slices.Contains(fed.Passkeys, f.ID) {
			record(iam.TypePasskey, f.ID, f.CreatedAt)
		}
	}

	for _, l := range tx.LinksOf(ended.Owner) {
		if p, _ := tx.Provider(l.Provider); p.Kind != iam.ProviderLDAP {
			record(iam.TypeConnectedAccount, l.Provider, l.LinkedAt)
		}
	}

	for _, k := range tx.SSHKeysOf(ended.Owner) {
		if !k.Fed {
			record(iam.TypeSSHKey, k.ID, k.CreatedAt)
		}
	}
}

// removeHelpDeskAdditions removes the second factors that the help desk may have added to a protected account. It is
// called when an administrator gives the user a new password or link.
func removeHelpDeskAdditions(tx *store.Tx, m Meta, u *iam.User) (removedLastFactor bool) {
	opened := access.OpenedByHelpDeskAt(momentOf(tx, m), *u)
	if byFormer := access.OpenedByFormerStaffAt(momentOf(tx, m), *u); byFormer != 0 &&
		m.Version.Predates(iam.StaffDoOrdinaryWork) {
		opened = min(cmp.Or(opened, byFormer), byFormer)
		recoverAccount(tx, m, u)
	}
	return opened != 0 && removeFactorsSince(tx, m, u.ID, opened)
}

// removeFactorsSince removes the second factors that were added while somebody else could sign in as the user. The caller ends the
// user's sessions.
func removeFactorsSince(tx *store.Tx, m Meta, user iam.ID, since iam.Time) (removedLast bool) {
	if m.Version.Predates(iam.RecoveryEndsCredentials) || !HasSecondFactor(&tx.Reader, user) {
		return false
	}

	fed, _ := tx.FedRow(iam.FedKindUser, user)
	for _, f := range tx.FactorsOf(user) {
		if f.CreatedAt >= since && !slices.Contains(fed.Passkeys, f.ID) {
			removeFactor(tx, f)
			granted(tx, m, "factor.removed", user.String(), []string{"account_recovered"})
		}
	}
	return !HasSecondFactor(&tx.Reader, user)
}
