package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

// kitDropIn hands the private files from a kit to the systemd service, whose user can't read the files of root.
const kitDropIn = "/etc/systemd/system/keystone.service.d/recovery-kit.conf"

// KitRestore prepares a machine as keystone init does, but with the choices in a recovery kit.
type KitRestore struct {
	firstSteps
	kit      *backup.Kit
	settings map[string]string // the settings for which firstSteps has no field
	files    []plannedFile     // the configuration comes last

	unapplied string // the restored file of KEYSTONE_APPLY
}

type plannedFile struct {
	path string
	mode fs.FileMode
	text string
}

// PlanKitRestore chooses the files that this machine needs for a node of the kit's cluster.
func PlanKitRestore(cmd *cobra.Command, kit *backup.Kit) (*KitRestore, error) {
	r := &KitRestore{firstSteps: firstSteps{links: machine.Links}, kit: kit}
	return r, r.plan(cmd)
}

// Configure creates the node's configuration unless there is one, and calls restore with it. If that fails, it removes
// the files that it has created.
func (r *KitRestore) Configure(cmd *cobra.Command, restore func(config.Config) error) (c config.Config, err error) {
	err = withNewFiles(r.files, func() (err error) {
		if c, err = r.load(cmd); err != nil {
			return err
		}
		return restore(c)
	})
	return c, err
}

// Finish sets up the machine's time service, and says how to go on.
func (r *KitRestore) Finish(cmd *cobra.Command, c config.Config) error {
	defer r.tellNextSteps(cmd, c)
	return r.setUpChrony(cmd)
}

// withNewFiles creates files and calls use. After an error, it removes the files that it has created.
func withNewFiles(files []plannedFile, use func() error) (err error) {
	var created []string
	defer func() {
		for _, path := range slices.Backward(created) {
			if err != nil {
				_ = os.Remove(path)
			}
		}
	}()

	for _, f := range files {
		if kept, err := os.ReadFile(f.path); err == nil && string(kept) == f.text { // from an attempt that was killed
			continue
		}

		created = append(created, createFolders(filepath.Dir(f.path))...)
		if err := newFile(f.path, f.mode, f.text); err != nil {
			return fmt.Errorf("a file cannot be created (%w), so nothing was changed. If it exists, move it aside. Otherwise give --config a path in another folder", err)
		}

		created = append(created, f.path)
	}
	return use()
}

// createFolders creates a folder with its missing parents, and returns those that are new. A failure shows when a file is created.
func createFolders(folder string) (created []string) {
	if _, err := os.Lstat(folder); !errors.Is(err, fs.ErrNotExist) || folder == filepath.Dir(folder) {
		return nil
	}

	created = createFolders(filepath.Dir(folder))
	if os.Mkdir(folder, 0o700) != nil {
		return created
	}

	_ = os.Chmod(folder, 0o755) //nolint:gosec // whatever the umask, because the service reads it as another user
	return append(created, folder)
}

// plan chooses the files to create. If the machine already has a configuration, there are none.
func (r *KitRestore) plan(cmd *cobra.Command) error {
	r.config, _ = cmd.Flags().GetString("config")
	r.config = cmp.Or(r.config, os.Getenv(config.FileVariable))
	if err := r.chooseConfigFile(); err != nil {
		return err
	}

	if _, err := os.Lstat(r.config); err == nil {
		if flag := ChangedKitFlag(cmd); flag != "" {
			return cli.BadValue(flag, "is for a new configuration, but %s already exists: move that file aside first", r.config)
		}
		return nil
	}

	for _, step := range []func(*cobra.Command) error{r.takeChoices, r.choosePaths, r.takeSharedAddress, r.planTime, r.chooseIdentity, r.takeAddresses, r.checkPorts, r.refuseLivingCluster} {
		if err := step(cmd); err != nil {
			return err
		}
	}

	r.planFiles(cmd)
	return nil
}

