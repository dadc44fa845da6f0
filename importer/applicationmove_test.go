//go:build clusters

package importer_test

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// application is another application's database on its way into a cluster.
type application struct {
	*testing.T
	url     string
	mapping mapping.Mapping
	node    *testnode.Node
}

func newApplication(t *testing.T, tables string) *application {
	t.Helper()
	a := &application{T: t, url: testpostgres.Database(t), node: testnode.New(t)}
	testimport.Execute(t, a.url, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text); INSERT INTO users VALUES (1, 'ann'), (2, 'bob');`+tables)
	return a
}

func (a *application) check(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func (a *application) open() *importer.Source {
	a.Helper()
	s, err := importer.Open(a.Context(), a.url, a.mapping)
	a.check(err)
	return s
}

func (a *application) importAll() {
	a.Helper()
	_, err := a.open().Import(a.Context(), testimport.Options(a.T, a.node))
	a.check(err)
}

func (a *application) expectSame(want bool, when string) {
	a.Helper()
	v, err := verify.Run(a.Context(), a.open(), testimport.SnapshotOf(a.node), verify.Options{Name: "old", Most: 10})
	a.check(err)
	if v.Same != want {
		a.Errorf("%s, the differences are %+v", when, v.Differences)
	}
}

// change changes the source. Verify must notice, and a sync must end the difference.
func (a *application) change(method, sql string) {
	a.Helper()
	testimport.Execute(a.T, a.url, sql)
	a.expectSame(false, "after "+sql)
	o := testimport.Syncing(a.T, a.node)
	o.Method = method
	a.check(follow.Sync(a.Context(), a.open(), o))
	a.expectSame(true, "after the sync of "+sql)
}

func TestGroupsOfAnApplication(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `CREATE TABLE teams (no int PRIMARY KEY, name text); INSERT INTO teams VALUES (1, 'Night shift'), (2, 'Day');
		CREATE TABLE team_members (team_id int, user_id int, PRIMARY KEY (team_id, user_id)); INSERT INTO team_members VALUES (1, 1), (2, 2)`)

	a.mapping.Tables = map[string]mapping.Table{
		"groups":      {Table: new("teams"), Columns: map[string]*string{"id": new("no")}},
		"user_groups": {Table: new("team_members"), Columns: map[string]*string{"group_id": new("team_id")}},
	}

	a.importAll()
	a.expectSame(true, "after the import")
	a.change(follow.Logical, "INSERT INTO team_members VALUES (1, 2)")
	a.change(follow.Logical, "DELETE FROM team_members WHERE user_id = 1")
	a.change(follow.Logical, "INSERT INTO teams VALUES (3, 'New'); UPDATE team_members SET team_id = 3 WHERE team_id = 2; DELETE FROM teams WHERE no = 2")
	a.change(follow.Polling, "UPDATE teams SET name = 'Late' WHERE no = 1; DELETE FROM teams WHERE no = 3")
	members, err := a.node.Operator().GroupMembers(t.Context(), "Late", client.ListQuery{})
	if text := fmt.Sprintf("%+v", members); err != nil || !strings.Contains(text, "bob") || strings.Contains(text, "ann") {
		t.Errorf("the members are %s: %v", text, err)
	}
}

func TestDecisionsInImportSyncAndVerify(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD role text DEFAULT 'clerk', ADD expires_at timestamptz DEFAULT now() + interval '1 year';
		CREATE TABLE settings (user_id int, name text, value text); CREATE TABLE bans (user_id int);
		CREATE TABLE teams (id int PRIMARY KEY, name text); INSERT INTO teams VALUES (1, 'Night');
		CREATE TABLE team_members AS SELECT 1 AS team_id, 1 AS user_id, now() + interval '1 month' AS expires_at`)

	a.mapping.Decisions = map[string]mapping.Decision{
		"users.role":           {Rule: "roles"},
		"settings[enabled]":    {Rule: "allowed"},
		"team_members.team_id": {Rule: "groups"},
	}

	_, err := a.node.Operator().CreateScope(t.Context(), api.CreateScopeRequest{Name: "read:ledger"})
	a.check(err)
	_, err = a.node.Operator().CreateRole(t.Context(), api.RoleRequest{Name: "clerk", Scopes: []string{"read:ledger"}})
	a.check(err)
	a.importAll()
	a.expectSame(true, "after the import")

	for u := range testimport.UsersOf(t, a.node) {
		if u.Username == "ann" && (u.ExpiresAt == 0 || len(u.Groups) != 1) {
			t.Errorf("ann expires at %v, and has the groups %v", u.ExpiresAt, u.Groups)
		}
	}

	a.change(follow.Auto, "UPDATE users SET expires_at = NULL WHERE id = 1")
	a.change(follow.Auto, "UPDATE team_members SET expires_at = NULL")
	a.change(follow.Auto, "INSERT INTO settings VALUES (2, 'enabled', 'false')")

	if role, err := a.node.Operator().Role(t.Context(), "clerk"); err != nil || !slices.Equal(role.Scopes, []string{"read:ledger"}) {
		t.Errorf("the cluster's role has the scopes %v: %v", role.Scopes, err)
	}

	planned, o := a.open(), testimport.Syncing(t, a.node)
	o.Method = follow.Auto
	testimport.Execute(t, a.url, "INSERT INTO bans VALUES (1)")
	var said string
	o.Say = func(text string) { said += text }
	if err := follow.Sync(t.Context(), planned, o); err != nil || !strings.Contains(said, "warning: bans") {
		t.Errorf("a sync meets the first ban: %v, and says %s", err, said)
	}
}

func TestSaltsInTheirOwnColumn(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `ALTER TABLE users ADD salt text DEFAULT 'saltpepper', ADD password_algorithm text DEFAULT '$pbkdf2-sha256$i=1000,l=50$'`)
	key, err := pbkdf2.Key(sha256.New, "kestrel", []byte("saltpepper"), 1000, 50)
	a.check(err)

	for answer, hash := range map[string]string{
		"pbkdf2":                  fmt.Sprintf("'%x'", key),
		"pbkdf2-sha256-1000":      fmt.Sprintf("'%x'", key),
		"sha512-password-salt":    "encode(sha512('kestrelsaltpepper'), 'hex')",
		"sha256-password-hexsalt": "encode(sha256('kestrel73616C74706570706572'), 'hex')",
		"md5-salt-password":       "md5('saltpepperkestrel')",
	} {
		testimport.Execute(t, a.url, fmt.Sprintf("INSERT INTO users SELECT max(id) + 1, '%s', %s FROM users", answer, hash))
		a.mapping.Decisions = map[string]mapping.Decision{"users.salt": {Rule: answer}}
		a.importAll()
		if _, err := a.node.Operator().Login(t.Context(), api.TokenRequest{Username: answer, Password: "kestrel"}); err != nil {
			t.Errorf("%s: %v", answer, err)
		}
	}
}
