//go:build system

package procedures

import (
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

func TestRestoreToAnEarlierTimeAsTheManualSays(t *testing.T) {
	s := newSite(t, inParallel(t), 1)
	s.backUpContinuously(testpostgres.Database(t))
	s.awaitExtract()
	older := s.restoreLine()

	before := time.Now().Format(time.RFC3339Nano)
	deleted, thief := s.rightful[0], s.rightful[1]
	s.anyMachine().run("keystone user delete --yes " + deleted)
	s.anyMachine().run("keystone user lock-down " + thief)
	s.awaitExtract()
	destroy(s.machines...)

	s.env = nil
	bare := s.bareMachine()
	bare.refuses(older+" --config keystone.yaml --name spare --cluster "+bare.address+" --http "+bare.http, "keystone backup extract")
	bare.run(older + " --force-new-cluster --name copy --data ./copy")

	wantText := func(out, text string) {
		t.Helper()
		if !strings.Contains(out, text) {
			t.Errorf("got %s, want %q", out, text)
		}
	}

	wantText(bare.run("keystone backup extract before.ksb --until "+before+" --kit "+s.kit()), "2 later changes took access away")
	s.backup = bare.path("before.ksb")
	wantText(s.found(s.restoreLine()), "keystone restore list")

	m := s.machines[0]
	s.requireSignIn(m, deleted, "account_disabled")
	wantText(m.run("keystone restore list"), "locked_down")
	m.refuses("keystone restore resume --change deleted", "add --yes")
	m.refuses("keystone restore resume --change deleted", "user "+deleted)
	wantText(m.run("keystone restore resume --change deleted --yes"), "Resumed 1 change.")
	wantText(m.run("keystone restore confirm --all --yes"), "Confirmed 1 change.")
	wantText(m.run("keystone audit list --type restore.change_resumed"), "deleted by operator")
	s.requireSignIn(m, deleted, "")
	s.requireSignIn(m, thief, "account_disabled")

	s.awaitExtract()
	wantText(bare.run("keystone backup extract latest.ksb --kit "+s.kit()), "--chain")
	destroy(m)

	s.found(older + " --ignore-newer-data")
}
