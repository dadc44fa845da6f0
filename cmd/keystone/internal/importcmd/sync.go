package importcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
)

// syncPatience is how long a sync waits for a source or a cluster that has gone away, before that counts as a failure.
const syncPatience = 10 * time.Minute

// compareEvery is how often a polling sync compares all rows, unless --full-every is given.
const compareEvery = 30 * time.Second

// yieldedSyncIdles names a variable that makes a sync idle instead of exiting when another sync takes over. The Compose
// service sets it, because Docker would restart the sync whatever its exit code, and the new sync would take over
// again.
const yieldedSyncIdles = "YIELDED_SYNC_IDLES"

// SyncAlias is keystone sync. Cobra's own aliases can't lead into another group.
func SyncAlias() *cobra.Command {
	cmd := syncCommand()
	cmd.Hidden = true
	cmd.Short = `Same as "keystone import sync"`
	cmd.Long = cmd.Short + ".\n\n" + cmd.Long
	cmd.Example = strings.ReplaceAll(cmd.Example, "keystone import sync", "keystone sync")
	return cmd
}

func syncCommand() *cobra.Command {
	var run syncRun
	cmd := sourceFlags(operator.Command(&cobra.Command{
		Use:   "sync",
		Short: "Keep importing changes from a PostgreSQL database",
		Long: `Keeps copying changes from a PostgreSQL database to Keystone until you stop the command. Use it after "keystone import",
until everybody has moved to Keystone. A change that you make in Keystone is kept, unless the same field also changes in
the PostgreSQL database. If the command is interrupted, run it again. It continues where it stopped, even if you run it
on a different machine. After an outage or another import of the same database, it starts over by itself.

If possible, the command uses logical replication. The database then needs wal_level = logical, a role with REPLICATION,
and primary keys. The command creates a publication and a replication slot, reads all rows once, and then follows
PostgreSQL's write-ahead log. If any table is unsuitable for logical replication, the command says why and uses polling
for all tables. With --method logical, it stops with an error instead.

The command does not stop if the database looks wrong, as with an empty table, a new status column or unusually many
deleted rows (see --most-deleted). It keeps taking access away, holds back the doubtful changes, and deletes nobody. It
prints a warning, and "keystone doctor" reports the problem. With --until-idle, a run that holds changes back ends with an
error.

Because of the replication slot, the database keeps its write-ahead log until Keystone has read it. The log therefore
grows while this command is not running. While it runs, the command checks the size of the log. Above
--max-slot-bytes, it drops the slot, so that the disk does not fill up, and starts over. If you set that flag, it ends
with an error instead. Expect one gigabyte of log for every few million changed rows.

Without logical replication, the command polls the database. Every few seconds (--every), it reads the rows that have a
new value in the column updated_at. Every 30 seconds (see --full-every), it compares all rows, to find deleted rows and
changed roles.

If a row is missing, its user or client loses access, and its role, scope or group loses what the import gave it. They
come back with the row. A user who has been gone from a plain table for 30 days is deleted. With --until-idle, a refused
row makes the command fail, after it has copied the other rows.

When everybody has moved to Keystone, run keystone import sync --drop.`,
		Example: `  DATABASE_URL=postgres://app@db.example.org/app keystone import sync
  keystone import sync --from postgres://app@db.example.org/app --until-idle && keystone import verify --from postgres://app@db.example.org/app
  keystone import sync --method polling --every 10s --full-every 30m
  keystone import sync --drop`,
		Args: cobra.NoArgs,
	}))
	run.flags(cmd)
	addMostSuspendedFlag(cmd)
	addLatestCopyFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if err := run.check(); err != nil {
			return err
		}
		if run.s.MostSuspended, err = mostSuspended(cmd); err != nil {
			return err
		}
		return run.do(cmd)
	}
	return cmd
}

// syncRun is one run of keystone import sync.
type syncRun struct {
	importRun
	s           follow.Options
	drop, json  bool
	batch, most string
	slotBytes   string
	every, full string
	overlap     string
}

