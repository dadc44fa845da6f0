package importfile

import (
	"context"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/api"
)

// A file may have only a part of an import's people. So the others are counted, and suspended only on request.

// listEarlierUsers fills run.missing with all users of the import. Each batch then takes out its own.
func (r *run) listEarlierUsers(ctx context.Context) error {
	r.missing = map[string]bool{}

	for after := ""; ; {
		page, err := r.to.Users(ctx, r.file.source, after)
		for _, id := range page.IDs {
			r.missing[id] = true
		}

		if after = page.Next; err != nil || after == "" {
			return err
		}
	}
}

// settleMissing counts the missing users who still have access, and suspends them if the run says so.
func (r *run) settleMissing(ctx context.Context) error {
	// The low limit stops each user at the brake, which spares the cluster trying to suspend them.
	trial := api.ImportRequest{DryRun: true, MostSuspended: 1, ExpectedSuspensions: 2}
	found, err := r.sendMissing(ctx, trial)

	r.report.Missing = found.Suspended + found.AtBrake
	if err != nil || r.report.Missing == 0 || !r.o.SuspendMissing {
		return err
	}

	users := r.countsOf(kindUser)
	effects, err := r.sendMissing(ctx, api.ImportRequest{
		DryRun:              r.o.DryRun,
		MostSuspended:       r.o.MostSuspended,
		ExpectedSuspensions: r.report.Missing + users.Suspended + users.AtBrake,
	})

	users.RefusalEffects = users.Plus(effects)
	return err
}

func (r *run) sendMissing(ctx context.Context, request api.ImportRequest) (sum api.RefusalEffects, err error) {
	request.Source, request.OnConflict, request.RowsMissing = r.file.source, api.ConflictSkip, true
	request.After, request.Cursor = r.cursor, r.cursorAt(placeEnd)

	for request.BlockedUsers = range slices.Chunk(slices.Sorted(maps.Keys(r.missing)), usualBatch) {
		answer, err := r.to.Import(ctx, request)
		if err != nil {
			return sum, err
		}
		sum = sum.Plus(answer.RefusalEffects)
	}
	return sum, nil
}
