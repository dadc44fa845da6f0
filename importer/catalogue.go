package importer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// relation is a table or view of the source as its catalogue has it.
type relation struct {
	schema, name string
	query        string // in place of a name
	isTable      bool   // false for views and foreign tables, which have no keys in the catalog
	columns      []attribute
	unique       [][]string // columns of each unique index, the shortest first
	primary      bool       // the first of them is the primary key, and one column
}

// attribute is a column of the source.
type attribute struct {
	name     string
	kind     string // as PostgreSQL writes the type, without its length
	category string // of the type, in one letter: see typcategory of pg_type
	nullable bool
	readable bool
}

// where names the relation in messages.
func (r *relation) where() string {
	if r.query != "" {
		return "an SQL query in the --mapping file"
	}
	return r.schema + "." + r.name
}

func (r *relation) find(name string) (attribute, bool) {
	i := slices.IndexFunc(r.columns, func(a attribute) bool { return a.name == name })
	if i < 0 {
		return attribute{}, false
	}
	return r.columns[i], true
}

func (r *relation) has(name string) bool {
	_, ok := r.find(name)
	return ok
}

// free are the names of the columns that are not used.
func (r *relation) free(used map[string]bool) (names []string) {
	for _, a := range r.columns {
		if !used[a.name] {
			names = append(names, a.name)
		}
	}
	return names
}

// table is a source table and the columns that an import reads from it.
type table struct {
	tableSpec *tableSpec
	relation  *relation
	columns   []string            // the source's names, in the order in which they are read
	at        map[string]int      // index into columns, by documented name
	missing   []string            // documented names
	keys      map[string][]string // the columns that make up an id, by its documented name, where there are several
	name      string              // of the import, from which ids are made: see idOf

	gates                   []gate // columns that keep somebody out
	gone, out, unverified   string // the gates as SQL conditions
	needsFactor, mustChange string // likewise
	timed                   string // a gate column that depends on the current time, if any

	// elsewhere is true if the source's administrators belong to another application, and get no admin rights in Keystone.
	elsewhere bool

	ordered bool // its ids are texts that are UUIDs, which both sides have in the same order

	// shadowed are the ids of disabled users whose username or email is that of somebody who can log in: see reader.shadows.
	shadowed map[string][]string
}

// sql is the name of the table for a query, whatever characters it holds.
func (t *table) sql() string {
	if t.relation.query != "" {
		return "(" + t.relation.query + ") AS " + pgx.Identifier{t.relation.name}.Sanitize()
	}
	return pgx.Identifier{t.relation.schema, t.relation.name}.Sanitize()
}

// column is the name of a column for a query.
func (t *table) column(name string) string {
	if several := t.keys[name]; len(several) > 1 {
		parts := make([]string, len(several))
		for i, one := range several {
			parts[i] = pgx.Identifier{one}.Sanitize() + "::text"
		}
		return "(" + strings.Join(parts, " || ':' || ") + ")"
	}
	return pgx.Identifier{t.columns[t.at[name]]}.Sanitize()
}

// text is a column for a query that reads it. PostgreSQL writes bytes as hexadecimal digits, and some systems keep texts as bytes.
func (t *table) text(name string) string {
	if t.kind(name) == "bytea" {
		return "encode(" + t.column(name) + ", 'escape')"
	}
	return t.column(name)
}

// selected returns the SELECT list: the imported columns, followed by the gate conditions.
func (t *table) selected() string {
	names := make([]string, 0, len(t.columns)+5)
	for _, f := range t.tableSpec.fields {
		if _, ok := t.at[f.name]; ok {
			names = append(names, t.text(f.name))
		}
	}
	return strings.Join(append(names, t.gone, t.out, t.unverified, t.needsFactor, t.mustChange), ", ")
}

func (t *table) isTime(at int) bool {
	a, _ := t.relation.find(t.columns[at])
	return a.category == "D"
}

// kind is the type of a column for a query.
func (t *table) kind(name string) string {
	if len(t.keys[name]) > 1 {
		return "text"
	}
	a, _ := t.relation.find(t.columns[t.at[name]])
	return a.kind
}

