//go:build clusters

package export_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testsource"
	"github.com/keystone-auth/keystone/store"
)

func reportOf(r *export.Report, table string) (got export.TableReport) {
	for _, t := range r.Tables {
		if t.Table == table {
			return t
		}
	}
	return got
}

func TestExportIntoEmpty(t *testing.T) {
	s, url := testsource.NewState(t), testpostgres.Database(t)
	s.Fill()
	report := testsource.MustExport(t, url, s.Snapshot(), export.Options{})
	if got := reportOf(report, "users"); got.Inserted != 20 || got.Read != 20 {
		t.Errorf("users: %+v", got)
	}

	want := map[string][]string{
		"scopes": {
			`(01900000-0000-0000-0000-000000000001,read:notes,Reads,notes,"2026-05-28 20:26:40.123456+00","2026-05-28 20:26:40.123457+00")`,
			`(01900000-0000-0000-0000-000000000002,plain,,,"2026-05-28 20:26:40.123456+00","2026-05-28 20:26:40.123456+00")`,
		},
		"keystone_scopes": {`(01900000-0000-0000-0000-000000000001,read)`},
		"role_scopes": {
			`(01900000-0000-0000-0000-00000000000b,01900000-0000-0000-0000-000000000001)`,
			`(01900000-0000-0000-0000-00000000000b,01900000-0000-0000-0000-000000000002)`,
		},
		"keystone_users":    {`(01900000-0000-0000-0000-000000000064,Anna.K,"{$argon2id$before,$argon2id$earlier}",4711,,"{""email"":""User0@Example.ORG""}")`},
		"keystone_sessions": {`(01900000-0000-0000-0000-000000000191,page,{read:notes},"2026-05-28 20:26:40.123456+00")`},
		"refresh_tokens": {`(01900000-0000-0000-0000-0000000001f5,01900000-0000-0000-0000-0000000001f5,$argon2id$token,"2082-10-23 16:53:20.246912+00",` +
			`"2026-05-28 20:26:40.123456+00",f,f,::1,,01900000-0000-0000-0000-000000000064,"2026-05-28 20:26:40.123456+00","2026-05-28 20:26:40.123456+00")`},
		"service_client_scopes": {`(01900000-0000-0000-0000-00000000012d,01900000-0000-0000-0000-000000000001)`},
	}
	for n := 1; n < 20; n++ { // the domains of their addresses are not in lower case
		want["keystone_users"] = append(want["keystone_users"], fmt.Sprintf(`(%s,,{},,,"{""email"":""User%d@Example.ORG""}")`, testsource.ID(100+n), n))
	}

	got := testsource.Contents(t, url)
	for table, rows := range want {
		if diff := cmp.Diff(rows, got[table]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", table, diff)
		}
	}

	const anna = `(01900000-0000-0000-0000-000000000064,anna.k,User0@example.org,$argon2id$0,Anna,Karlsson,"Anna K","One` + "\n" + `Two	“Three”",t,t,t,` +
		`"2026-05-28 20:26:40.123466+00","2026-05-28 20:26:40.123476+00","2026-05-28 20:26:40.123459+00","2026-05-28 20:26:40.123456+00","2026-05-28 20:26:40.123456+00")`
	if !slices.Contains(got["users"], anna) {
		t.Errorf("no such row of users: %s", anna)
	}

	for _, secret := range []string{`{keystone-sha256}2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b`, "$argon2id$client", "{keystone-none}"} {
		if !strings.Contains(strings.Join(got["service_clients"], "\n"), secret) {
			t.Errorf("no client has the secret %s", secret)
		}
	}

	if n := len(got["user_sessions"]); n != 1 {
		t.Errorf("%d sessions", n)
	}
	if n := len(got["keystone_audit"]); n != 3 {
		t.Errorf("%d audit entries", n)
	}
}

