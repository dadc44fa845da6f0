package oauth

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
)

// A person may have chosen an imported client secret, so guesses at it have a limit for each client and address. Beyond
// that limit, Keystone checks nothing, or the one success would stand out among the refusals. The exception is an
// address that has presented the right secret before, because a neighbor's guesses must not stop a running service.

const (
	// holderKnownFor is how long the other nodes know that an address has presented the right secret.
	holderKnownFor = 24 * time.Hour
	// holderRenewedAfter is when a node tells them again.
	holderRenewedAfter = time.Hour
	// guessesAtAllClients times the limit for one client is the limit for all clients together. Each guess costs a hash,
	// and many clients must not let one address keep everybody from signing in.
	guessesAtAllClients = 5
	// maxRemembered bounds each of the maps in importedSecrets. A full map is emptied.
	maxRemembered = 50_000
)

// secretHolder is an address that claims to have the secret of a hash. A changed hash makes another holder, so nothing
// has to be invalidated.
type secretHolder struct {
	hash string
	from netip.Addr
}

// holderOf treats an IPv6 network as one address, as ratelimit.AddressKey does, but allocates nothing.
func holderOf(hash string, from netip.Addr) secretHolder {
	from = from.Unmap().WithZone("")
	if from.Is6() {
		from = netip.PrefixFrom(from, 64).Masked().Addr()
	}
	return secretHolder{hash, from}
}

// sharedKey names the fact that the holder has presented this secret, and that it was right.
func (h secretHolder) sharedKey(digest secret.Digest) string {
	return fmt.Sprintf("client secret %x", secret.DigestOf(h.hash+" "+h.from.String()+" "+string(digest[:])))
}

// secretAttempt is a holder with the digests of what it presents; see ClientAuth.digests.
type secretAttempt struct {
	secretHolder
	presented [2]secret.Digest
}

type provenHolder struct {
	digest   secret.Digest
	sharedAt iam.Time
}

func (p provenHolder) isFresh(now iam.Time) bool {
	return now.Sub(p.sharedAt).Abs() < holderRenewedAfter
}

// importedSecrets is what this node has learned about imported secrets. The zero value is ready.
type importedSecrets struct {
	mu       sync.RWMutex
	right    map[string]secret.Digest // by hash, so that each new address need not wait for a password hash
	holders  map[secretHolder]provenHolder
	wrong    map[secretAttempt]struct{}
	checking map[secretAttempt]chan struct{} // closed when the check is over
}

// fitsImportedSecret checks an attempt under the limit on guesses.
func (s *Service) fitsImportedSecret(ctx context.Context, clientID string, try secretAttempt, a ClientAuth) (bool, error) {
	for {
		if proven, known := s.imported.holder(try.secretHolder); known && try.presents(proven.digest) {
			if !proven.isFresh(a.At) {
				s.rememberHolder(try.secretHolder, proven.digest, a.At)
			}
			return true, nil
		}

		if refusal := s.mayGuessAt(clientID, a.IP); refusal != nil {
			return s.wasRightElsewhere(try, a.At, refusal)
		}

		// The instances of a service start together, and must count as one guess at most.
		switch isWrong, running := s.imported.begin(try); {
		case isWrong:
			return false, nil
		case running == nil:
			defer s.imported.end(try)
			return s.countAndCheck(ctx, clientID, try, a)
		default:
			select {
			case <-running:
			case <-ctx.Done():
				return false, iam.Unavailable(time.Second, "Keystone is too busy to check the client secret. Try again.")
			}
		}
	}
}

func (try secretAttempt) presents(digest secret.Digest) bool {
	return try.presented[0].Equal(digest[:]) || try.presented[1].Equal(digest[:])
}

// countAndCheck counts the attempt before it checks it. Otherwise all guesses of one burst would be checked.
func (s *Service) countAndCheck(ctx context.Context, clientID string, try secretAttempt, a ClientAuth) (bool, error) {
	var admission quorum.Admission
	if s.Limiter != nil {
		admission = s.Limiter.Admit(ratelimit.AddressKey(a.IP), s.guessLimits(clientID)...)
		if refusal := tooManyGuesses(admission); refusal != nil {
			return s.wasRightElsewhere(try, a.At, refusal)
		}
	}

	digest, isRight, err := s.verifyImportedSecret(ctx, try, a)
	if err == nil && !isRight {
		s.imported.addWrong(try)
		return false, nil
	}

	if s.Limiter != nil {
		s.Limiter.Refund(admission)
	}
	if isRight {
		s.rememberHolder(try.secretHolder, digest, a.At)
	}
	return isRight, err
}

