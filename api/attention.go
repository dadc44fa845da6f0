package api

import "time"

// The values of Attention.Status.
const (
	AttentionNotNeeded = "ok"
	AttentionNeeded    = "attention"
	AttentionUnknown   = "unknown"
)

// Attention is the answer to whether somebody must look after the cluster.
type Attention struct {
	// `ok` if no node has a serious finding, otherwise `attention`. `unknown` means that a running node has not finished its checks.
	Status string `json:"status"`
	// The serious findings of all nodes that answer, the critical ones first. Absent if there are none, or if the caller may not see them.
	Alerts []Alert `json:"alerts,omitempty"`
	// The answering node's current time.
	Time time.Time `json:"time"`
}

// Alert is a serious finding of `keystone doctor`: something is broken, or will break unless somebody acts.
type Alert struct {
	// The code of the finding, such as `node_down`.
	Code string `json:"code"`
	// The node that does not answer. Present only for the code `node_down`, which has one alert for each such node.
	Node string `json:"node,omitempty"`
	// How urgent the finding is: `critical` or `warning`.
	Severity string `json:"severity"`
	// A sentence that describes the finding.
	Summary string `json:"summary"`
	// How to solve the problem.
	Remedy string `json:"remedy"`
	// The path of the manual page about this finding.
	Manual string `json:"manual"`
	// The nodes on which `keystone doctor` shows the finding.
	ReportedBy []string `json:"reported_by"`
}
