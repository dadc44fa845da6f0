package fsm

import (
	"math"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxRemembered limits the applications that a browser session remembers. Older applications are notified of its end only if they still
// have a session.
const maxRemembered = 50

// remember adds an application to those that are notified when the browser session ends. The applications' sessions are
// not enough to find them: an application that never refreshes its tokens loses its session at Keystone, but keeps the
// user signed in.
func remember(b iam.Browser, client iam.ID) iam.Browser {
	if !slices.Contains(b.Clients, client) {
		b.Clients = append(b.Clients[max(0, len(b.Clients)+1-maxRemembered):], client)
	}
	return b
}

// notify queues a logout notice for the session's client, if the client wants one (OpenID Connect Back-Channel Logout 1.0 §2.5).
func notify(tx *store.Tx, m Meta, s iam.Session) {
	if s.Browser.IsZero() {
		return
	}
	if client, ok := tx.LogoutRecipientOf(s); ok {
		notifyClient(tx, m, s, client)
	}
}

// notifyAll queues a logout notice for every application that the user has signed in to from a browser.
func notifyAll(tx *store.Tx, m Meta, b iam.Browser) {
	for _, id := range b.Clients {
		if client, ok := tx.LogoutRecipient(id); ok {
			notifyClient(tx, m, iam.Session{UserID: b.UserID, ClientID: client.ClientID, Browser: b.ID}, client)
		}
	}
}

func notifyClient(tx *store.Tx, m Meta, s iam.Session, client iam.Client) {
	if client.BackchannelURI == "" || iam.IsSiteAddress(client.BackchannelURI) {
		return
	}
	n := iam.LogoutNotice{Client: client.ID, SID: s.SID(), User: s.UserID, Since: m.At, Next: m.At}
	if same, _ := tx.LogoutNotice(n.Key()); same != n { // several sessions may belong to one login
		tx.PutLogoutNotice(n)
	}
}

// MaxNotices bounds the notices that one SettleNotices is about.
const MaxNotices = 500

// SettleNotices records the delivery results of logout notices. Delivered and abandoned notices are deleted; the rest are retried later.
type SettleNotices struct {
	Done  []iam.LogoutNotice `cbor:"1,keyasint,omitempty"`
	Later []iam.LogoutNotice `cbor:"2,keyasint,omitempty"` // with the next time and the number of tries
}

func (*SettleNotices) event() Event { return Event{} }

// Validate implements Command.
func (c *SettleNotices) Validate() error {
	if len(c.Done)+len(c.Later) > MaxNotices {
		return iam.Errorf(iam.InternalError, "Keystone can save the delivery results of at most %d logout tokens at a time.", MaxNotices)
	}
	return nil
}

// apply skips stored notices that are newer than those that were sent, because their login has ended again in the
// meantime.
func (c *SettleNotices) apply(tx *store.Tx, _ Meta) (any, error) {
	same := func(n iam.LogoutNotice) bool {
		is, ok := tx.LogoutNotice(n.Key())
		return ok && is.Since == n.Since
	}
	for _, n := range c.Done {
		if same(n) {
			tx.DeleteLogoutNotice(n.Key())
		}
	}

	for _, n := range c.Later {
		if same(n) {
			tx.PutLogoutNotice(n)
		}
	}
	return nil, nil
}

// retireBrowser is like endBrowser, for a browser session that the user has not signed out of. If it has expired, the
// sessions of clients with iam.Client.KeepSessions continue like those with offline access, and these clients are not
// notified.
func retireBrowser(tx *store.Tx, m Meta, b iam.Browser) {
	if b.ExpiresAt <= m.At {
		for _, s := range tx.SessionsOf(b.UserID, MaxSessions+1) {
			if s.Browser == b.ID && s.ExpiresAt > m.At && access.OutlivesBrowser(&tx.Reader, s) {
				client, _ := tx.ClientByClientID(s.ClientID)
				s.Kept, s.Offline = true, true
				tx.PutSession(s)
				b.Clients = allBut(b.Clients, client.ID)
			}
		}
	}

	endBrowser(tx, m, b)
}

// reviewKeptSessions begins a review wherever a command may have taken away the right to a kept session. It runs after markRules.
func reviewKeptSessions(tx *store.Tx, m Meta, before *store.Reader, changes []store.Change) {
	hasFactorMarks := tx.RuleMarks(iam.ID{}).LatestFactor == m.Index
	isMarked := func(id iam.ID) bool { return hasFactorMarks && tx.RuleMarks(id).Password == m.Index }
	affectsMany := false
	for _, c := range changes {
		switch row := c.Row.(type) {
		case iam.Settings:
			old, _ := before.Settings()
			affectsMany = affectsMany || old.SecondFactor != row.SecondFactor || old.DeviceDays != row.DeviceDays
		case iam.FeedTerm:
			old, _ := before.FeedTerm()
			affectsMany = affectsMany || old.SignedOutAtEnd != row.SignedOutAtEnd
		case iam.Role:
			affectsMany = affectsMany || isMarked(row.ID)
		case iam.Group:
			affectsMany = affectsMany || isMarked(row.ID)
		case iam.User:
			if isMarked(row.ID) {
				reviewKeptSessionsOf(tx, m, row.ID)
			}
		case iam.Client:
			if old, _ := before.Client(row.ID); old.KeepSessions && !row.KeepSessions {
				beginReview(tx, m, row)
			}
		}
	}

	if !affectsMany {
		return
	}

	for _, client := range tx.Clients(iam.ID{}, math.MaxInt32) {
		if client.KeepSessions {
			beginReview(tx, m, client)
		}
	}
}

func reviewKeptSessionsOf(tx *store.Tx, m Meta, user iam.ID) {
	for _, s := range tx.SessionsOf(user, MaxSessions+1) {
		if !s.Kept {
			continue
		}
		if client, exists := tx.ClientByClientID(s.ClientID); exists {
			beginReview(tx, m, client)
		}
	}
}

// notifyIfKept is called for every session that is removed. A kept session is the last record of its sign-in, so no later lock-down
// could reach the application.
func notifyIfKept(tx *store.Tx, m Meta, s iam.Session) {
	if s.Kept {
		notify(tx, m, s)
	}
}

// notifyOfRemovedSessions queues logout notices for the sessions that the store has swept, and for kept sessions that
// it has expired. since is an earlier result of Tx.Changed.
func notifyOfRemovedSessions(tx *store.Tx, m Meta, since int) {
	for _, c := range tx.ChangesSince(since) {
		switch s, isSession := c.Row.(iam.Session); {
		case !isSession || !c.Deleted:
		case s.ExpiresAt > m.At:
			notify(tx, m, s)
		default:
			notifyIfKept(tx, m, s)
		}
	}
}

// signOutLostSessions is called after a restore. Keystone knows nothing of the sessions that began after the backup, so
// it could never end them. Clients that keep sessions are therefore told to sign out everybody.
func signOutLostSessions(tx *store.Tx, m Meta) {
	for _, client := range tx.Clients(iam.ID{}, math.MaxInt32) {
		if !client.KeepSessions || client.BackchannelURI == "" || iam.IsSiteAddress(client.BackchannelURI) {
			continue
		}

		review, pending := tx.Review(client.ID)
		if !pending {
			review = iam.Review{Client: client.ID, From: m.Index}
		}

		review.SignsOutAll, review.AfterUser = true, iam.ID{}
		tx.PutReview(review)
	}
}

// signOutPause spreads the notices of signOutUsers over time, so that a lock-down's notice doesn't wait behind all of them.
const signOutPause = 20 * time.Millisecond

// signOutUsers writes the next notices of a review with SignsOutAll.
func (s *reviewStep) signOutUsers(review iam.Review) iam.Review {
	most := maxReviewWork - (s.tx.Changed() - s.begun)
	users := s.tx.Users(review.AfterUser, most)
	for _, u := range users {
		wait := min(time.Duration(s.tx.NoticeCount())*signOutPause, iam.LogoutNoticeLifetime/2)
		s.tx.PutLogoutNotice(iam.LogoutNotice{
			Client: review.Client,
			SID:    u.ID,
			User:   u.ID,
			Since:  s.m.At,
			Next:   s.m.At.Add(wait),
		})

		review.AfterUser = u.ID
	}

	review.SignsOutAll = len(users) == most
	s.tx.PutReview(review)
	return review
}
