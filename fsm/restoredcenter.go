package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A restored center signs everybody out at its sites, because it may have lost revocations that never reached them. That is only a
// doubt, so a site suspends its API keys and device passwords, as the center does with its own. ResumeAPIKeys settles them.

// suspendKeysAfterRestore is part of each step of a feed; see access.APIKeySuspended.
func suspendKeysAfterRestore(tx *store.Tx, m Meta, in iam.FeedIntake) {
	if in.SharedHistory == 0 {
		return
	}
	marks := tx.RuleMarks(iam.ID{})
	marks.CenterRestored = m.Index
	tx.PutRuleMarks(marks)
}

// sinceLastFeedOf returns a feeding that compares this feed with the last one that had a dormant row, instead of the previous one.
func (f feeding) sinceLastFeedOf(id iam.ID) feeding {
	d, _ := f.tx.DormantAccount(id)
	if d.LastFeed == nil {
		return f
	}
	center, _ := f.tx.Center()
	f.knownUntil = center.Begun.KnownUntil(d.LastFeed.AsHead())
	if suspended := f.tx.RuleMarks(iam.ID{}).CenterRestored >= d.Index; suspended {
		f.sharedHistory = center.Begun.SharedHistory(d.LastFeed.AsHead())
	}
	return f
}

// noActSince compares two log indexes of the center's last act of one kind. It is true if a restore has kept or rewound the index.
func (f feeding) noActSince(was, is uint64) bool { return is <= was && is < f.sharedHistory }

// withoutUndoneActs returns a person's previous row without the acts that a restore has undone, so that the change isn't taken for a new act.
func (f feeding) withoutUndoneActs(was, is iam.FedRow) iam.FedRow {
	if f.noActSince(was.Factors, is.Factors) {
		was.Factors = is.Factors
	}
	if f.noActSince(was.Losses.Decided, is.Losses.Decided) {
		was.Losses.Decided = is.Losses.Decided
	}
	return was
}

// signingOut returns the Meta for signing out a user or client. It spares their keys if nothing but a restore explains the sign-out.
func (f feeding) signingOut(was, is iam.FedRow) Meta {
	m := f.sparing()
	hasNewPassword := is.PasswordChangedAt > was.PasswordChangedAt
	m.suspendsKeys = f.noActSince(was.Sessions.Index, is.Sessions.Index) && !hasNewPassword
	return m
}

// revokeFedClient ends a client's tokens and sessions, as the center has done since the last feed.
func (f feeding) revokeFedClient(c iam.Client, was, is iam.FedRow) {
	m := f.signingOut(was, is)
	if m.suspendsKeys {
		marks := f.tx.RuleMarks(c.ID)
		marks.APIKeys = access.KeysValidFrom(&f.tx.Reader, &c)
		marks.Returned = m.Index
		f.tx.PutRuleMarks(marks)
	}
	_, _ = (&RevokeIssued{Client: c.ClientID}).apply(f.tx, m) // which refuses nothing
	f.audit("client.revoked", c.ClientID)
}
