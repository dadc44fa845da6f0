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
func DescribeKeptAdministrators(r *store.Reader, provider iam.ID, by iam.Permissions) []string {
	p, exists := r.Provider(provider)
	if !exists || p.Disabled || p.RemovedRules != nil {
		return nil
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
