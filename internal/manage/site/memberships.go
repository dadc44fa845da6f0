package site

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// selectedUntil tells whether any of a user's memberships selects them for the site, and when the last of these ends; 0 = never.
func (s *selection) selectedUntil(u iam.User) (until iam.Time, selected bool) {
	if u.Robot {
		return 0, false
	}

	for _, id := range slices.Concat(u.Roles, u.Groups) {
		if !s.selecting[id] {
			continue
		}

		t, _ := u.RecordedTerms(id)
		if t.Until == 0 {
			return 0, true
		}

		until, selected = max(until, t.Until), true
	}
	return until, selected
}

// describeEnds lets a site end memberships on time without hearing from the center. The account ends with the last membership that
// selects it. Memberships that end sooner move to FedUser.Timed, which a site that cannot end them ignores.
func (s *selection) describeEnds(u iam.User, row *iam.FedUser) {
	if u.NextMembershipEnd(0) == 0 {
		return
	}
	if until, _ := s.selectedUntil(u); until != 0 && (row.ExpiresAt == 0 || until < row.ExpiresAt) {
		row.ExpiresAt = until
	}

	for _, t := range u.Memberships {
		id := s.portableID(t.ID)
		if t.Until == 0 || (row.ExpiresAt != 0 && t.Until >= row.ExpiresAt) {
			continue
		}
		if isGroup := slices.Contains(row.Groups, id); isGroup || slices.Contains(row.Roles, id) {
			row.Roles, row.Groups = iam.Without(row.Roles, []iam.ID{id}), iam.Without(row.Groups, []iam.ID{id})
			row.Timed = append(row.Timed, iam.FedMembership{ID: id, IsGroup: isGroup, Until: t.Until})
		}
	}
}
