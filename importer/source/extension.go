package source

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
)

// recognizeExport notes whether the source was written by a Keystone export.
func (s *Database) recognizeExport(ctx context.Context, conn *pgx.Conn) error {
	users := s.Tables[schema.Users]
	table := pgx.Identifier{users.Relation.Schema, "keystone_export"}.Sanitize()

	if users.Relation.Query != "" {
		return nil
	}
	if there, err := schema.HasColumn(ctx, conn, table, "cluster_id"); err != nil || !there {
		return err
	}

	err := conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+table+")").Scan(&s.Exported)
	users.isExported = s.Exported
	return err
}

// extend adds the data from an export's side tables to a page of rows.
func (r *Reader) extend(ctx context.Context, conn *pgx.Conn, t *Table, page []*Row) error {
	beside := t.Spec.RowKind().Beside
	if beside == nil || !t.Native() || t.Relation.Query != "" {
		return nil
	}

	_, err := readBeside(ctx, conn, beside[0], "to_jsonb(beside)::text", page, func(one *Row) any { return &one.extension })
	if err != nil || t.Spec != schema.Users {
		return err
	}

	there, err := readBeside(ctx, conn, schema.FactorsTarget, "factors", page, func(one *Row) any { return &one.factors })
	for _, one := range page {
		if there && one.factors == nil {
			one.factors = []api.ImportFactor{}
		}
	}
	return err
}

// readBeside decodes a JSON value from a side table for each row of a page, if that table exists.
func readBeside(ctx context.Context, conn *pgx.Conn, from *schema.Target, value string, page []*Row, into func(*Row) any) (there bool, err error) {
	table, key := pgx.Identifier{page[0].Table.Relation.Schema, from.Name}.Sanitize(), from.Columns[0].Name
	if there, err = schema.HasColumn(ctx, conn, table, key); err != nil || !there {
		return false, err
	}

	byID, ids := byIDs(page)
	rows, err := conn.Query(ctx, fmt.Sprintf("SELECT %[1]s::text, %[2]s FROM %[3]s beside WHERE %[1]s = ANY ($1::text[]::uuid[])", key, value, table), ids)
	if err != nil {
		return true, err
	}

	var id, text string
	_, err = pgx.ForEachRow(rows, []any{&id, &text}, func() error {
		one := byID[id]
		one.beside = append(one.beside, text)
		one.decode(from.Name, text, into(one))
		return nil
	})
	return true, err
}

// decode parses a JSON column. It refuses the row if the JSON is invalid, because the JSON may restrict access.
func (r *Row) decode(field, text string, into any) {
	if text != "" && json.Unmarshal([]byte(text), into) != nil {
		r.unreadable = true
		r.refuse(field, `this column does not contain valid JSON in the format that "keystone export" writes`)
	}
}

func (r *Row) extendUser(u *api.ImportUser) {
	var more schema.ExportedUser
	r.decode("details", r.extension.Details, &more)
	u.UserDetails = more.UserDetails
	r.readOrganization(u)
	u.Active = u.Active || more.ClosedByTerms
	if more.SuperuserUntilExpiry && !more.ExpiresAt.IsZero() && r.Table.Reads("is_superuser") && !r.Table.Elsewhere {
		u.Superuser = true
	}

	u.Groups = more.Groups
	u.Memberships = more.Memberships
	u.Factors = r.factors
	if r.groups != nil {
		u.Groups = r.groups
	}

	u.Memberships = append(u.Memberships, r.ends...)
	u.ExpiresAt = cmp.Or(r.expires, u.ExpiresAt)
	u.Posix = more.Posix
	u.SSHKeys = more.SSHKeys
	u.PreviousHashes = r.extension.PreviousHashes
	u.ExternalID = cmp.Or(u.ExternalID, r.extension.ExternalID)

	// Restore the original spelling, unless the name was changed in the documented table after the export.
	if naming.Same(r.extension.Username, u.Username) {
		u.Username = r.extension.Username
	}
	if naming.Same(more.Email, u.Email) {
		u.Email = more.Email
	}
}

func (r *Row) extendClient(c api.ImportClient) api.ImportClient {
	var more schema.ExportedClient
	x := &r.extension
	r.decode("details", x.Details, &more)
	r.decode("sign_in", x.SignIn, &c.SignIn)
	c.ClientDetails = more.ClientDetails
	c.TotalRequests = max(c.TotalRequests, more.TotalRequests)
	c.Audiences = x.Audiences
	c.PreviousSecretHash = x.PreviousSecretHash
	c.PreviousSecretUntil = x.PreviousSecretUntil
	if x.DefaultLifetime {
		c.AccessLifetime = 0
	}
	return c
}

// FormerPosix converts a row of former POSIX names.
func (r *Row) FormerPosix() (f api.ImportFormerPosix) {
	r.decode("details", r.must("details"), &f)
	f.ID = r.must("id")
	return f
}

// addTemporaryRoles gives the users of an export the roles that user_roles leaves out. A role with an end date is not
// added if the mapping leaves it out or renames it, because it would arrive without that date.
func (r *Reader) addTemporaryRoles(page []*Row) {
	if r.Source.Tables[schema.UserRoles] == nil {
		return
	}

	names := r.Names[schema.Roles]
	for _, user := range page {
		details := user.extension.Details
		if !strings.Contains(details, "temporary_roles") && !strings.Contains(details, "roles_until_expiry") {
			continue
		}

		var more schema.ExportedUser
		user.decode("details", details, &more)
		for _, id := range more.RolesUntilExpiry {
			if name, exists := names[id]; exists && !more.ExpiresAt.IsZero() && !slices.Contains(user.names, name) {
				user.names = append(user.names, name)
			}
		}

		for _, id := range more.TemporaryRoles {
			name, exists := names[id]
			endsIt := func(m api.ImportMembership) bool { return m.Role == name && !m.Until.IsZero() }
			if exists && slices.ContainsFunc(more.Memberships, endsIt) && !slices.Contains(user.names, name) {
				user.names = append(user.names, name)
			}
		}

		schema.SortByID(user.names, names)
	}
}

// FindCommandLineBan tells whether the source is an export of a cluster that forbids keystone login.
func (s *Database) FindCommandLineBan(ctx context.Context, conn *pgx.Conn) (banned bool, err error) {
	if !s.Exported {
		return false, nil
	}

	settings := s.nameInExport(schema.SettingsTarget)
	var readable bool
	err = conn.QueryRow(ctx, "SELECT has_table_privilege(to_regclass($1), 'SELECT') IS TRUE", settings).Scan(&readable)
	if err == nil && readable {
		err = conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+settings+" WHERE name = $1)", schema.BansCommandLine).Scan(&banned)
	}
	return banned, err
}

// HasWholeProfiles tells whether the rows bring every user's phone number, locale and attributes, as an export does.
func (s *Database) HasWholeProfiles() bool {
	hasSideTable := slices.ContainsFunc(s.beside, func(t *Table) bool { return t.Spec.Name == schema.BesideUsers.Name })
	return s.Exported || hasSideTable
}
