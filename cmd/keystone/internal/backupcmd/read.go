package backupcmd

import (
	"fmt"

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
		report, err := withScratch(cmd, func(scratch string) (backup.Report, error) {
			return k.read(cmd, file, scratch, read)
		})
		if err != nil {
			return err
		}

		fmt.Fprintf(cmd.ErrOrStderr(), "This is the state of %s, from a backup of the cluster %s. Signature: %s.\n",
			cli.UTC(report.Created), cli.Visible(report.ClusterID), report.Signature)
		return nil
	}
}

func (k *keyFlags) read(
	cmd *cobra.Command, file, scratch string, read func(access.Moment) error,
) (r backup.Report, err error) {
	if file, _, err = spoolInput(cmd, file, scratch); err != nil {
		return r, err
	}

	keys, err := k.keys(cmd, file)
	if err != nil {
		return r, err
	}

	secrets, err := k.secrets(cmd)
	if err != nil {
		return r, err
	}
	return backup.Read(file, keys, scratch, secrets, read)
}
