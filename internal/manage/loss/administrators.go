package loss

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// DescribeKeptAdministrators warns of the people whom a provider has made administrators by a rule that is gone.
// Until the upgrade is finished, it warns of everybody whose membership has no rule, because nobody has lost one yet.
func DescribeKeptAdministrators(r *store.Reader, provider iam.ID, by iam.Permissions) []string {
	p, exists := r.Provider(provider)
	if !exists || p.Disabled || p.RemovedRules != nil {
		return nil
	}
	if !r.CommandVersion().Has(iam.MembershipsNeedRules) {
		return describeMembershipsBeforeSwitch(r, p, by)
	}

	admin, _ := r.RoleByName(iam.RoleAdmin)
	members := access.PeopleIn(r, access.GroupsGiving(r, admin.ID), math.MaxInt)
	givesAdministration := func(id iam.ID) bool { return access.MakesAdministrator(r, id) }

	var kept someAccounts
	for _, id := range iam.SortedIDs(slices.AppendSeq(r.HoldersOf(admin.ID, math.MaxInt), maps.Keys(members))) {
		u, _ := r.User(id)
		roles, groups := access.MembershipsWithoutRule(r, p, u)
		if r.IsLinked(id, p.ID) && slices.ContainsFunc(slices.Concat(roles, groups), givesAdministration) {
			kept.add(u)
		}
	}

	if kept.count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("These people stay administrators, "+
		"although no rule of the provider %s makes them one: %s. "+
		"The last administrator never loses the role with its rule. "+
		"Appoint another administrator, and then remove their role or group.", p.Name, kept.names(by))}
}

// describeMembershipsBeforeSwitch says what finishing the upgrade will do to the memberships that have no rule.
func describeMembershipsBeforeSwitch(r *store.Reader, p iam.Provider, by iam.Permissions) (warnings []string) {
	var withRoles, withGroups someAccounts
	access.PeopleOf(r, p.ID, func(u iam.User, _ iam.Link) {
		roles, groups := access.MembershipsWithoutRule(r, p, u)
		if len(roles) > 0 {
			withRoles.add(u)
		}
		if len(groups) > 0 {
			withGroups.add(u)
		}
	})

	if withRoles.count > 0 {
		warnings = append(warnings, fmt.Sprintf("These people keep a role for which the provider %s has no rule: %s. "+
			"They lose it when the upgrade is finished. Only the last administrator then keeps the role admin.",
			p.Name, withRoles.names(by)))
	}
	if withGroups.count > 0 {
		warnings = append(warnings, fmt.Sprintf("These people stay in a group that the provider %s no longer fills: %s. "+
			"Finishing the upgrade doesn't remove them, so check the members of its groups.",
			p.Name, withGroups.names(by)))
	}
	return warnings
}
