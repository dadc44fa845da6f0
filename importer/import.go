package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/internal/grace"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// Options say how a source is imported.
type Options struct {
	Nodes      []*client.Client // nodes of one cluster; if one fails, the next is tried
	Name       string           // the name under which the cluster records the import's progress
	OnConflict string           // skip, rename or fail
	Batch      int              // the maximum number of rows per request
	DryRun     bool             // report what would happen, and store nothing
	Restart    bool             // start from the beginning, even if an earlier run stopped midway
	Sessions   bool             // import the refresh tokens that are still valid
	RateLimits bool             // import the clients' rate limits; always done for a Keystone export, where they were enforced
	Patience   time.Duration    // how long the source or all nodes may be unreachable
	// MostSuspended is how many users may be suspended for unreadable rows; 0 = a share of the imported users.
	MostSuspended int
	// KeepMissing keeps an import from suspending the users and clients of earlier runs whose rows are gone.
	KeepMissing bool
	// FileIsComplete makes ImportFile suspend the users who are missing in the file.
	FileIsComplete bool
	// TakeOver makes ImportFile move the people of other files into this import.
	TakeOver bool
	// ConfirmsCopy makes the cluster remember [Source.Location] as the place to which the source has moved.
	ConfirmsCopy bool
	// FileOutcome, if not nil, is filled by ImportFile. For a database, see Report.Outcome.
	FileOutcome *Outcome

	Progress func(Progress)             // called after each batch
	Note     func(api.ImportNote) error // called with each note about a row
	Say      func(string)               // called with a sentence for people
}

// ErrStopped says that the context ended before the import did. The next run continues where this one stopped.
var ErrStopped = errors.New("the import was stopped: run it again to continue where it stopped")

// ErrElsewhere says that the cursor is not where this run left it.
var ErrElsewhere = errors.New("another import of the same source is running: wait until it ends, then run this command again to continue. " +
	"If you have restored a backup instead, run it again now")

// sendTimeout bounds how long one node may take for one batch.
const sendTimeout = time.Minute

// FirstResponseWait limits the wait for the cluster's first response, so that the import fails quickly if there is no cluster.
const FirstResponseWait = 5 * time.Second

// Import reads the source and sends it to the cluster. Batches are read ahead but sent one at a time, because each names the
// cursor that it follows. Even after an error, the report covers the batches that were committed.
func (s *Source) Import(ctx context.Context, o Options) (*Report, error) {
	began := time.Now()
	if o.Say == nil {
		o.Say = func(string) {}
	}

	s.SetName(o.Name)
	o.RateLimits = o.RateLimits || s.Exported
	report := &Report{
		Source:   o.Name,
		Database: s.Where(),
		DryRun:   o.DryRun,
		Notes:    []api.ImportNote{},
		Reasons:  []Reason{},
		Tables:   []Counts{},
	}

	send := &Sender{Options: o, Report: report, Source: s, Waits: min(o.Patience, FirstResponseWait)}
	from, err := send.begin(ctx)
	if err != nil {
		return report, err
	}

	send.Waits = o.Patience
	send.ChooseFactorRule(s)
	read := &source.Reader{
		Source:    s.Database,
		Sessions:  o.Sessions,
		DryRun:    o.DryRun,
		Divisible: o.OnConflict != api.ConflictFail,
		Rows:      o.Batch,
		Patience:  o.Patience,
		Say:       o.Say,
	}

	report.Outcome.DescribeSource(s)
	passed, err := read.Passed(ctx, from)
	if err == nil {
		err = send.findMissing(ctx, read)
	}
	if err == nil {
		err = send.pauseMissing(ctx, read)
	}
	if err == nil {
		send.keyContext, err = newKeyContext(ctx, read)
	}
	if err != nil {
		read.Disconnect(ctx)
		return report, stopped(ctx, err)
	}

	send.pace = pace{began: began, first: passed, done: passed}
	for shape, n := range s.Counts {
		if shape != schema.Tokens || o.Sessions {
			send.pace.total += n
		}
	}

	batches := make(chan *source.Batch, 2)
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(batches)
		return read.Run(groupCtx, from, batches)
	})

	group.Go(func() error {
		return send.all(groupCtx, batches, func() error {
			if err := send.suspendMissing(groupCtx); err != nil {
				return err
			}
			return send.deleteRows(groupCtx, schema.Groups)
		})
	})

	if err = group.Wait(); err == nil {
		err = send.importCommandLineBan(ctx, s)
	}

	report.Seconds = time.Since(began).Seconds()
	report.Finished = err == nil
	if report.Resumed {
		whole := send.State
		report.Whole = &whole
	}
	return report, stopped(ctx, err)
}