// ChangedKitFlag returns the name of a flag that was given and applies only to a configuration from a kit, or "".
func ChangedKitFlag(cmd *cobra.Command) string {
	for _, flag := range []string{"shared-address", "time"} {
		if cmd.Flags().Changed(flag) {
			return flag
		}
	}
	return ""
}

// take removes a setting from r.settings, and returns its value.
func (r *KitRestore) take(name string) string {
	defer delete(r.settings, name)
	return r.settings[name]
}

// takeChoices begins with the kit's settings, and lets flags override them.
func (r *KitRestore) takeChoices(cmd *cobra.Command) error {
	for _, flag := range []string{"join", "initial", "non-voter"} {
		if cmd.Flags().Changed(flag) {
			return cli.BadValue(flag, "can't be combined with --kit: the restore prints the command for the other machines")
		}
	}

	r.settings = map[string]string{
		"KEYSTONE_NAME": os.Getenv("KEYSTONE_NAME"),
		"KEYSTONE_DATA": os.Getenv("KEYSTONE_DATA"),
	}

	maps.Copy(r.settings, r.kit.Settings)

	for _, s := range config.Settings {
		if s.Env != config.FileVariable && cmd.Flags().Changed(s.Flag) {
			r.settings[s.Env] = cmd.Flags().Lookup(s.Flag).Value.String()
		}
	}

	if err := r.takeContinuousBackup(cmd); err != nil {
		return err
	}

	r.secrets = []secret.ClusterSecret{r.kit.Secret}
	r.name = r.take("KEYSTONE_NAME")
	r.data = r.take("KEYSTONE_DATA")
	r.cluster = strings.TrimPrefix(r.take("KEYSTONE_CLUSTER"), ownHost)
	r.http = r.settings["KEYSTONE_HTTP"]
	timeSource, _ := cmd.Flags().GetString("time")
	r.timeSource = cmp.Or(timeSource, r.take("KEYSTONE_TIME"), timeSystem)
	return nil
}

// takeContinuousBackup prefers the environment variable to the kit, as keystone backup extract does. Otherwise, if the
// database has moved, the node would write to its old address.
func (r *KitRestore) takeContinuousBackup(cmd *cobra.Command) error {
	setting := config.ContinuousBackup()
	given, err := config.Sources{Flags: cmd.Flags(), Env: config.Environment(os.Environ())}.Find(setting)
	if err != nil || given.Text == "" {
		return err
	}

	if r.kit.Files == nil {
		r.kit.Files = map[string][]byte{}
	}
	r.kit.Files[setting.Env] = []byte(given.Text)
	return nil
}

func (r *KitRestore) takeSharedAddress(cmd *cobra.Command) error {
	given, _ := cmd.Flags().GetString("shared-address")
	address := cmp.Or(given, r.take(sharedAddressKey), "none")
	if address == "none" {
		return nil
	}

	r.sharedText = address
	if err := r.prepareKeepalived(); err != nil {
		return fmt.Errorf("can't set up the shared address %s: %w. To restore without one, add --shared-address none", address, err)
	}
	return nil
}

// takeAddresses moves the listeners from the old machine's address to this one's.
func (r *KitRestore) takeAddresses(*cobra.Command) error {
	host, _, _ := net.SplitHostPort(r.cluster)
	for _, name := range addressSettings {
		if port, found := strings.CutPrefix(r.settings[name], ownHost+":"); found {
			r.settings[name] = net.JoinHostPort(host, port)
		}
	}
	r.http = r.take("KEYSTONE_HTTP")
	return nil
}

func (r *KitRestore) refuseLivingCluster(cmd *cobra.Command) error {
	if r.sharedText != "" && r.shared.Answers(cmd.Context(), portOf(r.http)) {
		return fmt.Errorf("another machine has the shared address %s, so nothing was changed. Stop all nodes of the old cluster first. "+
			"To practice a restore, run keystone backup verify --kit", r.shared.Prefix.Addr())
	}
	return nil
}

