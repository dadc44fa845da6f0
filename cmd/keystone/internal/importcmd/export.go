package importcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/text/plural"
	"github.com/keystone-auth/keystone/store"
)

// exportOptions are the flags of keystone export.
type exportOptions struct {
	overwrite, follow, apps, factors, accounts, json bool
	every                                            string
}

// ExportCommand is keystone export.
func ExportCommand() *cobra.Command {
	var o exportOptions
	cmd := cli.JSONFlag(operator.Command(databaseFlag(&cobra.Command{
		Use:   "export",
		Short: "Export everything to a PostgreSQL database",
		Long: `Writes a consistent copy of the cluster's data into a PostgreSQL database (14 or newer). The command creates the tables
users, roles, scopes, service_clients, user_sessions and refresh_tokens, and the join tables between them. The page
"PostgreSQL schema" in the documentation describes these tables. Other data, such as the audit log, goes into tables
whose names begin with "keystone_". The command "keystone import" can read the users, roles, scopes and clients back
from an export.

If the database already contains an export, only the differences are written. To replace rows that did not come from an
export, add --overwrite. Everything happens in one transaction, so other programs that read the database see either the
complete old copy or the complete new copy.

The export does not contain signing keys, refresh tokens that Keystone issued, or links that Keystone sent by email,
such as password reset links. To save these too, use "keystone backup". The table refresh_tokens contains only tokens
that you imported from another system and that are still valid.

Usernames are written in lower case. Passwords are written as hashes. Client secrets are written as SHA-256 hashes that
are marked with {keystone-sha256}. Anybody who can read the database can try to guess passwords, so protect the database
as carefully as a backup.

Use --authenticator-apps if people should keep using their authenticator apps after a move to another system. The table
authenticator_apps then contains the apps' secrets in plain text. Anybody who reads that table can generate everybody's
codes, so delete the table as soon as the other system has imported the secrets. The next export without the flag also
deletes the table. You can use this flag only on the machine of a node, and the audit log records its use.

The flag --second-factors includes --authenticator-apps. It also exports passkeys, hashed recovery codes, and email and
SMS factors.

The flag --connected-accounts exports the links between users and their accounts at identity providers.

With --follow the command keeps running and writes every later change. The temporary folder ($TMPDIR) needs about as
much free space as the node's database (the state file). With --follow, it needs twice as much.`,
		Example: `  keystone export --to postgres://keystone@db.example.org/reports
  DATABASE_URL_FILE=/run/secrets/database keystone export --follow --every 1m`,
		Args: cli.KnownCommand,
	}, "to", "write to this database")))
	flags := cmd.Flags()
	flags.BoolVar(&o.overwrite, "overwrite", false, "export even if the database already contains other data or a newer export. Existing rows are then replaced or deleted")
	flags.BoolVar(&o.apps, "authenticator-apps", false, "export the secrets of authenticator apps in plain text, for another system")
	flags.BoolVar(&o.factors, "second-factors", false, "export all second factors, including the plain-text secrets that --authenticator-apps exports")
	flags.BoolVar(&o.accounts, "connected-accounts", false, "export the links between users and their accounts at identity providers, such as Google")
	flags.BoolVar(&o.follow, "follow", false, "keep running, and update the database whenever the cluster's data changes")
	flags.StringVar(&o.every, "every", "30s", "with --follow: how often to look for changes")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		o.json, _ = cmd.Flags().GetBool("json")
		every, err := time.ParseDuration(o.every)
		if err != nil || every < time.Second || every > 24*time.Hour {
			return cli.BadValue("every", "must be a time from 1s to 24h, such as 30s")
		}
		if o.apps || o.factors {
			if elsewhere, _ := cmd.Flags().GetString("url"); elsewhere != "" || o.follow {
				return secretsRefusal(o)
			}
			fmt.Fprintln(cmd.ErrOrStderr(), "warning: the table authenticator_apps will contain secrets in plain text: delete the table as soon as the other system has imported the secrets")
		}
		url, err := databaseOf(cmd, "to")
		if err != nil {
			return err
		}
		ctx, stop := untilInterrupted(cmd)
		defer stop()
		// The usual time limit of commands does not apply, because there may be much data to write.
		return operator.Run(cmd, func(_ context.Context, c *client.Client) error { return runExport(ctx, cmd, c, url, every, o) })
	}
	cmd.AddCommand(schemaCommand())
	return cmd
}

