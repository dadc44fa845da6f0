package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LockDownUser disables a compromised account, ends its sessions, and voids everything that was issued or emailed to it. Credentials that it
// created for others end too, and repeating the command continues that work; see endMadeCredentials. Even the last administrator can be
// locked down, because the operator can create another. Its value is the number of sessions that ended.
type LockDownUser struct {
	ID iam.ID `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*LockDownUser) Kind() Kind { return kindLockDownUser }

// Revokes implements Command.
func (*LockDownUser) Revokes() bool { return true }

func (c *LockDownUser) event() Event { return Event{"user.locked_down", c.ID.String()} }

// Validate implements Command.
func (c *LockDownUser) Validate() error { return nil }

func (c *LockDownUser) apply(tx *store.Tx, m Meta) (any, error) {
	old, ok := tx.User(c.ID)
	if !ok {
		return nil, noUser()
	}
	begun := tx.Changed()
	endCredentials(tx, m, old.ID, access.LockedDown)
	if old.Fed { // only the center disables it
		ended := blockUser(tx, m, old, iam.Block{Reason: "locked down"})
		endMadeCredentials(tx, m, old.ID, begun)
		return ended, nil
	}
	u := old
	u.Active, u.UpdatedAt, u.Version = false, m.At, m.Index
	u.Hold = nextHold(m, old.Hold, iam.HoldLockedDown, false)
	if m.Version < 2 {
		if err := keepAnAdmin(tx, old, u); err != nil {
			return nil, err
		}
	}
	revokeIssued(tx, m, iam.RevokedUser, u.ID.String())
	dropTickets(tx, u.ID)
	takeOverHold(tx, iam.ImportUser, u.ID)
	tx.PutUser(u)
	ended := endSessionsOf(tx, m, u.ID)
	endMadeCredentials(tx, m, u.ID, begun)
	return ended, nil
}

// LockDownClient disables a compromised client, and revokes all tokens and sessions issued to it or through it. Credentials that it created
// for others end as in LockDownUser, and no client can reuse its secrets. Its value is the number of sessions that ended.
type LockDownClient struct {
	ID iam.ID `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*LockDownClient) Kind() Kind { return kindLockDownClient }

// Revokes implements Command.
func (*LockDownClient) Revokes() bool { return true }

func (c *LockDownClient) event() Event { return Event{"client.locked_down", c.ID.String()} }

// Validate implements Command.
func (c *LockDownClient) Validate() error { return nil }

func (c *LockDownClient) apply(tx *store.Tx, m Meta) (any, error) {
	n, ok := tx.Client(c.ID)
	if !ok {
		return nil, noClient()
	}
	begun := tx.Changed()
	noteLeakedSecrets(tx, m, n)
	voidClientKeys(tx, m, &n)
	// Only the center disables a fed client. One that works without a secret of the site gets a lock, which no feed lifts.
	needsLock := n.Fed && m.Version >= iam.SiteCredentialsSince && (!n.UsesSiteSecret() || n.HasProxyCallback())
	switch {
	case needsLock:
		n = n.WithSiteLock(true)
	case !n.UsesSiteSecret():
		n.Active, n.Hold = false, nextHold(m, n.Hold, iam.HoldLockedDown, false)
	}
	if n.UsesSiteSecret() {
		n.SecretDigest, n.SecretHash, n.PreviousDigest, n.PreviousHash, n.PreviousUntil = iam.NoSecret, "", nil, "", 0
	}
	n.UpdatedAt, n.Version = m.At, m.Index
	n.Generation, n.SessionsFrom = m.Index, m.Index
	revokeIssued(tx, m, iam.RevokedClient, n.ClientID)
	endCredentials(tx, m, n.ID, access.ClientRevoked)
	takeOverHold(tx, iam.ImportClient, n.ID)
	tx.PutClient(n)
	ended := endSessionsOfClient(tx, m, n.ClientID)
	endMadeCredentials(tx, m, n.ID, begun)
	return ended, nil
}
