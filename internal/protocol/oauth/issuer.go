package oauth

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// issue makes the tokens for an authorization. Every access token comes from here.
func (s *Service) issue(ctx context.Context, a authorization) (Answer, error) {
	if err := checkBinding(a.client, a.bound); err != nil {
		return Answer{}, err
	}
	if err := s.followDirectory(ctx, a); err != nil {
		return Answer{}, err
	}
	if a.commit == nil {
		return s.signAccessToken(ctx, a, s.Now())
	}
	refresh := ""
	if a.login != nil {
		a.session, refresh = s.newSession(a)
	}
	if _, _, err := s.accessClaims(a, s.Now()); err != nil { // a request that cannot be answered must spend nothing
		return Answer{}, err
	}
	done, err := a.commit(ctx, *a.session)
	if err != nil {
		return Answer{}, err
	}
	a.committed = true
	a.session, a.standard, a.ask.Scope = &done.session, done.session.Standard, done.session.Narrowed
	if a.client, err = s.clientOf(done.session); err != nil { // this node may have been behind until now
		return Answer{}, err
	}
	answer, err := s.signAccessToken(ctx, a, done.issued)
	if err != nil {
		return Answer{}, err
	}
	answer.Index = done.index
	if a.client == nil || a.client.AllowsGrant(GrantRefreshToken) {
		answer.RefreshToken = cmp.Or(refresh, done.refresh)
	}
	if a.client != nil && a.client.KeycloakTokens {
		answer = withKeycloakRefresh(answer, done)
	}
	answer.IDToken, err = s.signIDToken(ctx, a, answer.AccessToken)
	return answer, err
}

// followDirectory lets the directory that owns the user's account have its say before a token is made.
func (s *Service) followDirectory(ctx context.Context, a authorization) error {
	user, ok := a.user()
	if !ok {
		return nil
	}
	err := s.Login.FollowDirectory(ctx, user)
	if iam.CodeOf(err) == iam.AccountDisabled {
		return iam.Errorf(iam.InvalidGrant, "The user can no longer sign in.").Because(iam.CauseLeftDirectory)
	}
	return err
}

// newSession builds the session for a login, and its first refresh token.
func (s *Service) newSession(a authorization) (*iam.Session, string) {
	l, id := a.login, iam.NewID()
	refresh := token.NewRefreshToken(id)
	session := &iam.Session{
		ID: id, UserID: l.user, Scope: l.grant.Scope, Audience: l.grant.Audience, Narrowed: a.ask.Scope,
		IDTokenClaims: l.grant.IDTokenClaims, UserinfoClaims: l.grant.UserinfoClaims, AskedACR: l.grant.ACR,
		Browser: l.browser, Offline: l.offline, SAML: l.saml, IP: l.from.IP, UserAgent: l.from.UserAgent,
		Family: refresh.Family(), Refresh: refresh.Digest(), TokenID: iam.NewID().String(),
		Standard: a.standard, Binding: a.bound, ExpiresAt: s.sessionEnd(a.client),
	}
	if a.client != nil {
		session.ClientID = a.client.ClientID
	}
	if l.lifetime > 0 {
		session.ExpiresAt = s.Now().Add(l.lifetime)
	}
	return session, refresh.Reveal()
}

// sessionEnd is when a refresh token that is issued now expires.
func (s *Service) sessionEnd(client *iam.Client) iam.Time {
	return s.Now().Add(time.Duration(access.SessionSeconds(s.View.Settings(), client)) * time.Second)
}

func (s *Service) signAccessToken(ctx context.Context, a authorization, issued iam.Time) (Answer, error) {
	prepared, err := s.claimsToSign(a, issued)
	if err != nil {
		return Answer{}, err
	}
	format := formatOf(a.client, s.View.Settings())
	if err := s.keepKeyFor(ctx, format.Algorithm); err != nil {
		return Answer{}, err
	}
	signed, id, err := prepared.sign(s.View.Keys(), format, s.Now())
	c := prepared.claims
	return Answer{
		AccessToken: signed, Scope: iam.JoinScopes(prepared.scope), TokenID: id, SessionID: c.SessionID,
		ExpiresIn: c.ExpiresAt - c.IssuedAt, Bound: c.KeyThumbprint != "", Exchanged: a.source != nil,
	}, err
}

// accessClaims returns what the access token says at this moment, and the whole scope that it stands for: there may be no room for
// all of it.
func (s *Service) accessClaims(a authorization, issued iam.Time) (*token.Claims, []string, error) {
	settings := s.View.Settings()
	c := &token.Claims{Issuer: settings.Issuer, IssuedAt: issued.Unix(), NotBefore: issued.Unix() - clockDifference, Binding: a.bound}
	if a.standard {
		c.Issuer = cmp.Or(settings.Provider(), c.Issuer)
	}
	if a.client != nil {
		c.ClientID, c.ClientGeneration = a.client.ClientID, a.client.Generation
	}
	fill := s.fillForService
	switch {
	case a.session != nil:
		fill = s.fillForSession
	case a.source != nil:
		fill = s.fillForExchange
	}
	if err := s.State.Read(func(r *store.Reader) error {
		m := s.moment(r)
		if err := fill(m, a, c); err != nil {
			return err
		}
		if iam.IsForExpiredFeed(c.ClientID, c.Audience) {
			return nil
		}
		return s.checkFeed(m, a)
	}); err != nil {
		return nil, nil, err
	}
	scope := c.Scope
	if err := s.View.Keys().Fit(c, s.Now()); err != nil {
		return nil, nil, err
	}
	// Introspection looks the rest up in the session or the client, which do not know what each token was narrowed to.
	if c.MoreScopes && (len(a.ask.Scope) > 0 || a.source != nil || a.session != nil && a.client != nil && a.client.ThirdParty) {
		return nil, nil, iam.Errorf(iam.InvalidScope, "The token would be too large: ask for fewer scopes.")
	}
	return c, scope, nil
}

