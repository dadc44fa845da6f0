package view

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	// maxKnownKeys is how many API keys a node caches, at about 1 KiB each. A full cache is cleared.
	maxKnownKeys = 50_000
	// keyUseStep is how far the stored last use of a key may lag. Each step is a write on every node.
	keyUseStep = 5 * time.Minute
)

// knownKey caches an API key's effective claims until the stamp changes; see rights.
type knownKey struct {
	id     iam.ID
	slot   uint32
	stamp  uint64
	about  remembered   // its claims, and the fields that View.concerns reads
	answer []byte       // the introspection response
	noted  atomic.Int64 // the last use that was stored, or queued for the cluster
}

type knownKeys = concurrentMap[secret.Digest, *knownKey]

func newKnownKeys() knownKeys { return newConcurrentMap[secret.Digest, *knownKey]() }

// recallKey returns a cached API key that is still valid, and notes its use. It returns nil for all other keys.
func (v *View) recallKey(raw []byte, now iam.Time) *knownKey {
	m := v.memory.Load()
	k, _ := m.apiKeys.Load(secret.DigestOfAPIKey(raw))
	if k == nil || k.stamp != m.rights.stamp(k.slot) {
		return nil
	}
	return v.useKey(k, now)
}

// aliveKey is like recallKey, but reads the store if the key is not cached.
func (v *View) aliveKey(raw []byte, now iam.Time) *knownKey {
	if k := v.recallKey(raw, now); k != nil {
		return k
	}

	m, digest := v.memory.Load(), secret.DigestOfAPIKey(raw)
	k := m.assessKey(digest, now)
	if k == nil {
		m.apiKeys.Delete(digest)
		return nil
	}

	if m.apiKeys.Size() >= maxKnownKeys {
		m.apiKeys.Clear()
	}

	m.apiKeys.Store(digest, k)
	return v.useKey(k, now)
}

// HasAPIKey tells whether a text is a stored API key, even one that does not work. It does not count as a use.
func (v *View) HasAPIKey(raw []byte) bool {
	if !secret.MayBeAPIKey(raw) {
		return false
	}

	row, found := v.memory.Load().storedKey(secret.DigestOfAPIKey(raw))
	return found && row.Type() == iam.TypeAPIKey
}

// useKey notes the use of a key, and returns the key. It returns nil if the key has expired.
func (v *View) useKey(k *knownKey, now iam.Time) *knownKey {
	if now.Unix() >= k.about.expires {
		return nil
	}
	if noted := k.noted.Load(); now.Sub(iam.Time(noted)) > keyUseStep && k.noted.CompareAndSwap(noted, int64(now)) {
		v.keyUses.Store(k.id, now)
	}
	return k
}

// claims returns the key's effective claims, or nil if k is nil.
func (k *knownKey) claims() *token.Claims {
	if k == nil {
		return nil
	}
	return &k.about.details.claims
}

// appendKeyAnswer is IntrospectFor for an API key. k may be nil.
func (v *View) appendKeyAnswer(dst []byte, reader *iam.Client, k *knownKey, now iam.Time) []byte {
	if k != nil {
		if active, _ := v.tells(reader, &k.about, now, true); active {
			dst, _ = v.finishAnswer(append(dst, k.answer...), len(dst), reader, &k.about, now, true)
			return dst
		}
	}
	return append(dst, inactive...)
}

// appendKnownKeyAnswer is IntrospectKnown for an API key. k may be nil.
func (v *View) appendKnownKeyAnswer(dst []byte, reader *iam.Client, k *knownKey, now iam.Time) (_ []byte, known bool) {
	if k == nil {
		return dst, false
	}

	switch active, decided := v.tells(reader, &k.about, now, false); {
	case !decided:
		return dst, false
	case active:
		return v.finishAnswer(append(dst, k.answer...), len(dst), reader, &k.about, now, false)
	}
	return append(dst, inactive...), true
}

func (m *memory) storedKey(digest secret.Digest) (row iam.APIKey, found bool) {
	err := m.rights.store.View(func(r *store.Reader) error {
		row, found = r.APIKeyByDigest(digest[:])
		return nil
	})
	return row, found && err == nil
}

// assessKey reads an API key's effective claims from the store. It returns nil if the key is not valid.
func (m *memory) assessKey(digest secret.Digest, now iam.Time) *knownKey {
	row, found := m.storedKey(digest)
	if !found || row.Type() != iam.TypeAPIKey {
		return nil
	}

	k := &knownKey{id: row.ID, slot: m.rights.slotOf(row.Owner)}
	k.noted.Store(int64(row.LastUsed))
	k.stamp = m.rights.stamp(k.slot) // before the key is read again, so that a change meanwhile makes it outdated
	var issued token.Claims
	err := m.rights.store.View(func(r *store.Reader) error {
		r.SetNow(now)
		moment := access.Moment{
			State:    r,
			Now:      now,
			Settings: func() iam.Settings { return m.inForce },
		}
		if row, found = r.APIKey(row.ID); found && !access.APIKeyEnded(moment, row) && !access.APIKeySuspended(r, row) {
			if end := access.APIKeyGraceEnd(moment, row); end != 0 { // the answer is remembered until the key expires
				row.ExpiresAt = min(row.ExpiresAt, end)
			}
			issued = m.claimsOfKey(access.WithRemainingFactors(moment, row), access.ClientNamed(r, row.ClientID))
			issued.Provider = r.ProviderNameOf(row.OpenedBy)
			return access.AdmitAPIKey(moment, row)
		}

		found = false
		return nil
	})
	if err != nil || !found {
		return nil
	}

	worth, good, _ := m.worth(&issued, now)
	if !good {
		return nil
	}

	k.about = remembered{
		slot:     k.slot,
		client:   worth.ClientID,
		expires:  worth.ExpiresAt,
		service:  row.Service,
		outsider: worth.Outsider,
		common:   slices.ContainsFunc(worth.Audience, m.isOwn),
		details:  &details{claims: worth},
	}

	k.answer = appendActive(nil, &worth)
	return k
}

// claimsOfKey returns the claims that an access token would have if it had the key's issue time and expiry.
func (m *memory) claimsOfKey(k iam.APIKey, client *iam.Client) token.Claims {
	c := token.Claims{
		Issuer:    m.inForce.Issuer,
		Subject:   k.Owner.String(),
		Audience:  access.Audiences(m.inForce, client),
		ID:        k.ID.String(),
		IssuedAt:  k.CreatedAt.Unix(),
		ExpiresAt: k.ExpiresAt.Unix(),
		ClientID:  k.ClientID,
		Scope:     k.Scope,
		ACR:       k.ACR,
		AMR:       k.AMR,
		Type:      token.TypeAccess,
		MoreRoles: true,
		Proven:    true,
		APIKey:    true,
	}
	if k.Service {
		c.Subject, c.Type, c.MoreRoles = k.ClientID, token.TypeService, false
	}
	return c
}

// TakeKeyUses removes up to most unreported uses of API keys, and passes them to each.
func (v *View) TakeKeyUses(most int, each func(key iam.ID, at iam.Time)) {
	v.keyUses.Range(func(key iam.ID, at iam.Time) bool {
		v.keyUses.Delete(key)
		each(key, at)
		most--
		return most > 0
	})
}
