package follow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
)

// The ways to follow a source.
const (
	Auto    = "auto"    // logical where the source allows it, else polling
	Logical = "logical" // by logical replication
	Polling = "polling" // by updated_at, and by comparing all rows from time to time
)

// Options say how a source is followed. DryRun, Restart and Progress are ignored.
type Options struct {
	importer.Options
	Method       string
	Slot         string        // "" = made from Name
	Publication  string        // "" = DefaultPublication
	MaxSlotBytes int64         // how many bytes of log the source may retain for the slot
	Every        time.Duration // between two polls
	FullEvery    time.Duration // between two comparisons of everything, when polling
	Overlap      time.Duration // how long after its updated_at a change may be committed
	MaxDeleted   int           // how many rows of a table may be deleted in one step; 0 = a share of them
	UntilIdle    bool          // end when the cluster has caught up
	// DeleteMissing deletes all missing rows, which would otherwise be paused.
	DeleteMissing bool
	// Confirmed allows, once, the deletions that a [MassDeletionError] has reported. It has the number of rows by
	// table.
	Confirmed map[string]int
	// UnconfirmedCopy says that the import began with a database at another location. So this database may be an
	// outdated copy that lacks users.
	UnconfirmedCopy bool
	// CopyDoubt, if not nil, says why such a database must give nobody access.
	CopyDoubt error
	// Status is called after any progress, and once a second.
	Status func(Status)
	// ReviewEvery is the time between two searches for new tables and new profile entries; 0 = FullEvery. A sync may
	// also take that long to retry a refused row, or to delete a user whose time is over.
	ReviewEvery time.Duration
	// DeleteAfter is how long a user whose row is gone from a plain table stays suspended; 0 = iam.SuspensionTime.
	DeleteAfter time.Duration
	// Reopen, if not nil, makes a continuous sync start over after a failure. It opens the source as a new run would, and updates
	// the options about copies.
	Reopen func(context.Context, *Options) (*importer.Source, error)
	// RenewsSlot makes such a sync also start over after it has dropped an overgrown slot.
	RenewsSlot bool
}

// guardEvery is how often the guard checks the replication slot.
const guardEvery = time.Second

// syncer follows a source.
type syncer struct {
	source *importer.Source
	o      Options
	send   *importer.Sender
	read   *source.Reader
	system string    // id of the source's server
	kept   syncPlace // the position that is stored in the cluster
	part   int       // numbers the requests, so that no two have the same cursor
	retry  map[source.RowKey]bool
	held   map[string][]string // by kind; see holdDeletions
	worked time.Time           // when the source last answered
	status statusBoard
	seen   *seen // when polling

	imported           map[*schema.Table]int // a lower bound on the rows that the cluster has from the source
	createdPublication bool                  // in this run
	publicationChecked time.Time             // see checkPublicationWhenDue
	tablesReviewed     time.Time             // see reviewTablesWhenDue
	leaversReviewed    time.Time             // see deleteLeaversWhenDue

	polls, comparisons, keyPolls pacer

	keyMarks    map[string]string // see pollKeys
	nextKeyPoll time.Time         // see stopLostKeysWhenDue

	tag         string // of this run; see syncPlace
	startedOver bool
	isFailing   bool // until it has caught up again
	lastFailure string
	isDisplaced bool                  // a report has found that another run has moved the cursor
	failedRows  map[source.RowID]bool // see Status.FailedRows
	missesBlock atomic.Bool           // see FindUnappliedBlock

	doubts          map[string]error // by kinds such as iam.SyncDoubtsCopy
	heldBack        bool             // the cluster may lack changes; true until all rows are sent without a doubt
	nextComparison  time.Time        // when to compare all rows next
	deletionsWait   bool             // users are suspended because too many rows were gone, in this run or the last
	refusedDeletion error            // the *MassDeletionError of the last comparison
	truncated       []*source.Table  // truncated tables that may still be empty
	truncation      error            // describes the last truncation
	warned          map[string]bool
	reported        api.ImportSync
	reportedAt      time.Time
}

// SlotName returns the default name of a sync's replication slot.
func SlotName(source string) string {
	plain := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r == '_' {
			return r
		}
		return '_'
	}, strings.ToLower(source))
	return "keystone_" + plain[:min(len(plain), 54)] // names have 63 bytes
}

