//go:build clusters

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/text/encoding/unicode"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/dev"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

// capture NAME PATTERN puts what the group of the pattern matches in standard output into the variable.
func capture(ts *testscript.TestScript, _ bool, args []string) {
	found := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if found == nil {
		ts.Fatalf("standard output has no %s", args[1])
	}
	ts.Setenv(args[0], found[1])
}

// mailed FROM TO quotes and wraps a text in a long email, and saves that as Notepad does.
func mailedByWindows(ts *testscript.TestScript, _ bool, args []string) {
	mail := strings.Repeat("Grüße from the bridge.\r\n", 500)
	for line := range slices.Chunk([]byte(strings.TrimSpace(ts.ReadFile(args[0]))), 70) {
		mail += "> " + string(line) + "\r\n"
	}
	saved, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(mail + strings.Repeat("This email is confidential.\r\n", 500))
	ts.Check(err)
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), []byte(saved), 0o600))
}

// emptied FOLDER waits until the node of a retired site has restarted with new data files.
func emptied(ts *testscript.TestScript, neg bool, args []string) {
	for end := time.Now().Add(within); ; time.Sleep(20 * time.Millisecond) {
		if _, err := os.Stat(filepath.Join(ts.MkAbs(args[0]), "emptied")); err == nil {
			break
		} else if time.Now().After(end) {
			ts.Fatalf("the node has not recreated its files: %v", err)
		}
	}
	serving(ts, neg, args)
}

// TestDevSite signs in at the site with and without its link, and after a restart with other ports.
func TestDevSite(t *testing.T) {
	t.Chdir(t.TempDir())
	port := testport.Row(t, 10)
	run := startDev(t, "--site", "--nodes", "1", "--port", strconv.Itoa(port), "--demo-port", strconv.Itoa(port+4))
	site := run.Site
	if site == nil || site.URL != "http://127.0.0.1:"+strconv.Itoa(port+2) || site.Demo == "" || site.LinkCut || len(run.Nodes) != 1 {
		t.Fatalf("keystone dev reports %s%s", run.Stdout(), run.Stderr())
	}
	keystone := func(line string, more ...string) string {
		t.Helper()
		out, err := exec.Command("keystone", append(strings.Fields(line), more...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("keystone %s: %v\n%s", line, err, out)
		}
		return string(out)
	}
	atSite := func(line, want string) func() bool {
		return func() bool { return strings.Contains(keystone(line, "--data", site.Data), want) }
	}
	signIn := func(b *testbrowser.Browser, demo, name, password string) *testbrowser.Browser {
		t.Helper()
		return b.Open(demo).Follow("login").Submit(`id="login-submit"`, "username", name, "password", password)
	}
	crewSignsIn := func(name string) *testbrowser.Browser {
		t.Helper()
		return signIn(testbrowser.New(t), site.Demo, name, site.Admin.Password)
	}

	b := crewSignsIn("ada").Shows("You are signed in").Shows(site.URL)
	signIn(b, run.Demo, run.Admin.Username, run.Admin.Password).Shows("admin@example.org")
	b.Open(site.Demo).Shows("ada@example.org")
	b.Open(site.URL + "/account").Shows("ada@example.org")
	keystone("user disable linus")
	testwait.Until(t, "the link brings a change", atSite("user show linus", "disabled"))

	keystone("dev link cut")
	if said := keystone("user disable grace"); !strings.Contains(said, "The change is pending at these sites") {
		t.Errorf("the receipt does not name the site:\n%s", said)
	}
	testwait.Until(t, "the site notices the cut", atSite("site status", "down: "))
	if err := syscall.Kill(site.PID, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	testwait.Until(t, "the killed site is told of", func() bool { return strings.Contains(run.Stderr(), "site (pid") })
	if err := run.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	testwait.Until(t, "the site serves again", func() bool { return exec.Command("keystone", "site", "status", "--data", site.Data).Run() == nil })
	run.stop(t)

	run = startDev(t, "--port", strconv.Itoa(port+6), "--demo-port", strconv.Itoa(port+4))
	if site = run.Site; site == nil || !site.LinkCut || site.Demo == "" {
		t.Fatalf("after a restart keystone dev reports %s%s", run.Stdout(), run.Stderr())
	}
	crewSignsIn("grace").Shows("You are signed in")
	keystone("dev link restore")
	testwait.Until(t, "the site catches up", atSite("user show grace", "disabled"))
	crewSignsIn("grace").Shows(`id="login-submit"`)
	crewSignsIn("ada").Shows("You are signed in")
	run.stop(t)
	if alive(site.PID) {
		t.Error("the site runs on after keystone dev has ended")
	}

	if err := os.RemoveAll(filepath.Join(dev.DefaultData, "site")); err != nil {
		t.Fatal(err)
	}
	run = startDev(t, "--demo-port", strconv.Itoa(port))
	site = run.Site
	crewSignsIn("ada").Shows("You are signed in")
	if listed := keystone("site list"); !strings.Contains(listed, "retired") || !strings.Contains(listed, "active") {
		t.Errorf("a site that was wiped is not replaced:\n%s", listed)
	}
	run.stop(t)
	checkAll(t, dev.DefaultData)
}
