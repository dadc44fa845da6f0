package backupcmd

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/ops/doctor"
	"github.com/keystone-auth/keystone/store"
)

// clockTolerance is how far a backup may be dated after this machine's clock.
const clockTolerance = time.Minute

// verification is the result of keystone backup verify.
type verification struct {
	backup.Report
	File       string    `json:"file"`
	Restored   bool      `json:"restored"` // it needs the cluster secret
	LastChange time.Time `json:"last_change,omitzero"`
	Seconds    float64   `json:"seconds"`

	lacksAdministrator bool
}

func backupVerifyCommand() *cobra.Command {
	var k keyFlags
	cmd := cli.JSONFlag(&cobra.Command{
		Use:   "verify [FILE|FOLDER]",
		Short: "Check a backup, and prove that it can be restored",
		Long: `Decrypts a backup and checks that it is intact. The check covers the checksums, every row and index, the whole audit
log, and the hash of all the data. This needs no running node.

If the cluster secret is available (from --kit, KEYSTONE_SECRET, KEYSTONE_SECRET_FILE, the node's keystone.yaml or the
data folder), the command also restores the backup into a temporary folder. It starts no node, and can't disturb the
cluster.

A FOLDER means the newest backup that "keystone backup list" shows in it. With - as the FILE, the command reads standard
input. Without an argument, it reads the continuous backup. It never falls back to an older backup.

The command unpacks the backup into the folder TMPDIR. Only you can read the unpacked files.`,
		Example: `  keystone backup verify /media/stick --kit ship.kit --max-age 8d
  keystone backup verify --kit ship.kit --passphrase-file ./phrase --max-age 1h
  keystone backup verify monday.ksb --identity ./identity --json`,
		Args: cobra.MaximumNArgs(1),
	})
	config.AddFlags(cmd.Flags(), "config", "data")
	k.add(cmd)
	cmd.Flags().String("max-age", "", "fail if the backup is older than this, such as 1h or 8d")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		maxAge, err := maxAgeOf(cmd)
		if err != nil {
			return err
		}

		v, err := withScratch(cmd, func(scratch string) (verification, error) { return k.verify(cmd, args, scratch) })
		if errors.Is(err, backup.ErrOtherSecret) {
			return errors.Join(v.print(cmd), err)
		}
		if err != nil {
			return err
		}

		if err := errors.Join(v.print(cmd), v.checkAge(maxAge)); err != nil {
			return err
		}
		v.tellVerdict(cmd)
		return nil
	}
	return cmd
}

// maxAgeOf returns 0 for no limit.
func maxAgeOf(cmd *cobra.Command) (time.Duration, error) {
	if !cmd.Flags().Changed("max-age") {
		return 0, nil
	}

	text, _ := cmd.Flags().GetString("max-age")
	maxAge, err := shorthand.ParseDuration(text)
	if err != nil || maxAge <= 0 {
		return 0, cli.BadValue("max-age", "must be a length of time, such as 1h or 8d")
	}
	return maxAge, nil
}

func (k *keyFlags) verify(cmd *cobra.Command, args []string, scratch string) (v verification, err error) {
	if err := k.openKit(cmd); err != nil { // it may ask for a passphrase, which must not count as time taken
		return v, err
	}
	begun := time.Now()

	var path string
	if path, v.File, err = k.chooseBackup(cmd, args, scratch); err != nil {
		return v, err
	}

	drill := backup.Drill{File: path, Folder: scratch}
	if drill.Keys, err = k.keys(cmd, path); err != nil {
		return v, err
	}
	if drill.Secrets, err = k.secrets(cmd); err != nil {
		return v, err
	}

	if len(drill.Secrets) == 0 {
		v.Report, err = backup.Verify(path, drill.Keys, scratch)
	} else {
		err = v.restore(drill)
	}

	v.Seconds = time.Since(begun).Round(time.Millisecond).Seconds()
	return v, err
}

func (v *verification) restore(drill backup.Drill) error {
	drill.Inspect = func(r *store.Reader) {
		v.lacksAdministrator = !doctor.HasUsableAdministrator(r, iam.TimeOf(time.Now()))
	}

	restored, err := drill.Run()
	v.Report, v.LastChange, v.Restored = restored.Report, restored.LastChange, err == nil
	return err
}

