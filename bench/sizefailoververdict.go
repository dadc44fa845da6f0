package bench

import (
	"fmt"
	"time"

	"github.com/keystone-auth/keystone/api"
)

// Failover is the result of the step in which a node is stopped.
type Failover struct {
	// Verdict is Enough if the step passed, NotEnough if the cluster failed it, and Unknown if the step proves nothing.
	Verdict string        `json:"verdict"`
	Problem string        `json:"problem,omitempty"`
	Stopped []StoppedNode `json:"stopped,omitempty"`
	At      float64       `json:"at"` // the second of the step in which a node stopped answering; 0 if none did
	// CommandError says how the command failed. The report leaves the command out, because it may contain a secret.
	CommandError string `json:"command_error,omitempty"`

	// Gap is the longest time without an answer beyond the spacing of the requests, in microseconds.
	Gap          int64               `json:"gap"`
	GapOperation string              `json:"gap_operation,omitempty"`
	Round        Round               `json:"round"`
	Series       map[string][]Second `json:"series,omitempty"` // by operation

	// After is an ordinary step on the nodes that were left. It is nil if the node returned, or this step did not pass.
	After *Step `json:"after,omitempty"`
}

// add records one kind of request.
func (f *Failover) add(operation string, r Round, spacing time.Duration) {
	o := r.operation(operation)
	if o.Requests == 0 {
		o.Gap = int64(r.Seconds * 1e6)
	}
	if gap := o.Gap - spacing.Microseconds(); gap > f.Gap {
		f.Gap = gap
		f.GapOperation = operation
	}

	if f.Series == nil {
		f.Series = map[string][]Second{}
	}
	f.Series[operation] = r.Series
	f.Round.Seconds = r.Seconds
	f.Round.Operations = append(f.Round.Operations, o)
}

func (f *Failover) fail(verdict, format string, args ...any) *Failover {
	f.Verdict = verdict
	f.Problem = fmt.Sprintf(format, args...)
	return f
}

func (f *Failover) total() (sum Operation) {
	for _, o := range f.Round.Operations {
		sum.Errors += o.lost()
		sum.Refused += o.Refused
		sum.Wrong += o.Wrong
	}
	return sum
}

// judge compares the cluster's status before and after the step.
func (f *Failover) judge(before, after api.Cluster) {
	f.Stopped = nil
	if len(after.Nodes) > 0 {
		f.Stopped = findStopped(before, after)
	}

	stopped := describeStopped(f.Stopped)
	switch sum := f.total(); {
	case sum.Wrong > 0:
		f.fail(NotEnough, "The cluster gave %s.", plural(int(sum.Wrong), "wrong answer"))
	case len(after.Nodes) == 0:
		f.fail(Unknown, "No node reported the cluster's status afterward. Check that the command stops only one node.")
	case len(f.Stopped) == 0:
		f.fail(Unknown, "No node went away: afterward, all nodes were running, and none had restarted.")
	case len(f.Stopped) > 1:
		f.fail(Unknown, "%s went away, but the command must stop exactly one node.", stopped)
	case f.At == 0 || f.Round.Seconds-f.At < maxGap.Seconds():
		f.fail(Unknown, "%s went away too late to measure it. Let the command wait until the node has stopped.",
			stopped)
	case !hasMajority(after):
		f.fail(NotEnough, "%s went away, and the other nodes did not recover.", stopped)
	case f.Gap > maxGap.Microseconds():
		f.fail(NotEnough, "%s went away, and %s requests got no answer for %s. The limit is %s.",
			stopped, f.GapOperation, Microseconds(float64(f.Gap)), length(maxGap))
	case sum.Refused > 0:
		f.fail(NotEnough, "%s went away, and the cluster refused %s.",
			stopped, plural(int(sum.Refused), "valid request"))
	default:
		f.Verdict = Enough
	}
}

func (f *Failover) result() string {
	if f.Verdict == Enough {
		return "passed"
	}
	return "failed"
}

func (f *Failover) describe() string {
	text := f.Problem
	if f.Verdict == Enough {
		text = fmt.Sprintf("%s went away. The longest gap was %s, %s had to be repeated, "+
			"and no answer was wrong, with %s revoked.",
			describeStopped(f.Stopped), Microseconds(float64(f.Gap)), plural(int(f.total().Errors), "request"),
			plural(int(f.Round.operation(opRevoke).Requests), "token"))
	}
	if f.Verdict == Enough && f.Stopped[0].Returned {
		text += " The node has started again."
	}
	if f.CommandError != "" {
		text += " The command failed: " + f.CommandError + "."
	}
	return f.result() + ". " + text
}

// concludeFailover makes the failover, and the step after it, part of the verdict.
func (r *Report) concludeFailover(f *Failover) {
	z := r.Sizing
	z.Failover = f
	r.Rounds = append(r.Rounds, f.Round)

	verdict, cause := f.Verdict, "failover"
	if f.After != nil {
		r.Rounds = append(r.Rounds, f.After.Round)
		verdict, cause = f.After.verdict(r.Machine.Local), "one node down"
		z.VerdictNodeDown = verdict
	}

	if z.Verdict == Enough && verdict != Enough {
		z.Verdict = verdict
		z.Cause = cause
	}
}

// verdict judges a single step.
func (s Step) verdict(sharesMachine bool) string {
	if s.held() {
		return Enough
	}
	if limit, _ := bottleneckOf(s, sharesMachine); limit == LoadGenerator {
		return Unknown
	}
	return NotEnough
}

func (f *Failover) chart() Chart {
	c := Chart{Title: "Answers while a node is stopped", X: "time in seconds", Y: "answers per second", LogY: true}
	high := 2.0
	for _, o := range f.Round.Operations {
		line := Line{Name: o.Name}
		for _, s := range f.Series[o.Name] {
			line.Points = append(line.Points, [2]float64{float64(s.At) + 0.5, float64(s.Requests)})
			high = max(high, float64(s.Requests))
		}
		c.Lines = append(c.Lines, line)
	}

	if len(f.Stopped) > 0 && f.At > 0 {
		moment := Line{Name: describeStopped(f.Stopped) + " went away", Points: [][2]float64{{f.At, 1}, {f.At, high}}}
		c.Lines = append(c.Lines, moment)
	}
	return c
}