// secretsRefusal names the two flags that conflict when secrets are exported remotely or continuously.
func secretsRefusal(o exportOptions) error {
	secrets, other := "--authenticator-apps", "--url"
	if o.factors {
		secrets = "--second-factors"
	}
	if o.follow {
		other = "--follow"
	}
	return fmt.Errorf("%s cannot be used with %s, because it exports secrets in plain text. Run the export on a node's machine, without %[2]s", secrets, other)
}

func runExport(ctx context.Context, cmd *cobra.Command, c *client.Client, url string, every time.Duration, o exportOptions) error {
	live := cli.NewLiveLine(cmd.ErrOrStderr())
	defer live.End()

	options := export.Options{
		Overwrite:         o.overwrite,
		SecondFactors:     o.factors,
		ConnectedAccounts: o.accounts,
		Progress:          showRowsDone(live, "written"),
	}
	if o.apps || o.factors {
		options.Apps = c
	}

	if !o.follow {
		snapshot, err := takeSnapshot(ctx, c)
		if err != nil {
			return err
		}
		defer func() { _ = snapshot.Store.Close() }()

		report, err := export.Run(ctx, url, snapshot, options)
		live.End()

		if err != nil {
			return err
		}

		cli.Announce(cmd, "Exported the data of the cluster to the database.")
		if o.overwrite {
			noteWayBack(ctx, cmd, c, url)
		}

		noteOmissions(cmd, snapshot, o)
		noteOverwrittenLimits(cmd, report)
		return printExport(cmd, report)
	}

	out := cmd.OutOrStdout()
	var first sync.Once
	f := export.Follower{
		URL:     url,
		Every:   every,
		Options: options,
		Take: func(ctx context.Context) (*export.Snapshot, error) {
			snapshot, err := takeSnapshot(ctx, c)
			if err == nil {
				first.Do(func() { noteUnusableAccess(cmd, snapshot) })
			}
			return snapshot, err
		},
		Moved: func(ctx context.Context, since *export.Snapshot) (bool, error) {
			return hasChangedSince(ctx, c, since)
		},
		Trouble: func(err error) { live.Say(cli.Scrub(config.Sentence(err))) },
		Done: func(r *export.Report) {
			live.End()
			noteOverwrittenLimits(cmd, r)

			switch {
			case o.json:
				_ = json.NewEncoder(out).Encode(r)
			case r.Changed():
				fmt.Fprintf(out, "%s  exported the changes up to Raft log %s\n",
					r.At.Local().Format(time.DateTime), exportTotals(r))
			}
		},
	}
	return f.Run(ctx)
}

// noteWayBack prepares a second switch to this cluster, if the export has overwritten the source of an import. The
// export itself has succeeded, so a failure is a warning.
func noteWayBack(ctx context.Context, cmd *cobra.Command, c *client.Client, url string) {
	if err := importer.NoteExport(ctx, url, c); err != nil {
		cli.PrintWrapped(cmd.ErrOrStderr(), "warning: ", "Keystone could not record the export ("+
			cli.Scrub(err.Error())+"). If this cluster was imported from that database, repeat the export before you import it again.")
	}
}

