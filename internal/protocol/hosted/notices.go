package hosted

import (
	"context"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/internal/state/audit"
	"github.com/keystone-auth/keystone/store"
	"github.com/keystone-auth/keystone/web/pages"
)

// maxFailureEntries bounds the audit entries that are read to count somebody's failed sign-ins.
const maxFailureEntries = 200

// returningSeconds is how long a browser keeps cookieReturning.
const returningSeconds = int(90 * 24 * time.Hour / time.Second)

// peer describes the browser to the throttle.
func (s *Site) peer(q *Request) *login.Peer {
	p := q.Peer()
	p.Returning = s.cookie(q, cookieReturning)
	return p
}

// landing returns where a user goes after a sign-in without an application's request. Unless they asked for a
// particular page, users who have applications or Wi-Fi see those. Administrators, and users who have just confirmed
// their identity for a change, go to their account.
func (s *Site) landing(ctx context.Context, q *Request, b *iam.Browser) string {
	if q.value(fieldNext) != "" || q.value(fieldFound) != "" || b.AuthTime != b.CreatedAt || s.SignIn.OAuth.Administers(b.UserID) {
		return s.next(q)
	}
	if _, wifi, err := s.devicePages(b.UserID); err == nil && wifi != "" {
		return PathApplications
	}
	if all, err := s.SignIn.Applications(ctx, *b); err != nil || len(all) == 0 {
		return s.next(q)
	}
	return PathApplications
}

// gracePeriodEnd is when everybody will need a second factor, or the zero time.
func (s *Site) gracePeriodEnd() time.Time {
	if end := s.Settings().GracePeriodEnd(s.Now()); end != 0 {
		return end.Std()
	}
	return time.Time{}
}

func (s *Site) hasSecondFactor(b *iam.Browser) (has bool, err error) {
	err = s.State.Read(func(r *store.Reader) error {
		has = access.HasSecondFactor(r, b.UserID)
		return nil
	})
	return has, err
}

// notices tells people of a second factor that they will need, and of their previous sign-in.
func (s *Site) notices(b *iam.Browser) (n pages.AccountNotices, err error) {
	has, err := s.hasSecondFactor(b)
	if err != nil {
		return n, err
	}
	if confirmedByProvider := b.ACR == iam.ACRSecondFactor; !has && !confirmedByProvider {
		n.FactorFrom, n.SetUp = s.gracePeriodEnd(), PathAccount+"#factors"
	}
	if n.Approved, err = s.approvedLately(b); err != nil {
		return n, err
	}
	if b.PreviousSignIn == 0 {
		return n, nil
	}

	n.LastSignIn = b.PreviousSignIn.Std()
	return n, s.readLastSignIn(b, &n)
}

// readLastSignIn finds the address of the previous sign-in in the audit log, and counts the failures since.
func (s *Site) readLastSignIn(b *iam.Browser, n *pages.AccountNotices) error {
	user := b.UserID.String()
	last, err := audit.Find(s.State.Store, audit.Query{
		Target:    user,
		Result:    iam.AuditSuccess,
		From:      b.PreviousSignIn,
		To:        b.PreviousSignIn + 1,
		Most:      1,
		Uncounted: true,
	})
	if err != nil {
		return err
	}
	if len(last.Entries) > 0 && !last.Entries[0].ByOther(user) {
		n.LastAddress = last.Entries[0].IP
	}

	failed, err := audit.Find(s.State.Store, audit.Query{
		Target:    user,
		Types:     []string{fsm.LoginFailed},
		From:      b.PreviousSignIn,
		View:      audit.Brief,
		Most:      maxFailureEntries,
		Uncounted: true,
	})
	for _, e := range failed.Entries {
		// Somebody who is signed in and whom an application does not admit has not failed to sign in.
		if e.Notes.Cause != iam.CauseNotAssigned {
			n.Failures += int(max(1, e.Count))
		}
	}

	n.AtLeast = failed.Next != 0 || len(last.Entries) == 0 // the log may no longer reach back that far
	return err
}
