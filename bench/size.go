package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

// Demand is the peak load that a cluster has to handle, in requests per second, and how well it has to do that.
type Demand struct {
	Logins        float64 `json:"logins"`
	Checks        float64 `json:"checks"`
	GatewayChecks float64 `json:"gateway_checks,omitempty"`
	Refreshes     float64 `json:"refreshes"`
	ServiceTokens float64 `json:"service_tokens"`
	LDAPBinds     float64 `json:"ldap_binds"`

	MaxErrors   ErrorLimit    `json:"max_errors"`
	MaxP99      time.Duration `json:"max_p99_ns"` // of everything but sign-ins
	MaxLoginP99 time.Duration `json:"max_login_p99_ns"`
	UpTo        float64       `json:"up_to"` // the highest multiple of the load to try
}

// Step is one measurement at a multiple of the Demand.
type Step struct {
	Factor float64 `json:"factor"`
	Round
	Misses []Miss     `json:"misses,omitempty"` // empty if the cluster handled the load
	Nodes  *NodeUsage `json:"nodes,omitempty"`  // nil if the nodes' metrics could not be read
	// LostNode is the URL of a node that no longer answered after a failed step, or had restarted.
	LostNode string `json:"lost_node,omitempty"`
}

// Miss is an operation that did not meet the Demand in a Step.
type Miss struct {
	Operation string  `json:"operation"`
	Reason    string  `json:"reason"`
	Achieved  float64 `json:"achieved"` // the share of its requests that was answered within the step
}

func (s Step) held() bool { return len(s.Misses) == 0 }

func (s Step) missed(operations ...string) bool {
	return slices.ContainsFunc(s.Misses, func(m Miss) bool { return slices.Contains(operations, m.Operation) })
}

func (s Step) achieved() float64 {
	least := 1.0
	for _, m := range s.Misses {
		least = min(least, m.Achieved)
	}
	return least
}

// Result says in a few words how the step went.
func (s Step) Result() string {
	if s.held() {
		return "ok"
	}
	return s.Misses[0].Reason
}

const (
	firstFactor = 0.125
	minFactor   = 0.001
	maxSteps    = 24
	// maxStepsDown ends the search if no load is small enough, as when one round trip takes longer than the Demand allows.
	maxStepsDown = 3
	// sizePrecision is the relative gap between a passing and a failing load at which the search stops.
	sizePrecision = 0.15
	// keepingUp is the share of its requests that an operation must finish within a step. Below it, a queue is growing.
	keepingUp = 0.95
)

func (d Demand) check() error {
	sum := 0.0
	for _, kind := range d.kinds() {
		if inRange := kind.rate >= 0.001 && kind.rate <= 1e6; !inRange {
			return fmt.Errorf("--%s must be a number of requests per second, from 0.001 to 1000000", kind.flag)
		}
		sum += kind.rate
	}

	switch inRange := d.UpTo >= 1 && d.UpTo <= 100; {
	case sum == 0:
		return errors.New("give your peak load in requests per second, for example: keystone bench size --logins 20 --checks 5000")
	case !inRange:
		return errors.New("--up-to must be a number from 1 to 100")
	case min(d.MaxP99, d.MaxLoginP99) <= 0 || max(d.MaxP99, d.MaxLoginP99) > answerTimeout:
		return errors.New("--max-p99 and --max-login-p99 must be durations above 0 and of at most 10s")
	}
	return nil
}

// lowestFactor is the smallest load worth trying. Below one request a second, a step has too few requests to measure anything.
func (d Demand) lowestFactor() float64 {
	total := 0.0
	for _, kind := range d.kinds() {
		total += kind.rate
	}
	return min(firstFactor, max(minFactor, 1/total))
}

// Size finds out whether a cluster can handle a Demand, and how much more. The plan's Duration is that of each step, and its
// Connections are the most for each kind of request on each node. The result is in the report's Sizing.
func Size(ctx context.Context, site Target, d Demand, plan Plan, o Options) (*Report, error) {
	if err := d.check(); err != nil {
		return nil, err
	}
	plan.Rounds, plan.Rate, plan.P99 = maxSteps, 0, 0 // an exemption lasts for so many rounds
	return withFixtures(ctx, site, "size", plan, o, func(s *fixtures, r *Report) error {
		if len(s.cluster.Nodes) == 0 {
			return errors.New("can't read the cluster's status, which needs administrator access")
		}
		if o.StopNode != nil {
			if err := s.checkFailover(r); err != nil {
				return err
			}
		}

		streams, err := s.prepareDemand(ctx, r, &d)
		if errors.Is(err, errHashingTooSlow) {
			r.concludeWithoutSteps(d, s.cluster)
			return nil
		}
		if err != nil {
			return err
		}
		s.options.Say("warming up")
		s.measureStep(ctx, streams, d, firstFactor, plan.Warmup)
		tried := map[float64]bool{}
		steps := climb(ctx, d.lowestFactor(), d.UpTo, func(factor float64) Step {
			if tried[factor] {
				s.options.Say("repeating a failed step, to rule out a short stall; the table shows the second try")
			}
			tried[factor] = true

			step := s.measureStep(ctx, streams, d, factor, plan.Duration)
			if ctx.Err() == nil {
				s.options.Say(fmt.Sprintf("%s of your load (%s): %s", percent(factor), d.describe(factor), step.Result()))
			}
			return step
		})

		r.conclude(d, steps, s.cluster)
		if plan.Duration < shortestStep {
			r.Notes = append(r.Notes, noteShortSteps)
		}
		if d.Logins > 0 {
			r.Sizing.Crowd = s.measureCrowd(ctx)
		}
		if o.StopNode != nil && ctx.Err() == nil {
			r.concludeFailover(s.measureFailover(ctx, streams, d))
		}
		return ctx.Err()
	})
}

