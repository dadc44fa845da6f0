package view

import (
	"context"
	"hash/maphash"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
)

var inactive = []byte(`{"active":false}`)

// Introspect appends the answer to an introspection of the token (RFC 7662 §2.2) to dst. It keeps
// neither slice.
func (v *View) Introspect(dst, raw []byte, now iam.Time) []byte {
	return v.IntrospectFor(nil, dst, raw, now)
}

// IntrospectFor is Introspect for a client. A token is reported inactive if it is for another audience, or if the client does not admit its
// user. A nil reader skips these checks.
func (v *View) IntrospectFor(reader *iam.Client, dst, raw []byte, now iam.Time) []byte {
	if secret.MayBeAPIKey(raw) {
		return v.appendKeyAnswer(dst, reader, v.aliveKey(raw, now), now)
	}
	var s sighting
	if v.alive(&s, raw, now) {
		if active, _ := v.tells(reader, s.remembered, now, true); active {
			dst, _ = v.finishAnswer(s.appendAnswer(dst), len(dst), reader, s.remembered, now, true)
			return dst
		}
	}
	return append(dst, inactive...)
}

// IntrospectKnown is IntrospectFor for a caller that must not wait. It returns dst and false unless the node knows the token, which
// then is genuine.
func (v *View) IntrospectKnown(reader *iam.Client, dst, raw []byte, now iam.Time) (_ []byte, known bool) {
	if secret.MayBeAPIKey(raw) {
		return v.appendKnownKeyAnswer(dst, reader, v.recallKey(raw, now), now)
	}
	var s sighting
	m := v.memory.Load()
	if _, found := m.recall(&s, raw, now); !found {
		return dst, false
	}
	if !s.isOver(m, now) {
		if active, decided := v.tells(reader, s.remembered, now, false); active {
			return v.finishAnswer(s.appendAnswer(dst), len(dst), reader, s.remembered, now, false)
		} else if !decided {
			return dst, false
		}
	}
	return append(dst, inactive...), true
}

// VerifyKnown is Verify for a caller that must not wait. It returns nil unless the node knows the token and it is alive. A foreign token
// names audiences, and Keystone is none of them.
func (v *View) VerifyKnown(raw []byte, now iam.Time) (_ *token.Claims, foreign bool) {
	if secret.MayBeAPIKey(raw) {
		k := v.recallKey(raw, now)
		return k.claims(), k != nil && !k.about.common
	}
	var s sighting
	m := v.memory.Load()
	if _, found := m.recall(&s, raw, now); !found || s.isOver(m, now) || s.isForExpiredFeed() {
		return nil, false
	}
	return s.claims(), !s.common
}

// concerns tells whether a client may see a token's claims (RFC 7662 §2.2): the client is trusted, obtained the token or is its audience.
// Clients without audiences, or from Keycloak, share Keystone's audience. A third-party client must be named in the token, because its own
// audiences only say which tokens it may request.
func (v *View) concerns(reader *iam.Client, t *remembered) bool {
	if t.isForExpiredFeed() {
		return false
	}
	if reader.IsAPI() {
		return v.IsForAPI(reader, &t.details.claims)
	}
	if reader.ThirdParty {
		return t.client == reader.ClientID || slices.Contains(t.details.claims.Audience, reader.ClientID)
	}
	if reader.Trusted || t.client == reader.ClientID || (t.common && (len(reader.Audiences) == 0 || reader.KeycloakTokens)) {
		return true
	}
	if t.common && slices.ContainsFunc(reader.Audiences, v.IsOwn) { // by whichever of its names
		return true
	}
	audiences := t.details.claims.Audience
	return len(audiences) == 0 || slices.ContainsFunc(audiences, func(audience string) bool {
		return audience == reader.ClientID || slices.Contains(reader.Audiences, audience)
	})
}

// Verify checks that a bearer token is genuine, unexpired and not revoked, and returns its claims, reduced to the rights that the subject
// still holds. raw is not kept. The claims are shared and must not be changed. The error is an *iam.Error with code InvalidToken, or Damage.
func (v *View) Verify(raw []byte, now iam.Time) (*token.Claims, error) {
	var s sighting
	if secret.MayBeAPIKey(raw) {
		if k := v.aliveKey(raw, now); k != nil {
			return k.claims(), nil
		}
	} else if v.alive(&s, raw, now) {
		return s.claims(), nil
	}
	return nil, v.refusal()
}

// VerifyFor is Verify for a client that was sent the token. It refuses tokens that were not made for the client.
func (v *View) VerifyFor(reader *iam.Client, raw []byte, now iam.Time) (*token.Claims, error) {
	var s sighting
	if v.alive(&s, raw, now) && v.concerns(reader, s.remembered) {
		return s.claims(), nil
	}
	return nil, v.refusal()
}

// Seen tells whether this node remembers a use of the user access token with this jti, which proves that the token was delivered.
func (v *View) Seen(jti string) bool { return v.memory.Load().seen.Has(keyOf(jti)) }

// alive tells whether a token is genuine, alive and not revoked, and puts what is known of it into s.
func (v *View) alive(s *sighting, raw []byte, now iam.Time) bool {
	m := v.memory.Load()
	outdated, found := m.recall(s, raw, now)
	if !found && outdated == nil && len(raw) <= token.MaxBytes {
		if kind, _ := m.kindOf(raw); m.current(kind) { // then only the signature is new
			if !m.keys.Genuine(string(raw), now) {
				return false
			}
			found = m.recallKind(s, raw, now)
		}
	}
	if !found {
		s.remembered = v.learn(m, outdated, raw, now)
	}
	return s.remembered != nil && !s.isOver(m, now)
}