// Whatever changed, an update ends with the rows that an export into an empty database has, whether it
// compares everything or what differs between two snapshots alone. Rows that did not change stay untouched.
func TestExportUpdates(t *testing.T) {
	s := testsource.NewState(t)
	s.Fill()
	before := s.Snapshot()
	full, changes := testpostgres.Database(t), testpostgres.Database(t)
	testsource.MustExport(t, full, before, export.Options{})
	testsource.MustExport(t, changes, before, export.Options{})
	testsource.Rewrite(s)
	after := s.Snapshot()
	reports := []*export.Report{testsource.MustExport(t, full, after, export.Options{}), testsource.MustExport(t, changes, after, export.Options{Before: before})}
	fresh := testpostgres.Database(t)
	testsource.MustExport(t, fresh, after, export.Options{})
	want := testsource.Contents(t, fresh)
	for i, url := range []string{full, changes} {
		if diff := cmp.Diff(want, testsource.Contents(t, url)); diff != "" {
			t.Errorf("update %d (-want +got):\n%s", i, diff)
		}

		for table, wanted := range map[string]export.TableReport{
			"users": {Inserted: 1, Updated: 4, Deleted: 1}, "user_roles": {Inserted: 2, Deleted: 2}, "keystone_users": {Inserted: 1, Updated: 3, Deleted: 1},
			"scopes": {Updated: 1, Deleted: 1}, "role_scopes": {Deleted: 1}, "service_clients": {Updated: 2}, "user_sessions": {Inserted: 1, Deleted: 1}, "refresh_tokens": {Deleted: 1}, "keystone_audit": {Inserted: 1},
		} {
			got := reportOf(reports[i], table)
			got.Read, got.Table = 0, ""
			if got != wanted {
				t.Errorf("update %d of %s: %+v, want %+v", i, table, got, wanted)
			}
		}
	}

	if !reports[1].Changes || reports[0].Changes {
		t.Errorf("changes alone: %v and %v", reports[0].Changes, reports[1].Changes)
	}
	if n := reportOf(reports[1], "users").Read; n != 5 {
		t.Errorf("%d users were sent, and 5 differ", n)
	}
	if again := testsource.MustExport(t, full, after, export.Options{}); again.Changed() {
		t.Errorf("the same once more changes rows: %+v", again)
	}
}

// An export that is ended on its way leaves the copy as it was.
func TestExportStopped(t *testing.T) {
	s, url := testsource.NewState(t), testpostgres.Database(t)
	s.Fill()
	testsource.MustExport(t, url, s.Snapshot(), export.Options{})
	want := testsource.Contents(t, url)
	testsource.Rewrite(s)
	s.Update(func(tx *store.Tx) {
		for n := range 3000 {
			u := testsource.SomeUser(n)
			u.ID, u.Username, u.Email = testsource.ID(1000+n), fmt.Sprintf("many%d", n), fmt.Sprintf("many%d@example.org", n)
			tx.PutUser(u)
		}
	})

	for _, at := range []string{"users", "user_roles", "keystone_audit"} {
		ctx, cancel := context.WithCancel(t.Context())
		_, err := export.Run(ctx, url, s.Snapshot(), export.Options{Progress: func(table string, _ int64) {
			if table == at {
				cancel()
			}
		}})
		if !errors.Is(err, context.Canceled) {
			t.Fatalf("stopped at %s: %v", at, err)
		}

		if diff := cmp.Diff(want, testsource.Contents(t, url)); diff != "" {
			t.Errorf("stopped at %s it changed rows (-want +got):\n%s", at, diff)
		}
	}
}

// What an export did not write is not replaced by accident.
func TestExportSparesOthers(t *testing.T) {
	s, url := testsource.NewState(t), testpostgres.Database(t)
	s.Fill()
	testsource.Reference(t, url)
	testsource.Exec(t, url, `INSERT INTO roles (id, name) VALUES ('01900000-0000-0000-0000-0000000000ff', 'editor')`)
	snapshot := s.Snapshot()
	if _, err := export.Run(t.Context(), url, snapshot, export.Options{}); err == nil || !strings.Contains(err.Error(), "the table roles of this database has rows that did not come from a Keystone export") {
		t.Fatal(err)
	}
	if n := len(testsource.Query(t, url, "SELECT FROM roles")); n != 1 {
		t.Fatalf("%d roles", n)
	}
	testsource.MustExport(t, url, snapshot, export.Options{Overwrite: true}) // the role of that name has another id here
	want := testsource.Contents(t, url)
	if len(want["roles"]) != 2 || len(want["users"]) != 20 {
		t.Errorf("%d roles, %d users", len(want["roles"]), len(want["users"]))
	}

	other := *snapshot
	other.ClusterID = "cluster-2"
	if _, err := export.Run(t.Context(), url, &other, export.Options{}); err == nil || !strings.Contains(err.Error(), "a copy of another cluster") {
		t.Error(err)
	}
	testsource.Rewrite(s)
	testsource.MustExport(t, url, s.Snapshot(), export.Options{})
	if _, err := export.Run(t.Context(), url, snapshot, export.Options{}); err == nil || !strings.Contains(err.Error(), "already has a newer export") {
		t.Error(err)
	}
	testsource.MustExport(t, url, snapshot, export.Options{Overwrite: true})
	if diff := cmp.Diff(want, testsource.Contents(t, url)); diff != "" {
		t.Errorf("back at the earlier state (-want +got):\n%s", diff)
	}
}
