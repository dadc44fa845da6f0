//go:build system

package corruption

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// harm is what happens to one file.
type harm string

const (
	intact    harm = "intact"
	oneUser   harm = "one user changed" // of a log, all other entries stay intact
	vote      harm = "vote changed"     // all entries stay intact
	arbitrary harm = "arbitrary"        // see corrupt
	deleted   harm = "deleted"
)

// harmedUser is among the last of newSite, so a compacted log has its entry too.
const harmedUser = "user0019"

func (h harm) apply(path string, random *rand.Rand) error {
	switch h {
	case oneUser:
		return flipText(path, harmedUser)
	case vote:
		return flipText(path, "CurrentTerm")
	case arbitrary:
		return corrupt(path, random)
	case deleted:
		return os.Remove(path)
	}
	return nil
}

// survivors is what certainly still exists after the damage.
type survivors struct {
	early      bool // the users that all nodes had, except harmedUser
	harmedUser bool
	late       bool // the changes that a stopped node has missed
	logs       int  // that are intact
	state      bool // an intact state file
}

func (v *survivors) add(state, log harm, compacted, lagging bool) {
	readable := log == intact || log == vote || log == oneUser
	v.early = v.early || state == intact || (readable && !compacted)
	v.harmedUser = v.harmedUser || state == intact || (readable && log != oneUser)
	v.late = v.late || (!lagging && (state == intact || readable))
	v.state = v.state || (state == intact && log == intact)
	if log == intact {
		v.logs++
	}
}

// TestAnyCombinationKeepsIntactChanges damages the state and log files of one to three nodes, and follows the manual. It runs
// 9 seeds, and 180 with KEYSTONE_TORTURE.
func TestAnyCombinationKeepsIntactChanges(t *testing.T) {
	t.Parallel()
	seeds := uint64(9)
	if os.Getenv("KEYSTONE_TORTURE") != "" {
		seeds = 180
	}

	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			damageAndRepair(t, 1+int(seed%3), rand.New(rand.NewPCG(seed, 3)))
		})
	}
}

func damageAndRepair(t *testing.T, nodes int, random *rand.Rand) {
	compacted := random.IntN(2) == 0
	s := newSiteWithLog(t, nodes, compacted)
	current := slices.Clone(s.members)
	if lagging := random.IntN(4); nodes == 3 && lagging < 3 {
		s.members[lagging].stop()
		current = slices.Delete(current, lagging, lagging+1)
	}
	s.changeOn(current...)
	stopAll(current...)

	var left survivors
	for _, m := range s.members {
		state := []harm{intact, intact, oneUser, arbitrary, deleted}[random.IntN(5)]
		log := []harm{intact, intact, intact, oneUser, vote, arbitrary, deleted}[random.IntN(7)]
		lagging := !slices.Contains(current, m)
		t.Logf("%s: state %s, log %s, compacted %t, lagging %t", m.config.Name, state, log, compacted, lagging)
		must(t, errors.Join(state.apply(m.file(stateFile), random), log.apply(m.file(logFile), random)))
		left.add(state, log, compacted, lagging)
	}

	if healsByItself := 2*left.logs > nodes && (!compacted || left.state); healsByItself {
		startAll(s.members...)
	} else if !s.recoverFromAll(left) {
		return
	}
	s.waitHealthy()
	for _, m := range s.members {
		s.wantSurvivors(m, left)
		must(t, m.running.Load().Store().Check())
	}
}

// recoverFromAll follows "Most nodes are damaged". It returns false if the manual needs a backup.
func (s *site) recoverFromAll(left survivors) bool {
	var with node.Salvage
	var started []*node.Node
	for _, m := range s.members { // each node first tries its own repair
		n, err := node.Start(s.t.Context(), m.config)
		if err == nil {
			started = append(started, n)
		} else if len(s.members) > 1 || !node.IsDamage(err) {
			s.t.Fatal(err)
		}

		with.Folders = append(with.Folders, m.config.DataDir)
	}

	for _, n := range started {
		must(s.t, n.Close(s.t.Context()))
	}

	first := s.members[0]
	with.Folders = with.Folders[1:]
	found, err := node.InspectWith(first.config, with)
	must(s.t, err)
	s.t.Logf("recovering from %q, missing %v", found.Sources, found.Missing)

	if len(found.Missing) > 0 {
		if _, _, err := node.RecoverWith(first.config, with); !node.IsDamage(err) {
			s.t.Fatalf("a recovery across a gap says %v", err)
		}
		with.SkipMissing = true
	}

	// Without a state and without the beginning of the log, later entries cannot be applied: only a backup helps.
	if _, _, err = node.RecoverWith(first.config, with); node.IsDamage(err) && !left.early {
		return false
	}

	must(s.t, err)
	first.start()

	for _, m := range s.members[1:] {
		must(s.t, os.RemoveAll(m.config.DataDir))
		m.start()
	}
	return true
}

func (s *site) wantSurvivors(m *member, left survivors) {
	for i, want := range s.users {
		isLate, disabledLate := i == len(s.users)-1, i == 1
		kept := left.early
		if isLate {
			kept = left.late
		} else if want.Username == harmedUser {
			kept = left.harmedUser
		}

		if !kept {
			continue
		}

		testwait.Poll(s.t, m.config.Name+" has lost a change of "+want.Username, func() error {
			got, err := m.User(s.t.Context(), want.Username)
			if mayBeActive := disabledLate && !left.late; err == nil && (got.ID != want.ID || (got.IsActive != want.IsActive && !mayBeActive)) {
				s.t.Fatalf("%s answers %+v, want %+v", m.config.Name, got, want)
			}
			return err
		})
	}
}
