package fsm

import (
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// This file has commands that nothing proposes any more. The logs of earlier releases contain them.

// SetSettings copies the leader's configuration into the cluster's settings. It comes from nodes before version 2. Invariant: it changes
// nothing once ChangeSettings has been used.
type SetSettings struct {
	Settings iam.Settings `cbor:"1,keyasint"`
}

func (c *SetSettings) event() Event { return Event{"settings.changed", ""} }

// Validate implements Command.
func (c *SetSettings) Validate() error { return c.Settings.Check() }

func (c *SetSettings) apply(tx *store.Tx, _ Meta) (any, error) {
	if is, _ := tx.Settings(); is.Version != 0 { // which takes a command of version 2
		return nil, iam.Errorf(iam.Conflict, "A node with an old Keystone release tried to copy its own configuration into the cluster's settings. "+
			"Keystone ignored this, because the settings are now managed with \"keystone settings set\".")
	}
	tx.PutSettings(c.Settings)
	return nil, nil
}

// RevokeIssued revokes every token issued so far to a user or a client. It also ends the user's sessions, or those opened through the
// client, which are refused on their next use. Its value is the number of a user's sessions that it ended.
type RevokeIssued struct {
	User   iam.ID `cbor:"1,keyasint"` // or
	Client string `cbor:"2,keyasint,omitempty"`
}

func (c *RevokeIssued) event() Event {
	if c.Client != "" {
		return Event{"client.revoked", c.Client}
	}
	return Event{"user.revoked", c.User.String()}
}

// Validate implements Command.
func (c *RevokeIssued) Validate() error {
	if c.User.IsZero() == (c.Client == "") || len(c.Client) > 255 {
		return iam.Errorf(iam.InternalError, "A request to revoke tokens must specify either a user or a client.")
	}
	return nil
}

func (c *RevokeIssued) apply(tx *store.Tx, m Meta) (any, error) {
	if c.Client != "" {
		if client, ok := tx.ClientByClientID(c.Client); ok {
			client.Generation, client.SessionsFrom = m.Index, m.Index
			touchClient(tx, client)
			endCredentials(tx, m, client.ID, access.ClientRevoked)
		}
		revokeIssued(tx, m, iam.RevokedClient, c.Client)
		endSessionsOfClient(tx, m, c.Client)
		return 0, nil
	}
	revokeIssued(tx, m, iam.RevokedUser, c.User.String())
	return endSessionsOf(tx, m, c.User), nil
}

// SetLeaverBrake applies, confirms or releases the brake of a directory. Invariant: only the numbers that the brake shows can be
// confirmed, and counting the same people again does not undo that. It has no value. Only release 0.6.0 proposes it.
type SetLeaverBrake struct {
	Provider iam.ID          `cbor:"1,keyasint"`
	Brake    iam.LeaverBrake `cbor:"2,keyasint,omitzero"`
}

// event is zero because apply writes an entry with the numbers.
func (*SetLeaverBrake) event() Event { return Event{} }

// Validate implements Command.
func (c *SetLeaverBrake) Validate() error {
	if c.Brake.Missing < 0 || c.Brake.Missing > c.Brake.People {
		return iam.Errorf(iam.InternalError, "The number of missing people must be between 0 and the number of all people.")
	}
	return nil
}

func (c *SetLeaverBrake) apply(tx *store.Tx, m Meta) (any, error) {
	p, exists := tx.Provider(c.Provider)
	event := "provider.leavers_held"
	switch {
	case !exists:
		return nil, noProvider()
	case c.Brake.Confirmed && p.Brake.Missing == 0:
		return nil, iam.Errorf(iam.Conflict, "There is nothing to confirm, because no unusual number of people is missing from this provider.")
	case c.Brake.Confirmed && c.Brake.Missing != p.Brake.Missing:
		return nil, iam.Errorf(iam.Conflict, "The number of missing people has just changed. Look at the provider again.")
	case c.Brake.Confirmed:
		event = "provider.leavers_confirmed"
	case c.Brake.Missing == p.Brake.Missing:
		return nil, nil
	case c.Brake.Missing == 0:
		event = "provider.leavers_settled"
	}

	p.Brake = c.Brake
	tx.PutProvider(p)
	granted(tx, m, event, p.ID.String(), []string{"missing=" + strconv.Itoa(c.Brake.Missing)})
	return nil, nil
}

// RecordDeviceSignIn records a sign-in with a device password. Invariant: the password must still admit its owner.
// Unlike RecordSignIn, it doesn't reset the count of failed sign-ins. Otherwise a phone would keep resetting the count
// for an attacker who is guessing the account's password. It has no value.
type RecordDeviceSignIn struct {
	Password iam.ID `cbor:"1,keyasint"`
}

// event is zero because apply writes an entry that names the user and the client.
func (*RecordDeviceSignIn) event() Event { return Event{} }

// Validate implements Command.
func (*RecordDeviceSignIn) Validate() error { return nil }

func (c *RecordDeviceSignIn) apply(tx *store.Tx, m Meta) (any, error) {
	moment := momentOf(tx, m)
	k, exists := tx.APIKey(c.Password)
	if !exists || !k.Device || access.APIKeyEnded(moment, k) || access.APIKeySuspended(&tx.Reader, k) {
		return nil, badGrant()
	}

	u, _ := tx.User(k.Owner)
	if err := access.AdmitDevicePassword(moment, k, u, access.ClientNamed(&tx.Reader, k.ClientID)).Refusal(u); err != nil {
		return nil, err
	}

	k.LastUsed = m.At
	tx.PutAPIKey(k)
	endDoubtOfUsedKey(tx, m, k)
	noteOwnerActive(tx, m, k)
	tx.AppendAudit(iam.AuditEntry{
		At:        m.At,
		Type:      SignedInWithoutSession,
		Actor:     u.ID.String(),
		Target:    u.ID.String(),
		Result:    iam.AuditSuccess,
		Reason:    string(iam.TypeDevicePassword),
		IP:        m.IP,
		UserAgent: m.UserAgent,
		RequestID: m.Trace,
		Notes:     iam.AuditNotes{Client: k.ClientID, User: u.ID},
	})
	return nil, nil
}

// SuspendCacheLease comes only from release 0.6.0 and earlier, whose nodes then give the client no cache leases for an hour. Later releases
// store the suspension and ignore it. Invariant: only a client with the option is suspended, and never for longer. It has no value.
type SuspendCacheLease struct {
	ID iam.ID `cbor:"1,keyasint"`
}

// event is zero because several nodes may ask at once, and apply writes an entry only for the first.
func (*SuspendCacheLease) event() Event { return Event{} }

// Validate implements Command.
func (*SuspendCacheLease) Validate() error { return nil }

func (c *SuspendCacheLease) apply(tx *store.Tx, m Meta) (any, error) {
	client, exists := tx.Client(c.ID)
	if !exists {
		return nil, noClient()
	}

	if client.CacheLease && m.At >= client.CacheLeaseSuspendedUntil {
		client.CacheLeaseSuspendedUntil = m.At.Add(time.Hour)
		touchClient(tx, client)
		granted(tx, m, "client.cache_lease_suspended", client.ClientID, []string{"slow_callers"})
	}
	return nil, nil
}
