package setup

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
)

// PrintStartAdvice says how to start the node whose data folder a restore or a recovery has written. A plain keystone serve reads no
// configuration file, and may find another folder with older data.
func PrintStartAdvice(cmd *cobra.Command, c config.Config, nodeName string) {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return
	}

	w, flags := cmd.ErrOrStderr(), RepeatedServeFlags(cmd)
	if nodeName != c.Node.Name {
		flags += " --name " + cli.ShellWord(nodeName)
	}

	if machine.InContainer() {
		fmt.Fprintf(w, "Now start the container of the node %q with this volume. The manual has the steps:\n\n  %s\n\n",
			nodeName, strings.Join(ContainerPages("recover"), "\n  "))
		return
	}

	if c.File == config.PackagedFile && config.SameFolder(c.Node.DataDir, config.PackagedData) && flags == "" {
		fmt.Fprint(w, "To start the node, run:\n\n  systemctl enable --now keystone\n\n")
		return
	}
	if c.File != "" {
		flags = " --config " + cli.ShellWord(cli.ShortPath(c.File)) + flags
	}

	fmt.Fprintf(w, "To start the node, run this command. Add any other flags that the node usually gets:\n\n  keystone serve%s --data %s\n\n", flags, cli.ShellWord(cli.ShortPath(c.Node.DataDir)))
	if other := config.OtherFolderIn(c.File, c.Node.DataDir); other != "" {
		fmt.Fprintf(w, "%s names another data folder, %s. Without --data, the node would use that folder.\n", cli.ShortPath(c.File), cli.ShortPath(other))
		if cmd.Name() == "restore" {
			fmt.Fprintf(w, "The restore did not change %s. If you meant to replace the data there, stop the node, move that folder's contents aside, and restore the backup into that folder.\n", cli.ShortPath(other))
		}
	}
}

// ContainerPages links to the sections for containers in a guide. It names the file, because no node may be running.
func ContainerPages(guide string) []string {
	return []string{
		"Docker:     docs/run/" + guide + ".md#" + guide + "-with-docker-compose",
		"Kubernetes: docs/run/" + guide + ".md#" + guide + "-on-kubernetes",
	}
}

// RepeatedServeFlags are the flags of keystone serve that the command was given, except for --config and --data.
func RepeatedServeFlags(cmd *cobra.Command) (flags string) {
	for _, s := range config.Settings {
		if !cmd.Flags().Changed(s.Flag) || slices.Contains([]string{"config", "data"}, s.Flag) {
			continue
		}

		value, separator := cmd.Flags().Lookup(s.Flag).Value, " "
		if value.Type() == "bool" {
			separator = "="
		}

		flags += " --" + s.Flag + separator + cli.ShellWord(value.String())
	}
	return flags
}
