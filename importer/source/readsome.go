package source

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/schema"
)

// Absent returns the IDs of the cluster for which a table has no row, and those whose rows are marked as deleted or
// have ended. Both keep their order.
func (r *Reader) Absent(ctx context.Context, s *schema.Table, ids []string) (missing, marked []string, err error) {
	isAbsent, err := r.withoutRow(ctx, s, ids, r.Source.Tables[s].Held())
	if err != nil {
		return nil, nil, err
	}

	absent := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !isAbsent[id] })
	isMissing, err := r.withoutRow(ctx, s, absent, "")
	for _, id := range absent {
		if isMissing[id] {
			missing = append(missing, id)
		} else {
			marked = append(marked, id)
		}
	}
	return missing, marked, err
}

// withoutRow returns the IDs for which a table has no row that meets a condition, such as Table.Held. The IDs are those
// of the cluster.
func (r *Reader) withoutRow(ctx context.Context, s *schema.Table, ids []string, condition string) (map[string]bool, error) {
	missing := make(map[string]bool, len(ids))
	for _, id := range ids {
		missing[id] = true
	}

	if len(ids) == 0 {
		return missing, nil
	}

	t := r.Source.Tables[s]
	return missing, r.WithRetries(ctx, func(conn *pgx.Conn) error {
		rows, err := conn.Query(ctx, "SELECT "+t.Text("id")+" FROM "+t.SQL()+" WHERE true"+condition, pgx.QueryResultFormats{pgx.TextFormatCode})
		if err != nil {
			return err
		}
		defer rows.Close()

		for rows.Next() {
			delete(missing, t.ClusterID(string(rows.RawValues()[0])))
		}
		return rows.Err()
	})
}

// IDs returns the IDs that a table's rows have in the cluster.
func (r *Reader) IDs(ctx context.Context, t *Table) (ids []string, err error) {
	err = r.WithRetries(ctx, func(conn *pgx.Conn) error {
		rows, _ := conn.Query(ctx, "SELECT "+t.Text("id")+"::text FROM "+t.SQL()) // CollectRows returns its error
		ids, err = pgx.CollectRows(rows, pgx.RowTo[string])
		return err
	})

	for i, key := range ids {
		ids[i] = t.ClusterID(key)
	}
	return ids, err
}

// HoldersOf returns the keys of the rows to which a table of links gives any of these scopes, roles or groups.
func HoldersOf(ctx context.Context, conn *pgx.Conn, links, named *Table, keys []string) ([]string, error) {
	if len(keys) == 0 {
		return nil, nil
	}

	holder := links.Column(links.Spec.Fields[0].Name)
	sql := fmt.Sprintf("SELECT DISTINCT %s::text FROM %s WHERE %[1]s IS NOT NULL AND %[3]s",
		holder, links.SQL(), links.ownedBy(links.Spec.Fields[1].Name, named))

	rows, _ := conn.Query(ctx, sql, keys) // CollectRows returns its error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// IsEmpty tells whether a table has no rows.
func (r *Reader) IsEmpty(ctx context.Context, t *Table) (empty bool, err error) {
	err = r.WithRetries(ctx, func(conn *pgx.Conn) error {
		return conn.QueryRow(ctx, "SELECT NOT EXISTS (SELECT FROM "+t.SQL()+")").Scan(&empty)
	})
	return empty, err
}

// RowsOf reads rows by their IDs, together with their linked data.
func (r *Reader) RowsOf(ctx context.Context, conn *pgx.Conn, t *Table, ids []string) ([]*Row, error) {
	if t == nil || len(ids) == 0 {
		return nil, nil
	}

	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s%s ORDER BY %s", t.Selected(), t.SQL(), t.Among("id"), t.alive(), t.Order())
	found, err := r.Collect(ctx, conn, t, sql, pgx.QueryResultFormats{pgx.TextFormatCode}, ids)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found, r.link(ctx, conn, t, found)
}

// UpdatedAfter reads the rows after a given updated_at and ID, sorted by these two columns.
func (r *Reader) UpdatedAfter(ctx context.Context, conn *pgx.Conn, t *Table, after [2]string) ([]*Row, error) {
	at, id := t.Column("updated_at"), t.Column("id")
	since := "$1::text"
	if t.Computed["updated_at"] != "" { // see readTimesInUTC
		since += "::timestamp AT TIME ZONE 'UTC'"
	}

	since = "CAST(" + since + " AS " + t.Type("updated_at") + ")"
	where, args := at+" > "+since, []any{pgx.QueryResultFormats{pgx.TextFormatCode}, after[0]}
	if after[1] != "" {
		where = fmt.Sprintf("(%s, %s) > (%s, CAST($2::text AS %s))", at, id, since, t.Type("id"))
		args = append(args, after[1])
	}

	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s AND %s IS NOT NULL%s ORDER BY %s, %s LIMIT %d", t.Selected(), t.SQL(), where, id, t.alive(), at, id, r.Rows)
	page, err := r.Collect(ctx, conn, t, sql, args...)
	if err != nil || len(page) == 0 {
		return nil, err
	}
	return page, r.link(ctx, conn, t, page)
}
