package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file merges the fields of a user. A new row of iam.UserFields needs nothing here.

var (
	importedUserFields = fieldsFromSources(iam.UserFields,
		goName.Organization, goName.Memberships, goName.PasswordChangedAt, goName.CreatedAt, goName.UpdatedAt,
		goName.LastLogin)

	// hasOwnRule are the fields that are more than copied when the source changes them.
	hasOwnRule = []string{
		goName.Email, goName.Verified, goName.Phone, goName.PhoneVerified, goName.Attributes, goName.Roles,
		goName.Groups, goName.PasswordHash, goName.LockedUntil,
	}

	basicUserFields = []string{
		goName.Email, goName.FirstName, goName.LastName, goName.DisplayName, goName.Bio, goName.Active,
		goName.Verified, goName.Superuser, goName.Roles,
	}
)

const shellField = iam.AttributePrefix + iam.ShellAttribute

// userSource says which fields of users a source has. A file is partial, and names the fields of the profile that it
// has. A mapping has all texts, and names the rest of the profile. An export has everything.
type userSource struct {
	isPartial, isMapped bool
	profileFields       []string
	named               []*iam.Field[iam.User]
}

func (c *ImportBatch) sourceOfUsers() userSource {
	s := userSource{isPartial: len(c.PartialFields) > 0, profileFields: c.PartialFields}
	if !s.isPartial {
		s.isMapped, s.profileFields = c.NamesFields || len(c.ProfileFields) > 0, c.ProfileFields
	}

	s.named = slices.DeleteFunc(slices.Clone(importedUserFields), func(f *iam.Field[iam.User]) bool {
		needsNaming := (s.isPartial && iam.IsProfileText(f.Name)) ||
			(!s.hasAllAttributes() && (iam.IsProfileField(f.Name) || f.Go == goName.Attributes))
		return needsNaming && !slices.Contains(s.profileFields, f.Name)
	})

	s.named = withAttributeFields(s.named, s.profileFields)
	return s
}

func (s userSource) hasAllAttributes() bool { return !s.isPartial && !s.isMapped }

// fields returns the fields that the source has for a user with the stored profile here.
func (s userSource) fields(theirs, here iam.Profile) []*iam.Field[iam.User] {
	if !s.hasAllAttributes() || len(theirs.Attributes)+len(here.Attributes) == 0 {
		return s.named
	}

	names := iam.Profile{Attributes: iam.MergeAttributes(theirs.Attributes, here.Attributes)}.AttributeNames()
	for i := range names {
		names[i] = iam.AttributePrefix + names[i]
	}
	return withAttributeFields(s.named, names)
}

func withAttributeFields(fields []*iam.Field[iam.User], names []string) []*iam.Field[iam.User] {
	fields = slices.Clip(fields)
	for _, name := range names {
		if isAttribute(name) {
			fields = append(fields, iam.AttributeField(name))
		}
	}
	return fields
}

func isAttribute(field string) bool { return strings.HasPrefix(field, iam.AttributePrefix) }

// markUser is markFields for a user. An empty external ID says nothing.
func markUser(rec *iam.Imported, fields []*iam.Field[iam.User], row ImportedUser) changedFields {
	u := row.User
	u.PasswordHash, u.Roles, u.Groups = string(row.Hash), standIns(iam.ImportRole, row.Roles), standIns(iam.ImportGroup, row.Groups)
	if u.ExternalID == "" {
		isExternalID := func(f *iam.Field[iam.User]) bool { return f.Go == goName.ExternalID }
		fields = slices.DeleteFunc(slices.Clone(fields), isExternalID)
	}

	return markFields(rec, fields, &u, u.LastLogin, u.PasswordChangedAt, u.CreatedAt, u.UpdatedAt)
}

type userMerge struct{ fieldMerge[iam.User] }

