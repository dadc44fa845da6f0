package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// PutGroup adds a group, or replaces the group with the same id. Invariant: group names are unique; the group's roles
// and parents exist; nesting has no cycle and at most iam.MaxGroupDepth levels; one administrator remains; no token
// opens an application that its user has lost. It does not write the rows of members. Its value is the iam.Group.
type PutGroup struct {
	Group     iam.Group `cbor:"1,keyasint"`
	IfVersion uint64    `cbor:"2,keyasint,omitempty"` // as in UpdateUser
	// Posix is as in SetPosix.
	Posix iam.PosixChoice `cbor:"600,keyasint,omitzero"`
}

// Revokes implements sometimesRevoking. A new group takes nothing away.
func (c *PutGroup) Revokes() bool { return c.IfVersion != 0 }

func (c *PutGroup) event() Event { return Event{"group.saved", c.Group.ID.String()} }

// Validate implements Command.
func (c *PutGroup) Validate() error {
	if c.Group.ID.IsZero() {
		return iam.Errorf(iam.InternalError, "A group needs an id.")
	}
	return cmp.Or(c.Group.Check(), c.Posix.Check(true))
}

func (c *PutGroup) apply(tx *store.Tx, m Meta) (any, error) {
	g := c.Group
	old, exists := tx.Group(g.ID)
	if exists && c.IfVersion == 0 {
		return nil, iam.Errorf(iam.Conflict, "A group with this id already exists.")
	}
	if err := cmp.Or(unchanged(c.IfVersion, old.Version), checkPosixChoice(tx, posixOwnerOfGroup(g), c.Posix)); err != nil {
		return nil, err
	}

	g.Roles, g.Parents, g.ManagedBy = iam.SortedIDs(g.Roles), iam.SortedIDs(g.Parents), iam.SortedIDs(g.ManagedBy)
	g.CreatedAt, g.UpdatedAt, g.Version = m.At, m.At, m.Index
	if exists {
		g.CreatedAt = old.CreatedAt
	}
	if err := replaceGroup(tx, m, old, g); err != nil {
		return nil, err
	}
	if !c.Posix.IsZero() {
		choosePosix(tx, m, posixOwnerOfGroup(g), c.Posix)
	}
	if exists {
		advanceReviews(tx, m)
	}
	return g, nil
}

// replaceGroup checks and writes a group. old is the zero group for a new one.
func replaceGroup(tx *store.Tx, m Meta, old, g iam.Group) error {
	if err := checkGroup(tx, m, old, g); err != nil {
		return err
	}

	if lacks(g.Roles, old.Roles) || lacks(g.Parents, old.Parents) {
		if err := takeFromMembers(tx, m, g.ID, func() { tx.PutGroup(g) }); err != nil {
			return err
		}
	} else {
		tx.PutGroup(g)
	}

	noteGroupHandedOver(tx, m, old, g)
	old.ID = g.ID // also of a new group: an import can bring back the id of a deleted one
	keepChangedAccess(tx, m, accessOfGroup(old), accessOfGroup(g))
	granted(tx, m, "group.roles_changed", g.ID.String(), difference(old.Roles, g.Roles, roleName(tx)))
	granted(tx, m, "group.protection_changed", g.ID.String(), marked("protected", old.Protected, g.Protected))
	granted(tx, m, "group.parents_changed", g.ID.String(), difference(old.Parents, g.Parents, groupName(tx)))
	granted(tx, m, "group.managers_changed", g.ID.String(), difference(old.ManagedBy, g.ManagedBy, groupName(tx)))
	return nil
}

func checkGroup(tx *store.Tx, m Meta, old, g iam.Group) error {
	if err := g.Check(); err != nil { // an import may have merged it from two valid rows
		return err
	}
	if err := checkOrganizationGroup(tx, old, g); err != nil {
		return err
	}
	if other, taken := tx.GroupByName(g.Name); taken && other.ID != g.ID {
		return iam.Errorf(iam.Conflict, "A group with this name already exists (names are not case-sensitive).").Breaks(iam.RuleTaken)
	}
	if other, taken := tx.GroupOfProvider(g.Provider, g.ExternalID); taken && other.ID != g.ID {
		return iam.Errorf(iam.Conflict, "Another group of the same identity provider already has this external_id.")
	}
	if _, exists := tx.Provider(g.Provider); !exists && !g.Provider.IsZero() && g.Provider != old.Provider {
		return iam.Invalid("provider", "must be an identity provider that exists")
	}
	if old.ID.IsZero() && tx.GroupCount() >= iam.MaxGroups {
		return iam.Errorf(iam.Conflict, "There are %d groups, which is the limit: delete some first.", iam.MaxGroups)
	}
	if old.ID.IsZero() && isUsedID(tx, g.ID) {
		return iam.Errorf(iam.Conflict, "A new group can't have this id, because a role has the same id or a deleted group had it. Roles and groups must all have different ids.")
	}
	if err := checkRoles(tx, g.Roles); err != nil {
		return err
	}

	if lacks(old.Parents, g.Parents) {
		if err := checkNesting(tx, g); err != nil {
			return err
		}
	}
	return checkMembershipLimit(tx, m, old, g)
}

