package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
)

// infrastructurePart is what differs between keystone settings mail, backups and authorities.
type infrastructurePart struct {
	what    string   // its name in a sentence
	flags   []string // the flags that change it
	removal api.InfrastructureChange
	change  func(now api.Infrastructure) (api.InfrastructureChange, error)
	// settled is called with the result of saving a change. It may be nil.
	settled func(error)
	rows    func(api.Infrastructure) []table.Row
	test    func(context.Context, *client.Client) (api.InfrastructureTest, error)
}

// attach sets up cmd to do three steps: change the settings if flags ask for it, show them, and test them if --test is
// given.
func (p infrastructurePart) attach(cmd *cobra.Command) *cobra.Command {
	off := cmd.Flags().Bool("off", false, "remove "+p.what)
	for _, name := range p.flags {
		cmd.MarkFlagsMutuallyExclusive("off", name)
	}

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			verb := "" // nothing is changed
			now, err := c.Infrastructure(ctx)
			switch {
			case err != nil:
			case *off:
				now, err = c.ChangeInfrastructure(ctx, p.removal)
				verb = "Removed"
			case slices.ContainsFunc(p.flags, cmd.Flags().Changed):
				var change api.InfrastructureChange
				if change, err = p.change(now); err == nil {
					before := now
					if now, err = c.ChangeInfrastructure(ctx, change); err == nil && mayDropEntries(cmd.Flags()) {
						printDroppedEntries(cmd, before, now)
					}

					verb = "Saved"
					if p.settled != nil {
						p.settled(err)
					}
				}
			}

			if err == nil && verb != "" {
				cli.Announce(cmd, "%s %s.", verb, p.what)
			}
			if err == nil {
				err = describe(cmd, now, p.rows(now)...)
			}
			if err != nil || !cmd.Flags().Changed("test") {
				return err
			}
			return p.runTest(ctx, cmd, c)
		})
	}
	return cli.JSONFlag(operator.Command(cmd))
}

func (p infrastructurePart) runTest(ctx context.Context, cmd *cobra.Command, c *client.Client) error {
	result, err := p.test(ctx, c)
	if err != nil {
		return err
	}
	if !result.Works {
		return fmt.Errorf("the test of the saved settings failed on node %q: %s", result.Node, result.Problem)
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "The test passed on node %q.\n", result.Node)
	return nil
}

// takeFlag sets a field only if its flag was given. Otherwise the field keeps its current value.
func takeFlag[T any](cmd *cobra.Command, name string, field *T, value T) {
	if cmd.Flags().Changed(name) {
		*field = value
	}
}

// overriddenRows returns a note if the node's own configuration overrides the cluster's settings.
func overriddenRows(cmd *cobra.Command, now api.Infrastructure, overridden bool) []table.Row {
	if !overridden {
		return nil
	}
	note := fmt.Sprintf("node %q ignores these settings, because its own\n"+
		"configuration file or environment variables override them", now.Node)
	return []table.Row{{"note", note}}
}

