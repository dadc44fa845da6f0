//go:build clusters

package compat

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/test/release"
)

// testImportAgain sends the row that the release has imported into its folder once more.
func (d recordedData) testImportAgain(t *testing.T) {
	n := d.unpackFolder(t)
	hash := n.findImportedHash()
	cluster{n.start()}.awaitAgreement(fsm.Version())

	send := func(more string) {
		cursor := n.ask("/imports/old").(object)["cursor"]
		n.call(operator, "POST "+admin+"/import", fmt.Sprintf(`{"source":"old","after":%q,"cursor":"again","on_conflict":"fail",
			"users":[{"id":%q,"username":"imported","email":"imported@example.org","password_hash":%q,"is_active":true%s}]}`,
			cursor, "0192f0c1-7a3e-7c44-9d6b-2f1e8a5b3c4d", hash, more))
	}

	n.run("user", "update", "imported", "--bio", "edited")
	n.expectNoChange(func() { send("") })

	send(`,"last_name":"Dale"`)
	if user := n.ask("/users/imported").(object); user["last_name"] != "Dale" || user["bio"] != "edited" {
		t.Errorf("after a new last name, the user is %v", user)
	}
}

// findImportedHash reads the only bcrypt hash of a recording from its files, because its salt was random.
func (n *node) findImportedHash() (hash string) {
	check(n.T, filepath.WalkDir(n.data, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || hash != "" {
			return err
		}

		data, err := os.ReadFile(path)
		hash = string(regexp.MustCompile(`\$2a\$04\$[./A-Za-z0-9]{53}`).Find(data))
		return err
	}))

	if hash == "" {
		n.Fatal("the folder has no bcrypt hash")
	}
	return hash
}

// testExportAgain has the last release import the recorded export, and today's program repeat that after the upgrade.
func (d recordedData) testExportAgain(t *testing.T) {
	database := d.loadExport(t)
	n := newNode(t, release.Last().Program(t)).start()
	n.run("import", "--from", database)
	n.run("user", "update", "ada", "--bio", "edited", "--locale", "fr")
	n.run("client", "update", "reports", "--description", "edited")
	n.stop()

	n.program = d.program
	cluster{n.start()}.awaitAgreement(fsm.Version())
	n.expectNoChange(func() { n.run("import", "--from", database) })
}

// expectNoChange imports twice: the first import converts the records, and the second reads the new ones.
func (n *node) expectNoChange(doImport func()) {
	n.Helper()
	read := func() []any { return []any{n.ask("/users"), n.ask("/clients")} }

	before := read()
	for range 2 {
		doImport()
		if diff := cmp.Diff(before, read()); diff != "" {
			n.Errorf("the import has changed users or clients: %s", diff)
		}
	}
}
