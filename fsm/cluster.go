package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Initialize gives a new cluster its settings, scopes and roles. Invariant: it takes effect once; on
// a cluster that has settings it changes nothing.
type Initialize struct {
	Settings iam.Settings `cbor:"1,keyasint"`
	Scopes   []iam.Scope  `cbor:"2,keyasint"`
	Roles    []iam.Role   `cbor:"3,keyasint"`
}

func (c *Initialize) event() Event { return Event{"cluster.initialized", ""} }

// Validate implements Command.
func (c *Initialize) Validate() error {
	for _, s := range c.Scopes {
		if err := (&PutScope{Scope: s}).Validate(); err != nil {
			return err
		}
	}
	for _, r := range c.Roles {
		if err := (&PutRole{Role: r}).Validate(); err != nil {
			return err
		}
	}
	if err := c.checkSet(); err != nil {
		return err
	}
	return c.Settings.Check()
}

// checkSet refuses rows that could not stand side by side in the state.
func (c *Initialize) checkSet() error {
	scopes, roles, names := map[iam.ID]bool{}, map[iam.ID]bool{}, map[string]bool{}
	for _, s := range c.Scopes {
		if scopes[s.ID] || names["scope "+s.Name] {
			return iam.Errorf(iam.InternalError, "Two of the initial scopes have the same id or name.")
		}
		scopes[s.ID], names["scope "+s.Name] = true, true
	}
	for _, r := range c.Roles {
		if roles[r.ID] || names["role "+r.Name] {
			return iam.Errorf(iam.InternalError, "Two of the initial roles have the same id or name.")
		}
		if slices.ContainsFunc(r.Scopes, func(id iam.ID) bool { return !scopes[id] }) {
			return iam.Errorf(iam.InternalError, "One of the initial roles has a scope that is not among the initial scopes.")
		}
		roles[r.ID], names["role "+r.Name] = true, true
	}
	return nil
}

func (c *Initialize) apply(tx *store.Tx, m Meta) (any, error) {
	if _, done := tx.Settings(); done {
		return nil, iam.Errorf(iam.Conflict, "The cluster is already initialized.")
	}
	for _, s := range c.Scopes {
		_, exists := tx.Scope(s.ID)
		if _, taken := tx.ScopeByName(s.Name); taken || exists {
			return nil, iam.Errorf(iam.Conflict, "A scope with this name already exists.").Breaks(iam.RuleTaken)
		}
	}
	for _, r := range c.Roles {
		_, exists := tx.Role(r.ID)
		if _, taken := tx.RoleByName(r.Name); taken || exists {
			return nil, iam.Errorf(iam.Conflict, "A role with this name already exists.").Breaks(iam.RuleTaken)
		}
	}
	tx.PutSettings(c.Settings)
	for _, s := range c.Scopes {
		s.CreatedAt, s.UpdatedAt, s.Version = m.At, m.At, m.Index
		tx.PutScope(s)
	}
	for _, r := range c.Roles {
		r.Scopes, r.CreatedAt, r.UpdatedAt, r.Version = distinct(r.Scopes), m.At, m.At, m.Index
		tx.PutRole(r)
	}
	return nil, nil
}

// Expire removes expired sessions, revocations, keys and outcomes, after finishing any pending Sweep. It uses the state's clock, so a
// proposer whose clock is ahead can expire rows early only by as much as it has advanced that clock. Its value is the number of rows
// removed.
type Expire struct {
	Most int `cbor:"1,keyasint"` // of each kind, so that the transaction stays short
	// Trusted and Resumed are from the leader's store.Aging; 0: the state's clock is trusted.
	Trusted iam.Time `cbor:"710,keyasint,omitempty"`
	Resumed iam.Time `cbor:"711,keyasint,omitempty"`
}

func (*Expire) event() Event { return Event{} }

// Validate implements Command.
func (c *Expire) Validate() error {
	if c.Most < 1 || c.Most > 10_000 {
		return iam.Errorf(iam.InternalError, "The batch size for deleting expired records must be between 1 and 10,000.")
	}
	return nil
}

// maxExpired bounds the rows that one Expire removes or looks at, whatever it asks for.
const maxExpired = 1000

func (c *Expire) apply(tx *store.Tx, m Meta) (any, error) {
	defer notifyOfRemovedSessions(tx, m, tx.Changed())

	// A revocation must not expire before the sessions that it ends have been swept.
	most := min(c.Most, maxExpired)
	if _, sweeping := tx.Sweep(); sweeping {
		most = min(most, maxAnnounced)
	}
	if n, ended, sweeping := tx.SweepOn(most); sweeping {
		for _, b := range ended {
			notifyAll(tx, m, b)
		}
		return n, nil
	}
	defer recordLapsedKeys(tx, m, tx.Changed())
	if c.Trusted != 0 {
		return tx.ExpireAged(store.Aging{Now: m.At, Trusted: c.Trusted, Resumed: c.Resumed}, most), nil
	}
	return tx.ExpireSome(m.At, most), nil
}

// RecordAudit writes a batch of audit entries for events that change no state, such as failed logins. Invariant: no entry is dated after the
// state's time, or more than iam.AuditLate before it.
type RecordAudit struct {
	Entries []iam.AuditEntry `cbor:"1,keyasint"`
}

func (*RecordAudit) event() Event { return Event{} }

// Validate implements Command.
func (c *RecordAudit) Validate() error {
	if len(c.Entries) == 0 || len(c.Entries) > 1000 {
		return iam.Errorf(iam.InternalError, "Between 1 and 1,000 audit entries can be written at a time.")
	}
	return nil
}

func (c *RecordAudit) apply(tx *store.Tx, m Meta) (any, error) {
	failures := uint64(0)
	for _, e := range c.Entries {
		e.At = min(max(e.At, m.At.Add(-iam.AuditLate)), m.At)
		tx.AppendAudit(e)
		if e.Type == LoginFailed {
			failures += max(1, e.Count)
		}
	}
	if failures > 0 {
		countActivity(tx, m, iam.Activity{Failures: failures})
	}
	return nil, nil
}
