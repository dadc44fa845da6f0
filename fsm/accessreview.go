package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// ReviewSessions ends the next batch of sessions and API keys of users who lost an application when a group or access rule changed. The
// leader repeats it while CanAdvanceReviews. Invariant: a session ends if and only if its application would have refused it at
// some point, even if access was restored since. No such session can be continued meanwhile.
type ReviewSessions struct{}

func (*ReviewSessions) event() Event { return Event{} }

// Validate implements Command.
func (*ReviewSessions) Validate() error { return nil }

func (*ReviewSessions) apply(tx *store.Tx, m Meta) (any, error) {
	advanceReviews(tx, m)
	return nil, nil
}

// One step stops after checking maxReviewed sessions or changing maxReviewWork rows.
const (
	maxReviewed   = 1000
	maxReviewWork = 500
)

// indexForReviews returns the log index at which reviews consider a change to have happened. All steps of a feed share
// one index. Otherwise, a user who moves to another group would seem to have lost access between the change of the
// client's row and the change of the user's row.
func (m Meta) indexForReviews() uint64 { return cmp.Or(m.feedBegan, m.Index) }

// CanAdvanceReviews tells whether ReviewSessions has work that it can do now.
func CanAdvanceReviews(r *store.Reader) bool { return r.HasReviewWork() && !isFeedHalfApplied(r) }

func isFeedHalfApplied(r *store.Reader) bool {
	center, _ := r.Center()
	return center.Intake.Applying
}

// beginReview schedules a review of a client's sessions, because some users may have lost access to it.
func beginReview(tx *store.Tx, m Meta, c iam.Client) {
	review, pending := tx.Review(c.ID)
	switch {
	case !pending && len(tx.IssuedThrough(c.ClientID, iam.ID{}, 1)) > 0:
		tx.PutReview(iam.Review{Client: c.ID, From: m.indexForReviews()})
	case pending && !review.After.IsZero() && review.Again == 0:
		review.Again = m.indexForReviews()
		tx.PutReview(review)
	}
}

// keepChangedAccess calls keepPastAccess if was and is differ.
func keepChangedAccess(tx *store.Tx, m Meta, was, is iam.PastAccess) {
	sameNames := slices.Equal(was.Roles, is.Roles) && slices.Equal(was.Groups, is.Groups) &&
		slices.Equal(was.Admitted, is.Admitted)
	if !sameNames || was.SecondFactor != is.SecondFactor || was.Outsider != is.Outsider {
		keepPastAccess(tx, m, was)
	}
}

// keepPastAccess saves a row's access data from before this log entry, if a running review may need it.
func keepPastAccess(tx *store.Tx, m Meta, was iam.PastAccess) {
	if !tx.Reviewing() {
		return
	}
	if _, kept := tx.AccessAt(was.Kind, was.ID, m.indexForReviews()-1); !kept { // an import may change a row twice
		was.Until = m.indexForReviews()
		tx.PutPastAccess(was)
	}
}

func accessOfUser(u iam.User) iam.PastAccess {
	return iam.PastAccess{Kind: iam.PastUser, ID: u.ID, Roles: u.Roles, Groups: u.Groups, Outsider: u.Outsider}
}

func accessOfGroup(g iam.Group) iam.PastAccess {
	return iam.PastAccess{Kind: iam.PastGroup, ID: g.ID, Roles: g.Roles, Groups: g.Parents}
}

func accessOfClient(c iam.Client) iam.PastAccess {
	return iam.PastAccess{
		Kind:         iam.PastClient,
		ID:           c.ID,
		Roles:        c.AllowedRoles,
		Groups:       c.AllowedGroups,
		Admitted:     c.Admitted(),
		SecondFactor: c.SecondFactor,
	}
}

// advanceReviews runs one review step, which is enough for a small installation. A command must call it last, because the command's
// intermediate states are never in effect. An organization's agent leaves the step to the leader, because it ends
// anybody's sessions.
func advanceReviews(tx *store.Tx, m Meta) {
	if isFeedHalfApplied(&tx.Reader) || !m.Agent.IsZero() {
		return
	}

	step := reviewStep{tx: tx, m: m, begun: tx.Changed()}
	for _, review := range tx.Reviews(maxReviewWork) {
		for more := true; more; {
			if step.spent() {
				return
			}
			review, more = step.advance(review)
		}
	}

	if !tx.Reviewing() {
		tx.ForgetPastAccess(maxReviewWork - (tx.Changed() - step.begun))
	}
}

// reviewStep is the part of the reviews that one command does.
type reviewStep struct {
	tx     *store.Tx
	m      Meta
	begun  int // the number of rows that the transaction had changed before this step
	looked int
}

func (s *reviewStep) spent() bool {
	return s.looked >= maxReviewed || s.tx.Changed()-s.begun >= maxReviewWork
}

// advance checks the next sessions of one review, saves its progress, and reports whether work remains.
func (s *reviewStep) advance(review iam.Review) (_ iam.Review, more bool) {
	if review.SignsOutAll {
		return s.signOutUsers(review), true
	}

	client, _ := s.tx.Client(review.Client) // a deleted client has no sessions
	for _, id := range s.tx.IssuedThrough(client.ClientID, review.After, maxReviewed-s.looked+1) {
		if s.spent() {
			s.tx.PutReview(review)
			return review, true
		}
		if session, open := s.tx.Session(id); open {
			s.endIfLapsed(session, &client)
		}
		if key, exists := s.tx.APIKey(id); exists && access.APIKeyEnded(trustedMoment(s.tx, s.m), key) {
			s.tx.DeleteAPIKey(id)
		}

		review.After = id
		s.looked++
	}

	if review.Again != 0 {
		review = iam.Review{Client: review.Client, From: review.Again, ForSites: review.ForSites}
	} else {
		review.ForSites = s.reviewPeople(review.ForSites, client)
		if review.ForSites.From == 0 {
			s.tx.DeleteReview(review.Client)
			return review, false
		}
	}

	s.tx.PutReview(review)
	return review, true
}

func (s *reviewStep) endIfLapsed(session iam.Session, client *iam.Client) {
	r, strength := &s.tx.Reader, access.LoginOfSession(session).Strength
	u, _ := r.User(session.UserID)
	noLongerKept := session.Kept && !access.MayKeepSession(r, session, client)
	if !noLongerKept && !access.Lapsed(r, u, client, strength, session.Index) {
		return
	}

	var cause iam.Cause
	if decision := access.AdmitToClient(r, u, client, strength); decision != access.Admitted {
		cause = iam.Cause(decision)
	}

	endSession(s.tx, s.m.because(cmp.Or(cause, iam.Cause(access.AccessLapsed))), session)
}
