package breaks

import (
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// importedGroupsAreTheOrganizations names the imports that have put an organization's people into the operator's groups.
func importedGroupsAreTheOrganizations(c Cluster) *Break {
	const page = 1000

	sources := map[string]bool{}
	records := c.State.ImportedRows(iam.ImportUser, iam.ID{}, page)
	for ; len(records) > 0; records = c.State.ImportedRows(iam.ImportUser, records[len(records)-1].ID, page) {
		for _, record := range records {
			u, _ := c.State.User(record.ID)
			isOperators := func(t iam.MembershipTerms) bool {
				g, isGroup := c.State.Group(t.ID)
				return isGroup && g.Organization.IsZero() && t.Source == iam.SourceImport
			}

			if !u.Organization.IsZero() && slices.ContainsFunc(u.Memberships, isOperators) {
				sources[record.Source] = true
			}
		}
	}

	if len(sources) == 0 {
		return nil
	}
	return &Break{
		Code: "imported_groups_of_organizations",
		Change: "In the row of an organization's person, a group's name now means that organization's group. " +
			"These imports have put such people into your own groups. They stay while their rows name the group.",
		Step:     "If the source means your own group, write group/NAME there. Otherwise remove these members from the group",
		Concerns: slices.Sorted(maps.Keys(sources)),
	}
}
