//go:build clusters

package simulation

import (
	"bytes"
	"os"
	"path/filepath"
)

// These are Raft's own rules. Clients notice a breach only if just the right machine fails next, so it is checked where it happens.

// checkTerm runs before each write to the log, and so sees every term that the node stores. Raft shows a term once it is stored.
func (m *machine) checkTerm() {
	n := m.Running()
	if n == nil {
		return
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	id := n.Cluster().ID()
	term := n.Cluster().Stats().Term
	if term == 0 { // Raft has not started yet
		return
	}
	if term < m.terms[id] {
		m.world.errorf("the stored term of %s fell from %d to %d", m.Name, m.terms[id], term)
	}

	m.terms[id] = term
}

// writeDurably makes a change that contains a unique text. If it is confirmed, a majority of the voters must have that text on disk.
func (w *world) writeDurably(text string, write func() error) error {
	voters := w.certainVoters()
	disksBefore := w.disksLost.Load()

	if err := write(); err != nil {
		return err
	}

	var holders []string
	for _, m := range w.machines {
		if len(holders) <= voters/2 && m.hasOnDisk(text) {
			holders = append(holders, m.Name)
		}
	}

	voters = min(voters, w.certainVoters())
	lostMeanwhile := int(w.disksLost.Load() - disksBefore)
	if len(holders)+lostMeanwhile <= voters/2 {
		w.errorf("%s was confirmed while only %v of %d voters had it", text, holders, voters)
	}
	return nil
}

func (w *world) certainVoters() (count int) {
	for _, m := range w.machines {
		if !m.mayLackVote.Load() {
			count++
		}
	}
	return count
}

// hasOnDisk also reads the state file, because a snapshot takes the place of entries.
func (m *machine) hasOnDisk(text string) bool {
	m.files.Lock()
	defer m.files.Unlock()
	return fileContains(filepath.Join(m.Dir, "raft", "log.db"), text) || fileContains(filepath.Join(m.Dir, "state.db"), text)
}

// fileContains reads in overlapping parts, because the files end with megabytes of unused space.
func fileContains(path, text string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	part := make([]byte, 64<<10)
	for offset := 0; ; offset += len(part) - len(text) {
		size, err := file.ReadAt(part, int64(offset))
		found := bytes.Contains(part[:size], []byte(text))
		if found || err != nil {
			return found
		}
	}
}
