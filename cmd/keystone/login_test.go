//go:build clusters

package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/operator"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// TestLogin logs in at a cluster elsewhere as an administrator does, and uses the login until it is ended.
func TestLogin(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv(cli.TokenVariable, "")
	listen := testcluster.FreeAddress(t)
	address := "http://" + listen
	c := testcluster.StartWith(t, 1, func(c *node.Config) { c.HTTP, c.Settings.URL = listen, address })
	c.CreateUser("alice", "admin")
	run := func(args ...string) (string, error) {
		var out bytes.Buffer
		cmd := rootCommand()
		cmd.SetArgs(append(args, "--url", address))
		cmd.SetOut(&out)
		cmd.SetErr(io.Discard)
		err := cmd.ExecuteContext(t.Context())
		return out.String(), err
	}
	if _, err := run("login", "--client-id", "other"); err == nil || !strings.Contains(err.Error(), "keystone client create") {
		t.Errorf("without the client, the login says %v", err)
	}
	if _, err := run("user", "list"); err == nil || !strings.Contains(err.Error(), "keystone login") {
		t.Errorf("before the login, a command says %v", err)
	}

	_, refusal := run("login", "--device")
	advice := regexp.MustCompile(`"keystone (client update .*)"`).FindStringSubmatch(fmt.Sprint(refusal))
	if advice == nil {
		t.Fatalf("before an administrator has allowed codes, the login says %v", refusal)
	}
	logInAt(t, address, "/oauth2/authorize", func(b *testbrowser.Browser, _ string) {
		b.Submit(`name="username"`, "username", "alice", "password", testcluster.Password).Shows("terminal")
	})
	if _, err := run(strings.Fields(advice[1])...); err != nil {
		t.Fatal(err)
	}

	path, login, err := operator.ReadLogin(address)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v, %v", info, err)
	}
	if err := operator.Save(address, login.ClientID, api.TokenResponse{AccessToken: "ended", ExpiresIn: 3600}); err != nil { // as after a recovery
		t.Fatal(err)
	}
	if _, err := run("user", "list"); err == nil || !strings.Contains(err.Error(), "keystone login --url "+address) {
		t.Errorf("with a token that is refused, a command says %v", err)
	}
	if err := operator.Save(address, login.ClientID, api.TokenResponse{RefreshToken: login.RefreshToken}); err != nil { // as if it had expired
		t.Fatal(err)
	}
	for range 2 {
		if out, err := run("user", "list"); err != nil || !strings.Contains(out, "alice") {
			t.Fatalf("after the login: %s %v", out, err)
		}
	}
	if _, err := run("logout"); err != nil {
		t.Error(err)
	}
	if files, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*")); files != nil {
		t.Errorf("the logout leaves %v", files)
	}
	if _, err := c.Nodes[0].Client().Refresh(t.Context(), api.RefreshRequest{RefreshToken: login.RefreshToken, ClientID: operator.LoginClient}); err == nil {
		t.Error("the refresh token is good after the logout")
	}

	logInAt(t, address, "/device", func(b *testbrowser.Browser, page string) {
		_, code, _ := strings.Cut(page, "=")
		b.Submit(`name="user_code"`, "user_code", code)
		b.Submit(`name="username"`, "username", "alice", "password", testcluster.Password)
		b.Submit(`name="answer"`, "answer", "allow").Shows(`id="device-done"`)
	})
	if _, err := run("user", "list"); err != nil {
		t.Errorf("after the login with a code: %v", err)
	}
}

// logInAt runs keystone login, and opens the printed link, which must have that path.
func logInAt(t *testing.T, address, path string, confirm func(b *testbrowser.Browser, page string)) {
	t.Helper()
	shown, stderr := io.Pipe()
	cmd := rootCommand()
	cmd.SetArgs([]string{"login", "--url", address})
	cmd.SetErr(stderr)
	done := make(chan error, 1)
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()

	go func() {
		err := cmd.ExecuteContext(ctx)
		stderr.Close()
		done <- err
	}()

	for lines := bufio.NewScanner(shown); lines.Scan(); {
		if page := strings.TrimSpace(lines.Text()); strings.HasPrefix(page, address+path+"?") {
			confirm(testbrowser.New(t).Open(page), page)
		}
	}

	if err := <-done; err != nil {
		t.Fatal(err)
	}
}
