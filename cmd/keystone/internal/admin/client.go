package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
)

func clientCommand() *cobra.Command {
	return cli.Group("client", "Manage clients: the applications and services that use Keystone",
		clientListCommand(), clientShowCommand(), clientCreateCommand(), ruleChange(clientUpdateCommand()), clientRotateCommand(), clientLockDownCommand(), clientCredentialsCommand(), clientLDAPCommand(), clientLinuxCommand(),
		withDryRun(cli.AskOnlyAtTerminal(removal("CLIENT_ID", "Delete a client and revoke its tokens", "  keystone client delete billing", (*client.Client).DeleteClient))))
}

func clientLockDownCommand() *cobra.Command {
	return named("lock-down", "CLIENT_ID", "Immediately block a client, and revoke its secret, keys, tokens and sessions", "  keystone client lock-down billing", func(ctx context.Context, cmd *cobra.Command, c *client.Client, id string) error {
		done, err := c.LockDownClient(ctx, id)
		if err != nil {
			return fmt.Errorf("the client was not locked down: %w", err)
		}

		state := "disabled"
		if now, err := c.ClientByID(operator.WithoutPause(ctx), id); err == nil && now.Fed && now.IsActive {
			state = "locked down: the client has no secret at this site.\nTo create one, run \"keystone client rotate-secret\""
		} else if err == nil && now.Fed {
			state = "disabled at this site until you run keystone client update --active"
		}

		cli.Announce(cmd, "Locked down the client %s, and revoked its tokens and sessions.", id)
		return presentLockDown(cmd, done, id, state)
	})
}

func clientListCommand() *cobra.Command {
	cmd := listing("List clients, newest first", `  keystone client list --search bill
  keystone client list --active true --sort name,asc --json`, "client_id, name or created_at", listClients)
	cmd.Flags().String("active", "", "only clients that are active (true) or disabled (false)")
	cli.SetsField(cmd.Flags(), "is_active", "active")
	cmd.Flags().String("type", "", "only clients of this type: \"confidential\" or \"public\"")
	cli.SetsField(cmd.Flags(), "client_type", "type")
	return cmd
}

func listClients(ctx context.Context, cmd *cobra.Command, c *client.Client, q client.ListQuery) error {
	for flag, filter := range map[string]string{"active": "is_active", "type": "client_type"} {
		if value, _ := cmd.Flags().GetString(flag); value != "" {
			q.Filters[filter] = value
		}
	}

	var all api.Clients
	if err := walkShowing(cmd, q, func(q client.ListQuery) (*string, error) {
		page, err := c.Clients(ctx, q)
		all.Clients, all.Page = append(all.Clients, page.Clients...), page.Page
		return page.NextCursor, err
	}); err != nil {
		return err
	}

	rows := make([]table.Row, 0, len(all.Clients))
	for _, c := range all.Clients {
		rows = append(rows, table.Row{c.ClientID, c.Name, c.ClientType, clientState(c), strings.Join(c.Scopes, " "), moment(c.LastUsed), c.TotalRequests})
	}
	return cli.Present(cmd, all, table.Row{"client_id", "name", cli.Optional("type"), "state", cli.Optional("scopes"), "last used", cli.Optional("requests")}, rows)
}

func clientState(c api.Client) string {
	state := "active"
	if !c.IsActive {
		state = "disabled"
	}
	if c.IsTrusted {
		state += ", trusted"
	}
	if !c.FirstParty {
		state += ", third-party"
	}
	if c.Fed {
		state += ", " + fedWord
	}
	return state
}

// moment formats a time for a table. It returns "-" for nil.
func moment(t *time.Time) string {
	if t == nil {
		return "-"
	}
	return t.Format("2006-01-02 15:04:05")
}

func clientShowCommand() *cobra.Command {
	return named("show", "CLIENT_ID", "Show a client", "  keystone client show billing", func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		found, err := c.ClientByID(ctx, name)
		if err != nil {
			return err
		}
		return showClient(cmd, found)
	})
}

