package doctor

import (
	"math"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const membershipsOutlastLimit code = "memberships_outlast_limit"

var membershipsOutlastLimitText = text{
	membershipsOutlastLimit, advice,
	"%d {membership has|memberships have} no end, or a later one than the group allows.",
	"These people were members before their group was limited. Give them an end, or remove them.",
	"keystone group limit-members GROUP", "people/groups-and-roles.html#require-a-second-person",
}

func (e *examination) checkMembershipLimits(r *store.Reader) {
	var limited []iam.ID
	for _, g := range r.Groups(iam.ID{}, math.MaxInt32) {
		if g.MaxMembership != 0 {
			limited = append(limited, g.ID)
		}
	}

	var memberships []string
	now := access.Moment{State: r, Now: iam.TimeOf(e.now)}
	for _, id := range access.GroupsWithin(r, limited) {
		g, _ := r.Group(id)
		for u := range access.LimitOfMemberships(r, id).MembersBeyond(now, id) {
			if access.TermsOf(r, u, id).Source != iam.SourceCenter { // only the center can give those an end
				memberships = append(memberships, u.Username+" in "+g.Name)
			}
		}
	}

	e.reportEach(membershipsOutlastLimit, iam.ScopeReadUsers, memberships)
}
