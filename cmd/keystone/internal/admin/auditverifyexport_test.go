//go:build clusters

package admin

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/state/audit"
)

// sampleExport returns the lines and the heads of a log with one entry for each actor. Entries 2 and 4 are signed. If
// removed is not 0, the entries up to that one were deleted.
func sampleExport(t *testing.T, notary *secret.AuditSigner, removed uint64, actors ...string) (lines, heads []string) {
	t.Helper()
	signed := func(sequence uint64, hash iam.AuditHash, removed bool) api.AuditCheckpoint {
		c := notary.Sign(iam.AuditCheckpoint{Sequence: sequence, Hash: hash, At: 1_700_000_000_000_000, Removed: removed})
		return api.AuditCheckpoint{
			Sequence: sequence, Hash: hash.String(), Time: c.At.Std(), Removed: removed,
			PublicKey: hex.EncodeToString(c.Key), Signature: hex.EncodeToString(c.Signature),
		}
	}

	var e iam.AuditEntry
	for _, actor := range actors {
		e = iam.AuditEntry{Sequence: e.Sequence + 1, Previous: e.Hash, At: 1_700_000_000_000_001, Type: "user.created", Actor: actor, Reason: "Zoë"}
		e.Hash = e.Sum()
		heads = append(heads, fmt.Sprintf("%d:%s", e.Sequence, e.Hash))

		event := api.ExportedAuditEvent{AuditEvent: audit.Event(e)}
		if removed != 0 && e.Sequence == removed+1 {
			event.Checkpoints = append(event.Checkpoints, signed(removed, e.Previous, true))
		}
		if e.Sequence == 2 || e.Sequence == 4 {
			event.Checkpoints = append(event.Checkpoints, signed(e.Sequence, e.Hash, false))
		}

		line, err := json.Marshal(event)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, string(line)+"\n")
	}
	return lines[removed:], heads
}

func TestVerifyExport(t *testing.T) {
	notary, forger := secret.NewAuditSigner(secret.NewClusterSecret()), secret.NewAuditSigner(secret.NewClusterSecret())
	actors, forgedActors := []string{"ann", "bob", "cat", "dan", "eve"}, []string{"ann", "bob", "nobody", "dan", "eve"}
	lines, heads := sampleExport(t, notary, 0, actors...)
	trimmed, _ := sampleExport(t, notary, 1, actors...)
	falselyTrimmed, _ := sampleExport(t, forger, 1, actors...)
	rechained, _ := sampleExport(t, forger, 0, forgedActors...)

	join := func(parts ...[]string) string { return strings.Join(slices.Concat(parts...), "") }
	whole := join(lines)
	unsigned := func(line string) []string {
		start, _, _ := strings.Cut(line, `,"checkpoints"`)
		return []string{start + "}\n"}
	}
	oldSignature := strings.TrimSuffix(unsigned(rechained[3])[0], "}\n") + lines[3][strings.Index(lines[3], `,"checkpoints"`):]
	withoutSignature := join(lines[:2], rechained[2:3], unsigned(rechained[3]), rechained[4:])
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(whole)
	if err != nil {
		t.Fatal(err)
	}

	key, anchor := "--key="+notary.Key(), "--anchor="+heads[4]
	for name, c := range map[string]struct {
		text, flags string
		intact      bool
		want        string
	}{
		"by key":               {whole, key, true, "from entry 1 up to entry 4.\nnot proven   the entries after 4, up to 5"},
		"by anchor":            {whole, anchor, true, "from entry 1 up to entry 5.\nnot checked"},
		"by an early anchor":   {whole, "--anchor=" + heads[0], true, "from entry 1 up to entry 1."},
		"by both":              {whole, key + " --anchor=" + heads[0], true, "from entry 1 up to entry 4."},
		"as JSON":              {whole, key + " --json", true, `"last":4,"head":"` + heads[3]},
		"by nothing":           {whole, "", false, "add --key or --anchor"},
		"by one of two keys":   {whole, "--key=" + forger.Key() + "," + notary.Key(), true, "up to entry 4."},
		"CRLF":                 {strings.ReplaceAll(whole, "\n", "\r\n") + "\r\n", anchor, true, "up to entry 5."},
		"byte order marks":     {"\ufeff" + join(lines[:2]) + "\ufeff" + join(lines[2:]), anchor, true, "up to entry 5."},
		"UTF-16":               {utf16, anchor, true, "up to entry 5."},
		"a site's event":       {`{"hash":"00","site":"ship"}` + "\n" + whole, key, true, "sites have reported (1)"},
		"deleted by Keystone":  {join(trimmed), key, true, "from entry 2 up to entry 4."},
		"deleted by a forger":  {join(falselyTrimmed[:1], lines[2:]), key, false, "entry 1 is signed by another key"},
		"deleted, no key":      {join(falselyTrimmed), anchor, true, "that Keystone itself deleted the entries before 2"},
		"edited":               {strings.Replace(whole, "cat", "nobody", 1), key, false, "broken at entry 3: the entry was changed"},
		"a repeated field":     {strings.Replace(whole, `"actor":"cat"`, `"actor":"nobody","actor":"cat"`, 1), key, false, "line 3 of"},
		"a field in capitals":  {strings.Replace(whole, `"actor":"cat"`, `"actor":"nobody","ACTOR":"cat"`, 1), key, false, "broken at entry 3"},
		"removed":              {join(lines[:2], lines[3:]), key, false, "broken at entry 3: the entry is missing"},
		"reordered":            {join(lines[:1], lines[2:3], lines[1:2], lines[3:]), key, false, "broken at entry 2"},
		"repeated":             {join(lines[:3], lines[2:]), key, false, "broken at entry 3: the entry is out of order"},
		"filtered":             {join(lines[2:]), key, false, "An export with filters"},
		"cut, by key":          {join(lines[:3]), key, true, "up to entry 2."},
		"cut, by anchor":       {join(lines[:3]), anchor, false, "broken at entry 4: this entry is missing"},
		"cut within a line":    {whole[:len(whole)-20], key, false, "is not a complete audit event"},
		"rechained, new key":   {join(rechained), key, false, "entry 2 is signed by another key"},
		"rechained, old proof": {join(lines[:2], rechained[2:3]) + oldSignature, key, false, "broken at entry 4: the log was rewritten"},
		"rechained, unsigned":  {withoutSignature, key, true, "up to entry 2.\nnot proven   the entries after 2, up to 5"},
		"rechained, by anchor": {withoutSignature, anchor, false, "the log was rewritten"},
		"no checkpoint":        {lines[0], key, false, "has no signed checkpoint"},
		"empty":                {"", key, false, "contains no audit events"},
		"another file":         {"username,email\n", key, false, "line 1 of"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "audit.jsonl")
			if err := os.WriteFile(path, []byte(c.text), 0o600); err != nil {
				t.Fatal(err)
			}

			var out bytes.Buffer
			cmd := auditVerifyCommand()
			cmd.SilenceUsage = true
			cmd.SetOut(&out)
			cmd.SetErr(&out)
			cmd.SetArgs(append([]string{"--file", path}, strings.Fields(c.flags)...))

			err := cmd.Execute()
			claimsIntact := strings.Contains(out.String(), "is intact")
			if (err == nil) != c.intact || (claimsIntact && !c.intact) || !strings.Contains(out.String(), c.want) {
				t.Errorf("error %v, output:\n%s\nwant %q", err, &out, c.want)
			}
		})
	}
}
