package importmerge

import (
	"math"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
)

// GroupOptions returns a group that has only the iam.GroupOptions of a row. Its managers have the source's IDs.
func GroupOptions(g api.ImportGroup) iam.Group {
	row := iam.Group{
		Protected:     g.Protected,
		AllowRequests: g.AllowRequests,
		SecondPerson:  g.RequireSecondPerson,
		MaxMembership: g.MaxMembership,
	}

	for _, text := range g.ManagerIDs {
		if managers, err := iam.ParseID(text); err == nil { // an invalid ID is ignored, like an ID that no group has
			row.ManagedBy = append(row.ManagedBy, managers)
		}
	}
	return row
}

func (in *incomingBatch) group(id iam.ID, g api.ImportGroup) fsm.ImportedGroup {
	row := GroupOptions(g)
	row.ID, row.Name, row.Description = id, resource.GroupName(g.Name), g.Description
	row.ExternalID, row.Provisioned = g.ExternalID, g.Provisioned
	row.CreatedAt, row.UpdatedAt = iam.TimeOf(g.CreatedAt), iam.TimeOf(g.UpdatedAt)

	noResource := ""
	in.noteKept(iam.ImportGroup, id, iam.TidyWords(&row.Description, &noResource, &row.CreatedAt, &row.UpdatedAt, in.now))
	return fsm.ImportedGroup{
		Group:        row,
		Roles:        g.Roles,
		Parents:      groupNames(g.Parents),
		Provider:     g.Provider,
		Organization: (*fsm.ImportedOrganization)(g.Organization),
		Posix:        in.posix(iam.ImportGroup, id, g.Posix),
	}
}

// groupNames returns names as they are stored; nil for none.
func groupNames(typed []string) (names []string) {
	for _, name := range typed {
		names = append(names, resource.GroupName(name))
	}
	return names
}

func importedMemberships(theirs []api.ImportMembership) (all []fsm.ImportedMembership) {
	for _, m := range theirs {
		source, known := iam.ParseMembershipSource(m.Source)
		if !known {
			source = math.MaxUint8 // makes the batch refuse the row
		}

		until := iam.TimeOf(m.Until.Truncate(time.Second))
		if until == 0 && !m.Until.IsZero() {
			until = 1 // the beginning of 1970 is not "never"
		}

		all = append(all, fsm.ImportedMembership{
			Role:     m.Role,
			Group:    resource.GroupName(m.Group),
			Source:   source,
			Provider: m.Provider,
			Until:    until,
		})
	}
	return all
}

// importAccessRules sets the access rules of a client, with stand-ins for the IDs of roles and groups. The batch looks
// up their names, because the same batch may create them.
func importAccessRules(row *fsm.ImportedClient, d api.ClientDetails) {
	var admit []string
	for _, name := range d.AdmittedRoles {
		admit = append(admit, resource.RoleMark+name)
	}
	for _, name := range d.AdmittedGroups {
		admit = append(admit, iam.GroupMark+name)
	}

	options := api.ClientOptions{
		AllowedRoles:  api.To(d.AllowedRoles),
		AllowedGroups: api.To(d.AllowedGroups),
		Admit:         api.To(admit),
		Claims:        api.To(d.Claims),
		RoleNames:     api.To(d.RoleNames),
		TokenRoles:    api.To(d.TokenRoles),
		ServiceRoles:  api.To(d.ServiceRoles),
		RADIUS:        api.To(d.RADIUS),
		SudoGroup:     api.To(d.SudoGroup),
	}

	row.Client.AccessRules, _ = resource.MergeAccessRules(row.Client.AccessRules, options, resource.References{ // every name has a stand-in
		Role: func(name string) iam.ID {
			row.RuleRoles = append(row.RuleRoles, name)
			return fsm.StandIn(iam.ImportRole, name)
		},
		Group: func(name string) iam.ID {
			name = resource.GroupName(name)
			row.RuleGroups = append(row.RuleGroups, name)
			return fsm.StandIn(iam.ImportGroup, name)
		},
	})
}
