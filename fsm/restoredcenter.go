package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A restored center signs everybody out at its sites, because it may have lost revocations that never reached them. That is only a
// doubt, so a site suspends its API keys and device passwords, as the center does with its own. ResumeAPIKeys settles them.

// signingOut returns the Meta for signing out a user or client. It suspends their keys if nothing but a restore explains the sign-out.
func (f feeding) signingOut(was, is iam.FedRow) Meta {
	m := f.sparing()
	signedOutSince := is.Sessions.Index > was.Sessions.Index || is.Sessions.Index >= f.sharedHistory
	hasNewPassword := is.PasswordChangedAt > was.PasswordChangedAt
	m.suspendsKeys = f.sharedHistory != 0 && !signedOutSince && !hasNewPassword
	return m
}

// revokeFedClient ends a client's tokens and sessions, as the center has done since the last feed.
func (f feeding) revokeFedClient(c iam.Client, was, is iam.FedRow) {
	m := f.signingOut(was, is)
	if m.suspendsKeys { // the keys of the center's people are suspended with their owners
		marks := f.tx.RuleMarks(c.ID)
		marks.APIKeys = access.KeysValidFrom(&f.tx.Reader, &c)
		marks.Returned = m.Index
		f.tx.PutRuleMarks(marks)
	}
	_, _ = (&RevokeIssued{Client: c.ClientID}).apply(f.tx, m) // which refuses nothing
	f.audit("client.revoked", c.ClientID)
}

func suspendKeysAtSite(tx *store.Tx, owner iam.ID, of iam.CredentialType) {
	for _, k := range tx.APIKeysOf(owner) {
		if k.Type() == of && !k.CenterRestored {
			k.CenterRestored = true
			tx.PutAPIKey(k)
		}
	}
}
