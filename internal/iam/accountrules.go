package iam

import (
	"time"
)

// AccountRules are the settings that limit accounts and their sign-ins. The zero value limits nothing.
type AccountRules struct {
	InactiveDays int64  `cbor:"1,keyasint,omitempty"` // days after which an unused account is disabled
	SessionLimit int64  `cbor:"2,keyasint,omitempty"` // how many simultaneous sign-ins one person may have
	Notice       string `cbor:"3,keyasint,omitempty"` // a text that people must accept at each sign-in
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

// InactiveBefore returns the cutoff for inactivity: an account that was last used before it is inactive. It returns 0
// if no account can be inactive.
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

// ExpiredAt tells whether the account has expired at that instant.
func (u User) ExpiredAt(now Time) bool { return u.ExpiresAt != 0 && u.ExpiresAt <= now }

// IsOrWillBeActive tells whether disabling the user would take anything away.
func (u User) IsOrWillBeActive() bool { return u.Active || u.DisabledUntil != 0 }

// WithPassedTimes returns the user after the leader has carried out DisabledUntil and PasswordExpiresAt up to now.
func (u User) WithPassedTimes(now Time) User {
	if u.DisabledUntil != 0 && u.DisabledUntil <= now {
		u.Active, u.DisabledUntil = true, 0
	}

	if u.PasswordExpiresAt != 0 && u.PasswordExpiresAt <= now {
		u.MustChangePassword = u.MustChangePassword || u.PasswordHash != UnusableHash
		u.PasswordExpiresAt = 0
	}
	return u
}

// MustReplacePassword tells whether the user's password is temporary or too old. A password from a feed never becomes
// too old, because only the center could replace it everywhere.
func (u User) MustReplacePassword(rules PasswordRules, now Time) bool {
	most := time.Duration(rules.MaxAgeDays) * 24 * time.Hour
	ages := !u.Fed || u.SitePassword
	return u.MustChangePassword || (ages && most > 0 && now.Sub(max(u.PasswordChangedAt, u.CreatedAt)) > most)
}

// ErrPasswordMustChange refuses a sign-in, other than on the sign-in page, with a password that must be replaced.
func ErrPasswordMustChange() *Error {
	return Errorf(PasswordExpired, "The password has expired or is temporary: sign in on the sign-in page to choose a new one, or ask an administrator for a reset link.")
}

// SignInStep is a task that a person must complete after authenticating, before their browser session can be used.
type SignInStep uint8

// The steps. Browser.Steps holds them as a set.
const (
	StepPassword SignInStep = 1 << iota // choose a new password
	StepNotice                          // accept AccountRules.Notice
)

// StepLifetime is how long after the sign-in the steps can be done.
const StepLifetime = 20 * time.Minute
