//go:build clusters

package main

import (
	"archive/zip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/serve"
	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/notify/mail"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
)

// unpackedBundle runs keystone support-bundle, and returns its output, followed by the names and contents of all files.
func unpackedBundle(t *testing.T, args ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "support.zip")
	var all strings.Builder
	root := rootCommand()
	root.SetArgs(append([]string{"support-bundle", path}, args...))
	root.SetOut(&all)
	root.SetErr(io.Discard)

	if err := root.ExecuteContext(t.Context()); err != nil {
		t.Fatal(err)
	}

	archive, err := zip.OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()

	for _, file := range archive.File {
		content, err := fs.ReadFile(archive, file.Name)
		if err != nil {
			t.Fatal(err)
		}
		all.WriteString(file.Name + "\n" + string(content))
	}
	return all.String()
}

func TestSupportBundleIsPrivate(t *testing.T) {
	// These are variables, because a sentence made of constants would be compiled into this program, and count as its own wording.
	person := "grace.hill"
	address := "203.0.113.77"
	planted := "planted-secret"
	logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer logFile.Close()

	t.Setenv("KEYSTONE_SMTP_PASSWORD", planted)
	t.Setenv("KEYSTONE_ACME_EMAIL", person+"@example.com")
	t.Setenv("KEYSTONE_HELP_URL", "https://example.com/"+planted)
	c := testcluster.StartWith(t, 3, func(c *node.Config) {
		c.Logger = serve.NewLogger(logFile, config.Config{LogFormat: "json"})
		c.RecentLog = serve.KeepRecentLines(c.Logger).Lines
		c.Settings.Brand.Name = person
	})

	c.CreateUser(person, "admin")

	if _, err := c.Nodes[0].Operator().RevokeAll(t.Context(), person+" lost a laptop"); err != nil {
		t.Fatal(err)
	}

	for _, n := range c.Nodes {
		log := n.Config().Logger
		_ = mail.LogSender{Log: log}.Send(t.Context(), mail.Message{
			To:      person + "@example.com",
			Subject: planted,
			Text:    planted,
		})

		log.Warn("cannot reach "+n.Name+" for "+person, "ip", address, "error", "https://example.com/"+planted+" for "+person+": broken pipe", "new", planted)
	}

	secrets := []string{planted, "kss_", "$argon2"}
	private := append([]string{person, address}, secrets...)
	search := func(name string, wanted, unwanted []string, flags ...string) {
		bundle := unpackedBundle(t, append(flags, "--data", c.Nodes[0].Dir, "--log", logFile.Name())...)
		for _, text := range slices.Concat(wanted, unwanted) {
			if has := strings.Contains(bundle, text); has != slices.Contains(wanted, text) {
				t.Errorf("%s: the bundle contains %q: %t", name, text, has)
			}
		}
	}

	search("all nodes", []string{"node_node-3/log.jsonl", "admin_without_second_factor", "keystone_raft_term ", `"JWT_ALGORITHM": "ES256"`, "a new epoch has begun"}, private)
	c.Nodes[1].Stop()
	c.Nodes[2].Stop()
	search("with names, without a majority", []string{person, address, "node_down", "down_since", `from "node-2", "node-3"`}, secrets, "--with-names")
	c.Nodes[0].Stop()
	search("no node", []string{"0 running nodes", "[omitted]: broken pipe", "state.db", `"KEYSTONE_SMTP_PASSWORD": "[secret]"`}, private)
}
