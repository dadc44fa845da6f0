package iam

import (
	"cmp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
)

// Organization is a company whose people share the cluster with others. Its ID is also that of its group, which has
// exactly its accounts and holds its roles.
type Organization struct {
	ID       ID     `cbor:"1,keyasint"`
	Name     string `cbor:"2,keyasint"` // never changes, because applications know its groups by it
	Title    string `cbor:"3,keyasint,omitempty"`
	Provider ID     `cbor:"4,keyasint,omitzero"`
	Admins   []ID   `cbor:"5,keyasint,omitempty"` // some of its accounts, sorted
	Disabled bool   `cbor:"6,keyasint,omitempty"`

	// ImportKey is the key for which an import has created the organization, as it was spelled.
	ImportKey string `cbor:"1491,keyasint,omitempty"`

	CreatedAt Time   `cbor:"7,keyasint"`
	UpdatedAt Time   `cbor:"8,keyasint"`
	Version   uint64 `cbor:"9,keyasint"` // log index of the last change

	// SignOut is set while a change of Disabled is being carried out for each of its people. Only the state machine
	// writes it.
	SignOut *OrganizationSignOut `cbor:"10,keyasint,omitempty"`

	Fed bool `cbor:"190,keyasint,omitempty"` // as in User
}

// OrganizationSignOut is the progress of signing out the people of a disabled organization.
type OrganizationSignOut struct {
	After ID `cbor:"1,keyasint,omitzero"` // the last user who is done
}

// Revision returns the organization's id and version.
func (o Organization) Revision() (ID, uint64) { return o.ID, o.Version }

// Limits of organizations.
const (
	MaxOrganizations        = 10_000
	MaxOrganizationAdmins   = 100
	MaxOrganizationTitle    = 200  // characters
	MaxGroupsOfOrganization = 2000 // so that one organization can't use up MaxGroups
)

var organizationNameForm = lazyregexp.New(`^[a-z0-9][a-z0-9._-]{0,49}$`)

// CheckOrganizationName says what is wrong with the name of an organization. It must not look like an id, because the
// API finds an organization by either.
func CheckOrganizationName(name string) error {
	_, notID := ParseID(name)
	return cmp.Or(
		when(!organizationNameForm.MatchString(name), "name", "must have 1 to 50 lower-case letters, digits, dots, "+
			"hyphens or underscores, and must begin with a letter or a digit"),
		when(notID == nil, "name", "must not be a UUID"),
	)
}

// Check says what is wrong with an organization.
func (o Organization) Check() error {
	return cmp.Or(
		CheckOrganizationName(o.Name),
		CheckName("title", o.Title, MaxOrganizationTitle),
		when(len(o.Admins) > MaxOrganizationAdmins, "admins", "must have at most %d entries", MaxOrganizationAdmins),
	)
}

// OrganizationFields names the fields of an organization. access.MayChangeOrganization decides who may change them.
var OrganizationFields = Fields[Organization]{
	{Go: "Name", Name: "name"},
	{Go: "Title", Name: "title"},
	{Go: "Provider", Name: "provider"},
	{Go: "Admins", Name: "admins"},
	{Go: "Disabled", Name: "disabled"},
	{Go: "ID"},
	{Go: "CreatedAt"},
	{Go: "UpdatedAt"},
	{Go: "Version"},
	{Go: "SignOut"},
	{Go: "ImportKey"},
	{Go: "Fed"},
}

// OrganizationMark begins the names of all groups of organizations.
const OrganizationMark = "org/"

// GroupName returns the name of the group that has all accounts of the organization.
func (o Organization) GroupName() string { return OrganizationMark + o.Name }

// NameOfGroup returns the full name of one of the organization's own groups.
func (o Organization) NameOfGroup(short string) string { return o.GroupName() + "/" + short }

// Label is the organization's title, or else its name.
func (o Organization) Label() string { return cmp.Or(o.Title, o.Name) }

// SplitOrganizationGroup is the inverse of NameOfGroup, and with an empty short name of GroupName. Like all names of
// groups, it ignores letter case.
func SplitOrganizationGroup(name string) (organization, short string, ok bool) {
	mark, rest, hasSlash := strings.Cut(name, "/")
	if !hasSlash || Fold(mark)+"/" != OrganizationMark {
		return "", "", false
	}

	organization, short, _ = strings.Cut(rest, "/")
	return Fold(organization), short, true
}

// IsWholeOrganization tells whether this is the group that has all accounts of an organization.
func (g Group) IsWholeOrganization() bool { return !g.Organization.IsZero() && g.Organization == g.ID }

// InOrganization returns the user as an account of that organization: an outsider, and in its group for good.
func (u User) InOrganization(organization ID) User {
	u.Organization = organization
	if organization.IsZero() {
		return u
	}

	u.Outsider = true
	if !slices.Contains(u.Groups, organization) {
		u.Groups = SortedIDs(append(slices.Clone(u.Groups), organization))
	}
	if terms, _ := u.RecordedTerms(organization); terms.Until != 0 || !terms.Provider.IsZero() {
		u = u.WithTerms(MembershipTerms{ID: organization})
	}
	return u
}

// Agent is somebody who acts for an organization, and therefore only inside it. The zero Agent is none.
type Agent struct {
	Organization ID        `cbor:"1,keyasint"`
	Kind         AgentKind `cbor:"2,keyasint"`
}

// IsZero tells whether there is no agent.
func (a Agent) IsZero() bool { return a == Agent{} }

// AgentKind says what an Agent is to its organization.
type AgentKind uint8

// The kinds of agents. Their numbers are in the log.
const (
	AgentAdministrator AgentKind = 1
	AgentDirectory     AgentKind = 2 // a SCIM client
	AgentProvider      AgentKind = 3
)
