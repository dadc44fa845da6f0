package federation

import (
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// disabledBy returns the attribute by which an entry is disabled, has expired or is not a person, or "". The directory itself
// enforces lockouts, when it checks the password.
func disabledBy(e *ldap.Entry, now time.Time) string {
	return accountstate.Read(e.GetEqualFoldAttributeValues, now).KeptOutBy(now)
}

// unreadableBy returns an attribute that may disable the entry, but whose value Keystone can't read, or "".
func unreadableBy(e *ldap.Entry, now time.Time) string {
	return accountstate.Read(e.GetEqualFoldAttributeValues, now).UnreadableBy
}
