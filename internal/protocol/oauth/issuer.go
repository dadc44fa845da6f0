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
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// clockDifference is the number of seconds by which the claim nbf is backdated. Many verifiers allow no clock skew,
// and would refuse a new token if their clock were slightly behind.
const clockDifference = 30

// issue creates the tokens for an authorized request. Every access token is issued here.
func (s *Service) issue(ctx context.Context, a authorization) (Answer, error) {
	if err := checkBinding(a.client, a.bound); err != nil {
		return Answer{}, err
	}
	if err := s.followDirectory(ctx, a); err != nil {
		return Answer{}, err
	}
	ctx = state.WithOwnerAsked(ctx)

	// Service tokens and exchanged tokens write nothing to the log.
	if a.commit == nil {
		return s.signAccessToken(ctx, a, s.Now())
	}

	var firstRefreshToken string
	if a.login != nil {
		a.session, firstRefreshToken = s.newSession(a)
	}

	// Try the claims first. A request that cannot get a token must not use up its code or refresh token.
	if _, _, err := s.accessClaims(a, s.Now()); err != nil {
		return Answer{}, err
	}

	stored, err := a.commit(ctx, *a.session)
	if err != nil {
		return Answer{}, err
	}

	// Continue with the stored session and client, because this node's data may have been stale before the commit.
	a.session = &stored.session
	a.standard = stored.session.Standard
	a.ask.Scope = stored.session.Narrowed
	a.client, err = s.clientOf(stored.session)
	if err != nil {
		return Answer{}, err
	}

	answer, err := s.signAccessToken(ctx, a, stored.issued)
	if err != nil {
		return Answer{}, err
	}
	answer.Index = stored.index

	if a.client == nil || a.client.AllowsGrant(GrantRefreshToken) {
		answer.RefreshToken = cmp.Or(firstRefreshToken, stored.refresh)
	}
	if a.client != nil && a.client.KeycloakTokens {
		answer = withKeycloakRefresh(answer, stored)
	}

	answer.IDToken, err = s.signIDToken(ctx, a, answer.AccessToken)
	return answer, err
}

// followDirectory updates an account that an LDAP directory owns, and refuses a user who may no longer sign in there.
// Propose would ask too late for the claims, and not at all for an exchange.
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

// newSession builds the session for a login, and its first refresh token. It stores nothing.
func (s *Service) newSession(a authorization) (*iam.Session, string) {
	login := a.login
	id := iam.NewID()
	refresh := token.NewRefreshToken(id)

	session := &iam.Session{
		ID:             id,
		UserID:         login.user,
		Scope:          login.grant.Scope,
		Audience:       login.grant.Audience,
		Narrowed:       a.ask.Scope,
		IDTokenClaims:  login.grant.IDTokenClaims,
		UserinfoClaims: login.grant.UserinfoClaims,
		AskedACR:       login.grant.ACR,
		Browser:        login.browser,
		Offline:        login.offline,
		SAML:           login.saml,
		IP:             login.from.IP,
		UserAgent:      login.from.UserAgent,
		Family:         refresh.Family(),
		Refresh:        refresh.Digest(),
		TokenID:        iam.NewID().String(),
		Standard:       a.standard,
		Binding:        a.bound,
		ExpiresAt:      s.sessionEnd(a.client),
	}
	if a.client != nil {
		session.ClientID = a.client.ClientID
	}
	if login.lifetime > 0 {
		session.ExpiresAt = s.Now().Add(login.lifetime)
	}

	return session, refresh.Reveal()
}

// sessionEnd returns the expiry time for a refresh token that is issued now.
func (s *Service) sessionEnd(client *iam.Client) iam.Time {
	return s.Now().Add(time.Duration(access.SessionSeconds(s.View.Settings(), client)) * time.Second)
}

// signAccessToken returns an answer with a signed access token, but without a refresh token or an ID token.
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
	return Answer{
		AccessToken: signed,
		Scope:       iam.JoinScopes(prepared.scope),
		TokenID:     id,
		SessionID:   prepared.claims.SessionID,
		ExpiresIn:   prepared.claims.ExpiresAt - prepared.claims.IssuedAt,
		Bound:       prepared.claims.KeyThumbprint != "",
		Exchanged:   a.source != nil,
	}, err
}

