package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SignedInWithoutSession is the type of the audit entry of RecordSignIn.
const SignedInWithoutSession = "login.succeeded"

// RecordSignIn records a sign-in that opens no session, such as an LDAP bind. It spends one-time codes and replaces a weak password
// hash. Invariant: as for StartSession, the user must be admitted and every proof must still hold. It has no value.
type RecordSignIn struct {
	User   iam.ID  `cbor:"1,keyasint"`
	Proofs []Proof `cbor:"2,keyasint"`
	Client string  `cbor:"3,keyasint,omitempty"` // the client_id of the application, if there is one
}

func (c *RecordSignIn) event() Event { return Event{SignedInWithoutSession, c.User.String()} }

// Validate implements Command.
func (c *RecordSignIn) Validate() error { return validateProofs(c.Proofs) }

func (c *RecordSignIn) apply(tx *store.Tx, m Meta) (any, error) {
	var waived assurance
	if access.ClientNamed(&tx.Reader, c.Client).WaivesSecondFactor() {
		waived.acr = iam.ACRSecondFactor
	}

	u, _, err := admitLogin(tx, m, c.User, c.Client, c.Proofs, waived)
	if err != nil {
		return nil, err
	}
	if passwordStep(tx, m, u, c.Proofs) != 0 {
		return nil, iam.ErrPasswordMustChange()
	}

	loggedIn(tx, m, u, c.Proofs)
	skippedFactor := waived.acr != "" && len(c.Proofs) == 1 && access.HasSecondFactor(&tx.Reader, u.ID)
	if skippedFactor {
		signedIn, _ := tx.User(u.ID)
		signedIn.HeldStreak = u.FailureStreak() + 1
		touchUser(tx, signedIn)
	}
	return nil, nil
}

// CheckFirstProof returns the refusal that apply would give a sign-in whose only proof is a password, checked here or by a
// directory. Nothing is spent by such a sign-in, so a node can decide it without the log.
func (c *RecordSignIn) CheckFirstProof(m access.Moment, u iam.User) error {
	if len(c.Proofs) != 1 || !c.Proofs[0].isFirst() || u.ID != c.User || !c.Proofs[0].firstHolds(m, u) {
		return badGrant()
	}

	entry := access.Entry{
		Occasion: access.NewLogin,
		User:     u,
		Client:   access.ClientNamed(m.State, c.Client),
		Strength: access.Strength{ACR: iam.ACRPassword},
	}
	if entry.Client.WaivesSecondFactor() {
		entry.Strength.ACR = iam.ACRSecondFactor
	}
	if err := access.Admit(m, entry).Refusal(u); err != nil {
		return err
	}
	if settings, _ := m.State.Settings(); c.Proofs[0].Method == ByPassword && u.MustReplacePassword(settings.Passwords, m.Now) {
		return iam.ErrPasswordMustChange()
	}
	return nil
}

// MaxNotedSignIns bounds one NoteSignIns, which must fit into MaxCommand however long its texts are.
const MaxNotedSignIns = 250

// NoteSignIns records sign-ins without a session that a node has already accepted. Invariant: it decides nothing. Each
// sign-in gets its audit entry, even if the account has been deleted since. It lifts no lock, and resets no count of
// failures. It has no value.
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
			At:        s.At,
			Type:      SignedInWithoutSession,
			Actor:     s.User.String(),
			Target:    s.User.String(),
			Result:    iam.AuditSuccess,
			IP:        s.IP,
			UserAgent: s.UserAgent,
			Notes:     iam.AuditNotes{Client: s.Client, User: s.User},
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
	touchUser(tx, u.WithSignInFrom(s.IP))
}

func noteDevicePasswordUse(tx *store.Tx, m Meta, s AcceptedSignIn) {
	if k, exists := tx.APIKey(s.DevicePassword); exists && k.Device && k.Owner == s.User {
		k.LastUsed = max(k.LastUsed, s.At)
		tx.PutAPIKey(k)
		noteOwnerActive(tx, m, k)
	}
}
