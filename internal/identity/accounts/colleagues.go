package accounts

import (
	"context"
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// This file has what only an organization's administrators do. Their commands name them in fsm.Origin.Agent.

func (t Target) byOrganizationAdministrator() bool {
	return t.Origin.Agent.Kind == iam.AgentAdministrator
}

// CreateColleague creates an account without a password in the organization of origin.Agent. Its refusals don't tell
// whether a role, a foreign group or another organization exists.
func (s *Service) CreateColleague(
	ctx context.Context, origin fsm.Origin, n NewUser, by iam.Permissions,
) (iam.User, uint64, error) {
	if n.Roles != nil || n.Password != "" {
		return iam.User{}, 0, iam.Errorf(iam.Forbidden, "An organization's administrator can't give a role or a "+
			"password. Create the account without them, and then create its setup link.")
	}

	if err := s.State.ReadLatest(ctx, func(r *store.Reader) error {
		o, _ := r.Organization(origin.Agent.Organization)
		if n.Organization != "" && n.Organization != o.Name {
			return iam.Errorf(iam.Forbidden, "You can create accounts only in your own organization, %q.", o.Name)
		}

		n.Organization, n.WithoutPassword = o.Name, true
		_, err := groupsKnownTo(r, s.actor(r, By{Permissions: by}), n.Groups)
		return err
	}); err != nil {
		return iam.User{}, 0, err
	}
	return s.Register(ctx, origin, n, by)
}

// checkCorrection refuses a change of more than the names and the address, before any role or group is looked up.
func (c UserChange) checkCorrection() error {
	c.FirstName, c.LastName, c.DisplayName, c.Email = nil, nil, nil, nil
	if reflect.ValueOf(c).IsZero() {
		return nil
	}

	return iam.Errorf(iam.Forbidden, "An organization's administrator can change either the field is_active of an account, "+
		"or the fields first_name, last_name, display_name and email. To change its groups, add or remove it as their member.")
}

// Appoint makes the target an administrator of the caller's organization, or ends that. It returns the log index.
func (s *Service) Appoint(ctx context.Context, t Target, appointed bool) (uint64, error) {
	user, err := s.PersonSeenBy(ctx, t.By, t.Ref)
	if err != nil {
		return 0, err
	}

	find := func() (iam.Organization, error) {
		o, _, err := state.Get(s.State, func(r *store.Reader) (iam.Organization, bool) {
			return r.Organization(t.Origin.Agent.Organization)
		})
		return o, err
	}

	plan := func(o iam.Organization) (cmd fsm.Command, err error) {
		err = s.State.Read(func(r *store.Reader) (err error) {
			cmd, err = PlanAppointment(r, s.actor(r, t.By), o, user.ID, appointed)
			return err
		})
		return cmd, err
	}

	res, err := state.Edit(ctx, s.State, t.Origin, find, func(iam.ID) (uint64, error) { return 0, nil }, plan)
	return res.Index, err
}

// PlanAppointment returns the command for Appoint, if the actor may make that change.
func PlanAppointment(
	r *store.Reader, actor *access.Actor, o iam.Organization, user iam.ID, appointed bool,
) (fsm.Command, error) {
	next := o
	next.Admins = iam.Without(o.Admins, []iam.ID{user})
	if appointed {
		next.Admins = iam.SortedIDs(append(slices.Clone(next.Admins), user))
	}

	everybody, _ := r.Group(o.ID)
	cmd := &fsm.PutOrganization{Organization: next, Roles: everybody.Roles, IfVersion: o.Version}
	return cmd, access.MayChangeOrganization(actor, o, next, everybody.Roles, everybody.Roles)
}
