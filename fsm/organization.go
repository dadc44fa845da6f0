package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutOrganization adds an organization with its group, or replaces the one with the same id. Invariant: its name never
// changes; its administrators are its own accounts; its provider has no other accounts; one administrator of the
// cluster remains; no session from before it was disabled is continued. Its value is the iam.Organization.
type PutOrganization struct {
	Organization iam.Organization `cbor:"1,keyasint"`
	Roles        []iam.ID         `cbor:"2,keyasint,omitempty"`
	IfVersion    uint64           `cbor:"3,keyasint,omitempty"` // 0 for a new organization
}

// Revokes implements sometimesRevoking. A new organization takes nothing away.
func (c *PutOrganization) Revokes() bool { return c.IfVersion != 0 }

func (c *PutOrganization) event() Event {
	if c.IfVersion == 0 {
		return Event{"organization.created", c.Organization.ID.String()}
	}
	return Event{"organization.updated", c.Organization.ID.String()}
}

// Validate implements Command.
func (c *PutOrganization) Validate() error {
	if c.Organization.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "An organization needs an id.")
	}
	return c.Organization.Check()
}

func (c *PutOrganization) apply(tx *store.Tx, m Meta) (any, error) {
	old, exists := tx.Organization(c.Organization.ID)
	if exists && c.IfVersion == 0 {
		return nil, iam.Errorf(iam.Conflict, "An organization with this id already exists.")
	}
	if err := unchanged(c.IfVersion, old.Version); err != nil {
		return nil, err
	}

	o, err := putOrganization(tx, m, c.Organization, c.Roles)
	if err != nil {
		return nil, err
	}

	advanceReviews(tx, m)
	return o, nil
}

// putOrganization checks and writes an organization and its group. It returns the organization as it is stored.
func putOrganization(tx *store.Tx, m Meta, o iam.Organization, roles []iam.ID) (iam.Organization, error) {
	old, _ := tx.Organization(o.ID)
	o.Admins = iam.SortedIDs(o.Admins)
	o.CreatedAt, o.UpdatedAt, o.Version = cmp.Or(old.CreatedAt, m.At), m.At, m.Index
	o.SignOut = old.SignOut
	o.ImportKey = cmp.Or(old.ImportKey, o.ImportKey)
	if err := checkOrganization(tx, old, o); err != nil {
		return o, err
	}

	err := tx.Attempt(func() error {
		hadAdmin := o.Disabled && !old.Disabled && hasAdmin(tx, iam.ID{}, false)
		tx.PutOrganization(o)
		if hadAdmin && !hasAdmin(tx, iam.ID{}, false) {
			return iam.Errorf(iam.Conflict, "The last active administrator belongs to this organization. "+
				"Create another administrator first.")
		}
		return putOrganizationGroup(tx, m, o, iam.SortedIDs(roles))
	})
	if err != nil {
		return o, err
	}

	if o.Provider != old.Provider {
		hideButtonOf(tx, m, o)
	}
	for _, admin := range iam.Without(old.Admins, o.Admins) {
		endLinksBy(tx, m, admin)
	}

	grantedToOrganization(tx, m, old, o)
	if o.Disabled != old.Disabled {
		o.SignOut = signOutMembers(tx, m, o, iam.OrganizationSignOut{})
		tx.PutOrganization(o)
	}
	return o, nil
}

func putOrganizationGroup(tx *store.Tx, m Meta, o iam.Organization, roles []iam.ID) error {
	old, exists := tx.Group(o.ID)
	if exists && slices.Equal(old.Roles, roles) {
		return nil
	}

	g := old
	g.ID, g.Organization, g.Name, g.Roles, g.Fed = o.ID, o.ID, o.GroupName(), roles, o.Fed
	g.CreatedAt, g.UpdatedAt, g.Version = cmp.Or(old.CreatedAt, m.At), m.At, m.Index
	return replaceGroup(tx, m, old, g)
}

func checkOrganization(tx *store.Tx, old, o iam.Organization) error {
	if err := o.Check(); err != nil {
		return err
	}

	switch {
	case old.ID.IsZero():
		if err := checkNewOrganization(tx, o); err != nil {
			return err
		}
	case old.Name != o.Name:
		return iam.Invalid("name", "can't be changed, because applications know the organization's groups by it")
	case old.Disabled && old.SignOut != nil && !o.Disabled:
		return iam.Errorf(iam.Conflict, "The sessions of this organization are still being ended. Try again in a moment.")
	}

	for _, id := range iam.Without(o.Admins, old.Admins) {
		if u, _ := tx.User(id); u.Organization != o.ID {
			return iam.Invalid("admins", "must have only accounts of the organization")
		}
	}

	if o.Provider == old.Provider {
		return nil
	}
	return cmp.Or(checkProviderMayLeave(tx, old), checkProviderMayJoin(tx, o))
}

