package doctor

import (
	"fmt"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const (
	slowCallers        code = "slow_callers"
	callersReconnect   code = "callers_reconnect"
	auditRetentionCut  code = "audit_retention_shortened"
	recordFewerCommand      = "keystone settings set KEYSTONE_AUDIT_REFRESHES=daily"
)

var trafficTexts = []text{
	{
		slowCallers, advice, "%d {process that caches|processes that cache} token checks {has|have} repeatedly delayed revocations in the last ten minutes.",
		"Check the load and the network of each process. After three late answers in a minute, a process must work without its cache for a minute. " +
			"The service's other processes keep their caches.", showStatus, "reference/services.html#cache-leases",
	},
	{
		callersReconnect, advice, "%d {caller opens|callers open} a new connection for most token checks. Over TLS, that costs a node dozens of times as much as the check.",
		"In a service, use an SDK, or create one HTTP client and use it for all checks. In a proxy or load balancer, keep the connections to Keystone open.",
		"keystone proxy config PROXY", "reference/services.html#keep-connections-open",
	},
	{
		auditRetentionCut, advice, "At its present rate, the audit log reaches back only about %d of the %d days in KEYSTONE_AUDIT_KEEP_DAYS, because it is limited to %d entries.",
		"Record only one token refresh a day for each session, unless a program counts these events. Or raise KEYSTONE_AUDIT_KEEP_COUNT.",
		recordFewerCommand, "run/size.html#hardware-requirements",
	},
}

// checkSlowCallers leaves out processes that were late only once, as a killed process is.
func (e *examination) checkSlowCallers(nodes []api.Node) {
	var names []string
	for _, n := range nodes {
		for _, c := range n.SlowCallers {
			name := fmt.Sprintf("%s: %s at %s", c.ClientID, c.Caller, c.Address)
			if c.Late > 1 && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}

	e.reportEach(slowCallers, iam.ScopeReadCluster, names)
}

func (e *examination) checkReconnectingCallers() {
	if e.local.ReconnectingCallers != nil {
		names := slices.Sorted(slices.Values(e.local.ReconnectingCallers()))
		e.reportEach(callersReconnect, iam.ScopeReadCluster, slices.Compact(names))
	}
}

// checkAuditRetention warns once the log is half full, and so before the limit deletes anything. An emptier log says little about the
// rate, because an import or a load test may have written most of it.
func (e *examination) checkAuditRetention(r *store.Reader) {
	days, most := e.settings.AuditKeepDays, e.settings.AuditKeepCount
	first, last := r.AuditRange()
	oldest, found := r.AuditEntry(first)
	if !found || days == 0 || most == 0 {
		return
	}

	fullness := min(1, float64(r.AuditNumbering().Count(first, last))/float64(most))
	age := e.now.Sub(oldest.At.Std())
	if fullness < 0.5 || age < -time.Minute { // after a clock repair, the date says nothing
		return
	}

	reach := int64(age.Hours() / 24 / fullness)
	if reach >= days {
		return
	}

	e.report(auditRetentionCut, reach, days, most)
	if e.settings.AuditRefreshesDaily {
		f := e.found[auditRetentionCut]
		f.Remedy = "Raise the limit if the disks have room, or send the events to another system. If you have just reduced the recorded refreshes, the log will reach further back over time."
		f.Command = "keystone settings set KEYSTONE_AUDIT_KEEP_COUNT=NUMBER"
		e.found[auditRetentionCut] = f
	}
}
