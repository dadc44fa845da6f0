//go:build clusters

package follow_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func TestVanishedRestrictionLetsNobodyIn(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `ALTER TABLE users ADD is_active bool, ADD expires_at date, ADD deleted_at date, ADD totp_enabled bool;
		UPDATE users SET is_active = id <> 1, expires_at = CASE id WHEN 2 THEN date '2020-01-01' END;
		UPDATE users SET locked_until = '2090-01-01 00:00:00' WHERE id = 4;
		UPDATE users SET deleted_at = now() WHERE id = 5;
		CREATE TABLE authenticator_apps (user_id int PRIMARY KEY, secret text)`)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	planned := testimport.Open(t, database) // it reads totp_enabled without a question, because nobody has it yet
	testimport.Execute(t, database, "UPDATE users SET totp_enabled = true WHERE id = 6")
	if _, err := planned.Import(t.Context(), o.Options); err != nil {
		t.Fatal(err)
	}
	testimport.Execute(t, database, "UPDATE users SET totp_enabled = NULL")
	testimport.Execute(t, database, "UPDATE users SET status = 'banned' WHERE id = 3")
	const column = "ALTER TABLE users RENAME %s TO %s"
	for name, rename := range map[string]string{
		"is_active": column, "locked_until": column, "expires_at": column, "deleted_at": column, "totp_enabled": column,
		"authenticator_apps": "ALTER TABLE %s RENAME TO %s",
	} {
		testimport.Execute(t, database, fmt.Sprintf(rename, name, "other"))
		source := testimport.Open(t, database)
		wantDoubtWithoutMapping(t, database, o, name)
		_, err := source.Import(t.Context(), o.Options)
		testimport.WantError(t, err, name)
		wantShutOut(t, n, "user1 disabled, user2 expired, user3 disabled")
		awaitDoubts(t, n, o.Name, "restriction")
		testimport.Execute(t, database, fmt.Sprintf(rename, "other", name))
	}

	testimport.Execute(t, database, "ALTER TABLE users RENAME is_active TO enabled; DROP TABLE authenticator_apps")
	testimport.CaughtUp(t, database, o)
	wantShutOut(t, n, "user1 disabled, user2 expired, user3 disabled")

	testimport.Execute(t, database, "ALTER TABLE users DROP enabled, DROP expires_at, DROP status")
	source, err := importer.OpenAgain(t.Context(), database, mapping.Mapping{
		Version: 2,
		Profile: mapping.Profile{Confirmed: true},
	})
	if err == nil {
		err = follow.Sync(t.Context(), source, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	wantShutOut(t, n, "")
	testimport.CaughtUp(t, database, o)
}

func TestDroppedRestrictionMattersOnlyIfSomebodyGains(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, `ALTER TABLE users ADD is_active bool DEFAULT true, ADD expires_at date, ADD deleted_at date, ADD banned bool;
		UPDATE users SET status = 'banned' WHERE id = 3`)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	for i, c := range []struct{ column, kind, restricting string }{
		{"is_active", "bool DEFAULT true", "false"},
		{"expires_at", "date", "'2090-01-01'"},
		{"deleted_at", "date", "'2020-01-01'"},
		{"banned", "bool", "true"},
	} {
		testimport.Execute(t, database, "UPDATE users SET "+c.column+" = "+c.restricting+" WHERE id = 1")
		testimport.CaughtUp(t, database, o)
		testimport.Execute(t, database, "ALTER TABLE users DROP "+c.column)
		wantDoubtWithoutMapping(t, database, o, c.column)

		testimport.Execute(t, database, "ALTER TABLE users ADD "+c.column+" "+c.kind)
		testimport.ImportFrom(t, database, o.Options)
		testimport.Execute(t, database, fmt.Sprintf("ALTER TABLE users DROP %s, ADD avatar%d bytea", c.column, i),
			fmt.Sprintf("INSERT INTO users VALUES (%d, 'newcomer%[1]d', %s)", 20+i, testimport.QuotedHash(t)))
		testimport.ImportFrom(t, database, o.Options)
		wantShutOut(t, n, "user3 disabled")
	}
}