// accessClaims builds the claims of an access token from the current state. It also returns all granted scopes,
// because the token may not have room to list them all.
func (s *Service) accessClaims(a authorization, issued iam.Time) (*token.Claims, []string, error) {
	settings := s.View.Settings()
	c := &token.Claims{
		Issuer:    settings.Issuer,
		IssuedAt:  issued.Unix(),
		NotBefore: issued.Unix() - clockDifference,
		Binding:   a.bound,
	}
	if a.standard {
		c.Issuer = cmp.Or(settings.Provider(), c.Issuer)
	}
	if a.client != nil {
		c.ClientID = a.client.ClientID
		c.ClientGeneration = a.client.Generation
	}

	fill := s.fillForService
	switch {
	case a.session != nil:
		fill = s.fillForSession
	case a.source != nil:
		fill = s.fillForExchange
	}

	err := s.State.Read(func(r *store.Reader) error {
		m := s.moment(r)
		if err := fill(m, a, c); err != nil {
			return err
		}

		s.markRefusedAudiences(r, c)
		if iam.IsForExpiredFeed(c.ClientID, c.Audience) {
			return nil // an administrator needs this restricted token to renew the feed
		}
		return s.checkFeed(m, a)
	})
	if err != nil {
		return nil, nil, err
	}

	if c.Outsider && iam.IsKeystoneItself(c.ClientID) {
		c.Audience = iam.ToOutsiderAudiences(c.Issuer, c.Audience)
	}

	granted := c.Scope
	if err := s.View.Keys().Fit(c, s.Now()); err != nil {
		return nil, nil, err
	}

	// Introspection looks up omitted scopes in the session or the client. For a token with fewer scopes than these
	// have, that would grant too much.
	forThirdParty := a.session != nil && a.client != nil && a.client.ThirdParty
	narrowed := len(a.ask.Scope) > 0 || a.source != nil || forThirdParty
	if c.MoreScopes && narrowed {
		return nil, nil, iam.Errorf(iam.InvalidScope, "The token would be too large: ask for fewer scopes.")
	}

	return c, granted, nil
}

// checkFeed refuses a user or client that came with a site's feed, if that feed has expired.
func (s *Service) checkFeed(m access.Moment, a authorization) error {
	term := s.View.FeedTerm()
	if term == nil {
		return nil
	}

	var user iam.User
	code := iam.ClientDisabled
	if id, isPerson := a.user(); isPerson {
		user, _ = m.State.User(id)
		code = iam.InvalidGrant
	}

	if !access.EndsWithFeed(m.State, user, a.client) {
		return nil
	}
	return access.AdmitByFeed(*term, m.Now).SiteRefusal(code)
}

// fillForService fills in the claims of a token that a client gets for itself.
func (s *Service) fillForService(m access.Moment, a authorization, c *token.Claims) error {
	rights, err := access.GrantService(m, a.client, a.ask)
	if err != nil {
		return err
	}

	c.Type = token.TypeService
	c.Subject = a.client.ClientID
	c.ID = iam.NewID().String()
	c.Epoch = s.View.Epoch().Number
	setRights(m, c, rights, nil, a.client)

	c.Mapped = token.MembersOf(claims.ForService(m.State, a.client))
	if a.client.KeycloakTokens {
		s.addKeycloakAudiences(c, a, claims.ServiceAccount(m.State, a.client))
	}
	return nil
}

