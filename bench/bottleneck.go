package bench

import (
	"fmt"
	"math"
	"slices"
)

// Bottleneck is what keeps a cluster from handling more load.
type Bottleneck string

// The bottlenecks that Size tells apart.
const (
	Hashing       Bottleneck = "password hashing"
	Memory        Bottleneck = "memory"
	Disk          Bottleneck = "disk"
	Network       Bottleneck = "network"
	Processors    Bottleneck = "processors"
	LoadGenerator Bottleneck = "load generator"
	Refusals      Bottleneck = "refused requests"
	NodeFailure   Bottleneck = "node failure"
	Undetermined  Bottleneck = "cause not found"
)

const (
	busyNode = 0.75 // of its processors
	// slowWrite is a difference between disk and network latency, in microseconds, that busy processors can't explain: they delay both alike.
	slowWrite = 10_000
)

// refusedByRule tells whether the step failed for a reason that better hardware would not remove.
func (s Step) refusedByRule() bool {
	return slices.ContainsFunc(s.Operations, func(o Operation) bool {
		return s.missed(o.Name) && (o.Wrong > 0 || o.Refused > o.overloadErrors())
	})
}

// waitedForHashes tells whether sign-ins were too slow, and spent their time on hashing and not on writing their sessions.
func (s Step) waitedForHashes() bool {
	if !s.missed(opLogin) {
		return false
	}
	if s.Nodes == nil {
		return len(s.Misses) == 1
	}
	return s.Nodes.HashBacklog > 0 || s.Nodes.Write < s.operation(opLogin).Latency.Mean/2
}

// bottleneckOf names the most likely cause of a step that failed, with the evidence and what to do about it.
func bottleneckOf(s Step, sharesMachine bool) (_ Bottleneck, advice string) {
	machineFull, u := s.AllCPU > fullCPU, s.Nodes
	switch {
	case s.LostNode != "":
		return NodeFailure, fmt.Sprintf("%s stopped answering or restarted during the test. Check that node's log and memory, and run the test again.", s.LostNode)
	case s.refusedByRule():
		return Refusals, "The cluster refused requests or gave wrong answers. Fix the errors that the report lists, and run the test again."
	case s.OwnCPU > maxOwnCPU, machineFull && (!sharesMachine || s.OwnCPU > s.AllCPU/2):
		return LoadGenerator, fmt.Sprintf("The load generator's machine was %s busy, and the load generator alone used %s. Run the test from a larger, idle machine.",
			wholePercent(max(s.AllCPU, s.OwnCPU)), wholePercent(s.OwnCPU))
	case s.waitedForHashes() && s.operation(opLogin).Latency.Min > queueing.Microseconds():
		return Hashing, fmt.Sprintf("At %s of your load, even the fastest sign-in took over a second. "+
			"Use faster processors, or stop other programs that keep them busy.", percent(s.Factor))
	case s.waitedForHashes():
		return Hashing, "Add processors or nodes. Each processor needs 160 MiB of memory for hashing."
	case u == nil:
		return Undetermined, "The nodes' metrics could not be read. If they need a token, set KEYSTONE_METRICS_TOKEN. In --url, list the nodes and not a proxy."
	}

	onlyWrites := !s.missed(opIntrospect, opGateway, opServiceToken, opLDAPBind)
	slowWrites := onlyWrites && math.Abs(u.Disk-u.Network) > slowWrite

	// A node and a load generator that wait for each other don't quite fill their machine.
	competesForProcessors := sharesMachine && s.AllCPU > busyNode && !onlyWrites
	switch {
	case u.CPU > busyNode && !slowWrites:
		return Processors, fmt.Sprintf("A node used %s of its processors. Add processors.", wholePercent(u.CPU))
	case machineFull && !slowWrites, competesForProcessors:
		return Processors, fmt.Sprintf("This machine's processors were %s busy. Add processors, or stop other programs that keep them busy.", wholePercent(s.AllCPU))
	case onlyWrites && u.Disk >= u.Network:
		return Disk, fmt.Sprintf("A write to the disk took %s on average. Use faster disks: more nodes don't make writes faster.", Microseconds(u.Disk))
	case onlyWrites:
		return Network, fmt.Sprintf("A round trip between the nodes took %s on average. Move the nodes closer together.", Microseconds(u.Network))
	}

	return Network, fmt.Sprintf("Requests were slow, although no node used more than %s of its processors. Check the network between this machine and the nodes, "+
		"and whether other programs keep their machines busy. Over a long distance, raise --connections.", wholePercent(u.CPU))
}
