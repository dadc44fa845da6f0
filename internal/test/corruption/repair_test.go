//go:build system

package corruption

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// newSiteWithLog starts a site whose logs start at entry 1, or have been compacted to their last 16 entries.
func newSiteWithLog(t *testing.T, nodes int, compacted bool) *site {
	s := newSite(t, nodes, func(c *node.Config) {
		if compacted {
			c.Timings.TrailingLogs, c.Timings.SnapshotThreshold, c.Timings.SnapshotInterval = 16, 1, 100*time.Millisecond
		}
	})
	for _, m := range s.members {
		if compacted {
			m.awaitCompaction(1)
		}
	}
	return s
}

// awaitCompaction waits until the member's log no longer has an entry.
func (m *member) awaitCompaction(index uint64) {
	testwait.Poll(m.t, "the log is not compacted", func() error {
		folder, entries := m.t.TempDir(), m.running.Load().Cluster().CopyLog()
		if err := errors.Join(cluster.PlantLog(folder, entries), entries.Close()); err != nil {
			return err
		}

		log, err := cluster.OpenStopped(folder)
		must(m.t, err)
		defer log.Close()

		if log.First <= index {
			return fmt.Errorf("it starts at entry %d", log.First)
		}
		return nil
	})
}

func stopAll(members ...*member) {
	var all sync.WaitGroup
	for _, m := range members {
		all.Go(m.stop)
	}
	all.Wait()
}

func startAll(members ...*member) {
	for _, m := range members {
		m.start()
	}
}

// changeOn disables a user and creates one, and waits until the given members have both changes.
func (s *site) changeOn(members ...*member) {
	s.disable(members[0], 1)
	s.addUsers(members[0], 1)
	s.wantAnswers(members...)
}

func (s *site) wantAnswers(members ...*member) {
	s.t.Helper()
	for _, m := range members {
		testwait.Poll(s.t, m.config.Name+" does not answer", func() error { return s.ask(m) })
	}
}

// The only copies of two changes are in the logs of two nodes whose state files are damaged.
func TestDamagedStatesAreRebuiltFromTheLogs(t *testing.T) {
	t.Parallel()
	for _, compacted := range []bool{false, true} {
		t.Run(fmt.Sprint("compacted=", compacted), func(t *testing.T) {
			t.Parallel()
			s := newSiteWithLog(t, 3, compacted)
			a, b, c := s.byRole()
			c.stop()
			s.changeOn(a, b)
			stopAll(a, b)
			must(t, errors.Join(flipText(a.file(stateFile), "user0003"), flipText(b.file(stateFile), "user0003")))
			startAll(a, b, c)
			s.waitHealthy()
			s.wantAnswers(a, b, c)
		})
	}
}

func TestLoneNodeRepairsItself(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, func(c *node.Config) { c.ScrubEvery = 50 * time.Millisecond })
	m := s.members[0]
	tokens, err := m.Login(t.Context(), api.TokenRequest{Username: "user0002", Password: testcluster.Password})
	must(t, err)

	// The state comes first: it needs a log from entry 1, which the repair of the log takes away.
	for _, file := range []string{stateFile, logFile} {
		for _, how := range []string{"running", "stopped", "deleted"} {
			t.Log(file, how)
			s.addUsers(m, 1)
			s.waitHealthy()
			before, text := m.running.Load(), s.users[len(s.users)-1].Username

			if how != "running" {
				m.stop()
			}

			if how == "deleted" {
				must(t, os.Remove(m.file(file)))
			} else {
				must(t, flipText(m.file(file), text))
			}

			if how != "running" {
				m.start()
			}

			testwait.Poll(t, "the damage is not found", func() error {
				if m.running.Load() == before {
					return errors.New("not yet")
				}
				return nil
			})

			s.waitHealthy()
			s.wantAnswers(m)

			if answer, err := m.Introspect(t.Context(), tokens.AccessToken); err != nil || !answer.Active {
				t.Fatalf("the repair ended a session: %v", err)
			}
		}
	}
}

// The repair of a log ends with two renames: the new log, then its mark.
func TestLoneNodeRepeatsAnInterruptedRepair(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, func(*node.Config) {})
	m := s.members[0]
	m.stop()
	mark := filepath.Join(filepath.Dir(m.file(logFile)), "log.check")
	oldMark, err := os.ReadFile(mark)
	must(t, errors.Join(err, os.Remove(m.file(logFile))))
	_, _, err = cluster.Repair(cluster.Config{Name: m.config.Name, DataDir: m.config.DataDir}, m.file(stateFile), nil)
	must(t, errors.Join(err, os.WriteFile(mark, oldMark, 0o600)))
	m.start()
	s.waitHealthy()
	s.wantAnswers(m)
}