// stopped replaces an error with ErrStopped if the context has ended.
func stopped(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return ErrStopped
	}
	return err
}

// Sender sends batches to the cluster, and tracks the import's state there.
type Sender struct {
	Options Options
	node    int // index of the last node that worked
	Waits   time.Duration
	State   api.ImportState
	Report  *Report
	pace    pace
	Source  *Source // nil for a file
	// ExpectedSuspensions counts the suspensions of the whole run. It is 0 until announceSuspensions has counted them.
	ExpectedSuspensions int
	// missing are the users to suspend at the end; see findMissing.
	missing      []string
	deleted      map[*schema.Table][]string // see deleteRows
	predecessors predecessors
	Namesakes    Namesakes
	keyContext   *keyContext

	hasAnswered bool // a request to the cluster has succeeded

	// See ChooseFactorRule.
	keepFactorOwners bool
	strictFactors    *bool // nil once the cluster has the choice
}

// begin fetches the import's state from the cluster, and returns the position at which to continue.
func (s *Sender) begin(ctx context.Context) (from source.Position, err error) {
	if s.State, err = s.Ask(ctx); err == nil && s.Source != nil && !s.Source.goesOn {
		doubt, failed := s.DoubtVanished(ctx)
		err = cmp.Or(failed, doubt, s.CheckPermissions(ctx))
	}
	if err != nil || s.Options.DryRun {
		return from, err
	}

	again := s.Options.Restart || s.State.Cursor == source.Ended || strings.HasPrefix(s.State.Cursor, SyncCursor)
	if from, err = source.ParsePosition(s.State.Cursor); err != nil && !again {
		return from, err
	}
	if s.State.Cursor != "" && again {
		return source.Position{}, s.Forget(ctx)
	}

	s.Report.Resumed = from.Table != ""
	return from, nil
}

// Forget makes the cluster begin a new run.
func (s *Sender) Forget(ctx context.Context) error {
	s.State = api.ImportState{StrictFactors: s.State.StrictFactors}
	return s.WithRetries(ctx, func(ctx context.Context, c *client.Client) error { return c.ForgetImport(ctx, s.Options.Name) })
}

// Ask fetches the import's state from the cluster. An import that has never run has the zero state.
func (s *Sender) Ask(ctx context.Context) (state api.ImportState, err error) {
	err = s.WithRetries(ctx, func(ctx context.Context, c *client.Client) error {
		state, err = c.ImportState(ctx, s.Options.Name)
		var refused *client.Error
		if errors.As(err, &refused) && refused.Status == http.StatusNotFound {
			state, err = api.ImportState{}, nil
		}
		return err
	})
	return state, err
}

// all sends the batches. It calls beforeEnd after all rows are committed, before the batch that ends the import.
func (s *Sender) all(ctx context.Context, batches <-chan *source.Batch, beforeEnd func() error) error {
	for b := range batches {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if b.Request.Cursor == source.Ended {
			if err := beforeEnd(); err != nil {
				return err
			}
		}

		if err := s.makeRoomFor(ctx, b); err != nil {
			return err
		}

		// Invalid rows are reported only once their batch is committed, so that a resent batch does not report them twice.
		if err := s.one(ctx, b); err != nil {
			return err
		}
		if s.Options.Progress != nil && b.Kind != "" {
			s.Options.Progress(s.pace.progress(b.Kind, time.Now()))
		}
	}
	return nil
}

