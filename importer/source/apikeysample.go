package source

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A sample key is looked up by its iam.ImportedKeyID, so that neither the key nor its hash can reach PostgreSQL's log.

// FindKey returns the column of the mapped API keys that holds a key, and the field as which it does: key_hash or key.
// Both are "" if no column does.
func (s *Database) FindKey(ctx context.Context, conn *pgx.Conn, id iam.ID) (field, column string, err error) {
	keys := s.Tables[schema.MappedAPIKeys]
	for _, field := range []string{"key_hash", "key"} {
		for _, a := range keys.Relation.Columns {
			if !a.Readable || (a.Category != "S" && a.Type != "bytea" && a.Type != "uuid") {
				continue
			}

			tried := &Table{Spec: keys.Spec, Relation: keys.Relation, Columns: []string{a.Name}}
			tried.At = map[string]int{field: 0}
			digest, _ := digestOfKey(tried, func(field string) string { return tried.Text(field) + "::text" })

			const probe = "SELECT EXISTS (SELECT FROM %s WHERE substring(sha256(%s) FOR 16) = $1)"
			var fits bool
			err := conn.QueryRow(ctx, fmt.Sprintf(probe, keys.SQL(), digest), id[:]).Scan(&fits)
			if err != nil || fits {
				return field, a.Name, err
			}
		}
	}
	return "", "", nil
}

// CheckKey returns an error if an import would leave out the row of a key that works at the source.
func (s *Database) CheckKey(ctx context.Context, conn *pgx.Conn, id iam.ID) error {
	sql := "SELECT gone, coalesce(problem, '') FROM " + s.Tables[schema.APIKeys].SQL() + " WHERE id = $1::text::uuid"

	var gone bool
	var problem string
	switch err := conn.QueryRow(ctx, sql, id.String()).Scan(&gone, &problem); {
	case err != nil:
		return err
	case gone:
		return errors.New("by the mapping, the sample key has expired or is blocked. " +
			"If it works in your application, correct the rules of api_keys")
	case problem != "":
		return fmt.Errorf("the row of the sample key can't be imported (%s: %s)",
			keyProblems[problem][0], keyProblems[problem][1])
	}
	return nil
}
