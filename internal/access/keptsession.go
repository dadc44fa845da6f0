package access

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// TimedOutWithBrowser tells whether a session has ended because the browser session that opened it was idle or open for too long.
// The leader removes such sessions, but not after a long downtime, while the date is in doubt.
func TimedOutWithBrowser(r *store.Reader, s iam.Session, now iam.Time) bool {
	if s.Browser.IsZero() || s.Offline {
		return false
	}
	b, exists := r.Browser(s.Browser)
	return exists && b.ExpiresAt <= now && !OutlivesBrowser(r, s)
}

// OutlivesBrowser tells whether a session is kept when its browser session expires; see iam.Client.KeepSessions.
func OutlivesBrowser(r *store.Reader, s iam.Session) bool {
	if _, shared := SharedBrowser(r, s.Browser); shared {
		return false
	}
	client, _ := r.ClientByClientID(s.ClientID)
	hasTokens := s.ProxyCookie == nil && s.SAML == nil
	return hasTokens && MayKeepSession(r, s, &client)
}

// MayKeepSession tells whether a session may go on without its browser session.
func MayKeepSession(r *store.Reader, s iam.Session, client *iam.Client) bool {
	if !client.KeepSessions || lacksSecondFactor(r, s) {
		return false
	}
	u, _ := r.User(s.UserID)
	term, _ := r.FeedTerm()
	return !EndsWithFeed(r, u, client) || term.SignedOutAtEnd != term.ValidUntil
}

// lacksSecondFactor tells whether a session is too weak for the rules, or will be after their grace period. No command runs when that
// period ends, and an application that never refreshes its tokens would not find out.
func lacksSecondFactor(r *store.Reader, s iam.Session) bool {
	entry := InSession(r, s)
	later := entry.User
	if settings, _ := r.Settings(); settings.SecondFactor == iam.PolicyRequired {
		later.FedFactor = true // the same requirement, without a grace period
	}
	return !Suffices(r, later, entry.Strength) || EndedByFactorRule(r, entry)
}
