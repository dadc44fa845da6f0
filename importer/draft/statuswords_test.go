//go:build system

package draft_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/manage/importfile"
	"github.com/keystone-auth/keystone/internal/test/testsource"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// statusResults has the result of each word in a file, and in a database. Words that a release has understood must keep their result.
var statusResults = map[[2]string]string{
	{"active", "active"}: "active enabled activated aktiv actif activo activé approved confirmed verified ok normal live current registered valid allowed " +
		"member admin owner primaryowner multichannelguest singlechannelguest",
	{"disabled", "disabled"}: "inactive disabled deactivated suspended blocked ldapblocked banned locked archived deprovisioned staged terminated " +
		"blockedpendingapproval offboarded inaktiv gesperrt deaktiviert inactif inactivo inactivé pending invited unconfirmed unverified closed rejected " +
		"expired frozen cancelled canceled blacklisted draft revoked denied unapproved pendingapproval pendingverification awaitingapproval Pending_Approval",
	{"active", "disabled"}:  "provisioned pendinguseraction",
	{"disabled", "absent"}:  "deleted removed erased purged trashed",
	{"locked", "asks"}:      "lockedout",
	{"must change", "asks"}: "passwordexpired recovery passwordreset",
	{"absent", "asks"}:      "bot perhaps active(locked)",
}

// sentStatuses records what an importer sends about each user.
type sentStatuses map[string]string

func (sentStatuses) Cursor(context.Context, string) (string, error) { return "", nil }
func (sentStatuses) Forget(context.Context, string) error           { return nil }

func (s sentStatuses) Import(_ context.Context, r api.ImportRequest) (api.ImportResponse, error) {
	for _, u := range r.Users {
		switch {
		case !u.Active:
			s[u.Username] = "disabled"
		case !u.LockedUntil.IsZero():
			s[u.Username] = "locked"
		case u.MustChangePassword:
			s[u.Username] = "must change"
		default:
			s[u.Username] = "active"
		}
	}
	return api.ImportResponse{}, nil
}

func statusesInFile(t *testing.T, words []string) sentStatuses {
	t.Helper()
	var text strings.Builder
	text.WriteString("username,status\nother,active\n")

	for i, word := range words {
		fmt.Fprintf(&text, "user%d,%s\n", i, word)
	}

	file, err := importfile.Open(t.Context(), strings.NewReader(text.String()), int64(text.Len()), importfile.Options{FileName: "people.csv"})
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	sent := sentStatuses{}
	if _, err := file.Import(t.Context(), sent, importfile.Run{}); err != nil {
		t.Fatal(err)
	}
	return sent
}

func statusInDatabase(t *testing.T, url, word string) string {
	t.Helper()
	testsource.Execute(t, url, "UPDATE users SET status = "+postgres.Literal(word))
	src, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		if !strings.Contains(err.Error(), "looks like an account status") {
			t.Fatal(err)
		}
		return "asks"
	}

	sent := sentStatuses{}
	for _, b := range testsource.ReadAll(t, src, source.Position{}) {
		_, _ = sent.Import(t.Context(), b.Request)
	}
	return cmp.Or(sent["ann"], "absent")
}

func TestEveryStatusWordInBothImporters(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, "CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, status text); INSERT INTO users VALUES (1, 'ann', 'h')")
	tried := map[string]bool{}
	for want, list := range statusResults {
		words := strings.Fields(list)
		inFile := statusesInFile(t, words)
		for i, word := range words {
			tried[word] = true
			if got := [2]string{cmp.Or(inFile[fmt.Sprint("user", i)], "absent"), statusInDatabase(t, url, word)}; got != want {
				t.Errorf("%s: %q, want %q", word, got, want)
			}
		}
	}

	for status := range accountstate.Deleted + 1 {
		for _, word := range accountstate.WordsFor(status, accountstate.File) {
			if !tried[word] {
				t.Errorf("add %q to statusResults", word)
			}
		}
	}
}

func (sentStatuses) Users(context.Context, string, string) (api.ImportedRows, error) {
	return api.ImportedRows{}, nil
}
