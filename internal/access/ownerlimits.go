package access

import (
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// OwnerLimit is one of a provider's iam.OwnerLimits.
type OwnerLimit uint8

// The limits.
const (
	LimitOfSessions OwnerLimit = iota
	LimitOfKeys
	LimitOfSites
	NoLimit // for access tokens, which have got their limit as an expiry time
)

// LapseWarning is how long before the LimitOfSites administrators are told about a person.
const LapseWarning = 30 * 24 * time.Hour

// LapsesAt returns when a limit runs out for a person, unless the provider that owns their account confirms them again.
// It returns iam.NoLapse for every other account, and reads nothing then.
func LapsesAt(r *store.Reader, u iam.User, limit OwnerLimit) iam.Time {
	if !u.OwnedByProvider() || limit == NoLimit {
		return iam.NoLapse
	}

	confirmedAt := ConfirmedAt(r, u)
	if confirmedAt == iam.NoLapse {
		return iam.NoLapse
	}

	p, _ := r.Provider(u.Ownership.Provider)
	limits := p.Limits.InForce()
	seconds := [...]int64{LimitOfSessions: limits.Sessions, LimitOfKeys: limits.Keys, LimitOfSites: limits.Sites}
	return p.EndOfLimit(confirmedAt, seconds[limit])
}

// LapsesSoonAtSites tells whether feeds still have a person's place, but will drop it within the LapseWarning.
func LapsesSoonAtSites(r *store.Reader, u iam.User, now iam.Time) (at iam.Time, soon bool) {
	at = LapsesAt(r, u, LimitOfSites)
	return at, at > now && at <= now.Add(LapseWarning) && HasAccess(r, u, now)
}

// KeyWarningTime is how long before the provider's LimitOfKeys people are told. It is less than a week for a short
// limit, or they would be told right after each sign-in.
func KeyWarningTime(p iam.Provider) time.Duration {
	return min(7*24*time.Hour, time.Duration(p.Limits.InForce().Keys)*time.Second/2)
}

// IsKeyWarningDue tells whether a person's LimitOfKeys is within the KeyWarningTime, and they have not been told.
func IsKeyWarningDue(r *store.Reader, u iam.User, now iam.Time) bool {
	end := LapsesAt(r, u, LimitOfKeys)
	if end == iam.NoLapse || end <= now {
		return false
	}

	p, _ := r.Provider(u.Ownership.Provider)
	from := end.Add(-KeyWarningTime(p))
	return from <= now && u.Ownership.WarnedAt < from
}

// LapsesAt is the function LapsesAt with the limit for this entry. A session from before an upgrade gave the account
// its owner has the limit of keys, because nobody had a refresh token then.
func (e Entry) LapsesAt(r *store.Reader) iam.Time {
	limit := rulesAt[e.Occasion].limit
	if e.Occasion == ContinuedSession && e.signedInAt < e.User.Ownership.InheritedAt {
		limit = LimitOfKeys
	}
	return LapsesAt(r, e.User, limit)
}

// ownerDeadline is the part of Deadline that the account's owner decides. What is issued although the limit of sessions
// has run out relies on a key, or on a session that has the limit of keys.
func ownerDeadline(r *store.Reader, u iam.User, limit OwnerLimit) int64 {
	end := LapsesAt(r, u, limit)
	if limit == LimitOfSessions && end <= r.Now() {
		end = LapsesAt(r, u, LimitOfKeys)
	}
	return end.Unix()
}

// OwnerLapse is the cause of a refusal that a sign-in at the account's owner would end. It says where to sign in.
type OwnerLapse struct {
	Provider iam.ID
	cause    iam.Cause
}

func (l OwnerLapse) Error() string { return string(l.cause) }

// Unwrap returns the iam.Cause.
func (l OwnerLapse) Unwrap() error { return l.cause }

func lapseRefusal(u iam.User, cause iam.Cause, what string) error {
	refusal := iam.Errorf(iam.AccountDisabled, "%s Sign in with the identity provider %q on the sign-in page first.",
		what, u.Ownership.Name)
	refusal.Cause = OwnerLapse{Provider: u.Ownership.Provider, cause: cause}
	return refusal
}