func settingsMailCommand() *cobra.Command {
	var given api.MailServer
	cmd := &cobra.Command{
		Use:   "mail",
		Short: "Show, set or test the mail server of the cluster",
		Args:  cobra.NoArgs,
		Example: `  keystone settings mail --host smtp.example.com --from auth@example.com --username keystone --password-file ./smtp-password
  keystone settings mail --test you@example.com`,
	}

	f := cmd.Flags()
	f.StringVar(&given.Host, "host", "", "name or IP address of the SMTP server")
	cli.SetsField(f, "mail.host", "host")
	port := f.String("port", "", "port of the SMTP server (default: 587, 465 or 25, depending on --tls)")
	cli.MarkNumbers(f, "port")
	cli.SetsField(f, "mail.port", "port")
	f.StringVar(&given.TLS, "tls", "", "encryption of the connection to the mail server: \"starttls\" (default), \"tls\" or \"none\"")
	cli.SetsField(f, "mail.tls", "tls")
	f.StringVar(&given.From, "from", "", "address of the sender")
	cli.SetsField(f, "mail.from", "from")
	f.StringVar(&given.Username, "username", "", "username for the mail server")
	cli.SetsField(f, "mail.username", "username")
	passwordFile := f.String("password-file", "", "file with the password for the mail server, or the secret of the OAuth client; - for standard input")
	cli.SetsField(f, "mail.password", "password-file")
	f.StringVar(&given.OAuthTokenURL, "oauth-token-url", "", "token endpoint for OAuth sign-in (XOAUTH2), which Microsoft 365 requires")
	cli.SetsField(f, "mail.oauth_token_url", "oauth-token-url")
	f.StringVar(&given.OAuthClientID, "oauth-client-id", "", "OAuth client ID for the mail server")
	cli.SetsField(f, "mail.oauth_client_id", "oauth-client-id")
	f.StringVar(&given.OAuthScope, "oauth-scope", "", "OAuth scope to request for the mail server (default: the scope for Microsoft 365)")
	cli.SetsField(f, "mail.oauth_scope", "oauth-scope")
	to := f.String("test", "", "send a test message to this address")
	return infrastructurePart{
		what:    "the mail server settings",
		flags:   []string{"host", "port", "tls", "from", "username", "password-file", "oauth-token-url", "oauth-client-id", "oauth-scope"},
		removal: api.InfrastructureChange{Mail: api.To[*api.MailServerRequest](nil)},
		change: func(now api.Infrastructure) (_ api.InfrastructureChange, err error) {
			var r api.MailServerRequest
			if now.Mail != nil {
				r.MailServer = *now.Mail
			}

			if f.Changed("port") {
				r.Port, err = cli.WholeNumber("port", *port, 1, 65535)
			} else if f.Changed("tls") && given.TLS != r.TLS {
				r.Port = 0 // use the default port of the new TLS mode
			}

			takeFlag(cmd, "host", &r.Host, given.Host)
			takeFlag(cmd, "tls", &r.TLS, given.TLS)
			takeFlag(cmd, "from", &r.From, given.From)
			takeFlag(cmd, "username", &r.Username, given.Username)
			takeFlag(cmd, "oauth-token-url", &r.OAuthTokenURL, given.OAuthTokenURL)
			takeFlag(cmd, "oauth-client-id", &r.OAuthClientID, given.OAuthClientID)
			takeFlag(cmd, "oauth-scope", &r.OAuthScope, given.OAuthScope)

			if err == nil {
				r.Password, err = PasswordFrom(*passwordFile, cmd.InOrStdin())
			}
			return api.InfrastructureChange{Mail: api.To(&r)}, err
		},
		rows: func(now api.Infrastructure) []table.Row {
			rows := []table.Row{{"host", "not set"}}
			if m := now.Mail; m != nil {
				rows = []table.Row{{"host", m.Host}, {"port", m.Port}, {"tls", m.TLS}, {"from", m.From}, {"username", Dash(m.Username)}}
				if m.OAuthClientID != "" {
					rows = append(rows, table.Row{"oauth token url", m.OAuthTokenURL}, table.Row{"oauth client id", m.OAuthClientID}, table.Row{"oauth scope", Dash(m.OAuthScope)})
				}
			}
			return append(rows, overriddenRows(cmd, now, now.NodeHasMail)...)
		},
		test: func(ctx context.Context, c *client.Client) (api.InfrastructureTest, error) {
			return c.TestMail(ctx, *to)
		},
	}.attach(cmd)
}

func settingsBackupsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "backups",
		Short:   "Show, set or test the backup schedule of the cluster",
		Args:    cobra.NoArgs,
		Example: "  keystone settings backups --folder /var/lib/keystone-backups --every 6h --test",
		Long:    "Shows or changes the backup schedule. For a new schedule without --recipient, the command generates the key that encrypts the\nbackups, and saves the private key in a file. You need that file to restore a backup.",
	}

	f := cmd.Flags()
	folder := f.String("folder", "", "folder for the backups, as an absolute path that exists on every node")
	cli.SetsField(f, "backups.folder", "folder")
	recipients := f.StringSlice("recipient", nil, "public key to encrypt the backups for, in the format of the tool age (age1…); can be repeated")
	cli.SetsField(f, "backups.recipients", "recipient")
	key := &newBackupKey{cmd: cmd}
	f.StringVar(&key.file, "new-key", "keystone-backup.key", "file to create for a new private key; if the schedule has keys already, the new one replaces them")
	cmd.MarkFlagsMutuallyExclusive("recipient", "new-key")
	every := f.String("every", "", "time between backups, such as 6h (default: 24h)")
	cli.SetsField(f, "backups.every_minutes", "every")
	keep := f.String("keep", "", "number of backups to keep (default: 14)")
	cli.MarkNumbers(f, "keep")
	cli.SetsField(f, "backups.keep", "keep")
	f.Bool("test", false, "check that the node can write to the folder")
	return infrastructurePart{
		what:    "the backup schedule",
		flags:   []string{"folder", "recipient", "new-key", "every", "keep"},
		settled: key.settled,
		removal: api.InfrastructureChange{Backups: api.To[*api.BackupSchedule](nil)},
		change: func(now api.Infrastructure) (change api.InfrastructureChange, err error) {
			r := api.BackupSchedule{Recipients: []string{}}
			if now.Backups != nil {
				r = *now.Backups
			}

			takeFlag(cmd, "folder", &r.Folder, *folder)
			takeFlag(cmd, "recipient", &r.Recipients, *recipients)

			if f.Changed("every") {
				interval, err := time.ParseDuration(*every)
				r.EveryMinutes = int(interval / time.Minute)
				if err != nil || r.EveryMinutes < 1 {
					return change, cli.BadValue("every", "must be a duration from 1m to 8760h, such as 6h")
				}
			}

			if f.Changed("keep") {
				r.Keep, err = cli.WholeNumber("keep", *keep, 1, 10_000)
			}

			needsKey := len(r.Recipients) == 0 && !f.Changed("recipient")
			if err == nil && (needsKey || f.Changed("new-key")) {
				r.Recipients, err = key.create()
			}
			return api.InfrastructureChange{Backups: api.To(&r)}, err
		},
		rows: func(now api.Infrastructure) []table.Row {
			rows := []table.Row{{"folder", "not set"}}
			if b := now.Backups; b != nil {
				rows = []table.Row{{"folder", b.Folder}, {"every", time.Duration(b.EveryMinutes) * time.Minute}, {"keep", b.Keep}, {"recipients", strings.Join(b.Recipients, ", ")}}
			}
			return append(rows, overriddenRows(cmd, now, now.NodeHasBackups)...)
		},
		test: func(ctx context.Context, c *client.Client) (api.InfrastructureTest, error) { return c.TestBackups(ctx) },
	}.attach(cmd)
}

func settingsAuthoritiesCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "authorities",
		Short:   "Show, set or test the certificate authorities that the cluster trusts",
		Args:    cobra.NoArgs,
		Long:    "Shows, sets or tests additional certificate authorities for the whole cluster. Keystone trusts them when it connects to mail servers, directories, identity providers, applications and webhooks. Each node still trusts the authorities of its operating system, and those in KEYSTONE_OUTBOUND_CA.",
		Example: "  keystone settings authorities --file company-ca.pem --test ldaps://dc1.example.com",
	}

	file := cmd.Flags().String("file", "", "file with the certificates of the additional authorities, as PEM, DER or .p7b; replaces the current list")
	server := cmd.Flags().String("test", "", "verify the certificate of this host:port or URL")
	return infrastructurePart{
		what:    "the additional certificate authorities",
		flags:   []string{"file"},
		removal: api.InfrastructureChange{AuthoritiesPEM: api.To("")},
		change: func(api.Infrastructure) (change api.InfrastructureChange, _ error) {
			found, err := cli.ReadCertificates(*file, cmd.InOrStdin())
			if err != nil {
				return change, fmt.Errorf("can't read the file with the certificate authorities: %w", err)
			}
			return api.InfrastructureChange{AuthoritiesPEM: api.To(certfile.PEM(found...))}, nil
		},
		rows: func(now api.Infrastructure) []table.Row {
			rows := []table.Row{{"authorities", len(now.Authorities)}}
			for _, a := range now.Authorities {
				rows = append(rows, table.Row{"subject", a.Subject}, table.Row{"expires", moment(&a.ExpiresAt)}, table.Row{"sha256", a.SHA256})
			}
			return rows
		},
		test: func(ctx context.Context, c *client.Client) (api.InfrastructureTest, error) {
			return c.TestConnection(ctx, *server)
		},
	}.attach(cmd)
}
