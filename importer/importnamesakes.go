package importer

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
)

// keepOwnScopes gives roles the scopes of the cluster's roles with the same names, if the source does not say what its roles permit.
// The cluster would otherwise take the scopes away from everybody who holds such a role.
func (s *sender) keepOwnScopes(ctx context.Context, roles []api.ImportRole) (notes []api.ImportNote, err error) {
	if s.source == nil || s.source.tables[roleScopesShape] != nil || len(roles) == 0 {
		return nil, nil
	}
	for query := (client.ListQuery{PerPage: 100}); ; {
		var page api.Roles
		if err := s.steadily(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Roles(ctx, query)
			return err
		}); err != nil {
			return nil, s.refusal(err)
		}
		for _, here := range page.Roles {
			i := slices.IndexFunc(roles, func(r api.ImportRole) bool { return r.Name == here.Name && r.ID != here.ID })
			if i < 0 || (here.BuiltIn && iam.IsDelegationRole(here.Name)) || len(here.Scopes) == 0 { // such a built-in role gives up its name
				continue
			}
			roles[i].Scopes = here.Scopes
			notes = append(notes, api.ImportNote{
				Kind: rolesShape.kind, ID: here.Name, Outcome: api.ImportKept, Field: "name",
				Reason: "Keystone already has the role " + here.Name + ". It keeps its scopes, so the imported holders get them too: " + listed(here.Scopes, 5),
			})
		}
		if page.NextCursor == nil {
			return notes, nil
		}
		query.Cursor = *page.NextCursor
	}
}

// noteSharedGroups says which of an application's groups have the name of a group in the cluster, whose access their members get.
func (s *sender) noteSharedGroups(ctx context.Context, groups []api.ImportGroup) (notes []api.ImportNote, err error) {
	if s.source == nil || s.source.exported || len(groups) == 0 {
		return nil, nil
	}
	here, err := s.clusterGroups(ctx)
	ids := map[string]string{}
	for id, g := range here {
		ids[iam.Fold(g.Name)] = id
	}
	for _, g := range groups {
		if id, exists := ids[iam.Fold(g.Name)]; exists && id != g.ID {
			notes = append(notes, api.ImportNote{
				Kind: groupsShape.kind, ID: g.Name, Outcome: api.ImportKept, Field: "name",
				Reason: "Keystone already has the group " + g.Name + ". The imported members join it, and get its roles and applications",
			})
		}
	}
	return notes, err
}