// read reads the catalogue of the source: every table that the mapping may mean, and the names of all.
func (s *Source) read(ctx context.Context, conn *pgx.Conn) error {
	if err := s.searchPath(ctx, conn); err != nil {
		return err
	}
	s.catalogue = map[string]*relation{}
	if err := s.list(ctx, conn); err != nil {
		return err
	}
	for _, shape := range shapes {
		name := s.mapping.table(shape)
		var found *relation
		var err error
		switch query := s.mapping.Tables[shape.name].Query; {
		case query != "":
			found, err = queried(ctx, conn, shape.name, query)
		case name != "":
			found, err = relationOf(ctx, conn, s.path, name)
		}
		if err != nil {
			return err
		}
		s.catalogue[shape.name] = found
	}
	return s.guess(ctx, conn)
}

// searchPath chooses the schemas in which to look for tables: the mapping's schema, else the URL's schemas, else the
// database user's search path.
func (s *Source) searchPath(ctx context.Context, conn *pgx.Conn) error {
	if s.mapping.Schema != "" {
		s.path = []string{s.mapping.Schema}
	}
	if len(s.path) > 0 {
		return nil
	}
	return conn.QueryRow(ctx, "SELECT current_schemas(false)::text[]").Scan(&s.path)
}

// relationOf looks up a table along the search path. It returns nil if there is no such table.
func relationOf(ctx context.Context, conn *pgx.Conn, path []string, name string) (*relation, error) {
	var oid uint32
	r := &relation{}
	err := conn.QueryRow(ctx, `
		SELECT c.oid, n.nspname::text, c.relname::text, c.relkind IN ('r', 'p')
		FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE c.relname = $2 AND c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname = ANY ($1::text[])
		ORDER BY array_position($1::text[], n.nspname::text) LIMIT 1`, path, name).Scan(&oid, &r.schema, &r.name, &r.isTable)
	if err != nil {
		if err == pgx.ErrNoRows { //nolint:errorlint // it is returned as it is
			return nil, nil
		}
		return nil, err
	}
	rows, err := conn.Query(ctx, `
		SELECT attname::text, format_type(atttypid, NULL), typcategory::text, NOT attnotnull, has_column_privilege(attrelid, attnum, 'SELECT')
		FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`, oid)
	if err != nil {
		return nil, err
	}
	if r.columns, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (a attribute, err error) {
		err = row.Scan(&a.name, &a.kind, &a.category, &a.nullable, &a.readable)
		return a, err
	}); err != nil {
		return nil, err
	}
	rows, err = conn.Query(ctx, `
		SELECT (SELECT array_agg(a.attname::text ORDER BY k.at) FROM unnest(i.indkey::int2[]) WITH ORDINALITY AS k (attnum, at)
		        JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = k.attnum WHERE k.at <= i.indnkeyatts), i.indisprimary
		FROM pg_index i WHERE i.indrelid = $1 AND i.indisunique AND i.indisvalid AND i.indexprs IS NULL AND i.indpred IS NULL
		ORDER BY i.indnkeyatts, i.indisprimary DESC, i.indexrelid`, oid)
	if err != nil {
		return nil, err
	}
	r.unique, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (of []string, err error) {
		var primary bool
		err = row.Scan(&of, &primary)
		r.primary = r.primary || primary && len(of) == 1
		return of, err
	})
	return r, err
}

// queried describes the result columns of a query that a mapping uses in place of a table.
func queried(ctx context.Context, conn *pgx.Conn, name, query string) (*relation, error) {
	query = strings.TrimRight(strings.TrimSpace(query), "; \n")
	r := &relation{name: name, query: query}
	rows, err := conn.Query(ctx, "SELECT * FROM ("+query+") AS "+pgx.Identifier{name}.Sanitize()+" LIMIT 0")
	if err != nil {
		return nil, err
	}
	fields := slices.Clone(rows.FieldDescriptions())
	rows.Close()
	if err := rows.Err(); err != nil {
		return nil, fmt.Errorf("the mapping's query for %s failed: %w", name, err)
	}
	for _, f := range fields {
		a := attribute{name: f.Name, nullable: true, readable: true}
		if err := conn.QueryRow(ctx, "SELECT format_type(oid, NULL), typcategory::text FROM pg_type WHERE oid = $1::int8::oid", int64(f.DataTypeOID)).Scan(&a.kind, &a.category); err != nil {
			return nil, err
		}
		r.columns = append(r.columns, a)
	}
	return r, nil
}

