package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// deliveryMetrics returns the metrics of background deliveries, whose failures no caller would report.
func (n *Node) deliveryMetrics() []prometheus.Collector {
	counter := func(name, help string, value func() uint64) prometheus.Collector {
		return prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: name,
			Help: help,
		}, func() float64 { return float64(value()) })
	}

	gauge := func(name, help string, value func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value)
	}

	return []prometheus.Collector{
		counter("keystone_mail_sent_total", "Emails that the mail server accepted.", n.mailer.Sent.Load),
		counter("keystone_mail_failed_total", "Emails that still failed at the final attempt, or were dropped from a full queue.", n.mailer.Failed.Load),
		gauge("keystone_mail_server_failing", "1 while emails wait on this node because the mail server is unreachable or refuses Keystone.", n.failingMailServer),
		counter("keystone_sms_sent_total", "Text messages that the webhook at KEYSTONE_SMS_URL accepted.", n.texts.Sent.Load),
		counter("keystone_sms_failed_total", "Text messages that could not be sent.", n.texts.Failed.Load),
		gauge("keystone_webhooks_failing", "Webhooks and Shared Signals receivers to which the last delivery failed.", n.failingStreams),
		gauge("keystone_backup_interval_seconds", "Time between scheduled backups. 0 if this node has no schedule.", func() float64 { return n.backupInterval().Seconds() }),
	}
}

func (n *Node) failingMailServer() float64 {
	if n.mailer.ServerFails() {
		return 1
	}
	return 0
}

// failingStreams reads the replicated state, so the figure survives restarts and elections.
func (n *Node) failingStreams() (count float64) {
	_ = n.store.View(func(r *store.Reader) error { // nodeCollector reports a store that cannot be read
		for _, s := range r.Streams() {
			if s.State == iam.StreamOn && s.Failing != 0 {
				count++
			}
		}
		return nil
	})
	return count
}