func checkNewOrganization(tx *store.Tx, o iam.Organization) error {
	if _, taken := tx.OrganizationByName(o.Name); taken {
		return iam.Errorf(iam.Conflict, "An organization with this name already exists.").Breaks(iam.RuleTaken)
	}
	if _, isGroup := tx.Group(o.ID); isGroup {
		return iam.Errorf(iam.Conflict, "A new organization can't have this id, because a group has it.")
	}
	if tx.OrganizationCount() >= iam.MaxOrganizations {
		return iam.Errorf(iam.Conflict, "There are %d organizations, which is the limit.", iam.MaxOrganizations)
	}
	if err := checkClaimsAreFree(tx); err != nil {
		return err
	}

	namesakes := tx.GroupsBeginningWith(o.NameOfGroup(""), 1)
	if g, exists := tx.GroupByName(o.GroupName()); exists {
		namesakes = append(namesakes, g)
	}
	if len(namesakes) > 0 {
		return iam.Errorf(iam.Conflict, "The group %q has a name that this organization needs. Rename the group first.",
			namesakes[0].Name).Breaks(iam.RuleTaken)
	}
	return nil
}

// checkClaimsAreFree keeps the first organization from taking a claim away from an application that relies on it.
func checkClaimsAreFree(tx *store.Tx) error {
	if tx.OrganizationCount() > 0 {
		return nil
	}

	clients := tx.Clients(iam.ID{}, math.MaxInt32)
	if i := slices.IndexFunc(clients, iam.Client.MapsOrganizationClaim); i >= 0 {
		return iam.Errorf(iam.Conflict, "The client %q has its own claim org_id or org_name. With organizations, "+
			"only Keystone sets these claims. Rename the claim first, in the client and in its application.",
			clients[i].ClientID)
	}
	return nil
}

// checkProviderMayLeave keeps a company's provider from becoming one of the cluster's own, whose people are no outsiders.
func checkProviderMayLeave(tx *store.Tx, o iam.Organization) error {
	if p, exists := tx.Provider(o.Provider); exists && !p.Disabled {
		return iam.Errorf(iam.Conflict, "Disable or delete the provider %s first. Without its organization, "+
			"it could create accounts that are no outsiders.", p.Name)
	}
	return nil
}

func checkProviderMayJoin(tx *store.Tx, o iam.Organization) error {
	if o.Provider.IsZero() {
		return nil
	}

	p, exists := tx.Provider(o.Provider)
	other, taken := tx.OrganizationOfProvider(o.Provider)
	switch {
	case !exists:
		return iam.Invalid("provider", "must be an identity provider that exists")
	case !p.MayOwnAccounts():
		return iam.Invalid("provider", "must be an OpenID or SAML provider at which not everybody can get an account")
	case taken:
		return iam.Errorf(iam.Conflict, "The provider %s belongs to the organization %s.", p.Name, other.Name).
			Breaks(iam.RuleTaken)
	}

	people := slices.Concat(tx.LinkedUsers(p.ID, iam.ID{}, math.MaxInt), tx.OwnedUsers(p.ID, iam.ID{}, math.MaxInt))
	for _, id := range people {
		if err := checkPersonMayJoin(tx, o, p, id); err != nil {
			return err
		}
	}
	return nil
}

// checkPersonMayJoin looks at one of the people of a provider that is to become an organization's.
func checkPersonMayJoin(tx *store.Tx, o iam.Organization, p iam.Provider, user iam.ID) error {
	u, _ := tx.User(user)
	if u.Organization != o.ID {
		return iam.Errorf(iam.Conflict, "The provider %s opens accounts outside this organization, such as %s. "+
			"First move them into the organization, and then give it the provider.", p.Name, u.Username)
	}

	for _, id := range u.Groups {
		if g, _ := tx.Group(id); g.Provider == p.ID && g.Organization != o.ID {
			return iam.Errorf(iam.Conflict, "The provider %s fills groups outside this organization, such as %q. "+
				"First delete them, or take them from the provider.", p.Name, g.Name)
		}
	}
	return nil
}

// hideButtonOf keeps the sign-in page from telling everybody of an organization that has just got its provider.
func hideButtonOf(tx *store.Tx, m Meta, o iam.Organization) {
	if p, exists := tx.Provider(o.Provider); exists && !p.HideButton {
		p.HideButton, p.Version = true, m.Index
		tx.PutProvider(p)
	}
}

// grantedToOrganization records what the audit entries of the organization's group don't show.
func grantedToOrganization(tx *store.Tx, m Meta, was, is iam.Organization) {
	id := is.ID.String()
	username := func(id iam.ID) string {
		u, _ := tx.User(id)
		return cmp.Or(u.Username, id.String())
	}
	providerNames := func(o iam.Organization) []string {
		p, _ := tx.Provider(o.Provider)
		return slices.DeleteFunc([]string{p.Name}, func(name string) bool { return name == "" })
	}
	same := func(name string) string { return name }

	granted(tx, m, "organization.admins_changed", id, difference(was.Admins, is.Admins, username))
	granted(tx, m, "organization.provider_changed", id, difference(providerNames(was), providerNames(is), same))

	switch {
	case is.Disabled && !was.Disabled:
		granted(tx, m, "organization.disabled", id, []string{is.Name})
	case was.Disabled && !is.Disabled:
		granted(tx, m, "organization.enabled", id, []string{is.Name})
	}
}

