//go:build clusters

package importer_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func merchantKey(n int) string { return fmt.Sprintf("the-key-with-the-number-%d", n) }

// applicationWithMerchants has 12 keys of three merchants, for the API payments.
func applicationWithMerchants(t *testing.T) *application {
	t.Helper()
	a := newApplication(t, `CREATE TABLE api_keys AS SELECT n, 'the-key-with-the-number-' || n AS key, 1 AS user_id,
		n % 3 + 1 AS merchant, 'Merchant ' || n % 3 + 1 AS title, 'payments' AS application, 'pay' AS scopes,
		ARRAY['customer'] AS roles, NULL::timestamptz AS revoked_at FROM generate_series(1, 12) n`)

	a.mapping.Tables = map[string]mapping.Table{"api_keys": {
		Columns: map[string]*string{"organization": new("merchant"), "organization_title": new("title"), "roles": new("roles")},
		Access:  map[string]mapping.Access{"revoked_at": {Rule: mapping.Blocked}},
	}}

	operator := a.node.Operator()
	_, err := operator.CreateScope(t.Context(), api.CreateScopeRequest{Name: "pay"})
	a.check(err)
	_, err = operator.CreateRole(t.Context(), api.RoleRequest{Name: "customer", Scopes: []string{"pay"}})
	a.check(err)

	payments := api.CreateClientRequest{ClientID: "payments", Name: "Payments", Audiences: []string{"https://payments.example"}}
	payments.Protocol, payments.Admit = api.To("api"), api.To([]string{"customer"})
	_, err = operator.CreateClient(t.Context(), payments)
	a.check(err)
	return a
}

func (a *application) introspectMerchantKey(n int) api.Introspection {
	a.Helper()
	said, err := a.node.Operator().Introspect(a.Context(), merchantKey(n))
	a.check(err)
	return said
}

func (a *application) workingMerchantKeys() string {
	a.Helper()
	var numbers []int
	for n := 1; n <= 13; n++ {
		if a.introspectMerchantKey(n).Active {
			numbers = append(numbers, n)
		}
	}
	return strings.Trim(fmt.Sprint(numbers), "[]")
}

func TestKeysOfAnOrganizationGoToOneRobot(t *testing.T) {
	t.Parallel()
	a := applicationWithMerchants(t)
	dryRun := func(o *importer.Options) { o.DryRun = true }

	roles := a.mapping.Tables["api_keys"].Columns["roles"]
	*roles = ""
	if counts, report := a.importKeys(); counts.Refused != 12 || !strings.Contains(report, "api_keys.roles") {
		t.Fatalf("without roles: %s", report)
	}

	*roles = "roles"
	testimport.Execute(t, a.url, `INSERT INTO api_keys SELECT n, 'the-key-with-the-number-' || n, 1, 9, 'Hoarder', 'payments', 'pay', '{customer}'
		FROM generate_series(100, 120) n`)
	counts, report := a.importKeys(dryRun)
	if counts.Created != 32 || counts.Refused != 1 || !strings.Contains(report, "over 20 keys") || !strings.Contains(report, "Hoarder") {
		t.Fatalf("the dry run: %s", report)
	}

	testimport.Execute(t, a.url, "DELETE FROM api_keys WHERE n >= 100")
	if counts, report := a.importKeys(); counts.Created != 12 {
		t.Fatalf("the import: %s", report)
	}
	if counts, report := a.importKeys(); counts.Unchanged != 12 {
		t.Errorf("the second import: %s", report)
	}

	a.expectSame(true, "after the import")
	if said := a.introspectMerchantKey(3); said.Username != "merchant-1-robot" || said.Scope != "pay" {
		t.Errorf("introspection says %+v", said)
	}
	if list, err := a.node.Operator().APIKeys(t.Context(), client.KeyOwner{User: "merchant-2-robot"}); len(list.APIKeys) != 4 {
		t.Errorf("the robot has %+v, %v", list, err)
	}
}

