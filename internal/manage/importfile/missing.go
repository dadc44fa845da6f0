package importfile

import (
	"context"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/api"
)

// A file may have only a part of an import's people. So the others are counted, and suspended only on request.

// listEarlierUsers reads all users of the import once. A run takes its rows out of a copy, and the rest are missing.
func (f *parsedFile) listEarlierUsers(ctx context.Context, to Cluster) error {
	if f.earlier != nil {
		return nil
	}

	f.earlier = map[string]bool{}
	for after := ""; ; {
		page, err := to.Users(ctx, f.source, after)
		for _, id := range page.IDs {
			f.earlier[id] = true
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
	found, names, err := r.sendMissing(ctx, trial)

	r.report.MissingPeople = names[:min(len(names), keptNotes)]
	r.report.Missing = found.Suspended + found.AtBrake
	if err != nil || r.report.Missing == 0 || !r.o.SuspendMissing {
		return err
	}

	users := r.countsOf(kindUser)
	effects, _, err := r.sendMissing(ctx, api.ImportRequest{
		DryRun:              r.o.DryRun,
		CountSignIns:        r.o.CountSignIns,
		MostSuspended:       r.o.MostSuspended,
		ExpectedSuspensions: r.report.Missing + users.Suspended + users.AtBrake,
	})

	users.RefusalEffects = users.Plus(effects)
	return err
}

// sendMissing also returns the sorted names of the missing users who had access.
func (r *run) sendMissing(
	ctx context.Context, request api.ImportRequest,
) (sum api.RefusalEffects, names []string, err error) {
	request.Source, request.OnConflict, request.RowsMissing = r.file.source, api.ConflictSkip, true
	request.After, request.Cursor = r.cursor, r.cursorAt(placeEnd)

	for request.BlockedUsers = range slices.Chunk(slices.Sorted(maps.Keys(r.missing)), usualBatch) {
		answer, err := r.to.Import(ctx, request)
		if err != nil {
			return sum, nil, err
		}

		sum = sum.Plus(answer.RefusalEffects)
		for _, note := range answer.Notes {
			names = append(names, note.Name)
		}
	}

	slices.Sort(names)
	return sum, names, nil
}
