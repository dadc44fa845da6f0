package source

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
)

// doubtOrganizations refuses the rows whose organization other rows put in doubt. A known person stays where they are.
func (r *Reader) doubtOrganizations(ctx context.Context, conn *pgx.Conn, t *Table, page []*Row) error {
	at := slices.IndexFunc(t.Named, func(f namedField) bool { return f.Field == mapping.OrganizationField })
	if at < 0 {
		return nil
	}

	key := "btrim(coalesce(" + t.Named[at].sql() + ", ''))"
	alike, err := r.keysAlike(ctx, conn, t, key)
	if err != nil {
		return err
	}

	byID, ids := byIDs(page)
	var inSeveral []string
	if !t.Relation.IsTable { // a table has one row for each ID
		rows, _ := conn.Query(ctx, fmt.Sprintf("SELECT %s::text FROM %s WHERE %s%s GROUP BY 1 HAVING count(DISTINCT %s) > 1",
			t.Column("id"), t.SQL(), t.Among("id"), t.Held(), key), ids)
		if inSeveral, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil {
			return err
		}
	}

	for _, one := range page {
		id, _ := one.Value("id")
		reason := alike[strings.Trim(one.namedValues[at], " ")]

		if slices.Contains(inSeveral, id) {
			reason = "differs between the rows of this person, who can belong to only one organization. Keep only one row"

			// Only the last of these rows has got the roles and groups.
			isOut := one.out
			*one = *byID[id]
			one.out, one.outUntil = one.out || isOut, time.Time{}
		}

		if reason != "" {
			one.hasUnclearOrganization = true
			one.refuse(mapping.OrganizationField, reason)
		}
	}
	return nil
}

// keysAlike returns the reason for refusing each key that differs from another only in letter case.
func (r *Reader) keysAlike(ctx context.Context, conn *pgx.Conn, t *Table, key string) (map[string]string, error) {
	if known, isRead := r.Names[schema.Users]; isRead {
		return known, nil
	}

	rows, _ := conn.Query(ctx, fmt.Sprintf(`SELECT unnest(array_agg(key)) FROM (SELECT DISTINCT %s COLLATE "default" AS key
		FROM %s WHERE true%s) AS keys GROUP BY lower(key) HAVING count(*) > 1`, key, t.SQL(), t.Held()))
	keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, err
	}

	reasons := map[string]string{}
	for _, key := range keys {
		reasons[key] = "differs from another row's only in letter case. If they are one organization, use one spelling. " +
			"Otherwise change one key"
	}

	r.Names[schema.Users] = reasons
	return reasons, nil
}
