package bench

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/keystone-auth/keystone/api"
)

// The verdicts of a Sizing.
const (
	Enough    = "enough"
	NotEnough = "not enough"
	Unknown   = "unknown" // the test failed before the cluster did
)

// Sizing is the answer to whether a cluster can handle a Demand. Capacities are multiples of the Demand.
type Sizing struct {
	Demand   Demand     `json:"demand"`
	Verdict  string     `json:"verdict"`
	Capacity float64    `json:"capacity"`        // the highest load that held
	Limit    Bottleneck `json:"limit,omitempty"` // empty if the test found none
	Advice   string     `json:"advice,omitempty"`
	// SurvivesNodeDown says that a majority of the voting nodes remains if one more fails.
	SurvivesNodeDown bool    `json:"survives_node_down"`
	CapacityNodeDown float64 `json:"capacity_node_down"` // an estimate
	Steps            []Step  `json:"steps"`              // in the order in which they ran

	Crowd *Crowd `json:"crowd,omitempty"` // nil without sign-ins, or if no step could run

	// These are set only if a node was to be stopped.
	Failover        *Failover `json:"failover,omitempty"`
	VerdictNodeDown string    `json:"verdict_node_down,omitempty"` // of the step after the failover, if it ran
	Cause           string    `json:"cause,omitempty"`             // which of the two has spoiled a Verdict of Enough

	// People is the same as in the report.
	People *People `json:"people,omitempty"`
}

// conclude adds the verdict. Each step becomes a round of the report, so that its errors and wrong answers are listed.
func (r *Report) conclude(d Demand, steps []Step, cluster api.Cluster) {
	z := &Sizing{Demand: d, Steps: steps, Verdict: Enough, People: r.People}
	capacity, limit := findLimit(steps)
	z.Capacity = capacity
	var ownCPU float64

	if limit != nil {
		z.Limit, z.Advice = bottleneckOf(*limit, r.Machine.Local)
	}

	for _, s := range steps {
		if limit == nil || s.Factor <= limit.Factor {
			ownCPU = max(ownCPU, s.OwnCPU)
		}
	}

	if z.Capacity < 1 {
		z.Verdict = NotEnough
		if z.isLowerBound() || !triedDemand(steps) {
			z.Verdict = Unknown
		}
	}

	z.judgeMemory(limit)
	alive, survives := countNodes(cluster)
	z.SurvivesNodeDown = survives
	if survives {
		z.CapacityNodeDown = z.Capacity * float64(alive-1) / float64(alive)
	}

	r.Sizing, r.Plan.Rounds = z, len(steps)
	for _, s := range steps {
		r.Rounds = append(r.Rounds, s.Round)
	}

	if targets := r.distinctTargets(); targets < alive {
		r.Notes = append(r.Notes, fmt.Sprintf(noteFewTargets, alive, targets))
	}
	if alive < len(cluster.Nodes) {
		r.Notes = append(r.Notes, fmt.Sprintf(noteNodesDown, alive, len(cluster.Nodes)))
	}
	if d.hasChecks() && r.Plan.People == 0 {
		r.Notes = append(r.Notes, noteServiceChecks)
	}
	if r.Machine.Local {
		r.Notes = append(r.Notes, fmt.Sprintf(noteSizedOnNode, wholePercent(ownCPU)))
	}
	r.Notes = append(r.Notes, z.noteDisturbances()...)
}

func (r *Report) distinctTargets() int {
	return len(slices.Compact(slices.Sorted(slices.Values(r.Targets))))
}

// noteDisturbances explains the steps that show something other than the test's own load.
func (z *Sizing) noteDisturbances() (notes []string) {
	steps := z.ByLoad()
	for _, s := range steps {
		if !s.held() && s.Factor < z.Capacity {
			notes = append(notes, fmt.Sprintf(noteStall, percent(s.Factor)))
		}
	}

	// A quarter of a load that passed can't fill the machine.
	filledByOthers := func(s Step) bool { return s.AllCPU > fullCPU && s.Factor <= z.Capacity/4 }
	if slices.ContainsFunc(steps, filledByOthers) {
		notes = append(notes, noteOtherPrograms)
	}
	return notes
}

// judgeMemory makes the token cache part of the verdict. Steps that held say little about it, because a sample fits into any cache.
// If the load failed for a reason that more memory would not help, the verdict keeps that reason.
func (z *Sizing) judgeMemory(limit *Step) {
	if z.People == nil || z.People.Cache == nil {
		return
	}

	cache := z.People.Cache
	brokeOff := z.Limit == NodeFailure || z.Limit == Refusals
	slowChecks := limit != nil && limit.missed(opIntrospect, opGateway) && !brokeOff
	tooSmall := cache.Verdict == NotEnough && (z.Verdict == Enough || slowChecks)
	unproven := cache.Verdict == Unknown && z.People.isSample() && z.Verdict == Enough
	if tooSmall || unproven {
		z.Verdict = cache.Verdict
		z.Limit = Memory
		z.Advice = cache.advice()
	}
}

