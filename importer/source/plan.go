package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
)

// ReadMappedTables reads the details of every table that the mapping may refer to.
func (s *Database) ReadMappedTables(ctx context.Context, conn *pgx.Conn) error {
	s.Catalogue = map[string]*postgres.Relation{}
	for _, shape := range schema.Tables {
		name := s.Mapping.TableName(shape)
		var found *postgres.Relation
		var err error
		switch query := s.Mapping.Tables[shape.Name].Query; {
		case query != "":
			found, err = postgres.DescribeQuery(ctx, conn, shape.Name, query)
		case name != "":
			found, err = postgres.FindRelation(ctx, conn, s.Path, name)
		}

		if s.unlessSkipped(err) != nil {
			return err
		}

		s.Catalogue[shape.Name] = found
	}
	return nil
}

// searchPath chooses the schemas in which to look for tables: the mapping's schema, else the URL's schemas, else the
// database user's search path.
func (s *Database) searchPath(ctx context.Context, conn *pgx.Conn) error {
	if s.Mapping.Schema != "" {
		s.Path = []string{s.Mapping.Schema}
	}
	if len(s.Path) > 0 {
		return nil
	}
	return conn.QueryRow(ctx, "SELECT current_schemas(false)::text[]").Scan(&s.Path)
}

// MakePlan decides what is read, and who may sign in. It fails if the database does not fit the mapping.
func (s *Database) MakePlan(ctx context.Context, conn *pgx.Conn) error {
	if err := s.ReadMappedTables(ctx, conn); err != nil {
		return err
	}
	if err := s.PlanTables(ctx, conn); err != nil {
		return err
	}
	if err := s.planGates(ctx, conn); err != nil {
		return err
	}

	if !s.SkipsMisfits {
		if err := s.PlanSideTables(ctx, conn); err != nil {
			return err
		}
		if err := s.PlanQueries(ctx, conn); err != nil {
			return err
		}

		s.planEnds()
		s.PlanAdministrators()
	}

	if s.Mapping.Drafted != nil {
		s.NeedsPolling = s.Mapping.Drafted.NeedsPolling
	}
	return s.identify(ctx, conn)
}

// PlanTables chooses the tables and their columns.
func (s *Database) PlanTables(ctx context.Context, conn *pgx.Conn) error {
	s.Tables = map[*schema.Table]*Table{}
	if s.SkipsMisfits {
		s.planAccountsThatFit()
		return nil
	}

	for _, shape := range schema.Tables {
		found, name := s.Catalogue[shape.Name], s.Mapping.TableName(shape)
		switch {
		case name == "":
			if shape == schema.Users {
				return fmt.Errorf("the mapping leaves out the table \"users\", which every import needs. %s", cmp.Or(s.Hints.OtherSchemas, strings.TrimSuffix(ChooseUsersTable, ".")))
			}
			continue
		case found == nil && shape.Optional && name == shape.Name && !s.Mapping.RequiresTable(shape):
			continue
		case found == nil:
			return s.notFound(ctx, conn, shape, name)
		}

		t, err := s.tableOf(shape, found)
		if err != nil {
			return err
		}
		if t != nil {
			s.Tables[shape] = t
		}
	}
	return nil
}

// planAccountsThatFit plans the users and the clients. It leaves out a table that does not fit the mapping.
func (s *Database) planAccountsThatFit() {
	for _, shape := range []*schema.Table{schema.Users, schema.Clients} {
		if found := s.Catalogue[shape.Name]; found != nil {
			if t, _ := s.tableOf(shape, found); t != nil {
				s.Tables[shape] = t
			}
		}
	}
}

// PlanSideTables plans the tables that depend on the users' table: those of an export, and those of second factors.
func (s *Database) PlanSideTables(ctx context.Context, conn *pgx.Conn) error {
	if t := s.Tables[schema.MappedGroups]; t != nil {
		delete(s.Tables, schema.MappedGroups)
		t.Spec = schema.Groups
		s.Tables[schema.Groups] = t
	}

	if err := s.recognizeExport(ctx, conn); err != nil {
		return err
	}
	if err := s.planFactorOwners(ctx, conn); err != nil {
		return err
	}
	if err := s.planExportTables(ctx, conn); err != nil {
		return err
	}
	return s.planAPIKeys(ctx, conn)
}

// PlanAdministrators decides whether the source's administrators become those of Keystone.
func (s *Database) PlanAdministrators() {
	for _, t := range s.Tables {
		t.Elsewhere = !s.Mapping.Administrators
	}
}

// Hints improve the advice in errors about a table or column that is missing.
type Hints struct {
	HasOtherName map[string]bool // the documented tables that the database seems to have under other names
	OtherSchemas string          // a sentence about accounts in other schemas, or ""
}

const useGuessedMapping = "Keystone has recognized other tables with this data. Run \"keystone import mapping > mapping.yaml\", check that file, and pass it to --mapping"

