//go:build system

package operation_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

func benchNodeWithMemory(t *testing.T, mib int) bench.Target {
	t.Helper()
	n := testcluster.StartWith(t, 1, func(c *node.Config) { c.Memory.Total = uint64(mib) << 20 }).Nodes[0]
	return bench.Target{Admin: n.Operator(), Nodes: []string{"http://" + n.Running().HTTP()}}
}

func TestBenchAdvisesMemoryForPeople(t *testing.T) {
	size := func(t *testing.T, mib int) *bench.Sizing {
		site := benchNodeWithMemory(t, mib)
		d := bench.Demand{Checks: 10, UpTo: 1, MaxP99: 10 * time.Second, MaxLoginP99: 10 * time.Second}
		plan := bench.Plan{People: 180, Connections: 2, Duration: 100 * time.Millisecond, Users: 1, Exempt: true}
		r, err := bench.Size(t.Context(), site, d, plan, bench.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.CheckErrors(bench.ErrorLimit{}); err != nil || r.Wrong() > 0 || r.Sizing.Demand.Refreshes != 0.2 {
			t.Errorf("%+v, %v", r.Sizing, err)
		}

		leftovers(t, site.Admin)
		return r.Sizing
	}

	small := size(t, 1)
	if small.Headline() != "not enough: memory" {
		t.Fatalf("with 1 MiB: %s, %v", small.Headline(), small.Findings())
	}
	if large := size(t, small.People.Cache.AdvisedMiB); large.Verdict != bench.Enough || large.People.Cache.Calculated {
		t.Errorf("with the advised memory: %s, %v", large.Headline(), large.Findings())
	}
}

func TestBenchPeopleLeaveAfterAnEarlyEnd(t *testing.T) {
	site := benchNodeWithMemory(t, 512)
	plan := bench.Plan{People: bench.MaxPeople, Tokens: 400, Connections: 1, Duration: time.Hour, Rounds: 1, Exempt: true}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	_, err := bench.Run(ctx, site, "introspect", plan, bench.Options{Working: func(bench.Work) {
		if ctx.Err() != nil {
			return
		}
		page, err := site.Admin.Users(ctx, client.UserQuery{Search: "bench-", PerPage: 1})
		if err != nil || len(page.Users) != 1 || page.Users[0].Email != "" {
			t.Errorf("want a user without an email address, got %+v, %v", page.Users, err)
		}
		interrupt()
	}})
	if err == nil || err.Error() != "the benchmark was interrupted" {
		t.Errorf("after an interruption: %v", err)
	}
	leftovers(t, site.Admin)

	site.AdminUntil = time.Now().Add(time.Minute)
	plan.People = 3
	if _, err := bench.Run(t.Context(), site, "introspect", plan, bench.Options{}); err == nil || !strings.Contains(err.Error(), "your token expires") {
		t.Errorf("with a token that expires: %v", err)
	}
	leftovers(t, site.Admin)
}
