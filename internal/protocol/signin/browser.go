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

// Browser returns the browser session that a cookie belongs to, and nil where nobody is signed in, or not as strongly as the account
// needs by now. The row may have been written on another node a moment ago.
func (s *Service) Browser(ctx context.Context, cookie string) (*iam.Browser, error) {
	c, ok := secret.ParseBrowserCookie(cookie)
	if !ok {
		return nil, nil
	}
	b, err := s.browser(c, access.InBrowser)
	if b == nil && err == nil {
		if err = s.State.CatchUp(ctx); err == nil {
			b, err = s.browser(c, access.InBrowser)
		}
	}
	return b, err
}

func (s *Service) browser(c secret.BrowserCookie, entry func(*store.Reader, iam.Browser) access.Entry) (*iam.Browser, error) {
	b, known, err := state.Get(s.State, func(r *store.Reader) (iam.Browser, bool) {
		b, ok := r.Browser(c.ID)
		return b, ok && access.Admit(access.Moment{State: r, Now: s.Now(), Version: access.Latest}, entry(r, b)) == access.Admitted
	})
	if err != nil || !known || b.ExpiresAt <= s.Now() || !secret.DigestOf(c.Secret).Equal(b.Secret) {
		return nil, err
	}
	return &b, nil
}

// Credentials are what somebody enters to sign in.
type Credentials struct {
	Username, Password string
	Remember           bool // stay signed in after the browser was closed
	Shared             bool // other people use this browser too
	// Visit is what only this browser knows. A login that needs a second factor goes on in it alone.
	Visit string
	// Device is the cookie of a known device, if the browser has one.
	Device string
}

// LogIn signs a person in and returns the browser session with the value of its cookie. was is the session that the browser
// has: it goes on if it is the same person's, with the new proof, and ends if it is not. The error is a *login.SecondFactorNeeded if a
// second factor is missing.
func (s *Service) LogIn(ctx context.Context, o fsm.Origin, peer *login.Peer, c Credentials, was *iam.Browser) (b *iam.Browser, cookie string, err error) {
	_, err = s.Login.Authenticate(ctx, login.Attempt{
		Name: c.Username, Password: c.Password, Visit: c.Visit, Origin: o, Peer: peer, OnPage: true,
		Open: func(ctx context.Context, user iam.ID, proofs []fsm.Proof) (err error) {
			b, cookie, err = s.start(ctx, o, user, stay{c.Remember, c.Shared}, was, s.known(user, c, was, proofs[0])...)
			return err
		},
	})
	return b, cookie, err
}

// PasskeyAnswer is what a browser sends when somebody has used a passkey.
type PasskeyAnswer struct {
	JSON     string // the AuthenticationResponseJSON
	Visit    string // what the challenge was bound to
	Remember bool   // stay signed in after the browser was closed
	Shared   bool   // as in Credentials
}

// LogInByPasskey is LogIn for somebody who uses a passkey in place of name and password. proven may refuse after the passkey
// was found right.
func (s *Service) LogInByPasskey(ctx context.Context, o fsm.Origin, a PasskeyAnswer, was *iam.Browser, proven func(iam.ID) error) (*iam.Browser, string, error) {
	id, proof, err := s.Login.Passkeys.Prove(ctx, iam.ID{}, []byte(a.JSON), a.Visit)
	if err == nil {
		o.Diagnosis.About(id)
		err = s.Login.MayLogIn(ctx, o, id)
	}
	if err == nil {
		err = proven(id)
	}
	var b *iam.Browser
	cookie := ""
	if err == nil {
		b, cookie, err = s.start(ctx, o, id, stay{a.Remember, a.Shared}, was, proof)
	}
	if iam.CodeOf(err) == iam.InvalidGrant {
		s.Login.PasskeyRefused(o, id, err)
	}
	return b, cookie, err
}

// stay says how long a new browser session is to last. A shared computer wins over the wish to be remembered.
type stay struct{ remember, shared bool }

// start opens a browser session for somebody who has proven who they are, or goes on with the one that there is.
// A private session never becomes a shared one, because its applications may have offline access: it is replaced.
func (s *Service) start(ctx context.Context, o fsm.Origin, user iam.ID, how stay, was *iam.Browser, proofs ...fsm.Proof) (*iam.Browser, string, error) {
	o.Diagnosis.About(user)
	if err := s.Login.FollowDirectory(ctx, user); err != nil { // the first factor may be minutes old
		return nil, "", err
	}
	o.Actor, o.RequestID = user.String(), iam.ID{}
	cookie := secret.BrowserCookie{ID: iam.NewID(), Secret: secret.NewBrowserSecret()}
	digest := secret.DigestOf(cookie.Secret)
	client := state.SinceVersion(s.State, 4, o.Diagnosis.Application())
	var cmd fsm.Command
	if was != nil && was.UserID == user && (was.Shared || !how.shared) {
		cookie.ID = was.ID
		cmd = &fsm.ProveBrowser{ID: was.ID, Secret: was.Secret, Next: digest[:], Proofs: proofs, Client: client}
	} else {
		times := s.View.Settings().SignIn
		idle, longest := times.Of(how.remember)
		if how.shared {
			idle, longest = times.OfShared()
		}
		start := &fsm.StartBrowser{Proofs: proofs, Client: client, Browser: iam.Browser{
			ID: cookie.ID, UserID: user, Secret: digest[:], Remembered: how.remember && times.MayRemember() && !how.shared,
			IdleSeconds: int64(idle.Seconds()), EndsAt: s.Now().Add(longest), Shared: how.shared,
		}}
		if was != nil {
			start.Replaces = was.ID
		}
		cmd = start
	}
	res, err := s.State.Propose(ctx, o, cmd)
	if err != nil {
		return nil, "", err
	}
	o.Diagnosis.Succeed()
	var b iam.Browser
	err = res.Decode(&b)
	return &b, cookie.Text(), err
}

// SignOut ends a browser session and the sessions of its applications. It tells whether there was one, and returns the log index,
// when that is so on every node.
func (s *Service) SignOut(ctx context.Context, o fsm.Origin, user, browser iam.ID) (ended bool, index uint64, err error) {
	res, err := s.State.Propose(ctx, by(o, user), &fsm.EndBrowsers{User: user, Browser: browser})
	number := 0
	if err == nil {
		err = res.Decode(&number)
	}
	return number > 0, res.Index, err
}

// AwaitSignOut returns when every node knows which browser sessions have ended. It is for a browser whose session is gone: the
// request that ended it may still be waiting for other nodes, and its answer may have been lost.
func (s *Service) AwaitSignOut(ctx context.Context) (uint64, error) {
	receipt, err := s.OAuth.AwaitRevocation(ctx)
	if err != nil {
		return 0, err
	}
	return receipt.Index, nil
}

// SignOutEverywhere ends everything that somebody is signed in to: browsers, applications and devices.
func (s *Service) SignOutEverywhere(ctx context.Context, o fsm.Origin, user iam.ID) (uint64, error) {
	res, err := s.State.Propose(ctx, by(o, user), &fsm.EndSessions{User: user})
	return res.Index, err
}
