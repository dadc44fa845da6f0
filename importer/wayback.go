package importer

import (
	"context"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
)

// NoteExport tells the cluster which rows an export has just written into the source of an import, so that a second
// switch works like the first. It does nothing for any other database, even though that has the same users now.
func NoteExport(ctx context.Context, url string, node *client.Client) error {
	all, err := node.Imports(ctx)
	if err != nil || len(all.Imports) == 0 {
		return err
	}

	s, err := OpenAgain(ctx, url, mapping.Mapping{})
	if err != nil {
		return err
	}

	for _, state := range all.Imports {
		// The name alone would also match an export that lies beside the source's tables.
		isSameTable, knowsTable := s.Draft.ReadsUsersAsBefore(state.Restrictions)
		isSource := isSameTable || (!knowsTable && state.Source == s.Name()) ||
			state.ConfirmedCopy == s.Location() || s.Draft.HasWorkedFor(state.Restrictions)
		if !isSource {
			continue
		}

		o := Options{Nodes: []*client.Client{node}, Name: state.Source, OnConflict: api.ConflictSkip}
		o.Say = func(string) {}
		send := &Sender{Options: o, State: state, Waits: FirstResponseWait}
		if err := send.noteExport(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// noteExport leaves the cursor of a finished import, so that the next run reads all rows.
func (s *Sender) noteExport(ctx context.Context, exported *Source) error {
	read := &source.Reader{Source: exported.Database, Patience: FirstResponseWait, Say: s.Options.Say}
	defer read.Disconnect(ctx)

	for _, of := range []*schema.Table{schema.Scopes, schema.Roles, schema.Users, schema.Clients} {
		all, err := read.IDs(ctx, exported.Tables[of])
		if err != nil {
			return err
		}

		for ids := range slices.Chunk(all, schema.PageSize) {
			if _, err := s.Send(ctx, api.ImportRequest{Cursor: source.Ended, Exported: keys(of, ids)}); err != nil {
				return err
			}
		}
	}
	return nil
}
