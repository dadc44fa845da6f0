//go:build clusters

package apply_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/keystone-auth/keystone/internal/node"
	"github.com/keystone-auth/keystone/internal/ops/backup"
	"github.com/keystone-auth/keystone/internal/test/testca"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testorg"
)

func TestInfrastructureAndLooks(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()

	// A backup would write to the audit log at any moment. So the node has a schedule of its own, which makes none.
	first := siteOf(t, testcluster.StartWith(t, 1, func(c *node.Config) {
		c.Backup = backup.Schedule{Folder: filepath.Join(folder, "missing"), Every: time.Hour, Keep: 1}
	}))
	second := start(t)
	key, err := age.GenerateX25519Identity()
	must(t, err)
	logo := filepath.Join(folder, "logo.png")
	must(t, os.WriteFile(logo, []byte(testorg.Logo), 0o600))
	file := fmt.Sprintf(`mail: {host: mail.invalid, from: auth@example.org, username: keystone, password: {env: GOOGLE}}
backups: {folder: %q, recipients: [%s]}
authorities_pem: {file: %q}
clients: [{client_id: wiki}]
looks:
  - logo: {file: %[4]q}
  - {client_id: wiki, color: '#284ea7', logo: {file: %[4]q}}
`, folder, key.Recipient(), testca.New(t).File, logo)
	const changes = "update settings mail mail.password; update settings backups; update settings authorities_pem; create client wiki; create look; create look wiki"
	first.unchanged(func() { first.expect(file, dry, changes) })
	first.expect(file, plain, changes)
	first.unchanged(func() { first.expect(file, prune, "") })
	first.expect(strings.Replace(file, "GOOGLE", "GOOGLE2", 1), plain, "update settings mail.password")

	dump := first.dump()
	first.unchanged(func() { first.expect(dump, prune, "") })
	if done := second.apply(dump); !slices.Contains(done.Notes, "Warning: Keystone has a username for the mail server, but no password. Add the field \"password\" to the section \"mail\" of the file.") {
		t.Errorf("the notes are %q", done.Notes)
	}
	if again := second.dump(); again != dump || strings.Contains(dump, secrets["GOOGLE2"]) || !strings.Contains(dump, "BEGIN CERTIFICATE") {
		t.Errorf("the first dump is\n%s\nand the second\n%s", dump, again)
	}

	first.refused("mail: {host: other.invalid, from: auth@example.org, username: keystone}\nauthorities_pem: text\nlooks: [{client_id: shop}, {logo: AAAA}]", plain,
		"file:1: mail.password must be entered again", "file:2: authorities_pem contains no certificate in PEM", "file:3: looks[shop].client_id must be the ID of an existing client", "file:3: looks[1].logo must be a PNG")
	ci := first.as("ci", "admin:cluster", "read:clients")
	ci.refused("mail: null", plain, "file:1: mail cannot be applied")
	ci.refused("looks: [{client_id: wiki}]", plain, "file:1: looks[wiki] cannot be applied: You can't change the branding of the client \"wiki\", because your token does not have the scope write:clients")
	first.expect("mail:\nlooks:", prune, "")
	first.expect("mail: null\nbackups: null\nauthorities_pem: null\nlooks: [{client_id: wiki, color: '#000000'}]", prune,
		"update settings mail; update settings backups; update settings authorities_pem; update look wiki color logo; delete look")
}

func TestEndedCredentialsAreNoted(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.apply("clients: [{client_id: wiki, audiences: [a, b], client_secret: {env: CLIENT}}]")

	const next = "clients: [{client_id: wiki, audiences: [a], client_secret: {env: CLIENT2}}]"
	want := []string{
		"This change of the client wiki ends the secret that it had until now.",
		"This change of the client wiki ends all of its access tokens.",
	}
	preview := s.expect(next, dry, "update client wiki audiences client_secret")
	if done := s.apply(next); !slices.Equal(preview.Notes, want) || !slices.Equal(done.Notes, want) {
		t.Errorf("the notes are %q, and were %q in the dry run", done.Notes, preview.Notes)
	}
}
