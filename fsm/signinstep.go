package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// passwordStep is iam.StepPassword if a login has used a password that must be replaced.
func passwordStep(tx *store.Tx, m Meta, u iam.User, proofs []Proof) iam.SignInStep {
	if m.Version < 4 || !slices.ContainsFunc(proofs, func(p Proof) bool { return p.Method == ByPassword }) {
		return 0
	}
	if settings, _ := tx.Settings(); u.MustReplacePassword(settings.Passwords, m.At) {
		return iam.StepPassword
	}
	return 0
}

// noticeStep is iam.StepNotice if there is a notice to accept.
func noticeStep(tx *store.Tx) iam.SignInStep {
	if settings, _ := tx.Settings(); settings.Accounts.Notice != "" {
		return iam.StepNotice
	}
	return 0
}

// SignInFinished is the type of the audit entry for a sign-in that has waited for a new password or the notice.
const SignInFinished = "browser.finished"

// FinishSignInStep does one of the steps that a browser session waits for: with a password iam.StepPassword, and else iam.StepNotice.
// Invariant: only the browser that has just proven the old password, and the second factor, can replace it without entering it
// again. Its value is the iam.Browser.
type FinishSignInStep struct {
	User     iam.ID       `cbor:"1,keyasint"`
	Browser  iam.ID       `cbor:"2,keyasint"`
	Password *NewPassword `cbor:"3,keyasint,omitempty"`
	Client   string       `cbor:"4,keyasint,omitempty"` // as in StartBrowser
}

// Kind implements Command.
func (*FinishSignInStep) Kind() Kind { return kindFinishSignInStep }

// Revokes implements Command.
func (c *FinishSignInStep) Revokes() bool { return c.Password != nil }

func (c *FinishSignInStep) event() Event {
	if c.Password != nil {
		return Event{"password.changed", c.User.String()}
	}
	return Event{"notice.accepted", c.User.String()}
}

// Validate implements Command.
func (c *FinishSignInStep) Validate() error {
	if c.Password != nil {
		return c.Password.validate()
	}
	return nil
}

func (c *FinishSignInStep) apply(tx *store.Tx, m Meta) (any, error) {
	step := iam.StepNotice
	if c.Password != nil {
		step = iam.StepPassword
	}
	b, ok := tx.Browser(c.Browser)
	if !ok || b.UserID != c.User || b.ExpiresAt <= m.At || b.Steps&step == 0 || admit(tx, m, access.AfterSteps(&tx.Reader, b)) != access.Admitted {
		return nil, signedOut()
	}
	if c.Password != nil {
		if _, err := (&ChangePassword{ID: c.User, New: *c.Password, KeepBrowser: b.ID}).apply(tx, m); err != nil {
			return nil, err
		}
	}
	if b.Steps &^= step; b.Steps == 0 {
		limitSignIns(tx, m, b.UserID, b.ID)
		record(tx, m, subject{Event: Event{SignInFinished, b.UserID.String()}, notes: iam.AuditNotes{Client: browserClient(tx, c.Client, b)}}, nil)
	}
	b = b.Active(m.At)
	tx.PutBrowser(b)
	return b, nil
}
