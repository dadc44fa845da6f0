//go:build clusters

package follow_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// writes is one change of each kind at the source.
var writes = []string{
	testimport.NewUser(1), testimport.NewUser(2),
	"UPDATE users SET first_name = 'Ada', updated_at = now() WHERE username = 'new1'",
	// A transaction that rolls back never was.
	"BEGIN; UPDATE users SET bio = 'rolled back', updated_at = now(); DELETE FROM roles; ROLLBACK",
	// Links have no updated_at.
	"INSERT INTO user_roles SELECT id, (SELECT min(id::text)::uuid FROM roles) FROM users WHERE username LIKE 'new%'",
	"DELETE FROM user_roles WHERE role_id = (SELECT max(id::text)::uuid FROM roles)",
	"DELETE FROM role_scopes WHERE role_id = (SELECT min(id::text)::uuid FROM roles)",
	"DELETE FROM service_client_scopes WHERE service_client_id = (SELECT min(id::text)::uuid FROM service_clients)",
	// Rows that others refer to.
	"UPDATE scopes SET description = 'another one', updated_at = now() WHERE id = (SELECT min(id::text)::uuid FROM scopes)",
	"UPDATE roles SET name = 'moved-role', updated_at = now() WHERE id = (SELECT min(id::text)::uuid FROM roles)",
	"DELETE FROM roles WHERE id = (SELECT max(id::text)::uuid FROM roles)",
	"DELETE FROM scopes WHERE id = (SELECT max(id::text)::uuid FROM scopes)",
	"DELETE FROM users WHERE id IN (SELECT id FROM users WHERE username NOT LIKE 'new%' ORDER BY id LIMIT 20)",
	"DELETE FROM service_clients WHERE id = (SELECT max(id::text)::uuid FROM service_clients)",
	"UPDATE service_clients SET name = 'another name', updated_at = now() WHERE id = (SELECT min(id::text)::uuid FROM service_clients)",
	// Names that change hands, and an id that is another one.
	"BEGIN; UPDATE users SET username = 'zoe', updated_at = now() WHERE username = 'new1'; UPDATE users SET username = 'new1', updated_at = now() WHERE username = 'new2'; UPDATE users SET username = 'new2', updated_at = now() WHERE username = 'person0000033'; COMMIT",
	"UPDATE users SET id = '00000000-0000-4000-8000-00000000ffff', username = 'moved', updated_at = now() WHERE id = (SELECT id FROM users u WHERE NOT EXISTS (SELECT FROM user_roles WHERE user_id = u.id) AND username NOT LIKE 'new%' LIMIT 1)",
}

// TestSyncFollows: whatever changes at the source changes in the cluster, and what was changed before the sync began but
// after the import, or while it did not run, does so as well.
func TestSyncFollows(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	testimport.Some(t, database, 1000)
	target := testnode.New(t)
	o := testimport.Syncing(t, target)
	if _, err := testimport.Open(t, database).Import(t.Context(), o.Options); err != nil {
		t.Fatal(err)
	}
	testimport.Execute(t, database, "DELETE FROM users WHERE id IN (SELECT id FROM users ORDER BY id DESC LIMIT 10)", "UPDATE users SET bio = 'between import and sync'")
	first := testimport.CaughtUp(t, database, o)
	testimport.Same(t, database, target)
	if first.Suspended != 10 || first.Deleted != 0 || first.Updated == 0 || first.Created != 0 {
		t.Errorf("%+v", first)
	}
	testimport.Execute(t, database, writes...)
	o.Batch = 3 // names change hands between rows of several requests
	second := testimport.CaughtUp(t, database, o)
	testimport.Same(t, database, target)
	if second.Refused != 0 || second.Created != 3 || second.Transactions == 0 || second.Unchanged > 100 {
		t.Errorf("%+v", second)
	}
	if third := testimport.CaughtUp(t, database, o); third.Created+third.Updated+third.Unchanged+third.Deleted != 0 {
		t.Errorf("nothing has changed, and it did %+v", third)
	}

	// An import begins anew after a sync, and the next sync knows that it did.
	o.Batch = 500
	testimport.Execute(t, database, testimport.NewUser(3), "DELETE FROM users WHERE username = 'new1'")
	if _, err := testimport.Open(t, database).Import(t.Context(), o.Options); err != nil {
		t.Fatal(err)
	}
	fourth := testimport.CaughtUp(t, database, o)
	testimport.Same(t, database, target)
	if fourth.Created != 0 || fourth.Deleted != 0 {
		t.Errorf("%+v", fourth)
	}
	for range 2 {
		if _, _, err := follow.Drop(t.Context(), testimport.Open(t, database), follow.SlotName("old"), follow.DefaultPublication); err != nil {
			t.Fatal(err)
		}
	}
	if n := testimport.Number(t, database, "SELECT (SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'keystone_old') + (SELECT count(*) FROM pg_publication)"); n != 0 {
		t.Errorf("%d of slot and publication are left", n)
	}
}

