package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

func providerCommand() *cobra.Command {
	return cli.Group("provider", "Let people sign in with Google, Microsoft and other identity providers",
		providerListCommand(),
		named("show", "PROVIDER", "Show an identity provider", "  keystone provider show google", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			p, err := c.Provider(ctx, name)
			if err != nil {
				return err
			}
			defer printWarnings(cmd.ErrOrStderr(), p.Warnings)
			return printProvider(cmd, p)
		}),
		withDryRun(providerCreateCommand()), ruleChange(providerUpdateCommand()), providerTestCommand(),
		confirmLeaversCommand(), handOverCommand(), renewLinksCommand(),
		providerDeleteCommand())
}

func providerListCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "list",
		Short:   "List identity providers",
		Example: "  keystone provider list",
		Args:    cobra.NoArgs,
	}))

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			all, err := c.Providers(ctx)
			if err != nil {
				return err
			}

			rows := make([]table.Row, 0, len(all.Providers))
			for _, p := range all.Providers {
				rows = append(rows, table.Row{p.Name, p.Kind, p.Issuer, yes(p.Enabled)})
			}
			return cli.Present(cmd, all, table.Row{"name", "kind", "issuer", "enabled"}, rows)
		})
	}
	return cmd
}

func yes(is bool) string {
	if is {
		return "yes"
	}
	return "no"
}

func printProvider(cmd *cobra.Command, p api.Provider) error {
	rows := []table.Row{
		{"name", p.Name},
		{"title", p.Title},
		{"kind", p.Kind},
		{"issuer", p.Issuer},
		{"client ID", p.ClientID},
		{"client secret", map[bool]string{true: "set", false: "none"}[p.HasClientSecret]},
		{"redirect URI", p.CallbackURL},
		{"organizations", strings.Join(p.Organizations, " ")},
		{"domains", strings.Join(p.Domains, " ")},
		{"sign-in button", yes(p.Button != nil && *p.Button)},
		{"addresses", strings.Join(p.Addresses, "\n")},
		{"base DN", p.BaseDN},
		{"base DN of groups", p.GroupBaseDN},
		{"user filter", p.UserFilter},
		{"group roles", strings.Join(p.GroupRoles, "\n")},
		{"fills groups", yes(p.SyncGroups)},
		{"caches passwords", yes(p.CachePasswords)},
		{"groups claim", p.GroupsClaim},
		{"Keystone's metadata", p.MetadataURL},
		{"provider's metadata", p.SAMLMetadataURL},
		{"attributes", strings.Join(p.SAMLAttributes, "\n")},
		{"SAML single logout", yes(p.SAMLSignOut)},
		{"encryption offered", yes(p.SAMLEncryption)},
		{"makes accounts", yes(p.SignUp)},
		{"second factor trusted", yes(p.TrustMFA)},
		{"e-mail trusted", yes(p.TrustEmail)},
		{"rechecks people hourly", yes(p.Recheck)},
		{"enabled", yes(p.Enabled)},
	}
	return describe(cmd, p, append(rows, ownerLimitRows(p)...)...)
}

// providerFlags defines the flags that "provider create" and "provider update" share.
func providerFlags(f *pflag.FlagSet, r *api.ProviderSettings) {
	flags := cli.Bind(f, r)
	flags.String(&r.Name, "name", "name of the provider in URLs and commands (default: its kind, such as google)")
	flags.String(&r.Title, "title", "text on the sign-in button")
	flags.String(&r.ClientID, "client-id", "ID that the provider gave you for Keystone")
	f.String("client-secret-file", "", "file with the client secret, or with the private key for Apple; - for standard input")
	cli.SetsField(f, "client_secret", "client-secret-file")
	flags.String(&r.AppleTeamID, "apple-team-id", "your Apple team ID")
	flags.String(&r.AppleKeyID, "apple-key-id", "ID of the private key, from Apple")
	flags.StringSlice(&r.Organizations, "organization", "allow sign-ins only from this Google Workspace domain or Microsoft tenant ID; can be repeated (default: all)")
	flags.StringSlice(&r.Domains, "domain",
		"domain whose email addresses belong to this provider, such as acme.example; can be repeated")
	flags.Bool(&r.Button, "button", "show a button on the sign-in page (default: only for a provider without domains)")
	flags.StringSlice(&r.Addresses, "address", "server of an LDAP directory, such as ldaps://dc1.example.org; can be repeated, and the next server is tried if one fails")
	flags.String(&r.BaseDN, "base-dn", "base DN of people in an LDAP directory")
	flags.String(&r.GroupBaseDN, "group-base-dn", "base DN of groups in an LDAP directory (default: the base DN of people)")
	flags.String(&r.UserFilter, "user-filter", "additional LDAP filter for people, such as (objectClass=person)")
	flags.StringArray(&r.GroupRoles, "group-role", "role for the members of an LDAP group, as ROLE=GROUP_DN; can be repeated")
	flags.Bool(&r.CachePasswords, "cache-passwords", "LDAP: let users sign in at remote sites with their directory password. Keystone then stores a hash of the password, and sends it to those sites")
	flags.Bool(&r.SyncGroups, "sync-groups", "copy people's groups from the provider to Keystone, and update a person's memberships at each sign-in")
	flags.String(&r.GroupsClaim, "groups-claim", "claim or SAML attribute that lists a person's groups (default: groups)")
	f.String("saml-metadata", "", "URL or file with the metadata of a SAML identity provider")
	cli.SetsField(f, "saml_metadata", "saml-metadata")
	flags.StringArray(&r.SAMLAttributes, "saml-attribute", "map an attribute of a SAML identity provider to a claim, as ATTRIBUTE=CLAIM; can be repeated")
	flags.Bool(&r.SAMLSignOut, "saml-sign-out", "sign people out of the SAML identity provider too when they sign out of Keystone")
	flags.Bool(&r.SAMLEncryption, "saml-encryption", "add an encryption certificate to Keystone's SAML metadata; the identity provider must encrypt with AES-GCM")
	flags.Bool(&r.SignUp, "sign-up", "create accounts for new people, even if registration is closed")
	flags.Bool(&r.TrustMFA, "trust-mfa", "if a person used a second factor at the provider, accept it as their second factor in Keystone")
	flags.Bool(&r.TrustEmail, "trust-email", "treat all email addresses from the provider as confirmed, even if the provider does not mark them as confirmed")
	flags.Bool(&r.Recheck, "recheck",
		"ask the provider every hour who has left, with refresh tokens "+
			"(default: on for your organization's OpenID Connect providers)")
	flags.BoolDefaultTrue(&r.Enabled, "enabled", "whether people can sign in with the provider")
	ownerLimitFlags(f, r)
}

