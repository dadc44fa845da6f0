package importer

import (
	"context"
	"errors"
	"sync"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// DoubtVanished compares the run's draft with the record of the last run. It returns a reason to suspect that the source
// has lost a restriction, or nil.
func (s *Sender) DoubtVanished(ctx context.Context) (doubt, err error) {
	drift := s.Source.Draft.Compare(s.State.Restrictions, draft.Cluster{
		Rehearse:              sync.OnceValues(func() (draft.Rehearsal, error) { return s.Rehearse(ctx) }),
		MayHaveSuspendedUsers: func() bool { return s.mayHaveSuspendedUsers(ctx) },
		Say:                   s.Options.Say,
	})
	if drift.IsUnrecorded {
		return s.doubtUnrecorded(ctx)
	}

	s.Source.HasIncompleteRows = drift.HasIncompleteRows
	return drift.Doubt, nil
}

// Rehearse makes a silent dry run.
func (s *Sender) Rehearse(ctx context.Context) (draft.Rehearsal, error) {
	source := *s.Source
	source.goesOn = true
	report, err := source.Import(ctx, Options{
		Nodes:      s.Options.Nodes,
		Name:       s.Options.Name,
		OnConflict: api.ConflictSkip,
		Batch:      s.Options.Batch,
		RateLimits: s.Options.RateLimits,
		Patience:   s.Options.Patience,
		DryRun:     true,
	})

	found := draft.Rehearsal{Changes: report.Outcome.Changes, Created: map[string]int{}, Updated: map[string]int{}}
	for _, rows := range report.Tables {
		found.Created[rows.Kind], found.Updated[rows.Kind] = int(rows.Created), int(rows.Updated)
	}
	return found, err
}

// doubtUnrecorded checks a source whose last run left no Record, as in earlier releases. If the source has disabled
// a user before, and now has no way to do so, it has lost a restriction.
func (s *Sender) doubtUnrecorded(ctx context.Context) (doubt, err error) {
	users := s.Source.Tables[schema.Users]
	if s.State.Cursor == "" || users.Reads("is_active") || users.Out != postgres.AnyOf(nil) {
		return nil, nil
	}

	read := &source.Reader{Source: s.Source.Database, Patience: s.Options.Patience, Say: s.Options.Say}
	defer read.Disconnect(ctx)

	for cursor := new(""); cursor != nil; {
		var page api.Users
		if err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
			page, err = c.Users(ctx, client.UserQuery{Active: new(false), Cursor: *cursor, PerPage: 100})
			return err
		}); err != nil {
			return nil, s.Refusal(err)
		}

		if enables, err := s.wouldEnableAny(ctx, read, page.Users); err != nil || enables {
			return errors.New("the database no longer has a column that disables users, so people whom it has disabled would get in again. " + draft.WriteNewMapping), err
		}

		cursor = page.NextCursor
	}
	return nil, nil
}

func (s *Sender) wouldEnableAny(ctx context.Context, read *source.Reader, disabled []api.User) (bool, error) {
	var sample []ImportedUser
	for i := range disabled {
		id, _ := iam.ParseID(disabled[i].ID)
		sample = append(sample, ImportedUser{ID: id, Key: disabled[i].ExternalID})
	}

	rows, err := sampledUsers(ctx, read, sample)
	request := api.ImportRequest{Cursor: s.State.Cursor}
	for i := range disabled {
		if row, found := rows[disabled[i].ID]; found {
			request.Users = append(request.Users, row)
		}
	}

	if err != nil || len(request.Users) == 0 {
		return false, err
	}

	trial := *s
	trial.Options.DryRun = true
	trial.Options.OnConflict = api.ConflictSkip
	answer, err := trial.Send(ctx, request)
	return answer.AccessChanges[iam.ImportGainsSignIn] > 0, err
}

// mayHaveSuspendedUsers is false only if the cluster has no suspended user, which shows that no user has dropped out of
// the users' query.
func (s *Sender) mayHaveSuspendedUsers(ctx context.Context) bool {
	var page api.Users
	err := s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
		page, err = c.Users(ctx, client.UserQuery{Suspended: new(true), PerPage: 1})
		return err
	})
	return err != nil || len(page.Users) > 0 || page.NextCursor != nil
}