func TestVanishedRestrictionWithoutRecord(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	loseRecord := func() {
		state, err := n.Operator().ImportState(t.Context(), o.Name)
		if err == nil {
			_, err = n.Operator().Import(t.Context(), api.ImportRequest{
				Source:       o.Name,
				OnConflict:   api.ConflictSkip,
				After:        state.Cursor,
				Cursor:       state.Cursor,
				Restrictions: new(""),
			})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	testimport.Execute(t, database, "UPDATE users SET status = 'banned' WHERE id = 3; ALTER TABLE users DROP locked_until")
	testimport.CaughtUp(t, database, o)
	loseRecord()
	testimport.Execute(t, database, "ALTER TABLE users DROP status")
	wantDoubtWithoutMapping(t, database, o, "would get in again")
	_, err := testimport.Open(t, database).Import(t.Context(), o.Options)
	testimport.WantError(t, err, "would get in again")
	wantShutOut(t, n, "user3 disabled")

	testimport.Execute(t, database, "ALTER TABLE users ADD status text DEFAULT 'active'")
	testimport.CaughtUp(t, database, o)
	if _, err := n.Operator().UpdateUser(t.Context(), "user4", api.UpdateUserRequest{IsActive: new(false)}); err != nil {
		t.Fatal(err)
	}
	loseRecord()
	testimport.Execute(t, database, "ALTER TABLE users DROP status")
	testimport.CaughtUp(t, database, o)
	wantShutOut(t, n, "user4 disabled")
}

func TestRenamedEmailColumnErasesNothing(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD email text; UPDATE users SET email = username || '@example.org'")
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	testimport.Execute(t, database, "ALTER TABLE users RENAME email TO other; UPDATE users SET status = 'banned' WHERE id = 3")
	wantDoubtWithoutMapping(t, database, o, "users.email")
	wantShutOut(t, n, "user3 disabled")

	if u, err := n.Operator().User(t.Context(), "user1"); u.Email != "user1@example.org" {
		t.Errorf("the address is %q: %v", u.Email, err)
	}
}

func TestUserDeletedDuringASyncStaysDeleted(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	testimport.Execute(t, database, "ALTER TABLE users ADD deleted_at date")
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	testimport.CaughtUp(t, database, o)
	planned := testimport.Open(t, database)
	testimport.Execute(t, database, "UPDATE users SET deleted_at = now() WHERE id = 1")

	if err := follow.Sync(t.Context(), planned, o); err != nil {
		t.Fatal(err)
	}

	testimport.Execute(t, database, "ALTER TABLE users DROP deleted_at")
	wantDoubtWithoutMapping(t, database, o, "users.deleted_at")
}

func TestPossibleRenameOnlyWarns(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	var said string
	o.Say = func(text string) { said += text }
	testimport.ImportFrom(t, database, o.Options)
	testimport.Execute(t, database, "ALTER TABLE users DROP locked_until, ADD last_seen text")

	for id := 1; id <= 3; id++ {
		testimport.Execute(t, database, fmt.Sprintf("UPDATE users SET status = CASE id WHEN %d THEN 'banned' ELSE 'active' END", id))
		testimport.ImportFrom(t, database, o.Options)
		wantShutOut(t, n, fmt.Sprintf("user%d disabled", id))
	}

	if err := syncWithMappingText(t, database, o, "tables: {users: {access: {last_seen: ignored}}}"); err != nil {
		t.Fatal(err)
	}
	if got := strings.Count(said, "users.locked_until is gone, and may have been renamed to last_seen"); got != 3 {
		t.Errorf("%d warnings, want one for each run before the answer: %s", got, said)
	}
}
