//go:build clusters

package follow_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

func TestSingleRunDoesNotReportAContinuousSyncAsStopped(t *testing.T) {
	t.Parallel()
	database, n := testimport.TenUsers(t)
	o := testimport.Syncing(t, n)
	o.Method = follow.Polling
	wantState := func(want string) {
		t.Helper()
		state, err := n.Operator().ImportState(t.Context(), o.Name)
		if err != nil || state.Sync == nil || state.Sync.State != want {
			t.Errorf("got %+v and %v, want %s", state.Sync, err, want)
		}
	}
	var rests atomic.Bool
	continuous := o
	continuous.Every, continuous.FullEvery = time.Hour, time.Hour
	continuous.Status = func(s follow.Status) { rests.Store(s.Phase == "following") }
	stop := testimport.Background(t, database, continuous)
	testwait.Until(t, "the sync has caught up", rests.Load)

	testimport.CaughtUp(t, database, o)
	wantState(iam.SyncRunning)
	testimport.ImportFrom(t, database, o.Options)
	wantState(iam.SyncRunning)
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	wantState(iam.SyncStopped)
}
