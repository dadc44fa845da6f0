package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// CreateClient adds a program. Invariant: a client_id names one client; every scope exists; a
// confidential client has a secret, of which only the digest or hash comes here. Its value is the
// iam.Client.
type CreateClient struct {
	Client iam.Client `cbor:"1,keyasint"`
}

func (c *CreateClient) event() Event { return Event{"client.created", c.Client.ClientID} }

// Validate implements Command.
func (c *CreateClient) Validate() error {
	if c.Client.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "A client needs an id.")
	}
	if c.Client.AuthMethod() == iam.AuthBasic && len(c.Client.SecretDigest) == 0 && c.Client.SecretHash == "" {
		return iam.Errorf(iam.InternalError, "A confidential client needs a secret, keys or a certificate.")
	}
	return c.Client.Check()
}

func (c *CreateClient) apply(tx *store.Tx, m Meta) (any, error) {
	n := c.Client
	_, exists := tx.Client(n.ID)
	if _, taken := tx.ClientByClientID(n.ClientID); taken || exists {
		return nil, iam.Errorf(iam.Conflict, "The client_id is already taken.").Breaks(iam.RuleTaken)
	}
	if !m.Version.Predates(iam.NamesIgnoreCase) {
		if _, alike := tx.ClientAlike(n.ClientID); alike {
			return nil, iam.Errorf(iam.Conflict, "The client_id is already taken (client IDs are not case-sensitive).").Breaks(iam.RuleTaken)
		}
	}
	// A token's subject must not be able to mean both a client and a user.
	if user, err := iam.ParseID(n.ClientID); err == nil {
		if _, taken := tx.User(user); taken {
			return nil, iam.Errorf(iam.Conflict, "The client_id is already taken.").Breaks(iam.RuleTaken)
		}
	}
	if err := cmp.Or(checkScopes(tx, n.Scopes), checkAccessRules(tx, iam.Client{}, n), checkAssociationRoom(tx, iam.Client{}, n), checkPasskeyOrigins(tx, m, iam.Client{}, n)); err != nil {
		return nil, err
	}
	if err := cmp.Or(access.CheckNotLeaked(&tx.Reader, n.SecretDigest), checkNoLeakedKeys(tx, m, iam.Client{}, n)); err != nil {
		return nil, err
	}
	if err := checkAPIAudiences(tx, iam.Client{}, n); err != nil {
		return nil, err
	}
	if err := checkNotReplaced(tx, m, iam.Client{ID: n.ID, ClientID: n.ClientID}, currentSecret(n)); err != nil {
		return nil, err
	}
	n.Scopes = distinct(n.Scopes)
	n.CreatedAt = m.At
	changeClient(tx, m, iam.Client{}, &n, clientCause{})
	return n, nil
}

// UpdateClient replaces a client's row except for its secret, its client_id and its counters. Invariant: as in CreateClient; disabling the
// client, or removing a scope or audience, revokes its tokens. Its value is the iam.Client.
type UpdateClient struct {
	Client    iam.Client `cbor:"1,keyasint"`
	IfVersion uint64     `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *UpdateClient) event() Event { return Event{"client.updated", c.Client.ClientID} }

// Validate implements Command.
func (c *UpdateClient) Validate() error { return c.Client.Check() }

func (c *UpdateClient) apply(tx *store.Tx, m Meta) (any, error) {
	old, ok := tx.Client(c.Client.ID)
	if !ok {
		return nil, noClient()
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkScopes(tx, c.Client.Scopes), checkAccessRules(tx, old, c.Client), checkAssociationRoom(tx, old, c.Client), checkPasskeyOrigins(tx, m, old, c.Client)); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkNoLeakedKeys(tx, m, old, c.Client), checkAPIAudiences(tx, old, c.Client)); err != nil {
		return nil, err
	}
	adoptAuditedLockDown(tx, m, &old)
	n := c.Client
	iam.ClientFields.Protect(&old, &n, iam.ByAdministrator)
	n.Scopes = distinct(n.Scopes)
	if n.Hold = holdOfUpdatedClient(old, n); n.Hold != old.Hold {
		takeOverHold(tx, iam.ImportClient, n.ID)
	}
	if n.Active { // enabling lifts a lock-down at a site, unless the center has disabled the client
		n.SiteLock = 0
	}
	n.CacheLeaseSuspendedUntil = suspensionOfUpdatedClient(old, n)
	if old.AuthMethod() == iam.AuthBasic {
		removeReplacedSecrets(m, n, &n)
	}
	if !n.Active {
		keepMissingClientDisabled(tx, n.ID)
	}
	changeClient(tx, m, old, &n, clientCause{})
	if access.AdmitsFewer(&tx.Reader, &old, &n) {
		advanceReviews(tx, m)
	}
	return n, nil
}

// lacks tells whether something of the old list is not in the new one.
func lacks[T comparable](now, was []T) bool {
	return slices.ContainsFunc(was, func(one T) bool { return !slices.Contains(now, one) })
}

// DeleteClient removes a program. Invariant: no token outlives its client, and no session that was
// opened through it goes on.
type DeleteClient struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
	// IfAbandoned keeps a client that was used after it was found to be abandoned: see iam.Client.Abandoned.
	IfAbandoned bool `cbor:"3,keyasint,omitempty"`
}

func (c *DeleteClient) event() Event { return Event{"client.deleted", c.ID.String()} }

// Validate implements Command.
func (c *DeleteClient) Validate() error { return nil }

func (c *DeleteClient) apply(tx *store.Tx, m Meta) (any, error) {
	old, ok := tx.Client(c.ID)
	if !ok {
		return nil, noClient()
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}
	if c.IfAbandoned && !old.Abandoned(m.At, true) {
		return nil, iam.Errorf(iam.Conflict, "The client is still in use, so it was not deleted.")
	}
	adoptAuditedLockDown(tx, m, &old)
	voidKeysOfEarlierLockDown(tx, m, old, new(iam.Client))
	removeClient(tx, m, old)
	return nil, nil
}

// removeClient deletes a client with all that was issued to it.
func removeClient(tx *store.Tx, m Meta, old iam.Client) {
	revokeForGood(tx, m, iam.RevokedClient, old.ClientID)
	endSessionsOfClient(tx, m, old.ClientID)
	endCredentials(tx, m, old.ID, access.ClientDeleted)
	keepLogoutRecipient(tx, m, old)
	keepCommandLineBan(tx, m, old)
	tx.DeleteClient(old.ID)
	if s, has := StreamOf(&tx.Reader, old.ClientID); has {
		tx.DeleteStream(s.ID)
	}
	tx.DeleteLook(old.ID)
}

// maxEnded bounds the sessions that one command removes.
const maxEnded = 1000

// endSessionsOfClient removes a client's sessions. The caller must have invalidated them in the client's row, or be about to delete the
// client; see RotateSession. A client may have a million sessions, so most of them are removed later. It returns their number, up to
// maxEnded.
func endSessionsOfClient(tx *store.Tx, m Meta, clientID string) int {
	most := maxEnded
	if m.later {
		most = 0
	}
	open := tx.SessionsOfClient(clientID, most+1)
	if len(open) > most {
		open = open[:most]
		tx.BeginSweep(0)
	}
	for i, s := range open {
		if i == maxAnnounced {
			tx.BeginSweep(0)
			break
		}
		endSession(tx, m, s)
	}
	return len(open)
}

func noClient() *iam.Error { return iam.NoSuch("client") }
