package backupcmd

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/admin"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

// AddReader gives a command the flags that decrypt a backup, and returns the function that reads one with them.
func AddReader(cmd *cobra.Command) admin.BackupReader {
	var k keyFlags
	k.add(cmd)
	return func(file string, read func(access.Moment) error) error {
		path, remove, err := spoolInput(cmd, file)
		if err != nil {
			return err
		}
		defer remove()

		report, err := k.read(cmd, path, read)
		if err != nil {
			return err
		}

		fmt.Fprintf(cmd.ErrOrStderr(), "This is the state of %s, from a backup of the cluster %s. Signature: %s.\n",
			cli.UTC(report.Created), cli.Visible(report.ClusterID), report.Signature)
		return nil
	}
}

// read removes its temporary copy even after Ctrl-C, because the copy is not encrypted.
func (k *keyFlags) read(cmd *cobra.Command, file string, read func(access.Moment) error) (r backup.Report, err error) {
	keys, err := k.keys(cmd, file)
	if err != nil {
		return r, err
	}

	secrets, err := k.secrets(cmd)
	if err != nil {
		return r, err
	}

	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	scratch, err := os.MkdirTemp("", "keystone-read-*")
	if err != nil {
		return r, fmt.Errorf("the backup cannot be unpacked (%w). Set TMPDIR to a folder that has room", err)
	}
	defer os.RemoveAll(scratch)

	r, err = backup.Read(file, keys, scratch, secrets, read)
	return r, cmp.Or(err, ctx.Err())
}
