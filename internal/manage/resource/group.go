package resource

import (
	"cmp"
	"context"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Groups are found by their id or name.
func (s *Service) Groups() Kind[iam.Group, api.GroupSpec] {
	return Kind[iam.Group, api.GroupSpec]{Find: GroupByKey, Spec: GroupSpec, Plan: s.planGroup, service: s}
}

// GroupName returns a name in the form in which it is stored, however it was typed.
func GroupName(typed string) string { return norm.NFC.String(strings.TrimSpace(typed)) }

// GroupByKey finds a group by its id or its name.
func GroupByKey(r *store.Reader, key string) (iam.Group, bool) {
	return byIDOrName(GroupName(key), r.Group, r.GroupByName)
}

// GroupSpec describes a group.
func GroupSpec(r *store.Reader, g iam.Group) api.GroupSpec {
	provider, _ := r.Provider(g.Provider)
	return withChosenPosix(r, g, api.GroupSpec{
		Name:                api.To(g.Name),
		Description:         api.To(g.Description),
		Provider:            api.To(provider.Name),
		ExternalID:          api.To(g.ExternalID),
		Roles:               api.To(access.RoleNames(r, g.Roles)),
		Parents:             api.To(access.GroupNames(r, g.Parents)),
		Protected:           api.To(g.Protected),
		ManagedBy:           api.To(access.GroupNames(r, g.ManagedBy)),
		AllowRequests:       api.To(g.AllowRequests),
		RequireSecondPerson: api.To(g.SecondPerson),
		MaxMembership:       api.To(g.MaxMembership),
	})
}

func (s *Service) planGroup(ctx context.Context, by iam.Permissions, old iam.Group, spec api.GroupSpec) (*Plan[iam.Group], error) {
	p := new(Plan[iam.Group])
	var posix iam.PosixChoice
	err := s.readReferences(ctx, func(r *store.Reader) (err error) {
		if p.Row, err = mergeGroup(r, old, spec); err != nil {
			return err
		}
		if old.ID.IsZero() {
			p.Row.Organization = organizationOfGroup(r, by, p.Row.Name)
		}
		if posix, p.Differences, err = posixOfSpec(r, p.Row.ID, spec); err == nil && !posix.IsZero() {
			err = access.MayActFor(s.actor(r, by), access.ChangeGroupPosix, access.OfGroup(p.Row))
		}

		p.Differences = append(iam.GroupFields.Differences(&old, &p.Row), p.Differences...)
		action := createOrUpdate(old.ID, access.CreateGroup, access.UpdateGroup)
		return cmp.Or(p.Row.Check(), err, access.MayActFor(s.actor(r, by), action, access.OfGroupChange(old, p.Row)))
	})

	p.command = func(context.Context, fsm.Origin) (fsm.Command, error) {
		return &fsm.PutGroup{Group: p.Row, IfVersion: old.Version, Posix: posix}, nil
	}

	if !old.Provider.IsZero() && !p.Row.Provider.IsZero() && old.Provider != p.Row.Provider {
		p.finish = func(ctx context.Context, o fsm.Origin) error { return s.State.FinishSignOut(ctx, o, old.Provider) }
	}
	return p, err
}

// readReferences calls fn, and calls it again with the latest state if it returns a validation error. A row that the
// request names may have been created on another node a moment ago.
func (s *Service) readReferences(ctx context.Context, fn func(*store.Reader) error) error {
	if err := s.State.Read(fn); iam.CodeOf(err) != iam.ValidationError {
		return err
	}
	return s.State.ReadLatest(ctx, fn)
}

func mergeGroup(r *store.Reader, g iam.Group, spec api.GroupSpec) (iam.Group, error) {
	g.ID = cmp.Or(g.ID, iam.NewID())
	spec.Name.Apply(&g.Name)
	spec.Description.Apply(&g.Description)
	spec.ExternalID.Apply(&g.ExternalID)
	spec.Protected.Apply(&g.Protected)
	spec.AllowRequests.Apply(&g.AllowRequests)
	spec.RequireSecondPerson.Apply(&g.SecondPerson)
	spec.MaxMembership.Apply(&g.MaxMembership)
	g.Name = GroupName(g.Name)
	if current, _ := r.Provider(g.Provider); spec.Provider.Sent && spec.Provider.Value != current.Name {
		provider, exists := r.ProviderByName(spec.Provider.Value)
		if !exists && spec.Provider.Value != "" {
			return g, iam.Invalid("provider", "must be the name of an existing identity provider")
		}
		g.Provider = provider.ID
	}

	known := ReferencesIn(r)
	managers := func(name string) iam.ID {
		if iam.Fold(GroupName(name)) == iam.Fold(g.Name) { // a group can manage itself, also when it is new
			return g.ID
		}
		return known.Group(name)
	}

	return g, cmp.Or(
		bindNames("roles", "role", spec.Roles, &g.Roles, known.Role),
		bindNames("parents", "group", spec.Parents, &g.Parents, known.Group),
		bindNames("managed_by", "group", spec.ManagedBy, &g.ManagedBy, managers),
	)
}

// ProvisionGroup creates a group that a directory manages and may delete again. roles are new roles without scopes. The
// directory has created them for the group, and therefore may give them.
func (s *Service) ProvisionGroup(ctx context.Context, e Edit, id iam.ID, roles []iam.ID, spec api.GroupSpec) (*Plan[iam.Group], error) {
	p, err := s.planGroup(ctx, e.By, iam.Group{}, spec)
	if err != nil {
		return nil, err
	}
	p.Row.ID, p.Row.Roles, p.Row.Provisioned = id, roles, true
	return p, s.Groups().Apply(ctx, e.Origin, p)
}

// DeleteGroup removes a group, and returns the log index.
func (s *Service) DeleteGroup(ctx context.Context, e Edit, key string) (uint64, error) {
	res, err := s.Groups().edit(ctx, e, key, func(old iam.Group) (fsm.Command, error) {
		return &fsm.DeleteGroup{
			ID:        old.ID,
			IfVersion: old.Version,
		}, s.mayActFor(e.By, access.DeleteGroup, access.OfGroup(old))
	})
	return res.Index, err
}
