package testimport

import (
	"context"
	"errors"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/crypto/bcrypt"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/store"
)

// Node is a node of package testnode or testcluster.
type Node interface {
	Operator() *client.Client
	Store() *store.Store
}

// Options are those of an import into the nodes, the first one at first.
func Options[N Node](t *testing.T, nodes ...N) importer.Options {
	t.Helper()
	o := importer.Options{
		Name:       "old",
		OnConflict: api.ConflictSkip,
		Batch:      500,
		Patience:   2 * time.Minute,
		Say:        func(text string) { t.Log(text) },
	}
	for _, n := range nodes {
		o.Nodes = append(o.Nodes, n.Operator())
	}
	return o
}

// Open opens a database without a mapping.
func Open(t *testing.T, database string) *importer.Source {
	t.Helper()
	s, err := importer.Open(t.Context(), database, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Execute runs statements, and repeats one that has lost a deadlock.
func Execute(t *testing.T, database string, statements ...string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()

	for _, sql := range statements {
		_, err := conn.Exec(t.Context(), sql)
		for deadlocked(err) { // the other one of the two has gone on
			if _, err = conn.Exec(t.Context(), "ROLLBACK"); err == nil {
				_, err = conn.Exec(t.Context(), sql)
			}
		}

		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
}

// deadlocked: the database has ended a transaction for another one's sake, which any two writers of the same rows must reckon
// with.
func deadlocked(err error) bool {
	var refused *pgconn.PgError
	return errors.As(err, &refused) && refused.Code == "40P01"
}

// UsersOf goes through the users of a node, in the order of their ids.
func UsersOf(t *testing.T, n Node) iter.Seq[iam.User] {
	t.Helper()
	return func(yield func(iam.User) bool) {
		if err := n.Store().View(func(r *store.Reader) error {
			var after iam.ID
			for {
				page := r.Users(after, 1000)
				for _, u := range page {
					if !yield(u) {
						return nil
					}
				}

				if len(page) == 0 {
					return nil
				}

				after = page[len(page)-1].ID
			}
		}); err != nil {
			t.Error(err)
		}
	}
}

// CountUsers counts the users of a node.
func CountUsers(t *testing.T, n Node) (count int) {
	t.Helper()
	for range UsersOf(t, n) {
		count++
	}
	return count
}

// TenUsers returns a source with the users user1 to user10, and an empty node.
func TenUsers(t *testing.T) (database string, n *testnode.Node) {
	t.Helper()
	database = testpostgres.Database(t)
	Execute(t, database, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, status text DEFAULT 'active', locked_until text);
		INSERT INTO users SELECT n, 'user' || n, `+QuotedHash(t)+` FROM generate_series(1, 10) n`)
	return database, testnode.New(t)
}

// ImportFrom imports a database without a mapping.
func ImportFrom(t *testing.T, database string, o importer.Options) *importer.Report {
	t.Helper()
	report, err := Open(t, database).Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// HashedPassword is the password behind QuotedHash.
const HashedPassword = "First-kestrel-71"

// QuotedHash is a hash of HashedPassword, for a statement.
func QuotedHash(t *testing.T) string {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte(HashedPassword), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	return "'" + string(hash) + "'"
}

// WantError fails unless the error contains the text.
func WantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want one with %q", err, text)
	}
}

// SnapshotOf returns the live store of a node, for an export or a comparison.
func SnapshotOf(n Node) *export.Snapshot {
	return &export.Snapshot{Store: n.Store(), ClusterID: "cluster of the test"}
}

// Compare verifies a database against a node.
func Compare(t *testing.T, database string, n Node, o verify.Options) *verify.Report {
	t.Helper()
	o.Most = 1000
	v, err := verify.Run(t.Context(), Open(t, database), SnapshotOf(n), o)
	if err != nil {
		t.Fatal(err)
	}
	return v
}