// readProviderFiles reads --saml-metadata and --client-secret-file into the request.
func readProviderFiles(cmd *cobra.Command, r *api.ProviderSettings) error {
	f := cmd.Flags()
	if from, _ := f.GetString("saml-metadata"); from != "" {
		if !strings.HasPrefix(from, "http://") && !strings.HasPrefix(from, "https://") {
			document, err := cli.ReadText(from, cmd.InOrStdin(), textfile.Largest)
			if err != nil {
				return fmt.Errorf("can't read the file that you gave with --saml-metadata: %w", err)
			}
			from = string(document)
		}

		r.SAMLMetadata = api.To(from)
	}

	if file, _ := f.GetString("client-secret-file"); file != "" {
		text, err := cli.LineOrKeyFrom(file, cmd.InOrStdin())
		if err != nil {
			return fmt.Errorf("can't use --client-secret-file: %w", err)
		}
		r.ClientSecret = api.To(text)
	}
	return nil
}

func providerCreateCommand() *cobra.Command {
	var r api.ProviderRequest
	cmd := named("create", "KIND", "Let people sign in with an identity provider", `  keystone provider create google --client-id 123.apps.googleusercontent.com --client-secret-file google.secret --sign-up
  keystone provider create microsoft --tenant 72f988bf-86f1-41af-91ab-2d7cd011db47 --client-id 6731de76-14a6-49ae-97bc-6eba6914391e --client-secret-file microsoft.secret
  keystone provider create oidc --name acme --title "Acme" --issuer https://login.acme.example --domain acme.example --client-id keystone --client-secret-file acme.secret
  keystone provider create ldap --address ldaps://ldap.example.org --base-dn dc=example,dc=org --client-id cn=keystone,dc=example,dc=org --client-secret-file ldap.secret --sign-up
  keystone provider create saml --name acme --title "Acme" --saml-metadata https://idp.acme.example/metadata --trust-email --sign-up`,
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, kind string) error {
			r.Kind = kind
			if tenant, _ := cmd.Flags().GetString("tenant"); tenant != "" {
				r.Issuer = iam.MicrosoftIssuer(tenant)
			}
			if err := readProviderFiles(cmd, &r.ProviderSettings); err != nil {
				return err
			}

			p, err := c.CreateProvider(ctx, r)
			if err != nil {
				return fmt.Errorf("the provider was not added: %w", err)
			}

			cli.Announce(cmd, "Created the identity provider %s.", p.Name)
			defer printWarnings(cmd.ErrOrStderr(), operator.UnshownWarnings(cmd, p.Warnings))
			return printProvider(cmd, p)
		})

	providerFlags(cmd.Flags(), &r.ProviderSettings)
	cli.Bind(cmd.Flags(), &r).String(&r.Issuer, "issuer", "URL of the provider; needed for oidc, and for your own GitLab or GitHub server")
	cmd.Flags().String("tenant", "", "allow sign-ins only from members of the Microsoft tenant with this ID (default: all tenants)")
	cli.SetsField(cmd.Flags(), "organizations", "tenant")
	cmd.Long = "Adds an identity provider to the sign-in page. KIND is google, microsoft, apple, github, gitlab, or oidc for\nany other provider that supports OpenID Connect. The command prints a redirect URI, which you register at the provider.\n\nIf KIND is ldap, people enter their password on Keystone's sign-in page. Keystone checks the password against an LDAP\ndirectory such as Active Directory. Set --client-id to the DN of an account that may search the directory.\n\nIf KIND is saml, people sign in with a SAML 2.0 identity provider. Register Keystone there with the metadata URL that\nthe command prints."
	return cmd
}

