package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/crypto/certfile"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// signInFlags defines the flags for how a client signs people in.
func signInFlags(f *pflag.FlagSet, r *api.PatchClientRequest) {
	flags := cli.Bind(f, r)
	flags.StringArray(&r.RedirectURIs, "redirect-uri", "URL to which people return after signing in, such as https://shop.example/callback; can be repeated")
	flags.StringArray(&r.PostLogoutRedirectURIs, "logout-uri", "URL to which people can return after logging out; can be repeated")
	flags.Bool(&r.AllowInsecureRedirects, "allow-insecure-redirects", "allow http:// with any host in the redirect and logout URIs; anybody who can read that traffic can sign in as the application's users")
	flags.String(&r.BackchannelLogoutURI, "backchannel-logout-uri", "URL at which Keystone notifies the application when a user logs out")
	flags.Bool(&r.FirstParty, "first-party", "mark the application as your own. Users are not asked for consent, and the application can get all scopes that a user has")
	f.Bool("third-party", false, "mark the application as run by somebody else. Users are asked for consent, and the application gets only the scopes that a user allows")
	cli.SetsField(f, "first_party", "third-party")
	flags.StringSlice(&r.RequestableScopes, "requestable-scope", "scope that a third-party application can request, in addition to those of OpenID Connect; can be repeated")
	flags.StringSlice(&r.GrantTypes, "grant-type", "grant type that the client can use: "+strings.Join(shorthand.ShortGrants(), ", ")+"; can be repeated")
	flags.BoolDefaultTrue(&r.RequirePKCE, "require-pkce", "refuse authorization requests without a code_challenge")
	flags.Bool(&r.RequirePushedRequests, "require-par", "accept only pushed authorization requests (PAR, RFC 9126)")
	flags.Bool(&r.BoundAccessTokens, "dpop-bound-tokens", "issue only access tokens that are bound to a key (DPoP, RFC 9449)")
	f.String("jwks-file", "", "file with the client's public keys as a JWK Set; the client then authenticates with private_key_jwt instead of a secret")
	cli.SetsField(f, "jwks", "jwks-file")
	flags.Bool(&r.CertBoundAccessTokens, "certificate-bound-tokens", "issue only access tokens that are bound to the client's certificate (RFC 8705)")
	f.StringArray("certificate-file", nil, "PEM file with the client's TLS certificate; the client then authenticates with it (self_signed_tls_client_auth) instead of a secret; can be repeated")
	flags.String(&r.CertName, "certificate-name", "authenticate the client by a name in its TLS certificate, such as DNS:billing.internal or CN=billing,O=Example. The certificate's issuer must be in KEYSTONE_MTLS_CA")
	flags.String(&r.JWKSURI, "jwks-uri", "https URL of the client's public keys, instead of --jwks-file")
	flags.String(&r.IDTokenSignedResponseAlg, "id-token-algorithm", "signature algorithm of the client's ID tokens: "+strings.Join(iam.ClientAlgorithms, ", ")+"; empty = "+iam.DefaultIDAlgorithm)
}

// signInChange copies into the request the sign-in flags whose values must be converted or read from files.
func signInChange(f *pflag.FlagSet, r *api.PatchClientRequest) error {
	for i, grant := range r.GrantTypes.Value {
		r.GrantTypes.Value[i] = shorthand.LongGrant(grant)
	}

	if third, _ := f.GetBool("third-party"); f.Changed("third-party") {
		first := !third
		r.FirstParty = api.To(&first)
	}
	if err := readCertificates(f, r); err != nil {
		return err
	}
	return readKeys(f, r)
}

// readCertificates reads the files of --certificate-file, and puts their thumbprints into the request. An empty file
// name removes the client's certificates.
func readCertificates(f *pflag.FlagSet, r *api.PatchClientRequest) error {
	names, _ := f.GetStringArray("certificate-file")
	if !f.Changed("certificate-file") {
		return nil
	}

	thumbprints := []string{}
	for _, name := range names {
		if name == "" {
			continue
		}

		chain, err := cli.ReadCertificates(name, os.Stdin)
		if err != nil {
			return fmt.Errorf("--certificate-file cannot be read: %w", err)
		}

		thumbprints = append(thumbprints, token.CertThumbprint(certfile.Leaf(chain)))
	}

	r.CertThumbprints = api.To(thumbprints)
	return nil
}

// readKeys reads the client's public keys. An empty name removes them.
func readKeys(f *pflag.FlagSet, r *api.PatchClientRequest) error {
	name, _ := f.GetString("jwks-file")
	if !f.Changed("jwks-file") {
		return nil
	}

	r.JWKS = api.To(json.RawMessage(nil))
	if name == "" {
		return nil
	}

	text, err := cli.ReadText(name, os.Stdin, textfile.Largest)
	switch {
	case err != nil:
		return fmt.Errorf("--jwks-file cannot be read: %w", err)
	case !json.Valid(text):
		return errors.New("the file that you gave with --jwks-file is not JSON: it must contain a JWK Set, such as {\"keys\": [...]}")
	}

	r.JWKS = api.To(json.RawMessage(text))
	return nil
}

