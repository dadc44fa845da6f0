package login

import (
	"cmp"
	"context"
	"net/netip"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Attempt is one attempt to sign in with a password, over any protocol.
type Attempt struct {
	Name     string // username or email address, as it was typed
	Password string
	Token    string   // in place of name and password: the Token of an earlier SecondFactorNeeded
	Resumed  *Resumed // in place of all three

	Code string // of the second factor, if the person has entered one
	// SecondFactor checks a second factor that is not a code, such as a passkey. It may be nil.
	SecondFactor func(context.Context) (fsm.Proof, error)

	Client string     // the client_id of the application whose access rules apply; "" = none
	Visit  string     // on the hosted pages: see Place
	Origin fsm.Origin // with the address by which failures are throttled
	Peer   *Peer      // nil for an ordinary caller
	// KnowsNTHash takes the place of Password in MS-CHAPv2, which works with device passwords only. It is asked about the NT hash of each
	// one, and tells whether the caller's response fits.
	KnowsNTHash func(hash []byte) bool
	// ByEAP says that a phone or laptop has stored the password and will repeat it; see iam.PasswordModes.
	ByEAP bool
	// UsedDevicePassword is told which device password was accepted. It may be nil.
	UsedDevicePassword func(iam.APIKey)
	// UsedCode is told that an LDAP or RADIUS client has accepted a code, and of which second factor. It may be nil.
	UsedCode func(factor iam.ID)
	// CanAskForCode says that the protocol can go on after a SecondFactorNeeded, as RADIUS does with a challenge.
	CanAskForCode bool

	// ByBackend says that Client is confidential, has authenticated, and calls from its own address.
	ByBackend bool

	// OnPage says that the person is on the sign-in page, which can ask for a new password afterwards.
	OnPage bool

	// Open opens a session, with a command that admits the user and spends the proofs. It may be called twice, if the first
	// call was refused. Nil means a sign-in without a session, as for LDAP and RADIUS.
	Open func(ctx context.Context, user iam.ID, proofs []fsm.Proof) error

	byProtocol *iam.Client // the client, if it has a Protocol

	mayRecall    bool // see rememberedPasswords
	endsInCode   bool // Code was split off the end of Password, and may be a part of it
	waivesFactor bool // the client admits people without the second factor that they have
}

// Resumed is a sign-in on the hosted pages that has come to the second factor.
type Resumed struct {
	User  iam.User
	First *fsm.Proof // as Passed has returned it; nil if the person is signed in and adds a second factor to that session
}

// Peer is what a protocol knows about the caller, as far as it matters to the throttle. Use a new one for each request.
type Peer struct {
	Unlimited  bool                   // it is the operator
	Report     func(quorum.Admission) // is told how much of a limit is left; may be nil
	InLoadTest func(user iam.ID) bool // whether a load test lifts the limit on the user's successful sign-ins; may be nil
	Returning  string                 // the browser's ReturningCookie, if it has one

	counted bool
}

// Counted tells whether the request has reached the throttle of Authenticate, so that its failure must not be counted again.
func (p *Peer) Counted() bool { return p != nil && p.counted }

// Authenticate is a complete sign-in. It checks the node's lease, throttles the address, verifies the password or asks the directory,
// checks the second factor, has the user admitted, and sees to the audit entry.
//
// If a second factor is missing, the error is a *SecondFactorNeeded, which says how to go on. All other refusals are *iam.Error.
func (s *Service) Authenticate(ctx context.Context, a Attempt) (access.Subject, error) {
	if err := s.State.RequireLease(ctx); err != nil {
		return access.Subject{}, err
	}
	if a.Open == nil {
		return s.authenticateWithoutSession(ctx, a)
	}
	subject, err := s.authenticateThrottled(ctx, a)
	return subject, s.busy.pace(ctx, s.withLockout(a, err))
}

func (s *Service) authenticateThrottled(ctx context.Context, a Attempt) (access.Subject, error) {
	a.Peer = cmp.Or(a.Peer, new(Peer))
	a.Peer.counted = true
	if a.Password != "" && !a.mayRecall { // a remembered password needs no hash
		if err := s.Hasher.RefuseIfBusy(ctx); err != nil {
			return access.Subject{}, err
		}
	}
	guess := s.guessOf(a)
	if err := guess.Allow(); err != nil {
		return access.Subject{}, err
	}
	queued := ctx
	if a.Token != "" || a.Resumed != nil { // a second factor needs no hash, and nobody should have to enter it twice
		queued = wait.WithoutCaller(ctx)
	}
	leave, err := guess.Queue(queued)
	if err != nil {
		return access.Subject{}, s.Hasher.CountRefusal(err)
	}
	defer leave()
	ctx = secret.WithRecheck(ctx, guess.stillAllowed)
	if a.mayRecall {
		if subject, err := s.admitInBurst(ctx, a, guess); err != nil {
			return access.Subject{}, err
		} else if subject != nil {
			return *subject, nil
		}
	}
	if a.endsInCode {
		if whole, err := s.isWholePassword(ctx, a); err != nil { // going on could count a right password as a wrong one
			return access.Subject{}, err
		} else if whole {
			a.Password, a.Code = a.Password+a.Code, ""
		}
	}
	began := s.State.Stamp(s.Now())
	user, proofs, err := s.proveAndOpen(ctx, a, guess)
	if lostRehash := len(proofs) == 1 && proofs[0].Rehashed != "" && a.Password != "" && iam.CodeOf(err) == iam.InvalidGrant; lostRehash {
		// Another sign-in has replaced the weak hash in between, so the password must be checked against the new one.
		user, proofs, err = s.proveAndOpen(ctx, a, guess)
	}
	if err != nil && len(proofs) > 0 && a.Resumed == nil {
		err = s.AskSecondFactor(err, user, proofs[0], a.place())
	}
	if err := guess.Settle(err); err != nil {
		return access.Subject{}, err
	}
	subject, _, err := state.Get(s.State, func(r *store.Reader) (access.Subject, bool) {
		u, exists := r.User(user)
		subject := access.Resolve(r, u)
		byLastingPassword := a.mayRecall && proofs[0].Method == fsm.ByPassword && s.passwordOutlastsSecond(began, u)
		if byLastingPassword && outlastsSecond(r, began, &subject, access.ClientNamed(r, a.Client)) {
			s.bursts.passwords.Put(began, burstKey{client: a.Client, name: a.Name, byEAP: a.ByEAP}, &subject)
		}
		return subject, exists
	})
	return subject, err
}

func (a Attempt) place() Place { return Place{Visit: a.Visit, Client: a.Client} }

// address is invalid if the caller has none, as on a Unix socket.
func (a Attempt) address() netip.Addr {
	address, _ := netip.ParseAddr(a.Origin.IP)
	return address
}

// guessOf names the limits under which a failure of the attempt counts.
func (s *Service) guessOf(a Attempt) Guess {
	if a.Peer.Unlimited {
		return Guess{}
	}
	if a.Name == "" && a.Token == "" {
		a.Name = " " // without a name, PasswordGuess would count nothing
	}
	if a.byProtocol != nil {
		return s.guessByProtocol(a, a.byProtocol)
	}
	guess := s.PasswordGuess(a.address(), a)
	if a.ByBackend && s.Throttle.FavorsBackends() {
		guess = s.backendGuess(a)
	}
	guess.Report = a.Peer.Report
	return guess
}

// proveAndOpen checks what was presented and calls Open. It returns the proofs only if it has come that far.
func (s *Service) proveAndOpen(ctx context.Context, a Attempt, guess Guess) (iam.ID, []fsm.Proof, error) {
	user, proofs, err := s.proveFirst(ctx, a, guess)
	if err == nil && (a.SecondFactor != nil || a.Code != "" || a.Resumed != nil) {
		var second fsm.Proof
		if a.SecondFactor != nil {
			second, err = a.SecondFactor(ctx)
		} else {
			second, err = s.checkCodeOnce(ctx, a, user)
		}
		proofs = append(proofs, second)
	}
	if err != nil {
		return user.ID, nil, err
	}
	a.Origin.Diagnosis.About(user.ID)
	return user.ID, proofs, a.Open(ctx, user.ID, proofs)
}

// proveFirst checks the password, or that it was right a moment ago.
func (s *Service) proveFirst(ctx context.Context, a Attempt, guess Guess) (user iam.User, proofs []fsm.Proof, err error) {
	var first fsm.Proof
	switch {
	case a.Resumed != nil && a.Resumed.First == nil:
		return a.Resumed.User, nil, nil
	case a.Resumed != nil:
		return a.Resumed.User, []fsm.Proof{*a.Resumed.First}, nil
	case a.Token != "":
		user, first, err = s.Passed(ctx, a.Token, a.place())
	default:
		user, first, err = s.checkPassword(ctx, a)
	}
	switch {
	case err != nil:
	case s.recalls(a, user), a.Peer.InLoadTest != nil && a.Peer.InLoadTest(user.ID): // the first costs neither a hash nor a log entry
		err = guess.Allow()
	default:
		err = guess.Proven(user.ID)
	}
	return user, []fsm.Proof{first}, err
}
