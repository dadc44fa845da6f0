//go:build clusters

package sshcmd

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testssh"
)

func run(t *testing.T, stderr io.Writer, args ...string) (string, error) {
	var out bytes.Buffer
	cmd := Command()
	cmd.SilenceUsage, cmd.SilenceErrors = true, true
	cmd.SetArgs(args)
	cmd.SetOut(&out)
	cmd.SetErr(stderr)
	err := cmd.ExecuteContext(t.Context())
	return out.String(), err
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fails(t *testing.T, words string, args ...string) {
	t.Helper()
	if _, err := run(t, io.Discard, args...); err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("%v: got %v, want %q", args, err, words)
	}
}

// logIn runs keystone ssh login, and approves it as ada.
func logIn(t *testing.T, address string, more ...string) string {
	t.Helper()
	shown, stderr := io.Pipe()
	defer shown.Close()

	var out string
	done := make(chan error, 1)
	go func() {
		var err error
		out, err = run(t, stderr, append([]string{"login", "servers", "--url", address}, more...)...)
		stderr.Close()
		done <- err
	}()

	for lines := bufio.NewScanner(shown); lines.Scan(); {
		if page := strings.TrimSpace(lines.Text()); strings.HasPrefix(page, address+"/device?") {
			_, code, _ := strings.Cut(page, "=")
			testbrowser.New(t).Open(page).Submit(`name="user_code"`, "user_code", code).
				Submit(`name="username"`, "username", "ada", "password", testcluster.Password).Submit(`name="answer"`, "answer", "allow")
		}
	}

	check(t, <-done)
	return out
}

// startAgent serves an agent of the test's own, and points SSH_AUTH_SOCK at it.
func startAgent(t *testing.T) agent.Agent {
	t.Helper()
	socket, keys := filepath.Join(t.TempDir(), "agent"), agent.NewKeyring()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_ = agent.ServeAgent(keys, conn) // it ends with the connection
			conn.Close()
		}
	}()

	t.Setenv("SSH_AUTH_SOCK", socket)
	return keys
}

func TestCommands(t *testing.T) {
	t.Setenv("SSH_AUTH_SOCK", "")
	listen := testcluster.FreeAddress(t)
	address := "http://" + listen
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.HTTP, c.Settings.URL = listen, address })
	c.CreateUser("ada")
	_, err := c.Nodes[0].Operator().CreateClient(t.Context(), api.CreateClientRequest{
		ClientID:      "servers",
		Name:          "Servers",
		ClientOptions: api.ClientOptions{Linux: api.To(true)},
	})
	check(t, err)
	tokens, err := c.Nodes[0].Client().Login(t.Context(), api.TokenRequest{
		Username: "ada",
		Password: testcluster.Password,
	})
	check(t, err)
	t.Setenv(cli.TokenVariable, tokens.AccessToken)
	fails(t, "no SSH agent is running", "login", "servers", "--url", address)
	keys := startAgent(t)
	fails(t, "No Linux hosts are registered under the name", "login", "other", "--url", address)

	t.Run("agent", func(t *testing.T) {
		t.Parallel()
		out := logIn(t, address)
		loaded, err := keys.List()
		if err != nil || len(loaded) != 1 || loaded[0].Comment != "keystone:servers:ada" || !strings.Contains(out, "ssh ada@HOST") {
			t.Fatalf("the agent has %v, %v; the command says %s", loaded, err, out)
		}
		signature, err := keys.Sign(loaded[0], []byte("challenge"))
		check(t, err)
		check(t, testssh.Certificate(t, testssh.Line(loaded[0])).Verify([]byte("challenge"), signature))
	})
	t.Run("files", func(t *testing.T) {
		t.Parallel()
		checkLoginWithFiles(t, address)
	})
	t.Run("keys", func(t *testing.T) {
		t.Parallel()
		file, line := filepath.Join(t.TempDir(), "id.pub"), testssh.NewKey(t)
		check(t, os.WriteFile(file, []byte("\ufeff"+line+" ada@pc\r\n"), 0o600))
		for _, step := range [][]string{{"add", file}, {"list"}, {"remove", "ada@pc"}} {
			if out, err := run(t, io.Discard, append([]string{"key", "--url", address}, step...)...); err != nil || !strings.Contains(out, "ada@pc") {
				t.Errorf("%v: %s, %v", step, out, err)
			}
		}
		fails(t, "the account has no SSH key with this ID, fingerprint or name", "key", "remove", "ada@pc", "--url", address)
	})
}

func checkLoginWithFiles(t *testing.T, address string) {
	dir := t.TempDir()
	key, precious := filepath.Join(dir, "keystone"), filepath.Join(dir, "id_ed25519")
	check(t, os.WriteFile(precious, []byte("somebody's own key"), 0o600))
	fails(t, "did not write it", "login", "servers", "--url", address, "--output", precious)
	logIn(t, address, "--output", key)
	check(t, checkOutput(key)) // the next login may replace it
	fails(t, "is a private key", "key", "add", key, "--url", address)
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join(dir, name))
		check(t, err)
		return content
	}
	signer, err := ssh.ParsePrivateKey(read("keystone"))
	check(t, err)
	certificate := string(read("keystone-cert.pub"))
	_, err = ssh.NewCertSigner(testssh.Certificate(t, certificate), signer)
	check(t, err)
	if info, err := os.Stat(key); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the private key: %v, %v", info, err)
	}

	for _, wantRevoked := range []bool{false, true} {
		if wantRevoked {
			_, err = run(t, io.Discard, "certificate", "revoke", strconv.FormatUint(testssh.Certificate(t, certificate).Serial, 10), "--url", address)
			check(t, err)
		}
		_, err = run(t, io.Discard, "sync", "--url", address, "--dir", dir)
		if check(t, err); testssh.Revoked(t, read(revocationFile), certificate) != wantRevoked {
			t.Errorf("want revoked = %t", wantRevoked)
		}
	}
	authority, list := read(authorityFile), read(revocationFile)
	for name, answers := range map[string][2][]byte{
		"error page":        {[]byte("<html>"), list},
		"missing list":      {authority, nil},
		"incomplete list":   {authority, list[:len(list)-1]},
		"another authority": {[]byte(testssh.NewKey(t)), list},
	} {
		broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answer := map[string][]byte{"/ssh/authority.pub": answers[0], "/ssh/revoked.krl": answers[1]}[r.URL.Path]
			if answer == nil {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			_, _ = w.Write(answer)
		}))
		fails(t, "were not changed", "sync", "--url", broken.URL, "--dir", dir)
		if broken.Close(); !bytes.Equal(read(authorityFile), authority) || !bytes.Equal(read(revocationFile), list) {
			t.Errorf("%s: the files have changed", name)
		}
	}
}
