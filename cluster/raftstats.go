package cluster

import (
	"strings"
	"time"

	metrics "github.com/hashicorp/go-metrics" // the library that raft writes to
)

// RaftFigures receives raft's metrics. The names are those in raft's documentation, without the prefix "raft.": commitTime,
// leader.dispatchLog, fsm.applyBatch and so on.
type RaftFigures struct {
	Took    func(name string, d time.Duration)
	Counted func(name string, n float64)
}

// ObserveRaft sends the metrics of all nodes in this process to f, because raft has one global sink. Metrics that start with none of the
// given names are dropped early. Labels are dropped too: they are peer ids, whose number grows without bound.
func ObserveRaft(f RaftFigures, names ...string) error {
	config := metrics.DefaultConfig("")
	config.EnableHostname, config.EnableRuntimeMetrics, config.FilterDefault = false, false, false
	for _, name := range names {
		config.AllowedPrefixes = append(config.AllowedPrefixes, raftPrefix+name)
	}
	_, err := metrics.NewGlobal(config, &raftSink{figures: f})
	return err
}

const raftPrefix = "raft."

// raftSink is a metrics.MetricSink of timers and counters.
type raftSink struct {
	metrics.BlackholeSink
	figures RaftFigures
}

func figure(key []string) string { return strings.TrimPrefix(strings.Join(key, "."), raftPrefix) }

// AddSampleWithLabels implements metrics.MetricSink; raft measures in milliseconds.
func (s *raftSink) AddSampleWithLabels(key []string, ms float32, _ []metrics.Label) {
	s.figures.Took(figure(key), time.Duration(float64(ms)*float64(time.Millisecond)))
}

// IncrCounterWithLabels implements metrics.MetricSink.
func (s *raftSink) IncrCounterWithLabels(key []string, n float32, _ []metrics.Label) {
	s.figures.Counted(figure(key), float64(n))
}
