package fsm

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MaxBrowsers limits the browsers in which a user is signed in at a time. The oldest is evicted to make room.
const MaxBrowsers = 20

// StartBrowser signs a user in at the hosted pages. Invariant: as in StartSession, only an active user who is not
// locked is admitted, and only if every proof is still valid. The browser's previous login ends. Its value is the
// iam.Browser.
type StartBrowser struct {
	Browser  iam.Browser `cbor:"1,keyasint"`
	Proofs   []Proof     `cbor:"2,keyasint"`
	Replaces iam.ID      `cbor:"3,keyasint,omitzero"`  // the previous browser session
	Client   string      `cbor:"4,keyasint,omitempty"` // the application of the sign-in; only for the audit log
}

// Revokes implements sometimesRevoking.
func (c *StartBrowser) Revokes() bool { return !c.Replaces.IsZero() }

func (c *StartBrowser) event() Event { return Event{"browser.started", c.Browser.UserID.String()} }

// Validate implements Command.
func (c *StartBrowser) Validate() error {
	b := c.Browser
	if b.ID.IsZero() || len(b.Secret) != sha256.Size || b.IdleSeconds <= 0 || b.EndsAt <= 0 {
		return iam.Errorf(iam.InternalError, "A browser session needs an id, the hash of its cookie and an expiry time.")
	}
	if len(b.AMR) > 0 || b.ACR != "" {
		return iam.Errorf(iam.InternalError, "A new browser session must not set amr or acr. Keystone derives both from the credentials that it has verified.")
	}
	return validateProofs(c.Proofs)
}

// recognisesItself tells whether a retry can be detected without a stored outcome. The browser session identifies the retry. If that session
// is gone, the passkey's spent challenge prevents a second login.
func (c *StartBrowser) recognisesItself() bool {
	return slices.ContainsFunc(c.Proofs, func(p Proof) bool { return p.Method == ByPasskey })
}

func (c *StartBrowser) apply(tx *store.Tx, m Meta) (any, error) {
	if b, exists := tx.Browser(c.Browser.ID); exists && c.recognisesItself() && b.UserID == c.Browser.UserID && equal(b.Secret, c.Browser.Secret) {
		return b, nil
	}

	u, how, err := admitLogin(tx, m, c.Browser.UserID, "", c.Proofs, assurance{})
	if err != nil {
		return nil, err
	}

	if _, exists := tx.Browser(c.Browser.ID); exists {
		return nil, iam.Errorf(iam.Conflict, "Keystone generated a browser session id that is already in use. Sign in again.")
	}
	if old, ok := tx.Browser(c.Replaces); ok {
		retireBrowser(tx, m, old)
	}

	if tx.HasBrowsers(u.ID, MaxBrowsers) { // else there is no need to read them
		if open := tx.BrowsersOf(u.ID, MaxBrowsers); len(open) == MaxBrowsers {
			retireBrowser(tx, m, open[0])
		}
	}

	b := c.Browser
	b.AMR, b.ACR, b.AuthTime, b.KnownDevice = how.amr, how.acr, m.At, how.known
	b.IP, b.UserAgent = m.IP, m.UserAgent
	b.CreatedAt, b.Index = m.At, m.Index
	b.PreviousSignIn = u.LastLogin

	b.SAML, b.OpenedBy = samlLogin(c.Proofs, nil), how.openedBy
	b.Steps = passwordStep(tx, m, u, c.Proofs) | noticeStep(tx)
	b = b.Active(m.At)
	if b.Steps == 0 {
		limitSignIns(tx, m, u.ID, b.ID)
	}

	tx.PutBrowser(b)
	loggedIn(tx, m, u, c.Proofs)
	return b, nil
}

func validateProofs(proofs []Proof) error {
	if len(proofs) == 0 {
		return iam.Errorf(iam.InternalError, "A sign-in needs at least one verified credential.")
	}

	for _, p := range proofs {
		if err := p.validate(); err != nil {
			return err
		}
	}
	return nil
}

