package importer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// revokeMissingKeys revokes the API keys of earlier runs whose rows are gone, unless they are too many.
func (s *Sender) revokeMissingKeys(ctx context.Context) error {
	if s.Options.KeepMissing || s.Source.Tables[schema.APIKeys] == nil {
		return nil
	}

	ids, err := s.ImportedIDs(ctx, s.Options.Name, schema.APIKeys, math.MaxInt)
	if err != nil {
		return err
	}

	read := &source.Reader{Source: s.Source.Database, Patience: s.Options.Patience, Say: s.Options.Say}
	defer read.Disconnect(ctx)

	missing, err := read.WithoutRow(ctx, schema.APIKeys, ids, "")
	if err != nil {
		return err
	}

	b := &source.Batch{Kind: schema.APIKeys.Kind}
	if len(missing) > cmp.Or(s.Options.MostSuspended, iam.MostVanished(len(ids))) {
		s.Options.Say(fmt.Sprintf("%d of the %d imported API keys have no row any more. That looks like a mistake, so they still work. "+
			"To revoke them for good, add --most-suspended %[1]d.", len(missing), len(ids)))
		return s.record(b, api.ImportResponse{RefusalEffects: api.RefusalEffects{AtBrake: len(missing)}})
	}

	for chunk := range slices.Chunk(slices.Sorted(maps.Keys(missing)), s.Options.Batch) {
		b.Request = api.ImportRequest{Cursor: source.Position{Table: schema.APIKeys.Name, ID: chunk[0]}.String()}
		for _, id := range chunk {
			b.Request.Deleted = append(b.Request.Deleted, api.ImportDeleted{Kind: b.Kind, ID: id})
		}

		answer, err := s.Send(ctx, b.Request)
		if err != nil {
			return err
		}
		if err := s.record(b, answer); err != nil {
			return err
		}
	}
	return nil
}
