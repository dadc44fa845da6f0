package breaks

import (
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

func groupsWithRequestsAreListed(c Cluster) *Break {
	b := Break{
		Code:   "groups_with_requests_are_listed",
		Change: "People find the groups that allow requests on their account page, without being refused by an application first.",
		Step:   "To hide a group, run: keystone group update GROUP --allow-requests=false",
	}

	for _, group := range c.State.Groups(iam.ID{}, math.MaxInt32) {
		if group.AllowRequests {
			b.Concerns = append(b.Concerns, group.Name)
		}
	}
	if len(b.Concerns) == 0 {
		return nil
	}

	slices.Sort(b.Concerns)
	return &b
}
