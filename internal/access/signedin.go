package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// SessionIsOpen tells whether a list of sessions shows the session.
func SessionIsOpen(r *store.Reader, s iam.Session, now iam.Time) bool {
	return s.ExpiresAt > now && !TimedOutWithBrowser(r, s, now) && !EndedByFactorRule(r, InSession(r, s))
}

// BrowserIsOpen is SessionIsOpen for a browser. A sign-in that only waits for the notice or a new password counts, because the person
// can finish it without another proof.
func BrowserIsOpen(r *store.Reader, b iam.Browser, now iam.Time) bool {
	return b.ExpiresAt > now && !EndedByFactorRule(r, InBrowser(r, b))
}
