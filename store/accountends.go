package store

import "github.com/keystone-auth/keystone/internal/iam"

// endKeys returns a user's key in users_by_end: the earliest of their times that has not been processed yet.
func endKeys(u *iam.User) [][]byte {
	expiry := u.ExpiresAt
	if u.SignedOutAtEnd == expiry {
		expiry = 0
	}

	next := u.NextMembershipEnd(0)
	for _, end := range [...]iam.Time{expiry, u.DisabledUntil, u.PasswordExpiresAt} {
		if iam.EndsLater(next, end) {
			next = end
		}
	}
	return instant(next)
}

// ExpiredUsers returns up to most users whose account, membership, ban or password ends before the given time.
func (r *Reader) ExpiredUsers(before iam.Time, most int) []iam.User {
	return rowsDueBefore(r, &users, "users_by_end", nil, before, most)
}
