package setup

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
)

const (
	// sharedAddressKey is the name of --shared-address among the settings in a kit.
	sharedAddressKey = "SHARED_ADDRESS"
	// ownHost stands in a kit for the address of whichever machine runs the node.
	ownHost = "this-machine"
)

// A kit carries every setting of a node, except those that the backup has and those that describe one machine.
var (
	machineSettings = strings.Fields(`KEYSTONE_CONFIG KEYSTONE_NAME KEYSTONE_DATA HOST PORT KEYSTONE_ADVERTISE KEYSTONE_INITIAL KEYSTONE_JOIN
		KEYSTONE_NON_VOTER KEYSTONE_SECRET KEYSTONE_SECRET_PREVIOUS KEYSTONE_HOLD_COMMAND_VERSION KEYSTONE_MEMORY_MIB KEYSTONE_NODES_ON_MACHINE
		KEYSTONE_HASH_WORKERS KEYSTONE_DAILY_BACKUP_DIR LOG_FORMAT LOG_LEVEL DEBUG DATABASE_URL
		OTEL_EXPORTER_OTLP_ENDPOINT OTEL_EXPORTER_OTLP_HEADERS`)
	fileSettings    = strings.Fields("KEYSTONE_TLS_CERT KEYSTONE_TLS_KEY KEYSTONE_ACME_CA KEYSTONE_MTLS_CA KEYSTONE_OUTBOUND_CA")
	addressSettings = strings.Fields("KEYSTONE_CLUSTER KEYSTONE_HTTP KEYSTONE_ACME_HTTP KEYSTONE_MTLS_HTTP KEYSTONE_LDAP KEYSTONE_LDAPS KEYSTONE_RADIUS KEYSTONE_RADSEC")
)

// KitSettings implements node.Config.KitSettings for a node that is starting. In place of a secret, it gives the path of the secret's
// file, or nothing.
func KitSettings(flags *pflag.FlagSet, c config.Config) func() (map[string]string, string) {
	from, _ := config.OpenSources(flags, os.Environ()) // c was loaded from them
	values, secretsDigest := portableSettings(from, c)

	return func() (map[string]string, string) { // the shared address and certificates change without a restart
		current := maps.Clone(values)
		current[sharedAddressKey] = machine.ConfiguredSharedAddress(c.File)
		digest := sha256.New()
		fmt.Fprintf(digest, "%q %x", current, secretsDigest)

		for _, name := range fileSettings {
			content, _ := os.ReadFile(current[name]) // a file that is gone changes the digest too
			digest.Write(content)
		}

		digestKitFolders(digest, current)
		return current, hex.EncodeToString(digest.Sum(nil))
	}
}

// portableSettings returns the settings that another machine needs to run a node like this one, and a digest of the
// secrets among them.
func portableSettings(from config.Sources, c config.Config) (values map[string]string, secretsDigest []byte) {
	values = map[string]string{}
	secrets := sha256.New()
	for _, s := range config.Settings {
		v, _ := from.Find(s)
		switch {
		case s.Shared || v.Text == "" || v.Text == s.Std || slices.Contains(machineSettings, s.Env):
		case s.Secret:
			values[s.Env] = absoluteOrEmpty(from.SecretPath(s))
			fmt.Fprintf(secrets, "%q", v.Text)
		case slices.Contains(fileSettings, s.Env) || s.Env == applySetting || s.Env == languagesSetting:
			values[s.Env] = absoluteOrEmpty(v.Text)
		default:
			values[s.Env] = v.Text
		}
	}

	values["KEYSTONE_HTTP"] = c.Node.HTTP
	values["KEYSTONE_CLUSTER"] = c.Node.Advertise
	if lock := c.Node.Backup.Lock; lock.Sealed() { // the setting may name files
		values["KEYSTONE_BACKUP_RECIPIENTS"] = strings.Join(lock.Recipients(), ",")
	}

	for _, name := range addressSettings {
		if address := values[name]; portOf(address) != "" && !isWildcard(address) && !config.Loopback(address) {
			values[name] = net.JoinHostPort(ownHost, portOf(address))
		}
	}
	return values, secrets.Sum(nil)
}

func absoluteOrEmpty(path string) string {
	if full, err := filepath.Abs(path); path != "" && err == nil {
		return full
	}
	return path
}

// ReadKitFiles reads the secrets and files that a node's settings name. The node never sends them.
func ReadKitFiles(cmd *cobra.Command, settings map[string]string) (map[string][]byte, error) {
	own, err := config.NodeSources(cmd.Flags())
	if err != nil {
		return nil, err
	}

	files := map[string][]byte{}
	for _, s := range config.Settings {
		path, isSet := settings[s.Env]
		if !isSet || (!s.Secret && !slices.Contains(fileSettings, s.Env)) {
			continue
		}

		content, err := os.ReadFile(path)
		if v, _ := own.Find(s); err != nil && v.Text != "" { // the service may see files and variables that this shell does not
			content, err = []byte(v.Text), nil
			if !s.Secret {
				content, err = os.ReadFile(v.Text)
			}
		}

		if err != nil {
			return nil, fmt.Errorf("the node uses %s, which this command cannot read. Set that variable in this shell too, and try again", s.Env)
		}

		files[s.Env] = content
	}

	readKitFolders(cmd, settings, files)
	return files, nil
}
