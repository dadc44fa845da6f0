package fsm

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LockUser keeps a user from logging in until a time, after too many failures; a time that has
// passed unlocks. Sessions go on: whoever guesses passwords must not be able to end them. Only an administrator's lock,
// iam.LockedByAdministrator, ends them. No other lock replaces it, and one administrator remains.
type LockUser struct {
	ID    iam.ID   `cbor:"1,keyasint"`
	Until iam.Time `cbor:"2,keyasint"`
	// IfVersion is as in UpdateUser. Locks are proposed in the background, and must not undo an unlock or a reset that overtook them.
	IfVersion uint64 `cbor:"3,keyasint,omitempty"`
}

func (c *LockUser) needsVersion() uint64 {
	return max(withField(c.IfVersion != 0, 4), withField(iam.LockHasNoEnd(c.Until), 5))
}

// Kind implements Command.
func (*LockUser) Kind() Kind { return kindLockUser }

// Revokes implements Command.
func (c *LockUser) Revokes() bool { return c.Until == iam.LockedByAdministrator }

func (c *LockUser) event() Event {
	switch c.Until {
	case 0:
		return Event{"user.unlocked", c.ID.String()}
	case iam.LockedByAdministrator:
		return Event{"user.locked_by_administrator", c.ID.String()}
	}
	return Event{"user.locked", c.ID.String()}
}

// Validate implements Command.
func (c *LockUser) Validate() error { return nil }

func (c *LockUser) apply(tx *store.Tx, m Meta) (any, error) {
	u, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}
	if err := unchanged(c.IfVersion, u.Version); err != nil {
		return nil, err
	}
	switch {
	case c.Until == iam.LockedByAdministrator:
		if err := keepAnAdmin(tx, u, iam.User{}); err != nil {
			return nil, err
		}
		takeOverLock(tx, u.ID)
		revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
		endSessionsOf(tx, m.because(iam.CauseUserLocked), u.ID)
		u.Version = m.Index
	case m.Version >= 5 && c.Until != 0 && iam.LockHasNoEnd(u.LockedUntil):
		return nil, nil
	case m.Version >= 4 && c.Until == 0:
		u.Version = m.Index
	}
	u.LockedUntil, u.UpdatedAt = c.Until, m.At
	tx.PutUser(u)
	return nil, nil
}
