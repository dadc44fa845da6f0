package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/source"
)

// Source is a database that is open for a run.
type Source struct {
	*source.Database              // reads the rows by a complete mapping
	Draft            *draft.Draft // has completed that mapping if necessary, and knows what it leaves open

	url    string
	goesOn bool // see OpenAgain

	// The results of doubtVanished.
	Vanished          error
	HasIncompleteRows bool
}

// Open opens a source that is to be imported. Its error says in one sentence what stands in the way.
func Open(ctx context.Context, url string, m mapping.Mapping) (*Source, error) {
	return openSource(ctx, url, m, draft.StopsAtQuestions)
}

// OpenAgain is Open for a sync or a comparison, which open questions don't stop. See [Source.Doubt].
func OpenAgain(ctx context.Context, url string, m mapping.Mapping) (*Source, error) {
	return openSource(ctx, url, m, draft.GoesOn)
}

// OpenRemainder opens the users and the clients with those parts of the mapping that still fit. Either table may be missing.
func OpenRemainder(ctx context.Context, url string, m mapping.Mapping) (*Source, error) {
	return openSource(ctx, url, m, draft.SkipsMisfits)
}

func openSource(ctx context.Context, url string, m mapping.Mapping, strictness draft.Strictness) (*Source, error) {
	database, completed, err := draft.PlanRun(ctx, url, m, strictness)
	if err != nil {
		return nil, err
	}
	return &Source{Database: database, Draft: completed, url: url, goesOn: strictness != draft.StopsAtQuestions}, nil
}

// PlanAgain makes a new plan if the tables of an export have changed, and tells whether it did.
func (s *Source) PlanAgain(ctx context.Context, name string) bool {
	if !s.HasOtherExportTables(ctx) {
		return false
	}

	fresh, err := OpenAgain(ctx, s.url, s.Draft.Given)
	if err != nil {
		return false
	}

	fresh.SetName(name)
	fresh.Draft.CarryOver(s.Draft)
	*s.Database, s.Draft = *fresh.Database, fresh.Draft
	return true
}

// Doubt returns the reason why a source from [OpenAgain] must not give anybody access, or nil.
func (s *Source) Doubt() error {
	ofDraft := s.Draft.Doubt()
	if ofDraft != nil && s.Vanished != nil {
		return errors.Join(s.Vanished, ofDraft)
	}
	return cmp.Or(ofDraft, s.Vanished)
}

// Location identifies this very database. Unlike [source.Database.Name], it changes when a dump is restored in its place.
func (s *Source) Location() string {
	if oid := s.Draft.UsersOID(); oid != 0 {
		return fmt.Sprintf("%s/%d", s.Name(), oid)
	}
	return s.Name()
}
