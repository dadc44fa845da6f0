package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// RecordDeviceSignIn records a sign-in with a device password. Invariant: the password must still admit its owner. Unlike RecordSignIn
// it doesn't reset the count of failed sign-ins, which a phone would otherwise do for whoever guesses at the account's password. It has
// no value.
type RecordDeviceSignIn struct {
	Password iam.ID `cbor:"1,keyasint"`
}

// Kind implements Command.
func (*RecordDeviceSignIn) Kind() Kind { return kindRecordDeviceSignIn }

// Revokes implements Command.
func (*RecordDeviceSignIn) Revokes() bool { return false }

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
		At: m.At, Type: SignedInWithoutSession, Actor: u.ID.String(), Target: u.ID.String(), Result: iam.AuditSuccess, Reason: string(iam.TypeDevicePassword),
		IP: m.IP, UserAgent: m.UserAgent, RequestID: m.Trace, Notes: iam.AuditNotes{Client: k.ClientID, User: u.ID},
	})
	return nil, nil
}