// isAddress tells whether a column called state is that of an address.
func (r *relation) isAddress(a attribute) bool {
	return slices.Equal(wordsOf(a.name), []string{"state"}) && slices.ContainsFunc(r.columns, func(b attribute) bool {
		return slices.ContainsFunc(wordsOf(b.name), func(w string) bool {
			return slices.Contains([]string{"city", "zip", "postal", "postcode", "country", "street"}, w)
		})
	})
}

// plan decides which tables and columns are read. It fails if a required table or column is missing.
func (s *Source) plan(ctx context.Context, conn *pgx.Conn) error {
	s.tables = map[*tableSpec]*table{}
	for _, shape := range shapes {
		found, name := s.catalogue[shape.name], s.mapping.table(shape)
		switch {
		case name == "":
			if shape == usersShape {
				return fmt.Errorf("the mapping leaves out the table \"users\", which every import needs")
			}
			continue
		case found == nil && shape.optional && name == shape.name:
			continue
		case found == nil:
			return s.notFound(ctx, conn, shape, name)
		}
		t, err := s.tableOf(shape, found)
		if err != nil {
			return err
		}
		if t != nil {
			s.tables[shape] = t
		}
	}
	for _, t := range s.tables {
		t.elsewhere = s.tables[roleScopesShape] == nil && !s.mapping.Administrators
	}
	if err := s.guard(ctx, conn); err != nil {
		return err
	}
	if err := s.recognizeExport(ctx, conn); err != nil {
		return err
	}
	if err := s.planFactorOwners(ctx, conn); err != nil {
		return err
	}
	if err := s.checkUsersTable(); err != nil {
		return err
	}
	if err := s.planExportTables(ctx, conn); err != nil {
		return err
	}
	return s.identify(ctx, conn)
}

const useGuessedMapping = "Keystone has recognized other tables with this data. Run \"keystone import mapping > mapping.yaml\", check that file, and pass it to --mapping"

