package fsm

import (
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxAuditedOrigins bounds each list of one AdoptAuditedOrigins.
const MaxAuditedOrigins = 100

// AdoptAuditedOrigins applies today's rules to events from before command version 7 that only the audit log has recorded. Invariant: it
// takes nothing from a user who can sign in, or from a client that has changed since. It has no value.
type AdoptAuditedOrigins struct {
	// LostProvider are users who signed in through an identity provider that was deleted later.
	LostProvider []AuditedRow `cbor:"1,keyasint,omitempty"`
	// RevivedSecret are clients whose old secret worked again after their keys, certificate or workload identity were removed.
	RevivedSecret []AuditedRow `cbor:"2,keyasint,omitempty"`
	// Done says that the audit log need not be read again.
	Done bool `cbor:"3,keyasint,omitempty"`
	// Guarded are the users, groups and roles that have lost access which requires a second factor.
	Guarded []GuardedSubject `cbor:"4,keyasint,omitempty"`
}

// GuardedSubject is a value for iam.FactorMarks.Guarded.
type GuardedSubject struct {
	Subject iam.ID `cbor:"1,keyasint"`
	Until   uint64 `cbor:"2,keyasint"`
}

// AuditedRow is a user or a client, with the time of the audit entry about it.
type AuditedRow struct {
	ID iam.ID   `cbor:"1,keyasint"`
	At iam.Time `cbor:"2,keyasint"`
}

// Kind implements Command.
func (*AdoptAuditedOrigins) Kind() Kind { return kindAdoptAuditedOrigins }

// Revokes implements Command.
func (*AdoptAuditedOrigins) Revokes() bool { return true }

// event is zero because each user and client that loses something gets an entry.
func (*AdoptAuditedOrigins) event() Event { return Event{} }

// Validate implements Command.
func (c *AdoptAuditedOrigins) Validate() error {
	if max(len(c.LostProvider), len(c.RevivedSecret), len(c.Guarded)) > MaxAuditedOrigins {
		return iam.Errorf(iam.InternalError, "At most %d users and clients can be updated from the audit log at a time.", MaxAuditedOrigins)
	}
	return nil
}

func (c *AdoptAuditedOrigins) apply(tx *store.Tx, m Meta) (any, error) {
	for _, row := range c.LostProvider {
		if u, exists := tx.User(row.ID); exists {
			markLostProvider(tx, m, u, row.At)
		}
	}
	for _, row := range c.RevivedSecret {
		if client, exists := tx.Client(row.ID); exists {
			settleRevivedSecret(tx, m, client, row.At)
		}
	}
	for _, row := range c.Guarded {
		markGuarded(tx, m, row.Subject, min(row.Until, m.Index))
	}
	if c.Done {
		marks := tx.RuleMarks(iam.ID{})
		marks.OriginsAdopted = true
		tx.PutRuleMarks(marks)
	}
	return nil, nil
}

func markLostProvider(tx *store.Tx, m Meta, u iam.User, signedIn iam.Time) {
	if !access.SignedInByFormerProvider(&tx.Reader, u, signedIn) {
		return
	}
	marks := tx.RuleMarks(u.ID)
	marks.LostProvider = true
	tx.PutRuleMarks(marks)
	u.Version = m.Index
	tx.PutUser(u) // caches, signals and feeds follow the user's row
}

// revivedSecretGrace is how long a secret must have been unused. Somebody may be switching back to it, and nodes report its use late.
const revivedSecretGrace = 7 * 24 * time.Hour

// settleRevivedSecret ends a revived secret that nobody has used. An application may depend on any other, so doctor reports it instead.
func settleRevivedSecret(tx *store.Tx, m Meta, c iam.Client, revived iam.Time) {
	if !HasOwnSecret(c) {
		return
	}
	unused := c.UpdatedAt == revived && c.LastUsed <= revived && !tx.HasSites() // sites don't report their use of a client
	if !unused || tx.TrustedTime().Sub(revived) < revivedSecretGrace {
		marks := tx.RuleMarks(c.ID)
		marks.SecretRevived = true
		tx.PutRuleMarks(marks)
		return
	}
	removeCurrentSecret(&c)
	removePreviousSecret(&c)
	c.UpdatedAt = m.At
	c.Version = m.Index
	tx.PutClient(c)
	granted(tx, m, "client.updated", c.ClientID, []string{"-secret"})
}

// HasOwnSecret tells whether a client of this cluster authenticates with a secret, and has one.
func HasOwnSecret(c iam.Client) bool {
	return !c.Fed && c.AuthMethod() == iam.AuthBasic && currentSecret(c) != nil
}
