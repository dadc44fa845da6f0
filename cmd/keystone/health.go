package main

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

// healthPause is the time between two questions of keystone health --wait.
const healthPause = 250 * time.Millisecond

func healthCommand() *cobra.Command {
	var url string
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "health",
		Short: "Check whether a node is ready; the exit code is 0 if it is",
		Example: `  keystone health
  keystone health --wait 1m
  keystone health --notice
  keystone health --url https://10.0.0.7:8000 --ca ca.pem`,
		Args: cobra.NoArgs,
	}
	config.AddFlags(cmd.Flags(), "data")
	cmd.Flags().StringVar(&url, "url", "", "URL of the node to ask; needs no token (default: the node on this machine)")
	cmd.Flags().DurationVar(&wait, "wait", 0, "maximum time to wait for the node to become ready, for example after a restart")
	notice := cmd.Flags().Bool("notice", false, "for a shell login: print the serious findings of all nodes, or nothing if there are none, and always exit with 0")
	cmd.MarkFlagsMutuallyExclusive("notice", "url")
	cmd.MarkFlagsMutuallyExclusive("notice", "wait")
	operator.CAFlag(cmd)
	check := func() error {
		ask := func(ctx context.Context, c *client.Client) error {
			h, err := c.Health(ctx)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s: %s (%s), leader %s, applied index %d\n", h.Node, h.Status, h.Role, h.Leader, h.AppliedIndex)
			return nil
		}
		if url == "" {
			return operator.OverSocket(cmd, ask)
		}
		c, err := operator.NodeElsewhere(cmd, url)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), operator.AskTimeout)
		defer cancel()
		return ask(ctx, c)
	}
	cmd.RunE = func(*cobra.Command, []string) error {
		if *notice {
			printLoginNotice(cmd)
			return nil
		}
		for until := time.Now().Add(wait); ; time.Sleep(healthPause) {
			if err := check(); err == nil || !time.Now().Before(until) || cmd.Context().Err() != nil {
				return err
			}
		}
	}
	return cmd
}
