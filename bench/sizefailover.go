package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
)

const (
	// StopTimeout is the time limit of Options.StopNode.
	StopTimeout = time.Minute
	// maxGap is how long a kind of request may go unanswered, beyond the time between two such requests.
	maxGap = 5 * time.Second
	// silenceTimeout is when a request goes on to the next node. A machine without power closes no connection.
	silenceTimeout = 3 * time.Second
)

// checkFailover refuses a cluster or a list of targets with which the stop of a node would prove nothing.
func (s *fixtures) checkFailover(r *Report) error {
	if !isHealthy(s.cluster) {
		return errors.New("--stop-node needs at least three voting nodes, and all nodes must be healthy. " +
			"To see their state, run: keystone cluster status")
	}
	if nodes := len(s.cluster.Nodes); len(r.Targets) != nodes || r.distinctTargets() != nodes {
		return fmt.Errorf("--stop-node checks the answers of every node: "+
			"list each of the %d nodes once in --url, and no load balancer", nodes)
	}
	return nil
}

func isHealthy(c api.Cluster) bool {
	alive, survives := countNodes(c)
	hasTrouble := slices.ContainsFunc(c.Nodes, func(n api.Node) bool { return n.Trouble != "" })
	return hasMajority(c) && survives && alive == len(c.Nodes) && !hasTrouble
}

// measureFailover stops a node at the full load, and then measures the nodes that are left.
func (s *fixtures) measureFailover(ctx context.Context, streams []stream, d Demand) *Failover {
	f := new(Failover)
	watch := &revocationWatch{fixtures: s}
	err := s.prepareAdmins(ctx)
	if err == nil {
		watch.by, err = s.program(ctx, tokenSeconds)
	}
	if err != nil {
		return f.fail(Unknown, "The command was not run: %v.", err)
	}

	before := s.awaitStatus(ctx, isHealthy) // the load may have caused an election
	if !isHealthy(before) {
		return f.fail(Unknown, "The command was not run, because the cluster was not healthy after the other steps.")
	}

	s.options.Say("stopping a node at 100 % of your load")
	s.runFailover(ctx, f, streams, watch)

	after := s.awaitStatus(ctx, hasMajority)
	left := s.readyNodes(ctx)
	if f.judge(before, after); f.Verdict != Enough || f.Stopped[0].Returned || ctx.Err() != nil {
		return f
	}

	if all := len(s.nodes); len(left) == all-1 {
		s.nodes = left
		f.After = s.measureNodeDown(ctx, streams, d)
	}

	// The node may have returned in the meantime, or another one may have gone.
	f.judge(before, s.awaitStatus(ctx, hasMajority))
	switch {
	case f.Verdict != Enough || f.Stopped[0].Returned:
		f.After = nil
	case f.After == nil:
		f.fail(Unknown, "%s went away, but %d of the %d addresses under load were ready afterward.",
			describeStopped(f.Stopped), len(left), len(s.nodes))
	}
	return f
}

// runFailover sends the load until the command has ended, and then long enough to see a gap that is too long.
func (s *fixtures) runFailover(ctx context.Context, f *Failover, streams []stream, watch *revocationWatch) {
	probes := watch.streams(ctx)
	all := slices.Concat(streams, probes)
	for _, st := range streams {
		st.connect(ctx, s.nodes)
	}
	for _, st := range all {
		st.phase.expectFailure(min(max(silenceTimeout, 2*st.maxP99), answerTimeout))
		defer st.phase.expectFailure(0)
	}

	lead := max(s.plan.Duration/2, time.Second)
	tail := max(s.plan.Duration, 2*maxGap)
	running, stop := context.WithCancel(ctx)
	defer stop()

	start := time.Now()
	wait := startStreams(running, all, 1, lead+2*(StopTimeout+tail))
	if sleepUntil(ctx, start.Add(lead)) {
		f.CommandError = s.stopNode(ctx)
		sleepUntil(ctx, time.Now().Add(tail))
		sleepUntil(ctx, watch.wentAway().Add(tail)) // a command may end before the node does
	}

	stop()
	rounds := wait()
	for _, st := range probes {
		st.phase.close()
	}

	if at := watch.wentAway(); !at.IsZero() {
		f.At = max(lead, at.Sub(start)).Seconds()
	}
	for i, st := range all {
		spacing := watch.spacing
		if st.rate > 0 {
			spacing = time.Duration(float64(time.Second) / st.rate)
		}
		f.add(st.operation, rounds[i], spacing)
	}
}

// stopNode returns why the command failed, or "". That decides nothing: ssh also fails if its machine is switched off.
func (s *fixtures) stopNode(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, StopTimeout)
	defer cancel()

	err := s.options.StopNode(ctx)
	switch {
	case err == nil:
		return ""
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return "it did not end within " + length(StopTimeout)
	}
	return err.Error()
}

// measureNodeDown repeats a failed step once, as the climb does.
func (s *fixtures) measureNodeDown(ctx context.Context, streams []stream, d Demand) *Step {
	for try := 1; ; try++ {
		step := s.measureStep(ctx, streams, d, 1, s.plan.Duration)
		if ctx.Err() == nil {
			s.options.Say("100 % of your load, with one node down: " + step.Result())
		}
		if step.held() || step.refusedByRule() || try == 2 {
			return &step
		}
	}
}
