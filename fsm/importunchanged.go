package fsm

import (
	"reflect"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// This file tells "keystone import verify" which fields the source has not changed since their last import. If such a
// field differs, it was changed in Keystone, and another import would leave it as it is.

// fieldsOfParts has the API's names of the fields in each part of a row.
type fieldsOfParts [][]string

var (
	fieldsOfScopeParts = fieldsOfParts{partName: {"name"}, partText: {"description", "resource"}}
	fieldsOfRoleParts  = fieldsOfParts{partName: {"name"}, partText: {"description"}, partScopes: {"scopes"}}
	fieldsOfGroupParts = fieldsOfParts{
		groupNamePart:    {"name"},
		groupTextPart:    {"description"},
		groupRolesPart:   {"roles"},
		groupParentsPart: {"parents"},
		groupSourcePart:  {"provider", "external_id"},
	}
)

func (f fieldsOfParts) unchanged(now, was []byte) (fields []string) {
	for part, names := range f {
		if markAt(now, part) == markAt(was, part) {
			fields = append(fields, names...)
		}
	}
	return fields
}

// namesInExports are the names of the fields that the API lacks, or calls otherwise. A password has none,
// because its dates say which side has changed it.
var namesInExports = map[string]string{
	goName.DirectoryName:   "directory_name",
	goName.OwningDirectory: "owning_directory",
	goName.Hold:            "hold",
	goName.MustConfirm:     "must_confirm",
	goName.ConfirmedApart:  "confirmed_apart",
	goName.LockedUntil:     "locked_until",
	goName.SecretHash:      "client_secret_hash",
	goName.Registrant:      "registrant",
	goName.ManageDigest:    "registration_token_digest",
	goName.ClientID:        "", // it may have been chosen in a conflict
}

// namesOfUnchanged returns the names in which no field has changed. Several fields can share a name.
func namesOfUnchanged[R any](fields []*iam.Field[R], changed changedFields) []string {
	var all, others []string
	for _, f := range fields {
		name, isSpecial := namesInExports[f.Go]
		if !isSpecial {
			name = f.Name
		}

		all = append(all, name)
		if name == "" || changed.has(f.Go) {
			others = append(others, name)
		}
	}
	return iam.Without(all, others)
}

// UnchangedFields returns the fields that are as at the last import. named are those of the profile that a mapping names.
func (row ImportedUser) UnchangedFields(rec iam.Imported, named []string) (unchanged []string) {
	if rec.Source == "" {
		return nil
	}

	source := sourceWithEverything
	if named != nil {
		source = (&ImportBatch{NamesFields: true, ProfileFields: named}).sourceOfUsers()
	}

	rec = convertedUserRecord(rec, source, row, iam.Profile{})
	fields := source.fields(row.User.Profile, iam.Profile{})
	unchanged = namesOfUnchanged(fields, markUser(&rec, fields, row))

	if row.Organization != nil && !row.movesSince(rec) {
		unchanged = append(unchanged, "organization")
	}
	if row.Administers == rec.Administers {
		unchanged = append(unchanged, "administers_organization")
	}
	return unchanged
}

var sourceWithEverything = new(ImportBatch).sourceOfUsers()

// WasDisabledAtSource tells whether a user's row was disabled at its last import.
func WasDisabledAtSource(rec iam.Imported) bool { return userMark(rec, goName.Active) == iam.NoValue }

// HadHash tells whether the source had this password hash at the user's last import.
func HadHash(rec iam.Imported, hash string) bool {
	return userMark(rec, goName.PasswordHash) == markOfHash(hash)
}

// HadRestrictions tells whether the source had an expiry date, and demanded a new password, at the user's last import.
func HadRestrictions(rec iam.Imported) (expiry, mustChange bool) {
	rec = convertedUserRecord(rec, sourceWithEverything, ImportedUser{}, iam.Profile{})
	return rec.Mark(goName.ExpiresAt) != iam.NoValue, rec.Mark(goName.MustChangePassword) != iam.NoValue
}

// HadRoles tells whether the source had these roles at the user's last import.
func HadRoles(rec iam.Imported, roles []string) bool {
	return slices.Contains(ImportedUser{Roles: roles}.UnchangedFields(rec, nil), "roles")
}

// UnchangedFields returns the fields that are as at the last import.
func (row ImportedClient) UnchangedFields(rec iam.Imported) []string {
	changed := compareClient(row, iam.Client{}, rec).changed
	unchanged := namesOfUnchanged(importedClientFields, changed)

	isOfSignIn := func(field string) bool {
		_, found := reflect.TypeFor[iam.SignIn]().FieldByName(field)
		return found
	}
	if !slices.ContainsFunc(changed, isOfSignIn) {
		unchanged = append(unchanged, "sign_in")
	}
	return unchanged
}

// UnchangedFields returns the fields that are as at the last import.
func (row ImportedRole) UnchangedFields(rec iam.Imported) []string {
	return fieldsOfRoleParts.unchanged(partsOfRole(row).marks, rec.Marks)
}

// UnchangedFields returns the fields that are as at the last import.
func (row ImportedGroup) UnchangedFields(rec iam.Imported) []string {
	return fieldsOfGroupParts.unchanged(partsOfGroup(row).marks, rec.Marks)
}

// UnchangedScopeFields returns the fields of a scope that are as at the last import.
func UnchangedScopeFields(s iam.Scope, rec iam.Imported) []string {
	fields := fieldsOfScopeParts.unchanged(partsOfScope(s).marks, rec.Marks)
	isUnchanged := func(field, value string) bool { return !hasOldMarks(rec) && rec.Mark(field) == iam.MarkOfText(value) }
	if isUnchanged(goName.Description, s.Description) {
		fields = append(fields, "description")
	}
	if isUnchanged(goName.Resource, s.Resource) {
		fields = append(fields, "resource")
	}
	return fields
}
