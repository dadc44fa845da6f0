package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A center records who has lost which application, because the access may be back before a site gets its next feed.

func recordsLostApplications(tx *store.Tx, m Meta) bool {
	return m.Has(ruleLapsesReachSites) && tx.SiteCount() > 0
}

// noteClosedApplications follows a change of one user.
func noteClosedApplications(tx *store.Tx, m Meta, user iam.ID, closed []iam.Client) {
	if len(closed) == 0 || m.inferred || !recordsLostApplications(tx, m) {
		return
	}
	var lost []iam.LostApplication
	for _, c := range closed {
		lost = append(lost, iam.LostApplication{Client: c.ID, Index: m.Index})
	}
	noteLostApplications(tx, user, lost...)
}

// noteLostApplications adds to a user's iam.RuleMarks.LostApplications, and drops those of deleted clients.
func noteLostApplications(tx *store.Tx, user iam.ID, lost ...iam.LostApplication) {
	marks := tx.RuleMarks(user)
	all := marks.LostApplications
	for _, one := range lost {
		all = iam.WithLostApplication(all, one)
	}
	if slices.Equal(all, marks.LostApplications) {
		return
	}
	marks.LostApplications = slices.DeleteFunc(all, func(l iam.LostApplication) bool {
		_, exists := tx.Client(l.Client)
		return !exists
	})
	tx.PutRuleMarks(marks)
}

// beginPeopleReview follows a change of a group or of access rules, which can affect too many people for one command.
func beginPeopleReview(tx *store.Tx, m Meta, c iam.Client) {
	if !recordsLostApplications(tx, m) {
		return
	}
	review, pending := tx.Review(c.ID)
	if !pending {
		review = iam.Review{Client: c.ID, From: m.Index}
	}
	review.ForSites = iam.PeopleReview{From: cmp.Or(review.ForSites.From, m.Index)}
	tx.PutReview(review)
}

// someSiteMayHave tells whether a site gets a client, or was ever sent it and may keep dormant keys.
func someSiteMayHave(tx *store.Tx, client iam.ID) bool {
	return slices.ContainsFunc(tx.Sites(iam.ID{}, math.MaxInt32), func(s iam.Site) bool {
		return !s.Retired() && (slices.Contains(s.Clients, client) || tx.SentRows(s.ID, client.Ending()).Rows.Has(client))
	})
}

// reviewPeople looks at the next users, and returns what is left to do.
func (s *reviewStep) reviewPeople(people iam.PeopleReview, client iam.Client) iam.PeopleReview {
	if people.From == 0 {
		return people
	}
	if client.ID.IsZero() || (people.After.IsZero() && !someSiteMayHave(s.tx, client.ID)) {
		s.looked += s.tx.SiteCount()
		return iam.PeopleReview{}
	}
	for _, u := range s.tx.Users(people.After, maxReviewed-s.looked+1) {
		if s.spent() {
			return people
		}
		noteLostApplications(s.tx, u.ID, access.LostByRules(&s.tx.Reader, u, &client, people.From))
		people.After = u.ID
		s.looked++
	}
	return iam.PeopleReview{}
}
