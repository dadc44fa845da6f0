package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/setup"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/store"
)

// Command is keystone backup.
func Command() *cobra.Command {
	return cli.Group("backup", "Create, copy and verify backups",
		backupCreateCommand(), backupCopyCommand(), backupExtractCommand(), backupVerifyCommand(), backupListCommand())
}

func backupCreateCommand() *cobra.Command {
	var recipients []string
	var passphraseFile string
	var plain, force bool
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "create FILE",
		Short: "Back up a running cluster to an encrypted file",
		Long: `Gets a consistent copy of the cluster's data from a running node. The command compresses the copy and encrypts it in the
age file format. The node keeps working during the backup. The file gets its final name only when it is complete and
verified. With - as the FILE, the backup goes to standard output.

You can encrypt the backup with a passphrase or with public keys. Pass each public key of the encryption tool "age" with
--recipient. Any one of the matching private keys can then decrypt the backup. The passphrase comes from
--passphrase-file or KEYSTONE_BACKUP_PASSPHRASE. If you give neither a key nor a passphrase, the command asks for a
passphrase. With --plain, the backup is not encrypted. Anybody who can read the file can then try to guess passwords
from the hashes in it.

The signing keys in a backup are encrypted with the cluster secret, which no backup contains. So also run
"keystone recovery-kit create". If you use --url, your token needs the scope admin:backup.`,
		Example: `  keystone backup create monday.ksb --recipient age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kudx5u7ps2wu0fx
  keystone backup create monday.ksb --recipient ./recipients --recipient ./more-recipients
  keystone backup create monday.ksb --passphrase-file ./passphrase --url https://auth.example.org`,
		Args: cobra.ExactArgs(1),
	}))
	cmd.Flags().StringArrayVar(&recipients, "recipient", nil, "public key (age1…) for the encryption tool \"age\", or a file of such keys. Repeat the flag to add more keys. Any one of the matching private keys can decrypt the backup")
	cmd.Flags().StringVar(&passphraseFile, "passphrase-file", "", "encrypt with the passphrase in this file, or - for standard input")
	cmd.Flags().BoolVar(&plain, "plain", false, "do not encrypt")
	cmd.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if _, err := os.Lstat(args[0]); err == nil && !force {
			return fmt.Errorf("%s already exists: choose another name, or replace it with --force", args[0])
		}
		stdout, err := cli.TakeStdout(cmd, args[0])
		if err != nil {
			return err
		}
		lock, err := lockFor(cmd, recipients, passphraseFile, plain)
		if err != nil {
			return err
		}
		return operator.Run(cmd, func(_ context.Context, c *client.Client) error {
			var meta backup.Meta
			download := func(path string) (_ string, err error) {
				// The usual time limit of commands does not apply, because there may be much data to copy.
				meta, err = backup.Keep(path, lock, force, func(w io.Writer) error { return c.UnconfirmedBackup(cmd.Context(), w) })
				return path, err
			}
			if stdout == nil {
				_, err = download(args[0])
			} else {
				err = streamFile(stdout, func(folder string) (string, error) { return download(filepath.Join(folder, "new.ksb")) })
			}
			if err != nil {
				return fmt.Errorf("no backup was created: %w", err)
			}
			confirmDownload(cmd, c, meta)
			signature := backup.SignatureUnchecked
			if cli.Announce(cmd, "Wrote the backup to %s.", outputName(args[0])) {
				signature = "" // "not checked" would look like a fault, although the backup has just come from the node
			}
			return printBackup(cmd, args[0], backup.Report{Meta: meta, Encrypted: lock.Sealed(), Signature: signature})
		})
	}
	return cmd
}

// confirmDownload tells the cluster that a backup is safely stored.
func confirmDownload(cmd *cobra.Command, c *client.Client, meta backup.Meta) {
	ctx, cancel := context.WithTimeout(cmd.Context(), time.Minute)
	defer cancel()
	_, err := c.RecordSavedFile(ctx, api.SavedFile{Kind: api.SavedDownload, SecretFingerprint: meta.Fingerprint})
	if err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: keystone doctor will not know of this backup: %v\n", err)
	}
}

// lockFor chooses how a new backup is encrypted: for recipients, with a passphrase, or not at all.
func lockFor(cmd *cobra.Command, recipients []string, passphraseFile string, plain bool) (backup.Lock, error) {
	ways := 0
	for _, given := range []bool{len(recipients) > 0, passphraseFile != "", plain} {
		if given {
			ways++
		}
	}

	switch {
	case ways > 1:
		return backup.Lock{}, errors.New("--recipient, --passphrase-file and --plain exclude each other: use only one of them")
	case plain:
		return backup.Plain, nil
	case len(recipients) > 0:
		return backup.ForRecipients(recipients)
	}

	passphrase, err := cli.PassphraseFrom(cmd, passphraseFile, true)
	if err != nil {
		return backup.Lock{}, err
	}
	if backup.AsTyped(passphrase) != passphrase {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: the passphrase begins or ends with a space, or has an unusual encoding. Keep an exact copy, because typing it may not open the backup.")
	}
	return backup.ForPassphrase(passphrase)
}

