//go:build system

package crash_test

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

// TestSyncOutlastsRollingUpgrade leaves one sync of the last release running while each node is replaced.
func TestSyncOutlastsRollingUpgrade(t *testing.T) {
	const importName = "shop"

	old := release.Last().Program(t)
	next := made(t, shipped)
	database := testpostgres.New(t).Database(t)
	if _, err := fill.Into(t.Context(), database, fill.Options{Users: 50, Roles: 3, Seed: 6}); err != nil {
		t.Fatal(err)
	}

	all := startProcesses(t, old)
	was, will := checkSame(t, all[0], old, next)
	awaitAgreement(t, all[0], was)

	source := []string{"--from", database, "--data", all[0].folder, "--name", importName}
	if out, err := exec.Command(old, append([]string{"import"}, source...)...).CombinedOutput(); err != nil {
		t.Fatalf("the import: %v\n%s", err, out)
	}
	sync := testprocess.Start(t, exec.Command(old, append([]string{"import", "sync"}, source...)...))

	people := 0
	promoteNext := func() (username string) {
		username = fmt.Sprintf("person%07d", people)
		people++
		execute(t, database, "UPDATE users SET is_superuser = true, updated_at = now() WHERE username = '"+username+"'")

		return username
	}
	awaitPromotion := func(username string) (id string) {
		operator := all[0].operator()
		sync.Await(username+" is a superuser", func() bool {
			u, err := operator.User(t.Context(), username)
			id = u.ID
			return err == nil && u.IsSuperuser
		})

		return id
	}

	awaitPromotion(promoteNext())
	for _, p := range all {
		awaitAgreement(t, all[0], was)
		p.stop()
		promoted := promoteNext()
		p.start(next)
		for _, p := range all {
			p.ready()
		}
		awaitPromotion(promoted)
	}
	awaitAgreement(t, all[0], will)

	query := client.AuditQuery{Type: "user.superuser_changed", Target: awaitPromotion(promoteNext())}
	page, err := all[0].operator().AuditEvents(t.Context(), query)
	if err != nil || len(page.Events) != 1 || page.Events[0].Import != importName || page.Events[0].Cause != "" {
		t.Errorf("want one entry of the import about the promotion: %+v, %v", page.Events, err)
	}

	awaitAgreement(t, all[0], will)
	sync.Stop()
}
