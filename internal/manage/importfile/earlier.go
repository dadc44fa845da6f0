package importfile

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file finds the earlier import that a file continues.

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

// recognize gives the file the name of the import that has most of its people. The operator's name, or a realm's, stays.
func (f *parsedFile) recognize(ctx context.Context, to Cluster) error {
	if f.o.Name != "" || f.format == api.FormatKeycloak {
		return nil
	}

	matches, err := f.lookUpSample(ctx, to, false)
	maps.DeleteFunc(matches, func(source string, _ int) bool { return !strings.HasPrefix(source, sourcePrefix) })
	if err != nil || len(matches) == 0 {
		return err
	}

	sources := slices.SortedFunc(maps.Keys(matches), func(a, b string) int {
		return cmp.Or(matches[b]-matches[a], strings.Compare(a, b))
	})

	known := 0
	for _, people := range matches {
		known += people
	}

	switch best, half := sources[0], len(f.sample.chosen())/2; {
	case matches[best] > half:
		f.isRecognized = f.isRecognized || best != f.source
		f.source = best
	case matches[f.source] > 0:
	case known > half:
		return &Error{
			Option: "name",
			Reason: fmt.Sprintf("the people in this file come from several earlier imports (%s), so nothing was imported. "+
				"Name the import that the file continues", strings.Join(sources[:min(len(sources), 5)], ", ")),
		}
	default:
		f.similarImport = strings.TrimPrefix(best, sourcePrefix)
	}
	return nil
}
