package accounts

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Owner is somebody who is logged in and changes their own account.
type Owner struct {
	ID      iam.ID
	Session iam.ID // or browser session, in which they ask
	// LoggedIn is when they logged in. It is 0 if that is unknown, or if a known device let them skip the second
	// factor.
	LoggedIn iam.Time
	Limited  bool // they ask with a token that is worth less than a credential; see access.StandsForUser
	Origin   fsm.Origin
	// RequestID is set if a second request for recovery codes with this id is to get state.ErrRepeated.
	RequestID iam.ID
	// WantsProof keeps the code or passkey response that confirmed a new factor valid for one more use; see
	// AddedFactor.Proof.
	WantsProof bool
}

// OwnerOf returns the person behind an access token.
func (s *Service) OwnerOf(ctx context.Context, origin fsm.Origin, c *token.Claims) Owner {
	id, _ := iam.ParseID(c.Subject) // the view has found its user
	o := Owner{ID: id, Session: c.SessionID, Origin: origin}
	session, open, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.Session, bool) {
		session, open := r.Session(c.SessionID)
		o.Limited = open && !access.StandsForUser(r, session, c.Scope, len(c.Sources) > 0)
		return session, open
	})
	if err == nil && open && !session.KnownDevice {
		o.LoggedIn = iam.Time(c.AuthTime * 1_000_000)
	}
	return o
}

// MayChangeFactors returns an error unless the owner may change the ways into the account: its factors, its linked
// identities and its email address.
func (s *Service) MayChangeFactors(ctx context.Context, o Owner) error {
	if o.Limited {
		return iam.Errorf(iam.Forbidden, "This token is not allowed to change the user's sign-in methods. Use the account page instead. Or sign in at /api/v1/auth/token to get a token that has all of the user's scopes.")
	}
	return s.JustLoggedIn(ctx, o)
}

// freshOwner is how long a login lets somebody change how the account is protected.
const freshOwner = 10 * time.Minute

// FreshFor returns how much longer the owner's login is recent enough for JustLoggedIn. It is negative afterwards.
func (s *Service) FreshFor(o Owner) time.Duration { return freshOwner - s.Login.Now().Sub(o.LoggedIn) }

// JustLoggedIn returns an error if the owner's login is too old or too weak. It guards actions that cannot be undone,
// or that would do the most harm in the wrong hands. A session that was left open or stolen must not be enough.
func (s *Service) JustLoggedIn(ctx context.Context, o Owner) error {
	if s.FreshFor(o) < 0 {
		return iam.Errorf(iam.InsufficientLogin, "For this action, your login must be at most %d minutes old: log in again.", int(freshOwner.Minutes()))
	}

	return s.State.ReadLatest(ctx, func(r *store.Reader) error { // a factor may have been added on another node a moment ago
		if !access.ProvedEnough(r, o.ID, o.Session) {
			return access.WeakLogin()
		}
		return nil
	})
}
