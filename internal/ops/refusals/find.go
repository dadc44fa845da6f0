package refusals

import (
	"cmp"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// maxCounts bounds the counts of a Report, which must fit into one message between nodes.
const maxCounts = 1000

// Report is one node's answer to a query.
type Report struct {
	Node   string
	Checks []api.RecordedCheck
	Times  []int64 // of the checks, in Unix microseconds, because a time.Time loses its fraction between nodes
	Counts []api.RefusalCount
}

// Find returns the latest checks that the query selects, and their counts.
func (r *Record) Find(node string, q api.RefusalQuery) Report {
	checks, counts := r.selectAll(q)
	slices.Reverse(checks) // of two checks at the same time, the later one comes first
	slices.SortStableFunc(checks, func(a, b *api.RecordedCheck) int { return b.Time.Compare(a.Time) })

	report := Report{Node: node, Counts: mostFrequent(counts)}
	for _, check := range checks[:min(len(checks), limitOf(q))] {
		report.Checks = append(report.Checks, *check)
		report.Times = append(report.Times, check.Time.UnixMicro())
	}
	return report
}

func limitOf(q api.RefusalQuery) int { return cmp.Or(q.Limit, api.DefaultRefusals) }

func (r *Record) selectAll(q api.RefusalQuery) (checks []*api.RecordedCheck, counts []api.RefusalCount) {
	selects := func(wanted string, values ...string) bool { return wanted == "" || slices.Contains(values, wanted) }

	r.mu.Lock()
	defer r.mu.Unlock()

	for _, client := range r.clients {
		for _, same := range client.reasons {
			if !selects(q.ClientID, client.id) || !selects(q.Reason, same.reason) {
				continue
			}

			if q.RequestID == "" {
				counts = append(counts, api.RefusalCount{ClientID: client.id, Reason: same.reason, Count: same.total})
			}
			for _, check := range same.checks {
				if selects(q.RequestID, check.RequestID, check.TraceID) {
					checks = append(checks, check)
				}
			}
		}
	}
	return checks, counts
}

func mostFrequent(counts []api.RefusalCount) []api.RefusalCount {
	slices.SortFunc(counts, func(a, b api.RefusalCount) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.Reason, b.Reason))
	})
	return counts[:min(len(counts), maxCounts)]
}

// Merge makes one answer of the nodes' reports. A member without a report is silent.
func Merge(q api.RefusalQuery, members []string, reports []Report) api.TokenRefusals {
	all := api.TokenRefusals{SilentNodes: slices.Clone(members)}
	sums := map[api.RefusalCount]uint64{}
	for _, report := range reports {
		all.SilentNodes = slices.DeleteFunc(all.SilentNodes, func(name string) bool { return name == report.Node })
		for i, check := range report.Checks {
			check.Node = report.Node
			check.Time = time.UnixMicro(report.Times[i]).UTC()
			all.Checks = append(all.Checks, check)
		}
		for _, count := range report.Counts {
			sums[api.RefusalCount{ClientID: count.ClientID, Reason: count.Reason}] += count.Count
		}
	}

	for count, sum := range sums {
		count.Count = sum
		all.Counts = append(all.Counts, count)
	}
	all.Counts = mostFrequent(all.Counts)

	slices.SortStableFunc(all.Checks, func(a, b api.RecordedCheck) int { return b.Time.Compare(a.Time) })
	all.Checks = all.Checks[:min(len(all.Checks), limitOf(q))]
	return all
}
