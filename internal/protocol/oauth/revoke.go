package oauth

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// Caller is whoever asks: by a bearer token, by client credentials, or over the operator's socket.
type Caller struct {
	Claims   *token.Claims
	Foreign  bool // the token was made for others than Keystone: it decides about its own life alone
	Client   *iam.Client
	Operator bool
	// HelpDesk says that the token has the scope support:users, and that it is Keystone's scope and not an application's.
	HelpDesk bool
	// DirectoryScopes are those of a SCIM client; see AuthenticateDirectory.
	DirectoryScopes []string
}

// Actor names the caller in the audit log.
func (c Caller) Actor() string {
	switch {
	case c.Operator:
		return iam.ActorOperator
	case c.program() != "":
		return iam.ClientActor(c.program())
	case c.Claims != nil:
		return c.Claims.Subject
	}
	return ""
}

// program is the client_id of a client that calls for itself, else "".
func (c Caller) program() string {
	switch {
	case c.Client != nil:
		return c.Client.ClientID
	case c.Claims != nil && c.Claims.Type == token.TypeService:
		return c.Claims.Subject
	}
	return ""
}

// Permissions is what the caller may do. Client credentials alone permit nothing, except in SCIM: a token says what a
// client may do. Nor does a token that was made for others: they have it too, and could use it here.
func (c Caller) Permissions() iam.Permissions {
	p := iam.Permissions{All: c.Operator}
	if c.IsDirectory() {
		p.Scopes, p.Client = c.DirectoryScopes, c.Client.ClientID
	}
	if c.Claims != nil && !c.Foreign {
		p.Scopes, p.Roles = c.Claims.Scope, c.Claims.Roles
		p.Person, _ = c.User()
		p.Client = c.Claims.ClientID
		for _, source := range c.Claims.Sources {
			p.EarlierClients = append(p.EarlierClients, source.ClientID)
		}
		p.NoHelpDesk = !c.HelpDesk && slices.Contains(p.Scopes, iam.ScopeSupportUsers)
	}
	return p
}

// Grants tells whether the caller holds a scope.
func (c Caller) Grants(scope string) bool { return c.Permissions().Grants(scope) }

// User returns the id of the person who calls, and false for programs and the operator.
func (c Caller) User() (iam.ID, bool) {
	if c.Claims == nil || c.Claims.Type != token.TypeAccess {
		return iam.ID{}, false
	}
	id, err := iam.ParseID(c.Claims.Subject)
	return id, err == nil
}

// MayIntrospect refuses whoever is neither a program with a secret nor an administrator of tokens:
// an answer says to whom a token belongs (RFC 7662 §4). It returns the client for which the answer is, and nil for
// those who may know all.
func (s *Service) MayIntrospect(c Caller) (*iam.Client, error) {
	switch {
	case c.Grants(iam.ScopeReadTokens):
		return s.readerOfAllTokens(c), nil
	case c.Client != nil && c.Client.Type == iam.Confidential:
		return c.Client, nil
	case c.Claims != nil && c.Claims.Type == token.TypeService:
		client, known := s.View.Client(c.Claims.ClientID)
		if known && client.Trusted && !c.Claims.Proven { // others could have made the token
			plain := *client
			plain.Trusted = false
			client = &plain
		}
		if known {
			return client, nil
		}
	}
	return nil, iam.Errorf(iam.Forbidden, "To introspect tokens, the caller must be a client with a secret or have the scope admin:tokens.")
}

// trustedCopy is a client with Trusted set, and the row from which it was copied.
type trustedCopy struct {
	of     *iam.Client
	client iam.Client
}

// readerOfAllTokens returns nil, unless the caller is a service. The scope read:tokens lifts the check of audiences,
// as trust does, but the service relies on its access rules to keep people out. Even without rules, it refuses
// outsiders.
func (s *Service) readerOfAllTokens(c Caller) *iam.Client {
	if c.Claims == nil || c.Claims.Type != token.TypeService {
		return nil
	}

	client, known := s.View.Client(c.Claims.ClientID)
	if !known {
		return nil
	}

	// Each token check comes here, so the copy is kept until the view has another row.
	if kept, found := s.trustedCopies.Load(client.ClientID); found && kept.(*trustedCopy).of == client {
		return &kept.(*trustedCopy).client
	}

	trusted := &trustedCopy{of: client, client: *client}
	trusted.client.Trusted = true
	s.trustedCopies.Store(client.ClientID, trusted)
	return &trusted.client
}

