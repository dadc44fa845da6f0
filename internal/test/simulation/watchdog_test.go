//go:build clusters

package simulation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

func (w *world) expectRestarts(want int) {
	w.t.Helper()
	if w.repair(); w.restarts != want {
		w.errorf("the nodes asked for %d restarts, want %d", w.restarts, want)
	}
}

func TestFrozenLeaderMakesWayAndRestarts(t *testing.T) {
	simulate(t, 3, func(w *world) {
		all := w.byRole()
		all[0].blockLog()
		w.inflict(frozenState, all[0])
		w.expectService(all[1:], 0)

		if all[0].ready() == nil {
			w.errorf("the frozen node is ready")
		}

		w.expectMetric(all[0], "keystone_leader_stalled 1")
		w.expectCauseNamed(all[0], all[1])
		w.expectRestarts(1)
	})
}

func TestLeaderStaysIfAllStateMachinesAreSlow(t *testing.T) {
	for _, row := range []struct {
		size int
		step time.Duration
	}{{1, day}, {3, day}, {3, 6 * time.Second}} {
		t.Run(fmt.Sprint(row.size, " nodes need ", row.step), func(t *testing.T) {
			simulate(t, row.size, func(w *world) {
				term := w.term()
				w.inflict(fault{name: "slow state machine", begin: broken(hardware{applyTime: row.step})}, w.machines...)
				time.Sleep(2 * failover)
				w.expectRestarts(0)
				w.expectTerm(term)
			})
		})
	}
}

// The followers always look healthier than the leader here, but none of them does better when it leads.
func TestLeadershipSettlesIfEveryLeaderIsSlow(t *testing.T) {
	simulate(t, 3, func(w *world) {
		w.inflict(fault{name: "slow as the leader", begin: broken(hardware{leaderApplyTime: 7 * time.Second})}, w.machines...)
		time.Sleep(4 * failover)
		term := w.term()
		time.Sleep(2 * failover)
		w.expectRestarts(0)
		w.expectTerm(term)
	})
}

func TestNodeThatCannotCatchUpIsReportedAndDoesNotLead(t *testing.T) {
	simulate(t, 3, func(w *world) {
		all := w.byRole()
		w.inflict(frozenState, all[1])
		time.Sleep(3 * failover)
		w.expectMetric(all[0], "keystone_raft_members_behind 1")
		var checkup api.Checkup
		w.must(all[2].operator.get(base+"/admin/doctor", &checkup))

		if !slices.ContainsFunc(checkup.Findings, func(f api.Finding) bool {
			return slices.Equal(f.Subjects, []string{all[1].Name}) && strings.Contains(f.Summary, "cannot catch up")
		}) {
			w.errorf("the doctor finds %+v", checkup.Findings)
		}

		if _, err := all[0].Running().Cluster().TransferTo(w.t.Context(), all[1].Name); iam.CodeOf(err) != iam.Conflict {
			w.errorf("a transfer to the frozen node gives %v", err)
		}

		w.repair()
		time.Sleep(6 * time.Second)
		w.expectMetric(all[0], "keystone_raft_members_behind 0")
	})
}

func TestStateIsCopiedOnlyForANodeThatAnswers(t *testing.T) {
	simulate(t, 3, func(w *world) {
		all := w.byRole()

		// A copy is unlinked at once, and leaves only the time at which its folder was changed.
		folder := filepath.Join(all[0].Dir, "snapshots")
		untouched := time.Unix(1, 0)
		w.must(os.Chtimes(folder, untouched, untouched))
		copied := func() bool {
			info, err := os.Stat(folder)
			w.must(err)
			return !info.ModTime().Equal(untouched)
		}

		all[1].Stop()
		time.Sleep(2 * failover)

		if copied() {
			w.errorf("the leader has copied its state for a stopped node")
		}

		all[1].Start()
		w.within(2*time.Second, "the node catches up", func() error {
			if !copied() {
				return errors.New("the leader has sent no snapshot")
			}
			return all[1].ready()
		})
	}, frequentSnapshots)
}
