package export

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// groups are the kinds that an export compares row by row. Rows refer only to kinds that come before theirs.
var groups = []group{
	groupOf(ScopeKind, schema.ScopesTarget, schema.BesideScopes),
	groupOf(RoleKind, schema.RolesTarget, schema.RoleScopesTarget, schema.BesideRoles),
	groupOf(UserKind, schema.UsersTarget, schema.UserRolesTarget, schema.BesideUsers),
	groupOf(ClientKind, schema.ClientsTarget, schema.ClientScopesTarget, schema.BesideClients),
	// Expired sessions are exported until the cluster deletes them. An exported row must not change without a write,
	// because comparing two states would miss that change.
	groupOf(sessionKind, schema.SessionsTarget, schema.BesideSessions),
	groupOf(legacyKind, schema.RefreshTarget),
}

// wholeTables write the kinds whose rows are all compared each time.
var wholeTables = []func(*exporter, context.Context) error{(*exporter).writeFormerPosix, (*exporter).writeGroups, (*exporter).writeAPIKeys}

// write brings all tables up to date. An empty table is filled directly by COPY. Otherwise the rows are copied to a temporary
// table and compared, so that unchanged rows are not rewritten.
func (e *exporter) write(ctx context.Context) error {
	for _, g := range groups {
		if err := e.stage(ctx, g); err != nil {
			return err
		}
	}

	if err := e.findOverwrittenLimits(ctx); err != nil {
		return err
	}

	for _, g := range slices.Backward(groups) {
		for _, t := range slices.Backward(g.targets) {
			if err := e.remove(ctx, g, t); err != nil {
				return err
			}
		}
	}

	for _, g := range groups {
		for _, t := range g.targets {
			if err := e.fill(ctx, g, t); err != nil {
				return err
			}
		}
	}

	if err := e.writeSettings(ctx); err != nil {
		return err
	}

	for _, write := range wholeTables {
		if err := write(e, ctx); err != nil {
			return err
		}
	}
	return e.writeAudit(ctx)
}

// stage copies the rows of a group into temporary tables. If the previous state is known, it also copies the IDs of the
// changed rows.
func (e *exporter) stage(ctx context.Context, g group) error {
	if e.change.before != nil {
		if _, err := e.tx.Exec(ctx, "CREATE TEMPORARY TABLE "+g.touchedTable()+" (id uuid) ON COMMIT DROP"); err != nil {
			return err
		}
		if _, err := e.copy(ctx, pgx.Identifier{g.touchedTable()}, []string{"id"}, ids(g.touched(&e.change))); err != nil {
			return err
		}
	}

	for _, t := range g.targets {
		if e.empty[t] {
			continue
		}

		sql := fmt.Sprintf("CREATE TEMPORARY TABLE %s ON COMMIT DROP AS SELECT %s FROM %s WITH NO DATA", staged(t), t.List(""), postgres.Quote(t.Name))
		if _, err := e.tx.Exec(ctx, sql); err != nil {
			return err
		}

		if _, err := e.copy(ctx, pgx.Identifier{staged(t)}, t.Names(), e.count(ctx, t, g.rows(&e.change, t))); err != nil {
			return err
		}

		// The planner knows nothing of a table that was just made.
		if _, err := e.tx.Exec(ctx, "ANALYZE "+staged(t)); err != nil {
			return err
		}
	}
	return nil
}

func staged(t *schema.Target) string { return "keystone_new_" + t.Name }

func (g group) touchedTable() string { return "keystone_touched_" + g.name }

// remove deletes the rows of a table that the cluster does not have.
func (e *exporter) remove(ctx context.Context, g group, t *schema.Target) error {
	if e.empty[t] {
		return nil
	}

	sql := fmt.Sprintf("DELETE FROM %s AS old WHERE NOT EXISTS (SELECT FROM %s AS new WHERE %s)", postgres.Quote(t.Name), staged(t), sameRow(t, t.Key))
	if e.change.before != nil {
		sql += fmt.Sprintf(" AND old.%s IN (SELECT id FROM %s)", postgres.Quote(t.Owner), g.touchedTable())
	}

	done, err := e.tx.Exec(ctx, sql)
	e.reports[t].Deleted += done.RowsAffected()
	return err
}

// fill updates the changed rows of a table and inserts the new rows.
func (e *exporter) fill(ctx context.Context, g group, t *schema.Target) error {
	if e.empty[t] {
		n, err := e.copy(ctx, pgx.Identifier{t.Name}, t.Names(), e.count(ctx, t, g.rows(&e.change, t)))
		e.reports[t].Inserted += n
		return err
	}

	// Two rows may have swapped names, and PostgreSQL checks unique indexes row by row. So each renamed row
	// first gets a unique temporary name.
	for _, name := range t.Unique {
		sql := fmt.Sprintf("UPDATE %s AS old SET %s = '~' || old.%s::text FROM %s AS new WHERE %s AND old.%[2]s IS DISTINCT FROM new.%[2]s",
			postgres.Quote(t.Name), postgres.Quote(name), postgres.Quote(t.Owner), staged(t), sameRow(t, t.Key))
		if _, err := e.tx.Exec(ctx, sql); err != nil {
			return err
		}
	}

	var values []string
	for _, c := range t.Columns {
		if !slices.Contains(t.Key, c.Name) && !slices.Contains(t.Once, c.Name) {
			values = append(values, c.Name)
		}
	}

	if len(values) > 0 {
		sets := make([]string, len(values))
		for i, name := range values {
			sets[i] = fmt.Sprintf("%[1]s = new.%[1]s", postgres.Quote(name))
		}

		sql := fmt.Sprintf("UPDATE %s AS old SET %s FROM %s AS new WHERE %s AND (%s) IS DISTINCT FROM (%s)", postgres.Quote(t.Name),
			strings.Join(sets, ", "), staged(t), sameRow(t, t.Key), columnList("old.", values), columnList("new.", values))

		done, err := e.tx.Exec(ctx, sql)
		e.reports[t].Updated += done.RowsAffected()

		if err != nil {
			return err
		}
	}

	sql := fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM %s AS new WHERE NOT EXISTS (SELECT FROM %[1]s AS old WHERE %[5]s)",
		postgres.Quote(t.Name), t.List(""), t.List("new."), staged(t), sameRow(t, t.Key))

	done, err := e.tx.Exec(ctx, sql)
	e.reports[t].Inserted += done.RowsAffected()
	return err
}