// ProveBrowser records that the user of a browser session has authenticated again, and changes the secret of the
// session's cookie. Invariant: as in StartBrowser, and the browser has presented the current secret. Its value is the
// iam.Browser.
type ProveBrowser struct {
	ID     iam.ID  `cbor:"1,keyasint"`
	Secret []byte  `cbor:"2,keyasint"` // the digest of the current secret
	Next   []byte  `cbor:"3,keyasint"` // the digest of the new secret
	Proofs []Proof `cbor:"4,keyasint"`
	Client string  `cbor:"5,keyasint,omitempty"` // as in StartBrowser
}

func (c *ProveBrowser) event() Event { return Event{"browser.proved", c.ID.String()} }

// Validate implements Command.
func (c *ProveBrowser) Validate() error {
	if c.ID.IsZero() || len(c.Secret) != sha256.Size || len(c.Next) != sha256.Size {
		return iam.Errorf(iam.InternalError, "The command to update a browser session needs the session's id and the hashes of its old and new cookies.")
	}
	return validateProofs(c.Proofs)
}

func (c *ProveBrowser) apply(tx *store.Tx, m Meta) (any, error) {
	b, ok := tx.Browser(c.ID)
	if !ok || b.ExpiresAt <= m.At || !equal(b.Secret, c.Secret) {
		return nil, badGrant()
	}

	before := assurance{amr: b.AMR, acr: b.ACR, openedBy: b.OpenedBy}
	if slices.ContainsFunc(c.Proofs, Proof.isFirst) {
		before = assurance{} // a login from the beginning, which needs the second factor again
		b.Renewed = m.Index
	}

	u, how, err := admitLogin(tx, m, b.UserID, "", c.Proofs, before)
	if err != nil {
		return nil, err
	}

	b.AMR, b.ACR, b.KnownDevice, b.Secret = how.amr, how.acr, how.known, c.Next
	b.SAML, b.OpenedBy = samlLogin(c.Proofs, b.SAML), how.openedBy
	if strength(tx, b.UserID, c.Proofs, assurance{}).acr != "" { // a code alone adds to the earlier login, but does not renew it
		b.AuthTime = m.At
		b.Steps |= noticeStep(tx)
	}

	b.Steps |= passwordStep(tx, m, u, c.Proofs)
	b = b.Active(m.At)
	tx.PutBrowser(b)
	loggedIn(tx, m, u, c.Proofs)
	return b, nil
}

// samlLogin returns the login at a SAML identity provider that one of the proofs comes from. If there is none, it
// returns before.
func samlLogin(proofs []Proof, before *iam.SAMLLogin) *iam.SAMLLogin {
	for _, p := range proofs {
		if p.SAML != nil {
			return p.SAML
		}
	}
	return before
}

// inheritLogin gives a session the login of its browser.
func inheritLogin(s *iam.Session, b iam.Browser) {
	s.AMR, s.ACR, s.AuthTime, s.KnownDevice, s.OpenedBy = b.AMR, b.ACR, b.AuthTime, b.KnownDevice, b.OpenedBy
	s.IP, s.UserAgent = b.IP, b.UserAgent
	s.Offline = s.Offline && !b.Shared
}

func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// EndBrowsers signs a user out of one browser, or ends browser sessions that have expired. The sessions of their
// applications end too, except for those with offline access. Its value is the number of browser sessions that ended.
type EndBrowsers struct {
	User    iam.ID `cbor:"1,keyasint,omitzero"` // set either User and Browser, or Expired
	Browser iam.ID `cbor:"2,keyasint,omitzero"`
	Expired int    `cbor:"3,keyasint,omitempty"` // the most expired browser sessions to end

	// Trusted and Resumed come from the leader's store.Aging. If they are 0, the state's clock is trusted.
	Trusted iam.Time `cbor:"710,keyasint,omitempty"`
	Resumed iam.Time `cbor:"711,keyasint,omitempty"`
}

func (c *EndBrowsers) event() Event {
	if c.Expired > 0 {
		return Event{}
	}
	return Event{"browser.ended", c.User.String()}
}

