package fsm

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
)

// A release's own recording covers only the cases that its tests had. So TestPreviousCommandVersion in internal/test/compat also records
// today's tests at that release's command version, and lets the release's code replay them.
var recordVersion = flag.Uint64("record-version", 0, "with -record: apply the logs at this command version, without the entries that need a later one")

// unreleasedGuards points to each use of a later version's rule. That test fills it, in a build where they are variables.
var unreleasedGuards = map[string]*iam.VersionRule{}

// skipInQuickRun is need.FullRun for a test whose logs TestPreviousCommandVersion must still replay.
func skipInQuickRun(t *testing.T, because string) {
	t.Helper()
	if *recordTo == "" {
		need.FullRun(t, because)
	}
}

// limitedTo returns the log as a cluster would have it that has not finished its upgrade.
func (log recordedLog) limitedTo(version uint64) recordedLog {
	log.Needs = min(max(log.Needs, OldestVersion), version)
	log.Entries = slices.DeleteFunc(slices.Clone(log.Entries), func(entry recordedEntry) bool {
		e, _, _ := decode(entry.Data, Version()) // a configuration is no command
		return e.MinVersion > version
	})
	return log
}

// checkRulesHaveCases applies a rule too early, at one guard after the other. If no outcome changes, the replay would not miss that guard.
func checkRulesHaveCases(f *FSM, r recording) error {
	differs := func(log recordedLog) bool {
		got, _ := replayLog(f, log) // an error shortens the outcomes
		return !slices.EqualFunc(got, log.Entries, func(o entryOutcome, e recordedEntry) bool { return o == e.Outcome })
	}

	var untested []string
	for _, name := range slices.Sorted(maps.Keys(unreleasedGuards)) {
		rule := unreleasedGuards[name]
		declared := *rule
		*rule = iam.VersionRule(r.Version)

		if !slices.ContainsFunc(r.Logs, differs) {
			untested = append(untested, name)
		}

		*rule = declared
	}

	if len(untested) > 0 {
		return fmt.Errorf("no test of fsm has an outcome that depends on %v: add a case that uses only commands of version %d", untested, r.Version)
	}
	return nil
}
