package login

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// membershipAnswer is one answer of a provider about a person's roles and groups, while it is being applied.
type membershipAnswer struct {
	provider   iam.Provider
	askedAfter uint64 // as in fsm.FollowDirectory; it moves past the changes that this answer makes itself
	inferred   bool   // as in fsm.UpdateUser
	withheld   bool   // it was too old to give a role or a group that it names
}

// takeRoles gives an account the roles that are mapped to its directory groups, and removes the other mapped roles.
// Roles that no group is mapped to stay.
func (s *Service) takeRoles(ctx context.Context, o fsm.Origin, id iam.ID, a *membershipAnswer, roles []iam.ID) error {
	return s.takeMemberships(ctx, o, id, a, func(r *store.Reader, u *iam.User) {
		u.Roles = slices.DeleteFunc(slices.Clone(u.Roles), access.AccountOwner{Provider: a.provider}.DecidesRole)
		for _, role := range roles {
			if _, exists := r.Role(role); exists { // a group may still stand for a deleted role
				u.Roles = append(u.Roles, role)
			}
		}

		u.Roles = iam.SortedIDs(u.Roles)
	})
}

// takeMemberships changes a user's roles or groups as far as the answer may. The actor is the system, because users
// don't give permissions to themselves.
func (s *Service) takeMemberships(
	ctx context.Context, o fsm.Origin, id iam.ID, a *membershipAnswer, change func(*store.Reader, *iam.User),
) error {
	answer := fsm.MembershipAnswer{Provider: a.provider.ID, AskedAfter: a.askedAfter}
	var isOutdated bool
	plan := func(old iam.User) (cmd fsm.Command, err error) {
		err = s.State.Read(func(r *store.Reader) error {
			wanted := old
			change(r, &wanted)
			next := answer.Limit(r, old, wanted)
			isOutdated = answer.IsOutdated(r, old)
			a.withheld = a.withheld || (isOutdated && !haveSameMemberships(next, wanted))
			if haveSameMemberships(old, next) {
				return nil
			}

			cmd = &fsm.UpdateUser{User: next, IfVersion: old.Version, Inferred: a.inferred, Answer: &answer}
			return nil
		})
		return cmd, err
	}

	find := func() (iam.User, error) { return s.UserByID(id) }
	user, err := find()
	if err != nil {
		return err
	}
	if cmd, err := plan(user); cmd == nil { // most answers change nothing, and need not wait for the leader
		return err
	}

	o.Actor, o.RequestID = iam.ActorSystem, iam.ID{}
	res, err := state.Edit(ctx, s.State, o, find, state.AnyVersion, plan)
	if err == nil && !isOutdated {
		a.askedAfter = max(a.askedAfter, res.Index)
	}
	return err
}

func haveSameMemberships(a, b iam.User) bool {
	return slices.Equal(iam.SortedIDs(a.Roles), iam.SortedIDs(b.Roles)) &&
		slices.Equal(iam.SortedIDs(a.Groups), iam.SortedIDs(b.Groups))
}