// After a crash the last change is only in the log. Damage to another entry must not take it along.
func TestLoneNodeKeepsTheIntactEndOfADamagedLog(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, func(*node.Config) {})
	m := s.members[0]
	m.stop()
	behind, err := os.ReadFile(m.file(stateFile))
	must(t, err)
	m.start()
	s.changeOn(m)
	m.stop()
	must(t, errors.Join(os.WriteFile(m.file(stateFile), behind, 0o600), flipText(m.file(logFile), "user0003")))

	if _, err := node.Start(t.Context(), m.config); err == nil || !strings.Contains(err.Error(), "keystone cluster recover") || strings.Contains(err.Error(), "restore") {
		t.Fatalf("Start says %v", err)
	}
	if out, _, err := node.Recover(m.config); err != nil || !out.LogDamaged || out.LostEnd != nil {
		t.Fatalf("Recover says %+v, %v", out, err)
	}

	m.start()
	s.wantAnswers(m)
}

// The only intact state ends before the only intact log begins.
func TestRecoveryAcrossAGap(t *testing.T) {
	t.Parallel()
	s := newSiteWithLog(t, 1, true)
	m := s.members[0]
	m.stop()
	applied := m.running.Load().Cluster().Applied()
	old, err := os.ReadFile(m.file(stateFile))
	must(t, err)
	m.start()
	kept := len(s.users)
	s.addUsers(m, 40)
	s.disable(m, 1)
	s.users = s.users[:kept]
	m.awaitCompaction(applied + 10)
	m.stop()
	must(t, os.WriteFile(m.file(stateFile), old, 0o600))

	if _, _, err := node.Recover(m.config); err == nil || !strings.Contains(err.Error(), "--skip-missing") {
		t.Fatalf("Recover says %v", err)
	}

	_, _, err = node.RecoverWith(m.config, node.Salvage{SkipMissing: true})
	must(t, err)
	m.start()
	s.wantAnswers(m)
}

func TestLoneNodeWithoutItsClusterFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, func(*node.Config) {})
	m := s.members[0]
	m.stop()
	must(t, os.Remove(m.file("cluster.json")))

	if _, err := node.Start(t.Context(), m.config); err == nil || !strings.Contains(err.Error(), "keystone cluster recover") {
		t.Fatalf("Start says %v", err)
	}

	_, _, err := node.Recover(m.config)
	must(t, err)
	m.start()
	s.wantAnswers(m)
}

// The damaged nodes have already met the intact one, and keep running while it is recovered.
func TestWaitingNodesJoinTheRecoveredNode(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(*node.Config) {})
	stopAll(s.members...)
	intact := s.members[2]
	intact.start()

	for _, m := range s.members[:2] {
		must(t, flipText(m.file(logFile), "user0003"))
		m.start()
		testwait.Poll(t, "the node does not find its cluster", func() error {
			if m.running.Load().Cluster().ClusterID() == "" {
				return errors.New("not yet")
			}
			return nil
		})
	}

	intact.stop()
	_, _, err := node.Recover(intact.config)
	must(t, err)
	intact.start()
	s.waitHealthy()
	s.wantAnswers(s.members...)
}

// Two nodes are reset to an older copy of their disks, and continue without changes that the third one has applied.
func TestForgottenEntriesAreDamage(t *testing.T) {
	t.Parallel()
	for name, laterBy := range map[string]uint64{"in the same term": 0, "in a later term": 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, 3, func(*node.Config) {})
			stopAll(s.members...)
			copies, remembered := t.TempDir(), slices.Clone(s.users)
			for _, m := range s.members {
				must(t, os.CopyFS(filepath.Join(copies, m.config.Name), os.DirFS(m.config.DataDir)))
			}
			startAll(s.members...)
			leader, second, third := s.byRole()
			s.addUsers(third, 8)
			term := third.running.Load().Cluster().Stats().Term
			third.stop() // first, or it would see the later terms of the others' last elections
			majority := []*member{leader, second}
			stopAll(majority...)

			s.users = remembered
			for _, m := range majority {
				must(t, errors.Join(os.RemoveAll(m.config.DataDir), os.CopyFS(m.config.DataDir, os.DirFS(filepath.Join(copies, m.config.Name)))))
			}
			startAll(majority...)
			s.changeOn(majority...)
			for leader.running.Load().Cluster().Stats().Term < term+laterBy {
				stopAll(majority...)
				startAll(majority...)
				s.wantAnswers(majority...)
			}
			s.addUsers(leader, 12) // with the longer log, the majority wins any election
			t.Logf("the third node stopped in term %d, and the others are in term %d", term, leader.running.Load().Cluster().Stats().Term)
			third.start()
			s.waitHealthy()
			s.wantAnswers(s.members...)
			kept := third.running.Load().Cluster().DamagedCopies()
			if len(kept) != 1 {
				t.Fatalf("the third node has set aside %q", kept)
			}
			must(t, flipText(third.file(filepath.Join(kept[0], logFile)), "user0027")) // fails if the entry is gone
		})
	}
}
