package quorum

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

func TestAHugeLimitKeepsItsRate(t *testing.T) {
	got := rulesOf([]ratelimit.Limit{
		{Name: "most", Count: ratelimit.MaxCount, Per: time.Hour},
		{Name: "gateway", Count: 36_000_000, Per: time.Hour},
		{Name: "endless", Count: math.MaxInt, Per: time.Hour},
	})

	want := []Rule{{"most", ratelimit.MaxCount, time.Hour}, {"gateway", ratelimit.MaxCount, 100 * time.Second}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAdmitManyCountsAllOrNone(t *testing.T) {
	windows := ratelimit.NewLimiter(10)
	defer windows.Close()

	now := iam.Now()
	limiter := New(Config{Windows: windows, Now: func() iam.Time { return now }})
	defer limiter.Close()

	for i, step := range []struct {
		n    int
		wait time.Duration
	}{{1, 0}, {3, 0}, {2, 40 * time.Second}, {3, 40 * time.Second}, {1, 0}, {1, 10 * time.Second}, {1, 0}} {
		if wait := limiter.AdmitMany("alice", step.n, five); wait != step.wait {
			t.Errorf("step %d must wait %s, want %s", i, wait, step.wait)
		}
		now = now.Add(10 * time.Second)
	}
}
