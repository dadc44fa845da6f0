package bench

import (
	"errors"
	"fmt"
	"slices"
)

var errWrongInSecond = errors.New("the server gave wrong answers in the second report")

// CheckSlowdown returns an error if a rate or a latency of report b is worse than in report a by more than the share, such as 0.1.
// A difference within the noise passes: see Same. Reports whose figures prove nothing also fail.
func CheckSlowdown(a, b *Report, share float64) error {
	if err := checkComparable(a, b); err != nil {
		return err
	}

	var failures []error
	for _, row := range Compare(a, b).Rows {
		check := func(figure string, worseBy float64, verdict string) {
			if threeDigits(worseBy) > share && verdict == Slower {
				failures = append(failures, fmt.Errorf("the %s of %s is %s worse, which is more than --max-slowdown allows", figure, row.Operation, percent(worseBy)))
			}
		}

		check("rate", 1-row.PerSecond.Ratio, row.PerSecond.Verdict)
		check("p50 latency", row.P50.Ratio-1, row.P50.Verdict)
		check("p99 latency", row.P99.Ratio-1, row.P99.Verdict)
	}
	return errors.Join(failures...)
}

func checkComparable(a, b *Report) error {
	if b.Wrong() > 0 {
		return errWrongInSecond
	}

	for i, r := range []*Report{a, b} {
		if why := r.whyUnusable(); why != "" {
			return fmt.Errorf("can't check --max-slowdown, because in the %s report %s", ordinal[i], why)
		}
	}

	for _, name := range a.Names() {
		if !slices.Contains(b.Names(), name) {
			return fmt.Errorf("can't check --max-slowdown, because the second report has no %s requests", name)
		}
	}
	return nil
}
