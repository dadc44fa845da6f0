package oauth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// Code is the content of an authorization code (RFC 6749 §4.1.2). It is encrypted into the code itself, so issuing a
// code writes nothing, and any node can redeem it.
type Code struct {
	ID       iam.ID   `cbor:"1,keyasint"`
	User     iam.ID   `cbor:"2,keyasint"`
	Browser  iam.ID   `cbor:"3,keyasint"`
	IssuedAt iam.Time `cbor:"4,keyasint"`
	Index    uint64   `cbor:"5,keyasint"` // the last log index that the issuing node had applied
	Grant    Grant    `cbor:"6,keyasint"`
}

// Grant describes the access that a user gives to an application.
type Grant struct {
	Client      string   `cbor:"1,keyasint"` // the client_id
	RedirectURI []byte   `cbor:"2,keyasint"` // the SHA-256 digest of the URI
	Challenge   string   `cbor:"3,keyasint,omitempty"`
	Scope       []string `cbor:"4,keyasint,omitempty"`
	Audience    []string `cbor:"5,keyasint,omitempty"`
	Nonce       string   `cbor:"6,keyasint,omitempty"`

	// Claims that were requested by name, in addition to the claims of the scopes (OpenID Connect Core §5.5).
	IDTokenClaims  []string `cbor:"7,keyasint,omitempty"`
	UserinfoClaims []string `cbor:"8,keyasint,omitempty"`

	// KeyThumbprint identifies the DPoP key that the code is bound to, if any (RFC 9449 §10).
	KeyThumbprint string `cbor:"9,keyasint,omitempty"`
	ACR           string `cbor:"12,keyasint,omitempty"` // see iam.Session.AskedACR

	// ImpliedRedirect is true if the authorization request had no redirect URI. The token request then needs none
	// either (RFC 6749 §4.1.3).
	ImpliedRedirect bool `cbor:"185,keyasint,omitempty"`
}

const (
	codePrefix  = "ksa_"
	codePurpose = "authorization code"
)

// IssueCode creates the authorization code for a grant that was given in a browser session. The code can be redeemed
// only while the user is still signed in there.
func (s *Service) IssueCode(b iam.Browser, g Grant) (string, error) {
	meta, err := s.State.Store.Meta()
	if err != nil {
		return "", err
	}

	code := Code{
		ID:       iam.NewID(),
		User:     b.UserID,
		Browser:  b.ID,
		IssuedAt: s.Now(),
		Index:    meta.Index,
		Grant:    g,
	}
	return codePrefix + s.Web.Seal(codePurpose, store.Encode(code), nil, code.IssuedAt), nil
}

// openCode decrypts a code. It does not check whether the code has expired or was used.
func (s *Service) openCode(text, prefix, purpose string) (code Code, ok bool) {
	sealed, found := strings.CutPrefix(text, prefix)
	if !found {
		return Code{}, false
	}

	plain, ok := s.Web.Open(purpose, sealed, nil, s.Now())
	if !ok {
		return Code{}, false
	}

	err := store.Decode(plain, &code)
	return code, err == nil
}

// authorizationCode implements the grant of RFC 6749 §4.1.3, with PKCE (RFC 7636). A wrong verifier does not use up
// the code. Otherwise an attacker who has copied a code could keep the real client from redeeming it.
func (s *Service) authorizationCode(ctx context.Context, r request) (authorization, error) {
	if r.client == nil {
		return authorization{}, iam.Errorf(iam.InvalidClient, "The parameter client_id is missing.")
	}

	code, ok := s.openCode(r.Code, codePrefix, codePurpose)
	if !ok || code.Grant.Client != r.client.ClientID {
		return authorization{}, badCode()
	}
	r.Origin.Diagnosis.About(code.User)

	if err := code.Grant.checkRedirectAndVerifier(r.RedirectURI, r.Verifier); err != nil {
		return authorization{}, err
	}

	boundToOtherKey := code.Grant.KeyThumbprint != "" && code.Grant.KeyThumbprint != r.bound.KeyThumbprint
	if boundToOtherKey {
		return authorization{}, iam.Errorf(iam.InvalidGrant,
			"The authorization code is bound to a key: send a DPoP proof that is signed with that key.")
	}

	// A replayed code must reach fsm.RedeemCode even if it has expired. That command ends the session of the first use.
	expired := s.Now().Sub(code.IssuedAt) > iam.CodeLifetime
	if expired && !s.wasSpent(secret.DigestOf(r.Code)) {
		return authorization{}, badCode()
	}

	offline := slices.Contains(code.Grant.Scope, iam.ScopeOfflineAccess)
	return s.authorizeCode(ctx, r, code, r.Code, offline)
}

