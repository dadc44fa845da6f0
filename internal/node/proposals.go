package node

import (
	"context"
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
)

// The outcomes of a proposal, as metric labels.
const (
	proposalMade        = "made"
	proposalRefused     = "refused"     // by the state machine's rules
	proposalUnavailable = "unavailable" // no leader, too busy, or out of time
	proposalError       = "error"
)

// proposals is an fsm.Proposer that measures another one.
type proposals struct {
	to       fsm.Proposer
	seconds  *prometheus.HistogramVec
	outcomes map[string]prometheus.Observer
}

func measure(to fsm.Proposer) *proposals {
	p := &proposals{
		to:       to,
		outcomes: map[string]prometheus.Observer{},
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "keystone_proposal_seconds",
			Help:    "Time from submitting a change on this node until its result is known, by outcome.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5},
		}, []string{"outcome"}),
	}
	for _, outcome := range []string{proposalMade, proposalRefused, proposalUnavailable, proposalError} {
		p.outcomes[outcome] = p.seconds.WithLabelValues(outcome)
	}
	return p
}

func newFenceHistogram() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "keystone_fence_seconds",
		Help:    "Time from the commit of a revocation until all nodes refuse the revoked token. Only the leader measures this time.",
		Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5},
	})
}

// Propose implements fsm.Proposer.
func (p *proposals) Propose(ctx context.Context, origin fsm.Origin, cmd fsm.Command) (fsm.Result, error) {
	start := time.Now()
	result, err := p.to.Propose(ctx, origin, cmd)
	took := time.Since(start)

	p.outcomes[outcomeOf(err)].Observe(took.Seconds())
	addProposalPhases(ctx, start, took, result.Receipt)
	return result, err
}

func outcomeOf(err error) string {
	switch code := iam.CodeOf(err); {
	case err == nil:
		return proposalMade
	case code == iam.TemporarilyUnavailable, errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return proposalUnavailable
	case code == iam.InternalError:
		return proposalError
	}
	return proposalRefused
}