// Sync keeps the cluster up to date with the source. It runs until the context ends, which is not an error, or with
// UntilIdle until the cluster has caught up.
func Sync(ctx context.Context, s *importer.Source, o Options) error {
	y := newSyncer(s, o)
	err := y.begin(ctx)
	if err == nil {
		err = y.runUntilStopped(ctx)
		y.reportEnd(ctx, err != nil && ctx.Err() == nil)
	}

	y.read.Disconnect(ctx)
	y.tell()

	if ctx.Err() != nil {
		return nil //nolint:nilerr // what the end of the context broke off goes on from there
	}
	return cmp.Or(err, y.doubtsAsError())
}

func newSyncer(s *importer.Source, o Options) *syncer {
	s.SetName(o.Name)
	o.RateLimits = o.RateLimits || s.Exported
	o.ReviewEvery = cmp.Or(o.ReviewEvery, o.FullEvery)
	o.DeleteAfter = cmp.Or(o.DeleteAfter, iam.SuspensionTime)
	if o.Slot == "" {
		o.Slot = SlotName(o.Name)
	}
	if o.Publication == "" {
		o.Publication = DefaultPublication
	}

	// Serialize the callbacks, because both the sync loop and the guard call them.
	var one sync.Mutex
	if say := o.Say; say != nil {
		o.Say = func(text string) {
			one.Lock()
			defer one.Unlock()
			say(text)
		}
	}

	if status := o.Status; status != nil {
		o.Status = func(s Status) {
			one.Lock()
			defer one.Unlock()
			status(s)
		}
	}

	o.Confirmed = maps.Clone(o.Confirmed)
	return &syncer{
		source:     s,
		o:          o,
		retry:      map[source.RowKey]bool{},
		held:       map[string][]string{},
		imported:   map[*schema.Table]int{},
		doubts:     map[string]error{},
		warned:     map[string]bool{},
		failedRows: map[source.RowID]bool{},
		tag:        newRunTag(o.UntilIdle),
		send:       &importer.Sender{Options: o.Options, Report: &importer.Report{}, Source: s, Waits: min(o.Patience, importer.FirstResponseWait)},
		read:       &source.Reader{Source: s.Database, Sessions: o.Sessions, Keyed: true, Rows: o.Batch, Patience: o.Patience, Say: o.Say},
	}
}

// resume asks the cluster where the last sync or import has ended.
func (y *syncer) resume(ctx context.Context) (err error) {
	if y.send.State, err = y.send.Ask(ctx); err != nil {
		return err
	}

	y.send.Waits = y.o.Patience
	cursor := y.send.State.Cursor
	y.kept, y.part = parsePlace(cursor)
	if y.kept.phase == "" && cursor != "" && cursor != source.Ended {
		return errors.New("the import of this source has not finished: run keystone import until it completes, and then keystone sync")
	}

	if err := y.send.CheckPermissions(ctx); err != nil {
		return err
	}

	last := cmp.Or(y.send.State.Sync, &api.ImportSync{})
	y.deletionsWait = slices.Contains(last.Doubts, iam.SyncDoubtsDeletion) || len(y.o.Confirmed) > 0
	return nil
}

// begin finds the doubts with which the sync starts.
func (y *syncer) begin(ctx context.Context) (err error) {
	if err := y.resume(ctx); err != nil {
		return err
	}
	if y.source.Vanished, err = y.send.DoubtVanished(ctx); err != nil {
		return err
	}
	y.setDoubt(iam.SyncDoubtsRestriction, y.source.Doubt())
	return y.chooseStart(ctx)
}

// chooseStart decides whether the sync can continue from its stored position.
func (y *syncer) chooseStart(ctx context.Context) error {
	y.setDoubt(iam.SyncDoubtsCopy, y.o.CopyDoubt)
	y.warnOfQuestions(y.source.Draft.OpenQuestions())

	if (y.o.DeleteMissing || y.heldBack) && y.kept.phase == following {
		y.kept = syncPlace{} // only a comparison finds the missing users
	}

	hasOtherMapping := !y.source.Draft.Given.IsEmpty() && !y.source.Draft.HasWorkedFor(y.send.State.Restrictions)
	if hasOtherMapping && y.kept.phase != "" {
		y.kept.phase = polling // another mapping applies to the unchanged rows too
	}
	return y.reconsiderBrake(ctx)
}

func (y *syncer) run(ctx context.Context) error {
	watched := y.source.Draft
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		y.watchProfile(groupCtx, watched)
		return nil
	})

	group.Go(func() error {
		y.watchNewColumns(groupCtx, watched)
		return nil
	})

	group.Go(func() error { return y.replicateOrPoll(groupCtx) })
	return group.Wait()
}

