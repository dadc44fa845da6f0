package iam

import (
	"time"
)

// AccountRules are the settings that limit accounts and their sign-ins. The zero value limits nothing.
type AccountRules struct {
	InactiveDays int64  `cbor:"1,keyasint,omitempty"` // after which an unused account is disabled
	SessionLimit int64  `cbor:"2,keyasint,omitempty"` // how often one person can be signed in at a time
	Notice       string `cbor:"3,keyasint,omitempty"` // that people accept at each sign-in
}

// Limits of the AccountRules.
const (
	MaxInactiveDays = 3650
	MaxSessionLimit = 20
	MaxNotice       = 4000 // characters
)

func (r AccountRules) check() error {
	switch {
	case r.InactiveDays < 0 || r.InactiveDays > MaxInactiveDays:
		return Invalid("KEYSTONE_INACTIVE_DAYS", "must be 0 to %d days", MaxInactiveDays)
	case r.SessionLimit < 0 || r.SessionLimit > MaxSessionLimit:
		return Invalid("KEYSTONE_SESSION_LIMIT", "must be 0 to %d", MaxSessionLimit)
	}
	return CheckText("KEYSTONE_SIGN_IN_NOTICE", r.Notice, MaxNotice)
}

// InactiveBefore returns the time before which the last use of an account makes it inactive, and 0 if none is.
func (s Settings) InactiveBefore(now Time) Time {
	before := now.Add(-time.Duration(s.Accounts.InactiveDays) * 24 * time.Hour)
	if s.Accounts.InactiveDays == 0 || s.InactiveFrom >= before {
		return 0
	}
	return before
}

// LastUse is the time from which the inactivity of an account counts.
func (u User) LastUse() Time {
	return max(u.LastLogin, u.Seen, u.CreatedAt, u.PasswordChangedAt, u.EnabledAt)
}

// ExpiredAt tells whether the account has come to its end at that instant.
func (u User) ExpiredAt(now Time) bool { return u.ExpiresAt != 0 && u.ExpiresAt <= now }

// MustReplacePassword tells whether the user's password is temporary or too old. A fed one does not age, because only the center could
// replace it everywhere.
func (u User) MustReplacePassword(rules PasswordRules, now Time) bool {
	most := time.Duration(rules.MaxAgeDays) * 24 * time.Hour
	ages := !u.Fed || u.SitePassword
	return u.MustChangePassword || ages && most > 0 && now.Sub(max(u.PasswordChangedAt, u.CreatedAt)) > most
}

// ErrPasswordMustChange refuses a sign-in, other than on the sign-in page, with a password that must be replaced.
func ErrPasswordMustChange() *Error {
	return Errorf(PasswordExpired, "The password has expired or is temporary: sign in on the sign-in page to choose a new one, or ask an administrator for a reset link.")
}

// SignInStep is something that a person has to do after proving who they are, before their browser session counts.
type SignInStep uint8

// The steps. Browser.Steps holds them as a set.
const (
	StepPassword SignInStep = 1 << iota // choose a new password
	StepNotice                          // accept AccountRules.Notice
)

// StepLifetime is how long after the sign-in the steps can be done.
const StepLifetime = 20 * time.Minute