func (s *Sender) one(ctx context.Context, b *source.Batch) error {
	var answer api.ImportResponse

	// A dry run does not try refresh tokens, because their validity depends on users that it does not store.
	tried := !s.Options.DryRun || (b.Rows > 0 && b.Kind != schema.Tokens.Kind)
	if b.Request.Cursor != "" && tried {
		var err error
		b.Request.CountSignIns = b.Kind == schema.Users.Kind
		if answer, err = s.sendOrTry(ctx, b.Request); err != nil {
			return b.NameRefusedRow(err)
		}
	}
	return s.record(b, answer)
}

// record enters a batch in the report.
func (s *Sender) record(b *source.Batch, answer api.ImportResponse) error {
	if b.Kind != "" {
		s.Report.add(b, answer)
	}

	s.pace.done += int64(b.Rows)
	for _, notes := range [][]api.ImportNote{b.Notes, b.ByKey(answer.Notes)} {
		for _, n := range notes {
			s.Report.note(n)
			if s.Options.Note != nil {
				if err := s.Options.Note(n); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// Send commits a batch exactly once. The request names the cursor that it follows, and its idempotency key makes each retry
// return the response of the attempt that was committed.
func (s *Sender) Send(ctx context.Context, r api.ImportRequest) (answer api.ImportResponse, err error) {
	r.Source = s.Options.Name
	r.After = s.State.Cursor
	r.OnConflict = s.Options.OnConflict
	r.DryRun = s.Options.DryRun
	r.IgnoreRateLimits = !s.Options.RateLimits && len(r.Clients) > 0
	r.MostSuspended = max(r.MostSuspended, s.Options.MostSuspended)
	r.KeepFactorOwners = s.keepFactorOwners && len(r.Users) > 0
	r.StrictFactors = s.strictFactors
	r.ExactRoles = s.Source != nil && s.Source.Exported && len(r.Users) > 0
	r.KeysEndForGood = s.Source != nil && s.Source.Exported && slices.ContainsFunc(r.Deleted, IsAPIKey)
	if len(r.Users)+len(r.Groups) > 0 && s.barsAdministrators() {
		r.Administrators = new(false)
	}

	remembers := s.Source != nil
	if remembers && !r.OnlyCredentials && len(r.Users)+len(r.RefusedUsers) > 0 && !s.Source.Tables[schema.Users].Reads("password_changed_at") {
		r.UndatedPasswords = true
	}
	if remembers && s.Options.ConfirmsCopy && s.State.ConfirmedCopy != s.Source.Location() {
		r.ConfirmedCopy = s.Source.Location()
	}

	if remembers && s.Source.Doubt() == nil && !s.Source.SkipsMisfits {
		if record := s.Source.Draft.Record(s.Options.Sessions); record != s.State.Restrictions {
			r.Restrictions = &record
		}
	}

	keepsCursor := len(r.BlockedUsers)+len(r.BlockedClients)+len(r.Paused)+len(r.Exported) > 0 || r.Sync != nil
	if r.Cursor == r.After && !r.DryRun && !keepsCursor {
		return answer, nil // the batch has only unrepresentable rows, which come before the first valid ID
	}

	notes, err := s.keepOwnScopes(ctx, r.Roles)
	if err != nil {
		return answer, err
	}

	groupNotes, err := s.noteSharedGroups(ctx, r.Groups)
	if err != nil {
		return answer, err
	}
	if err := s.announceSuspensions(ctx, &r); err != nil {
		return answer, err
	}

	answer, err = s.commit(ctx, r)
	var refused *client.Error
	if errors.As(err, &refused) && refused.Status == http.StatusConflict {
		if now, problem := s.Ask(ctx); problem == nil && now.Cursor != r.After && !r.DryRun {
			return answer, ErrElsewhere
		}
	}

	if err != nil {
		return answer, s.Refusal(err)
	}

	answer.Notes = slices.Concat(answer.Notes, notes, groupNotes)
	if r.DryRun {
		answer.Notes = slices.DeleteFunc(answer.Notes, arisesOnlyInDryRun)
		return answer, nil
	}

	if r.StrictFactors != nil {
		s.State.StrictFactors = *r.StrictFactors
		s.strictFactors = nil
	}
	if r.Restrictions != nil {
		s.State.Restrictions = *r.Restrictions
	}

	s.State.Cursor = r.Cursor
	s.State.ConfirmedCopy = cmp.Or(r.ConfirmedCopy, s.State.ConfirmedCopy)
	s.State.Created += int64(answer.Created)
	s.State.Updated += int64(answer.Updated)
	s.State.Unchanged += int64(answer.Unchanged)
	s.State.Deleted += int64(answer.Deleted)
	s.State.Refused += int64(answer.Refused)
	return answer, nil
}

// arisesOnlyInDryRun tells whether a note arises only in a dry run, which has not stored the roles, scopes or groups that a row refers to.
// The reader reports references that are broken in the source itself.
func arisesOnlyInDryRun(n api.ImportNote) bool {
	isReference := slices.Contains([]string{"roles", "scopes", "groups", "parents", "allowed_groups"}, n.Field)
	return isReference && n.Outcome != api.ImportRefused && n.Kind != schema.APIKeys.Kind // see keyContext
}

// Refusal adds advice to an error of the cluster.
func (s *Sender) Refusal(err error) error {
	var refused *client.Error
	switch {
	case !errors.As(err, &refused):
	case refused.Status == http.StatusUnauthorized:
		return fmt.Errorf("%w. To continue, sign in and run the command again", err)
	case slices.ContainsFunc(refused.Details, mayBeUnknownToNode):
		return fmt.Errorf("%w. If the nodes run an older release than this command, upgrade them first, "+
			"or run the import again with the program of their release", err)
	}
	return err
}

// mayBeUnknownToNode tells whether a field is one that the last release names when it refuses a newer request.
func mayBeUnknownToNode(p api.FieldProblem) bool {
	return slices.Contains([]string{"users", "refused_users", "paused", "exported", "api_keys", "kind"}, p.Field)
}

// WithRetries tries the nodes in turn until one responds or s.waits has passed. When the context ends, a request in flight
// gets a grace period, so that its response is not lost. A wrong address or certificate of all nodes is an error at
// once, unless the cluster has answered before: the name of a container, for example, is gone while it restarts.
func (s *Sender) WithRetries(ctx context.Context, use func(context.Context, *client.Client) error) error {
	var since time.Time
	wrongNodes := map[int]bool{}
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		patient, forget := grace.Extend(ctx)
		limited, cancel := context.WithTimeout(patient, sendTimeout)
		err := use(limited, s.Options.Nodes[s.node])
		cancel()
		forget()

		s.hasAnswered = s.hasAnswered || err == nil
		if err == nil || ctx.Err() != nil || !isRetryable(err) {
			return err
		}

		if client.IsIncurable(err) && !s.hasAnswered {
			wrongNodes[s.node] = true
		}
		if len(wrongNodes) == len(s.Options.Nodes) {
			return err
		}

		if since.IsZero() {
			since = time.Now()
			s.Options.Say("The cluster is not responding. Retrying.")
		}
		if time.Since(since) > s.Waits {
			return fmt.Errorf("the cluster is not responding (%w). Run the command again when the cluster is available", err)
		}

		s.node = (s.node + 1) % len(s.Options.Nodes)
		if err := wait.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// isRetryable tells whether the same request may succeed at another node, or later.
func isRetryable(err error) bool {
	var answer *client.Error
	if !errors.As(err, &answer) {
		return true // no answer at all
	}

	switch answer.Status {
	case http.StatusTooManyRequests, http.StatusRequestTimeout:
		return true
	}
	return answer.Status >= http.StatusInternalServerError
}

// SyncCursor begins the cursor of a sync.
const SyncCursor = "sync "