// showClient prints a client, including its secret if the response contains it.
func showClient(cmd *cobra.Command, c api.Client) error {
	rows := []table.Row{{"client_id", c.ClientID}}
	if c.ClientSecret != "" {
		rows = append(rows, table.Row{"secret", c.ClientSecret})
		fmt.Fprintln(cmd.ErrOrStderr(), "The secret is shown only once.")
	}

	rows = append(rows,
		table.Row{"name", c.Name}, table.Row{"description", c.Description}, table.Row{"type", c.ClientType}, table.Row{"state", clientState(c)},
		table.Row{"scopes", strings.Join(c.Scopes, " ")}, table.Row{"audiences", strings.Join(c.Audiences, " ")},
		table.Row{"access token lifetime", lifetime(c.AccessTokenLifetime)}, table.Row{"refresh token lifetime", lifetime(c.RefreshTokenLifetime)},
		table.Row{"token format", cmp.Or(c.TokenFormat, "default")}, table.Row{"token algorithm", cmp.Or(c.TokenAlgorithm, "default")},
		table.Row{"rate limit", ownLimit(c)}, table.Row{"allowed addresses", strings.Join(c.AllowedIPs, " ")},
		table.Row{"contact", c.ContactEmail}, table.Row{"website", c.WebsiteURL}, table.Row{"webhook", c.WebhookURL})
	if !c.PreviousSecretUntil.IsZero() {
		rows = append(rows, table.Row{"old secret works until", moment(&c.PreviousSecretUntil)})
	}
	if len(c.CertThumbprints) > 0 || c.CertName != "" {
		rows = append(rows, table.Row{"certificates", strings.Join(append(c.CertThumbprints, c.CertName), "\n")})
	}

	rows = slices.Concat(rows, protocolRows(c.ClientOptions), radiusRows(c.ClientOptions), workloadRows(cmd, c.Workload.Value), signInRows(c), samlRows(c), accessRows(c.ClientOptions), associationRows(c.ClientOptions))
	return describe(cmd, c, append(rows,
		table.Row{"last used", moment(c.LastUsed)}, table.Row{"requests", c.TotalRequests}, table.Row{"created", moment(&c.CreatedAt)}, table.Row{"updated", moment(&c.UpdatedAt)})...)
}

// lifetime formats a token lifetime. Zero means the default.
func lifetime(seconds int64) string {
	if seconds == 0 {
		return "default"
	}
	return fmt.Sprintf("%d s", seconds)
}

// ownLimit formats the rate limits that are set for this client alone.
func ownLimit(c api.Client) string {
	var limits []string
	if c.RateLimitPerMinute > 0 {
		limits = append(limits, fmt.Sprintf("%d/minute", c.RateLimitPerMinute))
	}
	if c.RateLimitPerHour > 0 {
		limits = append(limits, fmt.Sprintf("%d/hour", c.RateLimitPerHour))
	}
	return cmp.Or(strings.Join(limits, ", "), "none")
}

