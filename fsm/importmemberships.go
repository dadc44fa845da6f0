package fsm

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// ImportedMembership says who gave an imported user one of their roles or groups, and until when.
type ImportedMembership struct {
	Role     string               `cbor:"1,keyasint,omitempty"` // the name of either a role or a group
	Group    string               `cbor:"2,keyasint,omitempty"`
	Source   iam.MembershipSource `cbor:"3,keyasint,omitempty"`
	Provider string               `cbor:"4,keyasint,omitempty"` // its name, only with iam.SourceProvider
	Until    iam.Time             `cbor:"5,keyasint,omitempty"`
}

func checkImportedMemberships(r ImportedUser) error {
	if len(r.Memberships) > 2*iam.MaxGroupsOfUser || len(r.User.Memberships) > 0 {
		return iam.Invalid("memberships", "must have at most %d entries", 2*iam.MaxGroupsOfUser)
	}

	for _, t := range r.Memberships {
		switch {
		case (t.Role == "") == (t.Group == ""):
			return iam.Invalid("memberships", "has an entry with both a role and a group, or with neither. Give each entry exactly one of the two")
		case t.Source > iam.SourceProvider:
			return iam.Invalid("memberships", "has an entry with an invalid value in the field \"source\". Use \"administrator\", \"scim\", \"import\" or \"provider\"")
		case t.Source == iam.SourceProvider && t.Provider == "":
			return iam.Invalid("memberships", "has an entry that comes from an identity provider, but does not name it. Put the name in the field \"provider\"")
		case t.Source != iam.SourceProvider && t.Provider != "":
			return iam.Invalid("memberships", "has an entry that names an identity provider, but has a different source. Remove the field \"provider\" from that entry")
		case !t.Until.IsDate():
			return iam.Invalid("memberships", "must have an end time between the years 1970 and 9998")
		}
	}
	return nil
}

// termsAtSource returns the membership terms of a row, with the local ids of its roles, groups and providers.
func (b *importing) termsAtSource(row ImportedUser) (all []iam.MembershipTerms) {
	for _, theirs := range row.Memberships {
		t := iam.MembershipTerms{Source: theirs.Source, Until: theirs.Until}
		if theirs.Group != "" {
			group, _ := b.tx.GroupByName(theirs.Group)
			t.ID = group.ID
		} else {
			role, _ := b.tx.RoleByName(theirs.Role)
			t.ID = role.ID
		}

		if theirs.Provider != "" {
			p, exists := b.tx.ProviderByName(theirs.Provider)
			t.Provider = p.ID
			if !exists { // nobody is linked to this id; the provider may be there when the row comes again
				t.Provider = iam.DerivedID("missing provider", theirs.Provider)
			}
		}

		if !t.ID.IsZero() {
			all = append(all, t)
		}
	}
	return all
}

// takeMemberships gives a user's roles and groups the terms that the source has set, changed or removed since the last import. Terms
// that were set here stay until the source changes that same membership.
func (b *importing) takeMemberships(u *iam.User, old iam.User, row ImportedUser, rec *iam.Imported) {
	terms := b.termsAtSource(row)
	for _, t := range terms {
		if !u.IsMember(t.ID) || (old.IsMember(t.ID) && slices.Contains(rec.Memberships, t)) {
			continue
		}
		if _, exists := b.tx.Provider(t.Provider); !t.Provider.IsZero() && !exists {
			b.note("memberships", "the user got a role or group from an identity provider that does not exist in Keystone. As a result, the membership grants no access")
		}

		*u = u.WithTerms(t)
		b.withholdWithoutRule(u, t)
	}

	for _, was := range rec.Memberships {
		is := iam.MembershipTerms{ID: was.ID}
		if i := slices.IndexFunc(terms, func(t iam.MembershipTerms) bool { return t.ID == was.ID }); i >= 0 {
			is = terms[i]
		}
		if is != was {
			b.followChangedTerms(u, row, was, is)
		}
	}

	rec.Memberships = terms
	b.withholdOwnGrants(u, old)

	wanted := *u
	settleMembershipsWith(b.tx, b.m, old, u, iam.SourceImport, b.defaultRoles)
	for _, t := range u.Memberships {
		if theirs, _ := wanted.RecordedTerms(t.ID); t.Until != theirs.Until {
			b.noteRule(iam.RuleMaxMembership, "groups", "the membership in the group "+groupName(b.tx)(t.ID)+
				" got an end date, because Keystone limits the length of this group's memberships")
		}
	}
}