// checkMembershipLimit refuses a limit or a nesting after which a membership could outlast the limit.
func checkMembershipLimit(tx *store.Tx, m Meta, old, g iam.Group) error {
	if err := access.CheckLimitHolds(&tx.Reader, old, g); err != nil || !m.Version.Has(iam.LimitsHoldForPresentMembers) {
		return err
	}
	return access.CheckMembersEndInTime(momentOf(tx, m), old, g)
}

// isUsedID tells whether a new group with that id would be taken for a role, or get the members of a deleted group.
func isUsedID(tx *store.Tx, id iam.ID) bool {
	_, isRole := tx.Role(id)
	return isRole || len(tx.MembersOf(id, iam.ID{}, 1)) > 0
}

func checkNesting(tx *store.Tx, g iam.Group) error {
	if err := checkGroups(tx, "parents", g.Parents); err != nil {
		return err
	}
	if access.HoldingsOf(&tx.Reader, nil, g.Parents)[g.ID] {
		return iam.Invalid("parents", "must not include this group itself or any group inside it")
	}

	above := nestingDepth(g.Parents, func(id iam.ID) []iam.ID {
		parent, _ := tx.Group(id)
		return parent.Parents
	})

	within := nestingDepth([]iam.ID{g.ID}, func(id iam.ID) []iam.ID { return tx.GroupsInside(id, math.MaxInt) })
	if above+within > iam.MaxGroupDepth {
		return iam.Invalid("parents", "must not nest groups more than %d levels deep", iam.MaxGroupDepth)
	}
	return nil
}

// nestingDepth is the length of the longest chain of groups that begins with one of these.
func nestingDepth(level []iam.ID, next func(iam.ID) []iam.ID) (n int) {
	for ; len(level) > 0 && n <= iam.MaxGroupDepth; n++ {
		var following []iam.ID
		for _, id := range level {
			following = append(following, next(id)...)
		}
		level = iam.SortedIDs(following)
	}
	return n
}

func checkGroups(tx *store.Tx, field string, groups []iam.ID) error {
	for _, id := range groups {
		if _, exists := tx.Group(id); !exists {
			return iam.UnknownReference(field, "group")
		}
	}
	return nil
}

// DeleteGroup removes a group that no client names and that has no groups inside. Invariant: as in PutGroup.
type DeleteGroup struct {
	ID        iam.ID `cbor:"1,keyasint"`
	IfVersion uint64 `cbor:"2,keyasint,omitempty"` // as in UpdateUser
}

func (c *DeleteGroup) event() Event { return Event{"group.deleted", c.ID.String()} }

// Validate implements Command.
func (*DeleteGroup) Validate() error { return nil }

func (c *DeleteGroup) apply(tx *store.Tx, m Meta) (any, error) {
	g, exists := tx.Group(c.ID)
	if !exists {
		return nil, noGroup()
	}
	if err := unchanged(c.IfVersion, g.Version); err != nil {
		return nil, err
	}
	if err := removeGroup(tx, m, g.ID); err != nil {
		return nil, err
	}

	advanceReviews(tx, m)
	return nil, nil
}

func removeGroup(tx *store.Tx, m Meta, id iam.ID) error {
	if _, isOrganization := tx.Organization(id); isOrganization {
		return wholeOrganizationIsFixed()
	}
	if err := checkNotInRules(tx, "group", id); err != nil {
		if !m.Agent.IsZero() { // the refusal names a client or a site
			return iam.Errorf(iam.Conflict, "An application or a site uses this group. Ask an administrator of this service.")
		}
		return err
	}
	if len(tx.GroupsInside(id, 1)) > 0 {
		return iam.Errorf(iam.Conflict, "This group contains other groups. Move or delete those groups first.")
	}
	return dropGroup(tx, m, id)
}

// dropGroup deletes a group even if other rows refer to it. It refuses only if the last administrator needs the group.
func dropGroup(tx *store.Tx, m Meta, id iam.ID) error {
	old, _ := tx.Group(id)
	if err := takeFromMembers(tx, m, id, func() { tx.DeleteGroup(id) }); err != nil {
		return err
	}
	keepPastAccess(tx, m, accessOfGroup(old))
	return nil
}

