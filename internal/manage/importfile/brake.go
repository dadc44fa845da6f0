package importfile

import (
	"context"

	"github.com/keystone-auth/keystone/api"
)

// countSuspensions returns how many users the whole file would suspend, so that the cluster can apply its limit on
// suspensions (the brake) from the first batch on.
func (f *parsedFile) countSuspensions(ctx context.Context, to Cluster, o Run) (int, error) {
	if !f.hasUnreadable {
		return 0, nil
	}

	counter := &suspensionCounter{Cluster: to}
	trial := Run{OnConflict: o.conflictRuleOfTrials(), Batch: o.Batch, DryRun: true, TakeOver: o.TakeOver}

	err := f.newRun(counter, trial).all(ctx)
	return counter.users, err
}

// suspensionCounter passes on only the batches that have unreadable rows.
type suspensionCounter struct {
	Cluster
	users int
}

func (c *suspensionCounter) Import(ctx context.Context, r api.ImportRequest) (answer api.ImportResponse, err error) {
	if len(r.BlockedUsers) > 0 {
		answer, err = c.Cluster.Import(ctx, r)
		c.users += answer.Suspended + answer.AtBrake
	}
	return answer, err
}