// authorizeCode turns a verified code into an authorization, whose commit function uses up the code. If offline is
// true, the new session outlives the browser session.
func (s *Service) authorizeCode(
	ctx context.Context, r request, code Code, text string, offline bool,
) (authorization, error) {
	if r.Proven != nil {
		if err := r.Proven(code.User); err != nil {
			return authorization{}, err
		}
	}

	a := r.authorize()
	a.standard = true
	a.nonce = code.Grant.Nonce
	a.ask.Scope = nil // the token request cannot change the scope of the authorization request
	a.login = &newLogin{user: code.User, grant: code.Grant, browser: code.Browser, offline: offline}
	a.commit = func(ctx context.Context, session iam.Session) (committed, error) {
		return s.spendCode(ctx, r.Origin, text, code.Index, session)
	}

	// Catch up with the node that issued the code: the user may have registered there a moment ago.
	return a, s.State.Reach(ctx, code.Index)
}

// spendCode marks a code as used and stores its session, in one command.
func (s *Service) spendCode(
	ctx context.Context, o fsm.Origin, text string, issuedIndex uint64, session iam.Session,
) (committed, error) {
	digest := secret.DigestOf(text)
	cmd := &fsm.RedeemCode{Code: digest[:], Issued: issuedIndex, Session: session}
	result, err := s.State.Propose(ctx, loginOrigin(o, session.UserID), cmd)
	if err != nil {
		return committed{}, err
	}

	var redeemed fsm.Redemption
	if err := result.Decode(&redeemed); err != nil {
		return committed{}, err
	}
	if redeemed.Killed { // the code had been used before
		return committed{}, badCode()
	}

	return committed{session: redeemed.Session, index: result.Index, issued: redeemed.Session.CreatedAt}, nil
}

// checkRedirectAndVerifier checks that the redirect URI and the PKCE verifier match the authorization request.
func (g Grant) checkRedirectAndVerifier(redirectURI, verifier string) error {
	usesPKCE := g.Challenge != ""
	needsRedirectURI := !usesPKCE && !g.ImpliedRedirect // with PKCE, OAuth 2.1 §4.1.3 omits the parameter

	digest := sha256.Sum256([]byte(redirectURI))
	if redirectURI != "" && subtle.ConstantTimeCompare(digest[:], g.RedirectURI) != 1 {
		return iam.Errorf(iam.InvalidGrant, "The redirect_uri does not match the one in the authorization request.")
	}
	if redirectURI == "" && needsRedirectURI {
		return iam.Errorf(iam.InvalidRequest, "The parameter redirect_uri is missing.")
	}

	switch {
	case !usesPKCE && verifier != "": // an attacker may have removed the challenge (RFC 9700 §4.8.2)
		return iam.Errorf(iam.InvalidGrant,
			"A code_verifier was sent, but the authorization request had no code_challenge.")
	case usesPKCE && verifier == "":
		return iam.Errorf(iam.InvalidGrant, "The parameter code_verifier is missing.")
	case usesPKCE && subtle.ConstantTimeCompare([]byte(challengeOf(verifier)), []byte(g.Challenge)) != 1:
		return iam.Errorf(iam.InvalidGrant,
			"The code_verifier does not match the code_challenge of the authorization request.")
	}
	return nil
}

// challengeOf computes the PKCE challenge for a verifier, with the method S256 (RFC 7636 §4.2).
func challengeOf(verifier string) string {
	sum := sha256.Sum256([]byte(verifier))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// wasSpent reports whether the code with this digest has been redeemed.
func (s *Service) wasSpent(digest secret.Digest) bool {
	_, spent, err := state.Get(s.State, func(r *store.Reader) (iam.SpentCode, bool) {
		return r.SpentCode(digest[:])
	})
	return spent && err == nil
}

func badCode() error {
	return iam.Errorf(iam.InvalidGrant,
		"The authorization code is not valid: it has expired, was used before, or belongs to another client.")
}
