//go:build clusters

package importer_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/store"
)

// origin is the state of a cluster that is exported after each change.
type origin struct {
	*store.Tx
	at iam.Time
}

func originID(name string) iam.ID { return iam.DerivedID("origin", name) }

func originIDs(names ...string) (ids []iam.ID) {
	for _, name := range names {
		ids = append(ids, originID(name))
	}
	return iam.SortedIDs(ids)
}

func (o origin) group(id, name string, roles []string, parents ...string) {
	old, _ := o.Group(originID(id))
	o.PutGroup(iam.Group{
		ID:        originID(id),
		Name:      name,
		Roles:     originIDs(roles...),
		Parents:   originIDs(parents...),
		CreatedAt: cmp.Or(old.CreatedAt, o.at),
		UpdatedAt: o.at,
	})
}

// user and client leave updated_at as it is, so that only the tables beside the documented ones change.
func (o origin) user(change func(*iam.User)) {
	u, _ := o.User(originID("ada"))
	change(&u)
	o.PutUser(u)
}

func (o origin) client(change func(*iam.Client)) {
	c, _ := o.Client(originID("shop"))
	change(&c)
	o.PutClient(c)
}

// originChanges happen in this order. kind is what verify must report until the change is copied.
var originChanges = []struct {
	name, kind string
	change     func(origin)
}{
	{"the first group", "group", func(o origin) {
		o.group("staff", "Staff", []string{"pay"})
		o.group("team", "Team", nil, "staff")
		o.group("desk", "Desk", []string{"pay"}, "team")
	}},
	{"a user joins", "user", func(o origin) { o.user(func(u *iam.User) { u.Groups = originIDs("team") }) }},
	{"a group loses its role", "group", func(o origin) { o.group("staff", "Staff", nil) }},
	{"an access rule", "client", func(o origin) { o.client(func(c *iam.Client) { c.AllowedGroups = originIDs("staff") }) }},
	{"a group is renamed", "group", func(o origin) { o.group("team", "Crew", nil, "staff") }},
	{"a user leaves the last group", "user", func(o origin) { o.user(func(u *iam.User) { u.Groups = nil }) }},
	{"a group is replaced by a namesake", "group", func(o origin) {
		o.DeleteGroup(originID("desk"))
		o.group("desk2", "Desk", nil)
	}},
	{"nested groups go, with the rule that names them", "group", func(o origin) {
		o.client(func(c *iam.Client) { c.AllowedGroups = nil })
		o.DeleteGroup(originID("team"))
		o.DeleteGroup(originID("staff"))
	}},
	{"the namesake goes", "group", func(o origin) { o.DeleteGroup(originID("desk2")) }},
	{"a role needs a second factor", "role", func(o origin) {
		r, _ := o.Role(originID("pay"))
		r.SecondFactor = true
		o.PutRole(r)
	}},
	{"a scope gets an action", "scope", func(o origin) {
		s, _ := o.Scope(originID("thing"))
		s.Action = "read"
		o.PutScope(s)
	}},
	{"a second factor", "user", func(o origin) {
		o.PutFactor(iam.Factor{
			User:      originID("ada"),
			ID:        originID("sms"),
			Kind:      iam.FactorSMS,
			Phone:     "+4930654321",
			CreatedAt: o.at,
		})
	}},
	{"it is removed", "user", func(o origin) { o.DeleteFactor(originID("ada"), originID("sms")) }},
	{"the POSIX name of a deleted user", "former_posix", func(o origin) {
		o.PutPosix(iam.PosixIdentity{
			Owner:       originID("left"),
			Number:      5001,
			FormerNames: []iam.ID{iam.PosixNameDigest("left")},
		})
	}},
	{"the number of a deleted group", "former_posix", func(o origin) {
		o.PutPosix(iam.PosixIdentity{
			Owner:   originID("team"),
			IsGroup: true,
			Number:  6001,
		})
	}},
	{"a connected account", "user", func(o origin) {
		o.PutLink(iam.Link{
			User:     originID("ada"),
			Provider: sampleProvider.ID,
			Subject:  "7",
		})
	}},
}

// onlyForReports are the tables of an export that no import reads.
var onlyForReports = []string{"keystone_audit", "keystone_export", "keystone_migrations", "keystone_sessions", "keystone_settings", "user_sessions"}

// TestEveryKindReachesEveryCopy: verify finds each change, and every way of copying makes it, while a sync keeps running.
func TestEveryKindReachesEveryCopy(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"import", follow.Logical, follow.Polling} {
		t.Run(method, func(t *testing.T) {
			t.Parallel()
			copyEveryKind(t, method)
		})
	}
}