func (y *syncer) replicateOrPoll(ctx context.Context) error {
	y.send.ChooseFactorRule(y.source)
	why := "you chose polling"
	if y.o.Method != Polling {
		fresh, err := y.prepare(ctx)
		if err == nil {
			err = y.logical(ctx, fresh)
		} else if y.createdPublication {
			y.withdraw(ctx, true)
		}

		var cannot *unfit
		if !errors.As(err, &cannot) {
			return err
		}

		if y.o.Method == Logical {
			y.withdraw(ctx, y.createdPublication)
			return source.FinalError{Err: fmt.Errorf("the sync cannot use logical replication, because %w. To sync without replication, use --method polling", err)}
		}

		why = cannot.why
	}

	y.withdraw(ctx, y.o.Method != Polling)
	quick := "Keystone checks the column updated_at for changes every " + y.o.Every.String() + ". "
	if users := y.source.Tables[schema.Users]; !users.Reads("updated_at") || !users.IsTime(users.At["updated_at"]) {
		quick = "The users have no timestamp updated_at, so a ban or a new password can take " + y.o.FullEvery.String() + " to arrive. "
	}

	if y.source.Tables[schema.APIKeys] != nil {
		quick += "It checks all API keys every " + y.o.Every.String() + ". "
	}

	y.o.Say("The sync uses polling. " + quick +
		"To find deleted rows and changed assignments (such as a user's roles), Keystone compares all data every " + y.o.FullEvery.String() + ". " +
		"Logical replication is not used, because " + why + ".")
	return y.poll(ctx)
}

// prepare ensures that a publication and a slot exist. If the cluster can't resume from the slot, fresh says why,
// and the whole source must be read again first.
func (y *syncer) prepare(ctx context.Context) (fresh string, err error) {
	err = y.withRetries(ctx, func() error {
		conn, err := postgres.Dial(ctx, y.source.Config)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()

		if err := source.CheckAllRowsVisible(ctx, conn, y.source.Followed(y.o.Sessions)...); err != nil {
			return err
		}
		if y.system, err = checkReplication(ctx, y.source.Database, conn, y.o.Sessions); err != nil {
			return err
		}

		changed, err := y.publish(ctx, conn)
		if err != nil {
			return err
		}

		fresh, err = y.slot(ctx, conn, changed)
		return err
	})
	return fresh, err
}

// slot ensures that the slot exists. If the cluster can't resume from its last position, fresh says why.
func (y *syncer) slot(ctx context.Context, conn *pgx.Conn, republished bool) (fresh string, err error) {
	is, err := slotOf(ctx, conn, y.o.Slot)
	if err != nil {
		return "", err
	}
	if is.exists && !is.ours {
		return "", fmt.Errorf("the replication slot %s exists, but was not created by keystone sync: choose another slot with --slot", y.o.Slot)
	}
	if why := is.endangered(y.o.MaxSlotBytes); is.exists && why != "" {
		return "", y.giveUp(ctx, &slotError{why})
	}

	if is.exists && republished { // the slot lacks the earlier changes of the newly published tables
		if _, err := dropSlot(ctx, y.source.Database, y.o.Slot); err != nil {
			return "", err
		}
		is.exists = false
	}

	if !is.exists {
		y.o.Say("Creating the replication slot " + y.o.Slot + ". This waits for running transactions at the source to finish.")
		if err := y.makeSlot(ctx, conn); err != nil {
			return "", err
		}
		if is, err = slotOf(ctx, conn, y.o.Slot); err != nil {
			return "", err
		}

		fresh = "replication has only just been set up and does not cover earlier changes"
	}

	same := y.kept.slot == y.o.Slot && y.kept.system == y.system
	switch {
	case fresh != "":
	case y.kept.phase == copying && same && y.kept.lsn == is.confirmed:
		return "the sync is resuming an unfinished copy", nil
	case y.kept.phase == polling && same:
		fresh = "the last run has held changes back, has had rows refused, or may have had another mapping"
	case y.kept.phase != following || !same:
		fresh = "Keystone has not used this replication slot before and may have missed changes"
	case is.confirmed > y.kept.lsn:
		fresh = "another program has read from the replication slot, so the sync has missed changes"
	default:
		return "", nil
	}

	y.kept = syncPlace{phase: copying, lsn: is.confirmed, slot: y.o.Slot, system: y.system}
	y.part = 0
	return fresh, nil
}

// makeSlot creates the slot. The source retains its log as soon as the creation begins, so the guard already runs.
func (y *syncer) makeSlot(ctx context.Context, conn *pgx.Conn) error {
	return y.guarded(ctx, func(ctx context.Context) error {
		return y.pollDuring(ctx, func(ctx context.Context) error { return createSlot(ctx, conn, y.o.Slot) })
	})
}

