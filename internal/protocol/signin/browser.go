package signin

import (
	"context"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Browser returns the browser session that a cookie belongs to. It returns nil if nobody is signed in, or if the
// account now requires a stronger login.
func (s *Service) Browser(ctx context.Context, cookie string) (*iam.Browser, error) {
	parsed, ok := secret.ParseBrowserCookie(cookie)
	if !ok {
		return nil, nil
	}

	b, err := s.findBrowser(parsed, access.InBrowser)
	if b != nil || err != nil {
		return b, err
	}

	// The user may have signed in on another node a moment ago.
	if err := s.State.CatchUp(ctx); err != nil {
		return nil, err
	}
	return s.findBrowser(parsed, access.InBrowser)
}

// findBrowser looks up a cookie's session in this node's data. It returns nil unless the cookie is valid and the
// access rules admit the entry that entryOf builds for the session.
func (s *Service) findBrowser(
	cookie secret.BrowserCookie, entryOf func(*store.Reader, iam.Browser) access.Entry,
) (*iam.Browser, error) {
	b, admitted, err := state.Get(s.State, func(r *store.Reader) (iam.Browser, bool) {
		b, ok := r.Browser(cookie.ID)
		if !ok {
			return b, false
		}

		now := access.Moment{State: r, Now: s.Now()}
		return b, access.Admit(now, entryOf(r, b)) == access.Admitted
	})
	if err != nil || !admitted {
		return nil, err
	}

	expired := b.ExpiresAt <= s.Now()
	if expired || !secret.DigestOf(cookie.Secret).Equal(b.Secret) {
		return nil, nil
	}
	return &b, nil
}

// Credentials holds the sign-in form and the cookies that came with it.
type Credentials struct {
	Username string
	Password string
	Remember bool // stay signed in after the browser is closed
	Shared   bool // other people use this browser too

	// Visit is a secret of this browser. It ensures that the second factor is entered in the same browser.
	Visit string
	// Device is the cookie of a known device, if the browser has one.
	Device string
}

// LogIn signs a user in with a password, and returns the browser session and the value of its cookie. If a second
// factor is missing, the error is a *login.SecondFactorNeeded.
//
// current is the browser's existing session, or nil. It is renewed if it belongs to the same user, and ended otherwise.
func (s *Service) LogIn(
	ctx context.Context, o fsm.Origin, peer *login.Peer, c Credentials, current *iam.Browser,
) (b *iam.Browser, cookie string, err error) {
	open := func(ctx context.Context, user iam.ID, proofs []fsm.Proof) (err error) {
		how := stay{remember: c.Remember, shared: c.Shared}
		withDevice := s.withKnownDevice(user, c, current, proofs[0])
		b, cookie, err = s.startBrowser(ctx, o, user, how, current, withDevice...)
		return err
	}

	_, err = s.Login.Authenticate(ctx, login.Attempt{
		Name:     c.Username,
		Password: c.Password,
		Visit:    c.Visit,
		Origin:   o,
		Peer:     peer,
		OnPage:   true,
		Open:     open,
	})
	return b, cookie, err
}

// PasskeyAnswer is a browser's response to a passkey challenge.
type PasskeyAnswer struct {
	JSON     string // WebAuthn's AuthenticationResponseJSON
	Visit    string // the browser's secret, to which the challenge was bound
	Remember bool   // stay signed in after the browser is closed
	Shared   bool   // other people use this browser too
}

// LogInByPasskey is like LogIn, with a passkey instead of a name and password. It calls proven once the passkey is
// verified. An error from proven stops the sign-in.
func (s *Service) LogInByPasskey(
	ctx context.Context, o fsm.Origin, a PasskeyAnswer, current *iam.Browser, proven func(iam.ID) error,
) (b *iam.Browser, cookie string, err error) {
	var user iam.ID
	defer func() {
		if iam.CodeOf(err) == iam.InvalidGrant {
			s.Login.PasskeyRefused(o, user, err)
		}
	}()

	user, proof, err := s.Login.Passkeys.Prove(ctx, iam.ID{}, []byte(a.JSON), a.Visit)
	if err != nil {
		return nil, "", err
	}
	o.Diagnosis.About(user)

	if err := s.Login.MayLogIn(ctx, o, user); err != nil {
		return nil, "", err
	}
	if err := proven(user); err != nil {
		return nil, "", err
	}

	how := stay{remember: a.Remember, shared: a.Shared}
	return s.startBrowser(ctx, o, user, how, current, proof)
}

// stay holds the user's choices that decide how long a new browser session lasts. shared overrides remember.
type stay struct{ remember, shared bool }

// startBrowser opens a browser session for an authenticated user, or renews the current one. In both cases, it
// returns a cookie with a new secret.
func (s *Service) startBrowser(
	ctx context.Context, o fsm.Origin, user iam.ID, how stay, current *iam.Browser, proofs ...fsm.Proof,
) (*iam.Browser, string, error) {
	o.Diagnosis.About(user)

	o.Actor = user.String()
	o.RequestID = iam.ID{}

	cookie := secret.BrowserCookie{ID: iam.NewID(), Secret: secret.NewBrowserSecret()}
	digest := secret.DigestOf(cookie.Secret)
	client := o.Diagnosis.Application()

	// A private session is replaced instead of becoming shared, because its applications may have offline access.
	sameUser := current != nil && current.UserID == user
	canRenew := sameUser && (current.Shared || !how.shared)

	var cmd fsm.Command
	if canRenew {
		cookie.ID = current.ID
		cmd = &fsm.ProveBrowser{ID: current.ID, Secret: current.Secret, Next: digest[:], Proofs: proofs, Client: client}
	} else {
		start := &fsm.StartBrowser{Browser: s.newBrowser(cookie.ID, user, digest, how), Proofs: proofs, Client: client}
		if current != nil {
			start.Replaces = current.ID
		}
		cmd = start
	}

	result, err := s.State.Propose(ctx, o, cmd)
	if err != nil {
		return nil, "", err
	}
	o.Diagnosis.Succeed()

	var b iam.Browser
	err = result.Decode(&b)
	return &b, cookie.Text(), err
}

// newBrowser builds a browser session, with the time limits that apply to the user's choices.
func (s *Service) newBrowser(id, user iam.ID, digest secret.Digest, how stay) iam.Browser {
	limits := s.View.Settings().SignIn
	idle, longest := limits.Of(how.remember)
	if how.shared {
		idle, longest = limits.OfShared()
	}

	return iam.Browser{
		ID:          id,
		UserID:      user,
		Secret:      digest[:],
		Remembered:  how.remember && limits.MayRemember() && !how.shared,
		IdleSeconds: int64(idle.Seconds()),
		EndsAt:      s.Now().Add(longest),
		Shared:      how.shared,
	}
}

// SignOut ends a browser session and the sessions of its applications, and waits until this is in force on all nodes.
// It returns whether the session existed, and the log index of the change.
func (s *Service) SignOut(
	ctx context.Context, o fsm.Origin, user, browser iam.ID,
) (ended bool, index uint64, err error) {
	result, err := s.State.Propose(ctx, by(o, user), &fsm.EndBrowsers{User: user, Browser: browser})
	if err != nil {
		return false, result.Index, err
	}

	var count int
	err = result.Decode(&count)
	return count > 0, result.Index, err
}

// AwaitSignOut waits until all nodes know of the sign-outs that this node knows of. Call it when a browser signs out
// of a session that is already gone: the request that ended the session may still be waiting for the other nodes.
func (s *Service) AwaitSignOut(ctx context.Context) (uint64, error) {
	receipt, err := s.OAuth.AwaitRevocation(ctx)
	if err != nil {
		return 0, err
	}
	return receipt.Index, nil
}

// SignOutEverywhere ends all sessions of a user: in browsers, in applications and on devices.
func (s *Service) SignOutEverywhere(ctx context.Context, o fsm.Origin, user iam.ID) (uint64, error) {
	result, err := s.State.Propose(ctx, by(o, user), &fsm.EndSessions{User: user})
	return result.Index, err
}