// verifyImportedSecret returns the digest of the presented secret that fits the hash.
func (s *Service) verifyImportedSecret(ctx context.Context, try secretAttempt, a ClientAuth) (secret.Digest, bool, error) {
	if digest, known := s.imported.rightFor(try.hash); known && try.presents(digest) {
		return digest, true, nil
	}

	for i, text := range []string{a.Secret, a.OtherSecret} {
		if text == "" {
			continue
		}

		fits, err := s.Login.Hasher.Verify(ctx, try.hash, text)
		if errors.Is(err, secret.ErrUnusableHash) { // such a hash fits no secret
			break
		}
		if fits || err != nil {
			return try.presented[i], fits, err
		}
	}
	return secret.Digest{}, false, nil
}

// wasRightElsewhere accepts an attempt that has succeeded on another node, or here before a restart. It returns the
// refusal for all others.
func (s *Service) wasRightElsewhere(try secretAttempt, now iam.Time, refusal error) (bool, error) {
	for i, digest := range try.presented {
		isRepeated := i > 0 && digest == try.presented[0]
		if !isRepeated && now < s.Limiter.LockedUntil(try.sharedKey(digest)) {
			s.rememberHolder(try.secretHolder, digest, now)
			return true, nil
		}
	}
	return false, refusal
}

// rememberHolder also tells the other nodes, by way of the expiry times that the limiter shares.
func (s *Service) rememberHolder(h secretHolder, digest secret.Digest, now iam.Time) {
	s.imported.addHolder(h, provenHolder{digest, now})
	if s.Limiter != nil {
		s.Limiter.Lock(h.sharedKey(digest), now.Add(holderKnownFor))
	}
}

func (s *Service) mayGuessAt(clientID string, from netip.Addr) error {
	if s.Limiter == nil {
		return nil
	}
	return tooManyGuesses(s.Limiter.Look(ratelimit.AddressKey(from), s.guessLimits(clientID)...))
}

func (s *Service) guessLimits(clientID string) []ratelimit.Limit {
	one := s.Guesses()
	all := one.Named(one.Name + " imported")
	all.Count = one.Count * guessesAtAllClients
	return []ratelimit.Limit{login.LimitForClient(one, clientID), all}
}

// isRegular tells whether the address has presented this secret before, and the other nodes need no reminder of it.
func (m *importedSecrets) isRegular(hash string, from netip.Addr, presented secret.Digest, now iam.Time) bool {
	proven, known := m.holder(holderOf(hash, from))
	return known && presented.Equal(proven.digest[:]) && proven.isFresh(now)
}

func (m *importedSecrets) holder(h secretHolder) (provenHolder, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	proven, known := m.holders[h]
	return proven, known
}

func (m *importedSecrets) rightFor(hash string) (secret.Digest, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	digest, known := m.right[hash]
	return digest, known
}

func (m *importedSecrets) addHolder(h secretHolder, proven provenHolder) {
	m.mu.Lock()
	defer m.mu.Unlock()
	putBounded(&m.holders, h, proven)
	putBounded(&m.right, h.hash, proven.digest)
}

func (m *importedSecrets) addWrong(try secretAttempt) {
	m.mu.Lock()
	defer m.mu.Unlock()
	putBounded(&m.wrong, try, struct{}{})
}

// begin tells whether the attempt is known to be wrong, or returns the check of it that is running. If neither is the
// case, the caller must check the attempt, and then call end.
func (m *importedSecrets) begin(try secretAttempt) (isWrong bool, running <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if _, isWrong := m.wrong[try]; isWrong {
		return true, nil
	}
	if running := m.checking[try]; running != nil {
		return false, running
	}

	if m.checking == nil {
		m.checking = map[secretAttempt]chan struct{}{}
	}
	m.checking[try] = make(chan struct{})
	return false, nil
}

func (m *importedSecrets) end(try secretAttempt) {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.checking[try])
	delete(m.checking, try)
}

func putBounded[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil || len(*m) >= maxRemembered {
		*m = map[K]V{}
	}
	(*m)[key] = value
}