// over tells whether the token has expired or was taken back.
func (m *memory) over(t *remembered, now iam.Time) bool {
	return now.Unix() >= t.expires || m.dead(t)
}

// Unheard tells whether the token names a signing key that this node does not know. The key may have been made on another
// node a moment ago: whoever would refuse the token for it catches up first.
func (v *View) Unheard(raw []byte) bool {
	if secret.MayBeAPIKey(raw) { // any text may be an imported key, so only our own are worth the wait
		return secret.IsAPIKey(string(raw)) // even if it is stored by now: it may have arrived since it was refused
	}
	m := v.memory.Load()
	return !m.remembers(raw) && !m.keys.Knows(string(raw))
}

// remembers tells whether the whole token is cached. Then it is genuine, and its key is known.
func (m *memory) remembers(raw []byte) bool {
	hash := maphash.Bytes(seed, hashed(raw))
	return m.recent.get(hash, raw, false) != nil || m.verified.get(hash, raw, false) != nil
}

// IsInactive tells whether Introspect has answered that a token is not good.
func IsInactive(answer []byte) bool { return len(answer) == len(inactive) }

// Damage returns an error once the state is unreadable. Valid tokens may then look inactive, so they must not be reported as inactive.
func (v *View) Damage() error { return v.memory.Load().rights.store.Damage() }

func (v *View) refusal() error {
	if err := v.Damage(); err != nil {
		return err
	}
	return iam.Errorf(iam.InvalidToken, "The access token is not valid: it is malformed, expired or revoked.")
}

// learn verifies a new token's signature, and computes the effective claims of a new or outdated token. It caches only genuine tokens, so
// that garbage can't evict them.
func (v *View) learn(m *memory, known *remembered, raw []byte, now iam.Time) *remembered {
	t := m.genuine(known, raw, now)
	if t == nil {
		return nil
	}
	if t.settle(m); !t.service {
		m.seen.Add(t.key)
	}
	if m.over(t, now) {
		t.text, t.revoked = string(raw), true // no answer is needed until the stamp changes
		m.verified.add(t, m, now)
		return nil
	}
	v.misses.Add(1)
	before := t.details.claims
	ok, sure := m.assess(t, raw, now)
	if v.ReadIndex != nil && (!ok || lost(&before, &t.details.claims)) {
		// The missing right may have just been granted on another node.
		ctx, cancel := context.WithTimeout(context.Background(), catchUpTime)
		defer cancel()
		caught := v.ReadIndex(ctx) == nil
		ok, sure = m.assess(t, raw, now)
		sure = sure && caught
	}
	if !ok {
		return nil
	}
	if sure && !m.keepKind(t, raw, now) {
		m.verified.add(t, m, now)
	}
	return t
}

// catchUpTime bounds how long a request waits for what other nodes know.
const catchUpTime = 2 * time.Second

// genuine returns a copy of a known token, which others may be reading, or verifies a new one. It returns nil if the token
// is not valid.
func (m *memory) genuine(known *remembered, raw []byte, now iam.Time) *remembered {
	if known != nil {
		own, details := *known, *known.details
		own.details = &details
		return &own
	}
	claims, err := m.keys.Verify(string(raw), m.expect(now))
	if err != nil {
		return nil
	}
	m.restoreAudiences(claims)
	t := &remembered{
		raw: uint16(len(raw)), key: keyOf(claims.ID),
		details: &details{claims: *claims, scope: claims.Scope, roles: claims.Roles, expires: claims.ExpiresAt},
	}
	if id, err := iam.ParseID(claims.Subject); err == nil {
		t.slot = m.rights.slotOf(id)
	}
	return t
}

// RestoreAudiences gives the signed claims of a token the audiences that introspection reports.
func (v *View) RestoreAudiences(c *token.Claims) { v.memory.Load().restoreAudiences(c) }

func (m *memory) restoreAudiences(c *token.Claims) {
	if iam.IsKeystoneItself(c.ClientID) {
		iam.RestoreOutsiderAudiences(c.Issuer, c.Audience)
	}
	if client, found := m.clients.Load(c.ClientID); found {
		c.ClientID = client.ClientID // one text for all tokens of a client
		restoreRefusedAudiences(client, c.Audience)
	}
}

// assess cuts the claims down to what the subject still holds, and renders the answer. ok is false if the token is worth
// nothing, sure is false if the state could not be read.
func (m *memory) assess(t *remembered, raw []byte, now iam.Time) (ok, sure bool) {
	t.settle(m)
	issued := t.details.claims
	issued.Scope, issued.Roles = t.details.scope, t.details.roles
	issued.ExpiresAt = noEnd // so that worth returns the access.Deadline itself
	worth, ok, err := m.worth(&issued, now)
	if !ok {
		return false, err == nil
	}
	t.details.until, worth.ExpiresAt = worth.ExpiresAt, min(worth.ExpiresAt, t.details.expires)
	t.details.claims, t.expires = worth, worth.ExpiresAt
	t.outsider = worth.Outsider
	var room [4 << 10]byte // on the stack: garbage between the texts would spread them over more pages
	t.text = string(appendActive(append(room[:0], raw...), &worth))
	return true, true
}

// lost tells whether a token has fewer scopes or roles than before.
func lost(before, now *token.Claims) bool {
	return len(now.Scope) < len(before.Scope) || len(now.Roles) < len(before.Roles)
}
