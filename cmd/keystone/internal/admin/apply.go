package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/node/applyfile"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

func dumpCommand() *cobra.Command {
	cmd := operator.Command(&cobra.Command{
		Use:   "dump",
		Short: "Print the cluster's configuration as YAML, in the format that \"keystone apply\" reads",
		Long: `Prints the settings, the mail server, the backup schedule, trusted authorities, scopes, roles, groups, identity
providers, organizations, clients, webhooks and logos as YAML. The output is not a backup: it contains no secrets, no
users, and no self-registered clients.`,
		Example: "  keystone dump > cluster.yaml\n  keystone dump --no-defaults",
		Args:    cobra.NoArgs,
	})

	noDefaults := cmd.Flags().Bool("no-defaults", false, "leave out the settings that have their default value. If you later apply the file, the omitted settings stay unchanged")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			configuration, err := c.Configuration(ctx)
			if err == nil && *noDefaults {
				err = dropDefaultSettings(ctx, c, &configuration)
			}
			if err != nil {
				return err
			}

			text, err := applyfile.Format(configuration)
			if err == nil {
				_, err = cli.Data(cmd.OutOrStdout()).Write(text)
			}
			return err
		})
	}
	return cmd
}

func dropDefaultSettings(ctx context.Context, c *client.Client, configuration *api.Configuration) error {
	all, err := c.Settings(ctx)
	for _, s := range all.Settings {
		if s.Value == s.Default {
			delete(configuration.Settings, s.Name)
		}
	}

	if len(configuration.Settings) == 0 {
		configuration.Settings = nil
	}
	return err
}

func applyCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "apply -f FILE",
		Short: "Make the cluster match a configuration file",
		Long: `Changes the cluster's configuration to match a YAML file. The file can describe settings, scopes, roles, groups,
identity providers, organizations, clients, webhooks and logos. The whole file is checked before anything changes.
Applying the same file a second time changes nothing. To get a file to start from, run keystone dump.`,
		Example: `  keystone apply -f cluster.yaml --dry-run
  keystone apply -f cluster.yaml
  keystone apply -f cluster.yaml --check --no-secrets
  keystone apply -f cluster.yaml --prune --yes
  keystone apply --schema > keystone.schema.json`,
		Args: cobra.NoArgs,
	}))

	var r api.ApplyRequest
	f := cmd.Flags()
	path := f.StringP("file", "f", "", "the YAML file, or - for standard input")
	f.BoolVar(&r.DryRun, "dry-run", false, "change nothing, and show the planned changes and who would lose access")
	check := f.Bool("check", false, "like --dry-run, but fail if the cluster differs from the file")
	f.Bool("no-secrets", false, "for --dry-run or --check: don't read the secrets that the file refers to")
	f.BoolVar(&r.Prune, "prune", false, "also delete the clients, roles and other objects that are missing from the lists in the file")
	f.Bool("yes", false, "do not ask before --prune deletes anything or credentials end; required in scripts")
	operator.ChangesRules(cmd)
	schema := f.Bool("schema", false, "print the JSON Schema of the file, for editors")
	cmd.MarkFlagsMutuallyExclusive("file", "schema")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *schema {
			text, err := applyfile.Schema()
			if err == nil {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s\n", text)
			}
			return err
		}

		r.DryRun = r.DryRun || *check
		if leftOut, _ := f.GetBool("no-secrets"); leftOut && !r.DryRun {
			return errors.New("--no-secrets needs --dry-run or --check")
		}
		return listProblems(cmd, applyPath(cmd, *path, r))
	}
	return cmd
}

func applyPath(cmd *cobra.Command, path string, r api.ApplyRequest) error {
	file, err := loadConfiguration(cmd, path)
	if err != nil {
		return err
	}

	r.Configuration = file.Configuration
	if yes, _ := cmd.Flags().GetBool("yes"); r.Prune && !r.DryRun && !yes {
		if err := confirmPruning(cmd, file, r); err != nil {
			return err
		}
	}

	differs := false
	err = sendConfiguration(cmd, file, r, func(done api.Applied) error {
		differs = len(done.Changes) > 0

		var unpruned []string
		if r.Prune {
			unpruned = file.NotesOnBlankLists()
			done.Notes = append(done.Notes, unpruned...)
		}

		if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
			return json.NewEncoder(cmd.OutOrStdout()).Encode(done)
		}
		if len(unpruned) > 0 && len(done.Changes) == 0 { // "Nothing to change" would hide that the file may mean something else
			_, err := fmt.Fprintln(cmd.OutOrStdout(), printable(strings.Join(done.Notes, " ")))
			return err
		}

		printApplied(cmd.OutOrStdout(), done)
		return nil
	})

	if check, _ := cmd.Flags().GetBool("check"); check && differs && err == nil {
		return errors.New("the cluster differs from the file")
	}
	return err
}

func loadConfiguration(cmd *cobra.Command, path string) (*applyfile.File, error) {
	secrets := applyfile.SecretsIn(filepath.Dir(path)) // "." for standard input
	secrets.LeaveOut, _ = cmd.Flags().GetBool("no-secrets")

	switch path {
	case "":
		return nil, errors.New("name the configuration file with -f. To get a file that you can start from, run keystone dump")
	case "-":
		if tokenFile, _ := cmd.Flags().GetString("token-file"); tokenFile == "-" {
			return nil, errors.New("the YAML file and --token-file are both \"-\", but only one of them can be read from standard input. Replace one \"-\" with a file name")
		}
		text, err := textfile.ReadLimited(cmd.InOrStdin(), "standard input", textfile.Largest)
		if err != nil {
			return nil, err
		}
		return applyfile.Read(cmd.Context(), "standard input", text, secrets)
	}

	text, err := textfile.ReadBytes(path, textfile.Largest)
	if err != nil {
		return nil, err
	}
	return applyfile.Read(cmd.Context(), path, text, secrets)
}

// confirmPruning makes a dry run. If the file would delete anything, it shows the changes and asks for confirmation.
func confirmPruning(cmd *cobra.Command, file *applyfile.File, r api.ApplyRequest) error {
	r.DryRun = true
	deletes := 0
	err := sendConfiguration(cmd, file, r, func(planned api.Applied) error {
		if deletes = countActions(planned)[api.ActionDelete]; deletes > 0 {
			printApplied(cmd.ErrOrStderr(), planned)
		}
		return nil
	})
	if err != nil || deletes == 0 {
		return err
	}
	return cli.Confirm(cmd, "deleting cannot be undone")
}

func sendConfiguration(cmd *cobra.Command, file *applyfile.File, r api.ApplyRequest, use func(api.Applied) error) error {
	err := operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
		done, err := c.Apply(ctx, r)
		if err != nil {
			return err
		}
		return use(done)
	})

	var refusal *client.Error
	if !errors.As(err, &refusal) || len(refusal.Details) == 0 {
		return err
	}

	printProblems(cmd, file.Locate(refusal.Details))
	refusal.Details = nil
	return refusal
}

// listProblems prints a file's problems, one on each line, and returns a short error in their place. Other errors are
// returned unchanged.
func listProblems(cmd *cobra.Command, err error) error {
	var problems *applyfile.Problems
	if !errors.As(err, &problems) {
		return err
	}
	printProblems(cmd, problems)
	return errors.New("the file cannot be applied, and nothing was changed")
}

func printProblems(cmd *cobra.Command, problems *applyfile.Problems) {
	for _, line := range problems.Lines() {
		fmt.Fprintln(cmd.ErrOrStderr(), printable(cli.Scrub(line)))
	}
}
