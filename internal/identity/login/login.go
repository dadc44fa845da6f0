package login

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/federation"
	"github.com/keystone-auth/keystone/internal/identity/mfa"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/text/typed"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// Service logs people in. Its fields are set once, before the first call.
type Service struct {
	State    *state.State
	Hasher   *secret.Hasher
	Settings func() iam.Settings // those in force
	Limiter  *quorum.Limiter     // counts failed logins, and remembers which names they locked
	Throttle *Throttle           // limits failed sign-ins by address; nil: there are no limits
	Now      func() iam.Time
	// Refused is told of each failed login, for the audit log. Nil: nobody is.
	Refused func(iam.AuditEntry)
	Mailer  *mail.Mailer // nil: nothing is sent
	// Languages are those of emails and text messages; nil: those of the program.
	Languages *pages.Languages

	Passkeys *mfa.Passkeys
	Codes    *mfa.Codes
	SMS      *mail.SMS         // nil: no text messages are sent
	Web      *secret.WebSealer // of logins that wait for the second factor

	Federation      *federation.Service // checks passwords with directories; nil: there are none
	slowDirectories sync.Map            // provider id → iam.Time until which sessions go on without asking it
	// Callback returns the address to which a provider sends browsers back.
	Callback func(iam.Provider) string
	// AskLeaderToConfirm returns the results of ConfirmIfLeader on all nodes.
	AskLeaderToConfirm func(ctx context.Context, provider iam.ID) []string
	confirmations      atomic.Pointer[chan confirmationRequest] // to WatchOwners; nil while it does not run
	redeeming          atomic.Int32                             // batches of refresh tokens; see IsRedeeming
	// HasRADIUSClients tells whether people can be connected without a session. Nil: they can't.
	HasRADIUSClients func() bool

	Vault      vault.Keys // seals the NT hashes of device passwords
	remembered rememberedPasswords
	bursts     bursts
	busy       busyRefusals
	records    signInRecords
}

// checkPassword checks a password, and returns the user with the proof. An unknown name and a wrong password get the
// same refusal after the same work, or anybody could enumerate the accounts. Too many failures lock a name, whether or
// not an account has it, and a locked name is refused with any password. Only a caller who knows the password learns
// that an account is disabled.
func (s *Service) checkPassword(ctx context.Context, a Attempt) (iam.User, fsm.Proof, error) {
	a.Name = s.MeantName(a.Name)
	user, known, err := s.FindByName(a.Name)
	if err != nil {
		return iam.User{}, fsm.Proof{}, err
	}
	if err := s.locked(a, user, known); err != nil {
		return iam.User{}, fsm.Proof{}, err
	}

	right := secret.Outcome{Fits: s.recalls(a, user) && s.PasswordAt(user) == ""}
	if !right.Fits {
		right, err = s.verify(ctx, user, known, a.Password)
	}
	if err == nil && !right.Fits {
		user, known, right, err = s.verifyAgain(ctx, user, a)
	}

	var theirs verdict
	if err == nil && !right.Fits {
		theirs = s.askDirectories(ctx, a, user)
	}

	if err == nil {
		err = s.locked(a, user, known) // other attempts may have locked the name; do not reveal if this one was right
	}

	switch {
	case err != nil:
		return iam.User{}, fsm.Proof{}, err
	case theirs.asked:
		return s.byDirectory(ctx, a, user, known, theirs)
	case !right.Fits:
		s.refused(a.Origin, user.ID, iam.InvalidGrant, passwordCause(user))
		return iam.User{}, fsm.Proof{}, s.failed(a, user, known)
	}

	if err := s.mayLogIn(a.Origin, user); err != nil {
		return iam.User{}, fsm.Proof{}, err
	}
	if user.MustReplacePassword(s.Settings().Passwords, s.Now()) && !a.OnPage {
		s.refused(a.Origin, user.ID, iam.PasswordExpired, iam.CausePasswordExpired)
		return iam.User{}, fsm.Proof{}, iam.ErrPasswordMustChange()
	}

	proof := fsm.Proof{Method: iam.MethodPassword, Hash: user.PasswordHash}
	if right.Replace {
		proof.Rehashed, err = s.Hasher.Hash(ctx, secret.Normal(a.Password))
	}
	return user, proof, err
}

// ErrUnconfirmed is the cause of the refusal of somebody whose e-mail address is not confirmed.
var ErrUnconfirmed = access.ErrUnconfirmed

// ErrExpired is the cause of the refusal of somebody whose account has expired.
var ErrExpired = access.ErrExpired

