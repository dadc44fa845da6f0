//go:build system

package corruption

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// corrupt damages a file in place, as disks do.
func corrupt(path string, random *rand.Rand) error {
	data, err := os.ReadFile(path)
	size := os.Getpagesize()
	pages := len(bytes.TrimRight(data, "\x00")) / size
	if err != nil || pages == 0 {
		return errors.Join(errors.New("nothing to damage"), err)
	}

	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	at := random.IntN(pages) * size
	switch kind := random.IntN(8); kind {
	case 0:
		_, err = file.WriteAt(make([]byte, size), int64(at))
	case 1: // a write that went to the wrong place
		_, err = file.WriteAt(data[random.IntN(pages)*size:][:size], int64(at))
	case 2:
		err = file.Truncate(int64(at))
	case 3, 4:
		err = flipText(path, fmt.Sprintf("user%04d", random.IntN(20)), "CurrentTerm")
	default:
		at += random.IntN([]int{16, 128, size / 2}[kind%3]) // header, elements, data
		_, err = file.WriteAt([]byte{data[at] ^ 1<<random.IntN(8)}, int64(at))
	}
	return err
}

// flipText changes one bit in each copy of the texts, because most copies are on free pages. A running node can copy a page meanwhile,
// so it goes on until the file has no intact copy.
func flipText(path string, texts ...string) error {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	found, err := flipCopies(file, texts)
	if err == nil && !found {
		return fmt.Errorf("%s holds none of %q", path, texts)
	}

	for found && err == nil {
		found, err = flipCopies(file, texts)
	}
	return err
}

func flipCopies(file *os.File, texts []string) (found bool, err error) {
	info, err := file.Stat()
	if err != nil {
		return false, err
	}

	data := make([]byte, info.Size())
	if _, err := file.ReadAt(data, 0); err != nil {
		return false, err
	}

	for _, text := range texts {
		for at := bytes.Index(data, []byte(text)); at >= 0; at = bytes.Index(data, []byte(text)) {
			at, found = at+len(text)-1, true
			data[at] ^= 1
			if _, err := file.WriteAt(data[at:at+1], int64(at)); err != nil {
				return false, err
			}
		}
	}
	return found, nil
}

// TestSeededCorruptions runs one round of each kind, and 200 with KEYSTONE_TORTURE.
func TestSeededCorruptions(t *testing.T) {
	t.Parallel()
	clusters, rounds := 1, 5
	if os.Getenv("KEYSTONE_TORTURE") != "" {
		clusters, rounds = 8, 25
	}

	for c := range clusters {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, 3, func(c *node.Config) { // a short log, so that newcomers need a snapshot
				c.Timings.TrailingLogs, c.Timings.SnapshotThreshold, c.Timings.SnapshotInterval = 16, 2, 100*time.Millisecond
			})
			for round := range rounds {
				s.corruptOnce(uint64(c*rounds + round))
			}

			for _, m := range s.members {
				must(t, m.running.Load().Store().Check())
			}
		})
	}
}

func (s *site) corruptOnce(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 1))
	leader, second, third := s.byRole()
	victim := []*member{leader, second, third}[random.IntN(3)]
	before := victim.running.Load().Cluster().DamagedCopies()
	kind := seed % 5
	s.t.Logf("seed %d: %s of %s, leader %t", seed, []string{"stopped state", "stopped log", "running state", "running log", "snapshot"}[kind], victim.config.Name, victim == leader)

	switch path := victim.file([]string{stateFile, logFile}[kind%2]); kind {
	case 0, 1:
		victim.stop()
		must(s.t, corrupt(path, random))
		victim.start()
	case 2, 3:
		must(s.t, corrupt(path, random))
	default:
		s.corruptSnapshot(victim, random)
	}

	uses := []func(){func() { s.ask(victim) }, func() { s.backUp(victim) }, func() { s.addUsers(victim, 1) }}
	for _, i := range random.Perm(len(uses)) {
		uses[i]()
	}

	s.waitHealthy()
	for _, m := range s.members {
		testwait.Poll(s.t, m.config.Name+" does not answer", func() error { return s.ask(m) })
	}

	s.t.Logf("seed %d: healed %t", seed, !slices.Equal(before, victim.running.Load().Cluster().DamagedCopies()))
}

// backUp fails the test if the member hands out a backup that is not sound.
func (s *site) backUp(m *member) {
	var archive bytes.Buffer
	if m.Backup(s.t.Context(), &archive) != nil {
		return
	}
	unpacked, err := backup.Unpack(&archive, s.t.TempDir())
	must(s.t, err)
	must(s.t, errors.Join(unpacked.Prove(), unpacked.Remove()))
}

// corruptSnapshot makes the member need a snapshot, and damages it on the member's disk while it arrives.
func (s *site) corruptSnapshot(m *member, random *rand.Rand) {
	var hit atomic.Bool
	seed := random.Uint64()
	s.onSend.Store(new(func(bytes int) {
		if bytes < 8<<10 || hit.Load() {
			return
		}

		time.Sleep(20 * time.Millisecond) // a slow link
		if files, _ := filepath.Glob(m.file("snapshots/*.tmp")); len(files) > 0 && corrupt(files[0], rand.New(rand.NewPCG(seed, 2))) == nil {
			hit.Store(true)
		}
	}))
	defer s.onSend.Store(nil)

	testwait.Poll(s.t, "no snapshot was damaged", func() error {
		m.stop()
		must(s.t, os.Remove(m.file(stateFile)))
		m.start()

		if s.waitHealthy(); !hit.Load() {
			return errors.New("it arrived too fast")
		}
		return nil
	})
}
