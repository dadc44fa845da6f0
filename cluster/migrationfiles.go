package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/store"
)

// BeforeMigrationPrefix begins the name of the folder with a node's files from before its migration. The time follows.
const BeforeMigrationPrefix = "before-migration-"

// keepFilesBeforeMigration copies the data of a node below fsm.OldestVersion. Raft is not running yet.
func (n *Node) keepFilesBeforeMigration() error {
	machine := n.config.FSM
	dir := n.self.dir
	stateName := filepath.Base(machine.Store.Path())
	if machine.Migrated() || (machine.Time() == 0 && !n.log.beginsOld()) {
		return nil
	}

	// Until the migration begins, the old program can run on this folder again, which outdates the copy.
	earlier := findCopiesBeforeMigration(dir.path)
	if begun, _ := n.log.findOldest(); begun != nil && len(earlier) > 0 {
		return nil
	}

	part := &dataDir{path: filepath.Join(dir.path, "migration"+partSuffix)}
	kept := filepath.Join(dir.path, BeforeMigrationPrefix+time.Now().UTC().Format("20060102T150405Z"))
	err := errors.Join(os.RemoveAll(part.path), os.MkdirAll(filepath.Dir(part.logFile()), 0o700))
	if err == nil {
		err = errors.Join(
			part.write(dir.now()),
			copyLogFile(dir.logFile(), part.logFile()),
			copyState(machine.Store, filepath.Join(part.path, stateName), part.path),
		)
	}
	for _, outdated := range earlier {
		if err == nil {
			err = os.RemoveAll(outdated)
		}
	}
	if err == nil {
		err = moveFile(part.path, kept)
	}
	if err != nil {
		_ = os.RemoveAll(part.path)
		return fmt.Errorf("the data in %s is older than release 0.12.0, and can't be copied before its upgrade (%w). "+
			"Nothing was changed. Make room for a copy of the state file and the Raft log, and start again", dir.path, err)
	}

	n.config.Logger.Info("kept a copy of this node's data from before the upgrade", "kept", kept)
	return nil
}

func findCopiesBeforeMigration(folder string) (paths []string) {
	entries, _ := os.ReadDir(folder) // an unreadable folder also fails the copy
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), BeforeMigrationPrefix) {
			paths = append(paths, filepath.Join(folder, e.Name()))
		}
	}
	return paths
}

func copyLogFile(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()

	file, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}

	_, err = io.Copy(file, source)
	return errors.Join(err, file.Sync(), file.Close(), store.SyncDir(filepath.Dir(to)))
}

// findOldest returns the first entry that needs fsm.OldestVersion, or nil, and whether an old one comes before it.
func (l *raftLog) findOldest() (found *raft.Log, followsOld bool) {
	held := l.entries()
	for index := held.first(); index != 0; index = held.from(index + 1) {
		entry := new(raft.Log)
		if l.GetLog(index, entry) != nil { // Raft has just deleted it, or the log has reported damage
			continue
		}
		if fsm.VersionOf(entry) >= fsm.OldestVersion {
			return entry, followsOld
		}
		followsOld = followsOld || fsm.IsOld(entry)
	}
	return nil, followsOld
}

// beginsOld tells whether an empty state would meet an old entry in this log.
func (l *raftLog) beginsOld() bool {
	if !l.entries().has(1) {
		return false
	}

	_, old := l.findOldest()
	return old
}

// EndOfOldLog returns the entry with which fsm.OldestVersion began, if the log still has older commands. Otherwise it
// returns 0. Call it after WaitReady, and cut the log there with CompactLog.
func (n *Node) EndOfOldLog() uint64 {
	entry, followsOld := n.log.findOldest()
	if entry == nil || !followsOld {
		return 0
	}

	// In a log that has lost its beginning, a command that needs little may still be from after the activation.
	if !fsm.BeginsOldestVersion(entry) && n.log.entries().first() != 1 {
		return 0
	}
	return entry.Index
}

// isOldState tells whether a state is from before fsm.OldestVersion.
func isOldState(state store.Meta) bool { return state.Index > 0 && state.Needs < fsm.OldestVersion }
