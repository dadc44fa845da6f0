package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has the only two functions that write a client. iam.ClientFields says what a change of each field means.

// clientCause says who changes a client. The zero value has all consequences.
type clientCause struct {
	keepsDate bool // leaves UpdatedAt alone
	ownAudit  bool // the caller writes the audit entries
	// partial is for a change that does not decide whether the client is enabled for good. It spares the client's
	// keys and sessions, so that the keys work again if the client is only suspended.
	partial  bool
	revokes  bool // ends the tokens, whatever the difference is
	lockDown bool // ends the tokens, the sessions and all keys, whatever the difference is
}

// changeClient writes n in place of old, with all that follows from the difference. It never refuses. old is zero if
// the client ID is new to the client. It tells whether the tokens were revoked, and how many sessions have ended.
func changeClient(tx *store.Tx, m Meta, old iam.Client, n *iam.Client, c clientCause) (revoked bool, ended int) {
	n.Version = m.Index
	if !c.keepsDate {
		n.UpdatedAt = m.At
	}

	signsOut := false
	if old.ID.IsZero() { // the tokens and sessions of a deleted client with this client ID must stay revoked
		n.Generation, n.SessionsFrom = m.Index, m.Index
	} else {
		revoked, signsOut = endClientAccess(tx, m, old, n, c)
	}

	endRobotKeysAt(tx, m, old, *n, c)
	tx.PutClient(*n)
	if !old.ID.IsZero() && !old.Active && n.Active {
		returnKeysOf(tx, m, n.ID)
	}
	if signsOut {
		ended = endSessionsOfClient(tx, m, n.ClientID)
	}
	if !c.ownAudit {
		grantedToClient(tx, m, old, *n)
	}
	return revoked, ended
}

// touchClient writes counters, such as requests and the generation of tokens. Like touchUser, it keeps the version.
func touchClient(tx *store.Tx, c iam.Client) { tx.PutClient(c) }

// endClientAccess ends the secrets, tokens and keys that a change takes away. Its caller removes the sessions.
func endClientAccess(tx *store.Tx, m Meta, old iam.Client, n *iam.Client, c clientCause) (revoked, signsOut bool) {
	if c.partial && m.Version.Predates(iam.OneWayToChange) {
		return revokeAfterPartialChange(tx, m, old, n, c), false
	}
	if !c.lockDown { // a lock-down has voided them all
		voidKeysOfEarlierLockDown(tx, m, old, n)
		removeRevivedSecrets(tx, m, old, n)
	}

	loses := iam.ClientFields.Loses(&old, n, iam.CutsAccess) || access.ShutsOutOutsiders(&tx.Reader, &old, n)
	if revoked = loses || c.revokes || c.lockDown; revoked {
		n.Generation = m.Index
		revokeIssued(tx, m, iam.RevokedClient, n.ClientID)
	}
	if c.partial {
		return revoked, false
	}

	isSwitched := old.Active != n.Active && !m.Version.Predates(iam.RemovalsEndSignIns)
	if signsOut = c.lockDown || isSwitched || endsLogins(old, *n); signsOut {
		n.SessionsFrom = m.Index
	}

	sparesKeys := signsOut && !c.lockDown && keepsKeysInEntry(m, old, *n)
	if sparesKeys {
		sparePeoplesKeys(tx, m, old)
	}
	if c.lockDown || !n.Active || losesGrant(old, *n, iam.GrantClientCredentials) {
		endCredentials(tx, m, n.ID, access.ClientRevoked)
	}
	if (!signsOut || sparesKeys) && access.AdmitsFewer(&tx.Reader, &old, n) {
		beginReview(tx, m, *n)
		beginPeopleReview(tx, m, *n)
	}

	keepChangedAccess(tx, m, accessOfClient(old), accessOfClient(*n))
	return revoked, signsOut
}

// endsLogins tells whether people's sessions may have been opened in a way that is not allowed any more.
func endsLogins(old, n iam.Client) bool { return iam.ClientFields.Loses(&old, &n, iam.SignsOut) }

func losesGrant(old, n iam.Client, grant string) bool {
	return old.AllowsGrant(grant) && !n.AllowsGrant(grant)
}

// KeepsPeoplesKeys tells whether people's keys for a client outlast a change that ends its sessions. A key was never
// sent to a redirect URI, and no grant has issued it.
func KeepsPeoplesKeys(old, n iam.Client) bool {
	needsConsent := n.ThirdParty && !old.ThirdParty
	return old.Active == n.Active && !needsConsent
}

func keepsKeysInEntry(m Meta, old, n iam.Client) bool {
	return KeepsPeoplesKeys(old, n) && !m.Version.Predates(iam.KeysOutlastSignInChanges)
}

// sparePeoplesKeys lets people's keys for a client outlast the sessions that this command is about to end.
func sparePeoplesKeys(tx *store.Tx, m Meta, c iam.Client) {
	marks := tx.RuleMarks(c.ID)
	marks.APIKeys = access.KeysValidFrom(&tx.Reader, &c)
	marks.Returned = m.Index
	tx.PutRuleMarks(marks)
}
