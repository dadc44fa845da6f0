package federation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state/vault"
	"github.com/keystone-auth/keystone/internal/wire/outbound"
)

// Service sends people to identity providers and reads the answers. Its fields are set once, before the first call.
type Service struct {
	Web  *outbound.Client
	Keys vault.Keys
	SAML *vault.SAML // whose key signs requests to SAML identity providers
	Now  func() iam.Time

	Log *slog.Logger // is told of failures that no caller hears of

	mu    sync.Mutex
	known map[string]*endpoints // by issuer
	// metadata are those of SAML identity providers, by their address.
	metadata map[string]metadataAt
	failedAt map[string]iam.Time      // of the servers of directories, by their address
	queues   map[iam.ID]*wait.Queue   // for the connections to each directory
	verdicts map[iam.ID]SecretVerdict // the latest of each provider
}

// Trip is what Keystone remembers of a login at a provider until the browser comes back.
type Trip struct {
	Verifier string `cbor:"1,keyasint"` // of PKCE (RFC 7636)
	Nonce    string `cbor:"2,keyasint"`
	// Fresh asks the provider to have people prove again who they are. Began is when that was.
	Fresh bool     `cbor:"3,keyasint,omitempty"`
	Began iam.Time `cbor:"4,keyasint"`

	Computer Computer `cbor:"1520,keyasint,omitempty"`

	// Hint is the email address that the person has entered, for the provider's page. It is not needed on the way back.
	Hint string `cbor:"-"`

	// Offline says that Keystone wants a refresh token.
	Offline bool `cbor:"315,keyasint,omitempty"`
	// Second says that the person has just signed in on another trip, which brought no refresh token. Fresh, Began and
	// Computer are those of that trip.
	Second bool `cbor:"316,keyasint,omitempty"`
}

// NewTrip begins a login at a provider.
func (s *Service) NewTrip(fresh bool, on Computer) Trip {
	return Trip{
		Verifier: oauth2.GenerateVerifier(),
		Nonce:    oauth2.GenerateVerifier(),
		Fresh:    fresh || on != PrivateComputer,
		Began:    s.Now(),
		Computer: on,
	}
}

// Again returns the trip with new secrets, so that the browser can make it once more.
func (t Trip) Again() Trip {
	t.Verifier = oauth2.GenerateVerifier()
	t.Nonce = oauth2.GenerateVerifier()
	return t
}

// Answer is what a browser brings back from a provider (RFC 6749 §4.1.2).
type Answer struct {
	State, Code, Issuer, Error string
	User                       string     // JSON from Apple, the first time that somebody logs in
	Assertion                  *Assertion // of a SAML identity provider
}

// AnswerOf reads the parameters of an answer.
func AnswerOf(v url.Values) Answer {
	return Answer{
		State:  v.Get("state"),
		Code:   v.Get("code"),
		Issuer: v.Get("iss"),
		Error:  v.Get("error"),
		User:   v.Get("user"),
	}
}

// ReadForm reads the answer of a provider that sends it by a form of its own.
func (s *Service) ReadForm(ctx context.Context, p iam.Provider, callback string, form url.Values) Answer {
	if p.Kind == iam.ProviderSAML {
		return s.readSAML(ctx, p, callback, form.Get("SAMLResponse"))
	}
	return AnswerOf(form)
}

// ErrDenied is the error for a sign-in that the person or the provider has declined. Providers use the same codes for both.
var ErrDenied = errors.New("the person canceled the sign-in, or the provider does not let them use Keystone")

// isDenial tells whether a provider's error code stands for ErrDenied. The codes are those of OAuth, Auth0, Apple and SAML.
func isDenial(code string) bool {
	denials := []string{"access_denied", "unauthorized", "user_cancelled_authorize", "RequestDenied", "AuthnFailed"}
	return slices.Contains(denials, code)
}

// Unasked reports whether a SAML identity provider has sent the response without a request, as for a tile in its
// portal.
func (a Answer) Unasked() bool { return a.Assertion != nil && a.Assertion.Request == "" }

// Departure is how a browser gets to a provider.
type Departure struct {
	Address string
	Form    [][2]string // the fields that the browser posts to Address; nil for a redirect
}

