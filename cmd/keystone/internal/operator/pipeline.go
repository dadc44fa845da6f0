package operator

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

// signInTimeout limits the first request for a pipeline's token.
const signInTimeout = 10 * time.Second

// namesTokenClient tells whether the environment asks to sign in as a client.
func namesTokenClient() bool {
	return typed.Line(os.Getenv(cli.TokenClientVariable)+os.Getenv(cli.TokenSecretFileVariable)) != ""
}

// signInAsClient returns a client that renews its token by itself, and its first token. That token is empty if the node
// is unavailable, which each command handles in its own way.
func signInAsClient(cmd *cobra.Command, c *client.Client) (_ *client.Client, token string, _ error) {
	id := typed.Line(os.Getenv(cli.TokenClientVariable))
	file := typed.Line(os.Getenv(cli.TokenSecretFileVariable))
	if id == "" || file == "" {
		return nil, "", fmt.Errorf("only one of %s and %s is set: give the client's ID and its secret's file",
			cli.TokenClientVariable, cli.TokenSecretFileVariable)
	}

	secret, err := cli.LineFrom(file, cmd.InOrStdin())
	if err != nil { // which names the path, and that may be the secret itself
		return nil, "", fmt.Errorf("%s must be the path of a readable file that has the client's secret on one line",
			cli.TokenSecretFileVariable)
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), signInTimeout)
	defer cancel()

	c = c.WithClientSecret(id, typed.Line(secret))
	if token, err = c.OwnToken(ctx); statusOfRefusal(err) != 0 {
		return nil, "", fmt.Errorf("can't sign in with %s and %s: %w",
			cli.TokenClientVariable, cli.TokenSecretFileVariable, err)
	}
	return c, token, nil
}
