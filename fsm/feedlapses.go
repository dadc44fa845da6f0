package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A site ends the sessions and keys that its center's rules have refused for a while since the previous feed.

// followPersonLapses is called once the user is written. old is the zero user for somebody who returns.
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
	return slices.ContainsFunc(access.CurrentHeldIDs(r, added), func(id iam.ID) bool {
		return slices.Contains(c.AllowedRoles, id) || slices.Contains(c.AllowedGroups, id)
	})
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
