package oauth

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"net/netip"
	"slices"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
)

// ClientAuth is what a client presents (RFC 6749 §2.3.1).
type ClientAuth struct {
	ID     string
	Secret string
	// OtherSecret is what the client may have meant instead, where the encoding is ambiguous; "" = nothing else.
	OtherSecret string
	// Assertion takes the place of the secret for clients that sign (RFC 7523 §2.2).
	Assertion string
	// Path is that of the endpoint to which the Assertion was sent, below the public URL.
	Path string
	// Certificates are those that the client has shown in the TLS handshake, its own first. Nil: none, or nobody asked for one.
	Certificates []*x509.Certificate
	// Protocol is the iam.Client.Protocol over which it asks; "" for HTTP. A secret that a NAS or a switch holds opens nothing else.
	Protocol string
	IP       netip.Addr // from where; the zero Addr is from nowhere that an allow-list names
	At       iam.Time   // when; 0: now
	// Forwarded says that a trusted proxy has named the IP.
	Forwarded bool
}

// IsBackend tells whether the client, which may be nil, is confidential and calls from its own address. A forwarded address may be a
// visitor's, unless the client lists it.
func (a ClientAuth) IsBackend(c *iam.Client) bool {
	return c != nil && c.Type == iam.Confidential && (!a.Forwarded || login.ListsSingleAddress(c, a.IP))
}

// IsNoGuess tells whether the client presents its right, generated secret, or has no secret that anybody could guess. It authenticates
// nobody.
func (a ClientAuth) IsNoGuess(c *iam.Client) bool {
	if c.AuthMethod() != iam.AuthBasic {
		return true
	}
	presented := pastedSecret(a.Secret)
	return secret.CheckClientSecret(presented) == nil && hasDigest(c, secret.DigestOf(presented), a.At)
}

func hasDigest(c *iam.Client, digest secret.Digest, at iam.Time) bool {
	if digest.Equal(c.SecretDigest) || (digest.Equal(c.PreviousDigest) && at < c.PreviousUntil) {
		return true
	}
	return slices.ContainsFunc(c.OlderSecrets, func(older iam.OldSecret) bool {
		return digest.Equal(older.Digest) && at < older.Until
	})
}

// AuthenticateClient returns the client if it is who it says. Unknown names and wrong secrets are
// refused with the same words. A public client has no secret to present, and must not present one, except as
// mayHaveBuiltInSecret says. The client is shared and must not be changed.
func (s *Service) AuthenticateClient(ctx context.Context, a ClientAuth) (*iam.Client, error) {
	if a.At == 0 {
		a.At = s.Now()
	}
	before, _ := s.View.Client(a.ID)
	client, err := s.judge(ctx, a)
	if err != nil && iam.CodeOf(err) != iam.RateLimitExceeded && iam.CodeOf(err) != iam.TemporarilyUnavailable {
		// The client may have been made, changed or given this secret on another node a moment ago.
		if behind := s.State.CatchUp(ctx); behind != nil {
			return nil, behind
		}
		if now, known := s.View.Client(a.ID); known && (before == nil || now.Version != before.Version) {
			client, err = s.judge(ctx, a)
		}
	}
	if a.Protocol == iam.ProtocolLDAP {
		s.noteLDAPSecret(a, client, err)
	}
	if err != nil {
		return nil, err
	}
	if a.Assertion != "" && client.Workload == nil {
		if err := s.spendAssertion(a.Assertion); err != nil {
			return nil, err
		}
	}
	s.UsedSecret(client, a.At)
	return client, nil
}

// RecognizesSecret tells whether AuthenticateClient would take the secret of that client at once, without a password hash or a question
// to other nodes. It counts nothing: see UsedSecret.
func (s *Service) RecognizesSecret(c *iam.Client, presented []byte, from netip.Addr, at iam.Time) bool {
	switch c.AuthMethod() {
	case iam.AuthNone, iam.AuthSignedToken, iam.AuthCertificate, iam.AuthNamedCert, iam.AuthWorkload:
		return false
	}

	digest := secret.Digest(sha256.Sum256(presented))
	known := hasDigest(c, digest, at) || (from.IsValid() && s.imported.isRegular(c.ImportedHash(at), from, digest, at))
	return known && protocolOf(c) == "" && c.Active && c.AllowsAddress(from)
}

