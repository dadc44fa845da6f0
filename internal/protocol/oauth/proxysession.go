package oauth

import (
	"context"
	"errors"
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

// OpenProxySession exchanges an authorization code for the cookie of a website behind a proxy. The website sees its
// cookie, and must not be able to use it anywhere else. So the cookie is not a token, and the session's refresh token
// is discarded.
func (s *Service) OpenProxySession(
	ctx context.Context, o fsm.Origin, client *iam.Client, text, redirectURI, verifier string,
) (cookie string, id iam.ID, err error) {
	code, ok := s.openCode(text, codePrefix, codePurpose)
	if !ok || code.Grant.Client != client.ClientID {
		return "", id, badCode()
	}

	usesPKCE := code.Grant.Challenge != ""
	hasExpired := s.Now().Sub(code.IssuedAt) > iam.CodeLifetime
	if !usesPKCE || hasExpired {
		return "", id, badCode()
	}
	if err := code.Grant.checkRedirectAndVerifier(redirectURI, verifier); err != nil {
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
	// Claims are what an access token of the application would say now. They are shared and must not be changed.
	Claims *token.Claims
	// Browser is the sign-in that the cookie came from if it is on a shared computer, and otherwise nil.
	Browser *iam.Browser

	cacheUntil iam.Time // 0: the answer must not be cached
}

// ProxyVisitor returns the holder of an application's cookie, and nil if the cookie is not valid there. The view
// caches the answer, but a logout or a lost role still counts at the next request.
func (s *Service) ProxyVisitor(ctx context.Context, client *iam.Client, cookie string) (*Visitor, error) {
	if known := s.View.KnownCookie(client, cookie, s.Now()); known != nil {
		return &Visitor{Claims: known}, nil
	}

	session, found, err := s.findProxySession(ctx, client, cookie)
	if err != nil || !found {
		return nil, err
	}

	err = s.noteProxyUse(ctx, client, session)
	if iam.CodeOf(err) == iam.AccountDisabled {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	// The session and the client may have changed before the check begins, so admitVisitor reads both again.
	check := s.View.BeginCookieCheck(session.UserID, client.ClientID)
	var visitor *Visitor
	err = s.State.Read(func(r *store.Reader) (err error) {
		r.ShareRows()
		visitor, err = s.admitVisitor(r, session.ID)
		return err
	})
	if err != nil || visitor == nil {
		return nil, err
	}

	check.Keep(cookie, visitor.Claims, visitor.cacheUntil, s.Now())
	return visitor, nil
}

// findProxySession returns the client's unexpired session whose secret is in the cookie.
func (s *Service) findProxySession(ctx context.Context, client *iam.Client, cookie string) (iam.Session, bool, error) {
	rest, hasPrefix := strings.CutPrefix(cookie, proxyCookiePrefix)
	idText, presented, _ := strings.Cut(rest, ".")
	id, err := iam.ParseID(idText)
	if !hasPrefix || err != nil {
		return iam.Session{}, false, nil
	}

	session, open, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.Session, bool) { return r.Session(id) })
	if err != nil || !open {
		return iam.Session{}, false, err
	}

	isUsable := session.ClientID == client.ClientID && session.ExpiresAt > s.Now()
	return session, isUsable && secret.DigestOf(presented).Equal(session.ProxyCookie), nil
}

// admitVisitor applies all access rules to a website's session. It returns nil if they refuse the person.
func (s *Service) admitVisitor(r *store.Reader, sessionID iam.ID) (*Visitor, error) {
	moment := s.moment(r)
	r.SetNow(moment.Now)

	session, open := r.Session(sessionID)
	browser, signedIn := r.Browser(session.Browser)
	if !open || !signedIn || browser.ExpiresAt <= moment.Now {
		return nil, nil
	}

	entry := access.InSession(r, session)
	if access.Admit(moment, entry) != access.Admitted {
		return nil, nil
	}

	subject := access.Resolve(r, entry.User)
	scope, err := access.GrantScope(r, &subject, entry.Client, nil)
	if err != nil {
		return nil, err
	}

	c := &token.Claims{
		Type:      token.TypeAccess,
		Subject:   session.UserID.String(),
		ClientID:  session.ClientID,
		SessionID: session.ID,
		Scope:     scope,
		Audience:  access.Audiences(s.View.Settings(), entry.Client),
		AuthTime:  session.AuthTime.Unix(),
		ACR:       session.ACR,
		AMR:       session.AMR,
		Provider:  r.ProviderNameOf(session.OpenedBy),
	}
	s.View.DescribePerson(r, c, &subject)

	if browser.Shared { // never cached, because its requests must be noted as activity
		return &Visitor{Claims: c, Browser: new(browser)}, nil
	}
	until := min(session.ExpiresAt, browser.ExpiresAt, s.nextProxyUse(session), nextRuleChange(r, entry))
	return &Visitor{Claims: c, cacheUntil: until}, nil
}

// nextRuleChange returns the first instant at which an admitted person may lose something although no row is written.
func nextRuleChange(r *store.Reader, entry access.Entry) iam.Time {
	settings, _ := r.Settings()
	ends := []iam.Time{entry.User.ExpiresAt, entry.User.NextMembershipEnd(r.Now()), settings.GracePeriodEnd(r.Now())}
	if access.EndsWithFeed(r, entry.User, entry.Client) {
		term, _ := r.FeedTerm()
		ends = append(ends, term.ValidUntil)
	}

	next := entry.LapsesAt(r)
	for _, end := range ends {
		if end != 0 {
			next = min(next, end)
		}
	}
	return next
}

// nextProxyUse returns when noteProxyUse is due again.
func (s *Service) nextProxyUse(session iam.Session) iam.Time {
	idle, _ := s.View.Settings().SignIn.Of(false)
	pause := min(max(idle/4, time.Minute), 5*time.Minute)
	return session.LastActivity.Add(pause)
}

// noteProxyUse does every few minutes what a refresh does for other sessions: it asks the person's directory, and keeps
// the sign-in from ending as idle. Concurrent requests of one session share that work.
func (s *Service) noteProxyUse(ctx context.Context, client *iam.Client, session iam.Session) error {
	if s.Now() < s.nextProxyUse(session) {
		return nil
	}

	_, err, _ := s.proxyUses.Do(session.ID.String(), func() (any, error) {
		use := &fsm.UseProxySession{Session: session.ID, ExpiresAt: s.sessionEnd(client)}
		_, err := s.State.Propose(ctx, loginOrigin(fsm.Origin{}, session.UserID), use)
		if errors.As(err, new(state.OwnerError)) {
			return nil, err
		}
		return nil, nil // a cluster that cannot write still lets people in
	})
	return err
}
