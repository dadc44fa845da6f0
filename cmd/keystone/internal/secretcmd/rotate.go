package secretcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// startupWait is how long a node that was just started may need to appear in the cluster's status.
const startupWait = 5 * time.Second

// secretRotation is one step of rotating the cluster secret in one node's secret file.
type secretRotation struct {
	file, with     string
	drop, makeUsed bool
}

func secretRotateCommand() *cobra.Command {
	var x secretRotation
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the cluster secret, step by step, while the cluster runs",
		Long: `"keystone secret replace" does the same with one command and one restart on each machine.

Replaces the cluster secret in three steps, without downtime. Run each step on every machine. After each step, restart
the nodes one after the other. Wait until each node is ready before you restart the next.

  1. keystone secret rotate            adds a new secret, and prints the command for the other machines
  2. keystone secret rotate --use      uses the new secret, and still accepts the old one
  3. keystone secret rotate --finish   removes the old secret

You can run a step only after all nodes have completed the previous step. Keystone also refuses step 3 while any data
is still encrypted with the old secret. To see the progress, run "keystone secret status". Step 2 swaps the two secrets,
so running it again on the same machine switches back to the old secret. You can switch back only before step 3. No
secret is sent over the network, logged, or passed as an argument.

To restore a backup from before the rotation, you need the old secret. So keep the old secret for as long as you keep
those backups.

If the secret was stolen, this rotation is not enough. Start with "keystone cluster replace-keys" instead.`,
		Example: `  keystone secret rotate
  keystone secret rotate --with - < new-secret
  keystone secret rotate --use
  keystone secret rotate --finish`,
		Args: cobra.NoArgs,
	}
	config.AddFlags(cmd.Flags(), "config", "data")
	cmd.Flags().StringVar(&x.file, "file", "", "file with the cluster secret (default: from the node's configuration)")
	cmd.Flags().StringVar(&x.with, "with", "", "file with the new secret, or - for standard input (default: generate a new secret)")
	cmd.Flags().BoolVar(&x.makeUsed, "use", false, "start using the new secret (step 2 of the rotation)")
	cmd.Flags().BoolVar(&x.drop, "finish", false, "remove all secrets except the one in use (step 3 of the rotation)")
	cmd.MarkFlagsMutuallyExclusive("with", "use", "finish")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return x.step(cmd) }
	return cmd
}

func (x *secretRotation) step(cmd *cobra.Command) error {
	folder, err := operator.DataFolder(cmd.Flags())
	if err != nil {
		return err
	}
	if err := node.CheckNoSecretChange(folder); err != nil {
		return err
	}

	if x.file == "" {
		file, err := secretFileOf(cmd)
		if err != nil {
			return err
		}
		x.file = file
	}

	text, err := textfile.Read(x.file)
	if err != nil {
		return fmt.Errorf("the cluster secret cannot be read (%w). Pass the secret's file to --file, and run this command as the user that owns the file", err)
	}

	current, others, err := secret.ParseClusterSecrets(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", x.file, err)
	}

	held := append([]secret.ClusterSecret{current}, others...)
	return operator.OverSocket(cmd, func(ctx context.Context, c *client.Client) error {
		status, err := patientStatus(ctx, c)
		if err != nil {
			return fmt.Errorf("can't get the status from the node: %w", err)
		}

		event := node.EventSecretStarted
		switch {
		case x.drop:
			event = node.EventSecretReplaced
			err = x.finish(cmd, status, held)
		case x.makeUsed:
			return x.use(cmd, status, held)
		default:
			err = x.begin(cmd, status, held)
		}

		if err != nil {
			return err
		}
		return node.NoteSecretEvent(folder, event)
	})
}

