package access

import (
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
// organization has none, because its members are the organization's accounts.
func LimitOfMemberships(r *store.Reader, group iam.ID) (limit MembershipLimit) {
	g, _ := r.Group(group)
	if len(g.Parents) == 0 || g.IsWholeOrganization() {
		return MembershipLimit{g.MaxMembership, g.Name}
	}

	for _, m := range Memberships(r, []iam.ID{group}) {
		if m.MaxMembership != 0 && (limit.Seconds == 0 || m.MaxMembership < limit.Seconds) {
			limit = MembershipLimit{m.MaxMembership, m.Name}
		}
	}
	return limit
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