// sameRow returns the SQL condition that the rows "old" and "new" have the same key.
func sameRow(t *schema.Target, key []string) string {
	all := make([]string, len(key))
	for i, name := range key {
		all[i] = fmt.Sprintf("old.%[1]s = new.%[1]s", postgres.Quote(name))
	}
	return strings.Join(all, " AND ")
}

func columnList(prefix string, names []string) string {
	all := make([]string, len(names))
	for i, name := range names {
		all[i] = prefix + postgres.Quote(name)
	}
	return strings.Join(all, ", ")
}

func (e *exporter) writeSettings(ctx context.Context) error {
	return e.writeWhole(ctx, schema.SettingsTarget, func(c *change, _ *schema.Target) iter.Seq[[]any] { return slices.Values(settingRows(c.now.Settings)) })
}

// writeWhole compares all rows of a small table, regardless of what the previous export wrote.
func (e *exporter) writeWhole(ctx context.Context, t *schema.Target, rows func(*change, *schema.Target) iter.Seq[[]any]) error {
	g := group{name: t.Name, rows: rows, targets: []*schema.Target{t}}
	whole := *e
	whole.change.before = nil
	if err := whole.stage(ctx, g); err != nil {
		return err
	}
	if err := whole.remove(ctx, g, t); err != nil {
		return err
	}
	return whole.fill(ctx, g, t)
}

// writeAudit adds the new audit entries, and removes those that the cluster no longer keeps. Entries never change, so
// the hash of the copy's last entry tells whether the copy is part of the same log.
func (e *exporter) writeAudit(ctx context.Context) error {
	r, report := e.change.now.Reader, e.reports[schema.AuditTarget]
	first, _ := r.AuditRange()
	var last int64
	if !e.empty[schema.AuditTarget] {
		var hash []byte
		err := e.tx.QueryRow(ctx, "SELECT sequence, hash FROM keystone_audit ORDER BY sequence DESC LIMIT 1").Scan(&last, &hash)
		if err != nil {
			return err
		}

		keep := int64(first)
		if entry, ok := r.AuditEntry(uint64(last)); !ok || !slices.Equal(entry.Hash[:], hash) {
			keep, last = 1<<62, 0
		}

		done, err := e.tx.Exec(ctx, "DELETE FROM keystone_audit WHERE sequence < $1", keep)
		if err != nil {
			return err
		}

		report.Deleted = done.RowsAffected()
	}

	entries := func(yield func([]any) bool) {
		r.WalkAudit(uint64(last)+1, false, func(entry iam.AuditEntry) bool { return yield(auditRow(entry)) })
	}

	n, err := e.copy(ctx, pgx.Identifier{schema.AuditTarget.Name}, schema.AuditTarget.Names(), e.count(ctx, schema.AuditTarget, entries))
	report.Inserted = n
	return err
}

// copy streams rows to a table with COPY.
func (e *exporter) copy(ctx context.Context, table pgx.Identifier, names []string, rows iter.Seq[[]any]) (int64, error) {
	next, stop := iter.Pull(rows)
	defer stop()
	return e.tx.CopyFrom(ctx, table, names, pgx.CopyFromFunc(func() ([]any, error) {
		row, ok := next()
		if !ok {
			return nil, ctx.Err()
		}
		return row, nil
	}))
}

func ids(all iter.Seq[iam.ID]) iter.Seq[[]any] {
	return func(yield func([]any) bool) {
		for id := range all {
			if !yield([]any{[16]byte(id)}) {
				return
			}
		}
	}
}

// writeIfNeeded compares all rows of a table each time. The table is created with the first row.
func (e *exporter) writeIfNeeded(ctx context.Context, t *schema.Target, definition string, rows iter.Seq[[]any]) error {
	there, err := schema.HasColumn(ctx, e.tx.Conn(), t.Name, "id")
	if err != nil {
		return err
	}

	if !there {
		needed := false
		rows(func([]any) bool { needed = true; return false })

		if !needed {
			return nil
		}
		if _, err := e.tx.Exec(ctx, "CREATE TABLE "+t.Name+" ("+definition+")"); err != nil {
			return err
		}
	}

	e.everyone = append(e.everyone, t)
	e.reports[t] = &TableReport{Table: t.Name}
	return e.writeWhole(ctx, t, func(*change, *schema.Target) iter.Seq[[]any] { return rows })
}
