package view

import (
	"encoding/binary"
	"hash/maphash"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An application that is told a person's present claims asks for them with each request. The view caches the finished
// text for each person. The entries share the table and the stamp of cookies, so every write to the person outdates
// them, even one that leaves their tokens alone.

// Release names a text about a person. Together with the person's claims, its fields must determine that text.
type Release struct {
	User    iam.ID
	Client  *iam.Client // whose claims it has; may be nil
	Session iam.ID      // zero if the text is the same in all sessions
	Form    string      // the kind of text, and its options

	likeToken bool // the text needs only what a token's claims need, so it outlasts the changes that a token outlasts
}

// RenderRelease computes the text of a Release. It returns false if the text must not be cached.
type RenderRelease func(*store.Reader, *access.Subject) (text []byte, mayCache bool)

const (
	releaseLifetime = time.Hour
	maxReleaseForm  = 4 << 10
)

// appendKey appends more bytes than the digest of a cookie has, so neither can pass as the other. The IDs come last,
// because only the end of a key is hashed.
func (r *Release) appendKey(dst []byte) []byte {
	var client clientVersion // the caller's copy may be older than the stamp
	if r.Client != nil {
		client = versionOf(r.Client)
	}

	dst = append(dst, r.Form...)
	dst = append(dst, client.id[:]...)
	dst = binary.BigEndian.AppendUint64(dst, client.version)
	dst = append(dst, r.Session[:]...)
	return append(dst, r.User[:]...)
}

// KnownRelease returns a text that is cached and still current.
func (v *View) KnownRelease(r Release, now iam.Time) (text string, known bool) {
	m := v.memory.Load()
	if !m.mayCacheAdmissions(now) {
		return "", false
	}

	var onStack [256]byte
	key := r.appendKey(onStack[:0])
	t := m.cookies.get(maphash.Bytes(seed, hashed(key)), key, false)
	if m.spent(t, now) {
		return "", false
	}
	return t.text[t.raw:], true
}

// ReadRelease is KnownRelease for a caller that may wait. It renders and caches a text that is not known.
func (v *View) ReadRelease(r Release, now iam.Time, render RenderRelease) (string, error) {
	if text, known := v.KnownRelease(r, now); known {
		return text, nil
	}

	m := v.memory.Load()
	t := remembered{cookie: !r.likeToken, slot: m.rights.slotOf(r.User), clientSlot: clientSlotOf("")}
	if r.Client != nil {
		t.clientSlot = clientSlotOf(r.Client.ClientID)
	}
	t.stamp = m.rights.stampOf(&t) // before the state is read, so that a change meanwhile outdates the text

	var text []byte
	var mayCache bool
	until := now.Add(releaseLifetime)
	err := m.rights.store.View(func(state *store.Reader) error {
		state.SetNow(now)
		state.ShareRows()
		user, exists := state.User(r.User)
		if !exists {
			return access.UnknownUser.Refusal(user)
		}

		if end := user.NextMembershipEnd(now); end != 0 {
			until = min(until, end)
		}
		text, mayCache = render(state, new(access.Resolve(state, user)))
		return nil
	})
	if err != nil {
		return "", err
	}

	if mayCache && len(r.Form) <= maxReleaseForm && m.mayCacheAdmissions(now) {
		key := r.appendKey(nil)
		t.text, t.raw = string(key)+string(text), uint16(len(key))
		t.expires = until.Unix()
		m.cookies.add(&t, m, now)
	}
	return string(text), nil
}
