package importer

import (
	"cmp"
	"context"
	"fmt"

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

	read := &source.Reader{Source: s.Source.Database, Patience: s.Options.Patience, Say: s.Options.Say}
	defer read.Disconnect(ctx)

	absent, err := s.FindAbsent(ctx, read, schema.APIKeys)
	if err != nil {
		return err
	}

	missing, ids := absent.Missing, absent.IDs
	if len(missing) > cmp.Or(s.Options.MostSuspended, iam.MostVanished(len(ids))) {
		s.Options.Say(fmt.Sprintf("%d of the %d imported API keys have no row any more. That looks like a mistake, so they still work. "+
			"To revoke them for good, add --most-suspended %[1]d.", len(missing), len(ids)))
		return s.record(&source.Batch{Kind: schema.APIKeys.Kind}, api.ImportResponse{RefusalEffects: api.RefusalEffects{AtBrake: len(missing)}})
	}
	return s.deleteRows(ctx, schema.APIKeys, missing)
}
