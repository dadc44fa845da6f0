package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// The imported API keys of an organization belong to one robot. The source has no row for that robot, so the import
// keeps no record of it, and never changes it.

// importedRobotID returns the ID of that robot. An export keeps both IDs, so the next cluster finds the same robot.
func importedRobotID(organization iam.ID) iam.ID {
	return iam.DerivedID("imported robot", organization.String())
}

func isImportedRobot(u iam.User) bool { return u.Robot && u.ID == importedRobotID(u.Organization) }

// WithOwner returns the key. That of an organization is owned by its robot, which may not exist yet.
func (row ImportedAPIKey) WithOwner(f *OrganizationFinder) iam.APIKey {
	if o, matches := f.Find(row.Organization); matches == 1 {
		row.Owner = importedRobotID(o.ID)
	}
	return row.APIKey
}

// robotForKey finds or creates the robot of a row's organization. If it returns false, the row has its outcome.
func (b *importing) robotForKey(id iam.ID, row ImportedAPIKey) (robot iam.ID, isReady bool) {
	refuse := func(field, reason string) (iam.ID, bool) {
		b.refuse(iam.ImportAPIKey, id, field, reason)
		return iam.ID{}, false
	}

	o, reason := b.organizationForKey(row.Organization)
	if reason != "" {
		return refuse("organization", reason)
	}

	if u, exists := b.tx.User(importedRobotID(o.ID)); exists {
		if !isImportedRobot(u) {
			return refuse("organization", "the robot of the organization "+o.Name+" was moved. Move it back, or delete it")
		}
		return u.ID, true
	}

	roles, hasAllRoles := b.named("roles", "role", row.Roles, b.roles, func(name string) (iam.ID, bool) {
		role, exists := b.tx.RoleByName(name)
		return role.ID, exists
	})

	u := iam.User{ID: importedRobotID(o.ID), PasswordHash: iam.UnusableHash, Active: true, Robot: true, Roles: roles}
	u = u.InOrganization(o.ID)
	api := access.ClientNamed(&b.tx.Reader, row.ClientID)

	switch {
	case !hasAllRoles:
		return refuse("roles", b.pending[len(b.pending)-1].Reason)
	case slices.ContainsFunc(roles, b.isProtectedRole):
		return refuse("roles", "has a protected role, which only an administrator can give to a robot")
	case !api.IsAPI():
		return refuse("application", "must be the client_id of an API, because the key belongs to an organization")
	case access.AdmitToClient(&b.tx.Reader, u, api, access.Strength{}) != access.Admitted:
		return refuse("application", "does not admit the organization's robot. "+
			"Map a role that the API admits as api_keys.roles, or give that role to the organization")
	}

	if err := b.createRobot(u, o); err != nil {
		return refuse("organization", "its robot can't be created: "+refusalText(err))
	}
	return u.ID, true
}

// organizationForKey finds or creates an organization as a user's row does, or says why it can't.
func (b *importing) organizationForKey(n *NamedOrganization) (_ iam.Organization, reason string) {
	if reason := b.whyOrganizationIsUnclear(ImportedUser{Organization: n}, iam.Imported{}); reason != "" {
		return iam.Organization{}, reason
	}

	o, matches := b.findOrganization(n)
	if matches == 0 {
		o = n.newOrganization(&b.tx.Reader)
		if err := b.createOrganization(o); err != nil {
			return o, "can't be created: " + refusalText(err)
		}
	}

	if o.ID == n.ID {
		reason = WhySpellingDiffers(o, n.Spelling)
	}
	return o, reason
}

func (b *importing) isProtectedRole(id iam.ID) bool {
	role, _ := b.tx.Role(id)
	return role.Protected || b.givesAdministration(id)
}

func (b *importing) createRobot(u iam.User, o iam.Organization) error {
	isTaken := func(name string) bool {
		_, taken := b.tx.UserIDByUsername(name)
		return taken
	}

	u.Username = cutRunes(o.Name, MaxNameFromTitle) + "-robot"
	if isTaken(u.Username) {
		u.Username = otherUsername(u.Username, u.ID, isTaken)
	}

	if _, err := (&CreateUser{User: u}).apply(b.tx, b.m); err != nil {
		return err
	}

	b.audit("user.created", u.ID.String())
	return nil
}