// countNodes returns how many nodes run, and whether the cluster would keep its majority without one of them.
func countNodes(cluster api.Cluster) (alive int, survives bool) {
	var voters, aliveVoters int
	for _, n := range cluster.Nodes {
		runs, votes := n.State == "alive", n.Role != "nonvoter"
		if runs {
			alive++
		}
		if votes {
			voters++
		}
		if runs && votes {
			aliveVoters++
		}
	}
	return alive, aliveVoters-1 > voters/2
}

// ByLoad returns the steps from the lowest load to the highest. Of a step that was repeated, it has the second run.
func (z *Sizing) ByLoad() []Step {
	steps := slices.Clone(z.Steps)
	slices.Reverse(steps)
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.Factor, b.Factor) })
	return slices.CompactFunc(steps, func(a, b Step) bool { return a.Factor == b.Factor })
}

// isLowerBound tells whether the test ended before it reached the cluster's own limit.
func (z *Sizing) isLowerBound() bool {
	return z.Limit == "" || z.Limit == LoadGenerator || z.Limit == Refusals || z.Limit == NodeFailure
}

// Headline is the verdict in a few words, such as "enough" or "not enough: password hashing".
func (z *Sizing) Headline() string {
	if z.Verdict == Enough {
		return Enough
	}
	if z.Limit == Memory && z.Verdict == NotEnough && z.People != nil && z.People.Cache.Calculated {
		return "not enough: memory (calculated)"
	}
	return z.Verdict + ": " + cmp.Or(z.Cause, string(z.Limit))
}

// Findings explain the verdict. Each is a label and a text.
func (z *Sizing) Findings() [][2]string {
	limit := string(z.Limit) + ". " + z.Advice
	if z.Limit == "" {
		limit = "not reached. To go further, raise --up-to."
	}

	findings := [][2]string{{"Your load", z.Demand.describe(1)}, {"Room left", z.describeRoom()}, {"Limit", limit}}
	if z.Failover != nil {
		findings = append(findings, [2]string{"Failover", z.Failover.describe()})
	}

	findings = append(findings, [2]string{"One node down", z.describeNodeDown()})
	if z.People != nil {
		findings = append(findings, [2]string{"People", z.People.describe()})
	}

	if z.People != nil && z.People.Cache != nil {
		memory := z.People.describeCache()
		if advice := z.People.Cache.advice(); advice != "" && z.Limit != Memory {
			memory += " " + advice
		}
		findings = append(findings, [2]string{"Memory", memory})
	}

	if z.Crowd != nil {
		findings = append(findings, [2]string{"Crowd", z.Crowd.describe()})
	}
	return findings
}

func (z *Sizing) describeRoom() string {
	if len(z.Steps) == 0 {
		return "unknown. No load could be tried."
	}

	handled := fmt.Sprintf("The cluster handled %s of your load: %s.", percent(z.Capacity), z.Demand.describe(z.Capacity))
	if steps := z.ByLoad(); z.Capacity == 0 {
		lowest := steps[0].Factor
		handled = fmt.Sprintf("Even the lowest load that was tried failed. The test stopped at %s of your load: %s.", percent(lowest), z.Demand.describe(lowest))
	}

	switch {
	case z.Limit == Memory && z.Capacity >= 1 && z.People != nil && z.People.isSample():
		return "unknown, because only a sample was measured. " + handled
	case z.Limit == Memory:
		return "none in the token cache. " + handled
	case z.Capacity <= 1 && z.isLowerBound():
		return "unknown. " + handled
	case z.Capacity <= 1:
		return "none. " + handled
	case z.isLowerBound():
		return "at least " + percent(z.Capacity-1) + ". " + handled
	}
	return percent(z.Capacity-1) + ". " + handled
}

func (z *Sizing) describeNodeDown() string {
	if !z.SurvivesNodeDown {
		return "the cluster would stop, because too few voting nodes would remain."
	}
	if z.Limit == Memory {
		return z.Verdict + "."
	}

	switch {
	case z.VerdictNodeDown == Enough:
		return "enough (measured). The other nodes handled your load."
	case z.VerdictNodeDown == NotEnough:
		return "not enough (measured). On the other nodes, " + z.Failover.After.Result() + "."
	case z.VerdictNodeDown == Unknown:
		return "unknown. The load generator could not keep up."
	case z.Failover != nil && z.Failover.Verdict != Enough:
		return "not measured, because the failover did not pass."
	}

	// Losing a node costs processors, but does not slow writes. If writes were the limit, the spare processor capacity is unknown.
	atLeast := z.isLowerBound() || z.Limit == Disk || z.Limit == Network || z.Verdict == Unknown
	verdict, how := NotEnough, "about"
	if atLeast {
		how = "at least"
	}

	if z.CapacityNodeDown >= 1 {
		verdict = Enough
	} else if atLeast && z.Verdict != NotEnough {
		verdict = Unknown
	}

	if z.Capacity == 0 {
		return verdict + "."
	}
	return fmt.Sprintf("%s (estimated). The other nodes would handle %s %s of your load.", verdict, how, percent(z.CapacityNodeDown))
}