// TestSyncSurvives: the sync, the leader and the database end in the middle of a stream of changes, and a transaction comes
// that is larger than a request. In the end both sides are the same.
func TestSyncSurvives(t *testing.T) {
	t.Parallel()
	server := testpostgres.New(t)
	database := server.Database(t)
	testimport.Some(t, database, 2000)
	c := testcluster.Start(t, 3)
	o := testimport.Syncing(t, c.Nodes...)
	o.Batch = 100
	if _, err := testimport.Open(t, database).Import(t.Context(), o.Options); err != nil {
		t.Fatal(err)
	}

	// Somebody works at the source all the time, and comes back when it was down.
	ctx, enough := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() {
		for n := 100; ctx.Err() == nil; n++ {
			_ = testimport.Attempt(ctx, database, testimport.NewUser(n), fmt.Sprintf("UPDATE users SET first_name = 'number %d' WHERE username < 'person00000%02d'", n, n%100),
				fmt.Sprintf("DELETE FROM users WHERE username = 'new%d'", n-10),
				fmt.Sprintf("BEGIN; DELETE FROM user_roles WHERE user_id = '00000000-0000-4000-8000-%012d'; INSERT INTO user_roles SELECT '00000000-0000-4000-8000-%012d', id FROM roles ORDER BY random() LIMIT 2; COMMIT", n, n))
		}
	})

	// It ends in the middle of the copy, and in the middle of the log.
	for range 2 {
		brokenOff(t, database, o)
	}
	stop := testimport.Background(t, database, o)
	testimport.Execute(t, database, "BEGIN; UPDATE users SET bio = 'all of them', updated_at = now(); DELETE FROM users WHERE username LIKE 'person00000_7'; COMMIT")
	leader := c.Leader()
	leader.Stop()
	testimport.Execute(t, database, "UPDATE users SET last_name = 'while the leader was away'")
	leader.Start()
	server.Kill()
	server.Start(t)
	testimport.Execute(t, database, "BEGIN; UPDATE users SET display_name = 'never'; ROLLBACK", "UPDATE users SET display_name = 'after the crash'")
	enough()
	work.Wait()
	testimport.Eventually(t, database, c.Nodes[0])
	if err := stop(); err != nil {
		t.Errorf("a sync that is stopped returned %v", err)
	}
	c.WaitReady()
	testimport.Execute(t, database, writes[0], "DELETE FROM users WHERE username LIKE 'person00001%'")
	last := testimport.CaughtUp(t, database, o)
	testimport.Same(t, database, c.Nodes[0])
	if last.Created != 1 || last.Suspended == 0 || last.Refused != 0 {
		t.Errorf("%+v", last)
	}
}

// brokenOff runs a sync until it has sent some hundred rows. Nothing of what it knows then is kept but in the cluster.
func brokenOff(t *testing.T, database string, o follow.Options) {
	t.Helper()
	o.UntilIdle = false
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	o.Status = func(s follow.Status) {
		if s.Created+s.Updated+s.Unchanged > 300 {
			stop()
		}
	}
	if err := follow.Sync(ctx, testimport.Open(t, database), o); err != nil {
		t.Error(err)
	}
}

