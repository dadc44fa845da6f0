//go:build system

package procedures

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

// backUpContinuously installs the newest program with the setting, one machine after the other, and creates a new kit.
func (s *site) backUpContinuously(url string) {
	file := filepath.Join(s.t.TempDir(), "url")
	check(s.t, os.WriteFile(file, []byte("\ufeff"+url+"\r\n"), 0o600)) // as Notepad saves it

	s.installNewest("KEYSTONE_CONTINUOUS_BACKUP_FILE=" + file)
	s.awaitHealthy()
	s.anyMachine().run("keystone recovery-kit create --force " + s.kit())
}

// bareMachine has the program, but no setting and no data.
func (s *site) bareMachine() *machine { return newMachine(s.t, s.newName("machine"), s.program) }

func (s *site) statusAt(m *machine) api.Cluster {
	s.t.Helper()
	var status api.Cluster
	poll(s.t, "no status", func() (err error) {
		status, err = testprocess.Dial(s.t, "unix:"+m.path("keystone-data/keystone.sock")).Cluster(s.t.Context())
		return err
	})
	return status
}

// awaitExtract waits until the kit alone extracts the nodes' state, and makes that file the site's backup.
func (s *site) awaitExtract() {
	s.t.Helper()
	bare := s.bareMachine()
	s.backup = bare.path("latest.ksb")

	poll(s.t, "no extract has the nodes' state", func() error {
		out, err := bare.try("keystone backup extract latest.ksb --force --json --kit " + s.kit())
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}

		var extracted struct {
			Index     uint64 `json:"index"`
			StateHash string `json:"state_hash"`
		}
		check(s.t, json.NewDecoder(strings.NewReader(out)).Decode(&extracted))

		own := s.statusAt(s.machines[0]).Nodes[0]
		if own.StateHashIndex != extracted.Index || !strings.HasPrefix(extracted.StateHash, own.StateHash) {
			return fmt.Errorf("got %+v, want the hash %s at entry %d", extracted, own.StateHash, own.StateHashIndex)
		}
		return nil
	})
}

// keepSigningIn makes changes on all machines until stop is called. Failures are expected, because machines die.
func (s *site) keepSigningIn() (stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	signIn := api.TokenRequest{Username: s.rightful[0], Password: password}

	var running sync.WaitGroup
	for _, m := range s.machines {
		running.Go(func() {
			for pace := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-pace {
				_, _ = m.public.Login(ctx, signIn)
			}
		})
	}

	return func() {
		cancel()
		running.Wait()
	}
}

func (s *site) killLeader() {
	var leader int
	poll(s.t, "nobody leads", func() error {
		name := s.statusAt(s.machines[0]).Leader
		if leader = slices.IndexFunc(s.machines, func(m *machine) bool { return m.name == name }); leader < 0 {
			return fmt.Errorf("the leader is %q", name)
		}
		return nil
	})

	cutPower(s.machines[leader])
	s.machines[leader].start()
	s.machines[leader].awaitReady()
}

func TestContinuousBackupSurvivesCrashes(t *testing.T) {
	s := newSite(t, inParallel(t), 3)
	server := testpostgres.New(t)
	s.backUpContinuously(server.Database(t))
	if out := s.anyMachine().run("keystone cluster join-command"); !strings.Contains(out, "keystone_continuous_backup_file") {
		t.Error("keystone cluster join-command does not name the setting")
	}

	stop := s.keepSigningIn()
	for kill := range 5 {
		s.killLeader()
		if kill == 2 {
			server.Kill()
			server.Start(t)
		}
	}
	stop()

	s.changePeople()
	s.awaitExtract()
	destroy(s.machines...)

	// Only the kit, its passphrase and the database are left.
	s.env = nil
	bare := s.bareMachine()
	if out := bare.run("keystone backup list --kit " + s.kit()); !strings.Contains(out, "covered") {
		t.Errorf("got %s, want a covered period", out)
	}
	bare.refuses("keystone backup extract old.ksb --until '2025-01-01 12:00' --kit "+s.kit(), "These periods are covered")
	bare.refuses("keystone backup extract old.ksb --until yesterday --kit "+s.kit(), `--until "yesterday" can't be read`)
	bare.refuses("keystone backup extract new.ksb --until '2999-01-01 12:00' --kit "+s.kit(), "in the future")
	bare.run("keystone backup extract new.ksb --kit " + s.kit())
	bare.run("keystone backup extract - --kit " + s.kit() + " > piped.ksb")

	s.backup = bare.path("piped.ksb")
	s.found(s.restoreLine())
	s.checkPeople(s.machines...)

	// The restore has kept the setting.
	s.changePeople()
	s.awaitExtract()

	// If the database has moved, the variable wins over the kit.
	const moved = "postgres:///moved?host=/nonexistent"
	spare := s.bareMachine()
	spare.setUp("KEYSTONE_CONTINUOUS_BACKUP='" + moved + "' " + s.restoreLine())
	if got := spare.read("keystone-continuous-backup"); got != moved {
		t.Errorf("the restored node has the URL %q, want %q", got, moved)
	}
}

func TestContinuousBackupFollowsTheProcedures(t *testing.T) {
	program := inParallel(t)

	releases := release.All()
	s := newSite(t, releases[len(releases)-1].Program(t), 3)
	s.newest = program
	s.backUpContinuously(testpostgres.Database(t))
	s.awaitExtract()
	s.anyMachine().run("keystone upgrade finish --yes")

	for _, name := range []string{"replace", "new-secret", "new-keys", "compact", "recover", "restore"} {
		t.Log(name)
		if name == "restore" { // as the manual says, because a restore refuses a file that lacks the last changes
			cutPower(s.machines...)
			bare := s.bareMachine()
			bare.run("keystone backup extract latest.ksb --kit " + s.kit())
			s.backup = bare.path("latest.ksb")
		}

		procedures[name](s)
		s.awaitHealthy()
		s.changePeople()

		if name == "new-secret" || name == "new-keys" {
			s.untilRefused("keystone backup extract old.ksb --force --kit "+s.kit(), "you need a newer recovery kit")
			s.anyMachine().run("keystone recovery-kit create --force " + s.kit())
		}
		s.awaitExtract()
	}
}

func (s *site) untilRefused(line, reason string) {
	bare := s.bareMachine()
	poll(s.t, line, func() error {
		if out, err := bare.try(line); err == nil || !strings.Contains(out, reason) {
			return fmt.Errorf("want a refusal with %q, got %s", reason, out)
		}
		return nil
	})
}
