package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/internal/lease"
	"github.com/keystone-auth/keystone/internal/state/view"
	"github.com/keystone-auth/keystone/store"
)

// commitToView makes changes visible, and then tells the callers with a cache lease of them. The state machine counts the entries as
// applied only afterwards, so nothing is confirmed before its notice exists.
func (s *Services) commitToView(memory *view.View, changes []store.Change) {
	if s.callers.Any() {
		after := s.applied()
		s.callers.Publish(after, memory.CommitWithNotice(changes, after))
		return
	}
	memory.Commit(changes)
	s.clearCallers() // the first caller may have arrived meanwhile
}

// clearCallers makes all callers empty their caches.
func (s *Services) clearCallers() { s.callers.Publish(s.applied(), lease.Notice{Clear: true}) }

var (
	callersDesc      = prometheus.NewDesc("keystone_callers", "Number of services (callers) that this node currently allows to cache introspection answers.", nil, nil)
	callerLateDesc   = prometheus.NewDesc("keystone_caller_late_acks_total", "How often a service (caller) failed to acknowledge a revocation within 100 ms. Only services that cache introspection answers must acknowledge revocations.", nil, nil)
	callerPausesDesc = prometheus.NewDesc("keystone_caller_pauses_total", "How often Keystone paused a service's caching of introspection answers. "+
		"This happens when a service acknowledges three revocations late within a minute. Each pause lasts 60 seconds.", nil, nil)
	slowCallerDesc = prometheus.NewDesc("keystone_slow_caller_late_acks", "Late acknowledgments of revocations, for each service that caches introspection answers. Late means after more than 100 ms. "+
		"Lists only the 20 services with the highest counts. A service leaves the list after ten minutes without a late acknowledgment.",
		[]string{"client_id", "caller"}, nil)
)

// callerCollector is the prometheus.Collector of the callers with a cache lease.
type callerCollector struct{ node *Node }

// Describe implements prometheus.Collector.
func (callerCollector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{callersDesc, callerLateDesc, callerPausesDesc, slowCallerDesc} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c callerCollector) Collect(to chan<- prometheus.Metric) {
	leased, conduct := c.node.callers.Report()
	to <- prometheus.MustNewConstMetric(callersDesc, prometheus.GaugeValue, float64(leased))
	to <- prometheus.MustNewConstMetric(callerLateDesc, prometheus.CounterValue, float64(conduct.Late))
	to <- prometheus.MustNewConstMetric(callerPausesDesc, prometheus.CounterValue, float64(conduct.Pauses))
	for _, slow := range conduct.Slow {
		to <- prometheus.MustNewConstMetric(slowCallerDesc, prometheus.GaugeValue, float64(slow.Late), slow.Client, slow.Name)
	}
}
