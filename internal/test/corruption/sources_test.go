//go:build system

package corruption

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

const clusterFile = "cluster.json"

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want an error with %q", err, text)
	}
}

// changeClusterField changes one bit of the last character of a text in cluster.json, which stays valid JSON.
func changeClusterField(m *member, field string) error {
	data, err := os.ReadFile(m.file(clusterFile))
	if err != nil {
		return err
	}
	_, rest, _ := bytes.Cut(data, []byte(`"`+field+`": "`))
	rest[bytes.IndexByte(rest, '"')-1] ^= 1
	return os.WriteFile(m.file(clusterFile), data, 0o600)
}

func TestLoneNodeWithADamagedClusterFile(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(*member) error{
		"node ID":    func(m *member) error { return changeClusterField(m, "node_id") },
		"cluster ID": func(m *member) error { return changeClusterField(m, "cluster_id") },
		"lost with the log": func(m *member) error {
			return errors.Join(os.Remove(m.file(clusterFile)), os.RemoveAll(m.file("raft")))
		},
		"lost beside a damaged log": func(m *member) error {
			return errors.Join(os.Remove(m.file(clusterFile)), flipText(m.file(logFile), "user0003"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, 1, func(*node.Config) {})
			m := s.members[0]
			m.stop()
			must(t, damage(m))
			_, err := node.Start(t.Context(), m.config)
			wantRefusal(t, err, "keystone cluster recover")
			withoutName := m.config // as if the name were a flag of keystone serve
			withoutName.Name = "the-host"
			_, _, err = node.Recover(withoutName)
			must(t, err)
			m.start()
			s.wantAnswers(m)
		})
	}
}

// The only copies of two changes are in the folders that have lost cluster.json.
func TestRecoveryUsesFoldersWithoutAClusterFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, func(*node.Config) {})
	a, b, c := s.byRole()
	c.stop()
	s.changeOn(a, b)
	stopAll(a, b)
	must(t, errors.Join(os.Remove(a.file(clusterFile)), changeClusterField(b, "cluster_id")))
	withoutName := a.config
	withoutName.Name = "the-host"
	_, err := node.Inspect(withoutName)
	wantRefusal(t, err, "KEYSTONE_NAME")
	_, _, err = node.RecoverWith(c.config, node.Salvage{Folders: []string{a.config.DataDir, b.config.DataDir}})
	must(t, err)
	c.start()
	s.wantAnswers(c)
}

// The state file alone may lack changes that are in the log which the first recovery has moved away.
func TestInterruptedRecoveryIsNotRepeatedWithoutTheLog(t *testing.T) {
	t.Parallel()
	m := newSite(t, 1, func(*node.Config) {}).members[0]
	m.stop()
	kept := m.file("before-recovery-20300101T000000Z")
	must(t, os.Mkdir(kept, 0o700))

	for _, name := range []string{clusterFile, "raft"} {
		must(t, os.Rename(m.file(name), filepath.Join(kept, name)))
	}

	_, _, err := node.Recover(m.config)
	wantRefusal(t, err, clusterFile)
}

func (m *member) saveBackup() node.Salvage {
	path := filepath.Join(m.t.TempDir(), "backup.ksb")
	_, err := backup.Keep(path, backup.Plain, false, func(w io.Writer) error { return m.Backup(m.t.Context(), w) })
	must(m.t, err)
	return node.Salvage{Backups: []node.BackupFile{{Path: path}}}
}

// Monday's backup was restored to undo Tuesday. Tuesday's backup has the same cluster ID and the higher term.
func TestRecoveryDoesNotCrossARestore(t *testing.T) {
	t.Parallel()
	s := newSite(t, 1, func(*node.Config) {})
	m := s.members[0]
	monday := m.saveBackup()
	for range 4 {
		m.stop()
		m.start()
		s.waitHealthy()
	}
	tuesday := m.saveBackup()
	s.addUsers(m, 1) // only the original has this user
	s.users = s.users[:len(s.users)-1]
	m.stop()
	original := m.config
	original.DataDir = filepath.Join(t.TempDir(), "original")
	must(t, os.Rename(m.config.DataDir, original.DataDir))
	_, err := node.Restore(m.config, monday.Backups[0].Path, backup.Keys{}, false)
	must(t, err)
	m.start()
	s.waitHealthy()
	s.changeOn(m)
	wednesday := m.saveBackup()
	m.stop()

	for _, before := range []node.Salvage{tuesday, {Folders: []string{original.DataDir}}} {
		_, _, err = node.RecoverWith(m.config, before)
		wantRefusal(t, err, "it was saved before the cluster's last restore")
	}
	must(t, flipText(m.file(stateFile), "user0003"))
	_, _, err = node.RecoverWith(m.config, tuesday)
	wantRefusal(t, err, "it was saved before the cluster's last restore")
	monday.SkipMissing = true
	_, _, err = node.RecoverWith(m.config, monday)
	must(t, err)
	m.start()
	s.wantAnswers(m)

	// The original is not mixed with a restored cluster either, whichever of the two has the higher term.
	_, err = node.InspectWith(original, wednesday)
	wantRefusal(t, err, "it was saved before the cluster's last restore")
	second := original
	second.DataDir = filepath.Join(t.TempDir(), "second")
	_, err = node.Restore(second, tuesday.Backups[0].Path, backup.Keys{}, false)
	must(t, err)
	_, err = node.InspectWith(original, node.Salvage{Folders: []string{second.DataDir}})
	wantRefusal(t, err, "this node's data is from before a restore of the cluster")
}
