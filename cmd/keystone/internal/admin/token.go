package admin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
)

func tokenCommand() *cobra.Command {
	return cli.Group("token", "Find out why a token is refused", tokenExplainCommand(), tokenRefusalsCommand())
}

func tokenExplainCommand() *cobra.Command {
	cmd := cli.JSONFlag(operator.Command(&cobra.Command{
		Use:   "explain",
		Short: "Show whether a token is active for a client, and if not, why",
		Long: `Reads an access token or an API key from standard input, or from --file. Shows whether introspection reports the token
as active, and why. You cannot pass the token as an argument, because other users of this machine can see the arguments
of a command.

With --request, the command needs no token. It asks all nodes why they have refused the request with that ID.`,
		Example: `  echo "$TOKEN" | keystone token explain --client orders
  keystone token explain --file token.txt --json
  keystone token explain --request 7f3c9a1e5b2d4c68a0e1f2d3c4b5a697`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 || (len(args) == 1 && args[0] != "-") {
				return errors.New(`do not pass the token as an argument, because other users of this machine can see a command's arguments. Pass the token on standard input: echo "$TOKEN" | keystone token explain`)
			}
			return nil
		},
	}))

	clientID := cmd.Flags().String("client", "", "check the token as if the service with this client_id had received it. Without this flag, the command assumes that the service is allowed to check the token")
	file := cmd.Flags().String("file", "-", "file with the token, or - for standard input")
	request := cmd.Flags().String("request", "", "explain the request with this X-Request-ID or trace ID, instead of a token")
	cli.SetsField(cmd.Flags(), "request_id", "request")
	cmd.MarkFlagsMutuallyExclusive("request", "file")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *request != "" {
			return showRefusals(cmd, api.RefusalQuery{RequestID: *request, ClientID: *clientID}, printChecksOfRequest)
		}

		token, err := readToken(cmd, *file)
		if err != nil {
			return fmt.Errorf("the token could not be read: %w", err)
		}

		return operator.Run(cmd, func(ctx context.Context, c *client.Client) error {
			e, err := c.ExplainToken(ctx, api.TokenQuestion{Token: string(token), ClientID: *clientID})
			if err != nil {
				return err
			}
			return describe(cmd, e, tokenRows(e)...)
		})
	}
	return cmd
}

func readToken(cmd *cobra.Command, file string) ([]byte, error) {
	if input, isFile := cmd.InOrStdin().(*os.File); file == "-" && isFile && term.IsTerminal(int(input.Fd())) {
		fmt.Fprint(cmd.ErrOrStderr(), "Paste the token, and press Enter (it is not shown): ")
		defer fmt.Fprintln(cmd.ErrOrStderr())
		return term.ReadPassword(int(input.Fd()))
	}
	return cli.ReadText(file, cmd.InOrStdin(), maxTokenFile)
}

func tokenRows(e api.TokenExplanation) []table.Row {
	rows := []table.Row{{"active", yes(e.Active)}, {"reason", e.Explanation}}
	claims := "claims, not verified"
	if e.Genuine {
		claims = "claims"
	}

	optional := []table.Row{{"what to do", e.Remedy}, {"notes", strings.Join(e.Notes, "\n")}, {"introspection", jsonLines(e.Answer)}}
	if !e.Active {
		optional = append(optional, table.Row{claims, jsonLines(e.Claims)})
	}

	for _, row := range optional {
		if row[1] != "" {
			rows = append(rows, row)
		}
	}
	return rows
}
