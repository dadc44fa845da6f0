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

// noteLostApplications writes a user's iam.RuleMarks.LostApplications, and drops those of deleted clients.
func noteLostApplications(tx *store.Tx, m Meta, user iam.ID, lost ...iam.Client) {
	if len(lost) == 0 || m.inferred || !recordsLostApplications(tx, m) {
		return
	}
	marks := tx.RuleMarks(user)
	marks.LostApplications = slices.DeleteFunc(slices.Clone(marks.LostApplications), func(l iam.LostApplication) bool {
		_, exists := tx.Client(l.Client)
		return !exists
	})
	for _, c := range lost {
		others := slices.DeleteFunc(marks.LostApplications, func(l iam.LostApplication) bool { return l.Client == c.ID })
		marks.LostApplications = append(others, iam.LostApplication{Client: c.ID, Index: m.Index})
	}
	tx.PutRuleMarks(marks)
}

// beginPeopleReview follows a change of a group or of access rules, which can affect too many people for one command. It leaves out
// the clients that no site has.
func beginPeopleReview(tx *store.Tx, m Meta, clients ...iam.Client) {
	if len(clients) == 0 || !recordsLostApplications(tx, m) {
		return
	}
	sites := tx.Sites(iam.ID{}, math.MaxInt32)
	for _, c := range clients {
		if !slices.ContainsFunc(sites, func(s iam.Site) bool { return !s.Retired() && slices.Contains(s.Clients, c.ID) }) {
			continue
		}
		review, pending := tx.Review(c.ID)
		if !pending {
			review = iam.Review{Client: c.ID, From: m.Index}
		}
		review.ForSites = iam.PeopleReview{From: cmp.Or(review.ForSites.From, m.Index)}
		tx.PutReview(review)
	}
}

// reviewPeople looks at the next users, and returns what is left to do.
func (s *reviewStep) reviewPeople(people iam.PeopleReview, client iam.Client) iam.PeopleReview {
	if people.From == 0 || client.ID.IsZero() {
		return iam.PeopleReview{}
	}
	for _, u := range s.tx.Users(people.After, maxReviewed-s.looked+1) {
		if s.spent() {
			return people
		}
		lost := access.LostByRules(&s.tx.Reader, u, &client, people.From)
		isNoted := func(l iam.LostApplication) bool { return l.Client == client.ID && l.Index >= lost }
		if lost != 0 && !slices.ContainsFunc(s.tx.RuleMarks(u.ID).LostApplications, isNoted) {
			noteLostApplications(s.tx, s.m, u.ID, client)
		}
		people.After = u.ID
		s.looked++
	}
	return iam.PeopleReview{}
}