// TestSyncGuardsTheDisk: when the source must keep too much of its log, the slot goes. The next sync reads everything anew.
func TestSyncGuardsTheDisk(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	testimport.Some(t, database, 200)
	target := testnode.New(t)
	o := testimport.Syncing(t, target)
	testimport.CaughtUp(t, database, o)

	// As long as a transaction is open, the log from its beginning on is needed.
	open1, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = open1.Close(context.Background()) }()
	if _, err := open1.Exec(t.Context(), "BEGIN; UPDATE users SET bio = 'not yet' WHERE username = 'person0000001'"); err != nil {
		t.Fatal(err)
	}
	testimport.Execute(t, database, "CREATE TABLE other AS SELECT repeat('x', 1000) AS filler FROM generate_series(1, 20000)")
	small := o
	small.MaxSlotBytes, small.UntilIdle = 4<<20, false
	err = follow.Sync(t.Context(), testimport.Open(t, database), small)
	if err == nil || !strings.Contains(err.Error(), "dropped its replication slot") || !strings.Contains(err.Error(), "--max-slot-bytes allows only 4.0 MiB") {
		t.Fatalf("the sync ended with %v", err)
	}
	if n := testimport.Number(t, database, "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'keystone_old'"); n != 0 {
		t.Error("the slot is there still")
	}
	if _, err := open1.Exec(t.Context(), "COMMIT"); err != nil {
		t.Fatal(err)
	}
	testimport.Execute(t, database, testimport.NewUser(1), "DELETE FROM users WHERE username = 'person0000002'")
	if last := testimport.CaughtUp(t, database, o); last.Created != 1 || last.Suspended != 1 {
		t.Errorf("%+v", last)
	}
	testimport.Same(t, database, target)
}

// people counts the users of a node.
func people(t *testing.T, n *testnode.Node) uint64 {
	t.Helper()
	meta, err := n.Store().Meta()
	if err != nil {
		t.Fatal(err)
	}
	return meta.Rows["users"]
}

// TestSyncMistakes: what looks like a mistake at the source deletes nothing here.
func TestSyncMistakes(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	testimport.Some(t, database, 300)
	n := testnode.New(t)
	o := testimport.Syncing(t, n)
	testimport.CaughtUp(t, database, o)
	before := people(t, n)
	testimport.Execute(t, database, "TRUNCATE user_roles, users CASCADE")
	source := testimport.Open(t, database)
	if err := follow.Sync(t.Context(), source, o); err == nil || !strings.Contains(err.Error(), "was truncated in the source") {
		t.Errorf("after TRUNCATE the sync ended with %v", err)
	}
	if _, _, err := follow.Drop(t.Context(), source, follow.SlotName("old"), follow.DefaultPublication); err != nil {
		t.Fatal(err)
	}

	for _, method := range []string{follow.Logical, follow.Polling} {
		o.Method = method
		if err := follow.Sync(t.Context(), source, o); err == nil || !strings.Contains(err.Error(), "300 of the 300 rows imported from users are gone from the source") {
			t.Errorf("%s: with an empty table the sync ended with %v", method, err)
		}
	}

	if after := people(t, n); after != before {
		t.Errorf("of %d users, %d are left", before, after)
	}

	o.MaxDeleted = 300
	testimport.CaughtUp(t, database, o)
	testimport.Same(t, database, n)
}

// TestSyncPolls: without the right to replicate, the same changes come, and more slowly.
func TestSyncPolls(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	testimport.Some(t, database, 500)
	testimport.Execute(t, database, "CREATE ROLE poor LOGIN; GRANT SELECT ON ALL TABLES IN SCHEMA public TO poor")
	t.Cleanup(func() { _ = testimport.Attempt(context.Background(), database, "DROP OWNED BY poor; DROP ROLE poor") })
	target := testnode.New(t)
	var mu sync.Mutex
	var said []string
	o := testimport.Syncing(t, target)
	o.Method = follow.Auto
	o.Say = func(text string) {
		mu.Lock()
		defer mu.Unlock()
		said = append(said, text)
	}

	poor := strings.Replace(database, "user=keystone", "user=poor", 1)
	testimport.CaughtUp(t, poor, o)
	testimport.Same(t, database, target)

	if text := strings.Join(said, " "); !strings.Contains(text, "The sync uses polling") || !strings.Contains(text, "ALTER ROLE \"poor\" REPLICATION") {
		t.Errorf("it says %s", text)
	}

	o.Method = follow.Logical
	if err := follow.Sync(t.Context(), testimport.Open(t, poor), o); err == nil || !strings.Contains(err.Error(), "cannot use logical replication") {
		t.Errorf("logical replication without the right ended with %v", err)
	}

	o.Method = follow.Auto
	stop := testimport.Background(t, poor, o)
	testimport.Execute(t, database, writes...)
	testimport.Eventually(t, database, target)
	testimport.Execute(t, database, testimport.NewUser(7), "DELETE FROM users WHERE username = 'new2'")
	testimport.Eventually(t, database, target)

	if err := stop(); err != nil {
		t.Error(err)
	}
	if n := testimport.Number(t, database, "SELECT (SELECT count(*) FROM pg_replication_slots WHERE database = current_database()) + (SELECT count(*) FROM pg_publication)"); n != 0 {
		t.Errorf("%d slots and publications were made", n)
	}
}