func TestEachPollFindsChangedKeys(t *testing.T) {
	t.Parallel()
	a := applicationWithMerchants(t)
	testimport.Execute(t, a.url, "CREATE SCHEMA saved; CREATE TABLE saved.keys AS TABLE api_keys",
		"ALTER TABLE users ADD updated_at timestamptz")

	var status atomic.Pointer[follow.Status]
	status.Store(&follow.Status{})
	o := testimport.Syncing(t, a.node)
	o.Method, o.FullEvery = follow.Polling, time.Hour
	o.Status = func(s follow.Status) { status.Store(&s) }
	stop := testimport.SyncInBackground(t, a.open(), o)
	testwait.Until(t, "the first comparison", func() bool { return status.Load().ComparedSecondsAgo > 0 })

	for _, step := range []struct{ change, working string }{
		{"UPDATE api_keys SET revoked_at = now() WHERE n <= 6", "7 8 9 10 11 12"},
		{"DELETE FROM api_keys WHERE n > 7", "7"},
		{"TRUNCATE api_keys", ""},
		{"INSERT INTO api_keys TABLE saved.keys", "7 8 9 10 11 12"},
		{"UPDATE api_keys SET key = 'the-key-with-the-number-13' WHERE n = 12", "7 8 9 10 11 13"},
	} {
		testimport.Execute(t, a.url, step.change)
		testwait.Until(t, step.change, func() bool { return a.workingMerchantKeys() == step.working })
	}

	if s := status.Load(); s.InDoubt || s.LagSeconds != s.ComparedSecondsAgo || s.PolledSecondsAgo >= s.LagSeconds {
		t.Errorf("the status is %+v", s)
	}

	testimport.Execute(t, a.url, "ALTER TABLE users DROP password_hash")
	testwait.Until(t, "the doubt", func() bool { return status.Load().InDoubt })
	testimport.Execute(t, a.url, "DELETE FROM api_keys WHERE n > 8; UPDATE api_keys SET revoked_at = now() WHERE n = 7")
	testwait.Until(t, "keys stop despite the doubt", func() bool { return a.workingMerchantKeys() == "8" })
	a.check(stop())
}

func TestKeysStopDuringALongComparison(t *testing.T) {
	t.Parallel()
	a := applicationWithMerchants(t)
	a.importKeys()

	// The comparison has its snapshot, and stands at the note about this row.
	testimport.Execute(t, a.url, "INSERT INTO users VALUES (0, NULL)")
	o := testimport.Syncing(t, a.node)
	o.Method, o.Every, o.Batch = follow.Polling, 0, 1
	o.Note = func(api.ImportNote) error {
		testimport.Execute(t, a.url, "DELETE FROM api_keys WHERE n > 4; UPDATE api_keys SET revoked_at = now() WHERE n < 4")
		return nil
	}

	var atItsEnd string
	o.Status = func(s follow.Status) {
		if s.ComparedSecondsAgo == 0 {
			atItsEnd = a.workingMerchantKeys()
		}
	}

	a.check(follow.Sync(t.Context(), a.open(), o))
	if atItsEnd != "4" {
		t.Errorf("at the end of the comparison, these keys work: %s", atItsEnd)
	}
}

func TestEndedKeysTravelWithAnExport(t *testing.T) {
	t.Parallel()
	first := applicationWithMerchants(t)
	first.importKeys()
	testimport.Execute(t, first.url, "DELETE FROM api_keys WHERE n > 3")
	first.importKeys()
	first.check(first.node.Client().Revoke(t.Context(), merchantKey(1)))

	second := &application{T: t, url: testpostgres.Database(t), node: testnode.New(t)}
	copyAndExpect := func(working, when string) {
		t.Helper()
		_, err := export.Run(t.Context(), second.url, testimport.SnapshotOf(first.node), export.Options{})
		first.check(err)
		first.check(second.syncKeys("SELECT"))

		if got := second.workingMerchantKeys(); got != working {
			t.Errorf("%s, the second cluster accepts %q", when, got)
		}
	}

	copyAndExpect("2 3", "after the move")
	second.expectSame(true, "after the move")

	moved := &application{T: t, url: first.url, mapping: first.mapping, node: second.node}
	if _, report := moved.importKeys(func(o *importer.Options) { o.Name = "old-database" }); moved.workingMerchantKeys() != "2 3" {
		t.Errorf("the old database has changed the working keys: %s", report)
	}

	_, err := first.node.Operator().RevokeAll(t.Context(), "theft")
	first.check(err)
	copyAndExpect("", "after revoke-all")
}

func TestMoveByExportDoesNotLengthenARotatedKey(t *testing.T) {
	t.Parallel()
	first := applicationWithMerchants(t)
	testimport.Execute(t, first.url, "DELETE FROM api_keys WHERE n > 3")
	first.importKeys()

	operator, robot := first.node.Operator(), client.KeyOwner{User: "merchant-1-robot"}
	list, err := operator.APIKeys(t.Context(), robot)
	first.check(err)
	_, err = operator.RotateAPIKey(t.Context(), robot, list.APIKeys[0].ID, api.APIKeyRotation{})
	first.check(err)

	second := &application{T: t, url: testpostgres.Database(t), node: testnode.New(t)}
	_, err = export.Run(t.Context(), second.url, testimport.SnapshotOf(first.node), export.Options{})
	first.check(err)
	first.check(second.syncKeys("SELECT"))

	moved := &application{T: t, url: first.url, mapping: first.mapping, node: second.node}
	moved.importKeys(func(o *importer.Options) { o.Name = "old-database" })
	if here, there := first.workingMerchantKeys(), moved.workingMerchantKeys(); here != "1 2 3" || there != "1 2" {
		t.Errorf("the first cluster accepts %q, and the second %q", here, there)
	}
}
