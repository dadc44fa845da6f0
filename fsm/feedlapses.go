package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A site ends the sessions and keys that its center's rules have refused at any time since the previous feed, even if
// the rules allow them again.

// followPersonLapses applies the losses of access that the center reports for a user. It is called after the user is
// written. For a user who returns to the site, old is the zero value.
func (f feeding) followPersonLapses(old, u iam.User, lapses iam.PersonLapses) {
	tx := f.tx
	var closed []iam.Client
	for _, lost := range lapses.Applications {
		if lost.Index <= f.knownUntil {
			continue
		}

		f.endKeysForDormantClient(u.ID, lost.Client)
		if c, _ := tx.Client(lost.Client); c.Fed && !hasApplicationFromSite(&tx.Reader, old, c) {
			closed = append(closed, c)
		}
	}

	closeApplications(tx, f.m, u.ID, closed)
	if lapses.Password > f.knownUntil && !u.FedFactor { // a requirement that still holds is marked when it changes
		marks := tx.RuleMarks(u.ID)
		marks.Password = f.m.Index
		tx.PutRuleMarks(marks)
		cluster := tx.RuleMarks(iam.ID{})
		cluster.LatestFactor = f.m.Index
		tx.PutRuleMarks(cluster)
	}
}

// hasApplicationFromSite tells whether a client allows one of the roles and groups that the site itself has given to a fed person.
func hasApplicationFromSite(r *store.Reader, u iam.User, c iam.Client) bool {
	added := u.WithoutMemberships(u.WithoutLocalAdditions().IsMember)
	return slices.ContainsFunc(access.CurrentHeldIDs(r, added), c.Names)
}

// followClientLapses marks the rules of a client as if they had changed now.
func (f feeding) followClientLapses(c iam.Client, lapses iam.ClientLapses) {
	marks := f.tx.RuleMarks(c.ID)
	was := marks.ClientLapses()
	follow := func(mark *uint64, lapse uint64) {
		if lapse > f.knownUntil {
			*mark = f.m.Index
		}
	}

	follow(&marks.APIKeys, lapses.APIKeys)
	follow(&marks.KeyBound, lapses.KeyBound)
	follow(&marks.CertBound, lapses.CertBound)
	follow(&marks.FactorRequired, lapses.FactorRequired)

	if marks.ClientLapses() != was {
		f.tx.PutRuleMarks(marks)
		beginReview(f.tx, f.m, c)
	}
}

// followPersonalKeysLapse ends all personal API keys if the center has had them turned off.
func followPersonalKeysLapse(tx *store.Tx, m Meta, earlier, head iam.FeedHead) {
	if head.PersonalKeysLapsed > head.KnownUntil(earlier) {
		marks := tx.RuleMarks(iam.ID{})
		marks.APIKeys = m.Index
		tx.PutRuleMarks(marks)
	}
}

// A center records who has lost which application, because the access may be back before a site gets its next feed.

func recordsLostApplications(tx *store.Tx) bool {
	return tx.SiteCount() > 0
}

// noteClosedApplications records the applications that one user has lost by a change of that user.
func noteClosedApplications(tx *store.Tx, m Meta, user iam.ID, closed []iam.Client) {
	if len(closed) == 0 || m.inferred || !recordsLostApplications(tx) {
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

// beginPeopleReview schedules a review that finds the users who have lost a client. It is called when a group or an
// access rule changes, which can affect too many users for one command.
func beginPeopleReview(tx *store.Tx, m Meta, c iam.Client) {
	if !recordsLostApplications(tx) {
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

// reviewPeople checks the next users, and returns the remaining work.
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

// A restored center signs everybody out at its sites, because it may have lost revocations that never reached them.
// That is only a suspicion, so a site suspends its API keys and device passwords instead of deleting them, as the
// center does with its own. ResumeAPIKeys resumes or revokes them.

// suspendKeysAfterRestore is part of each step of a feed; see access.APIKeySuspended.
func suspendKeysAfterRestore(tx *store.Tx, m Meta, in iam.FeedIntake) {
	if in.SharedHistory == 0 {
		return
	}
	marks := tx.RuleMarks(iam.ID{})
	marks.CenterRestored = m.Index
	tx.PutRuleMarks(marks)
}

// sinceLastFeedOf returns a feeding that compares this feed with the last one that had a dormant row, instead of the previous one.
func (f feeding) sinceLastFeedOf(id iam.ID) feeding {
	d, _ := f.tx.DormantAccount(id)
	if d.LastFeed == nil {
		return f
	}

	center, _ := f.tx.Center()
	f.knownUntil = center.Begun.KnownUntil(d.LastFeed.AsHead())
	if suspended := f.tx.RuleMarks(iam.ID{}).CenterRestored >= d.Index; suspended {
		f.sharedHistory = center.Begun.SharedHistory(d.LastFeed.AsHead())
	}
	return f
}

// noActSince compares the old and new log index of the center's last action of one kind, such as a sign-out. It reports
// whether a restore has kept or rewound the index, which means that there was no new action.
func (f feeding) noActSince(was, is uint64) bool { return is <= was && is < f.sharedHistory }

// withoutUndoneActs returns a person's previous row without the acts that a restore has undone, so that the change isn't taken for a new act.
func (f feeding) withoutUndoneActs(was, is iam.FedRow) iam.FedRow {
	if f.noActSince(was.Factors, is.Factors) {
		was.Factors = is.Factors
	}
	if f.noActSince(was.Losses.Decided, is.Losses.Decided) {
		was.Losses.Decided = is.Losses.Decided
	}
	return was
}

// signingOut returns the Meta for signing out a user or client. It spares their keys if nothing but a restore explains the sign-out.
func (f feeding) signingOut(was, is iam.FedRow) Meta {
	m := f.signOutMeta()
	hasNewPassword := is.PasswordChangedAt > was.PasswordChangedAt
	m.suspendsKeys = f.noActSince(was.Sessions.Index, is.Sessions.Index) && !hasNewPassword
	return m
}

// revokeFedClient ends a client's tokens and sessions, as the center has done since the last feed.
func (f feeding) revokeFedClient(c iam.Client, was, is iam.FedRow) {
	m := f.signingOut(was, is)
	if m.suspendsKeys {
		sparePeoplesKeys(f.tx, m, c)
	}
	_, _ = (&RevokeIssued{Client: c.ClientID}).apply(f.tx, m) // which refuses nothing
	f.audit("client.revoked", c.ClientID)
}

// signOutFedClient is revokeFedClient for a change at the center that has ended no keys.
func (f feeding) signOutFedClient(c iam.Client) {
	m := f.signOutMeta()
	sparePeoplesKeys(f.tx, m, c)
	c.Generation, c.SessionsFrom = m.Index, m.Index
	touchClient(f.tx, c)
	revokeIssued(f.tx, m, iam.RevokedClient, c.ClientID)
	endSessionsOfClient(f.tx, m, c.ClientID)
	f.audit("client.revoked", c.ClientID)
}

// endSparedKeys ends the keys that the change from old to c has just spared, because the center has ended them too.
func (f feeding) endSparedKeys(old, c iam.Client) {
	if c.SessionsFrom == f.m.Index && keepsKeysInEntry(f.m, old, c) {
		marks := f.tx.RuleMarks(c.ID)
		marks.APIKeys = f.m.Index
		f.tx.PutRuleMarks(marks)
	}
}
