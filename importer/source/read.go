package source

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// longestID is the maximum length of an ID that can serve as a resume position.
const longestID = 200

// Ended is the cursor of an import that has come to its end.
const Ended = "end"

// Position is how far an import has come: up to a row of a table. The zero position is the beginning.
type Position struct{ Table, ID string }

// String returns the position in the form that the cluster stores.
func (p Position) String() string {
	if p.Table == "" {
		return ""
	}
	return p.Table + " " + p.ID
}

// ParsePosition reads the cursor that the cluster has stored.
func ParsePosition(cursor string) (Position, error) {
	table, id, ok := strings.Cut(cursor, " ")
	if cursor == "" || cursor == Ended {
		return Position{}, nil
	}
	if table == schema.GroupsTarget.Name || table == schema.FormerPosixTarget.Name || table == schema.APIKeys.Name {
		return Position{Table: table}, nil // they are sent again as a whole; groups are not read in the order of ids
	}
	if s := schema.Find(table); !ok || s == nil || !s.OfRows() {
		return Position{}, errors.New("this version of Keystone cannot resume the earlier import: add --restart to import from the beginning")
	}
	return Position{table, id}, nil
}

// Reader reads the source in the order of an import. It connects again when the connection breaks.
type Reader struct {
	Source   *Database
	Sessions bool
	DryRun   bool
	Rows     int           // the maximum number of rows per batch
	Patience time.Duration // how long the source may be unreachable
	Say      func(string)

	loose     bool // a pooler allows no transactions, so the pages do not share a snapshot
	Divisible bool // a batch need not be committed atomically
	Keyed     bool // batches record the source keys of all their rows

	conn      *pgx.Conn
	keysAhead keysAhead
	Names     map[*schema.Table]map[string]string // of roles and scopes, by id
}

// Run sends the rows after the position in batches, followed by an end marker.
func (r *Reader) Run(ctx context.Context, from Position, out chan<- *Batch) error {
	defer r.Disconnect(ctx)

	skip := from.Table != ""
	for _, shape := range schema.SendOrder {
		t := r.Source.Tables[shape]
		after := ""
		if skip {
			if shape.Name != from.Table {
				continue
			}
			skip, after = false, from.ID
		}

		var err error
		switch {
		case t == nil || (shape == schema.Tokens && !r.Sessions):
		case shape == schema.Groups:
			err = r.groups(ctx, out)
		default:
			err = r.table(ctx, t, after, out)
		}

		if err != nil {
			return err
		}
	}
	return enqueue(ctx, out, &Batch{Request: api.ImportRequest{Cursor: Ended}})
}