// checkFeed says why a fed user or client gets no token once the feed is over.
func (s *Service) checkFeed(m access.Moment, a authorization) error {
	term := s.View.FeedTerm()
	if term == nil {
		return nil
	}
	user, code := iam.User{}, iam.ClientDisabled
	if id, isPerson := a.user(); isPerson {
		user, _ = m.State.User(id)
		code = iam.InvalidGrant
	}
	if !access.EndsWithFeed(m.State, user, a.client) {
		return nil
	}
	return access.AdmitByFeed(*term, m.Now).SiteRefusal(code)
}

func (s *Service) fillForService(m access.Moment, a authorization, c *token.Claims) error {
	rights, err := access.GrantService(m, a.client, a.ask)
	c.Type, c.Subject, c.ID, c.Epoch = token.TypeService, a.client.ClientID, iam.NewID().String(), s.View.Epoch().Number
	setRights(m, c, rights, nil, a.client)
	c.Mapped = token.MembersOf(claims.ForService(m.State, a.client))
	if a.client.KeycloakTokens {
		s.addKeycloakAudiences(c, a, claims.ServiceAccount(m.State, a.client))
	}
	return err
}

func (s *Service) fillForSession(m access.Moment, a authorization, c *token.Claims) error {
	session := a.session
	m.State.ShareRows()
	subject, err := resolveUser(m.State, session.UserID)
	if err != nil {
		return err
	}
	// The command has admitted the person, but before version 5 it counts the groups of a disabled provider too.
	if a.committed && a.client != nil && !subject.Opens(a.client) {
		return access.NotAssigned.Refusal(subject.User)
	}
	rights, err := access.Grant(m, subject, a.client, access.Ask{Scope: session.Scope, Audience: session.Audience}, a.ask)
	// Not beyond the session, by whose end every token of it can be taken back.
	rights.Seconds = min(rights.Seconds, access.WithinSharedSession(m.State, session.Browser, session.ExpiresAt.Unix())-c.IssuedAt)
	c.Type, c.Subject, c.ID, c.SessionID = token.TypeAccess, session.UserID.String(), session.TokenID, session.ID
	c.Epoch, c.AuthTime, c.ACR, c.AMR = s.View.Epoch().Of(session.Index), session.AuthTime.Unix(), session.ShownACR(), session.AMR
	afterFeed := access.OnlyMendsFeed(m, subject.User, a.client)
	if afterFeed {
		rights = access.RightsAfterDeadline(rights)
	}
	setRights(m, c, rights, subject, a.client)
	if s.View.DescribePerson(m.State, c, subject); afterFeed {
		c.Roles = nil
	}
	if a.client != nil && a.client.KeycloakTokens {
		s.addKeycloakAudiences(c, a, subject)
	}
	return err
}

func (s *Service) fillForExchange(m access.Moment, a authorization, c *token.Claims) error {
	source := a.source
	id, _ := iam.ParseID(source.Subject) // the view has found its user
	subject, err := resolveUser(m.State, id)
	if err != nil {
		return err
	}
	if decision := s.admitDelegated(m.State, subject.User, a.client, source); decision != access.Admitted {
		return iam.Errorf(iam.InvalidRequest, "The subject_token belongs to a user who is not allowed to use this client.").Because(iam.Cause(decision))
	}
	had := access.Rights{Scope: source.Scope, Audience: source.Audience, Seconds: source.ExpiresAt - c.IssuedAt}
	rights, err := access.GrantExchange(m, subject, a.client, had, source.Binding == iam.Binding{} || source.Binding == a.bound, a.ask)
	c.Type, c.Subject, c.ID, c.SessionID = token.TypeAccess, source.Subject, iam.NewID().String(), source.SessionID
	c.Epoch, c.AuthTime, c.ACR, c.AMR = source.Epoch, source.AuthTime, source.ACR, source.AMR
	c.Sources = append([]token.Source{{ID: source.ID, ClientID: source.ClientID, ClientGeneration: source.ClientGeneration}}, source.Sources...)
	setRights(m, c, rights, subject, a.client)
	s.View.DescribePerson(m.State, c, subject)
	c.Roles = access.Filter(c.Roles, func(name string) bool { return slices.Contains(source.Roles, name) })
	return err
}

// setRights writes the scope, the audience and the end of a token. subject is nil for a service.
func setRights(m access.Moment, c *token.Claims, rights access.Rights, subject *access.Subject, client *iam.Client) {
	c.Scope, c.Audience = rights.Scope, rights.Audience
	afterFeed := iam.IsForExpiredFeed(c.ClientID, c.Audience)
	namesGroups := slices.Contains(c.Scope, iam.ScopeGroups) // in its introspection
	c.ExpiresAt = access.Deadline(m.State, access.Issued{Subject: subject, Client: client, NamesGroups: namesGroups, AfterFeed: afterFeed, Expires: c.IssuedAt + rights.Seconds})
	if len(c.Audience) == 0 {
		c.Audience = []string{c.Issuer}
	}
}

// clockDifference is by how many seconds the clock of a service may be behind. Many verifiers allow for none, and would
// refuse a token that was issued this moment.
const clockDifference = 30

// formatOf is how the tokens of a client are written: as it says, or as the cluster does.
func formatOf(client *iam.Client, settings iam.Settings) token.Format {
	chosen, algorithm := settings.TokenFormat, ""
	if client != nil {
		chosen, algorithm = cmp.Or(client.TokenFormat, chosen), client.TokenAlgorithm
	}
	return token.Format{Algorithm: algorithm, Plain: chosen == iam.FormatJWT}
}
