package node

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/run/phase"
)

// catchUp is Log.ReadIndex as a phase of a request.
func (s *Services) catchUp(ctx context.Context) error {
	defer phase.Begin(ctx, phase.Lease).End()
	return s.log.ReadIndex(ctx)
}

// awaitRevocation is Log.AwaitRevocation as a phase of a request.
func (s *Services) awaitRevocation(ctx context.Context) (*fsm.Receipt, error) {
	defer phase.Begin(ctx, phase.Fence).End()
	return s.log.AwaitRevocation(ctx)
}

// addProposalPhases divides the time of a proposal. The leader runs the fence after the commit, and the receipt says for how long.
func addProposalPhases(ctx context.Context, start time.Time, took time.Duration, receipt *fsm.Receipt) {
	if receipt == nil {
		phase.Add(ctx, phase.Phase{Kind: phase.Commit, Start: start, Took: took})
		return
	}

	commit := max(0, took-receipt.Waited)
	phase.Add(ctx, phase.Phase{Kind: phase.Commit, Start: start, Took: commit})
	phase.Add(ctx, phase.Phase{Kind: phase.Fence, Start: start.Add(commit), Took: took - commit})
}

func (n *Node) traceMetrics() []prometheus.Collector {
	stats := n.config.Tracer.Stats
	return []prometheus.Collector{
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "keystone_trace_spans_exported_total",
			Help: "Spans that the OpenTelemetry collector has accepted.",
		}, func() float64 { return float64(stats().Exported) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "keystone_trace_spans_failed_total",
			Help: "Spans that were lost because the OpenTelemetry collector was down, too slow, or refused them.",
		}, func() float64 { return float64(stats().Failed) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "keystone_trace_requests_skipped_total",
			Help: "Sampled requests that were not traced, because a node traces at most about 100 a second.",
		}, func() float64 { return float64(stats().Skipped) }),
	}
}

const traceProblemsPath = "/trace-problems"

func (n *Node) ownTraceProblem(context.Context, struct{}) ([]string, error) {
	if problem := n.config.Tracer.Problem(); problem != "" {
		return []string{n.config.Name + ": " + problem}, nil
	}
	return nil, nil
}

// traceProblems leaves out the nodes that don't answer.
func (n *Node) traceProblems() []string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	all, _ := askAllNodes(ctx, n, traceProblemsPath, struct{}{}, n.ownTraceProblem)
	return all
}