func (r *syncRun) flags(cmd *cobra.Command) {
	cmd.Flags().Lookup("url").Usage = "use the nodes at these addresses, comma-separated; needs a token in " + cli.TokenVariable + " or --token-file"
	f := cli.JSONFlag(cmd).Flags()
	f.StringVar(&r.s.Method, "method", follow.Auto, "how to find changes: \"logical\" (logical replication), \"polling\" (by the column updated_at), or \"auto\" (logical replication if possible)")
	f.StringVar(&r.s.Slot, "slot", "", "name of the PostgreSQL replication slot (default: keystone_NAME, where NAME is the name of the import)")
	f.StringVar(&r.s.Publication, "publication", follow.DefaultPublication, "PostgreSQL publication to use. Any publication other than the default must already exist")
	f.StringVar(&r.slotBytes, "max-slot-bytes", "1GiB", "maximum size of the write-ahead log that PostgreSQL keeps for the replication slot. Above this size, the command drops the slot. It then stops if you have set this flag, and otherwise starts over")
	f.BoolVar(&r.s.UntilIdle, "until-idle", false, "stop as soon as Keystone has caught up with the database")
	f.BoolVar(&r.s.DeleteMissing, "delete-missing", false, "delete the users, clients, roles, scopes and groups whose rows are missing, instead of pausing them")
	f.BoolVar(&r.drop, "drop", false, "remove the replication slot and the publication "+follow.DefaultPublication+" from the database, and exit without importing")
	f.StringVar(&r.every, "every", "5s", "with polling: time between requests for new rows")
	f.StringVar(&r.full, "full-every", "10m", "time between full checks, which look for new tables and values and, with polling, compare all rows. "+
		"Unless you set this flag, the rows are also compared every 30 seconds. Comparing takes at most a tenth of the time")

	f.StringVar(&r.overlap, "overlap", "1m", "with polling: how far back each poll looks for rows that were committed late. Set it longer than your slowest transaction")
	f.StringVar(&r.most, "most-deleted", "0", "if more rows than this are gone from a table at once, suspend their users and delete nothing. "+
		"With 0, the limit depends on the table's size: 10% up to 1,000 rows, 100 rows up to 2,000 rows, and 5% above that. Deleting 3 rows is then always allowed")

	f.BoolVar(&r.s.Sessions, "sessions", false, "also import the refresh tokens that are still valid, so that users stay signed in. "+
		"These tokens work only if the cluster uses JWT_ALGORITHM=HS256. Its JWT_SECRET_KEY and JWT_ISSUER must also match the source system's")

	f.BoolVar(&r.s.RateLimits, "rate-limits", false, rateLimitsUsage)
	f.StringVar(&r.s.OnConflict, "on-conflict", api.ConflictSkip, "what to do if a username, email address or client_id is already in use: \"skip\", \"rename\" or \"fail\"")
	f.StringVar(&r.s.Name, "name", "", "name under which Keystone saves the progress of this sync (default: derived from the database). If you gave keystone import a --name, use the same one")
	f.StringVar(&r.batch, "batch", "1000", "number of rows to send in each request, from 1 to 2000")
	cli.MarkNumbers(f, "most-deleted", "batch")
	f.StringVar(&r.notes, "report", "", "file to which notes about individual rows are appended, as JSON lines")
}

func (r *syncRun) check() (err error) {
	if r.s.Batch, err = cli.WholeNumber("batch", r.batch, 1, 2000); err != nil {
		return err
	}
	if r.s.MaxDeleted, err = cli.WholeNumber("most-deleted", r.most, 0, 1_000_000_000); err != nil {
		return err
	}
	if r.s.MaxSlotBytes, err = byteCount(r.slotBytes); err != nil {
		return fmt.Errorf("--max-slot-bytes %w", err)
	}

	for _, d := range []struct {
		flag, text string
		into       *time.Duration
	}{{"every", r.every, &r.s.Every}, {"full-every", r.full, &r.s.FullEvery}, {"overlap", r.overlap, &r.s.Overlap}} {
		if *d.into, err = time.ParseDuration(d.text); err != nil || *d.into < 100*time.Millisecond || *d.into > 24*time.Hour {
			return fmt.Errorf("--%s must be a time from 100ms to 24h, such as 30s", d.flag)
		}
	}

	if err := checkOnConflict(r.s.OnConflict); err != nil {
		return err
	}
	if !slices.Contains([]string{follow.Auto, follow.Logical, follow.Polling}, r.s.Method) {
		return cli.BadValue("method", "must be \"auto\", \"logical\" or \"polling\"")
	}
	if strings.Trim(r.s.Slot, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" || len(r.s.Slot) > 63 {
		return cli.BadValue("slot", "must be up to 63 lower-case letters, digits and underscores")
	}
	return nil
}

