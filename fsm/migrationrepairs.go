package fsm

import (
	"sort"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file repairs rows of earlier releases, and applies commands that only they have proposed. iam.Migration lists the
// rules that their log entries are spared.

// A lock-down before command version 6 left the client's keys in place. They are voided at the client's next change.

// voidKeysOfEarlierLockDown voids the keys and certificates of old if its lock-down has not done so, and removes them
// from c, which is the client's next row.
func voidKeysOfEarlierLockDown(tx *store.Tx, m Meta, old iam.Client, c *iam.Client) {
	lockedDown := old.SiteLock != 0 || (!old.Fed && old.Hold == iam.HoldLockedDown)
	if !lockedDown || m.Version.Predates(iam.LeakedKeysStayVoid) || ClientLockedDownAt(&tx.Reader, &old) != 0 {
		return
	}

	sameCertName := c.CertName == old.CertName
	voidClientKeys(tx, m, &old)
	if c.Fed {
		return
	}
	if sameCertName {
		c.CertName = ""
	}

	removeLeakedKeys(tx, m, iam.Client{}, c)
}

// adoptAuditedLockDown gives a client the hold of a lock-down before command version 4, which only the audit log has recorded, and notes
// its secrets as leaked. It reads too much for commands that change many clients.
func adoptAuditedLockDown(tx *store.Tx, m Meta, c *iam.Client) {
	if m.Version.Predates(iam.LeakedKeysStayVoid) || c.Active || c.Fed || c.Hold != "" ||
		!auditShowsLockDown(&tx.Reader, *c) {
		return
	}
	c.Hold = iam.HoldLockedDown
	noteLeakedSecrets(tx, m, *c)
	marks := tx.RuleMarks(c.ID)
	marks.SetupLinks = m.Index // see lockDownIsIncomplete
	tx.PutRuleMarks(marks)
}

// maxAuditEntriesRead bounds the search of auditShowsLockDown.
const maxAuditEntriesRead = 10_000

// auditShowsLockDown reports whether a lock-down has disabled the client. It searches the audit log backwards, from the
// client's last change to the entry that disabled it. That is usually the same entry.
func auditShowsLockDown(r *store.Reader, c iam.Client) (found bool) {
	first, last := r.AuditRange()
	numbers := r.AuditNumbering()
	later := sort.Search(int(numbers.Count(first+1, last)), func(i int) bool {
		e, _ := r.AuditEntry(numbers.After(first, uint64(i)))
		return e.At > c.UpdatedAt
	})

	target, left := c.ID.String(), maxAuditEntriesRead
	r.WalkAudit(numbers.After(first, uint64(later)), true, func(e iam.AuditEntry) bool {
		left--
		found = e.Type == "client.locked_down" && e.Target == target && e.Result == iam.AuditSuccess
		onlyDisabled := e.Type == "client.activity_changed" && e.Target == c.ClientID
		return !found && !onlyDisabled && left > 0
	})
	return found
}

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
	// Guarded is ignored. Log entries of command version 7 have it.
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
	touchUser(tx, u) // caches, signals and feeds follow the user's row
}

// revivedSecretGrace is how long a secret must have been unused. Somebody may be switching back to it, and nodes report its use late.
const revivedSecretGrace = 7 * 24 * time.Hour

// settleRevivedSecret ends a revived secret if nobody has used it. Otherwise an application may depend on the secret,
// so it is only marked for doctor to report.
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

	old := c
	removeCurrentSecret(&c)
	removeOldSecrets(&c)
	changeClient(tx, m, old, &c, clientCause{partial: true})
	granted(tx, m, "client.updated", c.ClientID, []string{"-secret"})
}

// HasOwnSecret tells whether a client of this cluster authenticates with a secret, and has one.
func HasOwnSecret(c iam.Client) bool {
	return !c.Fed && c.AuthMethod() == iam.AuthBasic && currentSecret(c) != nil
}

// suspensionOfUpdatedClient keeps a suspension until an administrator turns the option off.
func suspensionOfUpdatedClient(old, next iam.Client) iam.Time {
	if !old.CacheLease || !next.CacheLease {
		return 0
	}
	return old.CacheLeaseSuspendedUntil
}
