package view

import (
	"context"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// DefaultRemembered is the number of cache slots for tokens and kinds that goes with DefaultBytes. That is more than fit into
	// those bytes, because individual sets fill up long before the whole cache does.
	DefaultRemembered = 200_000
	// DefaultBytes is how much memory they may take: a token with 150 scopes is as large as ten others.
	DefaultBytes = 256 << 20
	// An extra Bytes/genuineShare records which tokens had a valid signature: two million by default.
	genuineShare = 8
	// An extra Bytes/seenShare records the IDs of users' tokens: a million by default.
	seenShare = 16
	// An extra Bytes/cookieShare holds the cookies of websites, and the texts of releases.go.
	cookieShare = 4
	// Bytes/recentShare of the cache holds whole tokens of known kinds, up to maxRecent.
	recentShare = 8
	maxRecent   = 16_384
)

// Config is what a View is made of.
type Config struct {
	// Open unseals a signing key.
	Open func(sealed, aad []byte) ([]byte, error)
	// Behind tells whether the node is still catching up. Old log entries may have keys that an earlier cluster secret sealed, so the
	// view then goes on without keys instead of failing. Nil: it never is.
	Behind func() bool
	// Remembered is the number of token cache slots, rounded up to a power of two. If it is 0, it grows in proportion to Bytes, and is
	// at least DefaultRemembered.
	Remembered int
	// Marks distinguish Keystone's own tokens in the compatible mode from those that others could sign with the shared secret. Without Marks,
	// no token of that mode can administer Keystone.
	Marks token.Marks
	// ReadIndex brings this node up to the cluster's state: something that a token says must not be denied because
	// this node has not heard of it yet. Nil: there is no other node.
	ReadIndex func(context.Context) error
	// Signed is told of each token that this node signs, so that the others can be spared its verification. It must not wait. Nil: there
	// is no other node.
	Signed func(token.Digest)
	// Own is this node's configuration, which applies while the cluster's settings are incomplete.
	Own iam.Settings
	// Bytes limits the token cache's memory; 0 means DefaultBytes.
	Bytes int64
	// Fatal is told when the state can no longer be followed. It ends the process.
	Fatal func(error)
}

// View is the memory of one node. It is safe for concurrent use.
type View struct {
	Config
	memory  atomic.Pointer[memory]
	keyUses concurrentMap[iam.ID, iam.Time] // of API keys, which the cluster has not been told

	misses, cookieMisses atomic.Uint64
}

// New returns the view of what is in the store.
func New(c Config, s *store.Store) (*View, error) {
	if c.Bytes == 0 {
		c.Bytes = DefaultBytes
	}
	if c.Remembered == 0 {
		c.Remembered = int(max(c.Bytes, DefaultBytes) * DefaultRemembered / DefaultBytes)
	}
	v := &View{Config: c, keyUses: newConcurrentMap[iam.ID, iam.Time]()}
	m, err := load(s, c)
	if err != nil {
		return nil, err
	}
	v.memory.Store(m)
	return v, nil
}

// Commit follows a transaction of the state machine. Seeing a change twice does no harm.
func (v *View) Commit(changes []store.Change) { v.commit(changes, nil) }

func (v *View) commit(changes []store.Change, notice *noticeBuilder) {
	next, rebuild := *v.memory.Load(), false
	general := next.rights.general.Load()
	var groups []iam.ID // of organizations
	for _, c := range changes {
		switch organization, group := next.onlyOrganizationOf(c.Row); {
		case c.Unreferenced: // the change that refers to it will outdate the answers
		case !organization.IsZero():
			groups = append(groups, group)
			if notice != nil {
				notice.add(organizationTag(organization), iam.ID{})
			}
		case notice == nil:
			rebuild = next.take(c) || rebuild
		default:
			rebuild = notice.take(&next, c) || rebuild
		}
	}
	if next.rights.general.Load() != general || len(groups) > 0 {
		next.rights.outdateAffectedPeople(changes, groups)
	}

	if !rebuild {
		return
	}
	m, err := next.rebuilt(v.Config)
	if err != nil {
		v.Fatal(err)
		return
	}
	v.memory.Store(m)
}

// Reload reads everything anew, after the whole state was replaced.
func (v *View) Reload(s *store.Store) {
	m, err := load(s, v.Config)
	if err != nil {
		v.Fatal(err)
		return
	}
	v.memory.Store(m)
}

// Settings returns the cluster's settings. Their issuer is empty before it was initialized.
func (v *View) Settings() iam.Settings { return v.memory.Load().inForce }

// Issuer is the issuer among the settings, which every request with a token asks for.
func (v *View) Issuer() string { return v.memory.Load().settings.Issuer }

// Expect returns the requirements for a valid access token. Two issuers are accepted; see iam.Session.Standard.
func (v *View) Expect(now iam.Time) token.Expect { return v.memory.Load().expect(now) }

func (m *memory) expect(now iam.Time) token.Expect {
	return token.Expect{Issuer: m.inForce.Issuer, Also: m.inForce.Provider(), Now: now}
}

// IsOwn tells whether an audience is Keystone itself.
func (v *View) IsOwn(audience string) bool { return v.memory.Load().isOwn(audience) }

func (m *memory) isOwn(audience string) bool { return m.inForce.IsOwnAudience(audience) }

// Epoch returns the present epoch.
func (v *View) Epoch() iam.Epoch { return v.memory.Load().epoch }

// Keys returns the signing keys.
func (v *View) Keys() *token.KeySet { return v.memory.Load().keys }

// CheckKeys returns an error while the view has no keys because another cluster secret sealed them. See Config.Behind.
func (v *View) CheckKeys() error { return v.memory.Load().keysError }

// JWKS returns the public keys as a JWK Set (RFC 7517 §5).
func (v *View) JWKS(now iam.Time) []byte { return v.memory.Load().keys.JWKS(now) }

// Client returns the client that presents that client_id. It is shared and must not be changed.
func (v *View) Client(clientID string) (*iam.Client, bool) {
	return v.memory.Load().clients.Load(clientID)
}

// Stats is how much a View holds.
type Stats struct {
	Remembered  int   // verified tokens
	Bytes       int64 // that they take, about
	Revocations int
	Clients     int
	Registered  int // of the clients, those that introduced themselves

	// Misses counts how often a check of a genuine token had to read the store, for the token's rights or for the reader's access rules.
	Misses uint64

	// The cookies of websites have a cache of their own, which the fields above leave out.
	CookieBytes  int64
	CookieMisses uint64
}

// Stats counts what the view holds.
func (v *View) Stats() Stats {
	m := v.memory.Load()
	return Stats{
		Remembered:  int(m.verified.count.Load() + m.recent.count.Load()),
		Bytes:       m.verified.bytes.Load() + m.recent.bytes.Load(),
		Revocations: m.tokens.size() + m.sessions.size() + m.users.Size() + m.ended.Size() + m.byClients.Size(),
		Clients:     m.clients.Size(),
		Registered:  int(m.registered.Load()),
		Misses:      v.misses.Load(),

		CookieBytes:  m.cookies.bytes.Load(),
		CookieMisses: v.cookieMisses.Load(),
	}
}
