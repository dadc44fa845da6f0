package bench

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// clusterOf has a node for each state, of which the first leads. "restarted" is a node that is alive.
func clusterOf(states ...string) api.Cluster {
	c := api.Cluster{Leader: "a"}
	for i, state := range states {
		n := api.Node{Name: string(rune('a' + i)), Role: "follower", State: state, StartedAt: new(time.Unix(1, 0))}
		if i == 0 {
			n.Role = "leader"
		}
		if state == "restarted" {
			n.State, n.StartedAt = "alive", new(time.Unix(2, 0))
		}
		c.Nodes = append(c.Nodes, n)
	}
	return c
}

func TestFailoverVerdict(t *testing.T) {
	healthy, oneDown := clusterOf("alive", "alive", "alive"), clusterOf("dead", "alive", "alive")
	leaderless := oneDown
	leaderless.Stale = true

	fine := Operation{Requests: 100, Errors: 9, Gap: 5_900_000}
	for name, c := range map[string]struct {
		after          api.Cluster
		o              Operation
		step           *Step
		headline, says string
	}{
		"killed":     {oneDown, fine, &Step{}, Enough, "enough (measured)"},
		"restarted":  {clusterOf("alive", "restarted", "alive"), fine, nil, Enough, "enough (estimated)"},
		"nothing":    {healthy, fine, nil, "unknown: failover", "No node went away"},
		"two":        {clusterOf("dead", "restarted", "alive"), fine, nil, "unknown: failover", "a (leader) and b (follower)"},
		"no status":  {api.Cluster{}, fine, nil, "unknown: failover", "No node reported"},
		"no leader":  {leaderless, fine, nil, "not enough: failover", "did not recover"},
		"wrong":      {oneDown, Operation{Requests: 100, Wrong: 1}, nil, "not enough: failover", "1 wrong answer"},
		"refused":    {oneDown, Operation{Requests: 100, Errors: 1, Refused: 1}, nil, "not enough: failover", "refused 1"},
		"gap":        {oneDown, Operation{Requests: 100, Gap: 6_100_000}, nil, "not enough: failover", "no answer for 5.1 s"},
		"no answers": {oneDown, Operation{}, nil, "not enough: failover", "no answer for 14 s"},
		"overloaded": {oneDown, fine, &Step{Misses: []Miss{{}}}, "not enough: one node down", "not enough (measured)"},
		"slow generator": {
			oneDown, fine, &Step{Misses: []Miss{{}}, Round: Round{OwnCPU: 1}}, "unknown: one node down", "could not keep up",
		},
	} {
		c.o.Name = opRefresh
		f := &Failover{After: c.step, At: 2}
		f.add(opRefresh, Round{Seconds: 15, Operations: []Operation{c.o}, Series: []Second{{Requests: 1}}}, time.Second)
		f.judge(healthy, c.after)

		var r Report
		r.conclude(Demand{Refreshes: 1}, []Step{{Factor: 2}}, healthy)
		r.concludeFailover(f)

		page, err := r.HTML()
		if err != nil || r.Sizing.Headline() != c.headline || !strings.Contains(string(page), c.says) || r.Wrong() != c.o.Wrong {
			t.Errorf("%s: %s, %q, %v", name, r.Sizing.Headline(), r.Sizing.Findings(), err)
		}
	}
}

func TestFailoverMustHappenUnderLoad(t *testing.T) {
	for at, want := range map[float64]string{0: Unknown, 5: Enough, 14: Unknown} {
		f := &Failover{At: at, Round: Round{Seconds: 15}}
		if f.judge(clusterOf("alive", "alive", "alive"), clusterOf("alive", "dead", "alive")); f.Verdict != want {
			t.Errorf("at second %v: %s", at, f.describe())
		}
	}
}

func TestFailoverNeedsEveryNodeOfAHealthyCluster(t *testing.T) {
	healthy, troubled := clusterOf("alive", "alive", "alive"), clusterOf("alive", "alive", "alive")
	troubled.Nodes[1].Trouble = "the disk is full"
	for i, c := range []struct {
		cluster api.Cluster
		targets string
		allowed bool
	}{
		{healthy, "a b c", true},
		{healthy, "balancer", false},
		{healthy, "a b b", false},
		{troubled, "a b c", false},
		{clusterOf("alive", "alive"), "a b", false},
		{clusterOf("alive", "alive", "dead"), "a b c", false},
	} {
		err := (&fixtures{cluster: c.cluster}).checkFailover(&Report{Targets: strings.Fields(c.targets)})
		if (err == nil) != c.allowed {
			t.Errorf("case %d: %v", i, err)
		}
	}
}

func TestANodeThatWasDownBeforeIsNotStopped(t *testing.T) {
	got := findStopped(clusterOf("alive", "alive", "dead"), clusterOf("alive", "unknown", "dead"))
	if !slices.Equal(got, []StoppedNode{{Name: "b", Role: "follower"}}) {
		t.Errorf("%+v", got)
	}
}