func enqueue(ctx context.Context, out chan<- *Batch, b *Batch) error {
	select {
	case out <- b:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// table sends the rows of a table after an ID. Rows with a null ID can't be ordered, so they are only counted.
func (r *Reader) table(ctx context.Context, t *Table, after string, out chan<- *Batch) error {
	place := Position{t.Spec.Name, after}
	if after == "" {
		nameless, err := r.Nameless(ctx, t)
		if err != nil {
			return err
		}

		if nameless > 0 {
			first := &Batch{Kind: t.Spec.Kind, Rows: nameless, Refused: nameless}
			first.Notes = append(first.Notes, api.ImportNote{
				Kind:    t.Spec.Kind,
				Outcome: api.ImportRefused,
				Field:   "id",
				Reason: fmt.Sprintf("is null in %d rows, so those rows were not imported. "+
					"This note covers all of those rows", nameless),
			})
			if err := enqueue(ctx, out, first); err != nil {
				return err
			}
		}
	}

	if err := r.Shadows(ctx, t); err != nil {
		return err
	}

	twins, err := r.duplicates(ctx, t)
	if err != nil {
		return err
	}

	b := r.Batch(t)
	for {
		page, err := r.Page(ctx, t, after)
		if err != nil {
			return err
		}

		for _, row := range page {
			size := r.sizeOf(row)
			if b.Rows > 0 && b.Size+size > MaxBatch {
				if err := enqueue(ctx, out, b.UpTo(place)); err != nil {
					return err
				}
				b = r.Batch(t)
			}

			after, _ = row.Value("id")
			if len(after) <= longestID && iam.CheckText("id", after, longestID) == nil {
				place.ID = after
			}

			b.Add(row, size, twins)
			if b.Rows == r.Rows {
				if err := enqueue(ctx, out, b.UpTo(place)); err != nil {
					return err
				}
				b = r.Batch(t)
			}
		}

		switch {
		case len(page) == r.Rows:
		case b.Rows > 0:
			return enqueue(ctx, out, b.UpTo(place))
		default:
			return nil
		}
	}
}

// Batch returns an empty batch for the rows of a table.
func (r *Reader) Batch(t *Table) *Batch {
	b := &Batch{Kind: t.Spec.Kind}
	if r.Keyed || t.Spec != schema.Users { // a user's key is in ExternalID
		b.Keys = map[string]RowKey{}
	}
	return b
}

// Held returns the SQL condition that excludes soft-deleted rows.
func (t *Table) Held() string {
	if t.Gone == "" || t.Gone == "false" {
		return t.alive()
	}
	return t.alive() + " AND NOT " + t.Gone
}

// alive returns the SQL condition for valid refresh tokens. It returns "" for other tables, whose soft-deleted rows
// must be read, because the cluster may still have them.
func (t *Table) alive() string {
	if t.Spec != schema.Tokens {
		return ""
	}

	sql := " AND NOT " + t.Gone + " AND " + t.Column("expires_at") + "::timestamptz > now()"
	for _, name := range []string{"is_revoked", "is_used"} {
		if _, ok := t.At[name]; ok {
			sql += " AND " + t.Column(name) + "::boolean IS NOT TRUE"
		}
	}

	if _, ok := t.At["revoked_at"]; ok {
		sql += " AND " + t.Column("revoked_at") + " IS NULL"
	}
	return sql
}

// Passed counts the rows up to a position. A resumed import skips these rows.
func (r *Reader) Passed(ctx context.Context, to Position) (n int64, err error) {
	if to.Table == "" {
		return 0, nil
	}

	for _, shape := range schema.SendOrder {
		t := r.Source.Tables[shape]
		if shape.Name != to.Table {
			n += r.Source.Counts[shape]
			continue
		}
		if t == nil || to.ID == "" {
			return n, nil
		}

		var here int64
		err = r.WithRetries(ctx, func(conn *pgx.Conn) error {
			sql := "SELECT count(*) FROM " + t.SQL() + " WHERE " + t.Column("id") + " <= CAST($1::text AS " + t.Type("id") + ")" + t.alive()
			return conn.QueryRow(ctx, sql, to.ID).Scan(&here)
		})
		return n + here, err
	}
	return n, nil
}

// Nameless counts the rows whose ID is null.
func (r *Reader) Nameless(ctx context.Context, t *Table) (n int, err error) {
	if a, _ := t.Relation.Find(t.Columns[t.At["id"]]); !a.Nullable {
		return 0, nil
	}
	err = r.WithRetries(ctx, func(tx *pgx.Conn) error {
		return tx.QueryRow(ctx, "SELECT count(*) FROM "+t.SQL()+" WHERE "+t.Column("id")+" IS NULL"+t.Held()).Scan(&n)
	})
	return n, err
}

// Page reads the rows that come after an id, and what they are linked to.
func (r *Reader) Page(ctx context.Context, t *Table, after string) (page []*Row, err error) {
	err = r.WithRetries(ctx, func(conn *pgx.Conn) error {
		if page, err = r.rowsAfter(ctx, conn, t, after); err != nil || len(page) == 0 {
			return err
		}
		return r.link(ctx, conn, t, page)
	})
	return page, err
}

func (r *Reader) rowsAfter(ctx context.Context, conn *pgx.Conn, t *Table, after string) ([]*Row, error) {
	if t.Spec == schema.APIKeys {
		return r.keysAfter(ctx, conn, t, after)
	}

	id := t.Column("id")
	where, args := id+" IS NOT NULL", []any{pgx.QueryResultFormats{pgx.TextFormatCode}}
	if after != "" {
		where, args = id+" > CAST($1::text AS "+t.Type("id")+")", append(args, after)
	}
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s%s ORDER BY %s LIMIT %d", t.Selected(), t.SQL(), where, t.alive(), id, r.Rows)
	return r.Collect(ctx, conn, t, sql, args...)
}

// Collect reads the rows of a query for all columns of a table.
func (r *Reader) Collect(ctx context.Context, conn *pgx.Conn, t *Table, sql string, args ...any) ([]*Row, error) {
	rows, err := conn.Query(ctx, sql, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()

	page := make([]*Row, 0, r.Rows)
	for rows.Next() {
		one := &Row{Table: t, values: make([]string, len(t.Columns)), null: make([]bool, len(t.Columns))}
		values := rows.RawValues()
		for i := range t.Columns {
			one.values[i], one.null[i] = string(values[i]), values[i] == nil
		}

		says := func(i int) bool { return string(values[len(t.Columns)+i]) == "t" }
		one.Gone = says(0)
		one.out, one.outUntil = values[len(t.Columns)+1] != nil, readEnd(values[len(t.Columns)+1])
		one.unverified = says(2)
		one.needsFactor = says(3)
		one.mustChange = says(4)
		one.unknownStatus = says(5)
		one.passwordEnd = readEnd(values[len(t.Columns)+6])
		for _, value := range values[len(values)-len(t.Named):] {
			one.namedValues = append(one.namedValues, string(value))
		}

		page = append(page, one)
	}
	return page, rows.Err()
}

// link completes a page of rows with their data from other tables, such as the names of their roles.
func (r *Reader) link(ctx context.Context, conn *pgx.Conn, t *Table, page []*Row) error {
	if t.Spec == schema.APIKeys {
		return r.nameKeyOwners(ctx, conn, page)
	}
	if err := r.extend(ctx, conn, t, page); err != nil {
		return err
	}

	if t.Spec == schema.Users {
		if err := r.addApps(ctx, conn, t, page); err != nil {
			return err
		}
		if err := r.markFactorOwners(ctx, conn, t, page); err != nil {
			return err
		}
		if err := r.addIdentities(ctx, conn, t, page); err != nil {
			return err
		}
		if err := r.addLinkedFacts(ctx, conn, t, page); err != nil {
			return err
		}
	}

	if err := r.nameRows(ctx, conn, t, page); err != nil {
		return err
	}

	of, named := t.Spec.Linked()
	if err := r.addNames(ctx, conn, page, of, named); err != nil {
		return err
	}

	if t.Spec == schema.Users {
		r.addTemporaryRoles(page)
		return r.doubtOrganizations(ctx, conn, t, page)
	}
	return nil
}

// byIDs returns the rows by ID, and the IDs in the order of the rows.
func byIDs(page []*Row) (byID map[string]*Row, ids []string) {
	byID, ids = make(map[string]*Row, len(page)), make([]string, 0, len(page))
	for _, one := range page {
		id, _ := one.Value("id")
		byID[id] = one
		ids = append(ids, id)
	}
	return byID, ids
}

// ownedBy returns the SQL condition that a row belongs to one of the owners whose IDs are the query's first argument.
func (t *Table) ownedBy(owner string, of *Table) string {
	if t.Type(owner) != of.Type("id") { // a value that can't be cast would fail the query
		return t.Column(owner) + "::text = ANY ($1::text[])"
	}
	return t.Column(owner) + " = ANY (CAST($1::text[] AS " + t.Type(owner) + "[]))"
}
