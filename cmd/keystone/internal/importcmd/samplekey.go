package importcmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
)

const sampleKeyFlag = "sample-key-file"

func addSampleKeyFlag(cmd *cobra.Command, purpose string) {
	cmd.Flags().String(sampleKeyFlag, "", "file with one API key that works in your application, or - for standard input. "+purpose)
}

// sampleKey returns the iam.ImportedKeyID of the key in --sample-key-file, or zero. The key itself goes no further.
func sampleKey(cmd *cobra.Command) (iam.ID, error) {
	path, _ := cmd.Flags().GetString(sampleKeyFlag)
	if !cmd.Flags().Changed(sampleKeyFlag) {
		return iam.ID{}, nil
	}

	line, err := cli.LineFrom(path, cmd.InOrStdin())
	if err != nil && path != "-" { // the cause would repeat the path, which may be the key
		err = errors.New("it needs the path of a readable file with one line, or - for standard input")
	}
	if err != nil {
		return iam.ID{}, fmt.Errorf("can't use --%s: %w", sampleKeyFlag, err)
	}

	key := []byte(strings.TrimSpace(line))
	if strings.ContainsAny(string(key), " \t") {
		return iam.ID{}, errors.New("the sample key contains a space. Give only the key, without a word such as Bearer")
	}
	if !secret.MayBeAPIKey(key) {
		return iam.ID{}, fmt.Errorf("keys like the sample key can't move, because an API key needs at least %d characters, "+
			"and must not be a JWT", secret.MinImportedKey)
	}

	digest := secret.DigestOfAPIKey(key)
	return iam.ImportedKeyID(digest[:]), nil
}
