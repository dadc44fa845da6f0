package node

import (
	"runtime"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/keystone-auth/keystone/cluster"
	"github.com/keystone-auth/keystone/internal/notify/outbox"
	"github.com/keystone-auth/keystone/store"
)

// registry holds the metrics of everything below HTTP, and of the process.
func (n *Node) registry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		nodeCollector{n}, callerCollector{n}, radiusCollector{n}, siteCollector{n.store, n.cluster.Now}, n.proposals.seconds, n.fences,
	)

	r.MustRegister(&renewalCollector{node: n}, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "keystone_clock_offset_seconds",
		Help: "How far this machine's clock is ahead of the middle one of all nodes' clocks. Negative if it is behind.",
	}, func() float64 { return n.cluster.ClockOffset().Seconds() }))

	r.MustRegister(n.dateMetric())
	r.MustRegister(raftCollectors()...)
	r.MustRegister(n.deliveryMetrics()...)
	r.MustRegister(n.compactionMetrics()...)
	r.MustRegister(n.memoryMetrics()...)
	r.MustRegister(n.traceMetrics()...)
	r.MustRegister(n.continuousBackupMetrics()...)
	return r
}

// DescribeMetrics sends the description of each metric, also of those that have no series yet.
func (n *Node) DescribeMetrics(to chan<- *prometheus.Desc) { n.server.Registry.Describe(to) }

// memoryMetrics let the load test calculate how much memory this node would need.
func (n *Node) memoryMetrics() []prometheus.Collector {
	total := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "keystone_memory_limit_bytes",
		Help: "Memory that this node may use, including its helper processes.",
	})
	total.Set(float64(n.config.Memory.Total))

	ceiling := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "keystone_memory_helper_ceiling_bytes",
		Help: "Most memory that this node's helper processes could use. They get at most half of the node's memory.",
	})
	ceiling.Set(float64(n.config.Memory.HelperCeiling))

	return []prometheus.Collector{total, ceiling}
}

// sample is a metric whose value is computed at each scrape.
type sample struct {
	name, help string
	value      func(figures) float64
}

// figures are read once per scrape, so that the values in one response are consistent.
type figures struct {
	cluster cluster.Stats
	store   store.Stats
	outbox  outbox.Stats

	backupMade, backupVerified int64
	certificateExpires         int64
	scrubbed                   int64
	damagedCopies              int
	healing                    bool
	droppedLogLines            uint64
}

var samples = []sample{
	{"keystone_raft_term", "Current Raft term.", func(f figures) float64 { return float64(f.cluster.Term) }},
	{"keystone_raft_last_index", "Last index in this node's log.", func(f figures) float64 { return float64(f.cluster.LastIndex) }},
	{"keystone_raft_commit_index", "Last committed log index that this node knows.", func(f figures) float64 { return float64(f.cluster.CommitIndex) }},
	{"keystone_raft_apply_lag", "Committed log entries that this node has not applied yet.", func(f figures) float64 {
		return float64(f.cluster.CommitIndex - min(f.cluster.Applied, f.cluster.CommitIndex))
	}},
	{"keystone_raft_members", "Nodes in the cluster.", func(f figures) float64 { return float64(f.cluster.Peers) }},
	{"keystone_forwards_in_flight", "Unfinished changes that this node has forwarded to the leader.", func(f figures) float64 { return float64(f.cluster.Forwards) }},
	{"keystone_applies_in_flight", "On the leader: changes that are in the log but not applied yet.", func(f figures) float64 { return float64(f.cluster.Applies) }},
	{"keystone_disk_free_bytes", "Free space on the file system of the data folder, in bytes.", func(f figures) float64 { return float64(f.cluster.DiskFree) }},
	{"keystone_disk_full", "1 if this node stepped down as leader because its disk is full.", func(f figures) float64 {
		if f.cluster.DiskFull {
			return 1
		}
		return 0
	}},
	{"keystone_disk_slow", "1 if this node's disk is too slow or does not respond.", func(f figures) float64 {
		if f.cluster.DiskSlow {
			return 1
		}
		return 0
	}},
	{"keystone_cluster_port_blocked", "1 if connections between this node and the other nodes can be opened in only one direction.", func(f figures) float64 {
		if f.cluster.PortBlocked {
			return 1
		}
		return 0
	}},
	{"keystone_leader_stalled", "1 if this node cannot save changes as the leader.", func(f figures) float64 {
		if f.cluster.Stalled {
			return 1
		}
		return 0
	}},
	{"keystone_raft_members_behind", "On the leader: nodes that answer, but cannot catch up.", func(f figures) float64 { return float64(f.cluster.Laggards) }},
	{"keystone_lease_held", "1 if this node has a lease, which is its permission to answer without asking the leader.", func(f figures) float64 {
		if f.cluster.HasLease {
			return 1
		}
		return 0
	}},
	{"keystone_store_bytes", "Size of the state file.", func(f figures) float64 { return float64(f.store.Bytes) }},
	{"keystone_store_free_pages", "Unused pages in the state file.", func(f figures) float64 { return float64(f.store.FreePages) }},
	{"keystone_backup_last_success_seconds", "Time of the latest scheduled backup, in seconds since 1970. 0 if there is none.", func(f figures) float64 { return float64(f.backupMade) }},
	{"keystone_backup_last_verified_seconds", "Time at which a scheduled backup was last verified, in seconds since 1970. 0 if there is none.", func(f figures) float64 { return float64(f.backupVerified) }},
	{"keystone_tls_certificate_expiry_seconds", "Expiry of the API certificate, in seconds since 1970. 0 if there is none.", func(f figures) float64 { return float64(f.certificateExpires) }},
	{"keystone_scrub_last_success_seconds", "Time at which this node last finished checking its database file and Raft log for damage, in seconds since 1970.", func(f figures) float64 { return float64(f.scrubbed) }},
	{"keystone_damaged_copies", "Folders in which this node has set damaged data aside. A folder is counted until it is deleted.", func(f figures) float64 { return float64(f.damagedCopies) }},
	{"keystone_healing", "1 while this node replaces damaged data with a copy from the other nodes.", func(f figures) float64 {
		if f.healing {
			return 1
		}
		return 0
	}},
	{"keystone_store_readers", "Number of read transactions that are open on the state file.", func(f figures) float64 { return float64(f.store.Readers) }},
}

