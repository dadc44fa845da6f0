package source

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
)

// planExportTables finds the tables that only an export has: the groups, the former POSIX names, and the side tables.
func (s *Database) planExportTables(ctx context.Context, conn *pgx.Conn) (err error) {
	if s.Tables[schema.Users].Relation.Query != "" {
		return nil
	}
	if s.exportTables, err = s.listExportTables(ctx, conn); err != nil {
		return err
	}

	for _, k := range schema.Kinds {
		owner := s.Tables[k.Table]
		if owner == nil || !owner.Native() || owner.Relation.Query != "" { // as in Reader.extend
			continue
		}

		for _, from := range k.Beside {
			shape := &schema.Table{
				Name:     from.Name,
				Optional: true,
				Fields:   []schema.Field{{Name: from.Columns[0].Name, Form: schema.AsID, Essential: true}},
			}

			t, err := s.exportTable(ctx, conn, owner, shape)
			if err != nil {
				return err
			}
			if t != nil {
				s.beside = append(s.beside, t)
				s.Detailed = s.Detailed || (s.Exported && from == schema.BesideUsers && t.Relation.Has("details"))
			}
		}
	}

	if !s.Exported {
		return nil
	}

	for _, shape := range []*schema.Table{schema.Groups, schema.FormerPosix} {
		t, err := s.exportTable(ctx, conn, s.Tables[schema.Users], shape)
		if err != nil {
			return err
		}
		if t != nil {
			s.Tables[shape] = t
		}
	}
	return nil
}

// exportTable plans a table in the schema of another one. It returns nil if there is no such table.
func (s *Database) exportTable(ctx context.Context, conn *pgx.Conn, near *Table, shape *schema.Table) (*Table, error) {
	found, err := postgres.FindRelation(ctx, conn, []string{near.Relation.Schema}, shape.Name)
	if err != nil || found == nil {
		return nil, err
	}

	t, err := s.tableOf(shape, found)
	if t != nil {
		t.Guard(nil)
	}
	return t, err
}

// listExportTables returns the OIDs of an export's tables that an import reads. It returns "" if the database is not an
// export.
func (s *Database) listExportTables(ctx context.Context, conn *pgx.Conn) (list string, err error) {
	names := []string{schema.APIKeysTarget.Name}
	for _, shape := range schema.SendOrder {
		k := shape.RowKind()
		names = append(names, shape.Name)
		for _, part := range k.Parts {
			names = append(names, part.Name)
		}

		for _, t := range k.Beside {
			names = append(names, t.Name)
		}
	}

	err = conn.QueryRow(ctx, `
		SELECT coalesce(string_agg(c.oid::text, ' ' ORDER BY c.oid), '') FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
		WHERE n.nspname = $1 AND c.relname = ANY ($2::text[]) AND EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid AND relname = 'keystone_export')`,
		s.Tables[schema.Users].Relation.Schema, names).Scan(&list)
	return list, err
}

// ErrTablesChanged invalidates a sync's current plan. An export creates the table of groups with the first group, and
// creates or drops the tables of second factors according to its options.
var ErrTablesChanged = errors.New("a table was created or dropped while Keystone was reading the source database. " +
	"This can happen when the database is also the target of \"keystone export\". You don't need to stop the export. Repeat the command that failed")

// CheckExportTables returns ErrTablesChanged if the plan is out of date.
func (s *Database) CheckExportTables(ctx context.Context, conn *pgx.Conn) error {
	if s.exportTables == "" {
		return nil
	}
	now, err := s.listExportTables(ctx, conn)
	if err == nil && now != s.exportTables {
		return ErrTablesChanged
	}
	return err
}

// HasOtherExportTables tells whether an export has created or dropped a table since the plan was made.
func (s *Database) HasOtherExportTables(ctx context.Context) bool {
	if s.exportTables == "" {
		return false
	}

	conn, err := postgres.Dial(ctx, s.Config)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()

	return errors.Is(s.CheckExportTables(ctx, conn), ErrTablesChanged)
}
