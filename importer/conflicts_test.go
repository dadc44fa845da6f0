//go:build clusters

package importer_test

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// TestConflicts: what is done with rows whose names are others'.
func TestConflicts(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	filled, err := fill.Into(t.Context(), database, fill.Options{Users: 100, Roles: 3, Clients: 3, Messy: true, Seed: 2})
	if err != nil {
		t.Fatal(err)
	}

	n := testnode.New(t)
	o := testimport.Options(t, n)
	o.OnConflict = api.ConflictFail
	report, err := testimport.Open(t, database).Import(t.Context(), o)
	if client.CodeOf(err) != "conflict" || report.Finished {
		t.Fatalf("%v: %+v", err, report)
	}
	if !strings.Contains(err.Error(), `can't import the user "`) {
		t.Errorf("the refusal names nobody: %v", err)
	}

	before := testimport.CountUsers(t, n)
	o.OnConflict, o.Batch = api.ConflictRename, 7
	if report, err = testimport.Open(t, database).Import(t.Context(), o); err != nil {
		t.Fatal(err)
	}

	renamed := 0
	for _, n := range report.Notes {
		if n.Outcome == api.ImportCreated && (n.Field == "username" || n.Field == "email") {
			renamed++
		}
	}

	if renamed != 2*fill.EachFault || !report.Resumed {
		t.Errorf("%d are renamed: %+v", renamed, report.Tables)
	}

	after := testimport.CountUsers(t, n) - before
	if want := filled.Users; after != want {
		t.Errorf("%d users came, of %d", after, want)
	}
}

// TestWhoElse: two imports of one source do not get in each other's way unnoticed, and a cluster that does not
// answer, or does not let the caller, is told of at once.
func TestWhoElse(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	if _, err := fill.Into(t.Context(), database, fill.Options{Users: 100, Roles: 3, Clients: 3, Seed: 3}); err != nil {
		t.Fatal(err)
	}
	n := testnode.New(t)
	o := testimport.Options(t, n)
	o.Batch = 10
	other := o
	once := &interruptions{list: []interruption{{500, func() {
		if _, err := testimport.Open(t, database).Import(t.Context(), other); err != nil {
			t.Error(err)
		}
	}}}}
	o.Progress = once.progress
	if _, err := testimport.Open(t, database).Import(t.Context(), o); err == nil || !strings.Contains(err.Error(), "another import of the same source is running") {
		t.Errorf("%v", err)
	}

	stranger := o
	stranger.Nodes = []*client.Client{n.Client()}
	if _, err := testimport.Open(t, database).Import(t.Context(), stranger); client.CodeOf(err) == "" {
		t.Errorf("%v", err)
	}
	nobody, err := client.New("http://" + testport.Free(t))
	if err != nil {
		t.Fatal(err)
	}
	away := o
	away.Nodes, away.Patience = []*client.Client{nobody}, 100*time.Millisecond
	if _, err := testimport.Open(t, database).Import(t.Context(), away); err == nil || !strings.Contains(err.Error(), "the cluster is not responding") {
		t.Errorf("%v", err)
	}
}

// TestTokens: refresh tokens that are alive come with their users, and others do not.
func TestTokens(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	if _, err := fill.Into(t.Context(), database, fill.Options{Users: 60, Roles: 3, Clients: 3, Tokens: 25, Seed: 4}); err != nil {
		t.Fatal(err)
	}

	n := testnode.New(t)
	o := testimport.Options(t, n)
	o.Sessions = true
	report, err := testimport.Open(t, database).Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}

	got := counts(report, "session")
	if got.Read != 25 || got.Created+got.Refused != 25 || got.Created < 20 {
		t.Errorf("%+v", got) // those of users who are disabled are refused
	}
}

// TestName: two databases never share a cursor.
func TestName(t *testing.T) {
	t.Parallel()
	a, b := testpostgres.Database(t), testpostgres.Database(t)
	names := map[string]bool{}
	for _, database := range []string{a, b} {
		testimport.Execute(t, database, fill.Schema)
		s := testimport.Open(t, database)
		names[s.Name()] = true
		u, err := url.Parse(database)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(s.Name(), strings.ReplaceAll(strings.Trim(u.Path, "/"), "_", "_")) || len(s.Name()) > 50 {
			t.Errorf("%s for %s", s.Name(), database)
		}
	}

	if len(names) != 2 {
		t.Errorf("%v", slices.Collect(maps.Keys(names)))
	}

	for text, want := range map[string]bool{
		"postgres://u:secret@h/d": true, "postgres://u@h/d": false, "postgres:///d?password=x": true,
		"host=h password=x": true, "host=h dbname=d": false,
		"Host=h;Password=x": true, "Server=h; Pwd = x": true, "host=h sslpassword=x": true, "host=h dbname=passwords": false,
		"jdbc:postgresql://h/d?PWD=x": true, "jdbc:postgresql://u:x@h/d": true, "'postgres://u:a?b#%@h/d'": true, "postgres://h:5432/d?user=u@h": false,
	} {
		if postgres.HasPassword(text) != want {
			t.Errorf("%s", text)
		}
	}
}

// TestKeysOfTheSource: notes name users by the keys that they have at the source, and a deleted user's hash is not taken for
// that of somebody alive who has the same name.
func TestKeysOfTheSource(t *testing.T) {
	t.Parallel()
	database := testpostgres.Database(t)
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(context.Background()) }()

	if _, err := conn.Exec(t.Context(), `CREATE TABLE users (id serial PRIMARY KEY, username text, email text, password_hash text, deleted_at timestamptz);
		INSERT INTO users VALUES (1, 'mira', 'mira@example.com', 'of the deleted one', now()), (2, 'mira', 'mira@example.org', '$later$form', NULL)`); err != nil {
		t.Fatal(err)
	}

	source := testimport.Open(t, database)
	for _, login := range []string{"mira", "Mira", "mira@example.org"} {
		if hash, found, err := source.HashOf(t.Context(), login); err != nil || !found || hash != "$later$form" {
			t.Errorf("the hash of %s is %q, %t, %v", login, hash, found, err)
		}
	}

	if hash, found, err := source.HashOf(t.Context(), "mira@example.com"); err != nil || found {
		t.Errorf("a deleted user has the hash %q, %v", hash, err)
	}

	report, err := source.Import(t.Context(), testimport.Options(t, testnode.New(t)))
	if err != nil {
		t.Fatal(err)
	}
	if len(report.Notes) != 1 || report.Notes[0].Field != "password_hash" || report.Notes[0].ID != "2" {
		t.Errorf("the notes are %+v", report.Notes)
	}
}
