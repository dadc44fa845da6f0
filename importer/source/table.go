package source

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
)

// Table is a source table and the columns that an import reads from it.
type Table struct {
	isExported bool // see Database.Exported; only set for users
	Spec       *schema.Table
	Relation   *postgres.Relation
	Columns    []string            // the source's names, in the order in which they are read
	At         map[string]int      // index into columns, by documented name
	Missing    []string            // documented names
	Keys       map[string][]string // the columns of each composite ID, by documented name
	Computed   map[string]string   // the SQL for fields that are made of several columns
	Named      []namedField        // the phone number, locale and attributes that the mapping names
	name       string              // the import's name, from which IDs are derived: see IDOf

	Gates                   []Gate // columns that keep somebody out
	Gone, Out, unverified   string // the gates as SQL conditions
	needsFactor, mustChange string // likewise
	outUntil, passwordEnd   string // see planTimes
	Timed                   string // a gate column that depends on the current time, if any

	unknownStatus []string // SQL conditions for the users whose status is unclear

	// Elsewhere is true if the source's administrators belong to another application, and get no admin rights in Keystone.
	Elsewhere bool

	Mapped *Table // the original table, if withRows has added rows to it

	Ordered bool // the IDs are UUIDs stored as text, which the source and the cluster sort in the same order

	// shadowed maps the ID of a disabled user to the fields, username or email, that the user shares with an active
	// user: see Reader.Shadows.
	shadowed map[string][]string
}

// SQL returns the table for a FROM clause: its quoted name, or its query with an alias.
func (t *Table) SQL() string {
	if t.Relation.Query != "" {
		return "(" + t.Relation.Query + ") AS " + pgx.Identifier{t.Relation.Name}.Sanitize()
	}
	return pgx.Identifier{t.Relation.Schema, t.Relation.Name}.Sanitize()
}

// Column returns the SQL for a field's column, or for all columns of a composite key.
func (t *Table) Column(name string) string {
	if several := t.Keys[name]; len(several) > 1 {
		parts := make([]string, len(several))
		for i, one := range several {
			parts[i] = pgx.Identifier{one}.Sanitize() + "::text"
		}
		return "(" + strings.Join(parts, " || ':' || ") + ")"
	}
	return pgx.Identifier{t.Columns[t.At[name]]}.Sanitize()
}

// Text returns the SQL that reads a field. It decodes bytea, because some systems store texts as bytes, which
// PostgreSQL would return as hexadecimal digits.
func (t *Table) Text(name string) string {
	if sql := t.Computed[name]; sql != "" {
		return "(" + sql + ")"
	}
	if t.Type(name) == "bytea" {
		return "encode(" + t.Column(name) + ", 'escape')"
	}
	if t.Type(name) == "bpchar" && strings.HasSuffix(name, "_hash") { // the cast drops the padding
		return t.Column(name) + "::text"
	}

	// Truncate huge texts, because a page of them would fill the memory. A truncated text is still too long to be
	// accepted, even if the database counts bytes instead of characters.
	if f, _ := t.Spec.Field(name); f.Most > 0 && slices.Contains([]string{"text", "character varying", "json", "jsonb"}, t.Type(name)) {
		return fmt.Sprintf("left(%s::text, %d)", t.Column(name), utf8.UTFMax*(max(f.Most, schema.MaxHash)+1))
	}
	return t.Column(name)
}

// Selected returns the SELECT list: the imported columns, followed by the gate conditions and the named fields.
func (t *Table) Selected() string {
	names := make([]string, 0, len(t.Columns)+5)
	for _, f := range t.Spec.Fields {
		if _, ok := t.At[f.Name]; ok {
			names = append(names, t.Text(f.Name))
		}
	}

	names = append(names, t.Gone, t.outUntil, t.unverified, t.needsFactor, t.mustChange, postgres.AnyOf(t.unknownStatus))
	names = append(names, t.passwordEnd)
	for _, f := range t.Named {
		names = append(names, f.sql())
	}
	return strings.Join(names, ", ")
}

// IsTime tells whether the column at an index holds dates or times.
func (t *Table) IsTime(at int) bool {
	a, _ := t.Relation.Find(t.Columns[at])
	return a.Category == "D"
}

