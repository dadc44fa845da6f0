//go:build clusters

package source_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testsource"
)

// TestNothingIsPrepared: a pooler hands each transaction to another connection, which would not know the statement.
func TestNothingIsPrepared(t *testing.T) {
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text, email text, password_hash text, is_active bool)`,
		`INSERT INTO users SELECT n, 'u' || n, 'u' || n || '@example.org', 'h', true FROM generate_series(1, 300) n`)

	s, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	r := &source.Reader{Source: s.Database, Rows: 100, Say: func(string) {}}
	defer r.Disconnect(t.Context())

	var prepared int

	for after := ""; ; {
		page, err := r.Page(t.Context(), s.Tables[schema.Users], after)
		if err != nil {
			t.Fatal(err)
		}
		if len(page) == 0 {
			break
		}

		after, _ = page[len(page)-1].Value("id")
	}

	err = r.WithRetries(t.Context(), func(conn *pgx.Conn) error {
		return conn.QueryRow(t.Context(), "SELECT count(*) FROM pg_prepared_statements WHERE name <> ''").Scan(&prepared)
	})
	if err != nil || prepared > 0 {
		t.Errorf("%d statements are prepared: %v", prepared, err)
	}
	if diff := cmp.Diff([]string{"public"}, s.Path); diff != "" {
		t.Error(diff)
	}
}
