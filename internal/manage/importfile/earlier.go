package importfile

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file finds the earlier import that a file continues. Each row finds its own person, in any import of a file.
// For the people of other imports, the file is a second list.

// sampledUsers is how many people of a file are compared with the cluster's.
const sampledUsers = 500

// userSample chooses people by the digests of their usernames, so that the order of the rows doesn't matter.
type userSample struct {
	users []rankedRow
	worst uint64 // the highest rank that can still be chosen, or 0 for any
}

type rankedRow struct {
	rank uint64
	*row
}

func (s *userSample) add(one *row) {
	digest := sha256.Sum256([]byte(iam.Fold(one.name)))
	rank := binary.BigEndian.Uint64(digest[:])
	if one.name == "" || (s.worst != 0 && rank > s.worst) {
		return
	}

	if s.users = append(s.users, rankedRow{rank, one}); len(s.users) == 2*sampledUsers {
		s.worst = s.chosen()[sampledUsers-1].rank
	}
}

func (s *userSample) chosen() []rankedRow {
	slices.SortFunc(s.users, func(a, b rankedRow) int { return cmp.Compare(a.rank, b.rank) })
	s.users = s.users[:min(len(s.users), sampledUsers)]
	return s.users
}

// lookUpSample counts the sampled people of each import. The cluster refuses a column that would move them by accident.
func (f *parsedFile) lookUpSample(ctx context.Context, to Cluster, detectedOrganization bool) (map[string]int, error) {
	partial := &api.ImportPartial{Fields: []string{}, DetectedOrganization: detectedOrganization}
	for _, one := range f.sample.chosen() {
		one.identify(f.source)

		u := one.lookupUser()
		if one.user.Organization != nil {
			u.Organization = new(lookupName(*one.user.Organization))
		}
		partial.Lookup = append(partial.Lookup, u)
	}

	answer, err := to.Import(ctx, api.ImportRequest{
		Source:     f.source,
		Cursor:     "lookup",
		OnConflict: api.ConflictSkip,
		DryRun:     true,
		Partial:    partial,
	})
	return answer.Matches, err
}

// recognize finds the import that a file continues, unless the operator or a realm has named it. That is the import of
// the file's name, if it has any of the people, or else the one with the most of them. A file begins a new import
// unless most of its people are known, or it has most people of that import.
func (f *parsedFile) recognize(ctx context.Context, to Cluster, o Run) error {
	if f.o.Name != "" || f.format == api.FormatKeycloak {
		return nil
	}

	matches, err := f.lookUpSample(ctx, to, false)

	best, known := "", 0
	for _, source := range slices.Sorted(maps.Keys(matches)) {
		if !iam.IsFileSource(source) {
			continue
		}

		known += matches[source]
		if matches[source] > matches[best] {
			best = source
		}
	}

	if err != nil || known == 0 || matches[f.source] > 0 {
		return err
	}

	own, sampled := f.source, len(f.sample.chosen())
	f.source, f.isRecognized = best, true
	lead, err := f.leadOverMissing(ctx, to, o, matches[best]*f.rows/sampled)

	f.isPart = lead < 0
	if lead <= 0 && 2*known <= sampled {
		f.source, f.isRecognized, f.isPart, f.earlier = own, false, false, nil
	}
	return err
}

// leadOverMissing returns how many more people of the import are in the file than missing. Missing people who have no
// access don't count, or years of leavers would outnumber the staff. A clear estimate of the shared people spares a trial.
func (f *parsedFile) leadOverMissing(ctx context.Context, to Cluster, o Run, estimate int) (int, error) {
	if err := f.listEarlierUsers(ctx, to); err != nil || 3*estimate >= 2*len(f.earlier) {
		return 2*estimate - len(f.earlier), err
	}

	trial := f.newRun(to, Run{OnConflict: o.conflictRuleOfTrials(), Batch: o.Batch, DryRun: true, isReported: true})
	err := trial.all(ctx)
	return len(f.earlier) - len(trial.missing) - trial.report.Missing, err
}
