package resource

import (
	"cmp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// actor is the caller as access.MayActFor sees them.
func (s *Service) actor(r *store.Reader, by iam.Permissions) *access.Actor {
	return access.NewActor(access.Moment{State: r, Now: r.Now(), Version: access.Latest, Settings: s.View.Settings}, by)
}

// mayActFor asks access.MayActFor about this node's state.
func (s *Service) mayActFor(by iam.Permissions, action access.Action, target access.Target) error {
	return s.State.Read(func(r *store.Reader) error { return access.MayActFor(s.actor(r, by), action, target) })
}

// createOrUpdate returns the action of a plan for the row with this id, which is zero for a new one.
func createOrUpdate(id iam.ID, create, update access.Action) access.Action {
	if id.IsZero() {
		return create
	}
	return update
}

// forLastingChange asks access.Actor.ForLastingChange about this node's state. A node that is stopping permits nothing.
func (s *Service) forLastingChange(by iam.Permissions) iam.Permissions {
	if err := s.State.Read(func(r *store.Reader) error {
		by = s.actor(r, by).ForLastingChange()
		return nil
	}); err != nil {
		return iam.Permissions{}
	}
	return by
}

// permitClusterFields checks a change of the settings, a provider or a webhook. The differences that give access need lasting permissions.
func permitClusterFields[R any](s *Service, by iam.Permissions, fields iam.Fields[R], old, next *R, differences []string) error {
	giving := fields.Giving(old, next, differences)
	if err := fields.Permit(s.forLastingChange(by), old, next, differences); err != nil || len(giving) == 0 {
		return err
	}
	return s.mayGiveInCluster(by, "set "+giving[0], func(lasting iam.Permissions) error { return fields.Permit(lasting, old, next, giving) })
}

// mayGiveInCluster asks access.MayGiveBy about a change that needs admin:cluster and whatever permit asks for.
func (s *Service) mayGiveInCluster(by iam.Permissions, change string, permit func(iam.Permissions) error) error {
	return s.State.Read(func(r *store.Reader) error {
		return access.MayGiveBy(s.actor(r, by), change, func(lasting iam.Permissions) bool {
			return lasting.Grants(iam.ScopeAdminCluster) && permit(lasting) == nil
		})
	})
}

// mayChangeRole has the checks of a role's change that depend on the accounts of the caller and of the holders.
func (s *Service) mayChangeRole(by iam.Permissions, old, next iam.Role, scopes scopeList) error {
	return s.State.Read(func(r *store.Reader) error {
		actor := s.actor(r, by)
		if old.SecondFactor != next.SecondFactor {
			if err := access.MayChangeFactorRule(actor, old); err != nil {
				return err
			}
		}
		given := iam.Without(scopes.names, scopes.was)
		if next.Name != old.Name || next.DirectoryName != old.DirectoryName || next.ExternalID != old.ExternalID {
			given = scopes.names // the names decide who gets the role from a directory or by default
		}
		if err := access.MayGiveForGood(actor, "make this change to the role", given); err != nil {
			return err
		}
		giving := iam.RoleFields.Giving(&old, &next, iam.RoleFields.Differences(&old, &next))
		return access.MayGiveBy(actor, "make this change to the role", func(lasting iam.Permissions) bool {
			refusal := cmp.Or(iam.RoleFields.Permit(lasting, &old, &next, giving), permitForHolders(lasting, old, next, scopes), lasting.MayGive(given))
			return len(giving) == 0 || (lasting.Grants(iam.ScopeWriteRoles) && refusal == nil)
		})
	})
}
