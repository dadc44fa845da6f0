package store

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

var organizations = table[iam.Organization]{
	bucket: "organizations", common: true,
	key: func(o *iam.Organization) []byte { return o.ID[:] },
	indexes: []index[iam.Organization]{
		{bucket: "organizations_by_name", unique: true, keys: func(o *iam.Organization) [][]byte { return plain(o.Name) }},
		{
			bucket: "organizations_by_provider",
			unique: true,
			keys:   func(o *iam.Organization) [][]byte { return optionalID(o.Provider) },
		},
		{
			bucket: "organizations_by_sign_out",
			keys:   func(o *iam.Organization) [][]byte { return flagged(o.SignOut != nil) },
		},
	},
}

// PutOrganization writes an organization.
func (tx *Tx) PutOrganization(o iam.Organization) {
	old, existed := tx.Organization(o.ID)
	organizations.put(tx, o)
	if tx.err != nil {
		return
	}

	// Otherwise an organization could empty everybody's caches, by appointing administrators again and again.
	isEmpty := !existed && len(tx.MembersOf(o.ID, iam.ID{}, 1)) == 0
	tx.changes[len(tx.changes)-1].Unreferenced = isEmpty || (old.Disabled == o.Disabled && old.Name == o.Name)
}

// DeleteOrganization removes an organization.
func (tx *Tx) DeleteOrganization(id iam.ID) { organizations.remove(tx, id[:]) }

// OrganizationCount is how many organizations there are.
func (tx *Tx) OrganizationCount() int { return int(tx.Meta.Rows[organizations.bucket]) }

// HasOrganizations tells whether there is any organization.
func (r *Reader) HasOrganizations() bool { return r.leads("organizations_by_name", nil, 1) }

// Organization returns the organization with that id. For the zero id, it reads nothing.
func (r *Reader) Organization(id iam.ID) (iam.Organization, bool) {
	if id.IsZero() {
		return iam.Organization{}, false
	}
	return organizations.get(r, id[:])
}

// OrganizationByName returns the organization of that name.
func (r *Reader) OrganizationByName(name string) (iam.Organization, bool) {
	return organizations.by(r, "organizations_by_name", []byte(name))
}

// OrganizationOfProvider returns the organization that has this identity provider.
func (r *Reader) OrganizationOfProvider(provider iam.ID) (iam.Organization, bool) {
	return organizations.by(r, "organizations_by_provider", provider[:])
}

// Organizations returns up to most organizations whose names come after the given one, by name.
func (r *Reader) Organizations(afterName string, most int) (page []iam.Organization) {
	c := r.bucket("organizations_by_name").cursor()
	for k, key := c.Seek(append([]byte(afterName), 0)); k != nil && len(page) < most; k, key = c.Next() {
		if o, exists := organizations.get(r, key); exists {
			page = append(page, o)
		}
	}
	return page
}

// OrganizationsByID returns up to most organizations after the given id, in the order of ids.
func (r *Reader) OrganizationsByID(after iam.ID, most int) []iam.Organization {
	return organizations.page(r, start(after), most)
}

// OrganizationsSigningOut returns up to most organizations that have an iam.OrganizationSignOut.
func (r *Reader) OrganizationsSigningOut(most int) []iam.Organization {
	return organizations.under(r, "organizations_by_sign_out", nil, most)
}

// GroupsOfOrganization returns the ids of up to most of an organization's own groups after the given id. The group of
// the whole organization is not among them.
func (r *Reader) GroupsOfOrganization(organization, after iam.ID, most int) []iam.ID {
	return r.idsUnder("groups_by_organization", organization, after, most)
}

// GroupsBeginningWith returns up to most groups whose names have that prefix, in any letter case.
func (r *Reader) GroupsBeginningWith(prefix string, most int) []iam.Group {
	return groups.under(r, "groups_by_name", []byte(iam.Fold(prefix)), most)
}

// ClientsOfOrganization returns the ids of up to most clients of an organization.
func (r *Reader) ClientsOfOrganization(organization iam.ID, most int) []iam.ID {
	return r.idsUnder("clients_by_organization", organization, iam.ID{}, most)
}

// UserByDirectoryNameIn finds a user of an organization, or of none, by the name in the directory that provisions
// them. It ignores letter case.
func (r *Reader) UserByDirectoryNameIn(organization iam.ID, name string) (u iam.User, found bool) {
	for _, key := range directoryNameKeys(organization, name) {
		u, found = users.by(r, "users_by_directory_name", key)
	}
	return u, found
}

// UsersByExternalIDIn is UsersByExternalID among the accounts of an organization, or with the zero id among those of
// none. Other organizations can't crowd them out by using the same key.
func (r *Reader) UsersByExternalIDIn(organization iam.ID, key string, most int) (found []iam.User) {
	for _, value := range digested(key) {
		for page := r.idsUnderValue("users_by_external", value, iam.ID{}, most); len(page) > 0; {
			for _, id := range page {
				if u, _ := r.User(id); u.Organization == organization && len(found) < most {
					found = append(found, u)
				}
			}
			if len(found) == most {
				break
			}
			page = r.idsUnderValue("users_by_external", value, page[len(page)-1], most)
		}
	}
	return found
}

// directoryNameKeys gives each organization its own names. Its prefix is not valid UTF-8, so no other name has it.
func directoryNameKeys(organization iam.ID, name string) [][]byte {
	if name == "" || organization.IsZero() {
		return named(name)
	}
	return [][]byte{slices.Concat([]byte{0xff}, organization[:], []byte(iam.Fold(name)))}
}

func organizationKeys(g *iam.Group) [][]byte {
	if g.IsWholeOrganization() {
		return nil
	}
	return optionalID(g.Organization)
}

// optionalID leaves the zero id out of an index.
func optionalID(id iam.ID) [][]byte {
	if id.IsZero() {
		return nil
	}
	return [][]byte{id[:]}
}