// clientFlags defines the flags that "client create" and "client update" share.
func clientFlags(f *pflag.FlagSet, r *api.PatchClientRequest) {
	flags := cli.Bind(f, r)
	flags.String(&r.Name, "name", "display name")
	flags.String(&r.Description, "description", "description of the client")
	flags.StringSlice(&r.Scopes, "scope", "scope that the client itself has, for example in its tokens from the client credentials grant; can be repeated")
	flags.StringSlice(&r.Audiences, "audience", "audience that the client's tokens may have; can be repeated. For an API: its own audience")
	flags.StringSlice(&r.AllowedIPs, "allowed-ip", "network from which the client may connect, such as 10.0.0.0/8; can be repeated")
	flags.BoolDefaultTrue(&r.IsActive, "active", "whether the client can get tokens")
	flags.Bool(&r.IsTrusted, "trusted", "whether the client is trusted: a trusted client can check the permissions of any user, introspect every token, and get tokens with administrators' permissions")
	flags.WholeNumber(&r.AccessTokenLifetime, "access-token-lifetime", "lifetime of the client's access tokens in seconds, 60 to 86400")
	flags.WholeNumber(&r.RefreshTokenLifetime, "refresh-token-lifetime", "lifetime of the client's refresh tokens in seconds")
	flags.String(&r.TokenFormat, "token-format", "\"typ\" header of the client's tokens: \"at+jwt\", or \"jwt\" for libraries that reject \"at+jwt\"; an empty value selects the cluster's setting")
	flags.String(&r.TokenAlgorithm, "token-algorithm", "signature algorithm of the client's tokens: "+strings.Join(iam.ClientAlgorithms, ", ")+"; an empty value selects the cluster's setting")
	flags.WholeNumber(&r.RateLimitPerMinute, "rate-per-minute", "maximum number of API calls and introspections per minute from this client, not counting requests for tokens; 0 means no separate limit for this client")
	flags.WholeNumber(&r.RateLimitPerHour, "rate-per-hour", "maximum number of API calls and introspections an hour from this client, not counting requests for tokens; 0 means no separate limit for this client")
	flags.String(&r.ContactEmail, "contact-email", "email address for questions about the client")
	flags.String(&r.WebsiteURL, "website-url", "URL of the client's home page")
	flags.String(&r.WebhookURL, "webhook-url", "URL that is stored with the client for information only; Keystone never calls it. To send events to a server, use keystone webhook create")
	signInFlags(f, r)
	samlFlags(f)
	accessFlags(f, &r.ClientOptions)
	associationFlags(f, &r.ClientOptions)
	workloadFlags(f)
	radiusFlags(f)
	flags.String(&r.Passwords, "passwords", "which passwords an LDAP or RADIUS client accepts. Device passwords are extra passwords that Keystone generates for a user's devices.\n"+
		"\"device\": only a device password.\n"+
		"\"default\": a device password or the account password. Users who have or need a second factor must use a device password.\n"+
		"\"alone\": a device password, or the account password alone, even for users who have a second factor.\n"+
		"\"with-code\": only the account password together with a code from an authenticator app")

	flags.String(&r.SudoGroup, "sudo-group", `for Linux hosts: the group whose members may use sudo; pass "" to allow nobody`)
	flags.String(&r.Organization, "organization", "for a directory: the only organization whose accounts and groups it manages. It can't change later")
}

// convertClientFlags adds the flags whose values the API needs in another form.
// now is zero for a new client.
func convertClientFlags(f *pflag.FlagSet, now api.Client, r *api.PatchClientRequest) error {
	readProtocolFlags(f, &r.ClientOptions)
	return errors.Join(
		readRoleNames(f, now.RoleNames.Value, &r.ClientOptions),
		readClaims(f, now.Claims.Value, &r.ClientOptions),
		signInChange(f, r),
		associationChange(f, &r.ClientOptions),
	)
}

