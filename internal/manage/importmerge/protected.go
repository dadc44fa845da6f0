package importmerge

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/resource"
	"github.com/keystone-auth/keystone/store"
)

// Rows name their roles and groups, and another program's group Admins is not Keystone's. So a matching name gives no
// protected access, unless the operator has allowed that.

// refuseProtectedGains refuses the users and groups that would join a protected role or group. A refused user still
// loses the access that the row takes away.
func (s Service) refuseProtectedGains(ctx context.Context, r *api.ImportRequest, settled *settledRows) error {
	isAllowed := r.Partial == nil
	if r.Administrators != nil {
		isAllowed = *r.Administrators
	}
	if isAllowed || r.WithholdGains || r.OnlyCredentials {
		return nil
	}

	return s.State.ReadLatest(ctx, func(state *store.Reader) error {
		gains := protectedGains{state: state, protection: access.NewProtection(state), request: r}

		r.Groups = slices.DeleteFunc(r.Groups, func(g api.ImportGroup) bool {
			id, _ := iam.ParseID(g.ID) // an invalid ID is refused later
			stored, _ := state.Group(id)

			field, reason := gains.refusal(g.Roles, g.Parents, slices.Concat(stored.Roles, stored.Parents))
			if reason != "" {
				settled.refuse(iam.ImportGroup, g.ID, field, api.RuleProtected, reason)
			}
			return reason != ""
		})

		organizations := fsm.OrganizationFinder{Reader: state}
		r.Users = slices.DeleteFunc(r.Users, func(u api.ImportUser) bool {
			groups := u.Groups
			if o, matches := organizations.Find(NamedOrganization(u.UserDetails)); matches == 1 {
				groups = append(slices.Clip(groups), o.GroupName())
			}

			if _, reason := gains.refusal(u.Roles, groups, nil); reason == "" {
				return false // as for most rows, which spares reading the user
			}

			id, _ := iam.ParseID(u.ID)
			stored, _ := state.User(id)
			if fsm.WasDeletedHere(state, r.Source, fsm.ImportedKey{Kind: iam.ImportUser, ID: id}) {
				return false // the row is skipped later
			}

			// A membership that was taken away in Keystone is no gain while the source keeps listing it.
			record := recordOf(state, r.Source, u.ID)
			listed := slices.Concat(record.ListedRoles, record.ListedGroups, record.SecondList(r.Source).Groups)

			roles := u.Roles
			if settled.hasSecondListRow(u.ID) { // it gives no role, and joins no organization
				roles, groups = nil, u.Groups
			}

			field, reason := gains.refusal(roles, groups, slices.Concat(stored.Roles, stored.Groups, listed))
			if reason != "" {
				settled.refuse(iam.ImportUser, u.ID, field, api.RuleProtected, reason)
				r.RefusedUsers = append(r.RefusedUsers, u)
			}
			return reason != ""
		})
		return nil
	})
}

// protectedGains checks the rows of one request.
type protectedGains struct {
	state      *store.Reader
	protection *access.Protection
	request    *api.ImportRequest
}

// refusal explains why a row may not have these roles and groups, or returns "". held are those that it has already.
func (g protectedGains) refusal(roles, groups []string, held []iam.ID) (field, reason string) {
	settings, _ := g.state.Settings()
	for _, name := range roles {
		role, found := g.state.RoleByName(name)
		isOpen := yieldsToSource(role) || role.Name == settings.DefaultRole
		if found && !isOpen && !slices.Contains(held, role.ID) && g.guards(iam.ImportRole, role.ID) {
			return "roles", g.explain(iam.ImportRole, role.Name)
		}
	}

	for _, name := range groups {
		group, found := g.state.GroupByName(resource.GroupName(name))
		if found && !slices.Contains(held, group.ID) && g.guards(iam.ImportGroup, group.ID) {
			return "groups", g.explain(iam.ImportGroup, group.Name)
		}
	}
	return "", ""
}

// guards tells whether a role or group is closed to the rows. A database keeps filling those that it created. A file
// does not, because unrelated files often have the same name, and so count as one source.
func (g protectedGains) guards(kind iam.ImportKind, id iam.ID) bool {
	if g.request.Partial == nil {
		if record, _ := g.state.Imported(kind, id); createdBy(g.request.Source, record) {
			return false
		}
	}
	return g.protection.Protects(id)
}

func (g protectedGains) explain(kind iam.ImportKind, name string) string {
	allow := "import with --administrators"
	if g.request.Partial == nil {
		allow = "put \"administrators: true\" in the mapping"
	}

	return "names the " + kind.String() + " \"" + name + "\", which is protected in Keystone. " +
		"If the source means another " + kind.String() + ", rename one of the two. To give this access, " + allow
}
