package backupcmd

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/text/plural"
)

// extractFlags holds the flags of keystone backup extract.
type extractFlags struct {
	keyFlags
	until, chain string
	force        bool
}

func backupExtractCommand() *cobra.Command {
	var f extractFlags
	cmd := cli.JSONFlag(&cobra.Command{
		Use:   "extract FILE",
		Short: "Turn the continuous backup in PostgreSQL into a backup file",
		Long: `Reads the continuous backup, and writes an ordinary backup file for "keystone restore". This needs no running node. The
database comes from KEYSTONE_CONTINUOUS_BACKUP, or else from the recovery kit. The file is encrypted like a daily
backup, so the same kit opens it. With - as the FILE, the backup goes to standard output.

The file has the newest state. With --until, it has the state at that time, and a list of the later changes that took
access away, so that a restore lets nobody back in. If data is missing or damaged, the command writes nothing, and names
the last time that it can extract.

The command needs room for two copies of the data in the folder TMPDIR. Only you can read these copies.`,
		Example: `  keystone backup extract latest.ksb --kit ship.kit --passphrase-file ./phrase
  keystone backup extract before.ksb --until "2027-03-01 14:04" --kit ship.kit --passphrase-file ./phrase`,
		Args: cobra.ExactArgs(1),
	})

	config.AddFlags(cmd.Flags(), "config", "data")
	f.addKitFlags(cmd)
	cmd.Flags().StringVar(&f.until, "until", "",
		`leave out the changes after this time, such as "2027-03-01 14:04:30". A time without a zone is local`)
	cmd.Flags().StringVar(&f.chain, "chain", "", "ID of the chain to read, if two clusters have written to the database, or the cluster was restored")
	cmd.Flags().BoolVar(&f.force, "force", false, "replace the file if it exists")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		out, err := f.extractTo(cmd, args[0])
		if err != nil {
			return fmt.Errorf("no backup was extracted: %w", err)
		}

		defer tellExtracted(cmd, out)
		if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
			return cli.Present(cmd, out, nil, nil)
		}
		return printBackup(cmd, outputName(args[0]), out.Report)
	}
	return cmd
}

func (f *extractFlags) extractTo(cmd *cobra.Command, path string) (out continuous.Extracted, err error) {
	stdout, err := cli.TakeStdout(cmd, path)
	if err != nil {
		return out, err
	}
	if stdout == nil {
		if err := f.checkTarget(path); err != nil {
			return out, err
		}
	}

	extract := continuous.Extract{ChainID: f.chain, Replace: f.force, Release: cmd.Root().Version}
	if cmd.Flags().Changed("until") {
		if extract.Until, err = parseUntil(f.until, time.Local); err != nil {
			return out, err
		}
	}

	source, secrets, err := openContinuousBackup(cmd, &f.keyFlags)
	if err != nil {
		return out, err
	}
	defer source.Close()
	defer warnOfStandby(cmd, source)
	extract.Table, extract.Secrets = source, secrets

	if stdout == nil {
		extract.File = path
		return runExtract(cmd, extract)
	}

	err = streamFile(stdout, func(folder string) (string, error) {
		extract.File = filepath.Join(folder, "extract.ksb")
		out, err = runExtract(cmd, extract)
		return extract.File, err
	})
	return out, err
}

// checkTarget finds the usual mistakes before the long work begins.
func (f *extractFlags) checkTarget(path string) error {
	if checkIsFolder(path) == nil {
		return fmt.Errorf("%s is a folder: add a name for the backup, as in %s", path, filepath.Join(path, "latest.ksb"))
	}
	if _, err := os.Lstat(path); err == nil && !f.force {
		return fmt.Errorf("%s already exists: choose another name, or replace it with --force", path)
	}
	return checkIsFolder(filepath.Dir(path))
}

// runExtract extracts the backup. It removes its temporary copies even after Ctrl-C, because they are not encrypted.
func runExtract(cmd *cobra.Command, extract continuous.Extract) (continuous.Extracted, error) {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	scratch, err := os.MkdirTemp("", "keystone-extract-*")
	if err != nil {
		return continuous.Extracted{}, fmt.Errorf("%w. Set TMPDIR to a folder that has room", err)
	}
	defer os.RemoveAll(scratch)

	extract.Scratch = scratch
	out, err := extract.Run(ctx)

	// In a container, the local zone is UTC. A user who lives east of UTC would get a later state than intended, which
	// still contains the mistake that they want to undo.
	if errors.Is(err, continuous.ErrUntilInFuture) {
		return out, fmt.Errorf("--until means %s, which is in the future on this machine. "+
			"If you meant another time zone, add it, as in 2027-03-01T14:04+01:00. "+
			"For the newest state, leave out --until", formatLocalAndUTC(extract.Until))
	}
	return out, err
}

// parseUntil parses --until. It also accepts times that end in " UTC", as Keystone's tables show them.
func parseUntil(text string, zone *time.Location) (time.Time, error) {
	text = strings.TrimSpace(text)
	if inUTC, found := strings.CutSuffix(text, " UTC"); found {
		text = inUTC + "Z"
	}

	until, err := cli.ParseClockTime(text, zone)
	if err == nil && until.Unix() <= 0 {
		err = errors.New("give a time after 1970")
	}
	if err != nil {
		return time.Time{}, cli.BadValue("until", "can't be read: %v", err)
	}
	return until, nil
}

func tellExtracted(cmd *cobra.Command, out continuous.Extracted) {
	fmt.Fprintf(cmd.ErrOrStderr(), "The last change in this backup is from %s.\n", formatLocalAndUTC(out.Created))
	warnOfExtract(cmd, out)
}

// warnOfExtract says what a restore of the extract would lack or undo.
func warnOfExtract(cmd *cobra.Command, out continuous.Extracted) {
	w := cmd.ErrOrStderr()
	if out.Later != nil {
		fmt.Fprintf(w, "Up to %s, %s took access away. A restore of this file gives none of it back until you say so.\n",
			formatLocalAndUTC(out.Later.KnownUntil), plural.Count(out.Later.Changes, "later change", "later changes"))
	} else if out.LeavesOutChanges {
		fmt.Fprintln(w, "warning: another chain has later changes. A restore of this file undoes them, "+
			"so people and keys that lost their access since then get it back.")
	}
	if len(out.UnreadChains) > 0 {
		fmt.Fprintf(w, "warning: access that was taken away in these chains may come back, because they are damaged, need "+
			"another recovery kit, or began with a restore to an even earlier time: %s.\n", cli.Visible(strings.Join(out.UnreadChains, ", ")))
	}
	for _, c := range out.Abandoned {
		fmt.Fprintf(w, "This cluster was restored, and lacks changes that an earlier chain has, up to %s. To get that state, add --chain %s\n",
			formatLocalAndUTC(c.Until), cli.Visible(c.ChainID))
	}
	if out.Inexact {
		fmt.Fprintln(w, "warning: the backup has changes from before the cluster's upgrade to 0.12.0 was finished. They were "+
			"applied by today's rules, so their audit entries have new numbers, and the state hash may differ.")
	}
	if len(out.OtherWriters) > 0 {
		fmt.Fprintf(w, "warning: two clusters have written to this backup. This file is from the chain %s, and leaves out %s.\n",
			out.ChainID, cli.Visible(strings.Join(out.OtherWriters, ", ")))
	}
}

func formatLocalAndUTC(t time.Time) string {
	if _, offset := t.Local().Zone(); offset == 0 {
		return cli.UTC(t)
	}
	return fmt.Sprintf("%s (%s local time)", cli.UTC(t), t.Local().Format(time.DateTime))
}
