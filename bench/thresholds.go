package bench

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// unusableShare is the share of failed requests above which an operation's figures describe the errors, and not the server.
const unusableShare = 0.05

// ErrorLimit is how many requests of one operation may fail: a number, or a percentage.
type ErrorLimit struct {
	Count   uint64  `json:"count,omitempty"`
	Percent float64 `json:"percent,omitempty"`
}

// ParseErrorLimit reads a limit such as 10 or 0.5%.
func ParseErrorLimit(text string) (l ErrorLimit, err error) {
	if share, isShare := strings.CutSuffix(text, "%"); isShare {
		l.Percent, err = strconv.ParseFloat(strings.TrimSpace(share), 64)
	} else {
		l.Count, err = strconv.ParseUint(text, 10, 64)
	}

	if inRange := l.Percent >= 0 && l.Percent <= 100; err != nil || !inRange {
		return ErrorLimit{}, errors.New("must be a whole number of requests, such as 0, or a percentage, such as 0.5%")
	}
	return l, nil
}

// String writes the limit as ParseErrorLimit reads it.
func (l ErrorLimit) String() string {
	if l.Percent > 0 {
		return fmt.Sprint(l.Percent, "%")
	}
	return fmt.Sprint(l.Count)
}

func (l ErrorLimit) allows(o Operation) bool {
	return o.lost() <= l.Count || 100*float64(o.lost()) <= l.Percent*float64(o.due())
}

func (o Operation) lost() uint64 { return o.Errors + o.Unsent }

func (o Operation) due() uint64 { return o.Requests + o.Wrong + o.lost() }

// overloadErrors counts the errors that less load could avoid.
func (o Operation) overloadErrors() uint64 {
	return o.lost() - o.Refused
}

func (o Operation) describeLoss() string {
	return fmt.Sprintf("%s of %s %s requests failed or could not be sent", number(float64(o.lost())), number(float64(o.due())), o.Name)
}

// Totals adds up the counts of each operation over the rounds, and keeps its longest gap.
func (r *Report) Totals() (all []Operation) {
	for _, name := range r.Names() {
		sum := Operation{Name: name, Kinds: map[string]uint64{}}
		for _, round := range r.Rounds {
			o := round.operation(name)
			sum.Requests += o.Requests
			sum.Late += o.Late
			sum.Errors += o.Errors
			sum.Unsent += o.Unsent
			sum.Wrong += o.Wrong
			sum.Gap = max(sum.Gap, o.Gap)
			for kind, n := range o.Kinds {
				sum.Kinds[kind] += n
			}
		}

		all = append(all, sum)
	}
	return all
}

// operation returns zeros if the round had no such requests.
func (r Round) operation(name string) Operation {
	for _, o := range r.Operations {
		if o.Name == name {
			return o
		}
	}
	return Operation{Name: name}
}

// whyUnusable explains why the figures say nothing about the server's speed, or returns "".
func (r *Report) whyUnusable() string {
	if r.Unusable != "" {
		return r.Unusable
	}

	limit := ErrorLimit{Percent: 100 * unusableShare}
	if r.Scenario == "failover" { // which is there to count errors
		limit.Percent = 90
	}

	inTime := uint64(0)
	for _, o := range r.Totals() {
		inTime += o.Requests - o.Late + o.Wrong
		if !limit.allows(o) {
			return o.describeLoss() + ". Fix the cause of the errors, or lower --connections or --rate."
		}
	}

	if inTime == 0 {
		return "no answer arrived within the measured time. Raise --duration, or lower --connections or --rate."
	}
	return ""
}

// CheckErrors returns an error if more requests of an operation failed than the limit allows.
func (r *Report) CheckErrors(limit ErrorLimit) error {
	for _, o := range r.Totals() {
		if !limit.allows(o) {
			return errors.New(o.describeLoss() + ", which is more than --max-errors allows")
		}
	}
	return nil
}

// CheckP99 returns an error if an operation's p99 latency, as the median of the rounds, is above the limit or can't be trusted.
func (r *Report) CheckP99(limit time.Duration) error {
	if r.Unusable != "" {
		return errors.New("can't check --max-p99, because " + r.Unusable)
	}

	for _, name := range r.Names() {
		if p99 := r.LatencyOver(name, func(l Latency) int64 { return l.P99 }).Median; p99 > float64(limit.Microseconds()) {
			return fmt.Errorf("the p99 latency of %s was %s, which is more than --max-p99 allows", name, Microseconds(p99))
		}
	}
	return nil
}