// Revoke takes a token back (RFC 7009 §2), and returns the log index at which it is dead. After a success, the token is
// inactive or hidden from the caller; see revokerights.go.
func (s *Service) Revoke(ctx context.Context, c Caller, raw string, origin fsm.Origin) (uint64, error) {
	return s.RevokeIfAdmitted(ctx, c, raw, origin, func(bool) error { return nil })
}

// RevokeIfAdmitted is Revoke under a rate limit. admit is told whether the caller has anything to revoke, and may refuse the request.
func (s *Service) RevokeIfAdmitted(ctx context.Context, c Caller, raw string, origin fsm.Origin, admit func(revokes bool) error) (uint64, error) {
	cmd, err := s.revocation(ctx, c, raw, origin)
	if cmd == nil && err == nil && c.administersWithForeignToken() {
		err = errMayNotRevoke()
	}
	if iam.CodeOf(err) == iam.UnauthorizedClient {
		return 0, cmp.Or(admit(false), err)
	}
	if err != nil {
		return 0, err
	}
	if err := admit(s.hasEffect(cmd)); err != nil {
		return 0, err
	}
	if cmd == nil {
		// Whoever ended the session of a refresh token may still wait until that holds on every node.
		// Nothing is written for it: anybody can make up a token that looks like one.
		receipt, err := s.AwaitRevocation(ctx)
		if err != nil {
			return 0, err
		}
		origin.Receipts.Add(receipt)
		return receipt.Index, nil
	}
	res, err := s.State.Propose(ctx, origin, cmd)
	return res.Index, err
}

// hasEffect is false for the revocation of a revoked token, which a caller could repeat without end.
func (s *Service) hasEffect(revocation fsm.Command) bool {
	cmd, isAccessToken := revocation.(*fsm.RevokeToken)
	if !isAccessToken {
		return revocation != nil
	}

	var revoked bool
	_ = s.State.Read(func(r *store.Reader) error { // a doubt holds back no revocation
		_, revoked = r.Revocation(iam.RevokedToken, cmd.Jti)
		return nil
	})
	return !revoked
}

// revocation returns the command that takes the token back, or nil when there is nothing to do.
func (s *Service) revocation(ctx context.Context, c Caller, raw string, origin fsm.Origin) (fsm.Command, error) {
	if secret.IsAPIKey(raw) || s.View.HasAPIKey([]byte(raw)) {
		return s.keyRevocation(ctx, raw)
	}
	if refresh, err := token.ParseRefreshToken(raw); err == nil {
		return s.refreshRevocation(ctx, c, refresh)
	}
	if cmd, err := s.legacyRevocation(ctx, c, raw, origin); cmd != nil || err != nil {
		return cmd, err
	}
	return s.accessRevocation(ctx, c, raw)
}

func (s *Service) accessRevocation(ctx context.Context, c Caller, raw string) (fsm.Command, error) {
	cmd, isGenuine := s.ownAccessRevocation(c, raw)
	if cmd != nil || (!isGenuine && !s.View.Unheard([]byte(raw))) {
		return cmd, nil
	}

	// The token's key, or the caller's right to it, may have been made on another node a moment ago.
	if err := s.State.CatchUp(ctx); err != nil {
		return nil, err
	}
	if cmd, _ := s.ownAccessRevocation(c, raw); cmd != nil {
		return cmd, nil
	}

	reader, mayRead := s.revokerAsReader(c)
	if mayRead && !view.IsInactive(s.View.IntrospectFor(reader, nil, []byte(raw), s.Now())) {
		return nil, errMayNotRevoke()
	}
	return nil, s.View.Damage()
}

