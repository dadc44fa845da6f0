package sshcmd

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/disk/atomicfile"
)

// identity is a new private key with its certificate.
type identity struct {
	private     ed25519.PrivateKey
	certificate *ssh.Certificate
	issued      api.SSHCertificate
}

func loginCommand() *cobra.Command {
	cmd := cli.JSONFlag(urlFlags(&cobra.Command{
		Use:   "login HOSTS",
		Short: "Get a short-lived SSH certificate for a group of Linux hosts",
		Args:  cobra.ExactArgs(1),
		Long: `Get a short-lived SSH certificate for a group of Linux hosts. HOSTS is the name (client_id) under which the group is
registered in Keystone, such as "servers". Your account page lists the hosts that you can use.

The command asks you to approve the login in any browser. It creates a new key in memory, and loads the key and the
certificate into your SSH agent.

If you have no SSH agent, or if you use Windows, add --output FILE, and then log in with ssh -i FILE. The key in that
file has no passphrase.`,
		Example: "  keystone ssh login servers --url https://auth.example.org\n  keystone ssh login servers --url https://auth.example.org --output ~/.ssh/keystone",
	}))
	output := cmd.Flags().String("output", "", "write the private key to this file, and the certificate to FILE-cert.pub, instead of using the agent")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		check, keep := checkAgent, loadIntoAgent
		if *output != "" {
			check = func(context.Context) error { return checkOutput(*output) }
			keep = func(_ context.Context, id identity) error { return writeIdentity(*output, id) }
		}
		if err := check(cmd.Context()); err != nil { // before the person goes to their browser
			return err
		}
		id, err := obtainIdentity(cmd, args[0])
		if err == nil {
			err = keep(cmd.Context(), id)
		}
		if err != nil {
			return err
		}
		return printIdentity(cmd, id.issued, *output)
	}
	return cmd
}

func obtainIdentity(cmd *cobra.Command, hosts string) (id identity, err error) {
	c, err := connect(cmd)
	if err != nil {
		return id, err
	}
	defer c.Close()

	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return id, err
	}

	key, err := ssh.NewPublicKey(public)
	if err != nil {
		return id, err
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), operator.AskTimeout)
	defer cancel()

	d, err := c.StartSSHLogin(ctx, hosts)
	if err != nil {
		return id, err
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "Open this page in a browser, and check that it shows the code %s:\n\n  %s\n\n", d.UserCode, d.VerificationURIComplete)
	issued, err := c.AwaitSSHCertificate(cmd.Context(), d, string(ssh.MarshalAuthorizedKey(key)))
	if err != nil {
		return id, err
	}

	parsed, _, _, _, err := ssh.ParseAuthorizedKey([]byte(issued.Certificate))
	certificate, ok := parsed.(*ssh.Certificate)
	if err != nil || !ok || !bytes.Equal(certificate.Key.Marshal(), key.Marshal()) {
		return id, errors.New("the server did not return a certificate for your key: check --url")
	}
	return identity{private, certificate, issued}, nil
}

func printIdentity(cmd *cobra.Command, issued api.SSHCertificate, output string) error {
	if asJSON, _ := cmd.Flags().GetBool("json"); asJSON {
		return cli.Present(cmd, issued, nil, nil)
	}

	where, options := "in your SSH agent", ""
	if output != "" {
		where, options = "in "+output+certificateSuffix, "-i "+cli.ShellWord(output)+" "
	}

	_, err := fmt.Fprintf(cmd.OutOrStdout(), "Your certificate for %s is %s, and is valid until %s. Log in with:\n\n  ssh %s%s@HOST\n",
		issued.ClientID, where, cli.UTC(issued.ExpiresAt), options, issued.PosixName)
	return err
}

// agentTimeout bounds a conversation with the agent, which may ask its user for a confirmation.
const agentTimeout = time.Minute

func withAgent(ctx context.Context, use func(agent.Agent) error) error {
	const remedy = `start one with eval "$(ssh-agent)", or use --output FILE`
	socket := os.Getenv("SSH_AUTH_SOCK")
	if socket == "" {
		return errors.New("no SSH agent is running, because SSH_AUTH_SOCK is not set: " + remedy)
	}

	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return fmt.Errorf("can't reach the SSH agent (%w): %s", err, remedy)
	}
	defer conn.Close()

	if err = conn.SetDeadline(time.Now().Add(agentTimeout)); err == nil {
		err = use(agent.NewClient(conn))
	}
	if err != nil {
		return fmt.Errorf("the SSH agent refused the request (%w). The agent may be locked, or may not support certificates. To save the key in a file instead, add --output FILE", err)
	}
	return nil
}

func checkAgent(ctx context.Context) error {
	return withAgent(ctx, func(a agent.Agent) error {
		_, err := a.List()
		return err
	})
}

// loadIntoAgent replaces the earlier certificates for the same account and hosts. sshd allows only a few attempts, and ssh would use
// them up on revoked certificates.
func loadIntoAgent(ctx context.Context, id identity) error {
	return withAgent(ctx, func(a agent.Agent) error {
		loaded, err := a.List()
		if err != nil {
			return err
		}

		added := agent.AddedKey{PrivateKey: id.private, Certificate: id.certificate, Comment: id.issued.Principal}

		// Compute the lifetime from the cluster's timestamps alone, because this machine's clock may be wrong.
		if seconds := int64(id.issued.ExpiresAt.Sub(id.issued.CreatedAt)/time.Second) + 1; seconds > 0 && seconds <= math.MaxUint32 {
			added.LifetimeSecs = uint32(seconds)
		}
		if err := a.Add(added); err != nil {
			return err
		}

		for _, key := range loaded {
			parsed, _ := ssh.ParsePublicKey(key.Blob) // other programs' keys may be of any type
			old, ok := parsed.(*ssh.Certificate)
			if ok && key.Comment == added.Comment && bytes.Equal(old.SignatureKey.Marshal(), id.certificate.SignatureKey.Marshal()) {
				_ = a.Remove(old) // it may have expired meanwhile
			}
		}
		return nil
	})
}

// certificateSuffix is where ssh looks for the certificate of a private key.
const certificateSuffix = "-cert.pub"

// checkOutput refuses to overwrite any file but a key that this command has written, because a lost private key can't be brought back.
func checkOutput(path string) error {
	if info, err := os.Stat(filepath.Dir(path)); err != nil || !info.IsDir() {
		return fmt.Errorf("the folder %s does not exist: create it, or choose another --output", filepath.Dir(path))
	}

	old, err := os.ReadFile(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if block, _ := pem.Decode(old); block == nil || !bytes.Contains(block.Bytes, []byte(keyComment)) {
		return fmt.Errorf("%s exists, and keystone ssh login did not write it: choose another --output", path)
	}
	return nil
}

// keyComment marks the private keys that this command writes. They are not encrypted, so checkOutput can find the
// comment in them.
const keyComment = "temporary key of keystone ssh login"

func writeIdentity(path string, id identity) error {
	block, err := ssh.MarshalPrivateKey(id.private, keyComment)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(path, pem.EncodeToMemory(block), 0o600); err != nil {
		return err
	}
	return atomicfile.Write(path+certificateSuffix, ssh.MarshalAuthorizedKey(id.certificate), 0o600)
}
