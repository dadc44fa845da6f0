package importfile

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

// This file finds the earlier import that a file continues. That decides only which import gets the newcomers, and
// whose people can be missing. Each row finds its own person, in any import of a file.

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

// recognize gives a file of mostly known people the name of the import that has the most of them. The operator's name
// stays, and so does a realm's, or one whose import has any of the people.
func (f *parsedFile) recognize(ctx context.Context, to Cluster) error {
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

	if matches[f.source] == 0 && 2*known > len(f.sample.chosen()) {
		f.hasOtherName = !isNamedAlike(f.source, best)
		f.source, f.isRecognized = best, true
	}
	return err
}

// changingParts matches what differs between the imports of one list's nightly files: numbers, and the digest of sourceOf.
var changingParts = regexp.MustCompile(`-[0-9a-f]{8}$|[^a-z]`)

// isNamedAlike tells whether two imports' names have letters, and the same ones.
func isNamedAlike(a, b string) bool {
	letters := func(source string) string {
		return changingParts.ReplaceAllString(strings.ToLower(strings.TrimPrefix(source, sourcePrefix)), "")
	}
	return letters(a) != "" && letters(a) == letters(b)
}