func clientCreateCommand() *cobra.Command {
	var p api.PatchClientRequest
	clientType, public := "", false
	cmd := named("create", "CLIENT_ID", "Create a client", `  keystone client create shop --kind web --redirect-uri https://shop.example/callback
  keystone client create billing --kind service --scope read:orders --audience https://orders.example
  keystone client create wifi --kind radius --allowed-ip 10.0.0.0/24 --vlan Crew=20
  keystone client create nas --kind ldap --allowed-group Staff`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		err := convertClientFlags(cmd.Flags(), api.Client{}, &p)
		if err == nil {
			err = cmp.Or(samlChange(cmd.Flags(), nil, &p), changeWorkload(ctx, cmd, c, "", &p.ClientOptions), changeRADIUS(cmd.Flags(), nil, &p.ClientOptions))
		}
		if err != nil {
			return err
		}
		if public || (p.SAML.Sent && !cmd.Flags().Changed("type")) {
			clientType = string(iam.Public)
		}
		if kind, _ := chosenKind(cmd.Flags()); kind.Defaults != nil {
			clientType = string(kind.Defaults.Type)
			kind.FillDefaults(&p)
		}
		signIn := newSignIn(p)
		planned := iam.Client{Type: iam.ClientType(clientType), SignIn: iam.SignInChange(signIn).SignIn()}
		made := "" // a secret that is generated here is known even if the response is lost
		if planned.AuthMethod() == iam.AuthBasic && p.Workload.Value == nil {
			made = secret.NewForProtocol(p.Protocol.Value)
		}
		created, err := c.CreateClient(ctx, api.CreateClientRequest{
			ClientID:             name,
			ClientSecret:         made,
			Name:                 cmp.Or(p.Name.Value, name),
			Description:          p.Description.Value,
			ClientType:           clientType,
			IsActive:             p.IsActive.Value,
			IsTrusted:            p.IsTrusted.Value,
			Scopes:               p.Scopes.Value,
			Audiences:            p.Audiences.Value,
			AccessTokenLifetime:  p.AccessTokenLifetime.Value,
			RefreshTokenLifetime: p.RefreshTokenLifetime.Value,
			TokenFormat:          p.TokenFormat.Value,
			TokenAlgorithm:       p.TokenAlgorithm.Value,
			RateLimitPerMinute:   p.RateLimitPerMinute.Value,
			RateLimitPerHour:     p.RateLimitPerHour.Value,
			AllowedIPs:           p.AllowedIPs.Value,
			ContactEmail:         p.ContactEmail.Value,
			WebsiteURL:           p.WebsiteURL.Value,
			WebhookURL:           p.WebhookURL.Value,
			SignIn:               signIn,
			SAML:                 p.SAML.Value,
			ClientOptions:        p.ClientOptions,
		})
		if err != nil {
			return creationError("the client", made != "", "secret", made, err)
		}
		defer printWarnings(cmd.ErrOrStderr(), created.Warnings)
		defer adviseNextStep(cmd, created)
		defer noteMissingKind(cmd, created)
		switch {
		case created.Protocol.Value == iam.ProtocolRADIUS:
			cli.Announce(cmd, "Created the RADIUS client %s.", created.ClientID)
			return showRADIUSConnection(ctx, cmd, c, created)
		case created.Linux.Value:
			return showLinuxConnection(ctx, cmd, c, created)
		case created.Protocol.Value == iam.ProtocolLDAP:
			return showLDAPConnection(ctx, cmd, c, created)
		case created.Protocol.Value == iam.ProtocolSCIM:
			return showSCIMConnection(ctx, cmd, c, created)
		case created.SAML != nil:
			return showSAMLConnection(ctx, cmd, c, created)
		case len(created.RedirectURIs) > 0:
			cli.Announce(cmd, "Created the client %s.", created.ClientID)
			return showConnection(ctx, cmd, c, created)
		}
		cli.Announce(cmd, "Created the client %s.", created.ClientID)
		return showCredentials(cmd, created)
	})
	cmd.Long = `Creates a client, and prints the values to enter in the application. Choose its defaults with --kind:

` + describeKinds() + `
By default, an application is first-party: it is your own, so people are not asked for consent. If somebody else runs
the application, add --third-party.`
	clientFlags(cmd.Flags(), &p)
	nameByEntity(cmd)
	protocolFlags(cmd)
	addKindFlag(cmd)
	cmd.SetUsageFunc(printClientUsage)
	cmd.Flags().StringVar(&clientType, "type", string(iam.Confidential), "type of the client: \"confidential\" (has a secret) or \"public\" (has no secret)")
	cli.SetsField(cmd.Flags(), "client_type", "type")
	cmd.Flags().BoolVar(&public, "public", false, "create a client without a secret, for an application that runs in a browser or on people's devices (same as --type public)")
	cmd.MarkFlagsMutuallyExclusive("type", "public")
	cmd.MarkFlagsMutuallyExclusive("first-party", "third-party")
	return cmd
}

