package login

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// The time that a user has for the second factor after a correct password. On a page, they may have to install an app
// first.
const (
	PassedLifetime     = 5 * time.Minute
	PassedLifetimePage = 20 * time.Minute
)

// SecondFactorNeeded refuses a login whose first proof was right, because the second factor is missing.
type SecondFactorNeeded struct {
	Refusal *iam.Error
	User    iam.ID
	Token   string   // continues the login; see Passed
	Methods []string // the user's second factors; if there are none, the user must set one up
}

// The methods of SecondFactorNeeded.
const (
	MethodOTP      = "otp"           // a code of an authenticator app
	MethodRecovery = "recovery_code" // one of the codes that were shown with the first factor
	MethodPasskey  = "passkey"       // on the sign-in page alone
	MethodEmail    = "email"         // a code that SendCode sends to the mailbox …
	MethodSMS      = "sms"           // … or to the phone
)

var methodNames = map[iam.FactorKind]string{
	iam.FactorTOTP:     MethodOTP,
	iam.FactorRecovery: MethodRecovery,
	iam.FactorPasskey:  MethodPasskey,
	iam.FactorEmail:    MethodEmail,
	iam.FactorSMS:      MethodSMS,
}

func (n *SecondFactorNeeded) Error() string { return n.Refusal.Error() }

// Unwrap gives the refusal.
func (n *SecondFactorNeeded) Unwrap() error { return n.Refusal }

// Place is where a user logs in. A login that began in one place cannot continue in another, or users could be tricked
// into finishing somebody else's login.
type Place struct {
	Visit  string // on the pages: what only this browser knows
	Client string // at the API: the client_id; "" where none was named
}

// bound returns the data that ties a sealed login to this place.
func (p Place) bound() []byte {
	if p.Visit != "" {
		return []byte("browser " + p.Visit)
	}
	return []byte("client " + p.Client)
}

func (p Place) patience() time.Duration {
	if p.Visit != "" {
		return PassedLifetimePage
	}
	return PassedLifetime
}

// AskSecondFactor turns the refusal of a login that lacks a second factor into a SecondFactorNeeded, and returns every other error
// as it is.
func (s *Service) AskSecondFactor(err error, user iam.ID, first fsm.Proof, at Place) error {
	var refusal *iam.Error
	if !errors.As(err, &refusal) || refusal.Code != iam.SecondFactorRequired && refusal.Code != iam.SecondFactorUnset {
		return err
	}

	methods, err := s.Methods(user)
	if err != nil {
		return err
	}

	meta, err := s.State.Store.Meta()
	if err != nil {
		return err
	}

	token := s.sealPassed(user, first, at, meta.Index)
	return &SecondFactorNeeded{Refusal: refusal, User: user, Token: token, Methods: methods}
}

// Methods are the ways in which somebody can prove a second factor.
func (s *Service) Methods(user iam.ID) (methods []string, err error) {
	all, err := s.FactorsOf(user)
	for _, f := range all {
		if name := methodNames[f.Kind]; !slices.Contains(methods, name) {
			methods = append(methods, name)
		}
	}

	if err != nil || len(methods) == 0 {
		return nil, err
	}

	_, hasCode, err := s.oneTimeCodeOf(user)
	if hasCode {
		methods = append(methods, MethodOneTimeCode)
	}
	return methods, err
}

// passed records the first factor that a user has proven. It travels sealed between the two steps of a login, so that
// any node can handle the second step.
type passed struct {
	User  iam.ID   `cbor:"1,keyasint"`
	Hash  []byte   `cbor:"2,keyasint"` // SHA-256 of the stored hash that the password matched; empty after another first proof
	Until iam.Time `cbor:"4,keyasint"`
	// First is the proof. For a password, its Hash is cleared, because the hash must not leave the node.
	First fsm.Proof `cbor:"5,keyasint"`
	Index uint64    `cbor:"6,keyasint,omitempty"` // that the node had applied; 0 from an earlier release
}

const purposePassed = "password passed"

// sealPassed returns the token with which a user continues the login after the first factor.
func (s *Service) sealPassed(user iam.ID, first fsm.Proof, at Place, index uint64) string {
	p := passed{User: user, First: first, Until: s.Now().Add(at.patience()), Index: index}
	if first.Method == fsm.ByPassword {
		digest := secret.DigestOf(first.Hash)
		p.Hash, p.First.Hash = digest[:], ""
	}
	return s.Web.Seal(purposePassed, store.Encode(p), at.bound(), s.Now())
}

// Passed opens a token from SecondFactorNeeded, and returns the user and the proof of the first factor. If that factor
// was a password, it must still be the user's password.
func (s *Service) Passed(ctx context.Context, text string, at Place) (user iam.User, first fsm.Proof, err error) {
	tooLate := iam.Errorf(iam.InvalidGrant, "The login took too long or the password was changed: log in again.")
	var p passed
	plain, ok := s.Web.Open(purposePassed, text, at.bound(), s.Now())
	if !ok || store.Decode(plain, &p) != nil || p.Until < s.Now() {
		return user, first, tooLate
	}

	_, voided, err := state.Get(s.State, func(r *store.Reader) (struct{}, bool) {
		pending := access.Pending{
			Since:    p.Index,
			User:     p.User,
			Client:   access.ClientNamed(r, at.Client),
			Provider: p.First.Provider,
		}

		return struct{}{}, p.Index != 0 && access.Voided(access.Moment{
			State: r,
			Now:   s.Now(),
		}, pending)
	})
	if err != nil {
		return user, first, err
	}
	if voided {
		return user, first, iam.Errorf(iam.InvalidGrant, "This sign-in was canceled before you finished it, for example because all of your sessions were revoked. Sign in again.")
	}

	for range 2 {
		if user, err = s.UserByID(p.User); err != nil {
			return user, first, err
		}
		if p.First.Method != fsm.ByPassword {
			return user, p.First, nil
		}
		if digest := secret.DigestOf(user.PasswordHash); bytes.Equal(digest[:], p.Hash) {
			p.First.Hash = user.PasswordHash
			return user, p.First, nil
		}
		if err := s.State.CatchUp(ctx); err != nil {
			return user, first, err
		}
	}
	return user, first, tooLate
}
