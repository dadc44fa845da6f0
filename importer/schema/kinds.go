package schema

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// Kind is one kind of row that is imported, with the tables that belong to it.
type Kind struct {
	// Table is the table that an import reads the rows from.
	Table *Table
	// Parts are documented tables whose rows belong to a row of this kind. Their first field names that row.
	Parts []*Table
	// Beside are like parts, but only an export has them. Their first column names the row, and the first table holds
	// the row's extension.
	Beside []*Target
}

// Kinds is the one list of what is copied. Rows refer only to kinds that come before theirs. Tests check that export,
// import and verify handle each kind.
var Kinds = []*Kind{
	{Table: Scopes, Beside: []*Target{BesideScopes}},
	{Table: Roles, Parts: []*Table{RoleScopes}, Beside: []*Target{BesideRoles}},
	{Table: FormerPosix},
	{Table: Groups},
	{
		Table:  Users,
		Parts:  []*Table{UserRoles, UserGroups, Apps, Identities},
		Beside: []*Target{BesideUsers, FactorsTarget},
	},
	{Table: Clients, Parts: []*Table{ClientScopes}, Beside: []*Target{BesideClients}},
	{Table: APIKeys, Parts: []*Table{MappedAPIKeys}},
	{Table: Tokens},
}

// The tables of the kinds. Rows that others refer to are sent first and deleted last.
var (
	SendOrder   = tablesOfKinds()
	DeleteOrder = deletedTables()
)

// Named are the tables of the rows that other rows refer to by name.
var Named = []*Table{Scopes, Roles, Groups}

func tablesOfKinds() (tables []*Table) {
	for _, k := range Kinds {
		tables = append(tables, k.Table)
	}
	return tables
}

func deletedTables() []*Table {
	// A POSIX name stays reserved, even if the source forgets it in a restore.
	tables := slices.DeleteFunc(tablesOfKinds(), func(s *Table) bool { return s == FormerPosix })
	slices.Reverse(tables)
	return tables
}

// RowKind returns the kind of the table's rows, or of the rows that they belong to.
func (s *Table) RowKind() *Kind {
	for _, k := range Kinds {
		isBeside := func(t *Target) bool { return t.Name == s.Name }
		if k.Table == s.Planned() || slices.Contains(k.Parts, s) || slices.ContainsFunc(k.Beside, isBeside) {
			return k
		}
	}
	panic("BUG: Keystone does not know what kind of data the table " + s.Name + " holds. Please report this error")
}

// ImportKind returns the cluster's number for a kind.
func ImportKind(name string) iam.ImportKind {
	return iam.ImportKind(slices.Index(iam.ImportKinds[:], name))
}

// PageSize is how many rows are read from the store at a time.
const PageSize = 500
