package admin

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

func addKindFlag(cmd *cobra.Command) {
	var completions []cobra.Completion
	for _, kind := range shorthand.ClientKinds {
		completions = append(completions, cobra.CompletionWithDesc(kind.Name, kind.About))
	}

	cmd.Flags().String("kind", "", "kind of the client: "+strings.Join(shorthand.ClientKindNames(), ", "))
	if err := cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(completions, cobra.ShellCompDirectiveNoFileComp)); err != nil {
		panic("BUG: " + err.Error())
	}

	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error { return checkKindFlags(cmd.Flags()) }
}

func chosenKind(f *pflag.FlagSet) (shorthand.ClientKind, bool) {
	name, _ := f.GetString("kind")
	return shorthand.FindClientKind(name)
}

// checkKindFlags refuses flags that would create another kind of client than --kind says.
func checkKindFlags(f *pflag.FlagSet) error {
	if !f.Changed("kind") {
		return nil
	}

	kind, known := chosenKind(f)
	if !known {
		return cli.BadValue("kind", "must be one of these: %s", strings.Join(shorthand.ClientKindNames(), ", "))
	}

	for name := range strings.FieldsSeq(flagsReplacedByKind) {
		if f.Changed(name) {
			return fmt.Errorf("--kind replaces --%s: give only one of these flags", name)
		}
	}

	if kind.Name == "saml" {
		if !usesSAML(f) {
			return errors.New("--kind saml needs --saml-metadata, or --saml-entity-id and --saml-acs")
		}
		return nil
	}

	switch redirects := slices.Contains(kind.Defaults.Grants, iam.GrantAuthorizationCode); {
	case usesSAML(f):
		return errors.New("the flags that begin with --saml- need --kind saml")
	case kind.Name == "api" && !f.Changed("audience"):
		return fmt.Errorf("--kind api needs --audience, for example: %s", exampleOfKind(kind))
	case redirects && !f.Changed("redirect-uri"):
		return fmt.Errorf("--kind %s needs --redirect-uri, for example: %s", kind.Name, exampleOfKind(kind))
	case !redirects && f.Changed("redirect-uri"):
		return fmt.Errorf("--kind %s has no --redirect-uri. If people sign in to the application with a browser, use --kind web", kind.Name)
	}
	return nil
}

func exampleOfKind(k shorthand.ClientKind) string {
	return "keystone client create " + strings.Replace(k.Example, "--", "--kind "+k.Name+" --", 1)
}

// noteMissingKind recommends --kind, unless the command was given --kind or --grant-type.
func noteMissingKind(cmd *cobra.Command, c api.Client) {
	if cmd.Flags().Changed("kind") || cmd.Flags().Changed("grant-type") {
		return
	}

	out := cmd.ErrOrStderr()
	fmt.Fprintln(out, "\nNote: to get the console's defaults, create clients with --kind. See keystone client create --help.")

	if c.Protocol.Value != "" || !slices.Contains(c.GrantTypes, iam.GrantPassword) {
		return
	}

	fmt.Fprintln(out, "Without --kind, this client also accepts people's passwords.")
	if len(c.RedirectURIs) == 0 && slices.Contains(c.GrantTypes, iam.GrantClientCredentials) {
		fmt.Fprintf(out, "To limit it as --kind service does, run:\n  %s\n", sameNode(cmd, "keystone client update "+cli.ShellWord(c.ClientID)+" --grant-type client_credentials"))
	}
}
