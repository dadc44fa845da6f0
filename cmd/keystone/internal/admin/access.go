package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/iam"
)

// AccessCommand returns keystone access. addReader comes from the package of the backup commands, which imports this one.
func AccessCommand(addReader func(*cobra.Command) BackupReader) *cobra.Command {
	return cli.Group("access", "Find out who has access, and why", explainCommand(), reportCommand(addReader))
}

func explainCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:     "explain USER CLIENT_ID",
		Short:   "Explain why a user can or can't use an application, and show the claims that the application gets",
		Example: "  keystone access explain ada gitea\n  keystone access explain ada minio --scope \"openid email\" --json",
		Args:    cobra.ExactArgs(2),
	}))

	scope := cmd.Flags().String("scope", "", "scopes that the application requests (default: openid profile email groups)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			e, err := c.ExplainAccess(ctx, args[0], args[1], *scope)
			if err != nil {
				return err
			}
			return describe(cmd, e, explanationRows(cmd.OutOrStdout(), e)...)
		})
	}
	return cmd
}

// nameMissingAccess tells a person at a terminal which roles or groups a user lacks, if that is why a credential for an application was
// refused. The node's refusal leaves the names out, because ordinary users get it too. Any other error is returned as it is.
func nameMissingAccess(ctx context.Context, cmd *cobra.Command, c *client.Client, refusal error, user, clientID string) error {
	mayLackAccess := user != "" && clientID != "" && client.CodeOf(refusal) == string(iam.ValidationError)
	if !mayLackAccess || !cli.AtTerminal(cmd) || cli.LacksScope(ctx, iam.ScopeReadUsers) {
		return refusal
	}

	e, err := c.ExplainAccess(ctx, user, clientID, "")
	if err != nil || e.Decision != string(iam.CauseNotAssigned) {
		return refusal
	}
	return fmt.Errorf("%s has none of the roles or groups that the application %q requires. %s", e.Username, e.ClientID, e.Remedy)
}

func explanationRows(out io.Writer, e api.AccessExplanation) []table.Row {
	allowed, factor := yes(e.Allowed), "not needed"
	switch {
	case e.HasSecondFactor:
		factor = "set up"
	case e.SecondFactorRequired:
		factor = "needed, and not set up yet"
		if e.Allowed {
			allowed = "yes, after the user has set up a second factor"
		}
	}

	rows := []table.Row{
		{"user", e.Username},
		{"client", e.ClientID},
		{"allowed", allowed},
		{"reason", e.Reason},
		{"through", pathLines(e.Paths)},
		{"second factor", factor},
		{"roles", strings.Join(e.Roles, " ")},
		{"groups", strings.Join(e.Groups, "\n")},
	}
	if o := e.Obstacle; o != nil {
		o.NextStep = cmp.Or(e.Remedy, o.NextStep)
		if !e.Allowed {
			rows = slices.Delete(rows, 3, 4) // the reason is the obstacle's cause
		}
		rows = slices.Insert(rows, 3, obstacleRows(o)...)
	}

	if _, isAPI := e.Claims["api"]; isAPI {
		rows = append(rows, table.Row{"through clients", strings.Join(e.Callers, " ")}, table.Row{"API keys", e.APIKeys})
	}

	for _, destination := range slices.Sorted(maps.Keys(e.Claims)) {
		rows = append(rows, table.Row{destination, jsonLines(e.Claims[destination])})
	}

	for _, warning := range e.Warnings {
		rows = append(rows, table.Row{"warning", wrappedText(warning)})
	}
	return rows
}

