//go:build clusters

package follow_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const (
	userColumns = "(id int NOT NULL, username text, password_hash text, bio text, deleted_at timestamptz, updated_at timestamptz)"
	keyless     = "CREATE TABLE users " + userColumns + ";"
	keyed       = keyless + "ALTER TABLE users ADD PRIMARY KEY (id);"
	partitioned = "CREATE TABLE users " + userColumns + " PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF users DEFAULT;"
	leftovers   = "SELECT (SELECT count(*) FROM pg_replication_slots WHERE database = current_database()) + (SELECT count(*) FROM pg_publication_rel)"
)

// fiftyUsers makes a source with the schema, and the options of a sync that shares the node with others.
func fiftyUsers(t *testing.T, n *testnode.Node, schema string) (database string, o follow.Options) {
	t.Helper()
	database = testpostgres.Database(t)
	testimport.Execute(t, database, schema, "INSERT INTO users (id, username, password_hash) SELECT n, current_database() || '_' || n, '"+testimport.AnyHash+"' FROM generate_series(1, 50) n")
	o = testimport.Syncing(t, n)
	o.Name, o.Method, o.Note = testimport.Open(t, database).Name(), follow.Auto, nil
	return database, o
}

// whileFollowing makes the change once the sync has copied everything, and returns how the sync ends.
func whileFollowing(t *testing.T, database string, o follow.Options, change func()) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	copied, done := make(chan struct{}), make(chan error, 1)
	signal := sync.OnceFunc(func() { close(copied) })
	o.UntilIdle, o.Status = false, func(s follow.Status) {
		if s.Phase == "following" && s.Created > 0 {
			signal()
		}
	}

	source := testimport.Open(t, database)
	go func() { done <- follow.Sync(ctx, source, o) }()

	select {
	case <-copied:
		change()
	case err := <-done:
		t.Fatalf("the sync ended before the change: %v", err)
	}
	return <-done
}

func TestSyncLeavesTheSourceWritable(t *testing.T) {
	t.Parallel()
	const (
		logical, polling = follow.Logical, follow.Polling
		full             = "ALTER TABLE users REPLICA IDENTITY FULL;"
		unique           = "CREATE UNIQUE INDEX by_id ON users (id);"
		byIndex          = unique + "ALTER TABLE users REPLICA IDENTITY USING INDEX by_id;"
		primary          = "ALTER TABLE users ADD PRIMARY KEY (id);"
		deferrable       = keyless + "ALTER TABLE users ADD PRIMARY KEY (id) DEFERRABLE;"
		generated        = "ALTER TABLE users ADD shout text GENERATED ALWAYS AS (upper(username)) STORED;"
	)

	pollingFrom18 := logical
	if testimport.Number(t, testpostgres.Database(t), "SELECT current_setting('server_version_num')::int") >= 18_00_00 {
		pollingFrom18 = polling
	}

	n := testnode.New(t)
	for _, c := range []struct{ name, schema, method string }{
		{"generated column", keyed + generated, logical},
		{"generated column in the identity", keyed + generated + full, pollingFrom18},
		{"no key", keyless + unique, polling},
		{"deferrable key", deferrable, polling},
		{"deferrable key, full identity", deferrable + full, logical},
		{"published by an earlier release", deferrable + "CREATE PUBLICATION keystone_sync FOR TABLE users", polling},
		{"index as identity", keyless + byIndex, logical},
		{"dropped index as identity", keyed + byIndex + "DROP INDEX by_id", polling},
		{"id only included in the key", keyless + unique + "ALTER TABLE users ADD PRIMARY KEY (username) INCLUDE (id)", polling},
		{"partitions", partitioned + primary, logical},
		{"partition without a key", partitioned + unique + full, polling},
		{"future partition without a key", partitioned + unique + full + "ALTER TABLE part REPLICA IDENTITY FULL", polling},
		{"partition without identity", partitioned + primary + "ALTER TABLE part REPLICA IDENTITY NOTHING", polling},
		{"child table", keyed + "CREATE TABLE child () INHERITS (users)", polling},
		{"unlogged", keyed + "ALTER TABLE users SET UNLOGGED", polling},
	} {
		t.Run(c.name, func(t *testing.T) {
			database, o := fiftyUsers(t, n, c.schema)
			testimport.CaughtUp(t, database, o)
			testimport.Execute(t, database, "UPDATE users SET bio = 'new' WHERE id = 1", "DELETE FROM users WHERE id = 2")

			if got := testimport.CaughtUp(t, database, o); got.Method != c.method || got.Updated != 1 || got.Suspended != 1 {
				t.Errorf("%+v, want one update and one suspension by %s", got, c.method)
			}
			if c.method == polling && testimport.Number(t, database, leftovers) != 0 {
				t.Error("a slot or a published table is left")
			}
		})
	}

	t.Run("key dropped later", func(t *testing.T) {
		database, o := fiftyUsers(t, n, keyed)
		o.Method = logical
		testimport.WantError(t, whileFollowing(t, database, o, func() { testimport.Execute(t, database, "ALTER TABLE users DROP CONSTRAINT users_pkey") }), "has no key that replication can use")
		testimport.Execute(t, database, "UPDATE users SET bio = 'new'")
	})

	t.Run("no slot", func(t *testing.T) {
		database, o := fiftyUsers(t, n, keyed)
		o.Slot = "Not a name"
		testimport.WantError(t, follow.Sync(t.Context(), testimport.Open(t, database), o), "slot")
		if testimport.Number(t, database, leftovers) != 0 {
			t.Error("the publication is left")
		}
	})
}

