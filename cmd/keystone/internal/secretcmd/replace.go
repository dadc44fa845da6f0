package secretcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// secretReplacement is one use of "keystone secret replace".
type secretReplacement struct {
	cmd                *cobra.Command
	file, with, folder string
	configured         secret.ClusterSecret   // the content of file
	held               []secret.ClusterSecret // see node.SecretsInEffect
	change             node.SecretChange      // zero if no change is in progress
}

func secretReplaceCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "replace",
		Short: "Replace the cluster secret, with one command and one restart on each machine",
		Long: `Creates a new cluster secret, and prints the line to run on each other machine. Restart each node after its command,
one node at a time. When all nodes have the new secret, they switch to it, forget the old one, and make the next scheduled
backup at once. Then create a new recovery kit. Keep the old kit for as long as you keep older backups.

Nobody is signed out, and Keystone never sends a secret over the network. To see the line again, repeat the command on
the same machine. Until you restart the last node, you can go back with --cancel.

If the secret was stolen, a new one is not enough. Start with "keystone cluster replace-keys" instead.`,
		Example: `  keystone secret replace
  keystone secret replace --with - < new-secret
  keystone secret replace --cancel`,
		Args: cobra.NoArgs,
	}
	r := &secretReplacement{cmd: cmd}
	config.AddFlags(cmd.Flags(), "config", "data")
	cmd.Flags().StringVar(&r.file, "file", "", "file with the cluster secret (default: from the node's configuration)")
	cmd.Flags().StringVar(&r.with, "with", "", "file with the new secret, or - for standard input (default: generate a new secret)")
	cancel := cmd.Flags().Bool("cancel", false, "keep the old secret; run this on each machine that has the new one")
	cmd.MarkFlagsMutuallyExclusive("with", "cancel")
	cmd.RunE = func(*cobra.Command, []string) error {
		if err := r.load(); err != nil {
			return err
		}
		if *cancel {
			return r.cancel()
		}
		return r.begin()
	}
	return cmd
}

func (r *secretReplacement) load() (err error) {
	if r.folder, err = operator.DataFolder(r.cmd.Flags()); err != nil {
		return err
	}

	if r.file == "" {
		if r.file, err = secretFileOf(r.cmd); err != nil {
			return err
		}
	}

	text, err := textfile.Read(r.file)
	if err != nil {
		return fmt.Errorf("the cluster secret cannot be read (%w). Pass the secret's file to --file, and run this command as the user that owns the file", err)
	}

	var others []secret.ClusterSecret
	if r.configured, others, err = secret.ParseClusterSecrets(string(text)); err != nil {
		return fmt.Errorf("%s: %w", r.file, err)
	}
	if len(others) > 0 {
		return fmt.Errorf("%s contains more than one secret: finish \"keystone secret rotate\" first; nothing was changed", r.file)
	}
	if r.change, _, err = node.ReadSecretChange(r.folder); err != nil {
		return err
	}

	r.held, err = node.SecretsInEffect(r.folder, r.configured, nil)
	return err
}

func (r *secretReplacement) clusterStatus() (status api.Cluster, err error) {
	err = operator.OverSocket(r.cmd, func(ctx context.Context, c *client.Client) (err error) {
		status, err = patientStatus(ctx, c)
		return err
	})
	return status, err
}

// hasBegun tells whether this machine has its new secret already.
func (r *secretReplacement) hasBegun() bool { return len(r.held) > 1 && !r.change.Canceled }

func (r *secretReplacement) newSecret() (secret.ClusterSecret, error) {
	switch {
	case r.cmd.Flags().Changed("with"):
		line, err := cli.LineFrom(r.with, r.cmd.InOrStdin())
		if err != nil {
			return secret.ClusterSecret{}, fmt.Errorf("can't read the new secret from --with: %w", err)
		}
		return secret.ParseClusterSecret(line)
	case r.hasBegun():
		return r.configured, nil
	}
	return secret.NewClusterSecret(), nil
}

func (r *secretReplacement) begin() error {
	fresh, err := r.newSecret()
	if err != nil {
		return err
	}

	status, err := r.clusterStatus()
	if err != nil {
		return err
	}

	switch isConfigured := fresh.Fingerprint() == r.configured.Fingerprint(); {
	case r.hasBegun() && !isConfigured:
		return errors.New("this machine already has another new secret, so nothing was changed. First run \"keystone secret replace --cancel\" here")
	case r.hasBegun():
	case isConfigured:
		return fmt.Errorf("%s already contains this secret, so nothing was changed. If several nodes share that file, cancel the change and use \"keystone secret rotate\"", r.file)
	case r.change.Switched && !r.change.Canceled:
		return fmt.Errorf("the node has switched to the secret with the fingerprint %s, which is not in %s. Put it back; nothing was changed", r.change.Target, r.file)
	default:
		if err := r.checkNodes(status, fresh); err != nil {
			return fmt.Errorf("%w; nothing was changed", err)
		}
		if err := node.BeginSecretChange(r.folder, r.file, r.configured, fresh); err != nil {
			return err
		}
	}

	r.printNextSteps(fresh, len(status.Nodes))
	return nil
}

