package api

import "time"

// The severities of findings, from the most urgent.
const (
	SeverityCritical = "critical" // something is broken, or is about to break
	SeverityWarning  = "warning"  // a risk
	SeverityNext     = "next"     // a step in setting the cluster up
)

// Checkup is the list of problems and next steps that `keystone doctor` reports.
type Checkup struct {
	// The findings, the most urgent first. An empty list means that there is nothing to do.
	Findings []Finding `json:"findings"`
	// The node that answered. Findings about TLS and mail describe the configuration of this node.
	Node string `json:"node"`
	// When the checks ran.
	CheckedAt time.Time `json:"checked_at"`
	// Whether `keystone dev` runs this cluster.
	Trial bool `json:"trial,omitzero"`
}

// Finding is one result of `keystone doctor`: a problem, a risk or a next step.
type Finding struct {
	// The code of the finding, such as `backup_missing`. A code never changes its meaning. No two findings in a response have the same
	// code.
	Code string `json:"code"`
	// How urgent the finding is. `critical` means that something is broken or about to break. `warning` means that there is a risk. `next`
	// marks a remaining step in setting up the cluster, or a routine task.
	Severity string `json:"severity"`
	// A sentence that describes the finding.
	Summary string `json:"summary"`
	// How to solve the problem.
	Remedy string `json:"remedy"`
	// A command that helps to solve the problem. Replace placeholders such as FILE or CLIENT_ID with your own values. Leave the names of
	// settings, such as KEYSTONE_PUBLIC_URL, as they are.
	Command string `json:"command,omitzero"`
	// The names of up to 20 affected users, clients, nodes or webhooks. Included only if the caller may read these resources.
	Subjects []string `json:"subjects,omitzero"`
	// The path of the manual page about this finding. Every node serves the manual.
	Manual string `json:"manual"`
	// True if this finding does not raise an alert at `/health/attention`, although others with its code do.
	Quiet bool `json:"quiet,omitzero"`
}
