// Package accountstate knows how directories say that an entry is not a person, or that an account is disabled, locked or expired.
// CSV files, LDIF files and live LDAP directories are all read with its one table, so that they keep out the same people.
package accountstate

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// State is what the attributes of one entry say about its account. Each field that ends in By names the attribute that says so, and
// is empty if none does.
type State struct {
	NotPersonBy string // the entry is a contact, a computer or a group
	DisabledBy  string
	StartsAt    time.Time // a first day that has not come, if nothing else disables the account
	ExpiresBy   string
	ExpiresAt   time.Time // the earliest of the expiry dates
	// LockedBy is a lockout after failed sign-ins. It ends at LockedUntil, which is zero if the directory does not store the end.
	LockedBy    string
	LockedUntil time.Time
	// LoginsEndedBy means that Linux hosts refuse the account, although the directory itself may accept its password.
	// An import disables such an account. With a live directory, the directory decides instead, because many
	// directories that never serve a Linux host have stale values in these attributes.
	LoginsEndedBy string
	// UnreadableBy has a value that its directory never writes, so the state of the account is unknown.
	UnreadableBy string

	MustChangePassword bool
	// Enabled means that an attribute present in every account explicitly marks this one as enabled. Most directories
	// mark only disabled accounts.
	Enabled bool
}

// KeptOutBy returns the attribute that blocks sign-ins until an administrator changes it, or "". Lockouts don't count,
// because they end by themselves.
func (s State) KeptOutBy(now time.Time) string {
	switch {
	case s.NotPersonBy != "":
		return s.NotPersonBy
	case s.DisabledBy != "":
		return s.DisabledBy
	case s.ExpiresBy != "" && !s.ExpiresAt.After(now):
		return s.ExpiresBy
	}
	return ""
}

// Read returns the state of an entry. The function values returns the values of one of its attributes, whose name is in lower case.
func Read(values func(attribute string) []string, now time.Time) State {
	r := reading{now: now}
	for _, attribute := range attributes {
		r.attribute = attribute
		for _, value := range values(strings.ToLower(attribute)) {
			if value = strings.TrimSpace(value); value != "" {
				rules[attribute](&r, value)
			}
		}
	}

	r.checkAging()
	if r.isDisabledForGood {
		r.StartsAt = time.Time{}
	}
	if r.groupClass && !r.personClass { // one entry can be both a POSIX account and its private group
		r.NotPersonBy = objectClass
	}
	return r.State
}

var attributes = slices.Sorted(maps.Keys(rules))

// Attributes returns the names of all attributes that Read uses, spelled as in their directories.
func Attributes() []string { return slices.Clone(attributes) }

// Knows tells whether Read understands an attribute, in any letter case.
func Knows(attribute string) bool {
	return slices.ContainsFunc(attributes, func(known string) bool { return strings.EqualFold(known, attribute) })
}