func TestRowLevelSecurityIsRefused(t *testing.T) {
	t.Parallel()
	n := testnode.New(t)
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			database, o := fiftyUsers(t, n, keyed+"CREATE ROLE tenant LOGIN REPLICATION; GRANT SELECT ON users TO tenant; CREATE PUBLICATION keystone_sync FOR TABLE users")
			t.Cleanup(func() {
				_ = testimport.Attempt(context.Background(), database, "DROP OWNED BY tenant; DROP ROLE tenant")
			})
			tenant, before := strings.Replace(database, "user=keystone", "user=tenant", 1), people(t, n)
			o.Method, o.MaxDeleted = method, 1000
			const advice = `ALTER ROLE "tenant" BYPASSRLS`
			testimport.CaughtUp(t, tenant, o)
			stop := testimport.Background(t, tenant, o)
			testimport.Execute(t, database, "ALTER TABLE users ENABLE ROW LEVEL SECURITY; CREATE POLICY few ON users USING (id <= 11); UPDATE users SET bio = 'new'")
			awaitDoubts(t, n, o.Name, "unreadable")

			if err := stop(); err != nil {
				t.Errorf("the sync has ended: %v", err)
			}

			wantShutOut(t, n, "")
			byQuery, err := importer.Open(t.Context(), tenant, mapping.Mapping{Tables: map[string]mapping.Table{"users": {Query: "SELECT * FROM users"}}})
			if err != nil {
				t.Fatal(err)
			}

			for _, source := range []*importer.Source{testimport.Open(t, tenant), byQuery} {
				testimport.WantError(t, follow.Sync(t.Context(), source, o), advice)
				_, err = source.Import(t.Context(), o.Options)
				testimport.WantError(t, err, advice)
				_, err = verify.Run(t.Context(), source, testimport.SnapshotOf(n), verify.Options{})
				testimport.WantError(t, err, advice)
				_, _, err = source.HashOf(t.Context(), "anybody")
				testimport.WantError(t, err, advice)
			}

			testimport.Execute(t, database, advice)
			if got := testimport.CaughtUp(t, tenant, o); got.Updated != 50 || people(t, n) != before+50 {
				t.Errorf("after following the advice: %+v", got)
			}
		})
	}
}

func TestMassDeletionSuspends(t *testing.T) {
	t.Parallel()
	n := testnode.New(t)
	const hard, soft = "DELETE FROM users WHERE id <= 10", "UPDATE users SET deleted_at = now(), updated_at = now() WHERE id <= 10"
	for _, c := range []struct {
		method, change string
		fullEvery      time.Duration
	}{{follow.Logical, hard, 0}, {follow.Logical, soft, 0}, {follow.Polling, hard, 0}, {follow.Polling, soft, time.Hour}} {
		t.Run(fmt.Sprintf("%s %.6s", c.method, c.change), func(t *testing.T) {
			database, o := fiftyUsers(t, n, keyed)
			o.Method, o.FullEvery = c.method, c.fullEvery
			before := people(t, n)
			stop := testimport.Background(t, database, o)
			testwait.Until(t, "the users don't arrive", func() bool { return people(t, n) == before+50 })
			testimport.Execute(t, database, c.change)
			awaitDoubts(t, n, o.Name, "mass_deletion")
			testimport.Execute(t, database, "UPDATE users SET password_hash = NULL, updated_at = now() WHERE id = 50")
			testwait.Until(t, "the sync does not suspend and go on", func() bool {
				text := shutOut(t, n)
				return strings.Count(text, "suspended") == 10 && strings.Contains(text, "without password")
			})

			if err := stop(); err != nil || people(t, n) != before+50 {
				t.Fatalf("%v, or users were deleted", err)
			}

			testimport.Execute(t, database, "UPDATE users SET password_hash = '"+testimport.AnyHash+"'")
			err := follow.Sync(t.Context(), testimport.Open(t, database), o)
			if mass := new(follow.MassDeletionError); !errors.As(err, &mass) || *mass != (follow.MassDeletionError{Table: "users", Gone: 10, Imported: 50}) {
				t.Fatalf("the sync ended with %v", err)
			}

			o.DeleteMissing = c.change == hard
			o.Confirmed, o.FullEvery = map[string]int{"users": 10}, time.Hour
			if got := testimport.CaughtUp(t, database, o); got.Deleted != 10 || got.InDoubt {
				t.Errorf("once confirmed: %+v", got)
			}
		})
	}
}