func printBackup(cmd *cobra.Command, file string, r backup.Report) error {
	return cli.Present(cmd, r, table.Row{"backup", ""}, backupRows(file, r))
}

func backupRows(file string, r backup.Report) (rows []table.Row) {
	encrypted := "no"
	if r.Encrypted {
		encrypted = "yes"
	}

	for _, row := range [][2]any{
		{"file", file},
		{"made", r.Created.Format(time.RFC3339)},
		{"by", r.Node + ", Keystone " + r.Keystone},
		{"cluster", r.ClusterID},
		{"encrypted", encrypted},
		{"signature", r.Signature},
		{"log index", r.Index},
		{"epoch", r.Epoch},
		{"state hash", r.StateHash},
		{"state bytes", r.Bytes},
		{"users", r.Rows["users"]},
		{"clients", r.Rows["clients"]},
		{"roles", r.Rows["roles"]},
		{"scopes", r.Rows["scopes"]},
		{"sessions", r.Rows["sessions"]},
		{"audit entries", r.Rows["audit"]},
	} {
		if row[0] != "signature" || r.Signature != "" {
			rows = append(rows, table.Row{row[0], row[1]})
		}
	}

	if r.Later != nil {
		rows = append(rows, table.Row{"later changes", r.Later.Changes}, table.Row{"known until", r.Later.KnownUntil.Format(time.RFC3339)})
	}
	return rows
}

// scheduledBackupFolder is the folder in this node's configuration, or else the one in the cluster's schedule.
func scheduledBackupFolder(cmd *cobra.Command) (folder string, err error) {
	sources, err := config.NodeSources(cmd.Flags())
	if err != nil {
		return "", err
	}
	if own, err := sources.Find(config.Setting{Env: "KEYSTONE_BACKUP_DIR"}); err != nil || own.Text != "" {
		return own.Text, err
	}

	err = operator.OverSocket(cmd, func(ctx context.Context, c *client.Client) error {
		stored, err := c.Infrastructure(ctx)
		switch {
		case err != nil:
			return err
		case stored.NodeHasBackups:
			return errors.New("the node gets its backup folder from KEYSTONE_BACKUP_DIR, but that variable is not set in this shell")
		case stored.Backups == nil:
			return errors.New("no backups are scheduled")
		}

		folder = stored.Backups.Folder
		return nil
	})
	if daily := dailyBackupFolder(cmd); err != nil && daily != "" {
		return daily, nil
	}
	if err != nil {
		return "", fmt.Errorf("can't find the backup folder: %w. Give the folder as an argument, as in keystone backup list /var/backups/keystone", err)
	}
	return folder, nil
}

func backupListCommand() *cobra.Command {
	var k keyFlags
	cmd := cli.JSONFlag(&cobra.Command{
		Use:   "list [FOLDER]",
		Short: "List the scheduled backups, or the periods of the continuous backup",
		Long: `Lists the scheduled backups in a folder of this machine, newest first. By default, the command uses the folder from the
backup schedule, or else that of the daily backups.

With --kit, the command lists the periods that the continuous backup covers instead. That needs no running node. It checks
the signature and the checksum of each row, and fails if the newest changes can't be extracted.`,
		Example: `  keystone backup list
  keystone backup list /var/backups/keystone
  keystone backup list --kit ship.kit --passphrase-file ./phrase`,
		Args: cobra.MaximumNArgs(1),
	})
	config.AddFlags(cmd.Flags(), "config", "data")
	k.addKitFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("kit") && len(args) > 0 {
			return cli.BadValue("kit", "lists the continuous backup, and can't be combined with a folder")
		}
		if cmd.Flags().Changed("kit") {
			return listContinuousBackup(cmd, &k)
		}

		if len(args) == 0 {
			folder, err := scheduledBackupFolder(cmd)
			if err != nil {
				return err
			}
			args = []string{folder}
		}
		all, err := backup.List(args[0])
		if err != nil {
			return err
		}
		var rows []table.Row
		for _, f := range all {
			rows = append(rows, table.Row{f.Name, f.Created.Format(time.RFC3339), f.Index, f.Bytes, cmp.Or(f.ClusterID, "-")})
		}
		defer noteUnlistedBackups(cmd, args[0])
		return cli.Present(cmd, all, table.Row{"file", "made", "log index", "bytes", "cluster"}, rows)
	}
	return cmd
}

// noteUnlistedBackups names the backup files that keystone backup list leaves out.
func noteUnlistedBackups(cmd *cobra.Command, folder string) {
	const most = 10
	names := backup.Unscheduled(folder)
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON || len(names) == 0 {
		return
	}

	text := strings.Join(names[:min(len(names), most)], ", ")
	if len(names) > most {
		text += fmt.Sprintf(" and %d more", len(names)-most)
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "This list shows only scheduled backups. The folder also contains %s. To see the details of a backup, run keystone backup verify FILE.\n", text)
}

