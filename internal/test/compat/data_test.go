//go:build clusters

package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/internal/test/release"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// recordedData is what a release has stored, and today's program, which must open it.
type recordedData struct {
	release release.Release
	program string // see buildWithClock
	facts
}

func (d recordedData) unpackFolder(t *testing.T) *node {
	return d.newNodeAsRecorded(t).unpackFolder(fixture(d.release, "data.tar.gz"))
}

func (d recordedData) testFolder(t *testing.T) {
	n := d.unpackFolder(t)
	state := filepath.Join(n.data, "state.db")
	before := readFile(t, state)
	n.run("audit", "verify", "--file", state)
	n.run("cluster", "recover", "--inspect")
	n.run("upgrade", "check")
	if d.release == release.Last() { // programs are compared only before a rolling upgrade
		n.run("upgrade", "check", d.program)
	}

	if !bytes.Equal(before, readFile(t, state)) {
		t.Error("a command that only reads has changed the state file")
	}

	d.checkWhole(n.start())
	n.call("", "POST /api/v1/auth/refresh", `{"refresh_token":"`+d.Refresh+`"}`)
	n.refuse("POST /api/v1/auth/refresh", `{"refresh_token":"`+d.Ended+`"}`)
}

// testLog applies the whole log to an empty state, as a single node does whose state file is damaged. Today's rules
// may write other audit entries for it, but every other answer must stay.
func (d recordedData) testLog(t *testing.T) {
	n := d.unpackFolder(t)
	state := filepath.Join(n.data, "state.db")
	writeFile(t, state, bytes.Repeat([]byte("damage"), 10_000))

	d.Answers = withoutAuditNumbers(t, d.Answers)
	d.checkWhole(n.start())
	n.call("", "POST /api/v1/auth/refresh", `{"refresh_token":"`+d.Refresh+`"}`)
	n.refuse("POST /api/v1/auth/refresh", `{"refresh_token":"`+d.Ended+`"}`)
}

// withoutAuditNumbers leaves out the audit entries, and each webhook's position among them.
func withoutAuditNumbers(t *testing.T, answers object) object {
	text, err := json.Marshal(answers)
	check(t, err)
	copied := decode[object](t, text)
	maps.DeleteFunc(copied, func(question string, _ any) bool { return strings.HasPrefix(question, "audit ") })

	if list, ok := copied["/webhooks"].(object); ok {
		for _, webhook := range list["webhooks"].([]any) {
			delete(webhook.(object), "sequence")
		}
	}
	return copied
}

// testExactLog is for the last release, whose rules today's program still has.
func (d recordedData) testExactLog(t *testing.T) {
	n := d.unpackFolder(t)
	got := decode[object](t, n.run("upgrade", "replay", "--data", n.data))
	for _, key := range []string{"index", "hash", "anew", "anew_hash"} {
		if got[key] == nil || got[key] != d.Replay[key] {
			t.Errorf("%s is %v, and was %v", key, got[key], d.Replay[key])
		}
	}
}

func (d recordedData) testRecover(t *testing.T) {
	n := d.unpackFolder(t)
	n.run("cluster", "recover", "--yes")
	d.checkWhole(n.start())
}

func (d recordedData) testBackup(t *testing.T) {
	n := d.newNodeAsRecorded(t)
	n.env = append(n.env, "KEYSTONE_SECRET="+d.ClusterSecret)
	n.run("backup", "verify", fixture(d.release, "backup.ksb"))
	report := n.run("access", "report", "--role", "user", "--csv", "--backup", fixture(d.release, "backup.ksb"))
	if !strings.Contains(string(report), "\nuser,") {
		t.Errorf("the access report from the backup lists nobody:\n%s", report)
	}

	n.run("restore", fixture(d.release, "backup.ksb"))
	d.checkWhole(n.start())
	n.refuse("POST /api/v1/auth/refresh", `{"refresh_token":"`+d.Refresh+`"}`)
}

func (d recordedData) loadExport(t *testing.T) (database string) {
	database = testpostgres.Database(t)
	db, err := pgx.Connect(t.Context(), database)
	check(t, err)
	defer db.Close(t.Context())
	_, err = db.Exec(t.Context(), string(readFile(t, fixture(d.release, "export.sql.gz"))))
	check(t, err)
	return database
}

// testExport imports the export into a new cluster, and has the upgraded cluster bring it up to date.
func (d recordedData) testExport(t *testing.T) {
	database := d.loadExport(t)
	n := d.newNodeAsRecorded(t).start()
	n.run("import", "--from", database)
	d.checkCredentials(n)
	if d.TOTPSecret != "" { // the export has no second factors, and the password alone must not do
		n.refuse("POST /api/v1/auth/token", credentials("careful"))
	}

	upgraded := d.unpackFolder(t).start()
	upgraded.createUser("later")
	upgraded.run("export", "--to", database)
	n.run("import", "--from", database)
	n.login("later")
}

var adviceWithoutSetupLink = regexp.MustCompile(
	`\.obstacle\.(label = "no usable password"|next_step = "Create a link with which the person chooses a password\.")$`)

// checkWhole compares a node with what the release answered, and uses the secrets that it has stored.
func (d recordedData) checkWhole(n *node) {
	was, now := surface{}, surface{}
	for question, answer := range d.Answers {
		was.addValues(question+" $", answer)
		now.addValues(question+" $", n.ask(question))
	}

	// The recorder asks before it creates d.SetupLink, so the release itself words this advice differently afterward.
	maps.DeleteFunc(was, func(statement string, _ bool) bool { return adviceWithoutSetupLink.MatchString(statement) })

	for grant, issuer := range n.issuers(d.facts) {
		was.add("issuer of %s: %s", grant, d.Issuers[grant])
		now.add("issuer of %s: %s", grant, issuer)
	}

	reportBreaks(n.T, d.release, was.missingFrom(now))
	d.checkCredentials(n)

	if d.TOTPSecret != "" {
		n.refuse("POST /api/v1/auth/token", credentials("careful"))
		n.loginWithCode(n.oneTimeCode(d.facts, 30*time.Second)) // the recording has spent the current code
	}

	n.run("audit", "verify")
}

func (d recordedData) checkCredentials(n *node) {
	n.login("ada")
	n.login("imported")
	n.refuse("POST /api/v1/auth/token", credentials("disabled"))
	n.refuse("POST /api/v1/auth/token", credentials("deleted"))
	n.call("", "POST /oauth2/token", "grant_type=client_credentials&scope=read:files&client_id=reports&client_secret="+d.ClientSecret)
}

// addValues states each value in a JSON document.
func (s surface) addValues(at string, value any) {
	switch v := value.(type) {
	case object:
		for name, member := range v {
			s.addValues(at+"."+name, member)
		}
	case []any:
		s.add("%s has %d items", at, len(v))
		for i, item := range v {
			s.addValues(fmt.Sprintf("%s[%d]", at, i), item)
		}
	default:
		s.add("%s = %#v", at, v)
	}
}
