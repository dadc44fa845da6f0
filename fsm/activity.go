package fsm

import (
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// LoginFailed is the type of the audit entry about a login that was refused.
const LoginFailed = "login.failed"

// countActivity adds to the counters of the current hour.
func countActivity(tx *store.Tx, m Meta, more iam.Activity) {
	hour := m.At.Truncate(time.Hour)
	a, ok := tx.Activity(hour)
	if !ok {
		a = iam.Activity{Hour: hour, ExpiresAt: hour.Add(iam.ActivityLifetime)}
	}

	a.Logins += more.Logins
	a.Failures += more.Failures
	a.Tokens += more.Tokens
	a.Users += more.Users
	a.NewUsers += more.NewUsers
	tx.PutActivity(a)
}

// seen counts the user as active in more, at most once an hour. If it returns true, it has updated u.Seen, and the
// caller must write u.
func seen(m Meta, u *iam.User, more *iam.Activity) (due bool) {
	before := u.Seen
	if before.Truncate(time.Hour) == m.At.Truncate(time.Hour) {
		return false
	}

	u.Seen, more.Users = m.At, 1
	if before.Truncate(24*time.Hour) != m.At.Truncate(24*time.Hour) {
		more.NewUsers = 1
	}
	return true
}

// countUserActivity is countActivity for what one user did. A load test adds nothing, but still writes the row, so that its requests
// cost as much as real ones.
func countUserActivity(tx *store.Tx, m Meta, inLoadTest bool, more iam.Activity) {
	if inLoadTest {
		more = iam.Activity{}
	}
	countActivity(tx, m, more)
}

// countToken counts an access token that is issued to a session, and counts the session's user. The caller must write
// s. used is when the session was last used. If that was in this hour, the user is counted already, and the user's row
// need not be read.
func countToken(tx *store.Tx, m Meta, s *iam.Session, used iam.Time) {
	more := iam.Activity{Tokens: 1}
	if used.Truncate(time.Hour) != m.At.Truncate(time.Hour) {
		u, ok := tx.User(s.UserID)
		if ok && seen(m, &u, &more) {
			touchUser(tx, u)
		}
		s.LoadTest = u.LoadTest
	}

	countUserActivity(tx, m, s.LoadTest, more)
}
