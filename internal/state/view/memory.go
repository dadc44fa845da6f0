package view

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/crypto/publishedkey"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// memory is one coherent picture of the state. After a restore a new one takes its place in one
// step, so that no request ever meets a half-filled list of revocations.
type memory struct {
	settings   iam.Settings // as stored
	inForce    iam.Settings // as in effect on this node; see iam.Settings.Over
	web        WebLists
	epoch      iam.Epoch
	feed       *atomic.Pointer[iam.FeedTerm] // of a site
	rows       map[string]iam.Key            // every key row, from which keys is made
	keys       *token.KeySet
	keysError  error // see View.CheckKeys
	clients    concurrentMap[string, *iam.Client]
	registered *atomic.Int64 // number of self-registered clients
	apis       *atomic.Pointer[apiSet]

	// verified caches the tokens verified under these keys and settings. It is replaced when they change, so no result outlives them.
	verified *verified
	recent   *verified // the tokens of a kind that are asked about most
	cookies  *verified // a table of their own, so that the digest of a cookie cannot pass as a token
	common   *commonDetails
	seen     *token.IDSet // the jtis of people's tokens that were presented
	apiKeys  knownKeys
	rights   *rights

	admissions admissions // by the rules of applications that are shown the tokens of others

	tokens    *revokedIDs
	sessions  *revokedIDs
	users     concurrentMap[string, int64] // subject → Unix second up to which its tokens without a session are revoked
	ended     concurrentMap[string, int64] // the same for tokens with a session, if there were too many sessions to end one by one
	byClients concurrentMap[string, cut]   // client_id → which of its tokens are dead
	anyEnded  *atomic.Bool                 // ended has had a row
}

// cut says which of a client's tokens are revoked.
type cut struct {
	generation uint64 // tokens of earlier generations
	before     int64  // tokens without a generation, issued up to this Unix second
}

func (k cut) kills(c *token.Claims) bool {
	if c.ClientGeneration == 0 { // of the old system
		return c.IssuedAt <= k.before
	}
	return c.ClientGeneration < k.generation
}

// clientVersion changes with everything in a client's row but its usage counters.
type clientVersion struct {
	id                  iam.ID
	version, generation uint64
	active              bool
}

func versionOf(c *iam.Client) clientVersion {
	return clientVersion{c.ID, c.Version, c.Generation, c.Active}
}

// tokenKey is a fixed-size form of a jti, so that it can be stored inline in a cache entry.
type tokenKey [16]byte

// keyOf returns the jti itself if it is a UUID, as Keystone's are, and otherwise a hash. A collision is infeasible, and would only revoke
// both tokens together.
func keyOf(jti string) tokenKey {
	if id, err := iam.ParseID(jti); err == nil {
		return tokenKey(id)
	}
	digest := sha256.Sum256([]byte(jti))
	return tokenKey(digest[:])
}

func newMemory(s *store.Store, c Config) *memory {
	apis := new(atomic.Pointer[apiSet])
	apis.Store(newAPISet(nil))

	return &memory{
		apis:   apis,
		rights: newRights(s, c.Bytes), common: new(commonDetails), feed: new(atomic.Pointer[iam.FeedTerm]),
		rows: map[string]iam.Key{}, keys: new(token.KeySet),
		clients: newConcurrentMap[string, *iam.Client](), registered: new(atomic.Int64),
		tokens: new(revokedIDs), sessions: new(revokedIDs),
		users: newConcurrentMap[string, int64](), ended: newConcurrentMap[string, int64](), anyEnded: new(atomic.Bool), byClients: newConcurrentMap[string, cut](),
	}
}

// take follows one changed row. It tells whether keys or settings changed, which readers see only
// after the whole batch.
func (m *memory) take(c store.Change) (rebuild bool) {
	m.rights.outdateCookies(c.Row)

	deleted := c.Deleted
	switch r := c.Row.(type) {
	case iam.Revocation:
		m.revoke(r, deleted)
	case iam.Client:
		old, known := m.clients.Load(r.ClientID)
		if known && old.Registrant != "" {
			m.registered.Add(-1)
		}
		if !deleted && r.Registrant != "" {
			m.registered.Add(1)
		}

		// Usage counters also write the row, but leave its version alone.
		isChanged := deleted || !known || versionOf(old) != versionOf(&r)
		if isChanged && (r.IsAPI() || (known && old.IsAPI())) {
			m.takeAPI(&r, deleted)
		}

		if deleted {
			m.clients.Delete(r.ClientID)
		} else {
			m.clients.Store(r.ClientID, &r)
		}
		if isChanged { // after updating the map, because assessing a token reads both
			m.rights.outdateClient(r.ClientID)
		}
	case iam.User:
		m.rights.userChanged(r, deleted)
	case iam.APIKey:
		if deleted || r.Rotated { // each use writes it too
			m.rights.outdatePerson(r.Owner)
		}
	case iam.Link:
		if deleted || r.LastUsed == 0 { // sign-ins write it too
			m.rights.outdatePerson(r.User)
		}
	case iam.Factor:
		if r.MayConfirmAddress() {
			m.rights.outdatePerson(r.User)
		}
	case iam.Role, iam.Scope, iam.Group, iam.Provider, iam.Organization:
		if c.HoldersOnly { // see outdateAffectedPeople
			m.rights.general.Add(1)
		} else {
			m.rights.outdateEverybody()
		}
	case iam.RuleMarks:
		// A feed can move the marks of the settings without changing the settings.
		if r.Subject.IsZero() || r.Subject == iam.ProvisionersMark || r.Provisioner.Known {
			m.rights.outdateEverybody()
		}
	case iam.FeedTerm:
		m.takeFeedTerm(r)
	case iam.Key:
		if deleted {
			delete(m.rows, r.ID)
		} else {
			m.rows[r.ID] = r
		}
		return true
	case iam.Settings:
		m.settings = r
		return true
	case iam.Epoch:
		m.epoch = r
		return true
	}
	return false
}