// notFound says where a table was looked for, and where there is one of its name.
func (s *Source) notFound(ctx context.Context, conn *pgx.Conn, shape *tableSpec, name string) error {
	var elsewhere, path string
	err := conn.QueryRow(ctx, `
		SELECT coalesce((SELECT n.nspname::text FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		         WHERE c.relname = $1 AND c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname NOT IN ('pg_catalog', 'information_schema') ORDER BY 1 LIMIT 1), ''),
		       array_to_string($2::text[], ', ')`, name, s.path).Scan(&elsewhere, &path)
	if err != nil {
		return err
	}
	where := "the schema " + s.mapping.Schema
	if s.mapping.Schema == "" {
		switch len(s.path) {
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
	if s.guesses[shape.name] != nil {
		advice = useGuessedMapping
	}
	if name != shape.name {
		advice = "Correct that name in the mapping file"
	}
	if shape != usersShape {
		advice += ". To skip the table instead, set its name to \"\" in that file"
	}
	return fmt.Errorf("there is no table %q in %s. %s", name, where, advice)
}

// tableOf chooses the columns to read. It returns nil if an optional table lacks an essential column.
func (s *Source) tableOf(shape *tableSpec, found *relation) (*table, error) {
	t := &table{tableSpec: shape, relation: found, at: map[string]int{}}
	var forbidden []string
	for _, f := range shape.fields {
		name := s.mapping.column(shape, f.name)
		a, ok := found.find(name)
		switch {
		case ok && !a.readable:
			forbidden = append(forbidden, name)
		case ok:
			t.at[f.name] = len(t.columns)
			t.columns = append(t.columns, name)
			continue
		case name != f.name && name != "":
			return nil, fmt.Errorf("there is no column %s in the table %s, but the mapping uses that column for %s.%s", name, found.name, shape.name, f.name)
		}
		if f.essential && shape.optional && !ok {
			return nil, nil
		}
		if f.essential && !ok && name != "" && s.guesses[shape.name] != nil {
			return nil, fmt.Errorf("there is no column %s in the table %s. %s", f.name, found.name, useGuessedMapping)
		}
		if f.essential && !ok && (name != "" || f.form == asID) {
			return nil, fmt.Errorf("there is no column %s in the table %s, and users cannot be imported without it. Put the column's real name in a mapping file (see keystone import mapping)", f.name, found.name)
		}
		t.missing = append(t.missing, f.name)
	}
	if len(forbidden) > 0 {
		grant := fmt.Sprintf("GRANT SELECT ON %s TO %s", t.sql(), pgx.Identifier{s.user}.Sanitize())
		what := fmt.Sprintf("%s of the table %s", strings.Join(forbidden, ", "), found.name)
		if len(t.columns) == 0 {
			what = "the table " + found.name
		}
		return nil, fmt.Errorf("the user %q is not allowed to read %s. Connect as another user, or run this statement as the table's owner: %s", s.user, what, grant)
	}
	if shape == usersShape && slices.Contains(t.missing, "username") && slices.Contains(t.missing, "email") {
		return nil, fmt.Errorf("the table %s has no column called \"username\" or \"email\". People need a username or an email address to sign in. "+
			"Put the column's real name in a mapping file (see keystone import mapping)", found.name)
	}
	if err := s.keysOf(t); err != nil {
		return nil, err
	}
	return t, nil
}

// Remarks returns the notices to show before an import begins.
func (s *Source) Remarks(o Options) (all []string) {
	if t := s.tables[clientsShape]; t != nil && !o.RateLimits && !s.exported {
		if _, ok := t.at["rate_limit_per_minute"]; ok {
			all = append(all, "The rate limits of clients are left out, because the old system did not enforce them: add --rate-limits to import them.")
		}
	}
	if t := s.tables[usersShape]; t != nil {
		if others := s.outlines.otherAccounts(t.relation); len(others) > 0 {
			all = append(all, "These tables seem to hold accounts too, which are not imported: "+listed(others, 10)+". To choose the table of users, see keystone import mapping.")
		}
	}
	if s.exported && s.tables[appsShape] == nil {
		all = append(all, "This export has no second factors, so users who had one need a setup code. "+
			"To include second factors, export again with --second-factors.")
	}
	if t := s.tables[usersShape]; t != nil && !t.native() && (s.identity != "" || t.kind("id") != "text" && !strings.HasPrefix(t.kind("id"), "character")) {
		all = append(all, fmt.Sprintf("Users get new IDs in Keystone, and their old IDs are kept in the field external_id. "+
			"Keystone calculates each new ID from the old ID and the name of this import, %s. "+
			"If you chose that name with --name, pass the same name to keystone import sync and keystone import verify, or they will not recognize the users.", o.Name))
	}
	return all
}

// PlannedTable is what an import does with a table.
type PlannedTable struct {
	Name    string   `json:"name"`           // in the documented schema
	Source  string   `json:"source"`         // in the database; "" = it has none
	Rows    int64    `json:"rows"`           // that are there
	Used    []string `json:"used"`           // columns, by the names of the database
	Ignored []string `json:"ignored"`        // columns that Keystone has no use for
	Missing []string `json:"missing"`        // columns of the documented schema that the database lacks
	Access  []string `json:"access"`         // columns that keep somebody out, and how
	Note    string   `json:"note,omitempty"` // why it is left out
}

// Plan returns what an import would read, in its order.
func (s *Source) Plan(sessions bool) (all []PlannedTable) {
	for _, shape := range shapes {
		t := s.tables[shape]
		p := PlannedTable{Name: shape.name}
		switch {
		case t == nil && s.mapping.table(shape) == "":
			p.Note = "the whole table, because the --mapping file skips it"
		case t == nil && s.guesses[shape.name] != nil:
			p.Note = `the table was not found. The source may have this table under another name: run "keystone import mapping" for a suggestion`
		case t == nil:
			p.Note = "the table was not found, but it is optional"
		case shape == tokensShape && !sessions:
			p.Source, p.Note = t.relation.where(), "the whole table; add --sessions to import it"
		default:
			p.Source, p.Rows, p.Used, p.Missing = t.relation.where(), s.counts[shape], t.columns, t.missing
			used := map[string]bool{}
			for _, c := range t.columns {
				used[c] = true
			}
			for _, g := range t.gates {
				used[g.column.name] = true
				p.Access = append(p.Access, g.column.name+": "+g.means.String())
			}
			p.Ignored = t.relation.free(used)
		}
		all = append(all, p)
	}
	return all
}
