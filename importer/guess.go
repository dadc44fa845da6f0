package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// outline summarizes a source table.
type outline struct {
	schema, name string

	columns []string
	refers  map[string]string // the table that a column refers to, by a foreign key

	accounts int // see countAccounts
}

// outlines are all tables in the order of their names.
type outlines []outline

// list reads the outlines of all tables.
func (s *Source) list(ctx context.Context, conn *pgx.Conn) error {
	rows, err := conn.Query(ctx, `
		SELECT n.nspname::text, c.relname::text, array_agg(a.attname::text ORDER BY a.attnum),
		       array_agg(coalesce((SELECT f.relname::text FROM pg_constraint k JOIN pg_class f ON f.oid = k.confrelid
		                           WHERE k.conrelid = c.oid AND k.contype = 'f' AND k.conkey = ARRAY[a.attnum] LIMIT 1), '') ORDER BY a.attnum)
		FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
		WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname = ANY ($1::text[])
		GROUP BY n.nspname, c.oid ORDER BY 2 LIMIT 1000`, s.path)
	if err != nil {
		return err
	}
	s.outlines, err = pgx.CollectRows(rows, func(row pgx.CollectableRow) (o outline, err error) {
		var refers []string
		err = row.Scan(&o.schema, &o.name, &o.columns, &refers)
		o.refers = map[string]string{}
		for i, to := range refers {
			if to != "" {
				o.refers[o.columns[i]] = to
			}
		}
		return o, err
	})
	return err
}

// inQuery is the name of a table in a query of a mapping, which PostgreSQL looks up along the search path of the user.
func inQuery(schema, name string) string {
	if schema == "public" {
		return quoted(name)
	}
	return pgx.Identifier{schema, name}.Sanitize()
}

func (all outlines) names() []string {
	names := make([]string, len(all))
	for i, o := range all {
		names[i] = o.name
	}
	return names
}

// guess finds tables that have other names than the documented ones. Whoever makes a mapping decides whether they are right.
func (s *Source) guess(ctx context.Context, conn *pgx.Conn) (err error) {
	s.guesses = map[string]*relation{}
	if err := s.outlines.countAccounts(ctx, conn); err != nil {
		return err
	}
	known, name := s.outlines.known(usersShape)
	if name == "" || s.outlines.isEmptyBesideFull(name) {
		known, name = nil, s.outlines.people()
	}
	missing := func(shape *tableSpec) bool {
		found, said := s.catalogue[shape.name], s.mapping.Tables[shape.name]
		elsewhere := shape == usersShape && found != nil && !found.has("password_hash") && // as where passwords have a table of their own
			(len(known) > 0 || name != found.name && nearest("password_hash", found.free(nil)) == "")
		empty := shape == usersShape && s.outlines.isEmptyBesideFull(shape.name)
		return said.Table == nil && said.Query == "" && said.Columns == nil && (found == nil || elsewhere || empty)
	}
	users := s.catalogue[usersShape.name]
	if missing(usersShape) && name != "" {
		if users, err = relationOf(ctx, conn, s.path, name); err != nil {
			return err
		}
		s.guesses[usersShape.name] = users
	}
	queries := s.outlines.roles(users)
	if len(known) > 0 {
		queries[usersShape] = known[0]
	}
	queries[appsShape] = s.outlines.apps(users)
	queries[identitiesShape] = s.outlines.identities(users)
	for _, shape := range shapes {
		if !missing(shape) || s.guesses[shape.name] != nil && queries[shape] == "" {
			continue
		}
		var found *relation
		if query := queries[shape]; strings.HasPrefix(query, "SELECT ") {
			found, err = queried(ctx, conn, shape.name, query)
		} else if name := cmp.Or(query, nearest(shape.name, s.outlines.names())); name != "" {
			found, err = relationOf(ctx, conn, s.path, name)
		}
		if refused := new(pgconn.PgError); err != nil && !errors.As(err, &refused) { // skip tables that we may not read
			return err
		}
		if err == nil && found != nil {
			s.guesses[shape.name] = found
		}
	}
	return nil
}

// column is the first one that refers to a table.
func (o outline) column(to string) string {
	for _, name := range o.columns {
		if o.refers[name] == to {
			return name
		}
	}
	return ""
}

// roles guesses where roles and their assignments are stored. Each result is a table name, or a query if the roles are
// a column of the users table or the columns have unusual names.
func (all outlines) roles(users *relation) map[*tableSpec]string {
	if users == nil || users.query != "" {
		return map[*tableSpec]string{}
	}
	for _, words := range [][]string{{"role", "roles", "authority", "authorities"}, {"group", "groups"}} {
		for _, own := range []bool{true, false} {
			for _, o := range all {
				user := o.column(users.name)
				if o.name == users.name {
					user = users.key()
				}
				if own != (o.name == users.name) || user == "" {
					continue
				}
				role := o.role(words, users.name)
				if role == "" {
					continue
				}
				having := fmt.Sprintf("SELECT %s AS user_id, %s AS role_id FROM %s WHERE %s IS NOT NULL", quoted(user), quoted(role), inQuery(o.schema, o.name), quoted(role))
				if !own && nearest("user_id", o.columns) == user && nearest("role_id", o.columns) == role {
					having = o.name
				}
				return map[*tableSpec]string{rolesShape: o.refers[role], userRolesShape: having}
			}
		}
	}
	return all.roleNames(users)
}

// role is the column that refers to a table whose name has one of the words.
func (o outline) role(words []string, users string) string {
	for _, column := range o.columns {
		if to := o.refers[column]; to != users && slices.ContainsFunc(wordsOf(to), func(w string) bool { return slices.Contains(words, w) }) {
			return column
		}
	}
	return ""
}

// roleNames looks for a column of role names: in the users table, where it may be a list or comma-separated, or in a table that
// refers to users, as in Spring Security.
func (all outlines) roleNames(users *relation) map[*tableSpec]string {
	found := func(schema, table, user, role string) map[*tableSpec]string {
		from := fmt.Sprintf(`(SELECT %s AS id, btrim(unnest(string_to_array(translate(%s::text, '{}[]"', ''), ','))) AS role FROM %s) AS r WHERE role <> ''`,
			quoted(user), quoted(role), inQuery(schema, table))
		return map[*tableSpec]string{rolesShape: "SELECT DISTINCT role AS id, role AS name FROM " + from, userRolesShape: "SELECT id AS user_id, role AS role_id FROM " + from}
	}
	for _, a := range users.columns {
		if strings.Contains("SEAU", a.category) && slices.Contains([]string{"role", "roles", "userrole"}, plainName(a.name)) && users.key() != "" {
			return found(users.schema, users.name, users.key(), a.name)
		}
	}
	for _, o := range all {
		user := o.column(users.name)
		role := slices.IndexFunc(o.columns, func(name string) bool {
			return slices.Contains([]string{"role", "rolename", "authority"}, plainName(name))
		})
		if user != "" && role >= 0 && o.name != users.name {
			return found(o.schema, o.name, user, o.columns[role])
		}
	}
	return map[*tableSpec]string{}
}
