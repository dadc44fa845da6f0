//go:build clusters

package importer_test

import (
	"testing"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

func TestBanOnKeystoneLoginReachesImportingClusters(t *testing.T) {
	t.Parallel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	database := testpostgres.Database(t)
	first, standby := testnode.New(t), testnode.New(t)
	must(standby.Operator().ChangeSettings(t.Context(), map[string]*string{"KEYSTONE_PUBLIC_URL": new("https://standby.example")}))
	checkBanned := func(after string, want bool) {
		t.Helper()
		if _, err := standby.Client().StartDevice(t.Context(), iam.CommandLineClient); (client.CodeOf(err) == "access_denied") != want {
			t.Errorf("after %s, keystone login gets: %v", after, err)
		}
	}
	must(first.Operator().ChangeSettings(t.Context(), map[string]*string{iam.CommandLineSetting: new("false")}))
	must(export.Run(t.Context(), database, &export.Snapshot{
		Store:     first.Store(),
		ClusterID: "first",
	}, export.Options{}))

	dryRun := testimport.Options(t, standby)
	dryRun.DryRun = true
	must(testimport.Open(t, database).Import(t.Context(), dryRun))
	checkBanned("a dry run", false)
	must(testimport.Open(t, database).Import(t.Context(), testimport.Options(t, standby)))
	checkBanned("an import", true)

	must(standby.Operator().ChangeSettings(t.Context(), map[string]*string{iam.CommandLineSetting: new("true")}))
	testimport.CaughtUp(t, database, testimport.Syncing(t, standby))
	checkBanned("a sync", true)
}