// takeSnapshot fetches a copy of the state. The file is unlinked as soon as it is open, so that it disappears when this
// process ends, even after a crash.
func takeSnapshot(ctx context.Context, c *client.Client) (*export.Snapshot, error) {
	folder, err := os.MkdirTemp("", "keystone-copy-")
	if err != nil {
		return nil, fmt.Errorf("can't store a temporary copy of the cluster's data (set TMPDIR to another folder): %w", err)
	}
	defer func() { _ = os.RemoveAll(folder) }()

	from, into := io.Pipe()
	go func() { into.CloseWithError(c.CopyState(ctx, into)) }()
	unpacked, err := backup.Unpack(from, folder)
	from.CloseWithError(err) // ends the request if the response was not read completely

	if err != nil {
		return nil, fmt.Errorf("can't get a copy of the cluster's data: %w", err)
	}

	opened, err := store.OpenReadOnly(unpacked.Path)
	if err != nil {
		return nil, err
	}
	return &export.Snapshot{Store: opened, ClusterID: unpacked.Meta.ClusterID, StateHash: unpacked.Meta.StateHash}, nil
}

// hasChangedSince reports whether the cluster's data has changed since the snapshot. The audit entries about taking that
// snapshot don't count.
func hasChangedSince(ctx context.Context, c *client.Client, since *export.Snapshot) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, operator.AskTimeout)
	defer cancel()

	status, err := c.Cluster(ctx)
	if err != nil {
		return false, err
	}

	var hash string
	var index uint64
	for _, n := range status.Nodes {
		if n.StateHashIndex > index {
			hash, index = n.StateHash, n.StateHashIndex
		}
	}

	meta, err := since.Store.Meta()
	isSameHistory := status.ClusterID == since.ClusterID && index >= meta.Index
	isIdle := isSameHistory && status.UnchangedSince > 0 && status.UnchangedSince <= meta.Index
	return hash != since.StateHash && !isIdle, err
}

func exportTotals(r *export.Report) string {
	var inserted, updated, deleted int64
	for _, t := range r.Tables {
		inserted, updated, deleted = inserted+t.Inserted, updated+t.Updated, deleted+t.Deleted
	}
	return fmt.Sprintf("index %d: %d rows inserted, %d updated, %d deleted, in %.1f s", r.Index, inserted, updated, deleted, r.Seconds)
}

func printExport(cmd *cobra.Command, r *export.Report) error {
	if r.LostApps > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s not in the export. The cluster was restored with a different cluster secret, "+
			"so app secrets from before the restore cannot be decrypted\n", plural.Count(r.LostApps, "authenticator app is", "authenticator apps are"))
	}

	var rows []table.Row
	for _, t := range r.Tables {
		rows = append(rows, table.Row{t.Table, t.Read, t.Inserted, t.Updated, t.Deleted})
	}

	if err := cli.Present(cmd, r, table.Row{"table", "read", "inserted", "updated", "deleted"}, rows); err != nil {
		return err
	}
	if asJSON, _ := cmd.Flags().GetBool("json"); !asJSON {
		fmt.Fprintf(cmd.OutOrStdout(), "The export contains the cluster's data as of %s, up to Raft log %s\n",
			r.At.Local().Format(time.DateTime), exportTotals(r))
	}
	return nil
}

// noteOmissions names the ways to sign in that people would lose in a system that is filled from this export.
func noteOmissions(cmd *cobra.Command, snapshot *export.Snapshot, o exportOptions) {
	meta, _ := snapshot.Store.Meta() // the export has just read it
	if meta.Rows["factors"] > 0 && !o.factors && !o.apps {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: second factors are not in this export: to include them, add --second-factors")
	}
	if meta.Rows["links"] > 0 && !o.accounts {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: this export does not say which users are linked to accounts at identity providers, such as Google: to include these links, add --connected-accounts")
	}
	noteUnusableAccess(cmd, snapshot)
}

func noteUnusableAccess(cmd *cobra.Command, snapshot *export.Snapshot) {
	notes, _ := snapshot.UnusableElsewhere() // the export itself reports a snapshot that can't be read
	for _, note := range notes {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: "+note)
	}
}

func noteOverwrittenLimits(cmd *cobra.Command, r *export.Report) {
	for _, l := range r.OverwrittenLimits {
		fmt.Fprintf(cmd.ErrOrStderr(),
			"note: the rate limits of the client %q were %d a minute and %d an hour, and are overwritten with %d and %d\n",
			l.ClientID, l.OldPerMinute, l.OldPerHour, l.NewPerMinute, l.NewPerHour)
	}
}