// byteCount reads a number of bytes, such as 512MiB.
func byteCount(text string) (int64, error) {
	number, unit := text, int64(1)
	for suffix, bytes := range map[string]int64{"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40} {
		if rest, ok := strings.CutSuffix(text, suffix); ok {
			number, unit = strings.TrimSpace(rest), bytes
		}
	}

	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n < 1 || n > (1<<50)/unit || n*unit < 1<<20 {
		return 0, errors.New("must be a size of at least 1MiB, such as 512MiB or 2GiB. The accepted units are KiB, MiB, GiB and TiB")
	}
	return n * unit, nil
}

func (r *syncRun) do(cmd *cobra.Command) (err error) {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	context.AfterFunc(ctx, stop) // a second Ctrl-C ends the program at once
	r.json, _ = cmd.Flags().GetBool("json")
	url, mapping, err := sourceOf(cmd)
	if err != nil {
		return err
	}
	if r.drop {
		return r.remove(ctx, cmd, url, mapping)
	}
	if r.s.Nodes, err = importNodes(cmd); err != nil {
		return err
	}

	closeNotes, err := r.openNotes()
	if err != nil {
		return err
	}
	defer closeNotes()

	live := cli.NewLiveLine(cmd.ErrOrStderr())
	show := &syncProgress{cmd: cmd, live: live, json: r.json}
	r.s.Note = r.o.Note
	r.s.Patience = syncPatience
	r.s.Say = live.Say
	r.s.Status = show.status

	r.s.ReviewEvery = r.s.FullEvery
	if !cmd.Flags().Changed("full-every") {
		r.s.FullEvery = compareEvery
	}

	r.s.RenewsSlot = !cmd.Flags().Changed("max-slot-bytes")
	r.s.Reopen = sourceReopener(cmd, url, mapping)
	source, err := follow.Open(ctx, url, mapping, r.s)
	live.End()

	if errors.Is(err, context.Canceled) && !r.s.UntilIdle {
		return nil
	}
	if err != nil {
		return err
	}

	r.nameSlot(source)
	if err := nameSync(ctx, cmd, source, &r.s); err != nil {
		return err
	}

	source.Draft.ReviewProfile(ctx)
	warnOfUselessSessions(ctx, cmd.ErrOrStderr(), r.s.Options)
	err = r.syncAsking(ctx, cmd, source, live)
	show.last(err == nil)

	if follow.HasYielded(err) && os.Getenv(yieldedSyncIdles) != "" {
		live.Say("Another sync has taken over. This one does nothing until you restart it.")
		<-ctx.Done()
	}
	if (err == nil || errors.As(err, new(*follow.MassDeletionError))) && show.method() == follow.Logical {
		live.Say("The sync has stopped, but the source database still has the replication slot " + r.s.Slot +
			". While nothing reads from the slot, the database's write-ahead log keeps growing. Run keystone import sync again, or remove the slot with keystone import sync --drop.")
	}
	if err == nil && r.s.UntilIdle {
		last := show.now
		return errors.Join(brakeError(last.RefusalEffects), refusedRowsError(last.FailedRows), heldBackError(last.InDoubt))
	}
	return err
}

// sourceReopener returns follow.Options.Reopen. It reads the mapping again, which an import may have changed.
func sourceReopener(cmd *cobra.Command, url string, first mapping.Mapping) func(context.Context, *follow.Options) (*importer.Source, error) {
	path, _ := cmd.Flags().GetString("mapping")
	name, _ := cmd.Flags().GetString("name")
	return func(ctx context.Context, o *follow.Options) (*importer.Source, error) {
		m := first
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() && info.Size() > 0 { // a pipe can't be read again
			if m, err = mapping.Read(path); err != nil {
				return nil, err
			}
			m.Schema = first.Schema
		}

		source, err := importer.OpenAgain(ctx, url, m)
		if err != nil {
			return nil, err
		}

		source.Draft.ReviewProfile(ctx)
		followed := o.Name
		o.Name = name
		o.CopyDoubt = nil
		if err := nameSync(ctx, cmd, source, o); err != nil {
			return nil, err
		}
		if o.Name != followed {
			return nil, fmt.Errorf("%s no longer has the users of the import %s", source.Where(), followed)
		}
		return source, nil
	}
}

