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
)

// clientKind is a value of --kind. TestKindsAreThoseOfTheConsole keeps the names and defaults equal to the console's.
type clientKind struct {
	name, about string
	example     string // the arguments of keystone client create, without --kind
	defaults    *clientDefaults
}

type clientDefaults struct {
	clientType iam.ClientType
	grants     []string
	pkce       bool
	protocol   string
	linux      bool
}

var (
	signInGrants = []string{iam.GrantAuthorizationCode, iam.GrantRefreshToken}
	publicApp    = &clientDefaults{clientType: iam.Public, grants: signInGrants, pkce: true}
)

var clientKinds = []clientKind{
	{
		"web", "web application that runs on a server", "shop --redirect-uri https://shop.example/callback",
		&clientDefaults{clientType: iam.Confidential, grants: signInGrants, pkce: true},
	},
	{"spa", "single-page app, which runs in the browser", "shop --redirect-uri https://shop.example/", publicApp},
	{"android", "Android app", "app --redirect-uri com.example.app:/callback", publicApp},
	{"ios", "iOS app", "app --redirect-uri com.example.app:/callback", publicApp},
	{"native", "other mobile or desktop app", "app --redirect-uri com.example.app:/callback", publicApp},
	{"saml", "application that uses SAML", "--saml-metadata wiki.xml", nil},
	{
		"proxy", "website without sign-in, behind nginx, Caddy or Traefik", "wiki --redirect-uri https://wiki.example",
		&clientDefaults{clientType: iam.Public, grants: []string{iam.GrantAuthorizationCode}, pkce: true},
	},
	{
		"api", "API that checks its callers' tokens and keys", "orders --audience https://orders.example",
		&clientDefaults{clientType: iam.Confidential, protocol: iam.ProtocolAPI},
	},
	{
		"service", "program that calls an API in its own name", "billing --audience https://orders.example",
		&clientDefaults{clientType: iam.Confidential, grants: []string{iam.GrantClientCredentials}},
	},
	{
		"radius", "Wi-Fi, VPN or switches", "wifi --allowed-ip 10.0.0.0/24 --vlan Crew=20",
		&clientDefaults{clientType: iam.Confidential, protocol: iam.ProtocolRADIUS},
	},
	{
		"ldap", "NAS or other application that uses LDAP", "nas --allowed-group Staff",
		&clientDefaults{clientType: iam.Confidential, protocol: iam.ProtocolLDAP},
	},
	{
		"linux", "Linux hosts", "servers --allowed-group Staff --sudo-group Admins",
		&clientDefaults{clientType: iam.Confidential, protocol: iam.ProtocolLDAP, linux: true},
	},
	{
		"scim", "directory that manages accounts, such as Entra ID or Okta", "acme-scim --organization acme",
		&clientDefaults{clientType: iam.Confidential, protocol: iam.ProtocolSCIM},
	},
}

func addKindFlag(cmd *cobra.Command) {
	var completions []cobra.Completion
	for _, kind := range clientKinds {
		completions = append(completions, cobra.CompletionWithDesc(kind.name, kind.about))
	}

	cmd.Flags().String("kind", "", "kind of the client: "+kindNames())
	if err := cmd.RegisterFlagCompletionFunc("kind", cobra.FixedCompletions(completions, cobra.ShellCompDirectiveNoFileComp)); err != nil {
		panic("BUG: " + err.Error())
	}

	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error { return checkKindFlags(cmd.Flags()) }
}

func kindNames() string {
	var names []string
	for _, kind := range clientKinds {
		names = append(names, kind.name)
	}
	return strings.Join(names, ", ")
}

func chosenKind(f *pflag.FlagSet) (clientKind, bool) {
	name, _ := f.GetString("kind")
	if i := slices.IndexFunc(clientKinds, func(kind clientKind) bool { return kind.name == name }); i >= 0 {
		return clientKinds[i], true
	}
	return clientKind{}, false
}

// checkKindFlags refuses flags that would create another kind of client than --kind says.
func checkKindFlags(f *pflag.FlagSet) error {
	if !f.Changed("kind") {
		return nil
	}

	kind, known := chosenKind(f)
	if !known {
		return cli.BadValue("kind", "must be one of these: %s", kindNames())
	}

	for name := range strings.FieldsSeq(flagsReplacedByKind) {
		if f.Changed(name) {
			return fmt.Errorf("--kind replaces --%s: give only one of these flags", name)
		}
	}

	if kind.name == "saml" {
		if !usesSAML(f) {
			return errors.New("--kind saml needs --saml-metadata, or --saml-entity-id and --saml-acs")
		}
		return nil
	}

	switch redirects := slices.Contains(kind.defaults.grants, iam.GrantAuthorizationCode); {
	case usesSAML(f):
		return errors.New("the flags that begin with --saml- need --kind saml")
	case kind.name == "api" && !f.Changed("audience"):
		return fmt.Errorf("--kind api needs --audience, for example: %s", kind.exampleCommand())
	case redirects && !f.Changed("redirect-uri"):
		return fmt.Errorf("--kind %s needs --redirect-uri, for example: %s", kind.name, kind.exampleCommand())
	case !redirects && f.Changed("redirect-uri"):
		return fmt.Errorf("--kind %s has no --redirect-uri. If people sign in to the application with a browser, use --kind web", kind.name)
	}
	return nil
}

func (k clientKind) exampleCommand() string {
	return "keystone client create " + strings.Replace(k.example, "--", "--kind "+k.name+" --", 1)
}

// fillDefaults sets the fields for which no flag was given.
func (k clientKind) fillDefaults(p *api.PatchClientRequest) {
	d := k.defaults
	if len(p.GrantTypes.Value) == 0 { // to the API, an empty list means the usual grants, including passwords
		p.GrantTypes = api.To(d.grants)
	}
	if !p.RequirePKCE.Sent {
		p.RequirePKCE = api.To(new(d.pkce))
	}
	if d.protocol != "" {
		p.Protocol = api.To(d.protocol)
	}
	if d.linux {
		p.Linux = api.To(true)
	}

	if k.name == "proxy" {
		for i, address := range p.RedirectURIs.Value {
			p.RedirectURIs.Value[i] = proxyCallbackOf(address)
		}
	}
}

// proxyCallbackOf returns the redirect URI of the website at an address.
func proxyCallbackOf(address string) string {
	if !strings.Contains(address, "://") {
		address = "https://" + address
	}
	return strings.TrimSuffix(strings.TrimRight(address, "/"), iam.ProxyCallback) + iam.ProxyCallback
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