// ContinueOrganizationSignOut signs out more people of a disabled organization, if PutOrganization found too many for one
// command. It is repeated until the organization's SignOut is nil. Meanwhile access.Admit refuses them all.
type ContinueOrganizationSignOut struct {
	ID iam.ID `cbor:"1,keyasint"`
}

func (*ContinueOrganizationSignOut) event() Event { return Event{} }

// Validate implements Command.
func (*ContinueOrganizationSignOut) Validate() error { return nil }

func (c *ContinueOrganizationSignOut) apply(tx *store.Tx, m Meta) (any, error) {
	if o, _ := tx.Organization(c.ID); o.SignOut != nil {
		o.SignOut = signOutMembers(tx, m, o, *o.SignOut)
		tx.PutOrganization(o)
	}
	return nil, nil
}

// signOutMembers does to the next accounts of an organization what disabling each of them would do. If the organization
// is enabled again, it only tells the services. It returns what is left to do, or nil.
func signOutMembers(tx *store.Tx, m Meta, o iam.Organization, progress iam.OrganizationSignOut) *iam.OrganizationSignOut {
	m = m.because(iam.CauseOrganizationDisabled)
	members, begun := tx.MembersOf(o.ID, progress.After, maxSignOutWork+1), tx.Changed()

	for i, user := range members {
		if i == maxSignOutWork || tx.Changed()-begun >= maxSignOutWork {
			return &progress
		}

		if o.Disabled {
			endSessionsOf(tx, m, user)
			revokeIssued(tx, m, iam.RevokedUser, user.String())
			dropRequestedEmail(tx, m, user)
		}

		announceMember(tx, m, o, user)
		progress.After = user
	}
	return nil
}

// announceMember writes the audit entry for a person whose access depends on their organization alone.
func announceMember(tx *store.Tx, m Meta, o iam.Organization, user iam.ID) {
	u, _ := tx.User(user)
	u.Organization = iam.ID{}

	switch {
	case staysShutOut(tx, u):
	case o.Disabled:
		granted(tx, m, iam.AuditAccessEnded, user.String(), []string{string(access.OrganizationDisabled)})
	default:
		granted(tx, m, iam.AuditAccessRestored, user.String(), []string{string(access.Admitted)})
	}
}

// DeleteOrganization removes an organization that has no accounts and no clients, with its groups. If there are more
// groups than one command can remove, it must be repeated. Its value is true once the organization is gone.
type DeleteOrganization struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

// maxDeletedGroups bounds the groups that one DeleteOrganization removes.
const maxDeletedGroups = 100

func (c *DeleteOrganization) event() Event { return Event{"organization.deleted", c.ID.String()} }

// Validate implements Command.
func (*DeleteOrganization) Validate() error { return nil }

func (c *DeleteOrganization) apply(tx *store.Tx, m Meta) (any, error) {
	o, exists := tx.Organization(c.ID)
	if !exists {
		return nil, iam.NoSuch("organization")
	}

	groups := append(tx.GroupsOfOrganization(o.ID, iam.ID{}, math.MaxInt), o.ID)
	if err := cmp.Or(unchanged(c.IfVersion, o.Version), checkOrganizationUnused(tx, o, groups)); err != nil {
		return nil, err
	}

	for i, id := range groups {
		if i == maxDeletedGroups {
			return false, nil
		}

		g, _ := tx.Group(id)
		tx.DeleteGroup(id) // without members, nobody loses access
		keepPastAccess(tx, m, accessOfGroup(g))
	}

	tx.DeleteOrganization(o.ID)
	return true, nil
}

func checkOrganizationUnused(tx *store.Tx, o iam.Organization, groups []iam.ID) error {
	if len(tx.MembersOf(o.ID, iam.ID{}, 1)) > 0 {
		return iam.Errorf(iam.Conflict, "This organization still has accounts. Delete or move them first.")
	}
	if clients := tx.ClientsOfOrganization(o.ID, 1); len(clients) > 0 {
		client, _ := tx.Client(clients[0])
		return iam.Errorf(iam.Conflict, "The client %q belongs to this organization. Delete it first.", client.ClientID)
	}

	for _, id := range groups {
		if err := checkNotInRules(tx, "group", id); err != nil {
			return err
		}
	}
	return checkProviderMayLeave(tx, o)
}

// checkOrganizationGroup is asked before a group is written, so that an import can refuse a single row.
func checkOrganizationGroup(tx *store.Tx, old, g iam.Group) error {
	if g.Fed {
		return nil
	}
	if err := access.CheckGroupBelongs(&tx.Reader, old, g); err != nil || g.Organization.IsZero() || !old.ID.IsZero() {
		return err
	}

	const most = iam.MaxGroupsOfOrganization
	if len(tx.GroupsOfOrganization(g.Organization, iam.ID{}, most)) == most {
		return iam.Errorf(iam.Conflict, "The organization has %d groups, which is the limit: delete some first.", most)
	}
	return nil
}

func wholeOrganizationIsFixed() error {
	return iam.Errorf(iam.Conflict, "This group has exactly the accounts of its organization. "+
		"Change an account's organization, or delete the organization, instead.")
}