// notFound returns the error for a missing table. It says where the table was looked for, and whether another schema
// has it.
func (s *Database) notFound(ctx context.Context, conn *pgx.Conn, shape *schema.Table, name string) error {
	var elsewhere, path string
	err := conn.QueryRow(ctx, `
		SELECT coalesce((SELECT n.nspname::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		         WHERE c.relname = $1 AND c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1 LIMIT 1), ''),
		       array_to_string($2::text[], ', ')`, name, s.Path).Scan(&elsewhere, &path)
	if err != nil {
		return err
	}

	where := "the schema " + s.Mapping.Schema
	if s.Mapping.Schema == "" {
		switch len(s.Path) {
		case 0:
			where = "PostgreSQL's search path, which is empty"
		case 1:
			where = "the schema " + path
		default:
			where = "the schemas " + path
		}
	}

	if elsewhere != "" {
		return fmt.Errorf("there is no table %q in %s, but there is one in the schema %s: set --schema to that schema", name, where, elsewhere)
	}

	advice := "If the table has another name, put that name in a mapping file (see keystone import mapping)"
	if s.Hints.HasOtherName[shape.Name] {
		advice = useGuessedMapping
	}
	if name != shape.Name || s.Mapping.RequiresTable(shape) {
		advice = "Correct that name in the mapping file"
	}
	if hint := s.Hints.OtherSchemas; shape == schema.Users && hint != "" {
		advice += ". " + hint
	}
	if shape != schema.Users {
		advice += ". To skip the table instead, set its name to \"\" in that file"
	}
	return fmt.Errorf("there is no table %q in %s. %s", name, where, advice)
}

// tableOf chooses the columns to read. It returns nil if an optional table lacks an essential column.
func (s *Database) tableOf(shape *schema.Table, found *postgres.Relation) (*Table, error) {
	t := &Table{Spec: shape, Relation: found, At: map[string]int{}}
	var forbidden []string
	for _, f := range shape.Fields {
		name := s.Mapping.ColumnName(shape, f.Name)
		a, ok := found.Find(name)

		switch {
		case s.SkipsMisfits && !a.Readable && f.Name != "id":
			continue
		case ok && !a.Readable:
			forbidden = append(forbidden, name)
		case ok:
			t.At[f.Name] = len(t.Columns)
			t.Columns = append(t.Columns, name)
			continue
		case name != "" && (name != f.Name || s.Mapping.RequiresColumn(shape, f.Name)):
			return nil, fmt.Errorf("there is no column %s in the table %s, but the mapping uses that column for %s.%s", name, found.Name, shape.Name, f.Name)
		}

		if f.Essential && shape.Optional && !ok {
			return nil, nil
		}
		if f.Essential && !ok && name != "" && s.Hints.HasOtherName[shape.Name] {
			return nil, fmt.Errorf("there is no column %s in the table %s. %s", f.Name, found.Name, useGuessedMapping)
		}
		if shape == schema.Users && f.Name == "password_hash" && !ok && name != "" {
			return nil, fmt.Errorf("there is no column password_hash in the table %s. Write a mapping file with keystone import mapping, and check "+
				`its column for passwords. If your application has no passwords, that file must have password_hash: ""`, found.Name)
		}
		if f.Essential && !ok && (name != "" || f.Form == schema.AsID) {
			return nil, fmt.Errorf("there is no column %s in the table %s, and users cannot be imported without it. Put the column's real name in a mapping file (see keystone import mapping)", f.Name, found.Name)
		}

		t.Missing = append(t.Missing, f.Name)
	}

	if len(forbidden) > 0 {
		grant := fmt.Sprintf("GRANT SELECT ON %s TO %s", t.SQL(), pgx.Identifier{s.User}.Sanitize())
		what := fmt.Sprintf("%s of the table %s", strings.Join(forbidden, ", "), found.Name)
		if len(t.Columns) == 0 {
			what = "the table " + found.Name
		}
		return nil, fmt.Errorf("the user %q is not allowed to read %s. Connect as another user, or run this statement as the table's owner: %s", s.User, what, grant)
	}

	if shape == schema.Users && slices.Contains(t.Missing, "username") && slices.Contains(t.Missing, "email") {
		return nil, fmt.Errorf("the table %s has no column called \"username\" or \"email\". People need a username or an email address to sign in. "+
			"Put the column's real name in a mapping file (see keystone import mapping)", found.Name)
	}
	if s.Config.RuntimeParams["timezone"] != "UTC" {
		t.readTimesInUTC()
	}
	if err := cmp.Or(s.planNamedFields(t), s.keysOf(t)); err != nil {
		return nil, err
	}
	return t, nil
}

// unlessSkipped returns the error about one part of the mapping, or nil if the plan goes on without that part.
func (s *Database) unlessSkipped(err error) error {
	if err != nil && s.SkipsMisfits && !postgres.IsAway(err) {
		return nil
	}
	return err
}

// Followed returns the tables whose changes a sync follows, which are all tables that an import reads.
func (s *Database) Followed(sessions bool) (all []*Table) {
	for _, shape := range schema.SendOrder {
		if shape == schema.Tokens && !sessions {
			continue
		}

		for _, part := range append([]*schema.Table{shape}, shape.RowKind().Parts...) {
			if t := s.Tables[part]; t != nil {
				all = append(all, t)
			}
		}
	}
	return append(all, s.beside...)
}

// ChooseUsersTable is the advice for a table of users that seems to be the wrong one.
const ChooseUsersTable = "To import another table, write a new mapping with keystone import mapping --users-table NAME."