// ownAccessRevocation returns nil unless raw is an access token that the caller may revoke.
func (s *Service) ownAccessRevocation(c Caller, raw string) (_ fsm.Command, isGenuine bool) {
	expect := s.View.Expect(s.Now())
	expect.Early = true
	claims, err := s.View.Keys().Verify(raw, expect)
	if err != nil {
		return nil, false
	}

	cmd := &fsm.RevokeToken{Jti: claims.ID}
	if claims.Type == token.TypeAccess {
		cmd.User, _ = iam.ParseID(claims.Subject)
	}

	s.View.RestoreAudiences(claims)
	if !c.owns(cmd.User, claims.ClientID) && !s.isAPIOf(c, claims) {
		return nil, true
	}
	return cmd, true
}

// refreshRevocation ends the session of a refresh token.
func (s *Service) refreshRevocation(ctx context.Context, c Caller, refresh token.RefreshToken) (fsm.Command, error) {
	session, known, err := s.chain(ctx, refresh)
	if err != nil || !known {
		return nil, err
	}
	if !c.owns(session.UserID, session.ClientID) {
		return nil, s.refuseIfSessionIsSeen(c, session)
	}

	cmd := &fsm.EndSessions{Session: refresh.Session(), Family: refresh.Family()}
	switch user, isPerson := c.User(); {
	case c.Grants(iam.ScopeAdminTokens):
	case isPerson:
		cmd.User = user
	default:
		cmd.Client = session.ClientID
	}
	return cmd, nil
}

// legacyRevocation takes back a refresh token of the old system, which belongs to nobody but its user: the old
// system did not say through which client it was issued.
func (s *Service) legacyRevocation(ctx context.Context, c Caller, raw string, origin fsm.Origin) (fsm.Command, error) {
	presented, err := s.View.Keys().VerifyLegacyRefresh(raw, token.Expect{Issuer: s.View.Issuer(), Now: s.Now()})
	if err != nil {
		return nil, nil
	}

	isOwn := c.owns(presented.User, "")
	if !isOwn && !s.wouldSee(c, token.Claims{Type: token.TypeAccess, Subject: presented.User.String()}) {
		return nil, nil
	}

	from, _ := netip.ParseAddr(origin.IP) // of the operator's socket there is none
	row, proven, err := s.legacy(ctx, raw, from)
	if err != nil || !proven {
		return nil, err
	}
	if !isOwn {
		return nil, errMayNotRevoke()
	}
	return &fsm.EndLegacy{User: row.UserID, ID: row.ID}, nil
}

// Logout ends the caller's session, or all of the caller's sessions, and returns how many ended and
// the log index at which they are. The access token that it came with is dead as well.
func (s *Service) Logout(ctx context.Context, c Caller, all bool, origin fsm.Origin) (ended int, index uint64, err error) {
	if c.Claims == nil {
		return 0, 0, iam.Errorf(iam.Unauthorized, "Signing out needs a bearer token.")
	}
	user, isUser := c.User()
	if isUser && all && !c.Grants(iam.ScopeWriteProfile) {
		// Whoever was sent a token for something else could keep its owner out everywhere.
		return 0, 0, iam.Errorf(iam.InsufficientScope, "This token can end only the session that it belongs to. To end all sessions, use a token for Keystone's own API with the scope %s.", iam.ScopeWriteProfile)
	}
	if isUser && !all && c.Claims.SessionID.IsZero() { // a token of the old system
		res, err := s.State.Propose(ctx, origin, &fsm.EndLegacy{User: user, Jti: c.Claims.ID})
		return 0, res.Index, err
	}
	if !isUser {
		res, err := s.State.Propose(ctx, origin, &fsm.RevokeToken{Jti: c.Claims.ID})
		return 0, res.Index, err
	}
	cmd := &fsm.EndSessions{User: user, Session: c.Claims.SessionID, Jti: c.Claims.ID}
	if all {
		cmd.Session = iam.ID{}
	}
	res, err := s.State.Propose(ctx, origin, cmd)
	if err != nil {
		return 0, 0, err
	}
	err = res.Decode(&ended)
	return ended, res.Index, err
}

// EndOwnSession ends a session if it is the user's. It returns how many ended, and the log index.
func (s *Service) EndOwnSession(ctx context.Context, o fsm.Origin, user, session iam.ID) (ended int, index uint64, err error) {
	res, err := s.State.Propose(ctx, o, &fsm.EndSessions{User: user, Session: session})
	if err == nil {
		err = res.Decode(&ended)
	}
	return ended, res.Index, err
}
