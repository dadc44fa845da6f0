package admin

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
)

// showCredentials prints the values that a new client without a redirect URI needs, as lines of an environment file.
func showCredentials(cmd *cobra.Command, c api.Client) error {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return showClient(cmd, c)
	}

	fmt.Fprintf(cmd.OutOrStdout(), "OIDC_CLIENT_ID=%s\n", c.ClientID)
	if c.ClientSecret != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "OIDC_CLIENT_SECRET=%s\n", c.ClientSecret)
		fmt.Fprintln(cmd.ErrOrStderr(), "\nThe secret is shown only once.")
	}

	if c.Workload.Value != nil { // it has no secret, and the reader should check whose tokens it accepts
		return describe(cmd, c, workloadRows(cmd, c.Workload.Value)...)
	}
	return nil
}

// adviseNextStep ends the output of keystone client create at a terminal.
func adviseNextStep(cmd *cobra.Command, c api.Client) {
	const thenLook = " To see whether it worked, run:\n  %s"
	signIns := sameNode(cmd, "keystone audit sign-ins --client "+cli.ShellWord(c.ClientID))
	switch {
	case c.Protocol.Value == iam.ProtocolRADIUS:
		cli.Announce(cmd, "\nNext, enter these values on the access point, gateway or switch, and connect."+thenLook, signIns)
	case c.Protocol.Value == iam.ProtocolSCIM:
		cli.Announce(cmd, "\nNext, enter these values in the directory's provisioning settings, and assign people.")
	case c.Protocol.Value == iam.ProtocolAPI:
		cli.Announce(cmd, "\nNext, give these values to the API, and let a client call it:\n  %s\n"+
			"Every node serves a guide with sample code at /docs/guide/connect/check-tokens.html.",
			sameNode(cmd, "keystone client update CLIENT --add-audience "+cli.ShellWord(strings.Join(c.Audiences, ""))))
	case c.Linux.Value:
		cli.Announce(cmd, "\nNext, set up a host as shown above, and log in there."+thenLook, signIns)
	case c.Protocol.Value == iam.ProtocolLDAP, c.SAML != nil:
		cli.Announce(cmd, "\nNext, enter these values in the application and sign in there."+thenLook, signIns)
	case len(c.RedirectURIs) == 0 && slices.Contains(c.GrantTypes, iam.GrantDeviceCode):
		cli.Announce(cmd, "\nNext, enter these values in the program and sign in there."+thenLook, signIns)
	case len(c.RedirectURIs) == 0: // otherwise explainConnection has named the next step
		cli.Announce(cmd, "\nNext, give these values to the service. Every node serves a guide with sample code:\n"+
			"  /docs/guide/connect/check-tokens.html          if it is an API\n"+
			"  /docs/guide/connect/service-credentials.html   if it calls an API")
	}
}