// patientStatus returns the cluster's status. It waits up to startupWait for nodes that are not alive, because a node
// that has just started does not appear at once.
func patientStatus(ctx context.Context, c *client.Client) (status api.Cluster, err error) {
	ctx, cancel := context.WithTimeout(ctx, startupWait)
	defer cancel()

	for {
		next, err := c.Cluster(ctx)
		if ctx.Err() != nil && status.ClusterID != "" {
			return status, nil
		}
		if err != nil {
			return status, err
		}

		status = next
		if !slices.ContainsFunc(status.Nodes, func(n api.Node) bool { return n.State != "alive" }) {
			return status, nil
		}

		select {
		case <-ctx.Done():
			return status, nil
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// begin is step 1. It adds a second secret, which the node accepts but does not use.
func (x *secretRotation) begin(cmd *cobra.Command, status api.Cluster, held []secret.ClusterSecret) error {
	fresh, given := secret.NewClusterSecret(), x.with != ""
	if given {
		line, err := cli.LineFrom(x.with, cmd.InOrStdin())
		if err != nil {
			return fmt.Errorf("can't read the new secret from --with: %w", err)
		}
		if fresh, err = secret.ParseClusterSecret(line); err != nil {
			return err
		}
	}

	switch {
	case slices.ContainsFunc(held, func(s secret.ClusterSecret) bool { return s.Reveal() == fresh.Reveal() }):
		return fmt.Errorf("%s already contains the new secret: nothing was changed", x.file)
	case len(held) > 1:
		return fmt.Errorf("%s already contains two secrets: finish the current rotation first; nothing was changed", x.file)
	}

	if err := x.checkReady(status, held[0], held[0]); err != nil {
		return err
	}
	if err := x.write(append(held, fresh)); err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "Added a new secret to %s. After a restart, this node accepts both the old and the new secret.\n", x.file)
	printAuditKey(out, fresh)

	if !given {
		fmt.Fprintf(out, "Run the command below on each of the other machines. Copy the leading space too, so that most shells do not save the\ncommand in their history:\n\n echo %s | keystone secret rotate --with -\n\n", fresh.Reveal())
	}

	fmt.Fprintln(out, "When all machines have the new secret, restart the nodes one after the other. Then run on each machine: keystone secret rotate --use")
	return nil
}

// use is step 2. It makes the second secret the one in use. Every node must already accept that secret.
func (x *secretRotation) use(cmd *cobra.Command, status api.Cluster, held []secret.ClusterSecret) error {
	if len(held) == 1 {
		return fmt.Errorf("%s does not contain a new secret yet, so nothing was changed. First run keystone secret rotate without --use", x.file)
	}
	if len(held) != 2 {
		return fmt.Errorf("%s contains %d secrets, but --use needs exactly one old and one new secret; nothing was changed", x.file, len(held))
	}
	if err := x.checkReady(status, secret.ClusterSecret{}, held[1]); err != nil {
		return err
	}
	if err := x.write([]secret.ClusterSecret{held[1], held[0]}); err != nil {
		return err
	}

	// The file does not say which secret is the newer one, and a second run of this step returns to the old secret.
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "Swapped the old and the new secret in %s. After a restart, this node uses the secret that now comes first (fingerprint %s), and still accepts the other secret.\n",
		x.file, held[1].Fingerprint())

	fmt.Fprintln(out, "Run \"keystone secret rotate --use\" once on each of the other machines too. Then restart the nodes one after the other. "+
		"After that, run \"keystone secret rotate --finish\" on every machine.")
	return nil
}

// finish is step 3. It removes the old secret, once no node uses it and no data is encrypted with it.
func (x *secretRotation) finish(cmd *cobra.Command, status api.Cluster, held []secret.ClusterSecret) error {
	if len(held) == 1 {
		return fmt.Errorf("%s contains only one secret, so there is no rotation to finish", x.file)
	}
	if err := x.checkReady(status, held[0], held[0]); err != nil {
		return err
	}
	if !status.SecretSettled {
		return errors.New("the old secret was not removed, because some data is still encrypted with it. Keystone is re-encrypting that data: try again in a few seconds")
	}
	if err := x.write(held[:1]); err != nil {
		return err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "The file %s now contains only the current cluster secret. "+
		"This node still accepts the removed secret until you restart the node.\nRun \"keystone secret rotate --finish\" on the other machines too. "+
		"Then restart the nodes one after the other.\n", x.file)
	return nil
}

// checkReady refuses a step that would cut nodes off. Every node must be alive and accept the secret mustAccept. It must
// also use the secret mustUse, unless that is zero.
func (x *secretRotation) checkReady(status api.Cluster, mustUse, mustAccept secret.ClusterSecret) error {
	for _, n := range status.Nodes {
		switch {
		case !status.HasMembers(): // this node may need the new secret in order to join
		case n.State != "alive" || len(n.Secrets) == 0:
			return fmt.Errorf("node %q does not report which secrets it uses: start the node, or remove it from the cluster if it is permanently lost; nothing was changed", n.Name)
		case !slices.Contains(n.Secrets, mustAccept.Fingerprint()):
			position := "first"
			if mustUse.IsZero() {
				position = "second"
			}
			return fmt.Errorf("node %q has not loaded the secret with the fingerprint %s, so nothing was changed. That secret is the %s one in %s. "+
				"If the node's machine lacks the secret, save it in a file there, and run \"keystone secret rotate --with FILE\". Then restart the node", n.Name, mustAccept.Fingerprint(), position, x.file)
		case !mustUse.IsZero() && n.Secrets[0] != mustUse.Fingerprint():
			return fmt.Errorf("node %q has not yet switched to the first secret listed in %s, so nothing was changed. "+
				"Run \"keystone secret rotate --use\" on each machine where you have not run it yet, and then restart the nodes", n.Name, x.file)
		}
	}
	return nil
}

func (x *secretRotation) write(held []secret.ClusterSecret) error {
	var lines strings.Builder
	for _, s := range held {
		lines.WriteString(s.Reveal() + "\n")
	}
	if err := atomicfile.WritePrivate(x.file, []byte(lines.String())); err != nil {
		return fmt.Errorf("the file of the cluster secret cannot be written (%w). Run this command as the user that owns the file", err)
	}
	return nil
}

// secretFileOf returns the file from which the node on this machine reads the cluster secret.
func secretFileOf(cmd *cobra.Command) (string, error) {
	c, err := config.NodeSources(cmd.Flags())
	if err != nil {
		return "", err
	}

	for _, path := range []string{c.Env["KEYSTONE_SECRET_FILE"], c.File["keystone_secret_file"].Text} {
		if path != "" {
			return path, nil
		}
	}

	if c.Env["KEYSTONE_SECRET"] != "" {
		return "", errors.New("the cluster secret comes from KEYSTONE_SECRET, and this command can't change a variable. Put the secret into a file, and set KEYSTONE_SECRET_FILE instead.\n" +
			"Or rotate by hand, with a new secret from \"keystone secret new\". Do each step on all nodes. After each step, restart the nodes one at a time:\n" +
			"  1. Set KEYSTONE_SECRET to \"OLD NEW\", with a space between the two secrets\n" +
			"  2. Set it to \"NEW OLD\"\n" +
			"  3. Set it to \"NEW\"")
	}

	folder, err := operator.DataFolder(cmd.Flags())
	if err != nil {
		return "", err
	}

	path := node.SecretFile(folder)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("there is no cluster secret at %s: pass the node's configuration file to --config, or pass the secret's file to --file", path)
	}
	return path, nil
}
