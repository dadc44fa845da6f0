//go:build system

package tokens_test

import (
	"fmt"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/bench"
	"github.com/keystone-auth/keystone/bench/fill"
	"github.com/keystone-auth/keystone/bench/limits"
	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testbench"
)

// rareRole is held by one person in a hundred, through a group of the same name.
const rareRole = "clerks"

// BenchmarkProxiesAndChanges measures what the caches save behind a proxy and after a change. Cookies come first,
// because after five minutes each of them causes a write.
func BenchmarkProxiesAndChanges(b *testing.B) {
	earlier := release.Named("0.8.0") // the targets are gains over this release
	against := "release " + earlier.Version
	theirs := warmNodeOf(b, testbench.StartProgram(b, earlier.Program(b), 1, behindProxy))
	ours := warmNodeOf(b, testbench.Start(b, 1, behindProxy))

	testbench.CompareCosts(b, costRow(0.52, "proxy-cookie-release", proxiedCookie, against), ours.cookies, theirs.cookies)
	testbench.CompareCosts(b, costRow(3.4, "proxy-cookie", proxiedCookie, plainCheck), ours.cookies, ours.plain)
	compareRounds(b, costRow(1.2, "proxy-first-cookie-release", "a cookie's first request", against),
		ours.costOfFirstCookies, theirs.costOfFirstCookies)

	for _, n := range []*warmNode{ours, theirs} {
		warmUp(b, n.bearers, n.people)
		warmUp(b, n.plain, n.people)
	}
	testbench.CompareCosts(b, costRow(0.34, "proxy-token-release", proxiedToken, against), ours.bearers, theirs.bearers)
	testbench.CompareCosts(b, costRow(1.25, "proxy-token", proxiedToken, plainCheck), ours.bearers, ours.plain)
	testbench.CompareCosts(b, costRow(1.15, "warm-check-release", plainCheck, against), ours.plain, theirs.plain)

	const nextCheck = "everybody's next introspection after "
	compareRounds(b, costRow(0.18, "change-client-release", nextCheck+"creating a client", against),
		ours.costAfterNewClient, theirs.costAfterNewClient)
	compareRounds(b, costRow(0.21, "change-role-release", nextCheck+"editing a role that 1% hold", against),
		ours.costAfterEditedRole, theirs.costAfterEditedRole)
}

// warmNode is a single node that has seen everybody's token and cookie.
type warmNode struct {
	*company
	people, changes         int
	plain, bearers, cookies testbench.Load
}

func warmNodeOf(b *testing.B, cluster *testbench.Cluster) *warmNode {
	n := &warmNode{company: startCompany(cluster), people: *crowd / 10}
	url := n.addWebsite(b)
	tokens := n.signTokens(b, n.people)
	n.addRareRole(b)

	n.cookies = warmUp(b, n.proxied(b, url, "Cookie", n.FillCookies(n.people, website)), n.people)
	n.plain = n.warmChecks(b, tokens)
	n.bearers = n.proxiedTokens(b, url, tokens)
	return n
}

func (n *warmNode) addRareRole(b *testing.B) {
	operator := n.Nodes[0].Operator
	_, err := operator.CreateRole(b.Context(), api.RoleRequest{Name: rareRole})
	testbench.Check(b, err)
	_, err = operator.CreateGroup(b.Context(), api.GroupSpec{Name: api.To(rareRole), Roles: api.To([]string{rareRole})})
	testbench.Check(b, err)

	join := api.UpdateUserRequest{Groups: &[]string{testbench.Group, rareRole}}
	for i := range n.people / 100 {
		_, err := operator.UpdateUser(b.Context(), fill.Username(i+1), join)
		testbench.Check(b, err)
	}
}

func (n *warmNode) newName() string {
	n.changes++
	return fmt.Sprint("change-", n.changes)
}

func (n *warmNode) costAfterNewClient(b *testing.B) float64 {
	n.CreateApplication(api.CreateClientRequest{ClientID: n.newName()})
	return costOfNext(b, n.plain, n.people)
}

func (n *warmNode) costAfterEditedRole(b *testing.B) float64 {
	_, err := n.Nodes[0].Operator.PatchRole(b.Context(), rareRole, api.PatchRoleRequest{Description: api.To(n.newName())})
	testbench.Check(b, err)
	return costOfNext(b, n.plain, n.people)
}

// costOfFirstCookies creates a role, which outdates all cached answers.
func (n *warmNode) costOfFirstCookies(b *testing.B) float64 {
	_, err := n.Nodes[0].Operator.CreateRole(b.Context(), api.RoleRequest{Name: n.newName()})
	testbench.Check(b, err)
	return costOfNext(b, n.cookies, n.people/4)
}

// costOfNext sends one request each for so many people, and returns the node's processor time per request in µs.
func costOfNext(b *testing.B, load testbench.Load, people int) float64 {
	before := load.Cluster.Usage()
	load.Crowd.Send(b, people)
	return (load.Cluster.Usage().Microseconds - before.Microseconds) / float64(people)
}

// compareRounds is testbench.CompareCosts for rounds that begin with a change.
func compareRounds(b *testing.B, row limits.Row, ours, baseline func(*testing.B) float64) {
	b.Run(row.Name, func(b *testing.B) {
		var costs, baselineCosts []float64
		record := func(round func(*testing.B) float64, all *[]float64) func() float64 {
			return func() float64 {
				cost := round(b)
				*all = append(*all, cost)
				return cost
			}
		}

		ratios, _ := testbench.Compare(record(ours, &costs), record(baseline, &baselineCosts))
		detail := fmt.Sprintf("%.0f µs (baseline: %.0f)", bench.SpreadOf(costs).Median, bench.SpreadOf(baselineCosts).Median)
		testbench.Record(b, row, ratios, detail)
	})
}