func (m *memory) revoke(r iam.Revocation, deleted bool) {
	switch r.Kind {
	case iam.RevokedToken:
		m.tokens.put(keyOf(r.Subject), deleted)
	case iam.RevokedSession:
		if id, err := iam.ParseID(r.Subject); err == nil {
			m.sessions.put(id, deleted)
		}
	case iam.RevokedUser:
		put(m.users, r.Subject, r.Before.Unix(), deleted)
	case iam.RevokedSessions:
		m.anyEnded.Store(true) // before the row is there
		put(m.ended, r.Subject, r.Before.Unix(), deleted)
	case iam.RevokedClient:
		put(m.byClients, r.Subject, cut{r.Index, r.Before.Unix()}, deleted)
		m.rights.outdateClient(r.Subject) // see remembered.settle
	}
}

func put[K comparable, V any](m concurrentMap[K, V], key K, value V, deleted bool) {
	if deleted {
		m.Delete(key)
	} else {
		m.Store(key, value)
	}
}

// dead tells whether the token is revoked. Revocation by session, jti or client generation is exact. Revocation by user is in whole seconds,
// like iat, and includes tokens issued in the same second.
func (m *memory) dead(t *remembered) bool {
	if t.revoked {
		return true
	}
	if m.tokens.has(t.key) {
		return true
	}
	if t.derived && m.deadSource(t) {
		return true
	}
	if t.service {
		return false
	}
	if !t.session.IsZero() {
		// Revoking all of a user's tokens ends each session, so ignore m.users here. It would also reject a new login in the same second.
		if m.sessions.has(t.session) {
			return true
		}
		if !m.anyEnded.Load() {
			return false
		}
		before, ended := m.ended.Load(t.subject())
		return ended && t.issued <= before
	}
	before, revoked := m.users.Load(t.subject())
	return revoked && t.issued <= before
}

// deadSource tells whether a token from which this one was derived is revoked.
func (m *memory) deadSource(t *remembered) bool {
	return slices.ContainsFunc(t.details.claims.Sources, func(s token.Source) bool {
		return m.tokens.has(keyOf(s.ID))
	})
}

// deadByClient tells whether a token was revoked through its client. An unknown client is not enough, because it may have just been created
// on another node.
func (m *memory) deadByClient(c *token.Claims) bool {
	if k, revoked := m.byClients.Load(c.ClientID); revoked && k.kills(c) {
		return true
	}
	client, known := m.clients.Load(c.ClientID)
	if !known {
		return c.Type == token.TypeService && !c.Proven // tokens that Keystone issued are ended by a revocation instead
	}
	return (!client.Active || c.ClientGeneration != 0 && c.ClientGeneration < client.Generation)
}

// load reads the whole picture from the store.
func load(s *store.Store, c Config) (*memory, error) {
	m := newMemory(s, c)
	m.keys.Remembering(int(c.Bytes / genuineShare))
	m.seen = token.NewIDSet(int(c.Bytes / seenShare))
	if err := s.View(func(r *store.Reader) error {
		r.EachHot(func(row any) { m.take(store.Change{Row: row}) })
		return nil
	}); err != nil {
		return nil, err
	}
	return m.rebuilt(c)
}

// rebuilt returns a copy that shares the maps, has its keys opened anew and remembers of tokens only their signatures and ids.
func (m *memory) rebuilt(c Config) (*memory, error) {
	rows := make([]iam.Key, 0, len(m.rows))
	for _, k := range m.rows {
		if !publishedkey.HasID(k.ID) { // such a key must verify nothing, even before the cluster has withdrawn it
			rows = append(rows, k)
		}
	}
	keys, err := token.NewKeySet(rows, c.Open)
	if err != nil {
		err = fmt.Errorf("cannot load the signing keys: %w", err)
		if !errors.Is(err, secret.ErrOtherSecret) || c.Behind == nil || !c.Behind() {
			return nil, err
		}
		keys = new(token.KeySet)
	}
	next := *m
	next.keysError = err
	next.keys = keys.Marked(c.Marks).RememberingAs(m.keys).Announcing(c.Signed)
	next.recent = newVerified(min(max(1, c.Remembered/recentShare), maxRecent), c.Bytes/recentShare)
	next.verified = newVerified(c.Remembered, c.Bytes-next.recent.most)
	next.cookies = newVerified(max(1, 2*c.Remembered/cookieShare), c.Bytes/cookieShare) // their entries are smaller
	next.apiKeys, next.admissions = newKnownKeys(), newAdmissions()
	next.inForce = m.settings.Over(c.Own)
	next.web = parseWebLists(next.inForce.Web)
	return &next, nil
}