// withholdOwnGrants leaves out the memberships that the importing user may not give to themselves, or extend.
func (b *importing) withholdOwnGrants(u *iam.User, old iam.User) {
	if old.ID.IsZero() || old.ID.String() != b.m.Actor {
		return
	}

	for _, group := range access.GrantsForSecondPerson(&b.tx.Reader, old, *u) {
		if old.IsMember(group) {
			*u = u.WithTerms(access.TermsOf(&b.tx.Reader, old, group))
		} else {
			*u = u.WithoutMemberships(func(id iam.ID) bool { return id == group })
		}
		b.note("groups", "your own membership in the group "+groupName(b.tx)(group)+
			" was not added or extended, because that requires a second person. Ask another administrator")
	}
}

// withholdWithoutRule leaves out a membership from a provider that has no rule for it here, because nothing would ever
// take it away.
func (b *importing) withholdWithoutRule(u *iam.User, t iam.MembershipTerms) {
	p, exists := b.tx.Provider(t.Provider)
	if !exists || b.m.Version.Predates(iam.MembershipsNeedRules) || access.HasRuleFor(&b.tx.Reader, p, t.ID) {
		return
	}

	name, flag := "role "+roleName(b.tx)(t.ID), "--add-group-role ROLE=GROUP_DN"
	if g, isGroup := b.tx.Group(t.ID); isGroup {
		if g.Provider != p.ID { // administrators or another provider have taken the group over with its members
			return
		}
		name, flag = "group "+g.Name, "--sync-groups"
	}

	*u = u.WithoutMemberships(func(id iam.ID) bool { return id == t.ID })
	b.note("memberships", "the "+name+" was not imported, because it came from the provider "+p.Name+
		", which has no rule for it in Keystone. To let the provider give it, run: keystone provider update "+
		p.Name+" "+flag)
}

// followChangedTerms updates a membership that the source still lists. It gives the membership again if it has ended here before
// the import learned that the source has prolonged it.
func (b *importing) followChangedTerms(u *iam.User, row ImportedUser, was, is iam.MembershipTerms) {
	role, isRole := b.tx.Role(was.ID)
	group, isGroup := b.tx.Group(was.ID)
	namesGroup := func(name string) bool { return iam.Fold(name) == iam.Fold(group.Name) }
	listed := (isRole && slices.Contains(row.Roles, role.Name)) || (isGroup && slices.ContainsFunc(row.Groups, namesGroup))
	prolonged := was.EndedAt(b.m.At) && !is.EndedAt(b.m.At)
	switch {
	case !listed:
		return
	case u.IsMember(was.ID):
	case prolonged && isRole:
		u.Roles = iam.SortedIDs(append(slices.Clone(u.Roles), was.ID))
	case prolonged && len(u.Groups) < iam.MaxGroupsOfUser:
		u.Groups = iam.SortedIDs(append(slices.Clone(u.Groups), was.ID))
	default:
		return
	}

	*u = u.WithTerms(is)
}

// The code below lets imported users open their own profile; see Settings.ImportDefaultRole.

// givenRoles holds the roles that an import gives to users by default. It is zero if imports give no role.
type givenRoles struct {
	standard iam.ID // the default role
	// imported says that a source has a role of that name. Its applications may give that role rights, so only the source assigns it.
	imported   bool
	ownProfile iam.ID // zero until somebody needs it
}