func clientUpdateCommand() *cobra.Command {
	var change api.PatchClientRequest
	cmd := named("update", "CLIENT_ID", "Change a client", `  keystone client update billing --scope read:orders --scope write:orders
  keystone client update billing --active=false
  keystone client update gitea --allowed-group Engineering --claim team=attributes.team
  keystone client update shop --add-redirect-uri https://new.shop.example/callback
  keystone client update billing --clear allowed-ip`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		now, unchangedSinceRead, err := readForEdits(ctx, cmd.Flags(), c, name)
		if err != nil {
			return err
		}
		ifUnchanged, err := applyListEdits(ctx, cmd, c, name, c.ClientVersion, clientLists, &change)
		if err != nil {
			return err
		}
		ifUnchanged = cmp.Or(unchangedSinceRead, ifUnchanged) // the earlier read counts
		err = cmp.Or(convertClientFlags(cmd.Flags(), now, &change), samlChange(cmd.Flags(), now.SAML, &change))
		if err == nil {
			err = cmp.Or(changeWorkload(ctx, cmd, c, name, &change.ClientOptions), changeRADIUS(cmd.Flags(), now.RADIUS.Value, &change.ClientOptions))
		}
		if err != nil {
			return err
		}
		before := readBefore(ctx, cmd, iam.ScopeReadClients, c.ClientByID, name)
		changed, err := ifUnchanged.PatchClient(ctx, name, change)
		if err != nil {
			return err
		}
		defer printWarnings(cmd.ErrOrStderr(), changed.Warnings)
		defer printEnded(cmd, changed.Ended)
		return presentChange(cmd, "the client "+name, before, changed, showClient)
	})
	cmd.Long = `Changes only the fields whose flags you pass. A flag such as --redirect-uri replaces the whole list. To change
single entries, use the --add- and --remove- flags. --claim, --role-name, --saml-attribute and --workload-claim set one
entry, and keep the others. To remove a value or lift a limit, name its flag, as in --clear allowed-group.

If you remove a redirect URI or a grant type, or pass --third-party for a first-party client, Keystone ends everybody's
sessions for this client. People then have to open the application again. Only --third-party also ends their API keys.`
	clientFlags(cmd.Flags(), &change)
	defineListEdits(cmd, clientLists(api.Client{}, &change))
	definePairRemovals(cmd.Flags(), clientPairFlags...)
	defineRADIUSRuleEdits(cmd.Flags())
	cmd.SetUsageFunc(printClientUsage)
	cmd.MarkFlagsMutuallyExclusive("first-party", "third-party")
	return cmd
}

func clientRotateCommand() *cobra.Command {
	grace := ""
	cmd := named("rotate-secret", "CLIENT_ID", "Give a client a new secret; the old one works for another day", `  keystone client rotate-secret billing
  keystone client rotate-secret billing --grace 0s --yes   # if an old secret was stolen: all old secrets stop working at once`, func(ctx context.Context, cmd *cobra.Command, c *client.Client, name string) error {
		length, err := time.ParseDuration(grace)
		if err != nil || length < 0 || length > iam.MaxGrace*time.Second {
			return cli.BadValue("grace", "must be a length of time of at most 720h, such as 30m or 24h")
		}

		fresh, err := nextClientSecret(ctx, cmd, c, name)
		if err != nil {
			return err
		}

		made, err := c.RotateSecret(ctx, name, api.RotateSecretRequest{
			ClientSecret: fresh,
			GraceSeconds: int64(length / time.Second),
		})
		if client.MayBeDone(err) {
			return fmt.Errorf("it is not known whether %s has a new secret: %w\nIf the secret was changed, the new secret is %s", name, err, fresh)
		}
		if err != nil {
			return err
		}

		cli.Announce(cmd, "Created a new secret for the client %s.", made.ClientID)
		printEnded(cmd, made.Ended)

		if length > 0 && !made.IsActive {
			fmt.Fprintln(cmd.ErrOrStderr(), "The client is disabled, so it can't use the new secret until you enable it.")
		}

		printEnded(cmd, made.Warnings)
		return showClient(cmd, made)
	})

	cli.Asking(cmd, func(_ *cobra.Command, args []string) string {
		if length, err := time.ParseDuration(grace); err != nil || length >= time.Second {
			return ""
		}
		return "the current secret of " + args[0] + " will stop working at once. Keystone will refuse the client's requests until the client uses the new secret"
	}).Flags().StringVar(&grace, "grace", "24h", "how long the old secret keeps working; 0s ends all old secrets")

	cmd.Flags().String("length", "", "RADIUS: the number of characters of the shared secret, from 16 to 32 (default: 24)")
	cli.MarkNumbers(cmd.Flags(), "length")
	cli.AskOnlyAtTerminal(cmd)
	return cmd
}
