//go:build clusters

package safekeeping_test

import (
	"testing"

	"github.com/keystone-auth/keystone/internal/ops/safekeeping"
)

func TestKitIsComparedAfterItsNodeHasLeft(t *testing.T) {
	kit := safekeeping.Entry{Node: "a", Settings: "same"}
	for _, row := range []struct {
		settings              map[string]string
		allAnswered, outdated bool
	}{
		{map[string]string{"a": "same", "b": "other"}, true, false},
		{map[string]string{"a": "other", "b": "same"}, true, true},
		{map[string]string{"b": "other"}, false, false},
		{map[string]string{"b": "other"}, true, true},
		{map[string]string{"b": "other", "c": "same"}, true, false},
	} {
		present := safekeeping.Present{Settings: row.settings, AllAnswered: row.allAnswered}
		if problem := present.KitProblem(kit); (problem != "") != row.outdated {
			t.Errorf("%+v: the problem is %q", row, problem)
		}
	}
}