func copyEveryKind(t *testing.T, method string) {
	database, export := exportedOrigin(t)
	target := originTarget(t)
	importAll := func() {
		t.Helper()
		if report, err := testimport.Open(t, database).Import(t.Context(), testimport.Options(t, target)); err != nil || report.Sum().Refused > 0 {
			t.Fatalf("%v: %+v", err, report)
		}
	}

	importAll()
	stop := func() error { return nil }
	if method != "import" {
		o := testimport.Syncing(t, target)
		o.Method, o.Sessions, o.Say = method, true, func(text string) { t.Log(text) }
		stop = testimport.Background(t, database, o)
		defer stop()
		testimport.Eventually(t, database, target)
	}

	for _, c := range originChanges {
		t.Log(c.name)
		export(c.change)

		if method != "import" {
			testimport.Eventually(t, database, target)
			continue
		}
		if v := testimport.Differences(t, database, target); !slices.ContainsFunc(v.Differences, func(d verify.Difference) bool { return d.Kind == c.kind }) {
			t.Errorf("%s: verify finds %+v", c.name, v.Differences)
		}

		importAll()
		if v := testimport.Differences(t, database, target); !v.Same {
			t.Fatalf("%s: after an import, verify finds %+v", c.name, v.Differences)
		}
	}

	if err := stop(); err != nil {
		t.Fatal(err)
	}
	if v := testimport.Differences(t, database, target); len(v.Paused) != 3 {
		t.Errorf("these are paused: %v", v.Paused)
	}

	deleting := testimport.Syncing(t, target)
	if method != follow.Logical { // the parallel runs can't share a slot
		deleting.Method = follow.Polling
	}

	deleting.Sessions = true
	deleting.DeleteMissing = true
	testimport.CaughtUp(t, database, deleting)

	if left, err := target.Operator().Groups(t.Context(), client.ListQuery{}); err != nil || len(left.Groups) > 0 {
		t.Errorf("groups are left: %+v, %v", left.Groups, err)
	}
	if err := target.Store().Check(); err != nil {
		t.Error(err)
	}

	if method == follow.Logical {
		unfollowed := lines(t, database, "pg_tables WHERE schemaname = 'public' AND tablename NOT IN (SELECT tablename FROM pg_publication_tables)", "tablename")
		for _, name := range unfollowed {
			if !slices.ContainsFunc(onlyForReports, func(report string) bool { return name == fmt.Sprintf("(%s)", report) }) {
				t.Errorf("an export writes the table %s, which a sync does not follow", name)
			}
		}
	}
}

// Release 0.3.0 made its optional tables without a replica identity, and a warehouse may publish all tables.
func TestExportIntoPublishedTablesOfEarlierRelease(t *testing.T) {
	t.Parallel()
	database, export := exportedOrigin(t)
	testimport.Execute(t, database, "ALTER TABLE keystone_factors REPLICA IDENTITY DEFAULT", "CREATE PUBLICATION warehouse FOR ALL TABLES")
	export(func(o origin) { o.DeleteUser(originID("ada")) })
	if left := lines(t, database, "users", "username"); len(left) > 0 {
		t.Errorf("the export has kept %v", left)
	}
}

// exportedOrigin returns a database with an export, and a function that changes the state and exports it again.
func exportedOrigin(t *testing.T) (database string, exported func(func(origin))) {
	state, err := store.Open(filepath.Join(t.TempDir(), "state.db"))
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { state.Close() })
	database = testpostgres.Database(t)
	exported = func(change func(origin)) {
		t.Helper()
		_, err := state.Update(func(tx *store.Tx) error {
			tx.Meta.Index, tx.Meta.Time = tx.Meta.Index+1, iam.Now()
			change(origin{tx, tx.Meta.Time})
			return nil
		})
		if err == nil {
			_, err = export.Run(t.Context(), database, &export.Snapshot{
				Store:     state,
				ClusterID: "origin",
			}, export.Options{
				SecondFactors:     true,
				ConnectedAccounts: true,
			})
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	exported(func(o origin) {
		o.PutSettings(iam.Settings{ServiceSeconds: 900})
		o.PutProvider(sampleProvider)
		o.PutScope(iam.Scope{ID: originID("thing"), Name: "read:thing", CreatedAt: o.at, UpdatedAt: o.at})
		o.PutRole(iam.Role{ID: originID("pay"), Name: "pay", Scopes: originIDs("thing"), CreatedAt: o.at, UpdatedAt: o.at})
		o.PutUser(iam.User{
			ID:           originID("ada"),
			Username:     "ada",
			Email:        "ada@example.org",
			PasswordHash: testimport.AnyHash,
			Active:       true,
			CreatedAt:    o.at,
			UpdatedAt:    o.at,
		})

		o.PutClient(iam.Client{
			ID:         originID("shop"),
			ClientID:   "shop",
			Name:       "Shop",
			Type:       iam.Confidential,
			SecretHash: testimport.AnyHash,
			Active:     true,
			CreatedAt:  o.at,
			UpdatedAt:  o.at,
		})
	})
	return database, exported
}

func originTarget(t *testing.T) *testnode.Node {
	n := testnode.New(t)
	var provider api.ProviderRequest
	err := json.Unmarshal([]byte(`{"kind":"github","name":"local","client_id":"id","client_secret":"secret"}`), &provider)
	if err == nil {
		_, err = n.Operator().CreateProvider(t.Context(), provider)
	}
	if err != nil {
		t.Fatal(err)
	}
	return n
}
