package source

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
)

// WhatIsLeft returns a plan for the parts of the users and clients that can still be read, and for the API keys if their
// query still works. It is valid even with an error.
func (s *Database) WhatIsLeft(ctx context.Context, conn *pgx.Conn) (left *Database, unread error) {
	left = &Database{Config: s.Config, User: s.User, Tables: map[*schema.Table]*Table{}}
	if s.Tables[schema.Users] == nil {
		unread = errors.New("the table or query of the users can't be read")
	}

	for _, shape := range []*schema.Table{schema.Users, schema.Clients} {
		if t := s.Tables[shape]; t != nil {
			var err error
			left.Tables[shape], err = t.remainder(ctx, conn)
			unread = errors.Join(unread, s.Explain(ctx, err))
		}
	}

	if keys := s.Tables[schema.APIKeys]; keys != nil && left.Tables[schema.Users] != nil {
		_, err := conn.Exec(ctx, postgres.AllRowsOrFail+"; SELECT FROM "+keys.SQL()+" LIMIT 0")
		if err == nil {
			left.Tables[schema.APIKeys] = keys
		}
		unread = errors.Join(unread, s.Explain(ctx, err))
	}
	return left, unread
}

// remainder returns a table with the fields and gates that can still be read.
func (t *Table) remainder(ctx context.Context, conn *pgx.Conn) (_ *Table, err error) {
	left := *t
	if left.Relation, err = underFormerNames(ctx, conn, t.Relation); err != nil {
		return nil, err
	}

	try := func(selected string) error {
		_, err := conn.Exec(ctx, postgres.AllRowsOrFail+"; SELECT "+selected+" FROM "+left.SQL()+" LIMIT 0")
		return err
	}
	if err := try(t.Text("id")); err != nil {
		return nil, err
	}

	left.Columns = nil
	left.Named = nil
	left.At = map[string]int{}
	for _, f := range t.Spec.Fields {
		if t.Reads(f.Name) && (f.Name == "id" || try(t.Text(f.Name)) == nil) {
			left.At[f.Name] = len(left.Columns)
			left.Columns = append(left.Columns, t.Columns[t.At[f.Name]])
		}
	}

	if try(left.Selected()) != nil {
		left.unknownStatus = slices.DeleteFunc(slices.Clone(t.unknownStatus), func(sql string) bool { return try(sql) != nil })
		left.Guard(slices.DeleteFunc(slices.Clone(t.Gates), func(g Gate) bool { return try(AnyClosed([]Gate{g})) != nil }))
	}
	return &left, nil
}

// underFormerNames returns a query that undoes the renames of a table and its columns. It leaves out a column whose
// type category has changed, because its values may have a new meaning.
func underFormerNames(ctx context.Context, conn *pgx.Conn, r *postgres.Relation) (*postgres.Relation, error) {
	if r.Query != "" {
		return r, nil
	}

	// If another table has taken the name, the renamed one is outdated.
	const query = `SELECT attrelid::regclass::text, attname::text, attnum, typcategory::text
		FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = $1 AND coalesce(to_regclass($2), attrelid) = attrelid`

	rows, _ := conn.Query(ctx, query, r.OID, pgx.Identifier{r.Schema, r.Name}.Sanitize()) // ForEachRow returns its error
	var from string
	var now postgres.Column
	var selected []string
	_, err := pgx.ForEachRow(rows, []any{&from, &now.Name, &now.Number, &now.Category}, func() error {
		for _, a := range r.Columns {
			if a.Readable && a.Number == now.Number && a.Category == now.Category {
				selected = append(selected, postgres.Quote(now.Name)+" AS "+postgres.Quote(a.Name))
			}
		}
		return nil
	})

	former := *r
	if len(selected) > 0 {
		former.Query = "SELECT " + strings.Join(selected, ", ") + " FROM " + from
	}
	return &former, err
}
