//go:build clusters

package follow_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestRestartedSyncRevokesByWhatIsLeft(t *testing.T) {
	t.Parallel()
	const users = "roles: {table: teams}, users: {columns: {bio: about}, access: {status: [active], held: blocked}"
	for name, text := range map[string]string{
		"older": "{decisions: {bans: blocked}, tables: {" + users + "}}}",
		"explicit": "{version: 2, profile: {confirmed: true}, tables: {" + users +
			", sql: {blocked: 'EXISTS (SELECT FROM bans WHERE user_id = users.id)'}}}}",
	} {
		t.Run(name, func(t *testing.T) {
			var m mapping.Mapping
			if err := yaml.Unmarshal([]byte(text), &m); err != nil {
				t.Fatal(err)
			}
			restartAfterMigrations(t, m)
		})
	}
}

func restartAfterMigrations(t *testing.T, m mapping.Mapping) {
	t.Helper()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `ALTER TABLE users ADD about text, ADD held bool; CREATE TABLE teams (id int PRIMARY KEY, name text);
		CREATE TABLE bans (user_id int REFERENCES users); INSERT INTO bans VALUES (9)`)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	run := func(ctx context.Context, m mapping.Mapping, o follow.Options) error {
		source, err := follow.Open(ctx, database, m, o)
		if err != nil {
			return err
		}
		return follow.Sync(ctx, source, o)
	}
	if err := run(t.Context(), m, o); err != nil {
		t.Fatal(err)
	}
	const column, table = "ALTER TABLE users RENAME %s TO %s", "ALTER TABLE %s RENAME TO %s"
	const byStatus, byTable = "UPDATE users SET status = 'banned' WHERE id = %d", "INSERT INTO bans VALUES (%d)"
	out := ""
	for i, step := range []struct{ name, rename, ban string }{
		{"about", column, byTable}, {"held", column, byStatus}, {"password_hash", column, byStatus}, {"teams", table, byTable}, {"bans", table, byStatus},
	} {
		testimport.Execute(t, database, fmt.Sprintf(step.rename, step.name, "other"), fmt.Sprintf(step.ban, i+1))
		testimport.WantError(t, run(t.Context(), m, o), step.name)
		if _, err := follow.OpenForDrop(t.Context(), database, m); err != nil {
			t.Errorf("the sync can't be dropped: %v", err)
		}
		out += fmt.Sprintf("user%d disabled, ", i+1)
		wantShutOut(t, n, out+"user9 disabled")
		testimport.Execute(t, database, fmt.Sprintf(step.rename, "other", step.name))
	}

	o.UntilIdle = false
	mistyped := m
	mistyped.Schema = "mistyped"
	testimport.WantError(t, run(t.Context(), mistyped, o), "mistyped")

	testimport.Execute(t, database, fmt.Sprintf(table, "users", "staff"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- run(ctx, m, o) }()
	testwait.Until(t, "the sync runs without its users", func() bool {
		state, err := n.Operator().ImportState(ctx, o.Name)
		return err == nil && state.Sync.State == "running"
	})
	testimport.Execute(t, database, "ALTER TABLE staff DROP about; ALTER TABLE staff RENAME TO users; DELETE FROM bans; UPDATE users SET status = 'active', held = id = 8")
	testwait.Until(t, "a ban arrives", func() bool { return strings.Contains(shutOut(t, n), "user8") })
	wantShutOut(t, n, out+"user8 disabled, user9 disabled")
	awaitDoubts(t, n, o.Name, "unreadable")
	testimport.Execute(t, database, "ALTER TABLE users ADD about text")
	testwait.Until(t, "the withheld changes arrive", func() bool { return shutOut(t, n) == "user8 disabled" })
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

func TestEditedAndForgottenMappings(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD tier int DEFAULT 1; UPDATE users SET tier = 2 WHERE id = 2")
	o := testimport.Syncing(t, n)
	run := func(tiers ...string) error {
		m := mapping.Mapping{Tables: map[string]mapping.Table{"users": {Access: map[string]mapping.Access{"tier": {Values: tiers}}}}}
		source, err := follow.Open(t.Context(), database, m, o)
		if err != nil {
			t.Fatal(err)
		}
		return follow.Sync(t.Context(), source, o)
	}
	if err := errors.Join(run("1", "2"), run("1")); err != nil {
		t.Fatal(err)
	}

	wantShutOut(t, n, "user2 disabled")
	wantDoubtWithoutMapping(t, database, o, "Add --mapping")
	wantShutOut(t, n, "user2 disabled")

	if err := run("1", "2"); err != nil {
		t.Fatal(err)
	}

	wantShutOut(t, n, "")
	if err := syncWithMappingText(t, database, o, versioned+"tables: {users: {access: {status: [active], tier: ['1', '2']}}}"); err != nil {
		t.Fatal(err)
	}

	testimport.Execute(t, database, "INSERT INTO users (id, username, tier) VALUES (11, 'stranger', 3)")
	wantDoubtWithoutMapping(t, database, o, "Add --mapping")
}

func TestEveryKindOfForgottenRule(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ table, mapping string }{
		{"bans", "decisions: {bans: blocked}"},
		{"fobs", "second_factors: {fobs: user_id}"},
		{"user_roles", versioned + `tables: {users: {access: {status: [active]}}, user_roles: {table: ""}}`},
	} {
		database, n := testimport.TenUsers(t)
		testimport.Execute(t, database, "CREATE TABLE roles (id int PRIMARY KEY, name text); INSERT INTO roles VALUES (1, 'boss')",
			"CREATE TABLE "+c.table+" (user_id int REFERENCES users, role_id int); INSERT INTO "+c.table+" VALUES (1, 1)")

		o := testimport.Syncing(t, n)
		o.Method = follow.Polling
		if err := syncWithMappingText(t, database, o, c.mapping); err != nil {
			t.Fatal(err)
		}

		wantDoubtWithoutMapping(t, database, o, "Add --mapping")
	}
}

func TestUneditedDraftMayBeLeftOut(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD banned bool, ADD ban_expires timestamptz",
		"ALTER TABLE users ADD email_verified_at timestamptz DEFAULT now(), ADD inserted_at timestamp",
		"ALTER TABLE users ADD is_superuser bool; UPDATE users SET is_superuser = id = 1")

	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	drafted, err := draft.Inspect(t.Context(), database, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	var m mapping.Mapping
	var draft strings.Builder
	if err := errors.Join(drafted.WriteMapping(&draft), yaml.Unmarshal([]byte(draft.String()), &m)); err != nil {
		t.Fatal(err)
	}

	m.Profile.Confirmed = true
	source, err := importer.Open(t.Context(), database, m)
	if err == nil {
		_, err = source.Import(t.Context(), o.Options)
	}

	if err != nil {
		t.Fatal(err)
	}

	testimport.Execute(t, database, "INSERT INTO users (id, username) VALUES (11, 'newcomer')")
	if got := testimport.CaughtUp(t, database, o); got.Created != 1 {
		t.Errorf("without the draft: %+v", got)
	}
}