// RestoreCommand is keystone restore.
func RestoreCommand() *cobra.Command {
	var k keyFlags
	var options node.RestoreOptions
	cmd := cli.JSONFlag(&cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a backup into the empty data folder of one node",
		Long: `Restores a backup into an empty data folder. The whole backup is checked before anything is written. The result is a
cluster of one node.

With --kit, the command also creates the configuration and the cluster secret of this machine, and prints how to start
the node and how to add the others. Flags such as --name, --cluster and --http override the kit. Without a kit:

  1. Run this command on one node only. Give it the same node name, address and cluster secret as keystone serve.
  2. Start that node with the command that the restore prints.
  3. Start the other nodes with empty data folders and --join. If you used to start them with --initial, you can keep
     that flag instead.

All existing tokens, sessions and emailed links stop working, because the backup does not record which of them were
revoked later. Everybody has to sign in again, with the password they had at the time of the backup. API keys are
suspended until you resume them. The command lists everything that was revoked, suspended or lost, and what to do about
it.

A file from "keystone backup extract --until" knows which access was taken away later, and that access stays away. See
"keystone restore list". For any other file, the command stops if the continuous backup has newer data.

The signing keys are replaced, except for the shared HS256 key, if you use one. So services that verify HS256 tokens
themselves still accept the old tokens until those tokens expire.

If a restore fails, "keystone serve" refuses to start on that data folder, so that you don't get an empty cluster by
mistake.

Make sure that no node of the old cluster starts again. Otherwise two separate clusters run with the same cluster ID.

With --force-new-cluster, the result is a separate cluster with a new ID. If you give no cluster secret with this flag,
the command creates a new secret.

You need --force-new-cluster if you don't have the cluster secret with which the backup was made. Keystone then cannot
check who made the backup, so restore only backups that you trust.`,
		Example: `  keystone restore monday.ksb --kit ship.kit
  keystone restore monday.ksb --identity ./identity --name a --cluster 10.0.0.7:7400 --data /var/lib/keystone
  keystone restore monday.ksb --passphrase-file ./passphrase --force-new-cluster --data ./copy-of-production`,
		Args: cobra.ExactArgs(1),
	})
	config.AddFlags(cmd.Flags())
	k.add(cmd)
	AddResetDatesFlag(cmd, &options.ResetFutureDates)
	cmd.Flags().BoolVar(&options.NewCluster, "force-new-cluster", false, "restore as a separate cluster with a new ID. Needed if the backup was made with another cluster secret")
	cmd.Flags().String("shared-address", "", "with --kit: the shared address in the new network, such as 10.0.0.10/24, or none (default: as in the kit)")
	cmd.Flags().String("time", "", "with --kit: local or system, as for keystone init (default: as in the kit)")
	cmd.Flags().Bool(ignoreNewerFlag, false, "restore the file although the continuous backup has newer data, which is deleted when it expires")
	cmd.AddCommand(restoreListCommand(), restoreResumeCommand(), restoreConfirmCommand())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		options.Accept = refuseOlderBackup(cmd, &k)
		if cmd.Flags().Changed("kit") && !options.NewCluster {
			return restoreWithKit(cmd, args[0], &k, options)
		}
		if flag := setup.ChangedKitFlag(cmd); flag != "" {
			return cli.BadValue(flag, "needs --kit, and can't be combined with --force-new-cluster")
		}
		c, err := config.OfNode(cmd.Flags())
		if err != nil {
			return err
		}
		node.ExpectRestore(c.Node.DataDir)
		keys, err := k.keys(cmd, args[0])
		if err != nil {
			return err
		}
		out, err := node.RestoreWith(c.Node, args[0], keys, options)
		if err != nil {
			return err
		}
		node.RestoreDone(c.Node.DataDir)
		return printRestored(cmd, c, out)
	}
	return acceptStdin(cmd)
}

func printRestored(cmd *cobra.Command, c config.Config, out backup.Restored) error {
	defer setup.PrintStartAdvice(cmd, c, c.Node.Name)
	return printRestoredData(cmd, c, out)
}

func printRestoredData(cmd *cobra.Command, c config.Config, out backup.Restored) error {
	cli.Announce(cmd, "Restored the backup into %s.", c.Node.DataDir)
	warnOfClockRepair(cmd, out.ClockRepair)
	err := cli.Present(cmd, out, table.Row{"restored", ""}, []table.Row{
		{"node", c.Node.Name},
		{"data", c.Node.DataDir},
		{"cluster", out.NewClusterID},
		{"as of", out.Created.Format(time.RFC3339)},
		{"users", out.Rows["users"]},
		{"log index", out.NewIndex},
		{"epoch", out.NewEpoch},
		{"signature", cmp.Or(out.Signature, "-")},
	})
	if asJSON, _ := cmd.Flags().GetBool("json"); err == nil && !asJSON {
		printConsequences(cmd, out.Consequences)
		printUndone(cmd, out)
		if out.NewClusterID == out.ClusterID {
			fmt.Fprintln(cmd.ErrOrStderr(), oldNodesLimit)
		}
		if time.Since(out.Created) > store.LongGap {
			fmt.Fprintf(cmd.ErrOrStderr(), "This machine's clock shows %s. If that is wrong, correct it, empty the data folder, and restore again.\n", time.Now().Format(time.DateOnly))
		}
	}
	return err
}