// Validate implements Command.
func (c *EndBrowsers) Validate() error {
	if (c.User.IsZero() || c.Browser.IsZero()) == (c.Expired == 0) || c.Expired < 0 {
		return iam.Errorf(iam.InternalError, "The command must either end one specific browser session or clean up a given number of expired ones, but not both.")
	}
	return nil
}

// maxEndedBrowsers bounds the expired browser sessions that one command ends: each may have sessions of many applications.
const maxEndedBrowsers = 5

func (c *EndBrowsers) apply(tx *store.Tx, m Meta) (any, error) {
	if c.Expired > 0 {
		over := tx.AgedBrowsers(store.Aging{
			Now:     m.At,
			Trusted: cmp.Or(c.Trusted, m.At),
			Resumed: c.Resumed,
		}, min(c.Expired, maxEndedBrowsers))
		for _, b := range over {
			retireBrowser(tx, m, b)
		}
		return len(over), nil
	}

	b, ok := tx.Browser(c.Browser)
	if !ok || b.UserID != c.User {
		return 0, nil
	}

	endBrowser(tx, m, b)
	return 1, nil
}

// usedInBrowser records that an application was used in a browser, so that the browser's login does not time out. It
// writes at most once a minute. For shared computers, see iam.Browser.UsedByProgram.
func usedInBrowser(tx *store.Tx, m Meta, s iam.Session) {
	if s.Offline {
		return // it may be used long after the browser was closed
	}
	if b, ok := tx.Browser(s.Browser); ok && !b.Shared && b.ExpiresAt > m.At && m.At.Sub(b.LastActivity) >= time.Minute {
		tx.PutBrowser(b.Active(m.At))
	}
}

// endBrowser ends a browser session. Applications are notified even if they keep their offline access.
func endBrowser(tx *store.Tx, m Meta, b iam.Browser) {
	for _, s := range tx.SessionsOf(b.UserID, MaxSessions+1) {
		switch {
		case s.Browser != b.ID, s.Kept:
		case s.Offline:
			notify(tx, m, s)
		default:
			endSession(tx, m, s)
		}
	}

	removeBrowser(tx, m, b)
}

// removeBrowser removes a browser session whose other sessions have ended, and notifies its applications.
func removeBrowser(tx *store.Tx, m Meta, b iam.Browser) {
	notifyAll(tx, m, b)
	tx.DeleteBrowser(b.ID)
}

// useSharedBrowser restarts the idle time on a shared computer, unless it has run out.
func useSharedBrowser(tx *store.Tx, m Meta, id iam.ID) error {
	b, open := tx.Browser(id)
	if !open || !b.Shared || b.ExpiresAt <= m.At {
		return signedOut()
	}
	tx.PutBrowser(b.Active(m.At))
	return nil
}

// passwordStep is iam.StepPassword if a login has used a password that must be replaced.
func passwordStep(tx *store.Tx, m Meta, u iam.User, proofs []Proof) iam.SignInStep {
	if !slices.ContainsFunc(proofs, func(p Proof) bool { return p.Method == ByPassword }) {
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

// FinishSignInStep completes one of the steps that a browser session waits for: iam.StepPassword if Password is set,
// and otherwise iam.StepNotice. Invariant: only the browser that has just proven the old password and the second factor
// can replace the password without entering it again. Its value is the iam.Browser.
type FinishSignInStep struct {
	User     iam.ID       `cbor:"1,keyasint"`
	Browser  iam.ID       `cbor:"2,keyasint"`
	Password *NewPassword `cbor:"3,keyasint,omitempty"`
	Client   string       `cbor:"4,keyasint,omitempty"` // as in StartBrowser
}

// Revokes implements sometimesRevoking.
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

	b.Steps &^= step
	if b.Steps == 0 {
		limitSignIns(tx, m, b.UserID, b.ID)
		record(tx, m, subject{
			Event: Event{SignInFinished, b.UserID.String()},
			notes: iam.AuditNotes{Client: browserClient(tx, c.Client, b), Provider: providerInAudit(tx, m, c)},
		}, nil)
	}

	b = b.Active(m.At)
	tx.PutBrowser(b)
	return b, nil
}
