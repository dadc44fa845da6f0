package importer

import (
	"context"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
)

// ImportFile sends a file to the cluster, with the retries of a database import. It ignores the options Name, Sessions,
// RateLimits and Note. The name comes from the file, and the notes about rows go to note, which may be nil.
func ImportFile(ctx context.Context, file *importfile.File, o Options, note func(api.ImportFileNote) error) (api.ImportFileReport, error) {
	if o.Say == nil {
		o.Say = func(string) {}
	}

	run := importfile.Run{
		OnConflict:     o.OnConflict,
		Batch:          o.Batch,
		DryRun:         o.DryRun,
		Restart:        o.Restart,
		MostSuspended:  o.MostSuspended,
		SuspendMissing: o.FileIsComplete,
		TakeOver:       o.TakeOver,
		Note:           note,
	}

	run.CountSignIns = o.FileOutcome != nil
	if o.Progress != nil {
		p := pace{began: time.Now(), total: int64(file.Rows())}
		run.Progress = func(kind string, done int) {
			p.done = int64(done)
			o.Progress(p.progress(kind, time.Now()))
		}
	}

	sender := &Sender{Options: o, Waits: min(o.Patience, FirstResponseWait)}
	report, err := file.Import(ctx, fileSender{sender, map[string]bool{}}, run)
	return report, stopped(ctx, err)
}

// fileSender is a sender whose batches bring their own cursors.
type fileSender struct {
	*Sender
	refused map[string]bool // see countRefusedPeople
}

func (s fileSender) Cursor(ctx context.Context, source string) (string, error) {
	s.Options.Name = source
	state, err := s.Ask(ctx)
	s.Waits = s.Options.Patience
	return state.Cursor, s.Refusal(err)
}

func (s fileSender) Forget(ctx context.Context, source string) error {
	return s.WithRetries(ctx, func(ctx context.Context, c *client.Client) error { return c.ForgetImport(ctx, source) })
}

func (s fileSender) Users(ctx context.Context, source, after string) (page api.ImportedRows, err error) {
	err = s.WithRetries(ctx, func(ctx context.Context, c *client.Client) (err error) {
		page, err = c.ImportedRows(ctx, source, schema.Users.Kind, after)
		return err
	})
	return page, s.Refusal(err)
}

func (s fileSender) Import(ctx context.Context, r api.ImportRequest) (api.ImportResponse, error) {
	s.Options.Name = r.Source
	s.State.Cursor = r.After
	s.Options.OnConflict = r.OnConflict
	s.Options.DryRun = r.DryRun
	answer, err := s.Send(ctx, r)
	isTrial := r.DryRun && !r.CountSignIns
	if err != nil || isTrial || s.Options.FileOutcome == nil {
		return answer, err
	}

	s.Options.FileOutcome.addChanges(answer)
	if r.CountSignIns && !r.RowsMissing {
		isPostponed := func(u api.ImportUser) bool { return slices.Contains(answer.Postponed, u.ID) }
		users := slices.DeleteFunc(r.Users, isPostponed)
		s.Options.FileOutcome.addBatch(len(users)+s.countRefusedPeople(r), users, answer)
	}
	return answer, nil
}

// countRefusedPeople counts a person only once, even if they have several rows.
func (s fileSender) countRefusedPeople(r api.ImportRequest) (people int) {
	for _, u := range slices.Concat(r.RefusedUsers, r.Partial.Lookup) {
		if u.Username == "" || !s.refused[u.ID] {
			people++
		}
		s.refused[u.ID] = true
	}
	return people
}