// mayLogIn checks whether a user who has proven their identity may log in. The error says why not.
func (s *Service) mayLogIn(o fsm.Origin, user iam.User) error {
	var decision access.Decision
	if err := s.State.Read(func(r *store.Reader) error {
		moment := access.Moment{State: r, Now: s.Now(), Settings: s.Settings}
		decision = access.Admit(moment, access.Entry{Occasion: access.FirstFactor, User: user})
		return nil
	}); err != nil || decision == access.Admitted {
		return err
	}
	return s.refuseLogin(o, user, decision)
}

// refuseLogin records a refusal in the audit log and returns it.
func (s *Service) refuseLogin(o fsm.Origin, user iam.User, decision access.Decision) error {
	refusal := decision.Refusal(user)
	s.refused(o, user.ID, iam.CodeOf(refusal), iam.Cause(decision))
	return refusal
}

// Start opens a session for somebody who has proven who they are, if every proof still holds. It returns the session as it
// was written, and the log index.
func (s *Service) Start(ctx context.Context, o fsm.Origin, session iam.Session, proofs ...fsm.Proof) (iam.Session, uint64, error) {
	if _, err := s.admitted(o, session.UserID); err != nil { // here too, so that no grant can forget it
		return session, 0, err
	}

	res, err := s.State.Propose(ctx, o, &fsm.StartSession{Session: session, Proofs: proofs})
	if err != nil {
		return session, 0, err
	}

	err = res.Decode(&session)
	return session, res.Index, err
}

// verifyAgain catches up after a wrong password, and verifies it again if the user's hash has changed. This node's
// state may have been out of date.
func (s *Service) verifyAgain(ctx context.Context, was iam.User, a Attempt) (user iam.User, known bool, right secret.Outcome, err error) {
	if err := s.State.CatchUp(ctx); err != nil {
		return user, false, right, err
	}

	user, known, err = s.FindByName(a.Name)
	if err != nil || !known || user.PasswordHash == was.PasswordHash {
		return user, known, right, err
	}

	right, err = s.verify(ctx, user, known, a.Password)
	return user, known, right, err
}

// Text that looks the same may have several spellings in Unicode: é is one character, or an e and an accent. New names
// and passwords are stored in the composed form (NFC). Older and imported ones may be in any form.

// spellings returns the forms in which a name may be stored. The typed form comes first, because the names of two older
// accounts may differ only in their form.
func spellings(name string) []string {
	ascii, unicode := typed.DomainSpellings(name)
	composed, decomposed := norm.NFC.String(name), norm.NFD.String(name)
	return slices.Compact([]string{name, composed, decomposed, NormalUsername(name), ascii, unicode})
}

// FindByName looks a user up by username or email address. A name with an @ is first looked up as an address. An
// imported user may have another user's address as their username, and would otherwise be found in that user's place.
func (s *Service) FindByName(name string) (user iam.User, known bool, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		user, known = userByName(r, name)
		return nil
	})
	return user, known, err
}

func userByName(r *store.Reader, name string) (iam.User, bool) {
	first, second := r.UserByUsername, r.UserByEmail
	if strings.Contains(name, "@") {
		first, second = second, first
	}
	if user, known := Named(first, name); known {
		return user, true
	}
	return Named(second, name)
}

// Named looks a user up by any spelling of a name.
func Named(look func(string) (iam.User, bool), name string) (user iam.User, known bool) {
	for _, spelling := range spellings(name) {
		if user, known = look(spelling); known {
			return user, true
		}
	}
	return iam.User{}, false
}

// verify compares a password with the user's. Older passwords were hashed without normalization, so the password as
// typed is tried second, and such a hash is marked for replacement. The work is the same whether or not the user
// exists.
func (s *Service) verify(ctx context.Context, user iam.User, known bool, password string) (right secret.Outcome, err error) {
	normal := secret.Normal(password)
	known = s.PasswordAt(user) == "" && known // an earlier release or an import may have stored a hash all the same
	for _, spelling := range slices.Compact([]string{normal, password}) {
		if !known {
			err = s.Hasher.VerifyNobody(ctx, spelling)
		} else {
			right, err = s.Hasher.Check(ctx, user.PasswordHash, spelling)
		}

		if errors.Is(err, secret.ErrUnusableHash) {
			err = nil // an imported hash that cannot be verified fits no password
		}
		if right.Fits && spelling != normal && !s.Hasher.Weak(user.PasswordHash) {
			right.Replace = true
		}
		if right.Fits || err != nil {
			return right, err
		}
	}
	return secret.Outcome{}, nil
}

// Lockout keeps guessers out: after so many failures in a row a name is locked for a while.
// Zero attempts mean that nothing is ever locked.
type Lockout struct {
	Attempts int
	For      time.Duration
}

func (s *Service) lockout() Lockout {
	rule := s.Settings().Lockout
	return Lockout{Attempts: int(rule.Attempts), For: time.Duration(rule.Minutes) * time.Minute}
}

