package oauth

import (
	"context"
	"net/netip"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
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

// Revoke takes a token back (RFC 7009 §2). What is no token, and what belongs to others, is passed
// over without a word: the answer must not tell whether a token is good. It returns the log index at
// which the token is dead.
func (s *Service) Revoke(ctx context.Context, c Caller, raw string, origin fsm.Origin) (uint64, error) {
	return s.RevokeIfAdmitted(ctx, c, raw, origin, func(bool) error { return nil })
}

// RevokeIfAdmitted is Revoke under a rate limit. admit is told whether the caller has anything to revoke, and may refuse the request.
func (s *Service) RevokeIfAdmitted(ctx context.Context, c Caller, raw string, origin fsm.Origin, admit func(revokes bool) error) (uint64, error) {
	cmd, err := s.revocation(ctx, c, raw, origin)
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

// hasEffect is false for the revocations that a caller could repeat without end: of a revoked token, and of somebody else's session.
func (s *Service) hasEffect(revocation fsm.Command) bool {
	effective := revocation != nil
	_ = s.State.Read(func(r *store.Reader) error { // a doubt holds back no revocation
		switch cmd := revocation.(type) {
		case *fsm.RevokeToken:
			_, revoked := r.Revocation(iam.RevokedToken, cmd.Jti)
			effective = !revoked
		case *fsm.EndSessions:
			session, _ := r.Session(cmd.Session)
			effective = (cmd.User.IsZero() || cmd.User == session.UserID) && (cmd.Client == "" || cmd.Client == session.ClientID)
		}
		return nil
	})
	return effective
}

// revocation returns the command that takes the token back, or nil when there is nothing to do.
func (s *Service) revocation(ctx context.Context, c Caller, raw string, origin fsm.Origin) (fsm.Command, error) {
	if secret.IsAPIKey(raw) || s.View.HasAPIKey([]byte(raw)) {
		return s.keyRevocation(ctx, raw)
	}
	if refresh, err := token.ParseRefreshToken(raw); err == nil {
		if _, known, err := s.chain(ctx, refresh); err != nil || !known {
			return nil, err
		}
		return c.refreshRevocation(refresh), nil
	}
	if cmd, err := s.legacyRevocation(ctx, c, raw, origin); cmd != nil || err != nil {
		return cmd, err
	}
	expect := s.View.Expect(s.Now())
	expect.Early = true
	claims, err := s.View.Keys().Verify(raw, expect)
	if err != nil || !c.owns(claims) {
		return nil, nil
	}
	cmd := &fsm.RevokeToken{Jti: claims.ID}
	if claims.Type == token.TypeAccess {
		cmd.User, _ = iam.ParseID(claims.Subject)
	}
	return cmd, nil
}

// refreshRevocation ends the session of a refresh token. Whose it is, and whether the token is of
// that session's chain, is for the state machine to say.
func (c Caller) refreshRevocation(refresh token.RefreshToken) fsm.Command {
	cmd := &fsm.EndSessions{Session: refresh.Session(), Family: refresh.Family()}
	if c.Grants(iam.ScopeAdminTokens) {
		return cmd
	}
	if user, ok := c.User(); ok {
		cmd.User = user
		return cmd
	}
	switch {
	case c.Client != nil:
		cmd.Client = c.Client.ClientID
	case c.Claims != nil:
		cmd.Client = c.Claims.ClientID
	}
	if cmd.Client == "" {
		return nil
	}
	return cmd
}

// legacyRevocation takes back a refresh token of the old system, which belongs to nobody but its user: the old
// system did not say through which client it was issued.
func (s *Service) legacyRevocation(ctx context.Context, c Caller, raw string, origin fsm.Origin) (fsm.Command, error) {
	presented, err := s.View.Keys().VerifyLegacyRefresh(raw, token.Expect{Issuer: s.View.Issuer(), Now: s.Now()})
	if err != nil {
		return nil, nil
	}
	if user, ok := c.User(); !c.Grants(iam.ScopeAdminTokens) && !(ok && user == presented.User) {
		return nil, nil
	}
	from, _ := netip.ParseAddr(origin.IP) // of the operator's socket there is none
	row, proven, err := s.legacy(ctx, raw, from)
	if err != nil || !proven {
		return nil, err
	}
	return &fsm.EndLegacy{User: row.UserID, ID: row.ID}, nil
}

// owns tells whether a token is the caller's own: theirs, or issued through the client that calls.
func (c Caller) owns(t *token.Claims) bool {
	if c.Grants(iam.ScopeAdminTokens) {
		return true
	}
	if c.Client != nil {
		return t.ClientID == c.Client.ClientID || isTokenOfAPI(t, c.Client)
	}
	if c.Claims == nil {
		return false
	}
	if c.Claims.Type == token.TypeService {
		return t.ClientID == c.Claims.ClientID
	}
	return t.Type == token.TypeAccess && t.Subject == c.Claims.Subject
}

// isTokenOfAPI lets an API revoke the tokens that it receives. Otherwise it would get a success for a token that its
// next introspection still accepts.
func isTokenOfAPI(t *token.Claims, api *iam.Client) bool {
	return api.IsAPI() && slices.ContainsFunc(t.Audience, func(audience string) bool { return slices.Contains(api.Audiences, audience) })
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