// fillForSession fills in the claims of a user's token, at a login or a refresh.
func (s *Service) fillForSession(m access.Moment, a authorization, c *token.Claims) error {
	session := a.session

	m.State.ShareRows()
	subject, err := resolveUser(m.State, session.UserID)
	if err != nil {
		return err
	}

	askedAtLogin := access.Ask{Scope: session.Scope, Audience: session.Audience}
	rights, err := access.Grant(m, subject, a.client, askedAtLogin, a.ask)
	if err != nil {
		return err
	}

	// Tokens are revoked through their session, so they must not outlive it.
	sessionEnd := access.WithinSharedSession(m.State, session.Browser, session.ExpiresAt.Unix())
	rights.Seconds = min(rights.Seconds, sessionEnd-c.IssuedAt)

	c.Type = token.TypeAccess
	c.Subject = session.UserID.String()
	c.ID = session.TokenID
	c.SessionID = session.ID
	c.Epoch = s.View.Epoch().Of(session.Index)
	c.AuthTime = session.AuthTime.Unix()
	c.ACR = session.ShownACR()
	c.AMR = session.AMR
	c.Provider = m.State.ProviderNameOf(session.OpenedBy)

	// After a site's feed has expired, administrators from that feed keep only the rights that they need to renew it.
	feedExpired := access.OnlyMendsFeed(m, subject.User, a.client)
	if feedExpired {
		rights = access.RightsAfterDeadline(rights)
	}
	setRights(m, c, rights, subject, a.client)

	s.View.DescribePerson(m.State, c, subject)
	if feedExpired {
		c.Roles = nil
	}

	if a.client != nil && a.client.KeycloakTokens {
		s.addKeycloakAudiences(c, a, subject)
	}
	return nil
}

// fillForExchange fills in the claims of a token that a client gets in exchange for a user's token (RFC 8693).
func (s *Service) fillForExchange(m access.Moment, a authorization, c *token.Claims) error {
	source := a.source

	id, _ := iam.ParseID(source.Subject) // cannot fail: verifying the token has found the user by this ID
	subject, err := resolveUser(m.State, id)
	if err != nil {
		return err
	}

	decision := s.admitDelegated(m.State, subject.User, a.client, source)
	if decision != access.Admitted {
		return iam.Errorf(iam.InvalidRequest,
			"The subject_token belongs to a user who is not allowed to use this client.").Because(iam.Cause(decision))
	}

	sourceRights := access.Rights{
		Scope:    source.Scope,
		Audience: source.Audience,
		Seconds:  source.ExpiresAt - c.IssuedAt,
	}
	canUseSource := source.Binding == iam.Binding{} || source.Binding == a.bound
	rights, err := access.GrantExchange(m, subject, a.client, sourceRights, canUseSource, a.ask)
	if err != nil {
		return err
	}

	c.Type = token.TypeAccess
	c.Subject = source.Subject
	c.ID = iam.NewID().String()
	c.SessionID = source.SessionID
	c.Epoch = source.Epoch
	c.AuthTime = source.AuthTime
	c.ACR = source.ACR
	c.AMR = source.AMR
	c.Provider = source.Provider

	// The token lists all tokens that it derives from, so that revoking one of them revokes it too.
	parent := token.Source{ID: source.ID, ClientID: source.ClientID, ClientGeneration: source.ClientGeneration}
	c.Sources = append([]token.Source{parent}, source.Sources...)

	setRights(m, c, rights, subject, a.client)
	s.View.DescribePerson(m.State, c, subject)

	// An exchange never adds a role.
	c.Roles = access.Filter(c.Roles, func(name string) bool { return slices.Contains(source.Roles, name) })
	return nil
}

// setRights sets the scope, audience and expiry time of a token. subject is nil for a service token.
func setRights(m access.Moment, c *token.Claims, rights access.Rights, subject *access.Subject, client *iam.Client) {
	c.Scope = rights.Scope
	c.Audience = rights.Audience

	c.ExpiresAt = access.Deadline(m.State, access.Issued{
		Subject:     subject,
		Client:      client,
		AfterFeed:   iam.IsForExpiredFeed(c.ClientID, c.Audience),
		NamesGroups: slices.Contains(c.Scope, iam.ScopeGroups), // introspection then lists the groups
		Expires:     c.IssuedAt + rights.Seconds,
	})

	if len(c.Audience) == 0 {
		c.Audience = []string{c.Issuer}
	}
}

// formatOf returns the format of a client's access tokens. The client's own choice overrides the cluster's setting.
func formatOf(client *iam.Client, settings iam.Settings) token.Format {
	if client == nil {
		return token.Format{Plain: settings.TokenFormat == iam.FormatJWT}
	}

	chosen := cmp.Or(client.TokenFormat, settings.TokenFormat)
	return token.Format{Algorithm: client.TokenAlgorithm, Plain: chosen == iam.FormatJWT}
}