// chooseBackup returns the file that the arguments mean, and its name for messages.
func (k *keyFlags) chooseBackup(cmd *cobra.Command, args []string, scratch string) (path, name string, err error) {
	switch {
	case len(args) == 0:
		path = filepath.Join(scratch, "continuous.ksb")
		if err := k.extractNewest(cmd, path, scratch); err != nil {
			return "", "", fmt.Errorf("no file was named, and the continuous backup is not usable. "+
				"keystone backup extract would say: %w", err)
		}
		return path, "the continuous backup", nil

	case checkIsFolder(args[0]) == nil:
		path, err = newestBackupIn(cmd, args[0])
		return path, path, err

	case args[0] == cli.StreamName:
		path, _, err = spoolInput(cmd, args[0], scratch)
		return path, "standard input", err
	}
	return args[0], args[0], nil
}

func newestBackupIn(cmd *cobra.Command, folder string) (string, error) {
	all, err := backup.List(folder)
	if err != nil {
		return "", err
	}

	others := backup.Unscheduled(folder)
	if len(all) == 0 && len(others) > 0 {
		return "", fmt.Errorf("the names of the backups in %s don't say which is the newest: name one, such as %s",
			folder, filepath.Join(folder, others[0]))
	}
	if len(all) == 0 {
		return "", fmt.Errorf("the folder %s has no backup", folder)
	}

	if len(others) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: backups that you have named yourself, such as %s, are not considered.\n",
			cli.Visible(others[0]))
	}
	return filepath.Join(folder, all[0].Name), nil
}

func (k *keyFlags) extractNewest(cmd *cobra.Command, path, scratch string) error {
	source, secrets, err := openContinuousBackup(cmd, k)
	if err != nil {
		return err
	}
	defer source.Close()
	defer warnOfStandby(cmd, source)

	extract := continuous.Extract{Table: source, Secrets: secrets, File: path, Scratch: scratch}
	extract.Release = cmd.Root().Version

	out, err := extract.Run(cmd.Context())
	if err == nil {
		warnOfExtract(cmd, out)
	}
	return err
}

func (v verification) print(cmd *cobra.Command) error {
	rows := backupRows(v.File, v.Report)
	if !v.LastChange.IsZero() {
		rows = append(rows, table.Row{"last change", v.LastChange.UTC().Format(time.RFC3339)})
	}

	rows = append(rows, table.Row{"time taken", fmt.Sprintf("%.1f s", v.Seconds)})
	return cli.Present(cmd, v, table.Row{"backup", ""}, rows)
}

func (v verification) isAheadOfClock() bool { return time.Until(v.Created) > clockTolerance }

func (v verification) checkAge(maxAge time.Duration) error {
	switch age := time.Since(v.Created); {
	case maxAge == 0:
		return nil
	case v.isAheadOfClock():
		return fmt.Errorf("the backup's age is unknown, because its date, %s, is after this machine's clock",
			cli.UTC(v.Created))
	case age > maxAge:
		return fmt.Errorf("the backup is undamaged, but older than --max-age allows: it is from %s",
			formatLocalAndUTC(v.Created))
	}
	return nil
}

func (v verification) tellVerdict(cmd *cobra.Command) {
	verdict := "The backup is good: it can be restored, and a node of this cluster made it."
	switch {
	case !v.Restored:
		verdict = "The backup is complete and undamaged. " +
			"To check that you can restore it, add --kit with your recovery kit, or run this command on a node."
	case v.isAheadOfClock():
		verdict = "The backup is complete and undamaged, but is dated after this machine's clock. " +
			"If the clock is right, a restore needs --reset-future-dates."
	}

	if asJSON, _ := cmd.Flags().GetBool("json"); !asJSON {
		fmt.Fprintln(cmd.ErrOrStderr(), verdict)
	}
	if v.lacksAdministrator {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: no administrator in this backup can sign in. "+
			"After a restore, run keystone admin create on a node.")
	}
}