func noGroup() *iam.Error { return iam.NoSuch("group") }

// MaxMemberChanges bounds the people whom one ChangeMembers names.
const MaxMemberChanges = 1000

// maxMemberWork is the number of changed rows after which ChangeMembers stops. The last user may add another 1,400.
const maxMemberWork = 650

// ChangeMembers adds people to a group, and then removes others. It skips users who were deleted or need no change, and
// stops after changing maxMemberWork rows. Invariant: as in UpdateUser. Its value is a MembersOutcome.
type ChangeMembers struct {
	Group  iam.ID   `cbor:"1,keyasint"`
	Add    []iam.ID `cbor:"2,keyasint,omitempty"`
	Remove []iam.ID `cbor:"3,keyasint,omitempty"`
	// IfVersion is the version of the group against which the proposer's permission was checked.
	IfVersion uint64 `cbor:"4,keyasint,omitempty"`
	// Until is when the memberships in Add end, including existing ones unless KeepTerms is set. 0 means never,
	// or with KeepTerms, as long as the group allows.
	Until  iam.Time             `cbor:"360,keyasint,omitempty"`
	Source iam.MembershipSource `cbor:"361,keyasint,omitempty"` // as in CreateUser
	// KeepTerms leaves an active membership unchanged if its terms cover Until; see iam.MembershipTerms.Covers.
	KeepTerms bool `cbor:"215,keyasint,omitempty"`
	// OnlyShorten adds nobody. It brings forward the ends in Add that are later than Until or than the group allows.
	OnlyShorten bool `cbor:"1900,keyasint,omitempty" since:"13"`
	// Reason is why the actor makes the change. Only the audit log keeps it.
	Reason string `cbor:"1760,keyasint,omitempty"`
}

// MembersOutcome is the result of ChangeMembers.
type MembersOutcome struct {
	Added   int `cbor:"1,keyasint,omitempty"`
	Removed int `cbor:"2,keyasint,omitempty"`
	Done    int `cbor:"3,keyasint,omitempty"`   // how many users were processed: Add first, then Remove
	Updated int `cbor:"360,keyasint,omitempty"` // members whose end has changed
	// Until is when the new memberships end, if the group's limit has decided that.
	Until iam.Time `cbor:"1760,keyasint,omitempty"`
}

func (c *ChangeMembers) event() Event { return Event{"group.members_changed", c.Group.String()} }

// Validate implements Command.
func (c *ChangeMembers) Validate() error {
	if len(c.Add)+len(c.Remove) > MaxMemberChanges {
		return iam.Errorf(iam.InternalError, "Keystone can add or remove at most %d group members at a time.", MaxMemberChanges)
	}
	return cmp.Or(checkMoments(moment{"until", c.Until}), checkReason(c.Reason))
}

func (c *ChangeMembers) apply(tx *store.Tx, m Meta) (any, error) {
	g, exists := tx.Group(c.Group)
	if !exists {
		return nil, noGroup()
	}
	if err := unchanged(c.IfVersion, g.Version); err != nil {
		return nil, err
	}
	if g.IsWholeOrganization() {
		return nil, wholeOrganizationIsFixed()
	}

	m.givenReason = c.Reason
	var out MembersOutcome
	if err := tx.Attempt(func() error { return c.changeUsers(tx, m, &out) }); err != nil {
		return nil, err
	}
	return out, nil
}

func (c *ChangeMembers) changeUsers(tx *store.Tx, m Meta, out *MembersOutcome) error {
	begun := tx.Changed()
	for i, id := range slices.Concat(c.Add, c.Remove) {
		if tx.Changed()-begun >= maxMemberWork {
			break
		}

		out.Done++
		old, exists := tx.User(id)
		var err error
		switch {
		case !exists:
		case i < len(c.Add) && c.OnlyShorten:
			err = c.shortenMembership(tx, m, old, out)
		case i < len(c.Add):
			err = c.addMember(tx, m, old, out)
		case slices.Contains(old.Groups, c.Group):
			u := old
			u.Groups = without(old.Groups, c.Group)
			out.Removed++
			err = regroupUser(tx, m, old, u, c.Source)
		}

		if err != nil {
			return err
		}
	}
	return nil
}