// prepareDemand creates the test data, and adds the refreshes of the plan's people to the demand.
func (s *fixtures) prepareDemand(ctx context.Context, r *Report, d *Demand) ([]stream, error) {
	if d.GatewayChecks > 0 {
		if err := s.createGateway(ctx); err != nil {
			return nil, err
		}
	}
	if err := s.joinPeople(ctx, r, d); err != nil {
		return nil, err
	}
	return s.streams(ctx, *d)
}

// climb doubles the load until the cluster misses the Demand, and then narrows the limit down. A short stall can fail any step. So the
// climb ends only after it has tried the Demand itself, and the limiting step has failed again. If either holds, it goes on.
func climb(ctx context.Context, downTo, upTo float64, try func(factor float64) Step) (steps []Step) {
	repeated := false
	for factor := firstFactor; len(steps) < maxSteps && ctx.Err() == nil; {
		step := try(factor)
		steps = append(steps, step)
		good, limit := findLimit(steps)
		if good >= upTo || step.refusedByRule() || step.LostNode != "" || (repeated && !step.held()) {
			break
		}

		next, searching := narrow(good, limit, downTo, upTo)
		tooLong := len(steps) >= maxSteps-2 || (good == 0 && len(steps) > maxStepsDown)
		repeated = false
		switch {
		case searching && !tooLong:
			factor = next
		case good < 1 && !triedDemand(steps):
			factor = 1
		case limit == nil:
			factor = next
		default:
			factor = limit.Factor
			repeated = true
		}
	}
	return steps
}

// findLimit returns the highest load that held, and the lowest failed step above it, if there is one. A failure below a
// load that held was not caused by the load.
func findLimit(steps []Step) (good float64, limit *Step) {
	for _, s := range slices.Backward((&Sizing{Steps: steps}).ByLoad()) {
		if s.held() {
			return s.Factor, limit
		}
		limit = &s
	}
	return 0, limit
}

func triedDemand(steps []Step) bool {
	return slices.ContainsFunc(steps, func(s Step) bool { return s.Factor == 1 })
}

// narrow returns the next load to try, or false if the limit is known well enough.
func narrow(good float64, limit *Step, downTo, upTo float64) (factor float64, searching bool) {
	if limit == nil {
		return min(2*good, upTo), true
	}

	switch bad := limit.Factor; {
	case good >= (1-sizePrecision)*bad, bad <= downTo:
		return 0, false
	case good == 0:
		return max(bad*limit.achieved()/2, downTo), true
	case bad > 16*good: // a step with no answers sent the search far too low
		return math.Sqrt(good * bad), true
	default:
		return min(2*good, (good+bad)/2), true
	}
}

// measureStep runs all streams at once, at a multiple of their rates.
func (s *fixtures) measureStep(ctx context.Context, streams []stream, d Demand, factor float64, duration time.Duration) Step {
	step := Step{Factor: factor}
	if duration == 0 {
		return step
	}

	for _, st := range streams {
		st.connect(ctx, s.nodes)
	}

	before := s.scrapeNodes(ctx)
	wait := startStreams(ctx, streams, factor, duration)
	if sleepUntil(ctx, time.Now().Add(duration*9/10)) { // while the queues are still full
		step.Nodes = usageBetween(before, s.scrapeNodes(ctx))
	}

	rounds := wait()
	step.Seconds, step.OwnCPU, step.AllCPU = duration.Seconds(), rounds[0].OwnCPU, rounds[0].AllCPU
	for i, st := range streams {
		o := rounds[i].operation(st.operation)
		step.Operations = append(step.Operations, o)
		if reason := d.whyMissed(o, factor*st.rate); reason != "" {
			step.Misses = append(step.Misses, Miss{o.Name, reason, float64(o.Requests-o.Late) / float64(max(1, o.due()))})
		}
	}

	s.awaitAbandoned(ctx, step.Round)
	if !step.held() {
		step.LostNode = s.findLostNode(ctx, before)
	}
	return step
}

// whyMissed says how an operation that was sent at a rate missed the Demand, or returns "".
func (d Demand) whyMissed(o Operation, rate float64) string {
	limit := d.MaxP99
	if o.Name == opLogin {
		limit = d.MaxLoginP99
	}

	underWay := 3 + 2*rate*float64(o.Latency.Min)/1e6 // so many can be unfinished at the end of a step by chance, without a queue
	switch {
	case o.Wrong > 0:
		return o.Name + " got wrong answers"
	case !d.MaxErrors.allows(o) || o.Requests == 0:
		return o.describeLoss()
	case o.Latency.P99 > limit.Microseconds():
		return describeSlowness(o, limit)
	case float64(o.Late) > max(underWay, (1-keepingUp)*float64(o.due())):
		return fmt.Sprintf("%s reached only %s of %s per second", o.Name, FormatRate(o.PerSecond), FormatRate(rate))
	}
	return ""
}

// describeSlowness leaves out a latency that would be rounded to its limit.
func describeSlowness(o Operation, limit time.Duration) string {
	measured := Microseconds(float64(o.Latency.P99))
	allowed := Microseconds(float64(limit.Microseconds()))
	if measured == allowed {
		return fmt.Sprintf("the p99 latency of %s was just above the limit of %s", o.Name, allowed)
	}
	return fmt.Sprintf("the p99 latency of %s was %s, above the limit of %s", o.Name, measured, allowed)
}