// locked refuses an attempt if its name is locked. The nodes share the locks in memory, also for names without an
// account. The locks of accounts are in the log as well, so they survive a restart of all nodes.
func (s *Service) locked(a Attempt, user iam.User, known bool) error {
	until := s.lockedUntil(a.Name, user, known)
	if until <= s.Now() {
		return nil
	}
	return s.lockedOut(a.Origin, user, until)
}

func (s *Service) lockedUntil(name string, user iam.User, known bool) iam.Time {
	if s.lockout().Attempts == 0 {
		return user.LockedUntil
	}
	remembered := s.Limiter.LockedUntil(streak(name, user, known))
	if remembered > s.Now() { // a name that nobody has gets the same answer as an account
		remembered = s.endOfLock(remembered)
	}
	return max(user.LockedUntil, remembered)
}

func (s *Service) lockedOut(o fsm.Origin, user iam.User, until iam.Time) error {
	s.refused(o, user.ID, iam.AccountLocked, iam.CauseUserLocked)
	return access.LockRefusal(until)
}

// endOfLock returns when a lock after failed sign-ins ends: at until, or when somebody unlocks it if the settings say
// so.
func (s *Service) endOfLock(until iam.Time) iam.Time {
	if s.Settings().Lockout.UntilUnlocked {
		return max(until, iam.LockedUntilUnlocked)
	}
	return until
}

// failed counts a wrong password over all nodes, locks the name when it was one too many, and returns the refusal.
// Failures further apart than a lock is long do not add up.
func (s *Service) failed(a Attempt, user iam.User, known bool) error {
	refusal := iam.Errorf(iam.InvalidGrant, "The credentials are not valid.")
	if s.repeatsWrongPassword(a, user, known) {
		return repeatedGuessError{refusal}
	}

	l := s.lockout()
	if l.Attempts > 0 && s.Limiter.RecordFailure(streak(a.Name, user, known), l.For) >= l.Attempts {
		s.lock(a, user, known, l.For)
	}
	return refusal
}

// lock locks a name on all nodes. The work that only an account needs, writing its row and notifying its owner, happens
// in the background. The response time must not reveal whether there is an account.
func (s *Service) lock(a Attempt, user iam.User, known bool, duration time.Duration) {
	until := s.Now().Add(duration)
	s.Limiter.Lock(streak(a.Name, user, known), until)
	until = s.endOfLock(until)
	a.Origin.RequestID = iam.ID{} // the caller's idempotency key belongs to the login
	a.Origin.Receipts, a.Origin.Diagnosis = nil, nil
	s.Mailer.Soon(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, ProposeTimeout)
		defer cancel()

		if !known {
			s.ChangeNothing(ctx)
			return
		}

		// Until this is done, or where it cannot be, the lock is in the memory of the nodes alone.
		_, _ = s.State.Propose(ctx, a.Origin, &fsm.LockUser{
			ID:        user.ID,
			Until:     until,
			IfVersion: user.Version,
		})

		s.tellOfLock(a.Origin, user, until)

		if s.Federation != nil { // if a missing entry has caused the lock, the lock ends with the suspension
			s.CheckDirectories(ctx, []iam.ID{user.ID})
		}
	})
}

// streak returns the key under which failures are counted: those of an account since its last login, or those for a
// name without an account. A login changes the user's row, and with it the key, so a new count begins without any
// message to the other nodes.
func streak(name string, user iam.User, known bool) string {
	if !known {
		return quorum.Nobody(nameKey(name))
	}
	return streakOf(user)
}

func streakOf(user iam.User) string {
	return fmt.Sprintf("logins %s %d", user.ID, user.FailureStreak())
}

// lockMail limits the lock notices to one user, because a persistent guesser locks the account again and again.
var lockMail = ratelimit.Limit{Name: "lock_mail", Count: 3, Per: 24 * time.Hour}

func (s *Service) tellOfLock(o fsm.Origin, u iam.User, until iam.Time) {
	if !s.Mailer.Configured() || !s.Limiter.Admit("user "+u.ID.String(), lockMail).Allowed {
		return
	}

	w := s.Letters().To(o, u)
	if iam.LockHasNoEnd(until) {
		w.Tell(w.Mail.LockedUntilUnlocked)
		return
	}

	w.Tell(w.Mail.Locked, "until", w.Moment(until.Std()))
}

// UserByID returns a user, or the refusal of NoUser.
func (s *Service) UserByID(id iam.ID) (user iam.User, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		var known bool
		if user, known = r.User(id); !known {
			return NoUser()
		}
		return nil
	})
	return user, err
}

// NoUser is the refusal for a user who does not exist.
func NoUser() *iam.Error { return iam.NoSuch("user") }
