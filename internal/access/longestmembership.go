package access

import (
	"iter"
	"math"
	"regexp"
	"slices"
	"strings"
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
		limit = limit.orThatOf(m.Group)
	}
	return limit
}

// orThatOf returns the group's own limit if that is the shorter one.
func (l MembershipLimit) orThatOf(g iam.Group) MembershipLimit {
	if iam.EndsLater(iam.Time(l.Seconds), iam.Time(g.MaxMembership)) {
		return MembershipLimit{g.MaxMembership, g.Name}
	}
	return l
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

// CheckMembersEndInTime refuses a change that brings a group under a new limit, while a member of it or of a group
// inside it would outlast that limit. Other changes pass, so that no such member holds back a revocation.
func CheckMembersEndInTime(m Moment, old, next iam.Group) error {
	limit, field := newLimit(m.State, old, next)
	if limit.Seconds == 0 {
		return nil
	}

	for _, id := range GroupsWithin(m.State, []iam.ID{next.ID}) {
		for range limit.MembersBeyond(m, id) {
			return iam.Invalid(field, "can't have this value yet, because the group %q would limit memberships to %s, "+
				"and people in %q have no end or a later one. "+
				`To give them an end, run "keystone group limit-members %s --for %s" first`,
				limit.setBy, iam.SecondsText(limit.Seconds), next.Name, commandArgument(old), limit.flagValue(),
			).Breaks(iam.RuleMaxMembership)
		}
	}
	return nil
}

// newLimit returns the shortest limit that a change brings to a group, and the field that brings it.
func newLimit(r *store.Reader, old, next iam.Group) (limit MembershipLimit, field string) {
	if !slices.Equal(old.Parents, next.Parents) {
		wasInside := HoldingsOf(r, nil, old.Parents)
		for _, outer := range Memberships(r, next.Parents) {
			if !wasInside[outer.ID] {
				limit = limit.orThatOf(outer.Group)
			}
		}
	}

	isShortened := iam.EndsLater(iam.Time(old.MaxMembership), iam.Time(next.MaxMembership))
	if own := limit.orThatOf(next); isShortened && own != limit {
		return own, "max_membership"
	}
	return limit, "parents"
}

// plainName matches the names that need no quotes in a shell, or only ordinary ones, and that are no flags.
var plainName = regexp.MustCompile(`^[\pL\pN][\pL\pN ./_-]*$`)

// commandArgument names a group in a command that people paste into a shell.
func commandArgument(g iam.Group) string {
	switch {
	case !plainName.MatchString(g.Name):
		return g.ID.String()
	case strings.Contains(g.Name, " "):
		return "'" + g.Name + "'"
	}
	return g.Name
}

// flagValue is the limit as the command line reads it, such as 90d.
func (l MembershipLimit) flagValue() string {
	count, unit, _ := strings.Cut(iam.SecondsText(l.Seconds), " ")
	return count + unit[:1]
}

// MembersBeyond yields the direct members of a group whose membership has no end, or a later one than the limit allows.
func (l MembershipLimit) MembersBeyond(m Moment, group iam.ID) iter.Seq[iam.User] {
	return func(yield func(iam.User) bool) {
		for _, id := range m.State.MembersOf(group, iam.ID{}, math.MaxInt) {
			u, _ := m.State.User(id)
			if terms, _ := u.RecordedTerms(group); !l.allows(terms.Until, m.Now) && !yield(u) {
				return
			}
		}
	}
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

func (l MembershipLimit) allows(until, now iam.Time) bool {
	return l.Shorten(until, now.Add(callersClockLead)) == until
}

// Check refuses an end that somebody has chosen, if it is beyond the limit.
func (l MembershipLimit) Check(until, now iam.Time) error {
	if l.allows(until, now) {
		return nil
	}
	return iam.Invalid("until", "must be %s or earlier, because the group %q limits memberships to %s",
		l.Shorten(0, now).Std().Format(time.RFC3339), l.setBy, iam.SecondsText(l.Seconds)).Breaks(iam.RuleMaxMembership)
}
