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
	// The first factor is either Name and Password, or Token, or Resumed.
	Name     string // username or email address, as it was typed
	Password string
	Token    string // from an earlier SecondFactorNeeded
	Resumed  *Resumed

	// Code is the one-time code of a second factor, if the user has entered one.
	Code string
	// SecondFactor checks a second factor that is not a code, such as a passkey. It may be nil.
	SecondFactor func(context.Context) (fsm.Proof, error)

	Client string     // the client_id of the application whose access rules apply, if any
	Visit  string     // identifies the browser on the hosted pages; see Place
	Origin fsm.Origin // includes the address by which failures are throttled
	Peer   *Peer      // nil for an ordinary caller

	// KnowsNTHash replaces Password in MS-CHAPv2, which works with device passwords only. It is called with the NT hash
	// of each device password, and reports whether the caller's response matches that hash.
	KnowsNTHash func(hash []byte) bool
	// ByEAP is true if a phone or laptop has stored the password and will send it again; see iam.PasswordModes.
	ByEAP bool
	// UsedDevicePassword is called with the device password that was accepted. It may be nil.
	UsedDevicePassword func(iam.APIKey)
	// UsedCode is called with the second factor whose code was accepted over LDAP or RADIUS. It may be nil.
	UsedCode func(factor iam.ID)
	// CanAskForCode is true if the protocol can continue after a SecondFactorNeeded, as RADIUS does with a challenge.
	CanAskForCode bool

	// ByBackend is true if Client is confidential, has authenticated, and calls from its own address.
	ByBackend bool

	// OnPage is true if the user is on the sign-in page, which can ask for a new password afterwards.
	OnPage bool

	// Open opens a session, with a command that admits the user and spends the proofs. If it fails, it may be called a
	// second time. It is nil for a sign-in without a session, as with LDAP and RADIUS.
	Open func(ctx context.Context, user iam.ID, proofs []fsm.Proof) error

	byProtocol *iam.Client // the client, if it has a Protocol

	mayRecall    bool // a recently verified password may be accepted without hashing; see rememberedPasswords
	endsInCode   bool // Code was split off the end of Password, but may really be a part of the password
	waivesFactor bool // the client admits users without their second factor
}

// Resumed is a sign-in on the hosted pages that continues with the second factor.
type Resumed struct {
	User iam.User
	// First is the proof of the first factor, as returned by Passed. It is nil if the user is already signed in, and
	// adds a second factor to that session.
	First *fsm.Proof
}

// Peer describes the caller to the throttle. Use a new Peer for each request.
type Peer struct {
	Unlimited  bool                   // the caller is the operator, who is never throttled
	Report     func(quorum.Admission) // receives how much of a limit is left; may be nil
	InLoadTest func(user iam.ID) bool // whether a load test lifts the user's limit on successful sign-ins; may be nil
	Returning  string                 // the browser's ReturningCookie, if it has one

	counted bool
}

// Counted reports whether the request has reached the throttle in Authenticate. If so, the caller must not count its
// failure again.
func (p *Peer) Counted() bool { return p != nil && p.counted }

// Authenticate performs a complete sign-in. It checks the node's lease, throttles the address, verifies the password
// locally or in the directory, checks the second factor, applies the access rules and records the audit entry.
//
// If a second factor is missing, the error is a *SecondFactorNeeded, which says how to continue. All other refusals
// are of type *iam.Error.
func (s *Service) Authenticate(ctx context.Context, a Attempt) (access.Subject, error) {
	if err := s.State.RequireLease(ctx); err != nil {
		return access.Subject{}, err
	}

	if a.Open == nil {
		return s.authenticateWithoutSession(ctx, a)
	}

	subject, err := s.authenticateThrottled(ctx, a)
	err = s.withLockout(a, err)
	return subject, s.busy.pace(ctx, err)
}

// authenticateThrottled waits for the attempt's turn, verifies it, and counts a failure against the caller's limits.
func (s *Service) authenticateThrottled(ctx context.Context, a Attempt) (access.Subject, error) {
	a.Peer = cmp.Or(a.Peer, new(Peer))
	a.Peer.counted = true

	needsHash := a.Password != "" && !a.mayRecall
	if needsHash {
		if err := s.Hasher.RefuseIfBusy(ctx); err != nil {
			return access.Subject{}, err
		}
	}

	guess := s.guessOf(a)
	leave, err := s.waitForTurn(ctx, a, guess)
	if err != nil {
		return access.Subject{}, err
	}
	defer leave()

	// Other attempts may use up the limit while this one waits for the hasher.
	ctx = secret.WithRecheck(ctx, guess.stillAllowed)

	if a.mayRecall {
		cached, err := s.admitInBurst(ctx, a, guess)
		if err != nil {
			return access.Subject{}, err
		}
		if cached != nil {
			return *cached, nil
		}
	}

	// The digits that look like a code may be the end of the password.
	if a.endsInCode {
		whole, err := s.isWholePassword(ctx, a)
		if err != nil {
			return access.Subject{}, err // continuing could count a correct password as a failure
		}
		if whole {
			a.Password += a.Code
			a.Code = ""
		}
	}

	began := s.State.Stamp(s.Now())
	user, proofs, err := s.verifyAndOpen(ctx, a, guess)

	// A concurrent sign-in may have upgraded the same weak hash first. Verify the password against the new hash.
	triedRehash := len(proofs) == 1 && proofs[0].Rehashed != "" && a.Password != ""
	if triedRehash && iam.CodeOf(err) == iam.InvalidGrant {
		user, proofs, err = s.verifyAndOpen(ctx, a, guess)
	}

	refusedAfterFirstFactor := err != nil && len(proofs) > 0 && a.Resumed == nil
	if refusedAfterFirstFactor {
		err = s.AskSecondFactor(err, user, proofs[0], a.place())
	}

	if err := guess.Settle(err); err != nil {
		return access.Subject{}, err
	}

	return s.resolveSignedIn(a, user, proofs, began)
}

