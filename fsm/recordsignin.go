package fsm

import (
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

// Kind implements Command.
func (*RecordSignIn) Kind() Kind { return kindRecordSignIn }

// Revokes implements Command.
func (*RecordSignIn) Revokes() bool { return false }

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
	if skippedFactor := waived.acr != "" && len(c.Proofs) == 1 && access.HasSecondFactor(&tx.Reader, u.ID); skippedFactor {
		signedIn, _ := tx.User(u.ID)
		signedIn.HeldStreak = u.FailureStreak() + 1
		tx.PutUser(signedIn)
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
		Occasion: access.NewLogin, User: u, Client: access.ClientNamed(m.State, c.Client), Strength: access.Strength{ACR: iam.ACRPassword},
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
