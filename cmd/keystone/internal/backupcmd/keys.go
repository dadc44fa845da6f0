package backupcmd

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/admin"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

// keyFlags holds the flags that supply the keys for decrypting a backup.
type keyFlags struct {
	identities                 []string
	passphraseFile             string
	kitFile, kitPassphraseFile string

	kit   *backup.Kit // set by openKit
	piped string      // the kit's passphrase if it came from standard input, which can be read only once
}

func (k *keyFlags) addKitFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&k.kitFile, "kit", "", "recovery kit of the backup's cluster")
	cmd.Flags().StringVar(&k.passphraseFile, "passphrase-file", "", "file with the passphrase, or - for standard input")
}

func (k *keyFlags) add(cmd *cobra.Command) {
	k.addKitFlags(cmd)
	cmd.Flags().StringArrayVar(&k.identities, "identity", nil, "file with private keys (age identities) that can decrypt the backup; can be repeated")
	cmd.Flags().StringVar(&k.kitPassphraseFile, "kit-passphrase-file", "", "file with the kit's passphrase, if the backup has another passphrase")
}

// keys returns the keys that decrypt the backup file. It asks for the backup's passphrase only if the file needs one.
func (k *keyFlags) keys(cmd *cobra.Command, file string) (keys backup.Keys, err error) {
	if checkIsFolder(file) == nil {
		return keys, fmt.Errorf("%s is a folder: name one backup in it. To see them, newest first, run keystone backup list %s", file, cli.ShellWord(file))
	}

	need, err := backup.NeedOf(file)
	if err != nil {
		return keys, fmt.Errorf("the backup %s is not usable: %w", file, err)
	}
	if err := k.openKit(cmd); err != nil {
		return keys, err
	}

	if need == backup.NeedPassphrase {
		if k.passphraseFile == "-" && k.piped != "" {
			return backup.FromPassphrase(k.piped)
		}

		passphrase, err := cli.PassphraseFrom(cmd, k.passphraseFile, false)
		if err != nil {
			return keys, err
		}
		return backup.FromPassphrase(passphrase)
	}

	if keys, err = backup.FromIdentities(k.identities); err != nil || need == backup.NeedNothing {
		return keys, err
	}

	if k.kit != nil {
		keys = keys.With(k.kit.Keys)
		if !keys.Opens(file) {
			return keys, k.errKitMismatch(file)
		}
		return keys, nil
	}

	secrets, err := k.secrets(cmd)
	keys = keys.WithClusterKeys(secrets...)
	if err == nil && len(k.identities) == 0 && !keys.Opens(file) {
		err = fmt.Errorf("the backup %s is encrypted with public keys (age recipients): pass the recovery kit from the time of the backup to --kit, "+
			"or a file with a matching private key to --identity", file)
	}
	return keys, err
}

// secrets returns the kit's cluster secret, or else the secrets on this machine. Call keys or openKit first.
func (k *keyFlags) secrets(cmd *cobra.Command) ([]secret.ClusterSecret, error) {
	if k.kit != nil {
		return []secret.ClusterSecret{k.kit.Secret}, nil
	}
	return admin.SecretsOf(cmd, "")
}

func (k *keyFlags) openKit(cmd *cobra.Command) (err error) {
	if !cmd.Flags().Changed("kit") || k.kit != nil {
		return nil
	}

	path, remove, err := spoolInput(cmd, k.kitFile, "")
	if err != nil {
		return err
	}
	defer remove()

	k.kit, err = backup.OpenKit(path, func() (string, error) {
		file := cmp.Or(k.kitPassphraseFile, k.passphraseFile)
		passphrase, err := cli.KitPassphraseFrom(cmd, file, false)
		if file == "-" {
			k.piped = passphrase
		}
		return passphrase, err
	})
	if err != nil {
		return fmt.Errorf("the recovery kit %s is not usable: %w", k.kitFile, err)
	}
	return nil
}

func (k *keyFlags) errKitMismatch(file string) error {
	return fmt.Errorf("the recovery kit %s, created on %s, does not fit the backup %s. They are from different clusters, the cluster secret or the backup key "+
		"was changed in between, or the backup is damaged. Nothing was changed. Try another kit or another backup", k.kitFile, k.kit.Created.Format(time.DateOnly), file)
}

// OpenKitFile opens the recovery kit that the command's flag --kit names.
func OpenKitFile(cmd *cobra.Command, file, passphraseFile string) (*backup.Kit, error) {
	k := keyFlags{kitFile: file, passphraseFile: passphraseFile}
	err := k.openKit(cmd)
	return k.kit, err
}
