package view

import (
	"cmp"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"time"

	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/store"
)

// Callers with a cache lease keep introspection answers. This file gives each answer its tags and its end, and says which tags a change
// of the state affects.

const (
	// maxCached bounds how long a caller keeps an answer.
	maxCached = 5 * time.Minute
	// maxCachedKey makes a caller ask about an API key often enough for its use to be recorded within a minute.
	maxCachedKey = 30 * time.Second
	// maxNoticeTags is the most that one notice names. A larger change empties the caches.
	maxNoticeTags = 256
	// maxGatheredTags bounds the tags that widenToOrganizations looks at, because the state machine waits for it.
	maxGatheredTags = 10_000
)

// tagKey makes tags opaque: a caller cannot compute the tag of a user whose tokens it has not seen. Streams end with the process.
var tagKey = []byte(rand.Text())

func tag(kind byte, name []byte) string {
	mac := hmac.New(sha256.New, tagKey)
	mac.Write([]byte{kind})
	mac.Write(name)
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:9]) // two equal tags only cost an introspection
}

func tokenTag(key tokenKey) string     { return tag('t', key[:]) }
func sessionTag(id iam.ID) string      { return tag('s', id[:]) }
func userTag(id iam.ID) string         { return tag('u', id[:]) }
func clientTag(clientID string) string { return tag('c', []byte(clientID)) }

// CacheTerms returns the tags of the answer about an active token, and when the answer ends by time alone. reader is the client that
// asks. The end is zero if the answer must not be cached.
func (v *View) CacheTerms(reader *iam.Client, raw []byte, now iam.Time) (tags []string, end iam.Time) {
	c, err := v.Verify(raw, now)
	if err != nil {
		return nil, 0
	}

	m := v.memory.Load()
	end = now.Add(min(maxCached, time.Duration(min(c.ExpiresAt-now.Unix(), 3600))*time.Second-now.Sub(0)%time.Second))
	endBy := func(t iam.Time) {
		if t != 0 {
			end = min(end, t)
		}
	}
	if c.APIKey {
		endBy(now.Add(maxCachedKey))
	} else {
		keyEnd, _ := m.keys.VerifiesUntil(string(raw))
		endBy(keyEnd)
	}

	if term := m.feed.Load(); term != nil && term.ValidUntil > now {
		endBy(term.ValidUntil) // the reader's access rules may depend on the feed, even if the token does not
	}

	tags = []string{tokenTag(keyOf(c.ID)), clientTag(reader.ClientID), clientTag(c.ClientID)}
	for _, source := range c.Sources {
		tags = append(tags, tokenTag(keyOf(source.ID)), clientTag(source.ClientID))
	}

	if c.Type == token.TypeService {
		return append(tags, clientTag(c.Subject)), end
	}

	user, err := iam.ParseID(c.Subject)
	if err != nil || m.rights.store.View(func(r *store.Reader) error {
		u, _ := r.User(user)
		endBy(u.NextMembershipEnd(now)) // also one that only the reader's access rules depend on
		if !u.Organization.IsZero() {
			tags = append(tags, organizationTag(u.Organization))
		}
		return nil
	}) != nil {
		return nil, 0
	}

	if !c.SessionID.IsZero() {
		tags = append(tags, sessionTag(c.SessionID))
	}
	return append(tags, userTag(user)), end
}

// HasCacheLeases tells whether any client has the option cache_lease.
func (v *View) HasCacheLeases() (found bool) {
	v.memory.Load().clients.Range(func(_ string, c *iam.Client) bool {
		found = c.CacheLease
		return !found
	})
	return found
}

// CommitWithNotice is like Commit, and returns which cached answers the changes may have invalidated. The changes come
// from the log entries whose index is greater than after.
func (v *View) CommitWithNotice(changes []store.Change, after uint64) lease.Notice {
	n := &noticeBuilder{after: after}
	v.commit(changes, n)
	if !n.Clear && len(n.Tags) > maxNoticeTags {
		widen := func(r *store.Reader) error { return n.widenToOrganizations(r, changes) }
		n.Clear = v.memory.Load().rights.store.View(widen) != nil
	}

	if n.Clear || len(n.Tags) > maxNoticeTags {
		return lease.Notice{Clear: true}
	}
	return n.Notice
}

type noticeBuilder struct {
	lease.Notice
	after  uint64
	people map[string]iam.ID // for each of the Tags, the result of personOf
}

