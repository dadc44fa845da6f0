//go:build clusters

package backups_test

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

func TestContinuousBackupRestoresALostCluster(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 3)
	c.CreateUser("ada")
	c.CreateUser("leaver")

	ada := c.Nodes[0].Client().WithToken(testcluster.Login(t, c.Nodes[0], "ada").AccessToken)
	app, err := ada.NewTOTP(t.Context())
	check(t, err)
	confirmation := api.ConfirmTOTPRequest{Code: testcluster.CodeAt(t, app.Secret, 0)}
	check(t, testcluster.ErrorOf(ada.ConfirmTOTP(t.Context(), app.ID, confirmation)))

	// The next leader continues the chain.
	former := c.Leader()
	former.Stop()
	c.WaitReady()
	disable := api.UpdateUserRequest{IsActive: new(false)}
	check(t, testcluster.ErrorOf(c.Leader().Operator().UpdateUser(t.Context(), "leaver", disable)))

	db.awaitExtract(c)
	stopAll(c)
	if chains := db.chains(); chains != 1 {
		t.Errorf("got %d chains, want 1", chains)
	}

	file, out, err := db.extract(time.Time{}, "")
	check(t, err)
	if out.LeavesOutChanges || out.Members != 3 {
		t.Errorf("got %+v, want the newest state of three nodes", out)
	}

	restored := db.restore(file, former, backingUpTo(db.url))
	public := restored.Nodes[0].Client()
	signIn := api.TokenRequest{Username: "ada", Password: testcluster.Password, OTP: testcluster.CodeAt(t, app.Secret, 1)}
	check(t, testcluster.ErrorOf(public.Login(t.Context(), signIn)))

	_, err = public.Login(t.Context(), api.TokenRequest{Username: "leaver", Password: testcluster.Password})
	if client.CodeOf(err) != "account_disabled" {
		t.Errorf("the disabled user signs in: got %v, want account_disabled", err)
	}

	db.awaitExtract(restored)
	findings := findingsOf(t, restored.Nodes[0])
	for code, wanted := range map[string]bool{
		"continuous_backup_second_writer": false,
		"backup_not_scheduled":            false,
		"backup_missing":                  false,
		"backup_not_copied":               true,
	} {
		if _, found := findings[code]; found != wanted {
			t.Errorf("%s: got %t, want %t", code, found, wanted)
		}
	}
}

func TestExtractUndoesDeletions(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	for i := range 50 {
		c.CreateUser(fmt.Sprint("person", i))
	}

	before := time.Now()
	for i := range 50 {
		check(t, c.Nodes[0].Operator().DeleteUser(t.Context(), fmt.Sprint("person", i)))
	}
	_, latest := db.awaitExtract(c)

	file, out, err := db.extract(before, "")
	check(t, err)
	if out.Rows["users"] != latest.Rows["users"]+50 || !out.LeavesOutChanges || out.Created.After(before) {
		t.Errorf("got %+v, want 50 more users as of %v", out, before)
	}

	restored := db.restore(file, c.Nodes[0]).Nodes[0]
	must(restored.Operator().ResumeUndoneChanges(t.Context(), api.UndoneChangesRequest{All: true}))(t)
	testcluster.Login(t, restored, "person49")

	_, out, err = db.extract(time.Now(), "")
	if err != nil || out.Index < latest.Index {
		t.Errorf("a time after the last change: got entry %d (%v), want %d", out.Index, err, latest.Index)
	}

	if _, _, err = db.extract(time.Now().Add(time.Hour), ""); !errors.Is(err, continuous.ErrUntilInFuture) {
		t.Errorf("a time in the future: %v", err)
	}
}

func TestExtractFromADumpOnAnotherServer(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	db.awaitExtract(c)
	stopAll(c)

	_, want, err := db.extract(time.Time{}, "")
	check(t, err)

	moved := database{t: t, url: testpostgres.New(t).Database(t), secret: db.secret}
	dump := filepath.Join(t.TempDir(), "dump")
	for _, line := range [][]string{
		{"pg_dump", "--format=custom", "--file", dump, db.url},
		{"pg_restore", "--dbname", moved.url, dump},
	} {
		if out, err := exec.Command(filepath.Join(testpostgres.Folder(t), line[0]), line[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line[0], err, out)
		}
	}

	moved.exec("ALTER DATABASE test_1 SET DateStyle = 'German'; ALTER DATABASE test_1 SET bytea_output = 'escape'")
	if _, got, err := moved.extract(time.Time{}, ""); err != nil || got.StateHash != want.StateHash {
		t.Fatalf("got the hash %s (%v), want %s", got.StateHash, err, want.StateHash)
	}

	c.Nodes[0].Configure(backingUpTo(moved.url))
	c.Nodes[0].Start()
	c.WaitReady()
	c.CreateUser("grace")
	moved.awaitExtract(c)
	if chains := moved.chains(); chains != 1 {
		t.Errorf("got %d chains, want the moved one to continue", chains)
	}
}

