package fsm

import (
	"slices"
	"strconv"

	"github.com/keystone-auth/keystone/internal/iam"
)

// withOwnGroups creates the groups of a user's organization that the row names, as SCIM and providers do. They belong
// to the organization, so the import keeps no record of them.
func (b *importing) withOwnGroups(row ImportedUser) ImportedUser {
	isMissing := func(name string) bool {
		if _, short, _ := iam.SplitOrganizationGroup(name); short == "" {
			return false
		}
		_, exists := b.tx.GroupByName(name)
		return !exists
	}

	isNew := row.Organization != nil && slices.ContainsFunc(b.out.NewOrganizations, func(o NamedOrganization) bool {
		return o.ID == row.Organization.ID && o.Name != row.Organization.Name
	})
	if b.m.Version.Predates(iam.SixImportRules) ||
		(!isNew && !slices.ContainsFunc(row.Groups, isMissing) && !b.needsOtherName(row)) {
		return row
	}

	rec, _ := b.known(iam.ImportUser, row.User.ID)
	if slices.Contains(row.UnchangedFields(rec, nil), "groups") && !row.movesSince(rec) {
		return row // a group that was deleted here stays away
	}

	o, isKnown := b.organizationOfUser(row, rec)
	if !isKnown {
		return row
	}

	// The proposer can't know which name a new organization gets.
	inOrganization := func(name string) string {
		organization, short, _ := iam.SplitOrganizationGroup(name)
		if short != "" && o.CreatedAt == b.m.At && row.Organization != nil && organization == row.Organization.Name {
			return o.NameOfGroup(short)
		}
		return name
	}

	row.Groups, row.Memberships = slices.Clone(row.Groups), slices.Clone(row.Memberships)
	for i := range row.Memberships {
		row.Memberships[i].Group = inOrganization(row.Memberships[i].Group)
	}

	for i := range row.Groups {
		row.Groups[i] = inOrganization(row.Groups[i])
		if organization, short, _ := iam.SplitOrganizationGroup(row.Groups[i]); organization == o.Name && isMissing(row.Groups[i]) {
			b.createOwnGroup(o, short)
		}
	}
	return row
}

// needsOtherName tells whether a row with groups brings a new organization whose name is taken.
func (b *importing) needsOtherName(row ImportedUser) bool {
	if len(row.Groups) == 0 || row.Organization == nil || row.Organization.IsNone() {
		return false
	}

	_, matches := b.findOrganization(row.Organization)
	return matches == 0
}

// organizationOfUser returns the organization that a user will be in. It creates a new one, unless the row is going to
// be refused.
func (b *importing) organizationOfUser(row ImportedUser, rec iam.Imported) (_ iam.Organization, isKnown bool) {
	old, _ := b.tx.User(row.User.ID)
	if !row.movesSince(rec) {
		return b.tx.Organization(old.Organization)
	}

	namesake, hasNamesake := b.tx.UserIDByUsername(row.User.Username)
	addressee, hasAddressee := b.addressHolder(row.User.Email)
	isTaken := (hasNamesake && namesake != old.ID) || (hasAddressee && addressee.ID != old.ID)

	isRefused := (isTaken && b.batch.OnConflict != iam.ConflictRename) || b.whyOrganizationIsUnclear(row, rec) != ""
	if isRefused || row.Organization.IsNone() || b.isHeldByOrganization(old) {
		return iam.Organization{}, false
	}

	o, matches := b.findOrganization(row.Organization)
	if matches == 0 && b.createOrganization(row.Organization.newOrganization(&b.tx.Reader)) == nil {
		return b.tx.Organization(row.Organization.ID)
	}
	return o, matches == 1
}

func (b *importing) createOwnGroup(o iam.Organization, short string) {
	g := iam.Group{
		ID:           iam.DerivedID("imported group", o.ID.String(), iam.Fold(short), strconv.FormatInt(int64(b.m.At), 10)),
		Name:         o.NameOfGroup(short),
		Organization: o.ID,
		CreatedAt:    b.m.At,
		UpdatedAt:    b.m.At,
		Version:      b.m.Index,
	}

	if err := replaceGroup(b.tx, b.m, iam.Group{}, g); err != nil {
		b.note("groups", "the group "+g.Name+" can't be created: "+refusalText(err))
	}
}
