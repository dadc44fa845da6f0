package source

import (
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

// A mapping may name columns for the users' organization, phone number, locale and attributes. These fields are
// never guessed, and their columns are kept apart from Table.Columns, so that a column such as "status" still restricts access.

// namedField is one of these fields, with the column that a mapping has for it.
type namedField struct {
	Field  string
	Column postgres.Column
}

// planNamedFields finds the columns of a table's named fields.
func (s *Database) planNamedFields(t *Table) error {
	for _, field := range s.Mapping.NamedFields(t.Spec) {
		name := s.Mapping.ColumnName(t.Spec, field)
		column, exists := t.Relation.Find(name)

		switch {
		case column.Readable:
			t.Named = append(t.Named, namedField{field, column})
		case s.SkipsMisfits:
		case exists:
			return fmt.Errorf("the user %q is not allowed to read %s of the table %s. Connect as another user, "+
				"or run this statement as the table's owner: GRANT SELECT ON %s TO %s",
				s.User, name, t.Relation.Name, t.SQL(), pgx.Identifier{s.User}.Sanitize())
		default:
			return fmt.Errorf("there is no column %s in the table %s, but the mapping uses that column for users.%s",
				name, t.Relation.Name, field)
		}
	}

	return nil
}

// sql returns the SQL that reads the value as text. It truncates a huge value, but leaves it too long to be stored.
func (f namedField) sql() string {
	const most = 4096

	text := pgx.Identifier{f.Column.Name}.Sanitize() + "::text"
	if f.Column.Type == "bytea" {
		text = "encode(" + pgx.Identifier{f.Column.Name}.Sanitize() + ", 'escape')"
	}

	return fmt.Sprintf("left(%s, %d)", text, most)
}

// NamedFields returns those of the profile. It never returns nil, because an empty list tells the cluster to keep all
// values.
func (t *Table) NamedFields() []string {
	fields := make([]string, 0, len(t.Named))
	for _, f := range t.Named {
		if iam.IsProfileField(f.Field) {
			fields = append(fields, f.Field)
		}
	}

	return fields
}

// NamedColumns returns the source's names of the named fields.
func (t *Table) NamedColumns() (columns []string) {
	for _, f := range t.Named {
		columns = append(columns, f.Column.Name)
	}

	return naming.Distinct(columns)
}

// withNamedFields adds the values of a row's named fields to its profile. An invalid value counts as an empty one.
func (r *Row) withNamedFields(c api.ProfileChange) api.ProfileChange {
	fields := r.Table.NamedFields()
	if len(fields) == 0 {
		return c
	}

	source := iam.Profile{Attributes: map[string]string{}}
	for i, f := range r.Table.Named {
		switch text := strings.TrimSpace(r.namedValues[i]); {
		case text == "", !iam.IsProfileField(f.Field):
		case f.Field == iam.PhoneField:
			source.Phone = r.phone(text)
		case f.Field == iam.LocaleField:
			source.Locale = r.locale(text)
		default:
			source.Attributes[strings.TrimPrefix(f.Field, iam.AttributePrefix)] = text
		}
	}

	change := iam.ProfileChange(c)
	profile, leftOut := change.Profile().WithFields(fields, source)
	for _, field := range leftOut {
		r.keep(field, "was left out, because it is too long or has characters that are not allowed")
	}

	return api.ProfileChange(change.WithExtension(profile))
}

// readOrganization sets a user's organization, if the mapping has a column for it. An export names every organization,
// so its other users have none.
func (r *Row) readOrganization(u *api.ImportUser) {
	if r.hasUnclearOrganization {
		u.Organization = nil
		return
	}

	for i, f := range r.Table.Named {
		switch f.Field {
		case mapping.OrganizationField:
			u.Organization = new(strings.ToValidUTF8(r.namedValues[i], "?"))
		case mapping.OrganizationTitleField:
			u.OrganizationTitle = new(strings.ToValidUTF8(r.namedValues[i], "?"))
		}
	}

	if u.Organization == nil && r.Table.isExported {
		u.Organization = new("")
	}
}

func (r *Row) phone(text string) string {
	number := typed.Phone(text)
	if iam.CheckPhone(number) != nil {
		r.keep(iam.PhoneField, "was left out: it must begin with + and the country code")
		return ""
	}

	return number
}

func (r *Row) locale(text string) string {
	profile := iam.Profile{Locale: strings.ReplaceAll(text, "_", "-")}
	if len(profile.CheckExtension()) > 0 {
		r.keep(iam.LocaleField, "was left out: it must be a language tag such as en or de-AT")
		return ""
	}

	return profile.Locale
}
