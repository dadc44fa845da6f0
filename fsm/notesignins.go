package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// NoteSignInsSince is the command version that has NoteSignIns.
	NoteSignInsSince = 6
	// MaxNotedSignIns bounds one NoteSignIns, which must fit into MaxCommand however long its texts are.
	MaxNotedSignIns = 250
)

// NoteSignIns records sign-ins without a session that a node has already accepted. Invariant: it decides nothing. Each sign-in gets its
// audit entry, even if the account has been deleted since, and no lock or count of failures ends. It has no value.
type NoteSignIns struct {
	SignIns []AcceptedSignIn `cbor:"1,keyasint"`
}

// AcceptedSignIn is one sign-in in NoteSignIns.
type AcceptedSignIn struct {
	User           iam.ID   `cbor:"1,keyasint"`
	Client         string   `cbor:"2,keyasint,omitempty"` // the client_id
	DevicePassword iam.ID   `cbor:"3,keyasint,omitzero"`  // zero for the account password
	At             iam.Time `cbor:"4,keyasint"`
	IP             string   `cbor:"5,keyasint,omitempty"`
	UserAgent      string   `cbor:"6,keyasint,omitempty"`
}

// Kind implements Command.
func (*NoteSignIns) Kind() Kind { return kindNoteSignIns }

// Revokes implements Command.
func (*NoteSignIns) Revokes() bool { return false }

func (*NoteSignIns) event() Event { return Event{} }

// Validate implements Command.
func (c *NoteSignIns) Validate() error {
	if len(c.SignIns) == 0 || len(c.SignIns) > MaxNotedSignIns {
		return iam.Errorf(iam.InternalError, "Between 1 and %d sign-ins can be recorded at a time.", MaxNotedSignIns)
	}
	return nil
}

func (c *NoteSignIns) withBoundedTexts() *NoteSignIns {
	all := slices.Clone(c.SignIns)
	for i := range all {
		s := &all[i]
		s.Client, s.IP, s.UserAgent = cut(s.Client, 255), cut(s.IP, 64), cut(s.UserAgent, 256)
	}
	return &NoteSignIns{SignIns: all}
}

func (c *NoteSignIns) apply(tx *store.Tx, m Meta) (any, error) {
	for _, s := range c.SignIns {
		s.At = min(max(s.At, m.At.Add(-iam.AuditLate)), m.At)
		entry := iam.AuditEntry{
			At: s.At, Type: SignedInWithoutSession, Actor: s.User.String(), Target: s.User.String(), Result: iam.AuditSuccess,
			IP: s.IP, UserAgent: s.UserAgent, Notes: iam.AuditNotes{Client: s.Client, User: s.User},
		}
		if s.DevicePassword.IsZero() {
			noteAccountPasswordUse(tx, m, s)
		} else {
			noteDevicePasswordUse(tx, m, s)
			entry.Reason = string(iam.TypeDevicePassword)
		}
		tx.AppendAudit(entry)
	}
	return nil, nil
}

func noteAccountPasswordUse(tx *store.Tx, m Meta, s AcceptedSignIn) {
	u, exists := tx.User(s.User)
	if !exists {
		return
	}
	more := iam.Activity{Logins: 1}
	seen(m, &u, &more)
	countUserActivity(tx, m, u.LoadTest, more)
	u.HeldStreak = u.FailureStreak() + 1 // or the new LastLogin would forgive the failures since the sign-in
	u.LastLogin = max(u.LastLogin, s.At)
	tx.PutUser(u.WithSignInFrom(s.IP))
}

func noteDevicePasswordUse(tx *store.Tx, m Meta, s AcceptedSignIn) {
	if k, exists := tx.APIKey(s.DevicePassword); exists && k.Device && k.Owner == s.User {
		k.LastUsed = max(k.LastUsed, s.At)
		tx.PutAPIKey(k)
		noteOwnerActive(tx, m, k)
	}
}
