package iam

import (
	"bytes"
	"slices"
	"time"
)

// MembershipSource is who gave a user a role or a group.
type MembershipSource uint8

// The sources of memberships. The zero value lets the state machine decide.
const (
	SourceAdministrator MembershipSource = 1
	SourceSCIM          MembershipSource = 2
	SourceImport        MembershipSource = 3
	SourceProvider      MembershipSource = 4
	SourceCenter        MembershipSource = 5 // at a site
)

var sourceNames = []string{"", "administrator", "scim", "import", "provider", "center"}

// String is the source as the API names it.
func (s MembershipSource) String() string {
	if int(s) >= len(sourceNames) {
		return ""
	}
	return sourceNames[s]
}

// ParseMembershipSource is the inverse of String. It returns false for an unknown name.
func ParseMembershipSource(name string) (MembershipSource, bool) {
	i := slices.Index(sourceNames, name)
	return MembershipSource(max(i, 0)), i >= 0
}

// MembershipTerms say who gave a user one role or group, and until when.
type MembershipTerms struct {
	ID       ID               `cbor:"1,keyasint"` // of the role or group
	Source   MembershipSource `cbor:"2,keyasint,omitempty"`
	Provider ID               `cbor:"3,keyasint,omitzero"`  // only with SourceProvider
	Until    Time             `cbor:"4,keyasint,omitempty"` // 0 = no end
}

// RemovedRules is the progress of taking the memberships whose rule a provider has lost. It always covers every role
// without a rule, but only the groups that it names.
type RemovedRules struct {
	IDs       []ID `cbor:"1,keyasint,omitempty"` // of the roles and groups that the rules gave
	AllGroups bool `cbor:"2,keyasint,omitempty"` // the provider has stopped filling groups
	After     ID   `cbor:"3,keyasint,omitzero"`  // the last user who is done
}

// With adds removed rules to those of r, which may be nil. The result begins with the first user again.
func (r *RemovedRules) With(ids []ID, allGroups bool) *RemovedRules {
	if r == nil {
		r = new(RemovedRules)
	}
	return &RemovedRules{IDs: SortedIDs(slices.Concat(r.IDs, ids)), AllGroups: r.AllGroups || allGroups}
}

// EndedAt tells whether the membership is over at that instant.
func (t MembershipTerms) EndedAt(now Time) bool { return t.Until != 0 && t.Until <= now }

// Covers tells whether somebody who is added again has nothing to gain: no end is given, or it is not a later one.
func (t MembershipTerms) Covers(until Time) bool { return until == 0 || !EndsLater(until, t.Until) }

// EndsLater tells whether end is later than the other end time. 0 means never.
func EndsLater(end, than Time) bool { return than != 0 && (end == 0 || end > than) }

// MembershipEnd converts the end of a membership that somebody asks for. It drops fractions of a second, because tokens expire at
// whole seconds.
func MembershipEnd(field string, until time.Time, now Time) (Time, error) {
	if until.Year() > 9998 {
		return 0, Invalid(field, "must be before the year 9999")
	}
	end := TimeOf(until.Truncate(time.Second))
	if end <= now {
		return 0, Invalid(field, "must be in the future")
	}
	return end, nil
}

func (u User) findTerms(id ID) (int, bool) {
	return slices.BinarySearchFunc(u.Memberships, id, func(t MembershipTerms, id ID) int { return bytes.Compare(t.ID[:], id[:]) })
}

// RecordedTerms returns what is stored about one of the user's roles or groups. Use access.TermsOf to cover those without a record too.
func (u User) RecordedTerms(id ID) (MembershipTerms, bool) {
	if i, found := u.findTerms(id); found {
		return u.Memberships[i], true
	}
	return MembershipTerms{ID: id}, false
}

// WithTerms returns the user with these terms added or replaced. It does not give the role or group.
func (u User) WithTerms(t MembershipTerms) User {
	i, found := u.findTerms(t.ID)
	u.Memberships = slices.Clone(u.Memberships)
	if found {
		u.Memberships[i] = t
	} else {
		u.Memberships = slices.Insert(u.Memberships, i, t)
	}
	return u
}

// WithoutMemberships returns the user without the roles and groups that match. It copies only the lists that change.
func (u User) WithoutMemberships(matches func(ID) bool) User {
	u.Roles, u.Groups = dropMatching(u.Roles, matches), dropMatching(u.Groups, matches)
	u.Memberships = dropMatching(u.Memberships, func(t MembershipTerms) bool { return !u.IsMember(t.ID) })
	return u
}

func dropMatching[T any](all []T, matches func(T) bool) []T {
	first := slices.IndexFunc(all, matches)
	if first < 0 {
		return all
	}

	kept := append([]T(nil), all[:first]...)
	for _, one := range all[first+1:] {
		if !matches(one) {
			kept = append(kept, one)
		}
	}
	return kept
}

// IsMember tells whether the user was given the role or group directly, whether or not that counts now.
func (u User) IsMember(id ID) bool { return u.Has(id) || slices.Contains(u.Groups, id) }

// NextMembershipEnd returns the earliest end of a membership after that instant, or 0.
func (u User) NextMembershipEnd(after Time) (next Time) {
	for _, t := range u.Memberships {
		if t.Until > after && (next == 0 || t.Until < next) {
			next = t.Until
		}
	}
	return next
}

// ExpiresBefore tells whether the user's account expires before the end of a membership, which is 0 for never.
func (u User) ExpiresBefore(end Time) bool { return EndsLater(end, u.ExpiresAt) }