// newSignIn returns the sign-in settings of a new client. An application is first-party by default, because operators
// mostly set up their own applications. The API has the opposite default; see docs/connect/web-and-mobile.md.
func newSignIn(p api.PatchClientRequest) api.SignIn {
	first := p.FirstParty.Value
	if (len(p.RedirectURIs.Value) > 0 || p.SAML.Sent) && !p.FirstParty.Sent {
		own := true
		first = &own
	}

	return api.SignIn{
		RedirectURIs:             p.RedirectURIs.Value,
		FirstParty:               first,
		RequestableScopes:        p.RequestableScopes.Value,
		GrantTypes:               p.GrantTypes.Value,
		RequirePKCE:              p.RequirePKCE.Value,
		IDTokenSignedResponseAlg: p.IDTokenSignedResponseAlg.Value,
		PostLogoutRedirectURIs:   p.PostLogoutRedirectURIs.Value,
		BackchannelLogoutURI:     p.BackchannelLogoutURI.Value,
		RequirePushedRequests:    p.RequirePushedRequests.Value,
		BoundAccessTokens:        p.BoundAccessTokens.Value,
		JWKS:                     p.JWKS.Value,
		JWKSURI:                  p.JWKSURI.Value,
		CertThumbprints:          p.CertThumbprints.Value,
		CertName:                 p.CertName.Value,
		CertBoundAccessTokens:    p.CertBoundAccessTokens.Value,
	}
}

// signInRows describe how a client signs people in, if it does.
func signInRows(c api.Client) []table.Row {
	if len(c.RedirectURIs) == 0 && c.FirstParty {
		return nil
	}

	pkce := "required"
	if !c.RequirePKCE {
		pkce = "optional"
	}

	return []table.Row{
		{"redirect URIs", strings.Join(c.RedirectURIs, "\n")},
		{"party", party(c)},
		{"requestable scopes", strings.Join(c.RequestableScopes, " ")},
		{"grant types", strings.Join(c.GrantTypes, " ")},
		{"PKCE", pkce},
		{"ID token algorithm", c.IDTokenSignedResponseAlg},
		{"logout URIs", strings.Join(c.PostLogoutRedirectURIs, "\n")},
		{"back-channel logout", c.BackchannelLogoutURI},
	}
}

func party(c api.Client) string {
	if c.FirstParty {
		return "first"
	}
	return "third"
}

// connected is a new client, together with the URLs at which its application finds the cluster.
type connected struct {
	api.Client
	Issuer       string `json:"issuer,omitempty"`
	DiscoveryURL string `json:"discovery_url,omitempty"`
}

// showConnection prints the values to enter in a new client's application, as lines for an environment file.
func showConnection(ctx context.Context, cmd *cobra.Command, c *client.Client, made api.Client) error {
	out := connected{Client: made}
	all, unknown := c.Settings(ctx)
	for _, s := range all.Settings {
		if s.Name == "KEYSTONE_PUBLIC_URL" && s.Value != "" {
			out.Issuer, out.DiscoveryURL = s.Value, s.Value+"/.well-known/openid-configuration"
		}
	}

	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(out)
	}

	for _, line := range made.Environment {
		fmt.Fprintln(cmd.OutOrStdout(), line)
	}

	explainConnection(cmd, out, unknown)
	return nil
}

// explainConnection says what the values mean and what to do next.
func explainConnection(cmd *cobra.Command, made connected, unknown error) {
	say := func(what, command string) {
		fmt.Fprintf(cmd.ErrOrStderr(), "\n%s\n  %s\n", what, sameNode(cmd, command))
	}

	if made.ClientSecret != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "\nThe secret is shown only once.")
	}

	change := "keystone client update " + made.ClientID
	behindProxy := iam.SignIn{RedirectURIs: made.RedirectURIs}.HasProxyCallback()
	switch {
	case behindProxy && made.FirstParty: // such a website works only as first-party, so there is nothing to choose
	case made.FirstParty:
		say(made.ClientID+" is a first-party application: people are not asked for consent. If somebody else runs the application, change this with:", change+" --third-party")
	default:
		say(made.ClientID+" is a third-party application: people are asked for consent. If the application is your own, change this with:", change+" --first-party")
	}

	switch {
	case unknown != nil:
		say(fmt.Sprintf("The issuer could not be read: %v\nTo see the issuer, run:", unknown), "keystone settings show KEYSTONE_PUBLIC_URL")
	case made.Issuer == "":
		say("KEYSTONE_PUBLIC_URL is not set, so applications cannot find the cluster. Set it to the URL at which browsers reach Keystone:", "keystone settings set KEYSTONE_PUBLIC_URL=https://auth.example.com")
	case behindProxy:
		say("This client is for a website behind a reverse proxy, so you don't need to enter the values above in the website. "+
			"Next, print the proxy's configuration for nginx, caddy or traefik:",
			"keystone proxy config nginx --client "+made.ClientID+" --upstream HOST:PORT")
	case made.ClientType == string(iam.Public):
		fmt.Fprintln(cmd.ErrOrStderr(), "\nNext, enter these values in the application and sign in there.")
	default:
		say("Next, enter these values in the application and sign in there. If the application does not support PKCE, run:", change+" --require-pkce=false")
	}
}

// sameNode appends this command's connection flags to a suggested command line, so that it reaches the same node.
func sameNode(cmd *cobra.Command, line string) string {
	for _, name := range []string{"config", "data", "url", "token-file", "ca"} {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			line += " --" + name + " " + cli.ShellWord(f.Value.String())
		}
	}
	return line
}