// addMember makes a user a member until c.Until. An active membership that already has this end stays unchanged, and
// keeps its source.
func (c *ChangeMembers) addMember(tx *store.Tx, m Meta, old iam.User, out *MembersOutcome) error {
	u, isMember := old, slices.Contains(old.Groups, c.Group)

	terms := access.TermsOf(&tx.Reader, old, c.Group)
	switch {
	case !isMember:
		u.Groups = append(slices.Clone(old.Groups), c.Group)
		out.Added++
	case access.StateOfMembership(&tx.Reader, old.ID, terms) != access.MembershipActive:
		out.Added++
	case terms.Until == c.Until, c.KeepTerms && terms.Covers(c.Until):
		return nil
	case terms.Source == iam.SourceProvider:
		return providerDecidesEnd()
	default:
		out.Updated++
	}

	limit := access.LimitOfMemberships(&tx.Reader, c.Group)
	until := limit.Shorten(c.Until, m.At)
	if leavesEndOpen := c.KeepTerms && c.Until == 0; leavesEndOpen {
		out.Until = until
	} else if err := limit.Check(c.Until, m.At); err != nil {
		return err
	}

	u.ExpiresAt = access.AccountEndWith(momentOf(tx, m), old, c.Group, until)
	u = u.WithTerms(iam.MembershipTerms{ID: c.Group, Until: until})
	return regroupUser(tx, m, old, u, c.Source)
}

// shortenMembership keeps the membership's source, because it gives nothing.
func (c *ChangeMembers) shortenMembership(tx *store.Tx, m Meta, old iam.User, out *MembersOutcome) error {
	terms := access.TermsOf(&tx.Reader, old, c.Group)
	until := access.LimitOfMemberships(&tx.Reader, c.Group).Shorten(c.Until, m.At)
	if !slices.Contains(old.Groups, c.Group) || !iam.EndsLater(terms.Until, until) {
		return nil
	}
	if g, _ := tx.Group(c.Group); terms.Source == iam.SourceProvider && terms.Provider == g.Provider {
		return providerDecidesEnd()
	}

	out.Updated++
	terms.Until = until
	return regroupUser(tx, m, old, old.WithTerms(terms), c.Source)
}

func providerDecidesEnd() *iam.Error {
	return iam.Errorf(iam.Conflict, "An identity provider has put this person into the group, "+
		"so you can't set an end time for the membership in Keystone. Change the membership at the provider.")
}

// regroupUser writes a user of whom only the groups change, and perhaps the end that follows them.
func regroupUser(tx *store.Tx, m Meta, old, u iam.User, source iam.MembershipSource) error {
	followOrganization(tx, old, &u)
	if err := settleGroups(tx, old, &u); err != nil {
		return err
	}

	settleMemberships(tx, m, old, &u, source)
	if err := checkChange(tx, m, old, u); err != nil {
		return err
	}

	u = changeUser(tx, m, old, u, byCommand)
	followRegroupingAfterWrite(tx, m, old, u)
	return nil
}

// settleGroups checks the groups that a user joins, and drops those that were deleted.
func settleGroups(tx *store.Tx, old iam.User, u *iam.User) error {
	if slices.Equal(old.Groups, u.Groups) {
		return nil
	}
	if err := checkGroups(tx, "groups", iam.Without(u.Groups, old.Groups)); err != nil {
		return err
	}

	u.Groups = slices.DeleteFunc(iam.SortedIDs(u.Groups), func(id iam.ID) bool { _, exists := tx.Group(id); return !exists })
	if len(u.Groups) > iam.MaxGroupsOfUser {
		return iam.Invalid("groups", "must not put a user into more than %d groups", iam.MaxGroupsOfUser)
	}
	return nil
}

// checkMayLeaveGroupsOf is called before a user removes their own link to a provider. It refuses if the user is the last
// administrator and has that role from the provider.
func checkMayLeaveGroupsOf(tx *store.Tx, m Meta, old iam.User, provider iam.ID) error {
	if m.Version.Predates(iam.MembershipsHaveTerms) {
		return leaveFilledGroups(tx, m, old, provider)
	}
	return keepAnAdmin(tx, m, old, access.WithoutMembershipsFrom(&tx.Reader, old, provider))
}

func grantedGroups(tx *store.Tx, m Meta, was, is iam.User) {
	deleted := func(change string) bool { return change == "-" }
	granted(tx, m, "user.groups_changed", is.ID.String(), slices.DeleteFunc(difference(was.Groups, is.Groups, groupName(tx)), deleted))
}

func groupName(tx *store.Tx) func(iam.ID) string {
	return func(id iam.ID) string {
		g, _ := tx.Group(id)
		return g.Name
	}
}

func roleName(tx *store.Tx) func(iam.ID) string {
	return func(id iam.ID) string {
		role, _ := tx.Role(id)
		return role.Name
	}
}