// checkNodes refuses a change that could not finish.
func (r *secretReplacement) checkNodes(status api.Cluster, fresh secret.ClusterSecret) error {
	if !status.HasMembers() {
		return errors.New("this node is not a member of a cluster yet")
	}
	if status.Mixed {
		return errors.New("the nodes run different releases: finish the upgrade first")
	}

	old := r.configured.Fingerprint()
	isThird := func(fingerprint string) bool { return fingerprint != old && fingerprint != fresh.Fingerprint() }
	for _, n := range status.Nodes {
		switch {
		case len(n.Secrets) == 0:
			return fmt.Errorf("node %q does not answer: start it, or remove it from the cluster if it is permanently lost", n.Name)
		case !slices.Contains(n.Secrets, old):
			return fmt.Errorf("node %q does not use the secret in %s: pass the right file to --file", n.Name, r.file)
		case slices.ContainsFunc(n.Secrets, isThird):
			return fmt.Errorf("node %q already accepts another secret. Run \"keystone secret status\" on its machine, and finish or cancel that change. "+
				"If KEYSTONE_SECRET_PREVIOUS is set there, remove it", n.Name)
		}
	}
	return nil
}

func (r *secretReplacement) printNextSteps(fresh secret.ClusterSecret, nodes int) {
	out := r.cmd.OutOrStdout()
	fmt.Fprintf(out, "Saved the new cluster secret in %s (fingerprint %s).\n", r.file, fresh.Fingerprint())
	printAuditKey(out, fresh)
	r.printRestart()

	if nodes > 1 && r.with == "" {
		fmt.Fprintf(out, "\nThen run this line on each of the other machines, one at a time. Copy the leading space too, so that most shells do\n"+
			"not save the line in their history:\n\n echo %s | keystone secret replace --with -\n", fresh.Reveal())
	}

	fmt.Fprint(out, "\nAfter the last restart, the cluster switches to the new secret, and makes its scheduled backup at once. Your\n"+
		"recovery kit won't fit new backups, so put a new kit and a backup on a stick, on any one machine:\n\n"+
		"  keystone secret status --wait 5m\n  keystone recovery-kit create FILE\n  keystone backup copy FOLDER\n\nKeep the old kit or secret for as long as you keep older backups.\n")
}

// printAuditKey shows the key that an auditor needs after the change. Only here does it come from the secret itself,
// and not from a log that may be forged.
func printAuditKey(out io.Writer, fresh secret.ClusterSecret) {
	fmt.Fprintf(out, "After the switch, the audit log is signed by a new public key. Give it to whoever runs \"keystone audit verify --key\":\n"+
		"public key: %s\n\n", secret.NewAuditSigner(fresh).Key())
}

func (r *secretReplacement) printRestart() {
	if filepath.Dir(r.file) == config.PackageFolder {
		fmt.Fprint(r.cmd.OutOrStdout(), "Restart this node:\n\n  systemctl restart keystone && keystone health --wait 1m\n")
		return
	}
	fmt.Fprintln(r.cmd.OutOrStdout(), "Restart this node, and wait until it is ready.")
}

// cancel also works while the node is down.
func (r *secretReplacement) cancel() error {
	fresh := r.change.Target
	if r.change.Canceled {
		fresh = r.held[len(r.held)-1].Fingerprint()
	}

	status, err := r.clusterStatus()
	loaded := err != nil || !status.HasMembers()
	for _, n := range status.Nodes {
		if slices.Index(n.Secrets, fresh) == 0 {
			return node.ErrSecretInUse
		}
		loaded = loaded || len(n.Secrets) == 0 || slices.Contains(n.Secrets, fresh)
	}

	if err := node.CancelSecretChange(r.folder, r.file, r.held, loaded); err != nil {
		return err
	}

	fmt.Fprintf(r.cmd.OutOrStdout(), "Canceled. %s contains the old secret again. Also cancel on each other machine that has the new secret.\n", r.file)
	if loaded {
		r.printRestart()
	}
	return nil
}
