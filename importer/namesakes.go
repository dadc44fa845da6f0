package importer

import (
	"context"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Namesakes holds the cluster's roles and groups by name. They are listed once for each pass over the source, not for each batch.
type Namesakes struct {
	roles    map[string]api.Role
	groupIDs map[string]string
}

// keepOwnScopes gives roles the scopes of the cluster's roles with the same names, if the source does not say what its roles permit.
// The cluster would otherwise take the scopes away from everybody who holds such a role.
func (s *Sender) keepOwnScopes(ctx context.Context, roles []api.ImportRole) (notes []api.ImportNote, err error) {
	if s.Source == nil || s.Source.Tables[schema.RoleScopes] != nil || len(roles) == 0 {
		return nil, nil
	}

	if s.Namesakes.roles == nil {
		if s.Namesakes.roles, err = s.rolesWithScopes(ctx); err != nil {
			return nil, err
		}
	}

	for i := range roles {
		here := s.Namesakes.roles[roles[i].Name]
		givesUpName := here.BuiltIn && iam.IsDelegationRole(here.Name)
		if len(here.Scopes) == 0 || here.ID == roles[i].ID || givesUpName {
			continue
		}

		roles[i].Scopes = here.Scopes
		notes = append(notes, api.ImportNote{
			Kind:    schema.Roles.Kind,
			ID:      here.Name,
			Outcome: api.ImportKept,
			Field:   "name",
			Reason:  "Keystone already has the role " + here.Name + ". It keeps its scopes, so the imported holders get them too: " + naming.List(here.Scopes, 5),
		})
	}
	return notes, nil
}

// rolesWithScopes returns the cluster's roles that have scopes, by name.
func (s *Sender) rolesWithScopes(ctx context.Context) (map[string]api.Role, error) {
	all := map[string]api.Role{}
	for query := (client.ListQuery{PerPage: 100, Filters: map[string]string{"has_scopes": "true"}}); ; {
		var page api.Roles
		if err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Roles(ctx, query)
			return err
		}); err != nil {
			return nil, s.Refusal(err)
		}

		for _, role := range page.Roles {
			all[role.Name] = role
		}

		if page.NextCursor == nil {
			return all, nil
		}

		query.Cursor = *page.NextCursor
	}
}

// noteSharedGroups returns a note for each of an application's groups that has the name of a group in the cluster. The
// imported members get that group's access.
func (s *Sender) noteSharedGroups(ctx context.Context, groups []api.ImportGroup) (notes []api.ImportNote, err error) {
	if s.Source == nil || s.Source.Exported || len(groups) == 0 {
		return nil, nil
	}

	if s.Namesakes.groupIDs == nil {
		here, err := s.clusterGroups(ctx)
		if err != nil {
			return nil, err
		}

		s.Namesakes.groupIDs = map[string]string{}
		for id, g := range here {
			s.Namesakes.groupIDs[iam.Fold(g.Name)] = id
		}
	}

	for _, g := range groups {
		if id, exists := s.Namesakes.groupIDs[iam.Fold(g.Name)]; exists && id != g.ID {
			notes = append(notes, api.ImportNote{
				Kind:    schema.Groups.Kind,
				ID:      g.Name,
				Outcome: api.ImportKept,
				Field:   "name",
				Reason:  "Keystone already has the group " + g.Name + ". The imported members join it, and get its roles and applications",
			})
		}
	}
	return notes, nil
}

// clusterGroups returns the groups of the cluster by id.
func (s *Sender) clusterGroups(ctx context.Context) (map[string]api.Group, error) {
	all := map[string]api.Group{}
	for query := (client.ListQuery{PerPage: 100}); ; {
		var page api.Groups
		if err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Groups(ctx, query)
			return err
		}); err != nil {
			return nil, s.Refusal(err)
		}

		for _, g := range page.Groups {
			all[g.ID] = g
		}

		if page.NextCursor == nil {
			return all, nil
		}

		query.Cursor = *page.NextCursor
	}
}
