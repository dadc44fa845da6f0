package importer

import (
	"cmp"
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// missingClients are the clients of earlier runs whose rows are gone. An import disables them until the rows return.
type missingClients struct {
	ids     []string
	atBrake int // how many of them still work, if they are too many to disable
}

func (s *Sender) findMissingClients(ctx context.Context, read *source.Reader) error {
	if s.Options.KeepMissing || s.Source.Tables[schema.Clients] == nil {
		return nil
	}

	absent, err := s.FindAbsent(ctx, read, schema.Clients)
	if err != nil {
		return err
	}

	s.missingClients.ids = absent.Missing
	working, err := s.wouldDisable(ctx, s.missingClients.ids)
	if working > cmp.Or(s.Options.MostSuspended, iam.MostVanished(len(absent.IDs))) {
		s.missingClients = missingClients{atBrake: working}
	}
	return err
}

// wouldDisable asks the cluster how many of the clients it would disable.
func (s *Sender) wouldDisable(ctx context.Context, ids []string) (clients int, err error) {
	for chunk := range slices.Chunk(ids, s.Options.Batch) {
		trial := api.ImportRequest{
			Source:         s.Options.Name,
			Cursor:         source.Ended,
			OnConflict:     api.ConflictSkip,
			DryRun:         true,
			BlockedClients: chunk,
		}

		if err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) error {
			answer, err := c.Import(ctx, trial)
			clients += countNotes(answer, api.ImportUpdated)
			return err
		}); err != nil {
			return 0, s.Refusal(err)
		}
	}
	return clients, nil
}

// disableMissingClients does not move the cursor.
func (s *Sender) disableMissingClients(ctx context.Context) error {
	b := &source.Batch{Kind: schema.Clients.Kind}
	missing := s.missingClients
	s.missingClients = missingClients{}
	if n := missing.atBrake; n > 0 {
		return s.record(b, api.ImportResponse{RefusalEffects: api.RefusalEffects{AtBrake: n}})
	}

	for chunk := range slices.Chunk(missing.ids, s.Options.Batch) {
		if err := s.sendAndRecord(ctx, schema.Clients, api.ImportRequest{
			Cursor:         cmp.Or(s.State.Cursor, source.Position{Table: schema.Clients.Name}.String()),
			BlockedClients: chunk,
			RowsMissing:    true,
			DeletesLater:   true, // so that their API keys return with their rows
		}); err != nil {
			return err
		}
	}
	return nil
}
