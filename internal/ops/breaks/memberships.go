package breaks

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// rolesWithoutRule names the people who lose a role at the switch, each with those roles.
func rolesWithoutRule(c Cluster) *Break {
	var names []string
	for _, p := range c.State.ProvidersThat(store.IsDirectory) {
		access.PeopleOf(c.State, p.ID, func(u iam.User, _ iam.Link) {
			if roles, _ := access.MembershipsWithoutRule(c.State, p, u); len(roles) > 0 {
				names = append(names, fmt.Sprintf("%s (%s)", u.Username, strings.Join(access.RoleNames(c.State, roles), ", ")))
			}
		})
	}

	if len(names) == 0 {
		return nil
	}
	return &Break{
		Code: "roles_without_rule",
		Change: "At the switch, people lose the roles that a directory gave them by a rule that has been removed. " +
			"Only the last administrator keeps the role admin.",
		Step: "If they need the role, run this before the upgrade: " +
			"keystone provider update NAME --add-group-role ROLE=GROUP_DN. " +
			"Or give it back after the switch: keystone user roles USER --add ROLE",
		Concerns: slices.Sorted(slices.Values(names)),
	}
}

// groupsWithoutRule names the groups with members whom no provider would ever remove.
func groupsWithoutRule(c Cluster) *Break {
	found := map[iam.ID]bool{}
	for _, p := range c.State.Providers() {
		access.PeopleOf(c.State, p.ID, func(u iam.User, _ iam.Link) {
			_, groups := access.MembershipsWithoutRule(c.State, p, u)
			for _, group := range groups {
				found[group] = true
			}
		})
	}

	if len(found) == 0 {
		return nil
	}
	return &Break{
		Code: "groups_without_rule",
		Change: "Turning off --sync-groups now removes the members that the provider gave. " +
			"These groups have members from a provider that stopped filling them earlier. " +
			"They stay, even after they leave the group there.",
		Step: "To follow the provider again, run: keystone provider update NAME --sync-groups. " +
			"To manage a group yourself, check its members, and run: keystone group update GROUP --clear provider",
		Concerns: access.GroupNames(c.State, slices.Collect(maps.Keys(found))),
	}
}
