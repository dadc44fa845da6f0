package testimport

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testwait"
	"github.com/keystone-auth/keystone/store"
)

// Syncing are the options of a sync that ends when it has caught up.
func Syncing[N Node](t *testing.T, nodes ...N) follow.Options {
	t.Helper()
	o := Options(t, nodes...)
	o.Note = func(n api.ImportNote) error { t.Logf("%+v", n); return nil }
	return follow.Options{
		Options:      o,
		Method:       follow.Logical,
		MaxSlotBytes: 1 << 30,
		UntilIdle:    true,
		Every:        100 * time.Millisecond,
		FullEvery:    time.Second,
		Overlap:      time.Minute,
	}
}

// CaughtUp runs a sync until there is nothing left to do.
func CaughtUp(t *testing.T, database string, o follow.Options) (last follow.Status) {
	t.Helper()
	o.Status = func(s follow.Status) { last = s }
	if err := follow.Sync(t.Context(), Open(t, database), o); err != nil {
		t.Fatal(err)
	}
	return last
}

// Background runs a sync until the returned function is called, which returns its error.
func Background(t *testing.T, database string, o follow.Options) (stop func() error) {
	t.Helper()
	return SyncInBackground(t, Open(t, database), o)
}

// SyncInBackground is Background for a source that is already open.
func SyncInBackground(t *testing.T, source *importer.Source, o follow.Options) (stop func() error) {
	o.UntilIdle = false
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- follow.Sync(ctx, source, o) }()
	return sync.OnceValue(func() error {
		cancel()
		return <-done
	})
}

// Same expects that source and cluster are equal, row by row.
func Same(t *testing.T, database string, n Node) {
	t.Helper()
	if v := Differences(t, database, n); !v.Same {
		t.Fatalf("%d differences: %+v", int64(len(v.Differences))+v.More, v.Differences)
	}
}

// Differences is Compare with the usual options.
func Differences(t *testing.T, database string, n Node) *verify.Report {
	t.Helper()
	var file bytes.Buffer
	if _, err := n.Store().Copy(&file); err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(t.TempDir(), "copy.db")
	if err := os.WriteFile(path, file.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}

	copied, err := store.OpenReadOnly(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = copied.Close() }()

	v, err := verify.Run(t.Context(), Open(t, database), &export.Snapshot{Store: copied}, verify.Options{Most: 20})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// Eventually waits until both sides are equal.
func Eventually(t *testing.T, database string, n Node) {
	t.Helper()
	testwait.Poll(t, "the cluster does not come to be what the source is", func() error {
		if v := Differences(t, database, n); !v.Same {
			return fmt.Errorf("%+v", v.Differences)
		}
		return nil
	})
}

// Some fills a database with the documented schema and generated users.
func Some(t *testing.T, url string, users int) {
	t.Helper()
	if _, err := fill.Into(t.Context(), url, fill.Options{Users: users, Roles: 10, Clients: 10, Seed: 6}); err != nil {
		t.Fatal(err)
	}
}

// NewUser is a row of a user that nothing else is like.
func NewUser(n int) string {
	return fmt.Sprintf(`INSERT INTO users (id, username, email, password_hash, is_verified, is_superuser)
		VALUES ('00000000-0000-4000-8000-%012d', 'new%d', 'new%d@example.org', '%s', true, false)`, n, n, n, AnyHash)
}

// AnyHash is a valid hash for users who never sign in.
const AnyHash = "$argon2id$v=19$m=65536,t=3,p=1$1fofwxjjvLdWCuG8t7b2vg$ayk6os9IUlZRs8vMvUNXD4iw6DgZ9bHgJCueDmU3xx4"

// Number returns the result of a query for one number.
func Number(t *testing.T, database, sql string) (n int64) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()

	if err := conn.QueryRow(t.Context(), sql).Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}

// Attempt is execute for a source that may be away.
func Attempt(ctx context.Context, database string, statements ...string) error {
	conn, err := pgx.Connect(ctx, database)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(context.Background()) }()

	for _, sql := range statements {
		if _, err := conn.Exec(ctx, sql); err != nil {
			return err
		}
	}
	return nil
}