// Depart sends a browser to the provider, which sends it back to callback with the state.
func (s *Service) Depart(ctx context.Context, p iam.Provider, t Trip, callback, state string) (Departure, error) {
	if p.Kind == iam.ProviderSAML {
		return s.samlDeparture(ctx, p, t, callback)
	}
	if p.Kind == iam.ProviderGitHub && t.Computer == SharedComputer { // signing in there would only leave a session behind
		return Departure{}, fmt.Errorf("%w, which GitHub can't do", ErrUnproven)
	}
	address, err := s.location(ctx, p, t, callback, state)
	return Departure{Address: address}, err
}

func (s *Service) location(ctx context.Context, p iam.Provider, t Trip, callback, state string) (string, error) {
	e, err := s.endpoints(ctx, p)
	if err != nil {
		return "", err
	}

	// Nobody should enter their password twice. checkFreshness still refuses a sign-in from before the first trip.
	if t.Second && e.isKeycloak {
		t.Fresh = false
		t.Computer = PrivateComputer
	}

	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(t.Verifier)}
	if p.Kind != iam.ProviderGitHub {
		options = append(options, oidc.Nonce(t.Nonce))
		if t.Computer != PrivateComputer { // unlike prompt=login, this obliges the provider to send auth_time (OpenID Connect Core §3.1.2.1)
			options = append(options, oauth2.SetAuthURLParam("max_age", "0"))
		}
	}
	if t.Hint != "" {
		options = append(options, oauth2.SetAuthURLParam("login_hint", t.Hint))
	}

	config, extra := e.config(p, "", callback), parameters(p, t.Fresh)
	if t.Offline {
		e.askForRefreshToken(p, t, config, extra)
	}
	for name, value := range extra {
		options = append(options, oauth2.SetAuthURLParam(name, value))
	}

	// Apple's native sign-in dialog takes a plus sign literally, and then leaves out the name and the address.
	// Every provider understands %20. A real plus sign in the query is already escaped.
	endpoint, query, _ := strings.Cut(config.AuthCodeURL(state, options...), "?")
	return endpoint + "?" + strings.ReplaceAll(query, "+", "%20"), nil
}

// parameters are those that only some providers know.
func parameters(p iam.Provider, fresh bool) map[string]string {
	extra := map[string]string{}
	switch p.Kind {
	case iam.ProviderApple:
		extra["response_mode"] = "form_post" // without which it gives neither name nor address
	case iam.ProviderGoogle:
		if len(p.Organizations) == 1 {
			extra["hd"] = p.Organizations[0] // shows only accounts of that domain; what counts is the ID token
		}
		if fresh {
			extra["prompt"] = "select_account" // Google does not support prompt=login
		}
	case iam.ProviderGitHub:
		if fresh {
			extra["prompt"] = "select_account"
		}
	default:
		if fresh {
			extra["prompt"] = "login"
		}
	}
	return extra
}

// Identify redeems the code in a provider's response, and returns the user's identity. The error is one sentence for
// the operator.
func (s *Service) Identify(ctx context.Context, p iam.Provider, t Trip, callback string, a Answer) (Identity, error) {
	if isDenial(a.Error) {
		return Identity{}, fmt.Errorf("%w: %s", ErrDenied, a.Error)
	}
	if p.Kind == iam.ProviderSAML {
		return a.Assertion.identify(t, s.Now())
	}

	e, err := s.endpoints(ctx, p)
	if err != nil {
		return Identity{}, err
	}
	if !e.matchesIssuer(a.Issuer) {
		return Identity{}, errors.New("the response did not come from this provider: its iss does not match (RFC 9207)")
	}
	if e.refusesOfflineScope(p, t, a.Error) {
		return Identity{}, fmt.Errorf("%w: %s", ErrOfflineRefused, a.Error)
	}
	if a.Error != "" || a.Code == "" {
		return Identity{}, errors.New("the provider refused the login: " + loggableCode(a.Error))
	}

	password, err := s.clientSecret(ctx, p)
	if err != nil {
		return Identity{}, err
	}

	ctx = s.withHTTPClient(ctx)
	config := e.config(p, password, callback)
	token, err := config.Exchange(ctx, a.Code, oauth2.VerifierOption(t.Verifier))
	s.noteExchange(p, err)

	refusal, answered := errors.AsType[*oauth2.RetrieveError](err)
	if answered && !rejectsClient(refusal) && e.refusesOfflineScope(p, t, refusal.ErrorCode) {
		return Identity{}, fmt.Errorf("%w: %s", ErrOfflineRefused, refusal.ErrorCode)
	}
	if err != nil {
		return Identity{}, explainExchange(err)
	}
	if p.Kind == iam.ProviderGitHub {
		return s.askGitHub(ctx, p, token.AccessToken)
	}

	i, err := s.readIDToken(ctx, e, p, t, token, a.User)
	if err != nil {
		return i, err
	}

	asked := config.Scopes
	if e.asksForOfflineScope(p, t) {
		asked = append(asked, oidc.ScopeOfflineAccess)
	}

	i.SealedToken, err = s.sealFirstToken(ctx, p, t, asked, i.Subject, token)
	i.SecondTripHelps = i.SealedToken == nil && e.secondTripHelps(p, t)
	return i, err
}