// Type returns the SQL type of a field's column.
func (t *Table) Type(name string) string {
	if len(t.Keys[name]) > 1 {
		return "text"
	}
	a, _ := t.Relation.Find(t.Columns[t.At[name]])
	if a.Type == "character" { // in a cast, "character" would mean a single character
		return "bpchar"
	}
	return a.Type
}

// Reads tells whether the source has a column for a field.
func (t *Table) Reads(field string) bool {
	_, ok := t.At[field]
	return ok
}

// HasGate tells whether a column restricts access.
func (t *Table) HasGate(column string) bool {
	return slices.ContainsFunc(t.Gates, func(g Gate) bool { return g.Column.Name == column })
}

func (t *Table) hasEnd() bool {
	return slices.ContainsFunc(t.Gates, func(g Gate) bool { return g.Means.Rule == mapping.ValidUntil })
}

// Among returns the SQL condition that a column holds one of the texts in the query's first argument. The texts come
// from the source.
func (t *Table) Among(column string) string {
	return t.Column(column) + " = ANY (CAST($1::text[] AS " + t.Type(column) + "[]))"
}

// Owner returns the kind of row to sync when the table changes, and the column with its ID. A link is synced with its owner.
func (t *Table) Owner() (s *schema.Table, column string) {
	return t.Spec.RowKind().Table, t.Columns[t.At[t.Spec.Fields[0].Name]]
}

// SourceColumns returns the source's names for those of the fields that it has. The table may be nil.
func (t *Table) SourceColumns(fields ...string) (names []string) {
	if t == nil {
		return nil
	}

	for _, field := range fields {
		if at, mapped := t.At[field]; mapped {
			names = append(names, t.Relation.Name+"."+t.Columns[at])
		}
	}
	return names
}

// Order returns the ORDER BY list with which the rows of a table must be sent. Parents come before the groups inside
// them. Older groups come before newer ones, so that a renamed group has given up its name when a new group takes it.
func (t *Table) Order() string {
	if t.Spec == schema.Groups && t.Reads("details") {
		return `depth, substring(details FROM '"created_at":"([^"]*)Z"') COLLATE "C", id`
	}
	return t.Column("id")
}

// JoinByName adds mapped.id to a query, if exactly one row of the table has the name.
func (t *Table) JoinByName(name string) string {
	return fmt.Sprintf(" LEFT JOIN (SELECT min(%s::text) AS id, %s::text AS name FROM %s GROUP BY 2 HAVING count(*) = 1) AS mapped ON mapped.name = %s",
		t.Column("id"), t.Column("name"), t.SQL(), name)
}

// withRows returns a table of roles or groups that has the rows of the mapped table, if any, and those of the queries.
func withRows(shape *schema.Table, mapped *Table, queries []string) *Table {
	t := &Table{
		Spec:     shape,
		Relation: &postgres.Relation{Name: strings.TrimPrefix(shape.Name, "keystone_")},
		At:       map[string]int{},
		Mapped:   mapped,
	}

	var ofMapped, ofQueries []string
	for _, f := range shape.Fields {
		isMapped := mapped != nil && mapped.Reads(f.Name)
		switch {
		case f.Name == "id", f.Name == "name":
			ofQueries = append(ofQueries, f.Name)
		case isMapped:
			ofQueries = append(ofQueries, "NULL AS "+f.Name)
		default:
			continue
		}

		if isMapped {
			ofMapped = append(ofMapped, mapped.Text(f.Name)+"::text")
		}

		t.At[f.Name] = len(t.Columns)
		t.Columns = append(t.Columns, f.Name)
		t.Relation.Columns = append(t.Relation.Columns, postgres.Column{
			Name:     f.Name,
			Type:     "text",
			Category: "S",
			Nullable: true,
			Readable: true,
		})
	}

	t.Relation.Query = fmt.Sprintf("SELECT %s, false AS gone FROM (%s) AS decided", strings.Join(ofQueries, ", "), strings.Join(queries, " UNION "))
	t.Relation.Title = "the decisions in the --mapping file"
	if mapped != nil {
		t.Relation.Query += fmt.Sprintf(" UNION ALL SELECT %s, %s FROM %s", strings.Join(ofMapped, ", "), mapped.Gone, mapped.SQL())
		t.Relation.Title = mapped.Relation.Where() + " and " + t.Relation.Title
	}

	t.Guard(nil)
	t.Gone = "gone"
	return t
}