// protocolOf returns the ClientAuth.Protocol over which a client's credentials work.
func protocolOf(c *iam.Client) string {
	if c.IsAPI() {
		return ""
	}
	return c.Protocol
}

// judge decides by what this node knows.
func (s *Service) judge(ctx context.Context, a ClientAuth) (*iam.Client, error) {
	client, known := s.View.Client(a.ID)
	if !known {
		client = &unknownClient
	}
	a.Secret = pastedSecret(a.Secret)
	ok, err := s.proves(ctx, client, a)
	switch {
	case err != nil:
		return nil, err
	case !known:
		return nil, errClientProof().Because(iam.CauseUnknownClient)
	case !ok, protocolOf(client) != a.Protocol:
		return nil, errClientProof().Because(iam.CauseWrongClientSecret)
	case !client.Active:
		return nil, iam.Errorf(iam.ClientDisabled, "The client is disabled.")
	case !client.AllowsAddress(a.IP):
		return nil, errClientAddress()
	}
	if err := s.refuseExposedKeys(client, a); err != nil {
		return nil, err
	}
	return client, nil
}

// unknownClient is the client whose client_id is not known: no secret fits it.
var unknownClient iam.Client

// proves compares the secret with what the client's row holds. Secrets that Keystone made are random
// enough for a plain digest, and for any number of guesses.
func (s *Service) proves(ctx context.Context, c *iam.Client, a ClientAuth) (bool, error) {
	method := c.AuthMethod()
	switch signs := method == iam.AuthSignedToken; {
	case method == iam.AuthWorkload:
		return s.provesWorkload(ctx, c, a.Assertion)
	case signs != (a.Assertion != ""):
		return false, nil
	case signs:
		return s.asserts(ctx, c, a)
	case method == iam.AuthCertificate, method == iam.AuthNamedCert:
		return s.shows(c, a)
	}
	if c.Type == iam.Public {
		return a.Secret == "" || mayHaveBuiltInSecret(c), nil
	}

	presented := a.digests()
	if hasDigest(c, presented[0], a.At) || hasDigest(c, presented[1], a.At) {
		return true, nil
	}

	hash := c.ImportedHash(a.At)
	if hash == "" || a.Secret == "" {
		return false, nil
	}
	return s.fitsImportedSecret(ctx, c.ClientID, secretAttempt{holderOf(hash, a.IP), presented}, a)
}

// digests returns those of Secret and OtherSecret, or that of Secret twice.
func (a ClientAuth) digests() [2]secret.Digest {
	first := secret.DigestOf(a.Secret)
	if a.OtherSecret == "" {
		return [2]secret.Digest{first, first}
	}
	return [2]secret.Digest{first, secret.DigestOf(a.OtherSecret)}
}

// mayHaveBuiltInSecret tells whether a public client may be a shipped app that sends a secret. Everybody who has the app can read that, so
// it proves nothing and is ignored (RFC 8252 §8.5).
func mayHaveBuiltInSecret(c *iam.Client) bool {
	return c.Registrant == "" && (c.AllowsGrant(iam.GrantAuthorizationCode) || c.AllowsGrant(iam.GrantDeviceCode))
}

// mayGuess refuses an address from which too many wrong secrets came.
func (s *Service) mayGuess(what string, from netip.Addr) error {
	if s.Limiter == nil {
		return nil
	}
	return tooManyGuesses(s.Limiter.Look(what+ratelimit.AddressKey(from), s.Guesses()))
}

// guessed counts a wrong secret. It refuses those for which there was no room: they were sent all at once.
func (s *Service) guessed(what string, from netip.Addr) error {
	if s.Limiter == nil {
		return nil
	}
	return tooManyGuesses(s.Limiter.Admit(what+ratelimit.AddressKey(from), s.Guesses()))
}

func tooManyGuesses(a quorum.Admission) error {
	if a.Allowed {
		return nil
	}
	refusal := iam.Errorf(iam.RateLimitExceeded, "Too many wrong client secrets were sent from this IP address. Wait before you try again.")
	refusal.RetryAfter = a.RetryAfter
	return refusal
}

func errClientProof() *iam.Error {
	return iam.Errorf(iam.InvalidClient, "The client is not known, or its secret, client_assertion or certificate is wrong.")
}

func errClientAddress() error {
	return iam.Errorf(iam.Forbidden, "The client may not be used from this address.").Because(iam.CauseClientAddress)
}