func providerUpdateCommand() *cobra.Command {
	var r api.ProviderUpdate
	cmd := named("update", "PROVIDER", "Change an identity provider", "  keystone provider update google --client-secret-file google.secret\n  keystone provider update google --enabled=false",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			if err := readProviderFiles(cmd, &r.ProviderSettings); err != nil {
				return err
			}
			before := readBefore(ctx, cmd, iam.ScopeReadCluster, c.Provider, name)
			ifUnchanged, err := applyProviderEdits(ctx, cmd, c, name, &r.ProviderSettings)
			if err != nil {
				return err
			}
			p, err := ifUnchanged.UpdateProvider(ctx, name, r)
			if err != nil {
				return err
			}
			defer printWarnings(cmd.ErrOrStderr(), operator.UnshownWarnings(cmd, p.Warnings))
			return presentChange(cmd, "the provider "+name, before, p, printProvider)
		})
	providerFlags(cmd.Flags(), &r.ProviderSettings)
	cli.Bind(cmd.Flags(), &r).String(&r.Issuer, "issuer", "URL of the provider; it can change until an account is linked")
	cmd.Long = `Changes only the fields whose flags you pass. To remove a value or lift a limit, name its flag, as in
--clear organization.

If you disable the provider or admit fewer organizations, the people whom that shuts out are suspended.
If you remove a --group-role or turn off --sync-groups, people lose the roles and groups that it gave them.
Add --dry-run to see who they are.`
	defineListEdits(cmd, providerLists(api.Provider{}, &r.ProviderSettings))
	cmd.Flags().StringArray("remove-saml-attribute", nil, "claim whose --saml-attribute to remove; can be repeated")
	return cmd
}

// applyProviderEdits is applyListEdits for a provider's lists and its SAML attributes.
func applyProviderEdits(ctx context.Context, cmd *cobra.Command, c *client.Client, name string,
	r *api.ProviderSettings,
) (*client.Client, error) {
	if !editsPairs(cmd.Flags(), "saml-attribute") {
		return applyListEdits(ctx, cmd, c, name, c.ProviderVersion, providerLists, r)
	}

	now, version, err := c.ProviderVersion(ctx, name)
	if err != nil {
		return nil, err
	}

	sources, err := editSAMLSources(cmd.Flags(), now.SAMLAttributes)
	if err != nil {
		return nil, err
	}

	r.SAMLAttributes = api.To(sources)
	_, err = applyListEdits(ctx, cmd, c, name, c.ProviderVersion, providerLists, r)
	return c.WithIfMatch(version), err
}

func providerTestCommand() *cobra.Command {
	cmd := named("test", "PROVIDER", "Find out whether people can sign in with an identity provider", "  keystone provider test google\n  keystone provider test ldap --user mira",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) (err error) {
			var result api.ProviderTest
			if user, _ := cmd.Flags().GetString("user"); user != "" {
				result, err = c.TestProviderUser(ctx, name, user)
			} else {
				result, err = c.TestProvider(ctx, name)
			}

			if err != nil {
				return err
			}

			var rows []table.Row
			if result.Steps != nil {
				for _, step := range *result.Steps {
					if step.Step == "new people" {
						step.Step = "people without an account"
					}
					if step.Step == "standing" {
						step.Step = "account status"
					}

					rows = append(rows, table.Row{step.Step, map[bool]string{false: "FAILED: "}[step.Works] + step.Result})
				}
			}

			if err = describe(cmd, result, append(rows, table.Row{"works", yes(result.Works)})...); err == nil && !result.Works {
				err = errors.New(result.Problem)
			}
			return err
		})

	cmd.Flags().String("user", "", "look up this name in the LDAP directory, and show the person's groups, roles and account")
	cmd.Long = "Checks the addresses and keys of the provider, and whether the provider accepts the client ID and secret. For an LDAP\ndirectory, the command tests each server. It also looks up each group that is mapped to a role. It shows the result of each step, and\nchanges nothing."
	return cmd
}

func confirmLeaversCommand() *cobra.Command {
	cmd := named("confirm-leavers", "PROVIDER", "Check now who has left a directory or provider", "  keystone provider confirm-leavers ldap",
		func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
			result, err := c.ConfirmLeavers(ctx, name)
			if err != nil {
				return err
			}
			if cli.Summarize(cmd, "%s", result.Message) {
				return nil
			}
			return describe(cmd, result, table.Row{"result", result.Message})
		})

	cmd.Long = "Keystone checks LDAP directories every five minutes, and providers with --recheck every hour.\n" +
		"It suspends missing people without a confirmation. This command runs that check now."
	return cmd
}