// compareUser marks the fields of a row. old is zero for a new user.
func (b *importing) compareUser(row ImportedUser, old iam.User, rec iam.Imported) *userMerge {
	exists := !old.ID.IsZero()
	m := &userMerge{fieldMerge[iam.User]{
		fields: b.users.fields(row.User.Profile, old.Profile),
		was:    convertedUserRecord(rec, b.users, row, old.Profile),
	}}

	// Only the completed row can enable a user whom an early release disabled for an unreadable row.
	if exists && len(b.batch.Omitted) > 0 && !rec.Unreadable {
		isOmitted := func(f *iam.Field[iam.User]) bool { return slices.Contains(b.batch.Omitted, f.Name) }
		m.fields = slices.DeleteFunc(slices.Clone(m.fields), isOmitted)
	}

	m.start(exists, basicUserFields)
	m.changed = markUser(&m.rec, m.fields, row)
	return m
}

// mergedUser returns the stored user with the fields that the source has changed.
func (b *importing) mergedUser(row ImportedUser, old iam.User, m *userMerge) iam.User {
	u, source := row.User, row.User
	if old.ID.IsZero() {
		u.Seen = 0
		b.firstPassword(&u, &m.rec)
	} else {
		b.alignPasswordDate(&old, row, &m.rec)
		u = old
		m.take(&u, &source, hasOwnRule)
		b.takeAddress(&u, source, m.changed.has(goName.Email), m.changed.has(goName.Verified))
		takePhone(&u, source, m.changed)
		b.takeAttributes(&u, source, m)

		if b.outlivesSource(old, row, m.rec) {
			takeUnsupportedHash(&u, source)
		} else if !row.hasNoPassword() { // otherwise see removePassword
			b.password(&u, source, old, m.changed.has(goName.PasswordHash), &m.rec)
		}

		m.followBan(&u, old, source)
		m.followPasswordExpiry(&u, old, source)
	}

	u.Roles = m.idsOfChangedNames(goName.Roles, old.Roles, func() ([]iam.ID, bool) { return b.rolesNamed(row.Roles) })
	u.Groups = m.idsOfChangedNames(goName.Groups, old.Groups, func() ([]iam.ID, bool) {
		return b.groupsNamed("groups", row.Groups)
	})

	u.ExternalID = cmp.Or(u.ExternalID, source.ExternalID)
	u.CreatedAt = cmp.Or(source.CreatedAt, u.CreatedAt, b.m.At)
	u.UpdatedAt = cmp.Or(max(u.UpdatedAt, source.UpdatedAt), b.m.At)
	u.LastLogin = max(u.LastLogin, source.LastLogin)
	return u
}

// takePhone is takeAddress for the phone number.
func takePhone(u *iam.User, source iam.User, changed changedFields) {
	switch {
	case u.Phone != source.Phone && changed.has(goName.Phone):
		u.Phone, u.PhoneVerified = source.Phone, source.PhoneVerified
	case u.Phone == source.Phone && changed.has(goName.PhoneVerified):
		u.PhoneVerified = source.PhoneVerified
	}
}

// takeAttributes takes each attribute that the source has changed. Only a source that has had a shell for the user can
// loosen a restricted one.
func (b *importing) takeAttributes(u *iam.User, source iam.User, m *userMerge) {
	names := slices.DeleteFunc(slices.Clone(m.changed), func(field string) bool { return !isAttribute(field) })

	isFirstShell := m.changed.has(shellField) && m.was.Mark(shellField) == iam.NoValue
	if isFirstShell && iam.LoosensShell(u.Field(shellField), source.Field(shellField)) {
		names = iam.Without(names, []string{shellField})
		b.note(shellField, "was kept, because it may have been set in Keystone. "+
			"To remove it, set an empty value for the user's attribute "+iam.ShellAttribute)
	}

	if m.changed.has(goName.Attributes) && !b.takesRest { // forget those that neither side has any more
		m.rec.FieldMarks = nil
		for _, name := range source.AttributeNames() {
			m.rec.SetMark(iam.AttributePrefix+name, iam.MarkOfText(source.Attributes[name]))
		}
	}

	if len(names) == 0 {
		return
	}

	u.Profile, names = u.WithFields(names, source.Profile)
	for _, name := range names {
		b.note(name, "was left out, because the user's other attributes leave no room for it")
		m.rec.SetMark(name, iam.Mark{})
	}
}
