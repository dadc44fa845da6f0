package engine

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/api"
)

// maxLabeledClients bounds the series of a node. Applications may register themselves, so clients can be many.
const maxLabeledClients = 200

// checkMetrics counts the token checks that were refused or slow.
type checkMetrics struct {
	refused *prometheus.CounterVec
	slow    prometheus.Counter

	mu      sync.Mutex
	labeled map[string]bool // by client_id
}

func newCheckMetrics(registry *prometheus.Registry) *checkMetrics {
	m := &checkMetrics{labeled: map[string]bool{}}
	m.refused = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "keystone_token_checks_refused_total",
		Help: "Refused introspections and checks by reverse proxies, by the client that asked and the reason. " +
			"The client is \"(none)\" if it is unknown, and \"(other)\" after the first 200. " +
			"The command keystone token refusals shows the latest.",
	}, []string{"client", "reason"})
	m.slow = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "keystone_token_checks_slow_total",
		Help: "Introspections and checks by reverse proxies that took 250 ms or longer.",
	})

	registry.MustRegister(m.refused, m.slow)
	return m
}

func (m *checkMetrics) countRefusal(check api.RecordedCheck) {
	if check.Reason != slowVerdict.Reason {
		m.refused.WithLabelValues(m.labelOf(check.ClientID), check.Reason).Inc()
	}
}

func (m *checkMetrics) labelOf(clientID string) string {
	if clientID == "" {
		return "(none)"
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if !m.labeled[clientID] && len(m.labeled) == maxLabeledClients {
		return "(other)"
	}
	m.labeled[clientID] = true
	return clientID
}
