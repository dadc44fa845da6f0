package scim

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// To an organization's directory, a row of anybody else does not exist. Package access decides what it may change.

// Admit returns the caller with its organization. It refuses the directory of a disabled organization.
func (s *Service) Admit(c Caller) (Caller, error) {
	if c.Origin.Agent.IsZero() {
		return c, nil
	}

	err := s.State.Read(func(r *store.Reader) error {
		var exists bool
		if c.organization, exists = r.Organization(c.Origin.Agent.Organization); !exists || c.organization.Disabled {
			return iam.Errorf(iam.Forbidden, "This directory's organization is disabled. Ask an administrator of Keystone.")
		}
		return nil
	})
	return c, err
}

func (c Caller) hasOrganization() bool { return !c.organization.ID.IsZero() }

// sees tells whether a row of that organization exists for the caller.
func (c Caller) sees(organization iam.ID) bool {
	return access.Sees(c.Origin.Agent, organization)
}

// findsByName tells whether a filter may match an account by something other than its ID. An organization chooses the
// names of its accounts, and the cluster's directory would take a namesake for its own employee.
func (c Caller) findsByName(u iam.User) bool {
	provisionsIt := u.Provisioner != "" && u.Provisioner == c.Origin.Actor
	return u.Organization == c.organization.ID || (provisionsIt && c.sees(u.Organization))
}

// visibleMembers returns those of the given people and groups that are not hidden from the caller.
func (c Caller) visibleMembers(r *store.Reader, ids []iam.ID) []iam.ID {
	if !c.hasOrganization() {
		return r.WithoutRobots(slices.Clone(ids))
	}

	return slices.DeleteFunc(slices.Clone(ids), func(id iam.ID) bool {
		if u, exists := r.User(id); exists {
			return u.Robot || !c.sees(u.Organization)
		}

		_, shown := c.entryOf(r, id)
		return !shown
	})
}

// storedName returns the name in Keystone of the group that the directory calls displayName.
func (c Caller) storedName(displayName string) string {
	if !c.hasOrganization() {
		return displayName
	}
	return c.organization.NameOfGroup(displayName)
}

// displayName is the inverse of storedName.
func (c Caller) displayName(g iam.Group) string {
	if _, short, ok := iam.SplitOrganizationGroup(g.Name); ok && c.hasOrganization() {
		return short
	}
	return g.Name
}
