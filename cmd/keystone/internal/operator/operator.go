package operator

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/dev"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/certs"
	"github.com/keystone-auth/keystone/internal/text/typed"
)

// AskTimeout limits how long a command waits for each response. On a busy machine, hashing one password may take several
// seconds, and changes are retried until they get a response.
const AskTimeout = time.Minute

// Command adds the flags that choose the node to call, and the credentials to use.
func Command(cmd *cobra.Command) *cobra.Command {
	config.AddFlags(cmd.Flags(), "config", "data")
	cmd.Flags().String("url", "", "use the remote cluster at this address, such as https://auth.example.org. First run keystone login, or put an access token into "+cli.TokenVariable+" or --token-file")
	cmd.Flags().String("token-file", "", "file with an access token for --url, or - for standard input")
	CAFlag(cmd)
	return cmd
}

// CAFlag gives a command the flag --ca.
func CAFlag(cmd *cobra.Command) {
	cmd.Flags().String("ca", "", "PEM file with the certificate authority to trust for --url (default: "+cli.CAVariable+", or the authorities that this machine trusts)")
}

// RootsOf returns the certificate authorities to trust for a remote node. nil means those that this machine trusts.
func RootsOf(cmd *cobra.Command) (*x509.CertPool, error) {
	from, file := "--ca", ""
	if flag := cmd.Flags().Lookup("ca"); flag != nil {
		file = flag.Value.String()
	}
	if file == "" {
		from, file = cli.CAVariable, os.Getenv(cli.CAVariable)
	}
	if file == "" {
		return rootsWithLocalNode(cmd.Flags()), nil
	}
	return certs.ReadRoots(from, file)
}

// rootsWithLocalNode adds the HTTPS authority of the node on this machine to the system's. It is nil if there is no such authority.
func rootsWithLocalNode(flags *pflag.FlagSet) *x509.CertPool {
	folder, err := DataFolder(flags)
	if err != nil {
		return nil
	}

	// The default folder is in the working directory, where downloaded files must not pass for a node's.
	if socket, err := os.Stat(node.Socket(folder)); err != nil || socket.Mode().Type() != os.ModeSocket {
		return nil
	}

	root, err := os.ReadFile(node.HTTPSRootFile(folder))
	if err != nil {
		return nil
	}

	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}

	roots.AppendCertsFromPEM(root)
	return roots
}

// NodeElsewhere returns a client, without a token, for the node at a URL.
func NodeElsewhere(cmd *cobra.Command, url string) (*client.Client, error) {
	roots, err := RootsOf(cmd)
	if err != nil {
		return nil, err
	}
	return client.NewTrusting(url, roots)
}

// Run calls use with a client for the node that the flags name. A remote node needs a token. A node on this machine is
// reached over the socket in its data folder, and whoever may open that socket is the operator.
func Run(cmd *cobra.Command, use func(ctx context.Context, c *client.Client) error) error {
	var done api.Effective
	reach := OverSocket
	url, _ := cmd.Flags().GetString("url")
	if url != "" {
		reach = func(cmd *cobra.Command, use func(context.Context, *client.Client) error) error {
			return withToken(cmd, url, use)
		}
	} else if file, _ := cmd.Flags().GetString("token-file"); file != "" {
		return errors.New("--token-file is for a remote cluster: give its address with --url")
	}

	review := withSiteReview
	if isDryRun(cmd) {
		review = withPreviewOnly
	}

	err := reach(cmd, func(ctx context.Context, c *client.Client) error {
		return rewordRefusal(ctx, cmd, c, review(ctx, cmd, WithRetries(cmd, c).WithReceipt(&done), use))
	})
	if err == nil {
		printOutcome(cmd, done)
	}
	return err
}

// WithRetries returns a client that retries changes, and tells the user why the command is waiting.
func WithRetries(cmd *cobra.Command, c *client.Client) *client.Client {
	return c.WithRetries().WithRetryNotice(func(reason error) {
		fmt.Fprintf(cmd.ErrOrStderr(), "The change is not confirmed yet: %v\nTrying again. Press Ctrl-C to stop.\n", reason)
	})
}

