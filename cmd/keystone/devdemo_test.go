//go:build clusters

package main

import (
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/dev"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// TestDemo is the first two minutes of a newcomer: log in to the demo application, try its buttons, kill a node, go on, log out.
func TestDemo(t *testing.T) {
	t.Chdir(t.TempDir())
	port := testport.Row(t, 6)
	run := startDev(t, "--port", strconv.Itoa(port), "--demo-port", strconv.Itoa(port+4))
	if want := dev.LocalURL(port); run.URL != want || run.Demo != dev.LocalURL(port+4) {
		t.Errorf("keystone dev reports %s", run.Stdout())
	}
	b := testbrowser.New(t)
	b.Open(run.URL).Shows(`id="login-submit"`)
	b.Open(run.Demo).Follow("login").Shows("Demo application")
	b.Submit(`id="login-submit"`, "username", run.Admin.Username, "password", run.Admin.Password)
	b.Shows("You are signed in").Shows("admin@example.org").Shows(run.URL)
	before := tokenOn(b, "refresh-token")
	b.Submit(`id="refresh"`).Shows("new tokens")
	if tokenOn(b, "refresh-token") == before {
		t.Error("the refresh token is the same")
	}

	if err := syscall.Kill(run.Nodes[0].PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	for range run.Nodes { // each connection goes to another node
		b.HTTP.CloseIdleConnections()
		testwait.Until(t, "the other nodes answer", func() bool {
			page := b.Submit(`id="userinfo"`).Page
			return strings.Contains(page, `&#34;preferred_username&#34;: &#34;admin&#34;`) && !strings.Contains(page, `id="problem"`)
		})
	}
	made, err := exec.Command("keystone", "client", "create", "shop", "--redirect-uri", "http://localhost:3000/callback").Output()
	if err != nil || !strings.Contains(string(made), "OIDC_ISSUER="+run.URL+"\n") {
		t.Errorf("an application cannot be registered from the same folder: %v, %s", err, made)
	}
	b.Submit(`id="logout"`).Shows("You are not signed in")
	b.Follow("login").Shows(`id="password"`)
	run.stop(t)

	// The address of the cluster and of the application changes with the ports, and both still know each other.
	again := startDev(t, "--port", strconv.Itoa(port+1), "--demo-port", strconv.Itoa(port))
	b = testbrowser.New(t)
	b.Open(again.Demo).Follow("login").Submit(`id="login-submit"`, "username", again.Admin.Username, "password", again.Admin.Password)
	b.Shows("You are signed in").Shows(dev.LocalURL(port + 1))
	b.Open(again.URL + "/logout").Submit(`id="logout-confirm"`)
	testwait.Until(t, "Keystone tells the application of the logout", func() bool {
		return strings.Contains(b.Open(again.Demo).Page, "You are not signed in")
	})
	again.stop(t)
	checkAll(t, dev.DefaultData)
}

// tokenOn is a token that the page shows.
func tokenOn(b *testbrowser.Browser, id string) string {
	b.Helper()
	b.Shows(`id="` + id + `"`)
	_, rest, _ := strings.Cut(b.Page, `id="`+id+`"`)
	_, rest, _ = strings.Cut(rest, ">")
	token, _, _ := strings.Cut(rest, "<")
	return token
}
