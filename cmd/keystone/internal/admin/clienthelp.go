package admin

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/manage/shorthand"
)

const (
	appKinds            = "web spa android ios native"
	flagsReplacedByKind = "ldap linux radius public type"
)

// clientFlagGroup is a section of the help. Kinds and flags are lists of words, and a flag that ends with a hyphen is a prefix.
type clientFlagGroup struct{ title, kinds, flags string }

// clientFlagGroups omits the flags that every kind needs. A group without kinds appears only in the complete help.
var clientFlagGroups = []clientFlagGroup{
	{"redirects", appKinds + " proxy", "redirect-uri allow-insecure-redirects"},
	{"behind a proxy", "proxy api", "open-path"},
	{"SAML", "saml", "saml-"},
	{"APIs", "api", "audience route self-service-keys cache-lease"},
	{"services", "service", "scope cache-lease trusted"},
	{"RADIUS", "radius", strings.Join(radiusFlagNames, " ")},
	{"Linux hosts", "linux", "sudo-group"},
	{"directories", "scim", "organization"},
	{"networks", "api service radius ldap linux scim", "allowed-ip"},
	{"passwords", "radius ldap linux", "passwords"},
	{"who can sign in", appKinds + " saml proxy api radius ldap linux", "allowed-group allowed-role admit second-factor"},
	{"consent", appKinds + " saml", "first-party third-party"},
	{"OpenID Connect", appKinds, "logout-uri backchannel-logout-uri require-pkce default-scope requestable-scope web-origin keep-sessions"},
	{"claims", appKinds + " saml proxy api ldap", "claim"},
	{"tokens", appKinds + " service", "audience access-token-lifetime grant-type"},
	{"passkeys in apps", "android ios native", "android-app apple-app"},
	{"keys and certificates instead of a secret", "api service", "jwks- certificate-file certificate-name"},
	{"workload identity", "api service", "workload-"},
	{"details of tokens", "", "refresh-token-lifetime token-format token-algorithm id-token-algorithm token-role limit-roles"},
	{"security", "", "active require-par dpop-bound-tokens certificate-bound-tokens passkey-origin rate-"},
	{"applications that were written for Keycloak", "", "keycloak-tokens role-name service-role allow-wildcard-redirects"},
	{"contact details", "", "contact-email website-url webhook-url"},
	{"commands without --kind", "", flagsReplacedByKind},
}

func (g clientFlagGroup) hasFlag(flag *pflag.Flag) bool {
	name := strings.TrimPrefix(strings.TrimPrefix(flag.Name, "add-"), "remove-")
	return slices.ContainsFunc(strings.Fields(g.flags), func(word string) bool {
		return word == name || (strings.HasSuffix(word, "-") && strings.HasPrefix(name, word))
	})
}

func describeKinds() string {
	var lines strings.Builder
	for _, kind := range shorthand.ClientKinds {
		fmt.Fprintf(&lines, "  %-8s %s\n", kind.Name, kind.About)
	}
	return lines.String()
}

// printClientUsage shows flags in groups. A command that has --kind shows only the groups of the given kind.
func printClientUsage(cmd *cobra.Command) error {
	out, example := cmd.OutOrStderr(), cmd.Example
	kind, chosen := chosenKind(cmd.Flags())
	if chosen {
		example = "  " + exampleOfKind(kind)
	}

	fmt.Fprintf(out, "Usage:\n  %s\n\nExamples:\n%s\n", cmd.UseLine(), example)
	all := cli.WantsAllHelp(cmd) || cmd.Flags().Lookup("kind") == nil
	for _, group := range clientFlagGroups {
		if all || slices.Contains(strings.Fields(group.kinds), kind.Name) {
			printFlags(out, "Flags for "+group.title, cmd.Flags(), group.hasFlag)
		}
	}

	printFlags(out, "Flags", cmd.Flags(), func(flag *pflag.Flag) bool {
		return !slices.ContainsFunc(clientFlagGroups, func(g clientFlagGroup) bool { return g.hasFlag(flag) })
	})

	if !all {
		fmt.Fprint(out, `
keystone client create --kind KIND --help   shows the usual flags of a kind
keystone help --all client create           shows all flags
`)
	}
	return nil
}

func printFlags(out io.Writer, title string, all *pflag.FlagSet, wanted func(*pflag.Flag) bool) {
	shown := pflag.NewFlagSet(title, pflag.ContinueOnError)
	all.VisitAll(func(flag *pflag.Flag) {
		if wanted(flag) {
			shown.AddFlag(flag)
		}
	})

	if shown.HasAvailableFlags() {
		fmt.Fprintf(out, "\n%s:\n%s", title, shown.FlagUsages())
	}
}