// add names a tag once. person may be zero.
func (n *noticeBuilder) add(tag string, person iam.ID) {
	if n.people == nil {
		n.people = map[string]iam.ID{}
	}

	known, isNamed := n.people[tag]
	if !isNamed {
		n.Tags = append(n.Tags, tag)
	}

	n.people[tag] = cmp.Or(known, person)
	n.Clear = n.Clear || len(n.Tags) > maxGatheredTags
}

// take is like memory.take, and also adds to the notice. A change that increments rights.general or replaces the cache
// empties the callers' caches, unless it is known to affect only one client.
func (n *noticeBuilder) take(m *memory, c store.Change) (rebuild bool) {
	clientID, ofOneClient := m.onlyClientOf(c.Row)
	before := m.rights.general.Load()
	rebuild = m.take(c)
	general := rebuild || m.rights.general.Load() != before
	switch {
	case n.Clear:
	case general && ofOneClient:
		n.add(clientTag(clientID), iam.ID{})
	case general:
		n.Clear = true
	default:
		tag, known := n.tagOf(c.Row, c.Deleted)
		n.Clear = !known
		if tag != "" {
			n.add(tag, personOf(c.Row))
		}
	}
	return rebuild
}

// onlyClientOf returns the client whose tokens and answers are the only ones that a row can affect.
func (m *memory) onlyClientOf(row any) (clientID string, ok bool) {
	switch r := row.(type) {
	case iam.Client:
		old, known := m.clients.Load(r.ClientID)
		return r.ClientID, !known || (old.Registrant != "" && r.Registrant != "")
	case iam.Revocation:
		return r.Subject, r.Kind == iam.RevokedClient
	}
	return "", false
}

// tagOf returns the tag of the answers that a changed row affects, or "" for none. A type of row that is not listed here has an unknown
// effect, and empties the caches. So a new table is safe without a line here, and needs one only if it is written often.
func (n *noticeBuilder) tagOf(row any, deleted bool) (_ string, known bool) {
	when := func(affects bool, tagOf func(iam.ID) string, id iam.ID) (string, bool) {
		if !affects {
			return "", true
		}
		return tagOf(id), true
	}
	switch r := row.(type) {
	case iam.Revocation:
		if deleted { // its tokens have expired
			return "", true
		}
		return revokedTag(r)
	case iam.User:
		return when(deleted || r.Version > n.after, userTag, r.ID) // sign-ins write the row and keep its version
	case iam.Session:
		return when(deleted, sessionTag, r.ID)
	case iam.APIKey:
		return tokenTag(tokenKey(r.ID)), true
	case iam.Link:
		return when(deleted || r.LastUsed == 0, userTag, r.User)
	case iam.Factor:
		return when(deleted || r.Suspended || r.MayConfirmAddress(), userTag, r.User)
	case iam.Consent:
		return when(deleted, userTag, r.User)
	case iam.Block:
		return userTag(r.User), true
	case iam.RuleMarks:
		return "", r.FreedUsername
	case iam.Client: // only its counters have changed, or take would have reported it
		return "", true
	case iam.ProviderToken,
		store.Outcome, iam.AuditEntry, iam.AuditCheckpoint, iam.Alerts, iam.Activity, iam.Sweep, iam.Lock, iam.ACMEItem, iam.DataKey, iam.SAMLKey,
		iam.Browser, iam.SpentCode, iam.DeviceRequest, iam.KnownDevice, iam.EmailToken, iam.LegacySession, iam.LogoutNotice, iam.DeletedClient, iam.Look,
		iam.MadeCredential, iam.Stream, iam.Import, iam.Imported, iam.SiteStatus, iam.SiteProtection, iam.SiteEntry, iam.SentRows, iam.Withdrawal, iam.FeedPart,
		iam.SitePerson, iam.DormantAccount, iam.Invitation, iam.AccessRequest, iam.SSHKey, iam.SSHAuthority, iam.PosixIdentity, iam.PosixState, iam.Authority, iam.AppCertificate:
		return "", true // introspection reads none of these
	}
	return "", false
}

func revokedTag(r iam.Revocation) (_ string, known bool) {
	id, err := iam.ParseID(r.Subject)
	switch r.Kind {
	case iam.RevokedToken:
		return tokenTag(keyOf(r.Subject)), true
	case iam.RevokedSession:
		return sessionTag(id), err == nil
	case iam.RevokedUser, iam.RevokedSessions:
		return userTag(id), err == nil
	case iam.RevokedLegacy, iam.RevokedPending: // they end no access token, and any user can cause them
		return "", true
	default:
		return "", false
	}
}