func withToken(cmd *cobra.Command, url string, use func(ctx context.Context, c *client.Client) error) error {
	file, _ := cmd.Flags().GetString("token-file")
	c, token, err := clientAndToken(cmd, url, file)
	if err != nil {
		return err
	}
	defer c.Close()

	cmd.SetContext(cli.WithOwnScopes(cmd.Context(), token))
	ctx := client.WithCallTimeout(cmd.Context(), AskTimeout+longestPause)
	err = use(ctx, c.WithReadPause(pauseAtRateLimit(cmd.ErrOrStderr())))
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return fmt.Errorf("%w\nGive the cluster's certificate authority with --ca or %s", err, cli.CAVariable)
	}

	usedSavedLogin := file == "" && typed.Line(os.Getenv(cli.TokenVariable)) == "" && !namesTokenClient()
	if usedSavedLogin && client.CodeOf(err) == "invalid_token" {
		return fmt.Errorf("%w\nYour saved login no longer works: run \"keystone login --url %s\"", err, url)
	}
	return err
}

// ClientWithToken returns a client for a remote node. The token comes from the file, the environment or keystone login,
// in this order.
func ClientWithToken(cmd *cobra.Command, url, file string) (*client.Client, error) {
	c, _, err := clientAndToken(cmd, url, file)
	return c, err
}

func clientAndToken(cmd *cobra.Command, url, file string) (*client.Client, string, error) {
	token := os.Getenv(cli.TokenVariable)
	if file != "" {
		text, err := cli.LineFrom(file, cmd.InOrStdin())
		if err != nil {
			return nil, "", fmt.Errorf("can't use --token-file: %w", err)
		}
		token = text
	}

	token = typed.Line(token)
	if strings.ContainsFunc(token, unicode.IsControl) { // net/http would refuse it with an error that looks like a lost connection
		return nil, "", fmt.Errorf("the token in %s has a line break or another control character in it: give only the token, on one line", cmp.Or(file, cli.TokenVariable))
	}

	c, err := NodeElsewhere(cmd, url)
	if err != nil {
		return nil, "", err
	}

	if file == "" && namesTokenClient() {
		if token != "" {
			return nil, "", fmt.Errorf("%s can't be combined with %s and %s: unset the token or the client",
				cli.TokenVariable, cli.TokenClientVariable, cli.TokenSecretFileVariable)
		}
		return signInAsClient(cmd, c)
	}

	if token == "" {
		if token, err = savedToken(cmd.Context(), c, url); err != nil {
			return nil, "", err
		}
	}
	return c.WithToken(token), token, nil
}

// OverSocket calls use with a client of the node on this machine.
func OverSocket(cmd *cobra.Command, use func(ctx context.Context, c *client.Client) error) error {
	folder, c, err := SocketClient(cmd)
	if err != nil {
		return err
	}
	defer c.Close()

	err = use(client.WithCallTimeout(cmd.Context(), AskTimeout), c)
	if errors.Is(err, syscall.ECONNREFUSED) { // the socket of a node that was killed
		return ErrNoNode(folder)
	}
	return err
}

// SocketClient returns the folder that DataFolder finds, and a client for the node that uses it.
func SocketClient(cmd *cobra.Command) (folder string, c *client.Client, err error) {
	if folder, err = DataFolder(cmd.Flags()); err != nil {
		return "", nil, err
	}

	socket := node.Socket(folder)
	if _, err := os.Stat(socket); err != nil {
		if errors.Is(err, os.ErrPermission) {
			return "", nil, fmt.Errorf("the data folder %s belongs to another user: run this command as the same user as the node", folder)
		}
		return "", nil, ErrNoNode(folder)
	}

	c, err = client.New("unix:" + socket)
	return folder, c, err
}

// ErrNoNode says that no node runs on a data folder.
func ErrNoNode(folder string) error {
	if other := config.PassedOverFolder(folder); other != "" {
		return fmt.Errorf("no node runs on the data folder %s. The file %s names a different data folder: to use that one, pass --data %s. "+
			"If you no longer need %[1]s, rename it, and commands will work without --data",
			folder, config.PreparedFile(), cli.ShellWord(other))
	}
	return fmt.Errorf("no node runs on the data folder %s: start a node, or give the data folder of a running node with --data, KEYSTONE_DATA or --config", folder)
}

// DataFolder returns the data folder that the flags, the environment or a configuration name. If they name none, it
// returns the folder of the node that keystone init prepared, or of a node that keystone dev runs.
func DataFolder(flags *pflag.FlagSet) (string, error) {
	folder, named, err := config.ConfiguredFolder(flags)
	if err != nil || named {
		return dev.NodeFolder(folder), err
	}
	if node := dev.NodeFolder(dev.DefaultData); node != dev.DefaultData {
		return node, nil
	}
	return folder, nil
}