func pathLines(paths []api.AccessPath) string {
	lines := make([]string, len(paths))
	for i, p := range paths {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// jsonLines formats a map with one line for each entry, as "name: JSON value".
func jsonLines[V any](members map[string]V) string {
	var lines strings.Builder
	encoder := json.NewEncoder(&lines)
	encoder.SetEscapeHTML(false)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		lines.WriteString(name + ": ")
		_ = encoder.Encode(members[name]) // the value was decoded from JSON, so it can be encoded
	}
	return strings.TrimSuffix(lines.String(), "\n")
}

// accessFlags defines the flags for the access rules of a client.
func accessFlags(f *pflag.FlagSet, o *api.ClientOptions) {
	flags := cli.Bind(f, o)
	flags.StringSlice(&o.AllowedRoles, "allowed-role", "allow users with this role to use the application; can be repeated (default: everybody but outsiders, unless --allowed-group is set)")
	flags.StringArray(&o.AllowedGroups, "allowed-group", "allow members of this group to use the application; can be repeated")
	flags.StringArray(&o.Admit, "admit", "let people with this role or group use the application even if they are outsiders, "+
		"such as invited visitors; limits nobody else; can be repeated")
	flags.Bool(&o.SecondFactor, "second-factor", "require a second factor to use the application")
	flags.Bool(&o.KeepSessions, "keep-sessions", "keep people signed in to the application when their sign-in at Keystone expires, for the lifetime of its refresh tokens; a lock-down still signs them out")
	flags.Bool(&o.CacheLease, "cache-lease", "let this client cache the results of token introspection. Every revocation then waits for the client to drop the affected results from its cache. To set this flag, you need the scope admin:cluster")
	flags.StringArray(&o.OpenPaths, "open-path", "for a website or API behind a proxy: a path that needs no sign-in or token, such as /health; can be repeated. End it with a slash, as in /api/, to include everything below it")
	flags.StringArray(&o.Routes, "route", "for an API behind a gateway: the scope that a method and a path need, as in "+
		`"GET /trades=read:trades"; can be repeated. The method can be *, and =SCOPE can be left out. A route covers `+
		"everything below its path, and {id} matches any one segment. With routes, a request that matches none is refused")
	flags.StringSlice(&o.SelfServiceKeys, "self-service-keys", "for an API: who besides your administrators may create its keys: "+
		"people (for themselves), organizations (for their robots), or both, separated by a comma")
	f.StringArray("claim", nil, `additional claim; can be repeated. To fill the claim from the user's data, write NAME=SOURCE, such as mail=email or policy=attributes.policy. `+
		`For a fixed value, use JSON, such as 'tier={"value":"gold"}'`)

	cli.SetsField(f, "claims", "claim")
	keycloakFlags(f, o)
}

func readClaims(f *pflag.FlagSet, now map[string]api.Claim, o *api.ClientOptions) error {
	if !editsPairs(f, "claim") {
		return nil
	}

	kept, err := keptPairs(f, "claim", now)
	if err != nil {
		return err
	}

	o.Claims = api.To(kept)
	for _, text := range givenValues(f, "claim") {
		name, rule, complete := strings.Cut(text, "=")
		claim := api.Claim{From: rule}
		switch {
		case !complete:
			return fmt.Errorf("--claim %s must have the form NAME=SOURCE, such as policy=attributes.policy", name)
		case strings.HasPrefix(rule, "{"):
			if err := json.Unmarshal([]byte(rule), &claim); err != nil {
				return fmt.Errorf("--claim %s must be a JSON object, which can have the fields \"from\", \"when\", \"value\", \"type\" and \"nested\": %w", name, err)
			}
		}

		o.Claims.Value[name] = claim
	}
	return nil
}

// accessRows returns the table rows for the access rules of a client. It leaves out those that are not set.
func accessRows(o api.ClientOptions) (rows []table.Row) {
	for _, row := range []table.Row{
		{"allowed roles", strings.Join(o.AllowedRoles.Value, " ")},
		{"allowed groups", strings.Join(o.AllowedGroups.Value, "\n")},
		{"admits", strings.Join(o.Admit.Value, "\n")},
		{"second factor", map[bool]string{true: "needed"}[o.SecondFactor.Value]},
		{"insecure redirects", map[bool]string{true: "allowed"}[o.AllowInsecureRedirects.Value]},
		{"open paths", strings.Join(o.OpenPaths.Value, "\n")},
		{"routes", strings.Join(o.Routes.Value, "\n")},
		{"self-service keys", strings.Join(o.SelfServiceKeys.Value, " ")},
		{"cache lease", map[bool]string{true: "allowed"}[o.CacheLease.Value]},
		{"keeps sessions", map[bool]string{true: "yes"}[o.KeepSessions.Value]},
		{"wildcard redirects", map[bool]string{true: "allowed"}[o.AllowWildcardRedirects.Value]},
		{"web origins", strings.Join(o.WebOrigins.Value, "\n")},
		{"default scopes", strings.Join(o.DefaultScopes.Value, " ")},
		{"Keycloak tokens", map[bool]string{true: "yes"}[o.KeycloakTokens.Value]},
		{"token roles", cmp.Or(strings.Join(o.TokenRoles.Value, " "), map[bool]string{true: "none"}[o.LimitRoles.Value])},
		{"service roles", strings.Join(o.ServiceRoles.Value, " ")},
		{"role names", jsonLines(o.RoleNames.Value)},
		{"claims", jsonLines(o.Claims.Value)},
	} {
		if row[1] != "" {
			rows = append(rows, row)
		}
	}
	return rows
}