func (r *KitRestore) planFiles(cmd *cobra.Command) {
	var lines, dropIn strings.Builder
	comments := r.planFolders()

	for _, s := range config.Settings {
		value := r.settings[s.Env]
		if content, found := r.kit.Files[s.Env]; found && !cmd.Flags().Changed(s.Flag) {
			value = r.oldSecretFile(s.Env) + filepath.Ext(value)
			r.files = append(r.files, plannedFile{value, 0o600, string(content)})
			fmt.Fprintf(&dropIn, "LoadCredential=%[1]s:%[2]s\nEnvironment=%[3]s=/run/credentials/%%n/%[1]s\n", filepath.Base(value), value, strings.ToUpper(s.Key()))
		} else if slices.Contains(fileSettings, s.Env) {
			value = absoluteOrEmpty(value)
		}

		if value == "" {
			continue
		}

		fmt.Fprintf(&lines, "%s: %s\n", s.Key(), strconv.Quote(value))
	}

	if dropIn.Len() > 0 && r.config == config.PackagedFile {
		r.files = append(r.files, plannedFile{kitDropIn, 0o644, "[Service]\n" + dropIn.String()})
	}
	if r.keepalived != "" {
		r.files = append(r.files, plannedFile{machine.KeepalivedFile(r.config), 0o644, r.keepalived})
	}

	text := r.yaml("# Further settings from the recovery kit. The cluster-wide settings are in the restored data.\n" + lines.String() + comments)
	r.files = append(r.files, plannedFile{r.secretFile, 0o600, r.revealed()}, plannedFile{r.config, 0o644, text})
}

// load reads the configuration as the node will.
func (r *KitRestore) load(cmd *cobra.Command) (config.Config, error) {
	named := config.FileVariable + "=" + r.config
	if len(r.files) > 0 {
		return config.Load(new(pflag.FlagSet), []string{named})
	}

	c, err := config.Load(cmd.Flags(), append(os.Environ(), named))
	if err != nil {
		return c, fmt.Errorf("%w. To get a new configuration from the kit, move %s aside", err, r.config)
	}
	if secrets, err := clusterSecretsOf(c); err != nil || secrets[0].Reveal() != r.kit.Secret.Reveal() {
		return c, fmt.Errorf("%s already exists, and does not use the kit's cluster secret. Nothing was changed. "+
			"Move that file, the file of its secret and any data aside, and run this command again", r.config)
	}
	return c, nil
}

func (r *KitRestore) tellNextSteps(cmd *cobra.Command, c config.Config) {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return
	}

	out := cmd.OutOrStdout()
	if len(r.files) == 0 {
		PrintStartAdvice(cmd, c, c.Node.Name)
	} else {
		fmt.Fprintln(out, "\nCreated these files from the kit:")
		for _, f := range r.files {
			fmt.Fprintln(out, "  "+f.path)
		}

		fmt.Fprintln(out)
		r.tellKeepalived(out)
		r.tellTime(out)
		fmt.Fprintf(out, "Start the node:\n\n  %s\n\n", r.startCommand())
		r.tellUnapplied(out)
	}

	if c.Node.Advertise == "" {
		return
	}

	from, _ := config.OpenSources(new(pflag.FlagSet), []string{config.FileVariable + "=" + r.config}) // c comes from it
	steps := joinStepsOf(from, c)

	steps.tellBefore(out)
	fmt.Fprintf(out, "Then run this command on each of the other machines. It contains the cluster secret, so copy the leading space too:\n\n%s\n\n",
		joinLine([]secret.ClusterSecret{r.kit.Secret}, []string{c.Node.Advertise}, joinFlags(c)))
	steps.tellAfter(out)

	fmt.Fprintln(out, "If the addresses have changed, update your DNS or the setting KEYSTONE_PUBLIC_URL.")
}
