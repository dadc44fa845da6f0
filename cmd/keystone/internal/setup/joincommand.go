package setup

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// JoinCommand is keystone cluster join-command.
func JoinCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "join-command",
		Short: "Print the command that lets another machine join",
		Long: `Prints a command that you run on another machine to join the cluster. The printed command contains the cluster secret.
The secret is read on this machine, from the secret file, the environment or the data folder. The API never returns the
secret. The printed line starts with a space, so most shells don't save the line in their history.`,
		Example: `  keystone cluster join-command
  keystone cluster join-command --config /etc/keystone/keystone.yaml`,
		Args: cobra.NoArgs,
	}

	config.AddFlags(cmd.Flags(), "config", "data")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := config.OfNode(cmd.Flags())
		if err != nil {
			return err
		}
		if err := node.CheckNoSecretChange(c.Node.DataDir); err != nil {
			return err
		}

		secrets, err := clusterSecretsOf(c)
		if err != nil {
			return err
		}

		return operator.OverSocket(cmd, func(ctx context.Context, api *client.Client) error {
			status, err := api.Cluster(ctx)
			if err != nil {
				return fmt.Errorf("can't get the status from the node: %w", err)
			}

			var addresses []string
			for _, n := range status.Nodes {
				if n.State == "alive" && !n.IsForming() {
					addresses = append(addresses, n.Address)
				}
			}

			if len(addresses) == 0 {
				return errors.New("no node of the cluster answers: see keystone cluster status")
			}

			from, _ := config.NodeSources(cmd.Flags()) // c comes from them
			steps := joinStepsOf(from, c)

			steps.tellBefore(cmd.ErrOrStderr())
			fmt.Fprintln(cmd.OutOrStdout(), joinLine(secrets, addresses, joinFlags(c)))
			steps.tellAfter(cmd.ErrOrStderr())

			adviseIfURLOnOneMachine(ctx, cmd.ErrOrStderr(), c, status.Nodes)
			return nil
		})
	}
	return cmd
}

// clusterSecretsOf returns the cluster secrets of the node on this machine, with the one in use first.
func clusterSecretsOf(c config.Config) ([]secret.ClusterSecret, error) {
	if !c.Node.Secret.IsZero() {
		return node.SecretsInEffect(c.Node.DataDir, c.Node.Secret, c.Node.Previous)
	}

	text, err := textfile.Read(node.SecretFile(c.Node.DataDir))
	if err != nil {
		return nil, fmt.Errorf("the cluster secret cannot be read (%w). Pass the node's configuration file to --config, or set KEYSTONE_SECRET_FILE", err)
	}

	current, others, err := secret.ParseClusterSecrets(string(text))
	if err != nil {
		return nil, err
	}
	return node.SecretsInEffect(c.Node.DataDir, current, others)
}