// syncAsking runs the sync. If it stops at a mass deletion and somebody confirms that deletion, it runs again. No
// transaction is open at the source while the question waits.
func (r *syncRun) syncAsking(ctx context.Context, cmd *cobra.Command, source *importer.Source, live *cli.LiveLine) error {
	for {
		var deleted int64
		o := r.s
		o.Status = func(s follow.Status) {
			deleted = s.Deleted
			r.s.Status(s)
		}

		err := follow.Sync(ctx, source, o)
		live.End()
		var mass *follow.MassDeletionError
		if !errors.As(err, &mass) {
			return err
		}

		answer := make(chan error, 1)
		go func() {
			answer <- cli.Confirm(cmd, fmt.Sprintf("Keystone will delete or pause %d of the %d imported %s, because the source database no longer has them", mass.Gone, mass.Imported, mass.Table))
		}()

		select {
		case <-ctx.Done():
			return err
		case declined := <-answer:
			if declined != nil {
				return err
			}
		}

		if r.s.Confirmed == nil || deleted > 0 { // earlier answers are used up
			r.s.Confirmed = map[string]int{}
		}

		r.s.Confirmed[mass.Table] = mass.Gone
	}
}

// nameSlot chooses a name that --drop can find without asking a node.
func (r *syncRun) nameSlot(source *importer.Source) {
	r.s.Slot = cmp.Or(r.s.Slot, follow.SlotName(cmp.Or(r.s.Name, source.Name())))
}

// logEvery is how often a sync logs its status while nothing changes.
const logEvery = 30 * time.Second

// syncProgress shows the status of a sync. On a terminal, it keeps overwriting one line. With --json, it prints JSON.
// Otherwise it prints lines for a log.
type syncProgress struct {
	cmd  *cobra.Command
	live *cli.LiveLine
	json bool

	now  follow.Status
	told follow.Status
}

func (p *syncProgress) status(s follow.Status) {
	p.now = s
	if p.live.ShowsProgress() && !p.json {
		p.live.Show("%s", runningSyncLine(s))
		return
	}

	// Report a change after a second, and an unchanged status less often.
	since := s.At.Sub(p.told.At)
	changed := s.Phase != p.told.Phase || sumOf(s) != sumOf(p.told)
	if since >= logEvery || (since >= time.Second && changed) {
		p.tell()
	}
}

func sumOf(s follow.Status) int64 {
	return s.Transactions + s.Created + s.Updated + s.Unchanged + s.Deleted + s.Refused
}

func (p *syncProgress) tell() {
	p.told = p.now
	if p.json {
		_ = json.NewEncoder(p.cmd.OutOrStdout()).Encode(p.now)
		return
	}
	p.live.Say(p.now.At.Format(time.RFC3339) + "  " + runningSyncLine(p.now))
}

// last prints the final status.
func (p *syncProgress) last(succeeded bool) {
	if p.now.Method == "" {
		return
	}
	if p.json {
		p.tell()
		return
	}

	if succeeded {
		out := p.cmd.OutOrStdout()
		printRefusalEffects(out, p.now.RefusalEffects, false)
		fmt.Fprintln(out, syncSummary(p.now))
	}
}

func (p *syncProgress) method() string { return p.now.Method }

// syncSummary is the last status of a sync.
func syncSummary(s follow.Status) string {
	method, lag := "polling", fmt.Sprintf("%.1f seconds", s.LagSeconds)
	if s.Method == follow.Logical {
		method, lag = "logical replication", fmt.Sprintf("%s (%d bytes of write-ahead log)", lag, s.LagBytes)
	}

	progress := "Keystone was " + lag + " behind the database"
	if s.Phase == "copying" {
		progress = "It had not finished reading all rows"
	}

	return fmt.Sprintf("The sync has stopped. It used %s. %s. Rows: %d created, %d updated, %d unchanged, %d deleted, %d refused.",
		method, progress, s.Created, s.Updated, s.Unchanged, s.Deleted, s.Refused)
}

func runningSyncLine(s follow.Status) string {
	if s.PolledSecondsAgo == 0 {
		return syncLine(s)
	}
	return fmt.Sprintf("%s; last poll %.0f s ago", syncLine(s), s.PolledSecondsAgo)
}

func syncLine(s follow.Status) string {
	lag := fmt.Sprintf("up to %.1f s", s.LagSeconds)
	if s.Method == follow.Logical {
		lag = fmt.Sprintf("%d bytes, %.1f s", s.LagBytes, s.LagSeconds)
	}

	line := fmt.Sprintf("%s (%s), behind by %s; %d created, %d updated, %d unchanged, %d deleted, %d refused",
		s.Phase, s.Method, lag, s.Created, s.Updated, s.Unchanged, s.Deleted, s.Refused)
	if s.Suspended > 0 {
		line += fmt.Sprintf(", %d suspended", s.Suspended)
	}
	if s.InDoubt {
		line += "; some changes are held back"
	}
	return line
}
