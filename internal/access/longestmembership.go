package access

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// MembershipLimit is the longest time for which a membership of one group can be given. The zero value is no limit.
type MembershipLimit struct {
	Seconds int64
	setBy   string // the name of the group whose option it is
}

// LimitOfMemberships returns the shortest limit of a group and of the groups around it. The group of a whole
// organization has none, even at a site whose center has limited a group around it.
func LimitOfMemberships(r *store.Reader, group iam.ID) MembershipLimit {
	if g, _ := r.Group(group); !g.IsWholeOrganization() {
		return shortestLimit(r, g)
	}
	return MembershipLimit{}
}

func shortestLimit(r *store.Reader, g iam.Group) MembershipLimit {
	limit := MembershipLimit{g.MaxMembership, g.Name}
	for _, m := range Memberships(r, g.Parents) {
		if m.MaxMembership != 0 && (limit.Seconds == 0 || m.MaxMembership < limit.Seconds) {
			limit = MembershipLimit{m.MaxMembership, m.Name}
		}
	}
	return limit
}

// CheckLimitHolds refuses a change after which a group whose members come from elsewhere would be limited, or inside a
// limited group. Its source would give each membership again, or never end it.
func CheckLimitHolds(r *store.Reader, old, next iam.Group) error {
	limit := shortestLimit(r, next)
	if limit.Seconds == 0 {
		return nil
	}

	field := "parents"
	switch {
	case next.MaxMembership != 0 && old.MaxMembership == 0:
		field = "max_membership"
	case next.Provider != old.Provider && slices.Equal(next.Parents, old.Parents):
		field = "provider"
	}

	for _, id := range GroupsWithin(r, []iam.ID{next.ID}) {
		g := next
		if id != next.ID {
			g, _ = r.Group(id)
		}

		if !g.Provider.IsZero() || g.Provisioned || g.IsWholeOrganization() {
			return iam.Invalid(field, "can't have this value, because the group %q would limit the memberships of the group %q, "+
				"whose members an identity provider, a SCIM directory or an organization decides", limit.setBy, g.Name)
		}
	}
	return nil
}

// Shorten returns the end of a membership that is given now, and that is wanted until that time. 0 means never.
func (l MembershipLimit) Shorten(until, now iam.Time) iam.Time {
	if l.Seconds == 0 {
		return until
	}

	latest := iam.TimeOf(time.Unix(now.Unix()+l.Seconds, 0))
	if iam.EndsLater(until, latest) {
		return latest
	}
	return until
}

// callersClockLead lets a caller whose clock is a little ahead ask for exactly the longest time.
const callersClockLead = time.Minute

// Check refuses an end that somebody has chosen, if it is beyond the limit.
func (l MembershipLimit) Check(until, now iam.Time) error {
	if l.Shorten(until, now.Add(callersClockLead)) == until {
		return nil
	}
	return iam.Invalid("until", "must be %s or earlier, because the group %q limits memberships to %s",
		l.Shorten(0, now).Std().Format(time.RFC3339), l.setBy, iam.SecondsText(l.Seconds)).Breaks(iam.RuleMaxMembership)
}
