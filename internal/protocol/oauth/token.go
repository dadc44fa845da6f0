package oauth

import (
	"context"
	"crypto/sha256"
	"net/netip"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
)

// Request is one token request, whatever the wire said.
type Request struct {
	Grant        string
	Username     string
	Password     string
	SecondFactor SecondFactor
	RefreshToken string
	Code         string // of authorization, with …
	RedirectURI  string // … where it was sent, and …
	Verifier     string // … the secret of whoever asked for it (RFC 7636)
	DeviceCode   string // with which a device polls (RFC 8628)
	Exchange     Exchange
	Scope        string // as in RFC 6749 §3.3; "" = all that is held
	Audience     []string
	Client       ClientAuth
	Possession   Possession // of the key to which the tokens are to be bound
	// Standard says that the token endpoint of OAuth was asked, which discovery names: see iam.Session.Standard.
	Standard bool
	Origin   fsm.Origin
	Peer     *login.Peer // for the throttle of the password grant; may be nil
	// Proven is asked once an authorization code is right, before a session is opened for it. Nil: nobody is.
	Proven func(user iam.ID) error
	// RefreshLimit is how often the session may replace its refresh token. It needs CountRotation.
	RefreshLimit iam.Rate
	// CountRotation is told when this request has replaced a refresh token or met the RefreshLimit, and returns the refusal for the
	// latter. It is not told of a repeated answer, and may be nil.
	CountRotation func(fsm.Rotation) error
}

// SecondFactor is what somebody sends beside the password, or afterwards.
type SecondFactor struct {
	Code  string // of an authenticator app, or a recovery code
	Token string // in place of name and password, if these were right a moment ago: see login.SecondFactorNeeded
}

// Answer is what a token request gives.
type Answer struct {
	AccessToken  string
	RefreshToken string // "" for service tokens
	IDToken      string // "" unless the scope has openid
	Scope        string
	TokenID      string // jti of the access token
	SessionID    iam.ID // zero for service tokens
	ExpiresIn    int64  // seconds
	Index        uint64 // of the log entry that it comes from; 0 for service tokens, which need none
	Bound        bool   // to a key (RFC 9449)
	Exchanged    bool   // for another token (RFC 8693)

	RefreshExpiresIn int64 // seconds; 0 unless the client has KeycloakTokens
}

// request is what every grant gets: the request with its scope read and its client authenticated.
type request struct {
	Request
	scope  []string
	client *iam.Client // nil when none was named
	bound  iam.Binding // to what the caller has proven to have
}

// place is where the person logs in: through the client, if there is one.
func (r request) place() login.Place {
	if r.client == nil {
		return login.Place{}
	}
	return login.Place{Client: r.client.ClientID}
}

// ask is what the request wants of the token.
func (r request) ask() access.Ask { return access.Ask{Scope: r.scope, Audience: r.Audience} }

// grants check what is presented, and return what it is good for. They issue nothing.
var grants = map[string]func(*Service, context.Context, request) (authorization, error){
	GrantAuthorizationCode: (*Service).authorizationCode,
	GrantPassword:          (*Service).password,
	GrantRefreshToken:      (*Service).refresh,
	GrantClientCredentials: (*Service).clientCredentials,
	GrantDeviceCode:        (*Service).deviceCode,
	GrantTokenExchange:     (*Service).tokenExchange,
}

// Token answers a token request. Errors are *iam.Error with the codes of RFC 6749 §5.2 and those for
// disabled and locked accounts.
func (s *Service) Token(ctx context.Context, r Request) (Answer, error) {
	grant, known := grants[r.Grant]
	if !known {
		return Answer{}, iam.Errorf(iam.UnsupportedGrantType, "The grant type is not supported: use authorization_code, refresh_token, client_credentials, password, %s or %s.", GrantDeviceCode, GrantTokenExchange)
	}
	scope, err := iam.ParseScopes(r.Scope)
	if err != nil {
		return Answer{}, err
	}
	req := request{Request: r, scope: scope}
	if req.predatesOpenID() && s.View.Settings().KeepIssuer {
		req.Standard = false
	}
	if r.Client.ID != "" {
		if req.client, err = s.AuthenticateClient(ctx, r.Client); err != nil {
			return Answer{}, err
		}
		req.Origin.RequestID = boundTo(req.client, r.Origin.RequestID)
	}
	if err := checkClientLimits(req.client, r.Grant, r.Client.IP); err != nil {
		return Answer{}, err
	}
	if r.Grant == GrantPassword {
		req.scope = req.client.WithDefaultScopes(req.scope)
	}
	if req.bound, err = s.bind(req); err != nil {
		return Answer{}, err
	}
	a, err := grant(s, ctx, req)
	if err != nil {
		return Answer{}, err
	}
	var answer Answer
	if a = a.diagnosed(r.Origin.Diagnosis); r.Grant == GrantPassword {
		answer, err = s.signInAndIssue(ctx, req, a)
	} else {
		answer, err = s.issue(ctx, a)
	}
	if err == nil && a.client != nil && (a.client.Registrant != "" || req.client == nil) { // AuthenticateClient counts the others
		s.uses.add(a.client.ID, s.Now())
	}
	return answer, err
}

// checkClientLimits refuses a grant that the client, which may be nil, may not use, or not from this address.
func checkClientLimits(client *iam.Client, grant string, from netip.Addr) error {
	switch {
	case client == nil:
	case !client.AllowsAddress(from):
		return errClientAddress()
	case client.TradesCredential() && grant == GrantClientCredentials:
	case client.IsAPI():
		return iam.Errorf(iam.UnauthorizedClient, "The client is an API, which checks tokens and gets none. "+
			"To call other services, create a second client with --kind service.")
	case !client.AllowsGrant(grant):
		return iam.Errorf(iam.UnauthorizedClient, "The client is not allowed to use this grant type. To allow it, add it to the client's grant_types.")
	}
	return nil
}

// boundTo makes a request id into that of one client. The outcome of a request is given again to
// whoever repeats it: were the client no part of the id, a refresh token that leaked would be good for
// everybody who sends it with the same idempotency key, though it is bound to the client that was
// authenticated here (RFC 6749 §6).
func boundTo(client *iam.Client, request iam.ID) iam.ID {
	if request.IsZero() {
		return request
	}
	sum := sha256.Sum256(append(request[:], client.ClientID...))
	return iam.ID(sum[:len(request)])
}

// The paths that tokens and assertions name.
const (
	UserinfoPath = access.UserinfoPath
	TokenPath    = "/oauth2/token" //nolint:gosec // an address, and no secret
)

// clientOf returns the client through which the session was opened, or nil. This node has applied the
// session, so a client that it does not know is gone.
func (s *Service) clientOf(session iam.Session) (*iam.Client, error) {
	if session.ClientID == "" {
		return nil, nil
	}
	client, known := s.View.Client(session.ClientID)
	if !known {
		return nil, iam.Errorf(iam.InvalidClient, "The client that this session belongs to no longer exists.")
	}
	return client, nil
}
