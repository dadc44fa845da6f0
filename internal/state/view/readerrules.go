package view

import (
	"slices"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Introspection tells an application that the tokens of the people whom it does not admit are inactive, just as its
// proxy would refuse them. The application's own tokens have already passed its rules, most applications have no
// rules, and most people are no outsiders. This file handles the remaining cases.

// visit is a person who presents another client's token to an application.
type visit struct {
	user   iam.ID
	reader iam.ID
	acr    string
}

func visitOf(subject string, reader *iam.Client, c *token.Claims) visit {
	user, _ := iam.ParseID(subject) // the token was found good, so it names a user
	return visit{user, reader.ID, access.StrengthOfToken(c.ACR, c.AMR).ACR}
}

// admission is the cached decision of an application's rules about a visit, at one stamp; see rights.
type admission struct {
	admitted bool
	stamp    uint64
	reader   clientVersion
	until    iam.Time // when a membership of the person ends; 0 = never
}

func (a admission) holds(reader *iam.Client, stamp uint64, now iam.Time) bool {
	return a.stamp == stamp && a.reader == versionOf(reader) && (a.until == 0 || now < a.until)
}

type admissions = concurrentMap[visit, admission]

func newAdmissions() admissions { return newConcurrentMap[visit, admission]() }

// firstReader is the first application that has admitted a token's user, at the token's stamp and without an end time.
// Most tokens have only one reader, and so need no entry in admissions.
type firstReader = atomic.Pointer[iam.Client]

func (t *remembered) isAdmittedBy(reader *iam.Client) bool {
	first := t.admittedBy.Load()
	return first != nil && versionOf(first) == versionOf(reader)
}

// keepFirstReader tries to store the admission in the token's admittedBy, and tells whether it did.
func (t *remembered) keepFirstReader(reader *iam.Client, found admission) bool {
	first := t.admittedBy.Load()
	isFree := first == nil || first.ID == reader.ID
	lasts := found.admitted && found.until == 0 && found.reader == versionOf(reader)
	return isFree && lasts && t.admittedBy.CompareAndSwap(first, reader)
}

// tells decides whether introspection reports a valid token as active to reader, which may be nil. If that requires reading the store and
// mayWait is false, decided is false.
func (v *View) tells(reader *iam.Client, t *remembered, now iam.Time, mayWait bool) (active, decided bool) {
	switch {
	case reader == nil:
		return !t.isForExpiredFeed(), true
	case !v.concerns(reader, t):
		return false, true
	case t.client == reader.ClientID, access.NeedsNoName(reader, t.outsider) && !reader.SecondFactor:
		return true, true
	case t.service && reader.IsAPI(): // an API's limits apply only to people
		return true, true
	}
	c := &t.details.claims
	if c.Type == token.TypeService || (c.APIKey && c.ClientID != "") { // the second is a key for another application
		return false, true
	}

	m := v.memory.Load()
	if t.admittedBy == nil || !m.current(t) || !m.mayCacheAdmissions(now) {
		return v.decideVisit(m, reader, visitOf(t.subject(), reader, c), nil, now, mayWait)
	}
	if t.isAdmittedBy(reader) {
		return true, true
	}
	return v.decideVisit(m, reader, visitOf(t.subject(), reader, c), t, now, mayWait)
}

// WouldTell tells whether introspection would report a valid token with these signed claims as active to reader.
func (v *View) WouldTell(reader *iam.Client, c token.Claims, now iam.Time) bool {
	m := v.memory.Load()
	c.Audience = slices.Clone(c.Audience)
	m.restoreAudiences(&c)

	t := &remembered{details: &details{claims: c}, outsider: c.Outsider}
	t.settle(m)
	active, _ := v.tells(reader, t, now, true)
	return active
}

// Admits tells whether the rules of an application admit the person of a valid token from another client.
func (v *View) Admits(app *iam.Client, c *token.Claims, now iam.Time) bool {
	admitted, _ := v.decideVisit(v.memory.Load(), app, visitOf(c.Subject, app, c), nil, now, true)
	return admitted
}

// AdmitsKnown is Admits for a caller that must not wait. It also returns false if the answer is not cached.
func (v *View) AdmitsKnown(app *iam.Client, c *token.Claims, now iam.Time) bool {
	admitted, _ := v.decideVisit(v.memory.Load(), app, visitOf(c.Subject, app, c), nil, now, false)
	return admitted
}

// decideVisit answers from the admissions, or else from the store. A new answer is kept with the token if possible.
// The token must be current, or nil.
func (v *View) decideVisit(
	m *memory, reader *iam.Client, key visit, t *remembered, now iam.Time, mayWait bool,
) (admitted, decided bool) {
	stamp := m.rights.personStamp(m.rights.slotOf(key.user))
	mayCache := m.mayCacheAdmissions(now)
	if known, ok := m.admissions.Load(key); ok && mayCache && known.holds(reader, stamp, now) {
		return known.admitted, true
	}
	if !mayWait {
		return false, false
	}

	v.misses.Add(1)
	found, err := m.admitVisit(key, stamp, now)
	if err != nil {
		return false, true
	}

	if mayCache && (t == nil || !t.keepFirstReader(reader, found)) {
		m.keepAdmission(key, found, v.Remembered)
	}
	return found.admitted, true
}

// mayCacheAdmissions is false while the store is damaged, or a site's clock is behind its feed. Both change the answer
// about a visit or a cookie, although no row is written.
func (m *memory) mayCacheAdmissions(now iam.Time) bool {
	term := m.feed.Load()
	return m.rights.store.Damage() == nil && (term == nil || !term.ClockBehind(now))
}

func (m *memory) admitVisit(key visit, stamp uint64, now iam.Time) (admission, error) {
	found := admission{stamp: stamp}
	err := m.rights.store.View(func(r *store.Reader) error {
		r.SetNow(now)
		r.ShareRows()
		u, _ := r.User(key.user)
		reader, exists := r.Client(key.reader) // the caller's copy may be older than the stamp
		entry := access.Entry{Occasion: access.Delegation, User: u, Client: &reader, Strength: access.Strength{ACR: key.acr}}
		moment := access.Moment{
			State:    r,
			Now:      now,
			Settings: func() iam.Settings { return m.inForce },
		}

		found.admitted = exists && access.Admit(moment, entry) == access.Admitted
		found.until = u.NextMembershipEnd(now)
		found.reader = versionOf(&reader)
		return nil
	})
	return found, err
}

// keepAdmission caches a decision, which takes about 200 bytes. It first clears the cache if that has most entries.
func (m *memory) keepAdmission(key visit, found admission, most int) {
	if m.admissions.Size() >= most {
		m.admissions.Clear()
	}
	m.admissions.Store(key, found)
}