// withHTTPClient returns a context in which libraries use the HTTP client that reaches no internal addresses.
func (s *Service) withHTTPClient(ctx context.Context) context.Context {
	return context.WithValue(ctx, oauth2.HTTPClient, s.Web.HTTP())
}

// explainExchange says why there was no token. It repeats only the error code of the provider.
func explainExchange(err error) error {
	var refused *oauth2.RetrieveError
	if !errors.As(err, &refused) {
		return outbound.Explain(err)
	}

	code := loggableCode(refused.ErrorCode)
	switch {
	case rejectsClient(refused):
		return errors.New("the provider does not accept the client ID or the client secret: " + code)
	case isDenial(code):
		return fmt.Errorf("%w: %s", ErrDenied, code)
	case refused.ErrorCode == "":
		return fmt.Errorf("the token endpoint answered with status %d, and not with an OAuth response", refused.Response.StatusCode)
	}
	return errors.New("the provider returned no token: " + code)
}

// rejectsClient reports whether the provider has refused Keystone's own credentials. GitHub has its own error code for
// that. Some providers answer 401 to an invalid code too.
func rejectsClient(e *oauth2.RetrieveError) bool {
	words := []string{"invalid_client", "unauthorized_client", "incorrect_client_credentials"}
	isUnauthorized := e.Response.StatusCode == http.StatusUnauthorized && e.ErrorCode != "invalid_grant"
	return slices.Contains(words, e.ErrorCode) || isUnauthorized
}

// loggableCode returns a provider's error code if it is safe to log, and a placeholder otherwise.
func loggableCode(code string) string {
	if iam.CheckScopeName(code) != nil {
		return "it gives no reason"
	}
	return code
}

func secretLabel(provider iam.ID) string { return "provider secret " + provider.String() }

// SealSecret seals the client secret of a provider, or Apple's private key, for iam.Provider.
func (s *Service) SealSecret(ctx context.Context, p iam.Provider, text string) ([]byte, error) {
	if p.Kind == iam.ProviderApple {
		if _, err := token.ParseES256([]byte(text)); err != nil {
			return nil, err
		}
	}

	if text == "" {
		return nil, nil
	}

	key, err := s.Keys.Key(ctx, iam.DataKeyProviders)
	if err != nil {
		return nil, err
	}
	return key.Seal(secretLabel(p.ID), []byte(text)), nil
}

// clientSecret returns the secret with which Keystone authenticates to the provider, or "" for a public client.
func (s *Service) clientSecret(ctx context.Context, p iam.Provider) (string, error) {
	if len(p.Secret) == 0 {
		return "", nil
	}

	key, err := s.Keys.Key(ctx, iam.DataKeyProviders)
	if err != nil {
		return "", err
	}

	text, err := key.Open(secretLabel(p.ID), p.Secret)
	if err != nil {
		return "", errors.New("restoring this cluster made the provider's client secret unreadable: set the client secret again")
	}
	if p.Kind == iam.ProviderApple {
		return appleSecret(p, text, s.Now())
	}
	return string(text), nil
}

const (
	// keep is how long the endpoints and keys of a provider are remembered. Unknown keys are asked for at once.
	keep = time.Hour
	// keepStale is how long they stay in use while the provider's document cannot be read. retryStale is the time
	// between attempts to read it.
	keepStale, retryStale = 24 * time.Hour, time.Minute
)
