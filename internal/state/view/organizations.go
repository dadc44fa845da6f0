package view

import (
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A customer decides how often its own rows change, so those changes must not outdate the answers about anybody else.

// onlyOrganizationOf returns the organization whose accounts are the only ones that a row can affect, and the group
// that has the affected ones. An organization's groups have only its accounts, and no role can have their names.
// A site's feed is not held to these rules.
func (m *memory) onlyOrganizationOf(row any) (organization, group iam.ID) {
	if m.feed.Load() != nil {
		return organization, group
	}

	switch r := row.(type) {
	case iam.Group:
		if !r.Fed && !r.Organization.IsZero() {
			return r.Organization, r.ID
		}
	case iam.Organization:
		if !r.Fed {
			return r.ID, r.ID // the group of all its accounts has the same ID
		}
	}
	return organization, group
}

func organizationTag(id iam.ID) string { return tag('o', id[:]) }

// widenToOrganizations shortens a notice. It replaces the tags about an organization's accounts with the tag of the
// organization. It gives up once too many tags remain.
func (n *noticeBuilder) widenToOrganizations(r *store.Reader, changes []store.Change) error {
	organizations := map[iam.ID]iam.ID{} // by user
	for _, c := range changes {
		if u, isUser := c.Row.(iam.User); isUser && c.JoinsOrganization {
			organizations[u.ID] = iam.ID{} // the cached answers lack the tag of the new organization
		}
	}

	wide := noticeBuilder{}
	for _, tag := range n.Tags {
		person := n.people[tag]
		organization, known := organizations[person]
		if !known && !person.IsZero() {
			u, _ := r.User(person)
			organization = u.Organization
			organizations[person] = organization
		}

		if !organization.IsZero() {
			tag = organizationTag(organization)
		}

		wide.add(tag, iam.ID{})
		if len(wide.Tags) > maxNoticeTags {
			return nil
		}
	}

	n.Tags = wide.Tags
	return nil
}

// personOf returns the user whom all answers with a row's tag are about, or zero if that is not known.
func personOf(row any) (user iam.ID) {
	switch r := row.(type) {
	case iam.User:
		return r.ID
	case iam.Session:
		return r.UserID
	case iam.Link:
		return r.User
	case iam.Revocation:
		if r.Kind == iam.RevokedUser || r.Kind == iam.RevokedSessions {
			user, _ = iam.ParseID(r.Subject)
		}
	}
	return user
}
