package login

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// An LDAP application or a RADIUS device is one address for all its users, so it may fail far more often than a browser. But anybody who
// reaches the LDAP port can bind as a person. An address therefore has the limits of a browser until it proves to be the application.

const (
	// applicationFactor times the limit for one name is how often an application's address may fail with all names
	// together.
	applicationFactor = 60
	// applicationKnownFor is how long the cluster remembers that an address has presented an application's secret.
	applicationKnownFor = 24 * time.Hour
)

// applicationAddress is an address that has presented the secret of an LDAP client. A new secret makes it a stranger again.
type applicationAddress struct {
	client  iam.ID
	secret  [8]byte // the beginning of the digest
	address netip.Addr
}

func applicationAt(client *iam.Client, from netip.Addr) applicationAddress {
	at := applicationAddress{client: client.ID, address: from}
	copy(at.secret[:], client.SecretDigest)
	return at
}

func (at applicationAddress) sharedKey() string {
	return fmt.Sprintf("application %s %x %s", at.client, at.secret, at.address)
}

// NoteApplicationAddress remembers that an address has presented the secret of an LDAP client. The application may send its users' binds
// to other nodes, so they are told too, by way of the expiry times that the limiter shares.
func (s *Service) NoteApplicationAddress(client *iam.Client, from netip.Addr) {
	t, at, now := s.Throttle, applicationAt(client, from), s.Now()
	if t != nil && t.Limiter != nil && t.applications.add(at, now) {
		t.Limiter.Lock(at.sharedKey(), now.Add(applicationKnownFor))
	}
}

// guessByProtocol names the limits under which a failed sign-in by LDAP or RADIUS counts.
func (s *Service) guessByProtocol(a Attempt, client *iam.Client) Guess {
	t, from := s.Throttle, a.address()
	if t == nil {
		return Guess{}
	}

	at := applicationAt(client, from)
	if client.Protocol == iam.ProtocolRADIUS || t.applications.has(at, s.Now()) || ListsSingleAddress(client, from) {
		return s.applicationGuess(a, "client "+a.Client, a.Origin.IP)
	}

	guess := s.PasswordGuess(from, a)
	forKnownUsers := guess.exemption
	guess.exemption = func() []ratelimit.Limit { // the other nodes are asked only now, so that ordinary binds don't wait for them
		if t.Limiter.LockedUntil(at.sharedKey()) <= s.Now() {
			return forKnownUsers()
		}
		t.applications.add(at, s.Now())
		return guess.limits[:1]
	}
	return guess
}

// FavorsBackends tells whether an Attempt.ByBackend has the allowance of an application.
func (t *Throttle) FavorsBackends() bool { return t != nil && t.Limits().Login.IsDefault() }

// backendGuess counts by address, so that each name has one limit there, with or without the client.
func (s *Service) backendGuess(a Attempt) Guess {
	return s.applicationGuess(a, ratelimit.AddressKey(a.address()), shortDigest(a.Client))
}

// applicationGuess limits the caller's failures for each name, and for all names together under the key through. Users
// who have signed in from that address before are exempt from the second limit. Otherwise a guesser at the
// application's own sign-in form could keep everybody out.
func (s *Service) applicationGuess(a Attempt, caller, through string) Guess {
	one := s.Throttle.Limits().Login
	perName := limitForName(one, nameKey(cmp.Or(a.Name, a.Token)))
	together := one.Named(one.Name + " through " + through)
	together.Count = one.Count * applicationFactor
	return Guess{
		throttle: s.Throttle,
		address:  caller,
		limits:   []ratelimit.Limit{perName, together},
		exemption: func() []ratelimit.Limit {
			if !s.userOfAttempt(a).HasSignedInFrom(a.address()) {
				return nil
			}
			return []ratelimit.Limit{perName, together.Named(together.Name + " known")}
		},
	}
}

// ListsSingleAddress tells whether the client allows the address by itself, and not as part of a network. Then it is the client's own.
func ListsSingleAddress(client *iam.Client, from netip.Addr) bool {
	return slices.ContainsFunc(client.AllowedIPs, func(text string) bool {
		network, err := netip.ParsePrefix(text)
		return err == nil && network.IsSingleIP() && network.Contains(from)
	})
}