func TestPracticeRestoreNeverPassesForTheCluster(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1)
	c.CreateUser("ada")
	file, original := db.awaitExtract(c)

	practice := db.restore(file, c.Nodes[0], backingUpTo(db.url))
	practice.CreateUser("only-for-practice")
	awaitFinding(t, c.Nodes[0], "continuous_backup_second_writer", "")
	awaitFinding(t, practice.Nodes[0], "continuous_backup_second_writer", "")

	// The cluster is lost, and the copy goes on.
	stopAll(c)
	rows := db.number("SELECT count(*) FROM keystone_backups")
	practice.CreateUser("later")
	poll(t, "the copy writes no more", func() error {
		if db.number("SELECT count(*) FROM keystone_backups") == rows {
			return fmt.Errorf("%d rows", rows)
		}
		return nil
	})

	for _, until := range []time.Time{{}, time.Now()} {
		if _, _, err := db.extract(until, ""); err == nil || !strings.Contains(err.Error(), original.ChainID) {
			t.Errorf("until %v: got %v, want a choice between the chains", until, err)
		}
	}

	_, out, err := db.extract(time.Time{}, original.ChainID)
	if err != nil || out.Rows["users"] != original.Rows["users"] || len(out.OtherWriters) != 1 {
		t.Errorf("got %+v (%v), want the cluster's own users", out, err)
	}

	// The usual end of a practice: the copy is deleted, and the cluster goes on.
	stopAll(practice)
	c.Nodes[0].Start()
	c.WaitReady()
	c.CreateUser("grace")
	db.awaitExtract(c)
}

func TestEmptyClusterNeverPassesForTheLostOne(t *testing.T) {
	testcluster.InParallel(t)
	lost, db := start(t, 1)
	lost.CreateUser("ada")
	_, want := db.awaitExtract(lost)
	stopAll(lost)

	empty, _ := startOn(t, db.url, 1, testcluster.RestoreAs(lost.Nodes[0]))
	awaitFinding(t, empty.Nodes[0], "continuous_backup_second_writer", "")
	stopAll(empty)

	_, _, err := db.extract(time.Time{}, "")
	if err == nil || !strings.Contains(err.Error(), want.ChainID) || db.list().Problem == nil {
		t.Fatalf("got %v, want a choice between the chains", err)
	}

	file, out, err := db.extract(time.Time{}, want.ChainID)
	if err != nil || out.Rows["users"] != want.Rows["users"] {
		t.Fatalf("got %+v (%v), want the lost cluster's users", out, err)
	}

	// After the restore, nobody has to choose.
	db.awaitExtract(db.restore(file, lost.Nodes[0], backingUpTo(db.url)))
}

func TestContinuousBackupFollowsAClockRepair(t *testing.T) {
	testcluster.InParallel(t)
	c, db := start(t, 1, func(c *node.Config) {
		c.Now = func() iam.Time { return iam.Now().Add(365 * 24 * time.Hour) }
	})
	n := c.Nodes[0]
	c.CreateUser("ada")
	_, before := db.awaitExtract(c)

	n.Stop()
	n.Configure(func(c *node.Config) { c.Now = nil })
	_, _, err := node.RecoverWith(n.Config(), node.Salvage{ClockOnly: true, ResetFutureDates: true})
	check(t, err)
	n.Start()
	c.WaitReady()
	c.CreateUser("grace")

	_, after := db.awaitExtract(c)
	if after.ClusterID == before.ClusterID || !after.Created.Before(before.Created) || after.LeavesOutChanges {
		t.Errorf("got %+v, want the repaired cluster, although its dates are earlier", after)
	}
	if periods := db.list().Periods; periods[0].ChainID != after.ChainID || periods[0].Status != continuous.Covered {
		t.Errorf("got %+v, want the repaired cluster first", periods)
	}
}
