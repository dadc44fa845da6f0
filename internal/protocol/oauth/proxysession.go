package oauth

import (
	"context"
	"strings"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// proxyCookiePrefix begins the cookie of a website behind a proxy. The id of its session, a dot and a secret follow.
const proxyCookiePrefix = "ksw_"

// OpenProxySession exchanges an authorization code for the cookie of a website behind a proxy. The cookie is no token, and nobody
// learns the session's refresh token: the website sees its cookie, and must be able to open nothing else with it.
func (s *Service) OpenProxySession(ctx context.Context, o fsm.Origin, client *iam.Client, text, redirectURI, verifier string) (cookie string, id iam.ID, err error) {
	code, ok := s.openCode(text, codePrefix, codePurpose)
	if !ok || code.Grant.Client != client.ClientID || code.Grant.Challenge == "" || s.Now().Sub(code.IssuedAt) > iam.CodeLifetime {
		return "", id, badCode()
	}
	if err := code.Grant.proven(redirectURI, verifier); err != nil {
		return "", id, err
	}
	session, _ := s.newSession(authorization{client: client, login: &newLogin{user: code.User, browser: code.Browser}})
	random := secret.NewBrowserSecret()
	digest := secret.DigestOf(random)
	session.ProxyCookie = digest[:]
	if _, err := s.spendCode(ctx, o, text, code.Index, *session); err != nil {
		return "", id, err
	}
	return proxyCookiePrefix + session.ID.String() + "." + random, session.ID, nil
}

// Visitor is the holder of a website's cookie.
type Visitor struct {
	Claims  *token.Claims // what an access token of the application would say now
	Browser iam.Browser   // the sign-in that the cookie came from
}

// ProxyVisitor returns the holder of an application's cookie, and nil if the cookie opens nothing. No decision is cached, so a logout or
// a lost role counts at the next request.
func (s *Service) ProxyVisitor(ctx context.Context, client *iam.Client, cookie string) (*Visitor, error) {
	rest, isOurs := strings.CutPrefix(cookie, proxyCookiePrefix)
	text, random, _ := strings.Cut(rest, ".")
	id, err := iam.ParseID(text)
	if !isOurs || err != nil {
		return nil, nil
	}
	session, open, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.Session, bool) { return r.Session(id) })
	if err != nil || !open || session.ClientID != client.ClientID || session.ExpiresAt <= s.Now() || !secret.DigestOf(random).Equal(session.ProxyCookie) {
		return nil, err
	}
	if err := s.noteProxyUse(ctx, client, session); iam.CodeOf(err) == iam.AccountDisabled {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var visitor *Visitor
	err = s.State.Read(func(r *store.Reader) (err error) {
		r.ShareRows()
		visitor, err = s.admitVisitor(r, client, session)
		return err
	})
	return visitor, err
}

func (s *Service) admitVisitor(r *store.Reader, client *iam.Client, session iam.Session) (*Visitor, error) {
	entry := access.InSession(r, session)
	b, signedIn := r.Browser(session.Browser)
	if !signedIn || b.ExpiresAt <= s.Now() || access.Admit(s.moment(r), entry) != access.Admitted {
		return nil, nil
	}
	subject := access.Resolve(r, entry.User)
	scope, err := access.GrantScope(r, &subject, client, nil)
	if err != nil {
		return nil, err
	}
	c := &token.Claims{
		Type: token.TypeAccess, Subject: session.UserID.String(), ClientID: client.ClientID, SessionID: session.ID, Scope: scope,
		Audience: access.Audiences(s.View.Settings(), client), AuthTime: session.AuthTime.Unix(), ACR: session.ACR, AMR: session.AMR,
	}
	s.View.DescribePerson(r, c, &subject)
	return &Visitor{Claims: c, Browser: b}, nil
}

// noteProxyUse does every few minutes what a refresh does for other sessions: it asks the person's directory, and keeps the login
// from ending as idle. A page is dozens of requests, of which one does it.
func (s *Service) noteProxyUse(ctx context.Context, client *iam.Client, session iam.Session) error {
	idle, _ := s.View.Settings().SignIn.Of(false)
	if s.Now().Sub(session.LastActivity) < min(max(idle/4, time.Minute), 5*time.Minute) {
		return nil
	}
	_, err, _ := s.proxyUses.Do(session.ID.String(), func() (any, error) {
		err := s.Login.FollowDirectory(ctx, session.UserID)
		if err == nil { // a cluster that cannot write still lets people in
			_, _ = s.State.Propose(ctx, loginOrigin(fsm.Origin{}, session.UserID), &fsm.UseProxySession{Session: session.ID, ExpiresAt: s.sessionEnd(client)})
		}
		return nil, err
	})
	return err
}
