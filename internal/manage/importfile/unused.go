package importfile

import (
	"context"
	"errors"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Roles and groups are imported before their members, whom the cluster may then refuse. So a dry run first finds an
// accepted member for each.

// namedRow identifies a role or group of the file.
type namedRow struct{ kind, name string }

// membershipsOf returns the roles and groups that a user's row names.
func membershipsOf(user *row) (all []namedRow) {
	for _, name := range user.roles {
		all = append(all, namedRow{kindRole, name})
	}
	for _, name := range user.groups {
		name, hasMark := iam.CutGroupMark(name)
		if _, _, isFull := iam.SplitOrganizationGroup(name); isFull || hasMark || user.organization() == "" {
			all = append(all, namedRow{kindGroup, name})
		}
	}
	return all
}

// findUnused returns the roles and groups that the file names only in refused rows. It tries only the users who have a
// role or group without an accepted member so far, and stops as soon as there is none.
func (f *parsedFile) findUnused(ctx context.Context, to Cluster, o Run) (map[namedRow]bool, error) {
	if f.definesGroups || f.format == api.FormatKeycloak { // these have rows of their own
		return nil, nil
	}

	unused := map[namedRow]bool{}
	for _, r := range slices.Concat(f.roles.rows, f.groups.rows) {
		unused[namedRow{r.kind, r.name}] = true
	}
	if len(unused) == 0 {
		return nil, nil
	}

	const trialBatch = 200
	trial := f.newRun(to, Run{OnConflict: o.conflictRuleOfTrials(), Batch: min(o.Batch, trialBatch), DryRun: true})
	trial.o.TakeOver = o.TakeOver
	trial.accepted = func(user *row) {
		for _, named := range membershipsOf(user) {
			delete(unused, named)
		}
	}

	if err := trial.begin(ctx); err != nil {
		return nil, err
	}

	allUsed := errors.New("stop reading: each role and group has a member")
	err := f.each(func(one *row) error {
		switch {
		case len(unused) == 0:
			return allUsed
		case one.kind != kindUser || one.refused():
			return nil
		case slices.ContainsFunc(membershipsOf(one), func(named namedRow) bool { return unused[named] }):
			return trial.take(ctx, one)
		}
		return nil
	})

	switch {
	case errors.Is(err, allUsed):
		return nil, nil
	case err == nil && len(trial.rows) > 0:
		err = trial.send(ctx, placeEnd)
	}
	return unused, err
}
