package backupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/ops/backuptable"
	"github.com/keystone-auth/keystone/internal/ops/continuous"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// openContinuousBackup finds the database, and the secrets that open its rows. The caller must close the table.
func openContinuousBackup(cmd *cobra.Command, k *keyFlags) (*backuptable.Table, []secret.ClusterSecret, error) {
	if err := k.openKit(cmd); err != nil {
		return nil, nil, err
	}

	secrets, err := k.secrets(cmd)
	if err != nil {
		return nil, nil, err
	}
	if len(secrets) == 0 {
		return nil, nil, errors.New("the backup is encrypted: pass the cluster's recovery kit to --kit")
	}

	address, err := continuousBackupURL(cmd, k)
	if err != nil {
		return nil, nil, err
	}
	return backuptable.Open(address), secrets, nil
}

// continuousBackupURL prefers the setting, because the database may have moved since the kit was created.
func continuousBackupURL(cmd *cobra.Command, k *keyFlags) (string, error) {
	setting := config.ContinuousBackup()
	sources, err := config.NodeSources(cmd.Flags())
	if err != nil {
		return "", err
	}

	value, err := sources.Find(setting)
	if err != nil || value.Text != "" {
		return value.Text, err
	}

	if k.kit == nil {
		return "", fmt.Errorf("no database was given: set %s, or pass the recovery kit to --kit", setting.Env)
	}

	saved, found := k.kit.Files[setting.Env]
	if !found {
		return "", fmt.Errorf("the recovery kit names no database, because its node had no continuous backup yet: "+
			"put the database's URL into %s", setting.Env)
	}
	return strings.TrimSpace(string(textfile.Decode(saved))), nil
}

func listContinuousBackup(cmd *cobra.Command, k *keyFlags) error {
	destination, secrets, err := openContinuousBackup(cmd, k)
	if err != nil {
		return err
	}
	defer destination.Close()

	listing, err := continuous.List(cmd.Context(), destination, secrets)
	if err != nil {
		return err
	}
	warnOfStandby(cmd, destination)

	var rows []table.Row
	for _, p := range listing.Periods {
		rows = append(rows, table.Row{p.From, p.Until, p.Status, p.Bytes, cmp.Or(p.ChainID, "-")})
	}
	if err := cli.Present(cmd, listing, table.Row{"from", "until", "status", "bytes", "chain"}, rows); err != nil {
		return err
	}

	if listing.Problem != nil {
		return fmt.Errorf("keystone backup extract would refuse: %w", listing.Problem)
	}

	tested := "The leader has not tested the newest full backup yet."
	if !listing.TestedAt.IsZero() {
		tested = "The leader last tested the backup at " + cli.UTC(listing.TestedAt) + "."
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "The last change in the backup is from %s. %s\n", formatLocalAndUTC(listing.LastChange), tested)
	return nil
}

func warnOfStandby(cmd *cobra.Command, source *backuptable.Table) {
	if source.IsStandby() {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: the database allows only reading. If it is a standby server, "+
			"it may lack the last changes.")
	}
}