// waitForTurn checks the caller's limit on failures, and then queues the attempt behind others from the same address.
// Call leave when the attempt is over.
func (s *Service) waitForTurn(ctx context.Context, a Attempt, guess Guess) (leave func(), err error) {
	if err := guess.Allow(); err != nil {
		return nil, err
	}

	// A second step keeps its place even under overload: it needs no hash, and users should not have to repeat it.
	isSecondStep := a.Token != "" || a.Resumed != nil
	if isSecondStep {
		ctx = wait.WithoutCaller(ctx)
	}

	leave, err = guess.Queue(ctx)
	if err != nil {
		return nil, s.Hasher.CountRefusal(err)
	}
	return leave, nil
}

// resolveSignedIn loads the roles and groups of a user who has just signed in. It caches the result for admitInBurst,
// unless the password or the user's access expires within the second in which the attempt began.
func (s *Service) resolveSignedIn(a Attempt, id iam.ID, proofs []fsm.Proof, began state.Stamp) (access.Subject, error) {
	subject, _, err := state.Get(s.State, func(r *store.Reader) (access.Subject, bool) {
		user, exists := r.User(id)
		subject := access.Resolve(r, user)

		cacheable := a.mayRecall &&
			proofs[0].Method == fsm.ByPassword &&
			s.passwordOutlastsSecond(began, user) &&
			outlastsSecond(r, began, &subject, access.ClientNamed(r, a.Client))
		if cacheable {
			key := burstKey{client: a.Client, name: a.Name, byEAP: a.ByEAP}
			s.bursts.passwords.Put(began, key, &subject)
		}

		return subject, exists
	})
	return subject, err
}

func (a Attempt) place() Place { return Place{Visit: a.Visit, Client: a.Client} }

// address returns the caller's IP address, or the zero Addr if there is none, as on a Unix socket.
func (a Attempt) address() netip.Addr {
	address, _ := netip.ParseAddr(a.Origin.IP)
	return address
}

// guessOf selects the limits against which a failure of the attempt counts.
func (s *Service) guessOf(a Attempt) Guess {
	if a.Peer.Unlimited {
		return Guess{}
	}

	if a.Name == "" && a.Token == "" {
		a.Name = " " // PasswordGuess would not count an attempt with an empty name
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

// verifyAndOpen verifies the factors of the attempt and calls a.Open. If all factors are correct, it returns their
// proofs, even if a.Open fails.
func (s *Service) verifyAndOpen(ctx context.Context, a Attempt, guess Guess) (iam.ID, []fsm.Proof, error) {
	user, proofs, err := s.verifyFirstFactor(ctx, a, guess)
	if err != nil {
		return user.ID, nil, err
	}

	presentsSecondFactor := a.SecondFactor != nil || a.Code != "" || a.Resumed != nil
	if presentsSecondFactor {
		second, err := s.verifySecondFactor(ctx, a, user)
		if err != nil {
			return user.ID, nil, err
		}
		proofs = append(proofs, second)
	}

	a.Origin.Diagnosis.About(user.ID)
	if err := a.Open(ctx, user.ID, proofs); err != nil {
		return user.ID, proofs, err
	}

	if proofs[len(proofs)-1].Method == fsm.ByRecovery {
		w := s.Letters().To(a.Origin, user)
		w.AlertWithOwnAdvice(w.Mail.RecoveryUsed, "time", w.Moment(s.Now().Std()))
	}
	return user.ID, proofs, nil
}

// verifyFirstFactor verifies the password, or the evidence that an earlier step of this sign-in has verified it.
func (s *Service) verifyFirstFactor(ctx context.Context, a Attempt, guess Guess) (iam.User, []fsm.Proof, error) {
	if a.Resumed != nil {
		if a.Resumed.First == nil {
			return a.Resumed.User, nil, nil
		}
		return a.Resumed.User, []fsm.Proof{*a.Resumed.First}, nil
	}

	var (
		user  iam.User
		first fsm.Proof
		err   error
	)
	if a.Token != "" {
		user, first, err = s.Passed(ctx, a.Token, a.place())
	} else {
		user, first, err = s.checkPassword(ctx, a)
	}
	if err != nil {
		return user, nil, err
	}

	// Successful sign-ins are limited too, because each costs a hash and a log entry. A remembered password costs
	// neither, so only the limit on failures applies to it.
	exempt := s.recalls(a, user) || (a.Peer.InLoadTest != nil && a.Peer.InLoadTest(user.ID))
	if exempt {
		err = guess.Allow()
	} else {
		err = guess.Proven(user.ID)
	}
	return user, []fsm.Proof{first}, err
}

func (s *Service) verifySecondFactor(ctx context.Context, a Attempt, user iam.User) (fsm.Proof, error) {
	if a.SecondFactor != nil {
		return a.SecondFactor(ctx)
	}
	return s.checkCodeOnce(ctx, a, user)
}
