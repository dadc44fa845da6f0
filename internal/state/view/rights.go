package view

import (
	"encoding/binary"
	"slices"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/access/claims"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Users are spread over slots, each of which has a change counter. Changing a user invalidates the cached tokens of everybody in that slot,
// so the slots grow with the cache. maxSlots keeps them from taking more than 8 MiB of an idle node.
const (
	cacheBytesPerSlot = 2 << 10
	maxSlots          = 1 << 20
)

// rights tracks when a token's effective claims must be recomputed. A token lists the rights that its subject held when it was issued.
// Reading the current rights for each request would be slow, so results are cached until a counter changes.
type rights struct {
	store   *store.Store
	general atomic.Uint64 // counts the changes of roles, groups, scopes, providers and clients
	people  []atomic.Uint32
	seen    map[uint32]uint64 // the highest user version per slot; used only by the committing goroutine
	roles   concurrentMap[iam.ID, role]
	origins atomic.Pointer[webOrigins]

	// A person's own token depends on these counters instead of general; see stamps.go.
	everybody atomic.Uint64
	clients   [clientSlots]atomic.Uint32

	// A website's cookie depends on these as well; see outdateCookies.
	allCookies atomic.Uint64
	cookies    []atomic.Uint32 // in the same slots as people
}

// role is an expanded role, cached at one value of rights.general.
type role struct {
	at uint64
	access.Role
}

func newRights(s *store.Store, cacheBytes int64) *rights {
	slots := min(cacheBytes/cacheBytesPerSlot+1, maxSlots)
	return &rights{
		store:   s,
		people:  make([]atomic.Uint32, slots),
		cookies: make([]atomic.Uint32, slots),
		seen:    map[uint32]uint64{},
		roles:   newConcurrentMap[iam.ID, role](),
	}
}

// slotOf returns the index of a user's counter. The end of an id is random in every UUID version that is in use.
func (r *rights) slotOf(id iam.ID) uint32 {
	return binary.BigEndian.Uint32(id[12:]) % uint32(len(r.people))
}

// userChanged invalidates a user's cached tokens. Logins also write the row, but leave Version unchanged.
func (r *rights) userChanged(u iam.User, deleted bool) {
	slot := r.slotOf(u.ID)
	if deleted || u.Version > r.seen[slot] {
		r.seen[slot] = max(r.seen[slot], u.Version)
		r.people[slot].Add(1)
	}
}

// worth returns a token's effective claims: a copy of the issued claims, reduced to the rights that are still held. ok is false if the
// subject, client or session is no longer valid.
func (m *memory) worth(issued *token.Claims, at iam.Time) (now token.Claims, ok bool, err error) {
	changes := m.rights.general.Load() // read before the state, so that a concurrent change gets another count
	err = m.rights.store.View(func(r *store.Reader) error {
		r.ShareRows()
		r.SetNow(at)
		if issued.Type == token.TypeService {
			now, ok = worthOfClient(r, at, issued)
		} else {
			now, ok = m.worthOfPerson(access.Moment{State: r, Now: at}, changes, issued)
		}

		if !issued.Proven { // others know the shared key, so nobody vouches for any of this
			now.Scope = access.Filter(now.Scope, func(scope string) bool { return !r.Administers(scope) })
			now.Superuser, now.AuthTime, now.ACR, now.AMR, now.Provider = false, 0, "", nil, ""
		}
		return nil
	})
	return now, ok && err == nil, err
}

func worthOfClient(r *store.Reader, at iam.Time, issued *token.Claims) (token.Claims, bool) {
	now := *issued
	client, known := r.ClientByClientID(issued.Subject)
	if !known || !client.Active || (issued.ClientID != "" && issued.ClientID != issued.Subject) {
		return now, false
	}

	now.ExpiresAt = access.Deadline(r, access.Issued{Client: &client, Expires: now.ExpiresAt})
	if client.Fed && now.ExpiresAt <= at.Unix() {
		return now, false
	}

	// Ignore user claims in a service token, whoever signed it.
	now.Roles, now.Username, now.Email, now.Superuser = nil, "", "", false
	now.AuthTime, now.ACR, now.AMR, now.Provider = 0, "", nil, ""
	now.Organization = iam.OrganizationClaims{}
	if issued.Proven {
		now.Mapped = token.MembersOf(claims.ForService(r, &client))
	}

	own := r.ScopeNames(client.Scopes)
	if issued.MoreScopes {
		now.Scope = own
	}

	now.Scope = access.Filter(now.Scope, func(scope string) bool { return iam.GrantsSorted(own, scope) })
	return now, true
}

func (m *memory) worthOfPerson(moment access.Moment, changes uint64, issued *token.Claims) (token.Claims, bool) {
	now, r := *issued, moment.State
	id, err := iam.ParseID(issued.Subject)
	user, _ := r.User(id)
	client := m.clientOfToken(issued.ClientID)
	entry := access.Entry{Occasion: access.TokenUse, User: user, Client: client}
	afterFeed := iam.IsForExpiredFeed(issued.ClientID, issued.Audience)
	if afterFeed {
		entry.Occasion = access.ExpiredFeedTokenUse
	}
	if err != nil || access.Admit(moment, entry) != access.Admitted {
		return now, false
	}

	session, open := iam.Session{}, false
	if !issued.SessionID.IsZero() && (issued.MoreScopes || !issued.Proven) {
		if session, open = r.Session(issued.SessionID); !open || session.UserID != id {
			return now, false
		}
	}

	subject := access.ResolveWith(r, user, func(r *store.Reader, id iam.ID) access.Role { return m.rights.cachedRole(r, id, changes) })
	if issued.MoreScopes {
		now.Scope = session.Scope
		if len(session.Scope) == 0 {
			now.Scope = subject.Scopes()
		}
	}

	now.Scope = access.Retained(r, &subject, client, now.Scope)
	namesGroups := slices.Contains(now.Scope, iam.ScopeGroups)
	limit := access.NoLimit
	if issued.APIKey {
		limit = access.LimitOfKeys
	}

	now.ExpiresAt = access.Deadline(r, access.Issued{
		Subject:     &subject,
		Limit:       limit,
		Client:      client,
		NamesGroups: namesGroups,
		AfterFeed:   afterFeed,
		Expires:     now.ExpiresAt,
	})

	m.describePerson(claims.Introspection, r, &now, &subject)

	if !issued.MoreRoles {
		now.Roles = access.Filter(issued.Roles, func(name string) bool { return slices.Contains(now.Roles, name) })
	}
	return now, true
}

// unheardClient stands in for a client that this node does not know. Its tokens stay valid (see deadByClient), but can't administer
// Keystone.
var unheardClient = iam.Client{Active: true}

// clientOfToken returns nil for a token that names no client.
func (m *memory) clientOfToken(clientID string) *iam.Client {
	if clientID == "" {
		return nil
	}
	if client, known := m.clients.Load(clientID); known {
		return client
	}
	return &unheardClient
}

// DescribePerson sets an access token's claims about its subject, as far as its scope and its clients allow.
// Introspection does the same.
func (v *View) DescribePerson(r *store.Reader, c *token.Claims, s *access.Subject) {
	v.memory.Load().describePerson(claims.AccessToken, r, c, s)
}

func (m *memory) describePerson(to claims.Destination, r *store.Reader, c *token.Claims, s *access.Subject) {
	thirdParty := m.isThirdParty(c.ClientID) || slices.ContainsFunc(c.Sources, func(s token.Source) bool { return m.isThirdParty(s.ClientID) })
	v := claims.For(to, r, s, claims.Release{Client: m.clientOfToken(c.ClientID), Scope: c.Scope, ThirdParty: thirdParty})
	c.Username, c.Email, c.EmailVerified, c.Roles, c.Superuser = v.Username, v.Email, v.EmailVerified, v.Roles, v.Superuser
	c.Mapped, c.ShowsEmail = token.MembersOf(v.ByName), v.ShowsEmail
	c.Outsider, c.Organization = s.User.Outsider, v.Organization
	c.Robot = s.User.Robot
}

func (m *memory) isThirdParty(clientID string) bool {
	client, known := m.clients.Load(clientID)
	return known && client.ThirdParty
}

// cachedRole is access.ExpandRole, cached until rights.general changes.
func (r *rights) cachedRole(state *store.Reader, id iam.ID, changes uint64) access.Role {
	known, ok := r.roles.Load(id)
	if !ok || known.at != changes {
		known = role{at: changes, Role: access.ExpandRole(state, id)}
		r.roles.Store(id, known)
	}
	return known.Role
}
