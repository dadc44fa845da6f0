//go:build clusters

package follow_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// recovering are the options of a sync that starts over, as that of the command line does.
func recovering(t *testing.T, database, method string, n *testnode.Node) follow.Options {
	o := testimport.Syncing(t, n)
	o.Method = method
	o.FullEvery = o.Every
	o.RenewsSlot = true
	o.Reopen = func(ctx context.Context, _ *follow.Options) (*importer.Source, error) {
		return importer.OpenAgain(ctx, database, mapping.Mapping{})
	}
	return o
}

// keepSyncing runs a sync that must last until the end of the test.
func keepSyncing(t *testing.T, database string, n *testnode.Node, o follow.Options) {
	t.Helper()
	stop := testimport.Background(t, database, o)
	t.Cleanup(func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	})

	awaitSyncState(t, n, iam.SyncRunning)
	testimport.Eventually(t, database, n)
}

func awaitSyncState(t *testing.T, n *testnode.Node, want string) {
	t.Helper()
	testwait.Until(t, "the sync is "+want, func() bool {
		state, err := n.Operator().ImportState(t.Context(), "old")
		return err == nil && state.Sync != nil && state.Sync.State == want
	})
}

func banAndAwait(t *testing.T, database string, n *testnode.Node, id int) {
	t.Helper()
	testimport.Execute(t, database, fmt.Sprint("UPDATE users SET status = 'banned' WHERE id = ", id))
	testwait.Until(t, "the ban arrives", func() bool { return strings.Contains(shutOut(t, n), fmt.Sprintf("user%d disabled", id)) })
}

func TestSyncWaitsForOneTimeRuns(t *testing.T) {
	t.Parallel()
	for _, method := range []string{follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			database, n := testimport.TenUsers(t)
			var waits atomic.Bool
			o := recovering(t, database, method, n)
			o.Patience = time.Hour
			o.Say = func(text string) { waits.CompareAndSwap(false, strings.HasPrefix(text, "Another run")) }
			keepSyncing(t, database, n, o)

			once := testimport.Syncing(t, n)
			once.Batch = 2
			once.Progress = func(importer.Progress) {
				testimport.Execute(t, database, "UPDATE users SET status = 'banned' WHERE id = 10") // after the import's snapshot
				testwait.Until(t, "the sync makes way", waits.Load)
			}
			testimport.ImportFrom(t, database, once.Options)
			banAndAwait(t, database, n, 1)
			once.Method = follow.Polling
			testimport.CaughtUp(t, database, once)
			banAndAwait(t, database, n, 2)
			wantShutOut(t, n, "user1 disabled, user10 disabled, user2 disabled")
			awaitSyncState(t, n, iam.SyncRunning)
		})
	}
}

func TestSyncTakesOverFromAnAbandonedImport(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := recovering(t, database, follow.Polling, n)
	o.Patience = 300 * time.Millisecond
	keepSyncing(t, database, n, o)
	if err := n.Operator().ForgetImport(t.Context(), o.Name); err != nil {
		t.Fatal(err)
	}
	banAndAwait(t, database, n, 1)
}

func TestOneOfTwoContinuousSyncsEnds(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := recovering(t, database, follow.Polling, n)
	o.UntilIdle = false
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	ended := make(chan error, 2)
	for range 2 {
		source := testimport.Open(t, database)
		go func() { ended <- follow.Sync(ctx, source, o) }()
	}

	testwait.Until(t, "one sync ends", func() bool {
		testimport.Execute(t, database, "UPDATE users SET username = md5(username) WHERE id = 10")
		return len(ended) > 0
	})

	testimport.WantError(t, <-ended, "another import of the same source is running")
	banAndAwait(t, database, n, 1)
	cancel()

	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func TestSyncOutlastsAnOutageWithItsDoubts(t *testing.T) {
	t.Parallel()
	server := testpostgres.New(t)
	for _, c := range []struct{ method, change, doubts string }{
		{follow.Logical, "SELECT", ""},
		{follow.Logical, "TRUNCATE user_roles", "empty_table"},
		{follow.Polling, "ALTER TABLE users ADD deleted_at date", "restriction"},
		{follow.Polling, "ALTER TABLE users RENAME password_hash TO other", "unreadable"},
	} {
		t.Run(c.doubts, func(t *testing.T) {
			database, n := server.Database(t), testnode.New(t)
			testimport.Execute(t, database, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, status text DEFAULT 'active');
				INSERT INTO users SELECT n, 'user' || n, `+testimport.QuotedHash(t)+` FROM generate_series(1, 3) n;
				CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'clerk');
				CREATE TABLE user_roles (user_id int, role_id int, PRIMARY KEY (user_id, role_id)); INSERT INTO user_roles VALUES (2, 1)`)

			o := recovering(t, database, c.method, n)
			o.Slot = "outage_" + c.doubts
			o.Patience = 100 * time.Millisecond
			keepSyncing(t, database, n, o)
			testimport.Execute(t, database, c.change)
			awaitDoubts(t, n, o.Name, c.doubts)
			server.Stop()
			awaitSyncState(t, n, iam.SyncFailed)
			server.Start(t)
			banAndAwait(t, database, n, 1)
			awaitSyncState(t, n, iam.SyncRunning)
			awaitDoubts(t, n, o.Name, c.doubts)
		})
	}
}

func TestSyncRenewsAnOvergrownSlot(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	elsewhere, err := pgx.Connect(t.Context(), testpostgres.Database(t))
	if err != nil {
		t.Fatal(err)
	}
	defer elsewhere.Close(t.Context())
	var polls atomic.Bool
	o := recovering(t, database, follow.Logical, n)
	o.MaxSlotBytes = 4 << 20
	o.Status = func(s follow.Status) { polls.Store(s.Method == follow.Polling) }
	keepSyncing(t, database, n, o)

	_, filled := elsewhere.Exec(t.Context(), "BEGIN; CREATE TABLE big AS SELECT repeat('x', 1000) FROM generate_series(1, 10000)")
	testwait.Until(t, "the sync polls while the transaction is open", polls.Load)
	banAndAwait(t, database, n, 1)
	if _, err := elsewhere.Exec(t.Context(), "COMMIT"); errors.Join(filled, err) != nil {
		t.Fatal(filled, err)
	}
	testwait.Until(t, "the sync has a new slot", func() bool { return !polls.Load() })
	banAndAwait(t, database, n, 2)
	awaitSyncState(t, n, iam.SyncRunning)
}

func TestSyncDoesNotUndoAStricterImport(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD tier int DEFAULT 1; UPDATE users SET tier = 2 WHERE id = 2")
	o := recovering(t, database, follow.Polling, n)
	withTiers := func(ctx context.Context, tiers ...string) (*importer.Source, error) {
		users := mapping.Table{Access: map[string]mapping.Access{"tier": {Values: tiers}}}
		return importer.Open(ctx, database, mapping.Mapping{Tables: map[string]mapping.Table{"users": users}})
	}

	o.Reopen = func(ctx context.Context, _ *follow.Options) (*importer.Source, error) {
		return withTiers(ctx, "1", "2")
	}

	keepSyncing(t, database, n, o)
	stricter, err := withTiers(t.Context(), "1")
	if err == nil {
		_, err = stricter.Import(t.Context(), o.Options)
	}
	if err != nil {
		t.Fatal(err)
	}

	banAndAwait(t, database, n, 1)
	awaitDoubts(t, n, o.Name, "restriction")
	wantShutOut(t, n, "user1 disabled, user2 disabled")
}
