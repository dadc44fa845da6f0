// Command keystone is the whole product. It runs a node of an authentication cluster, runs a trial cluster on one
// machine, and provides the operator's command line.
//
// It turns flags and the environment into one Config, and calls the other packages. The product's rules do not belong
// here.
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/admin"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/backupcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/benchcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/clustercmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/dev"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/health"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/importcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/listenercmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/machine"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/otlp"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/secretcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/serve"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/setup"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/sshcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/supportcmd"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/upgradecmd"
)

func main() { os.Exit(run()) }

// run is the program; its result is the exit code.
func run() int {
	serve.AdoptFolderOwner(os.Stderr)
	return execute(context.Background(), rootCommand(), os.Stdout, os.Stderr)
}

// execute runs the command that the arguments name, and prints its error.
func execute(ctx context.Context, root *cobra.Command, stdout, stderr io.Writer) int {
	root.SetOut(cli.Filter(stdout))
	root.SetErr(cli.Filter(stderr))
	defer serve.DrainStderr(root)
	if cmd, err := root.ExecuteContextC(ctx); err != nil {
		fmt.Fprintln(root.ErrOrStderr(), "keystone: "+cli.Scrub(config.Sentence(cli.NameBadValue(cmd, err))))
		return machine.ExitCode(err)
	}
	return 0
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "keystone",
		Short: "Run a sign-in server for users and services, on one node or a cluster",
		Long: `Keystone is an authentication server: it signs users in, and issues and checks tokens.
All nodes of a cluster answer all requests. No other database or cache is needed.

To try it:      keystone dev       starts three nodes on this machine, and a demo application
To run a node:  keystone serve     starts a single node, on 127.0.0.1:8000 by default
For a cluster:  keystone init      prepares this machine, and prints how other machines join`,
		Args:          cli.KnownCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
		SilenceUsage:  true, // an error is one sentence; the help is for those who ask
		SilenceErrors: true,
		Version:       version,
	}
	root.SetFlagErrorFunc(cli.FlagError)
	root.AddCommand(serve.Command(otlp.Connect), setup.InitCommand(), dev.Command(), clustercmd.Command(), health.Command(), secretcmd.Command(), versionCommand(), config.EnvironmentTopic())
	root.AddCommand(operator.LoginCommand(), operator.LogoutCommand(), sshcmd.Command(), listenercmd.Command())
	root.AddCommand(config.Command(), cli.CompletionCommand())
	root.AddCommand(admin.AccessCommand(backupcmd.AddReader))
	root.AddCommand(admin.Commands()...)
	root.AddCommand(importcmd.Command(), importcmd.SyncAlias(), importcmd.ExportCommand())
	root.AddCommand(backupcmd.Command(), backupcmd.RecoveryKitCommand(), backupcmd.RestoreCommand(), upgradecmd.Command())
	root.AddCommand(openapiCommand(), docsCommand(), benchcmd.Command(), supportcmd.DebugCommand(), supportcmd.BundleCommand(), serve.HashCommand())
	cli.RefuseEmptyValues(root)
	groupCommands(root)
	shortenRootHelp(root)
	cli.ShowNumbersAsN(root)
	cli.SayUsage(root)
	return root
}