// guarded runs do while the guard protects the source's disk.
func (y *syncer) guarded(ctx context.Context, do func(context.Context) error) error {
	return runBeside(ctx, do, y.guard)
}

// runBeside runs two functions until the first one returns, or the second one fails.
func runBeside(ctx context.Context, do, beside func(context.Context) error) error {
	done := errors.New("done")
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		if err := do(groupCtx); err != nil {
			return err
		}
		return done // ends the other one
	})

	group.Go(func() error { return beside(groupCtx) })
	err := group.Wait()
	if errors.Is(err, done) {
		return nil
	}
	return err
}

// giveUp drops the slot to keep the source's disk from filling up.
func (y *syncer) giveUp(ctx context.Context, full *slotError) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*dropTimeout)
	defer cancel()
	if _, failed := dropSlot(ctx, y.source.Database, y.o.Slot); failed != nil {
		return fmt.Errorf("the sync has stopped, because %s. The sync could not drop its replication slot %s: %w. "+
			"Run \"keystone sync --drop\", or the source's disk may fill up", full.why, y.o.Slot, source.CauseOnly{Err: failed})
	}
	return full
}

// logical follows the slot, and guards the disk of the source meanwhile.
func (y *syncer) logical(ctx context.Context, fresh string) error {
	y.o.Say(fmt.Sprintf("The sync uses logical replication, with the slot %s and the publication %s.", y.o.Slot, y.o.Publication))
	y.status.set(func(s *Status) { s.Method, s.Phase, s.LSN = Logical, following, y.kept.lsn.String() })
	err := y.guarded(ctx, func(ctx context.Context) error {
		if fresh != "" {
			y.o.Say("Reading the whole source database, because " + fresh + ".")
			if err := y.copy(ctx); err != nil {
				return err
			}
		}
		return y.follow(ctx)
	})

	var full *slotError
	if errors.As(err, &full) {
		return y.giveUp(ctx, full)
	}
	return err
}

// slotError says that the slot had to be dropped, because its backlog was too large.
type slotError struct{ why string }

// Error implements error.
func (e *slotError) Error() string {
	return "the sync has stopped, because " + e.why + ". The sync dropped its replication slot to keep the source's disk from filling up. " +
		"Raise the limit on the backlog, or find out why the sync fell behind. Then run keystone import and keystone sync again"
}

// guard watches the slot's backlog until the context ends. It also watches the tables, which a migration may make unpublishable.
// It ignores connection errors: a source that is down fills no disk, and the sync loop notices the outage.
func (y *syncer) guard(ctx context.Context) error {
	var conn *pgx.Conn
	defer func() {
		if conn != nil {
			_ = conn.Close(context.WithoutCancel(ctx))
		}
	}()

	for ; ; y.tell() {
		var is slotState
		var err error
		if conn == nil {
			conn, err = postgres.Dial(ctx, y.source.Config)
		}
		if err == nil {
			is, err = slotOf(ctx, conn, y.o.Slot)
		}
		if err == nil {
			err = y.source.CheckExportTables(ctx, conn)
		}
		if err == nil {
			err = checkPublishable(ctx, y.source.Database, conn, y.o.Sessions)
		}
		if cannot := new(unfit); errors.As(err, &cannot) || errors.Is(err, source.ErrTablesChanged) {
			return err
		}
		if err != nil && conn != nil {
			_ = conn.Close(context.WithoutCancel(ctx))
			conn = nil
		}

		if err == nil {
			if why := is.endangered(y.o.MaxSlotBytes); why != "" && is.exists {
				return &slotError{why}
			}
			y.lag(is)
		}

		if err := wait.Sleep(ctx, guardEvery); err != nil {
			return err
		}
	}
}

// withRetries calls use, and retries while the source is unavailable, for up to Patience.
func (y *syncer) withRetries(ctx context.Context, use func() error) error {
	var since time.Time
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		err := use()
		var cannot *unfit
		if err == nil || ctx.Err() != nil || errors.As(err, &cannot) {
			return err
		}

		if !isTemporary(err) {
			return y.source.Explain(ctx, err)
		}
		if since.IsZero() || y.worked.After(since) { // the source has answered since the last failure
			since = time.Now()
			y.o.Say(whyRetrying(err))
		}

		if time.Since(since) > y.o.Patience {
			if isSlotInUse(err) {
				return source.FinalError{Err: y.source.Explain(ctx, err)}
			}
			return y.source.Explain(ctx, err)
		}

		if err := wait.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}