// counters are samples that only grow while the process lives.
var counters = []sample{
	{"keystone_lease_losses_total", "How often this node lost its lease (its permission to answer without asking the leader). Causes are network failures, pauses and elections.", func(f figures) float64 { return float64(f.cluster.LeasesLost) }},
	{"keystone_clock_jumps_total", "Jumps of the system clock. Each jump ends the node's lease, which is its permission to answer without asking the leader.", func(f figures) float64 { return float64(f.cluster.ClockJumps) }},
	{"keystone_log_lines_dropped_total", "Log lines that were lost because the reader of standard error was too slow or gone.", func(f figures) float64 { return float64(f.droppedLogLines) }},
	{"keystone_reads_asked_total", "Requests that had to wait for the leader to confirm that this node's data was up to date. This happens when the caller demands the latest data, or when the node has no recent confirmation.", func(f figures) float64 { return float64(f.cluster.ReadsAsked) }},
	{"keystone_reads_refused_total", "Requests that were refused because this node could not reach the leader.", func(f figures) float64 { return float64(f.cluster.ReadsRefused) }},
	{"keystone_reads_stale_total", "Requests that were answered from possibly outdated data, because the caller or the settings allowed that.", func(f figures) float64 { return float64(f.cluster.ReadsStale) }},
	{"keystone_logout_tokens_delivered_total", "On the leader: logout tokens that applications accepted.", func(f figures) float64 { return float64(f.outbox.Delivered) }},
	{"keystone_logout_tokens_refused_total", "Logout tokens that applications refused with status 400.", func(f figures) float64 { return float64(f.outbox.Refused) }},
	{"keystone_logout_tokens_failed_total", "Failed attempts to send a logout token. They are retried.", func(f figures) float64 { return float64(f.outbox.Failed) }},
	{"keystone_logout_tokens_abandoned_total", "Logout tokens that were not delivered within a day.", func(f figures) float64 { return float64(f.outbox.Abandoned) }},
}

// roles are those of cluster.Node.Role.
var roles = []string{"leader", "follower", "candidate", "nonvoter", "forming"}

var (
	roleDesc  = prometheus.NewDesc("keystone_raft_state", "The Raft state of this node. The value is 1 for the node's current state, and 0 for the other states.", []string{"state"}, nil)
	buildDesc = prometheus.NewDesc("keystone_build_info", "Always 1, with the versions of Keystone and Go as labels.", []string{"version", "go"}, nil)
)

// nodeCollector is the prometheus.Collector of a node's own figures.
type nodeCollector struct{ node *Node }

// Describe implements prometheus.Collector.
func (c nodeCollector) Describe(to chan<- *prometheus.Desc) {
	to <- roleDesc
	to <- buildDesc
	for _, s := range slices.Concat(samples, counters) {
		to <- s.desc()
	}
}

// Collect implements prometheus.Collector.
func (c nodeCollector) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}

	gauge(buildDesc, 1, c.node.config.Version, runtime.Version())
	is := c.node.cluster.Role()
	for _, role := range roles {
		value := 0.0
		if role == is {
			value = 1
		}
		gauge(roleDesc, value, role)
	}

	state, err := c.node.store.Stats()
	if err != nil {
		to <- prometheus.NewInvalidMetric(roleDesc, err)
		return
	}

	f := figures{cluster: c.node.cluster.Stats(), store: state, outbox: c.node.outbox.Stats()}
	f.backupMade, f.backupVerified = c.node.reportedKeeper().Last()
	f.scrubbed = c.node.scrubbed.Load()
	f.damagedCopies = len(c.node.cluster.DamagedCopies())
	f.healing = c.node.cluster.Healing()
	f.certificateExpires = c.node.certificateExpires()
	if dropped := c.node.config.DroppedLogLines; dropped != nil {
		f.droppedLogLines = dropped()
	}

	for _, s := range samples {
		gauge(s.desc(), s.value(f))
	}

	for _, s := range counters {
		to <- prometheus.MustNewConstMetric(s.desc(), prometheus.CounterValue, s.value(f))
	}
}

func (s sample) desc() *prometheus.Desc { return prometheus.NewDesc(s.name, s.help, nil, nil) }
