package importer

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// What is merely missing is paused, and only a clear signal deletes. This file finds the rows that a table has lost,
// for an import and for a sync.

// ImportedIDs returns the IDs of up to most rows that an import has brought.
func (s *Sender) ImportedIDs(ctx context.Context, name string, of *schema.Table, most int) ([]string, error) {
	rows, err := s.ImportedRows(ctx, name, of, most)
	return rows.IDs[:min(len(rows.IDs), most)], err
}

// ImportedRows fetches pages of the rows that an import has brought, until it has enough rows or all of them.
func (s *Sender) ImportedRows(ctx context.Context, name string, of *schema.Table, enough int) (rows api.ImportedRows, err error) {
	rows.WaitedSeconds = map[string]int64{}
	for after := ""; ; {
		var page api.ImportedRows
		err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.ImportedRows(ctx, name, of.Kind, after)
			return err
		})

		rows.IDs = append(rows.IDs, page.IDs...)
		rows.InDoubt = append(rows.InDoubt, page.InDoubt...)
		rows.AwaitingDeletion = append(rows.AwaitingDeletion, page.AwaitingDeletion...)
		maps.Copy(rows.WaitedSeconds, page.WaitedSeconds)
		if err != nil || page.Next == "" || len(rows.IDs) >= enough {
			return rows, s.Refusal(err)
		}

		after = page.Next
	}
}

// Absent compares the rows that an import has brought with those that their table has now.
type Absent struct {
	api.ImportedRows
	Missing []string // the table has no such row
	Marked  []string // the row says that it is deleted, or has ended
}

// FindAbsent finds the imported rows that a table has lost.
func (s *Sender) FindAbsent(ctx context.Context, read *source.Reader, of *schema.Table) (a Absent, err error) {
	if a.ImportedRows, err = s.ImportedRows(ctx, s.Options.Name, of, math.MaxInt); err == nil {
		a.Missing, a.Marked, err = read.Absent(ctx, of, a.IDs)
	}
	return a, err
}

// WasPaused returns the IDs that an earlier run has found missing, or has suspended for another reason.
func (a *Absent) WasPaused() map[string]bool {
	was := map[string]bool{}
	for _, id := range slices.Concat(a.InDoubt, a.AwaitingDeletion, slices.Collect(maps.Keys(a.WaitedSeconds))) {
		was[id] = true
	}
	return was
}

// ToPause returns the absent rows that are not paused yet.
func (a *Absent) ToPause() []string {
	was := a.WasPaused()
	return slices.DeleteFunc(slices.Concat(a.Missing, a.Marked), func(id string) bool { return was[id] })
}

// keys names rows of a table as a request does.
func keys(of *schema.Table, ids []string) (all []api.ImportDeleted) {
	for _, id := range ids {
		all = append(all, api.ImportDeleted{Kind: of.Kind, ID: id})
	}
	return all
}

// IsAPIKey tells whether a deleted or paused row is an API key.
func IsAPIKey(row api.ImportDeleted) bool { return row.Kind == schema.APIKeys.Kind }

// pauseMissing begins an import. Only a paused client, role or group gives its name up, or continues under a new ID.
func (s *Sender) pauseMissing(ctx context.Context, read *source.Reader) error {
	s.deleted = map[*schema.Table][]string{}
	for _, of := range slices.Concat(schema.Named, []*schema.Table{schema.Clients, schema.APIKeys}) {
		if s.Options.KeepMissing || s.Source.Tables[of] == nil {
			continue
		}

		absent, err := s.FindAbsent(ctx, read, of)
		if err != nil {
			return err
		}
		if of == schema.Groups { // the rows of other kinds that are marked as deleted come with their tables
			s.deleted[of] = absent.Marked
		}

		if !slices.Contains(schema.Named, of) {
			absent.Marked = nil
		}

		ids := absent.ToPause()
		switch {
		case of == schema.Clients && len(ids) > cmp.Or(s.Options.MostSuspended, iam.MostVanished(len(absent.IDs))):
			s.Options.Say(fmt.Sprintf("%d of the %d rows imported from %s are gone. That looks like a mistake, so they still work. "+
				"To end their access, add --most-suspended %[1]d.", len(ids), len(absent.IDs), of.Name))
			s.Report.add(&source.Batch{Kind: of.Kind}, api.ImportResponse{RefusalEffects: api.RefusalEffects{AtBrake: len(ids)}})
		default:
			err = s.pause(ctx, of, ids)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Sender) pause(ctx context.Context, of *schema.Table, all []string) error {
	for ids := range slices.Chunk(all, s.Options.Batch) {
		r := PauseRequest(of, ids)
		r.Cursor = cmp.Or(s.State.Cursor, source.Position{Table: schema.Scopes.Name}.String())
		if err := s.sendAndRecord(ctx, of, r); err != nil {
			return err
		}
	}
	return nil
}

// PauseRequest pauses clients, scopes, roles, groups or API keys.
func PauseRequest(of *schema.Table, ids []string) api.ImportRequest {
	if of == schema.Clients { // with DeletesLater, their API keys return with their rows
		return api.ImportRequest{BlockedClients: ids, RowsMissing: true, DeletesLater: true}
	}
	return api.ImportRequest{Paused: keys(of, ids)}
}

// deleteRows is for the end of an import, when no other row names these rows any more.
func (s *Sender) deleteRows(ctx context.Context, of *schema.Table) error {
	for ids := range slices.Chunk(s.deleted[of], s.Options.Batch) {
		cursor := source.Position{Table: of.Name, ID: ids[0]}.String()
		if err := s.sendAndRecord(ctx, of, api.ImportRequest{Cursor: cursor, Deleted: keys(of, ids)}); err != nil {
			return err
		}
	}
	return nil
}

func (s *Sender) sendAndRecord(ctx context.Context, of *schema.Table, r api.ImportRequest) error {
	answer, err := s.Send(ctx, r)
	if err != nil {
		return err
	}
	return s.record(&source.Batch{Kind: of.Kind, Request: r}, answer)
}