// maxSearchedRoles bounds the work of rolesForImported. Beyond it, the default role counts as imported.
const maxSearchedRoles = 1000

func (b *importing) rolesForImported() *givenRoles {
	if b.givenRoles != nil {
		return b.givenRoles
	}

	given := &givenRoles{}
	b.givenRoles = given
	settings, _ := b.tx.Settings()
	if !settings.ImportDefaultRole || b.batch.ExactRoles {
		return given
	}

	role, _ := b.tx.RoleByName(settings.DefaultRole)
	given.standard = role.ID
	if role.Name != iam.RoleOwnProfile {
		records := b.tx.ImportedRows(iam.ImportRole, iam.ID{}, maxSearchedRoles)
		given.imported = len(records) == maxSearchedRoles || slices.ContainsFunc(records, func(r iam.Imported) bool { return r.Local() == role.ID })
	}
	return given
}

// owesDefaultRole tells whether giveDefaultRole has yet to look at a user.
func (b *importing) owesDefaultRole(rec iam.Imported) bool {
	given := b.rolesForImported()
	if given.imported {
		return rec.DefaultRole.IsZero()
	}
	return !given.standard.IsZero() && given.standard != rec.DefaultRole
}

// reviewsDefaultRole tells whether a change of the row's roles may call for the default role. It does not if the user
// had no profile after the last valid row, because then an administrator has taken that role away.
func (b *importing) reviewsDefaultRole(old iam.User, m *userMerge) bool {
	if !m.changed.has(ofRoles.field) || b.rolesForImported().standard.IsZero() {
		return false
	}
	return old.ID.IsZero() || m.was.Mark(ofRoles.field) == iam.Mark{} || b.opensProfile(old) || !b.followsLists()
}

func (b *importing) opensProfile(u iam.User) bool {
	subject := access.Resolve(&b.tx.Reader, u)
	return subject.Holds(iam.ScopeReadProfile) && subject.Holds(iam.ScopeWriteProfile)
}

func (b *importing) giveDefaultRole(u *iam.User, rolesChanged bool, rec *iam.Imported) {
	given := b.rolesForImported()
	if given.standard.IsZero() || (!rolesChanged && !b.owesDefaultRole(*rec)) {
		return
	}

	rec.DefaultRole = given.standard
	if u.Robot || b.opensProfile(*u) {
		return
	}

	role := given.standard
	if given.imported {
		if given.ownProfile.IsZero() && !b.takesRest {
			given.ownProfile = b.ownProfileRole()
		}
		role = given.ownProfile
	}

	if !role.IsZero() {
		u.Roles = distinct(append(slices.Clone(u.Roles), role))
	}

	rec.DefaultRole = cmp.Or(role, given.standard)
}

// ownProfileRole finds or creates iam.RoleOwnProfile. It returns zero if a role of that name has other scopes.
func (b *importing) ownProfileRole() iam.ID {
	var scopes []iam.ID
	for _, name := range []string{iam.ScopeReadProfile, iam.ScopeWriteProfile} {
		if scope, exists := b.tx.ScopeByName(name); exists {
			scopes = append(scopes, scope.ID)
		}
	}

	role, exists := b.tx.RoleByName(iam.RoleOwnProfile)
	if len(iam.Without(role.Scopes, scopes)) > 0 {
		return iam.ID{}
	}

	if !exists {
		role = iam.Role{
			ID:          iam.DerivedID(iam.RoleOwnProfile, strconv.FormatInt(int64(b.m.At), 10)),
			Name:        iam.RoleOwnProfile,
			Description: "Lets imported users read and change their own profile",
			Scopes:      distinct(scopes),
			CreatedAt:   b.m.At,
			UpdatedAt:   b.m.At,
			Version:     b.m.Index,
		}

		b.tx.PutRole(role)
	}
	return role.ID
}
