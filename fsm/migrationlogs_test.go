package fsm

import (
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/store"
)

// mayFlip are the commands that may be refused today although they were accepted, or the other way round. They name
// entries of the audit log, to which today's rules write more. The leader signs and trims the log again.
var mayFlip = []Kind{kindSignAudit, kindTrimAudit}

// TestOldLogsKeepTheirFacts replays the recorded logs that begin below oldestExactVersion. Their state hashes differ today,
// because of audit entries, counters and marks. All else must hold: if it doesn't, a rule needs an iam.Migration.
//
// testdata/oldfacts.txt.gz comes from the last program that reached the recorded state hashes. It lacks logs that
// repeat an earlier one.
func TestOldLogsKeepTheirFacts(t *testing.T) {
	need.FullRun(t, "replays the logs of every release")
	files, err := filepath.Glob("testdata/releases/*.gob.gz")
	if err != nil {
		t.Fatal(err)
	}

	unchecked, empty := readOldFacts(t), start(t)
	for _, file := range files {
		for i, log := range readRecording(t, file).Logs {
			key := fmt.Sprintf("%s/%d", strings.TrimSuffix(filepath.Base(file), ".gob.gz"), i)
			was, isOld := unchecked[key]
			if !isOld {
				continue
			}
			delete(unchecked, key)

			var is stateFacts
			got, err := replayLog(empty.fsm, log, func(tx *store.Tx) { is = factsOf(tx) })
			if err != nil {
				t.Fatalf("%s, %s: %v", key, log.Test, err)
			}

			for _, difference := range append(differingOutcomes(log, got), is.differencesFrom(was)...) {
				t.Errorf("%s, %s: %s", key, log.Test, difference)
			}
		}
	}

	if len(unchecked) > 0 {
		t.Errorf("%d logs are missing from the recordings", len(unchecked))
	}
}

// differingOutcomes compares the refusals. Version 9 differs from the next only in its imports, so its whole outcomes
// count until the first one.
func differingOutcomes(log recordedLog, got []entryOutcome) (differences []string) {
	isExact := log.Needs == 9
	for i, entry := range log.Entries {
		e, cmd, _ := decode(entry.Data, Version()) // a configuration is no command
		isExact = isExact && e.Kind != kindImportBatch

		flips := got[i].Refusal != entry.Outcome.Refusal && !slices.Contains(mayFlip, e.Kind)
		if flips || (isExact && got[i] != entry.Outcome) {
			const format = "entry %d, %T: the outcome is %+v, and was %+v"
			differences = append(differences, fmt.Sprintf(format, entry.Index, cmd, got[i], entry.Outcome))
		}
	}
	return differences
}

// recordedFacts are the digests of stateFacts: one of all that are lasting, and one of each other fact.
type recordedFacts struct {
	lasting          string
	passing, revoked []string
}

func readOldFacts(t *testing.T) map[string]recordedFacts {
	t.Helper()
	file, err := os.Open("testdata/oldfacts.txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	z, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(z)
	if err != nil || len(text) == 0 {
		t.Fatalf("no facts are recorded: %v", err)
	}

	all := map[string]recordedFacts{}
	for line := range strings.Lines(string(text)) {
		columns := strings.Split(line, ";")
		all[columns[0]] = recordedFacts{columns[1], strings.Fields(columns[2]), strings.Fields(columns[3])}
	}
	return all
}

func digestOfFact(fact string) string {
	sum := sha256.Sum256([]byte(fact))
	return hex.EncodeToString(sum[:3])
}

// differencesFrom allows a sign-in or a link to end earlier than it did, and more tokens to be revoked.
func (f *stateFacts) differencesFrom(was recordedFacts) (differences []string) {
	if lasting := strings.Join(f.lasting, "\n"); digestOfFact(lasting) != was.lasting {
		differences = append(differences, "people, clients or credentials differ. They are:\n"+lasting)
	}

	for _, fact := range f.passing {
		if !slices.Contains(was.passing, digestOfFact(fact)) {
			differences = append(differences, "this was refused or ended: "+fact)
		}
	}

	for _, digest := range was.revoked {
		if !slices.ContainsFunc(f.revoked, func(fact string) bool { return digestOfFact(fact) == digest }) {
			differences = append(differences, fmt.Sprintf("a revocation is lost. These are left: %q", f.revoked))
		}
	}
	return differences
}

// stateFacts say who and what exists in a state, and which credentials. They leave out times, counters and marks.
type stateFacts struct {
	// lasting are people, clients, their rights and the credentials that they keep.
	lasting []string
	// passing are sign-ins, links and codes, which their owner can get again.
	passing []string
	// revoked are the revocations of tokens.
	revoked []string
}

// factsOf describes the rows that a transaction has written, as far as they still exist.
func factsOf(tx *store.Tx) (facts stateFacts) {
	for _, c := range tx.ChangesSince(0) {
		facts.addAccount(tx, c.Row)
		facts.addCredential(tx, c.Row)
		facts.addPassing(tx, c.Row)
	}

	for _, list := range []*[]string{&facts.lasting, &facts.passing, &facts.revoked} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	return facts
}

func addFact(list *[]string, exists bool, format string, values ...any) {
	if exists {
		*list = append(*list, fmt.Sprintf(format, values...))
	}
}

func (f *stateFacts) addAccount(tx *store.Tx, row any) {
	switch row := row.(type) {
	case iam.User:
		u, exists := tx.User(row.ID)
		addFact(&f.lasting, exists, "user %v: %q %q verified=%t", u.ID, u.Username, u.Email, u.Verified)
		addFact(&f.lasting, exists, "password of %v: %q", u.ID, u.PasswordHash)
		addFact(&f.lasting, exists, "rights of %v: %v %v superuser=%t", u.ID, u.Roles, u.Groups, u.Superuser)
		addFact(&f.lasting, exists, "standing of %v: active=%t blocked=%t suspended=%t locked=%d ends=%d awaits=%t",
			u.ID, u.Active, u.Blocked, u.Suspended(), u.LockedUntil, u.ExpiresAt, u.AwaitsFactor)
	case iam.Client:
		c, exists := tx.Client(row.ID)
		addFact(&f.lasting, exists, "client %v: %q %v active=%t", c.ID, c.ClientID, c.Scopes, c.Active)
		addFact(&f.lasting, exists, "secrets of %v: %x %q %x %q", c.ID, c.SecretDigest, c.SecretHash,
			c.PreviousDigest, c.PreviousHash)
		addFact(&f.lasting, exists, "options of %v: %x", c.ID, store.Encode([]any{c.SignIn, c.AccessRules}))
	case iam.Role:
		r, exists := tx.Role(row.ID)
		addFact(&f.lasting, exists, "role %v: %q %v", r.ID, r.Name, r.Scopes)
	case iam.Group:
		g, exists := tx.Group(row.ID)
		addFact(&f.lasting, exists, "group %v: %q %v %v", g.ID, g.Name, g.Roles, g.Parents)
	case iam.Scope:
		s, exists := tx.Scope(row.ID)
		addFact(&f.lasting, exists, "scope %v: %q", s.ID, s.Name)
	case iam.Provider:
		p, exists := tx.Provider(row.ID)
		addFact(&f.lasting, exists, "provider %v: %q disabled=%t", p.ID, p.Issuer, p.Disabled)
	}
}

func (f *stateFacts) addCredential(tx *store.Tx, row any) {
	switch row := row.(type) {
	case iam.Factor:
		factor, exists := tx.Factor(row.User, row.ID)
		addFact(&f.lasting, exists, "factor %v of %v: %d %x", row.ID, row.User, factor.Step, factor.Codes)
	case iam.APIKey:
		k, exists := tx.APIKey(row.ID)
		addFact(&f.lasting, exists && k.ExpiresAt != 0, "API key %v of %v: %x", k.ID, k.Owner, k.Digest)
	case iam.SSHKey:
		exists := slices.ContainsFunc(tx.SSHKeysOf(row.User), func(k iam.SSHKey) bool { return k.ID == row.ID })
		addFact(&f.lasting, exists, "SSH key %v of %v", row.ID, row.User)
	case iam.Link:
		l, exists := tx.Link(row.User, row.Provider)
		addFact(&f.lasting, exists, "link of %v to %v: %q", l.User, l.Provider, l.Subject)
	}
}

func (f *stateFacts) addPassing(tx *store.Tx, row any) {
	now := tx.Meta.Time
	switch row := row.(type) {
	case iam.Session:
		s, exists := tx.Session(row.ID)
		addFact(&f.passing, exists && s.ExpiresAt > now, "session %v of %v: %x", s.ID, s.UserID, s.Refresh)
	case iam.Browser:
		b, exists := tx.Browser(row.ID)
		addFact(&f.passing, exists && b.ExpiresAt > now, "browser %v of %v: %x", b.ID, b.UserID, b.Secret)
	case iam.LegacySession:
		s, exists := tx.LegacySession(row.ID)
		addFact(&f.passing, exists && s.ExpiresAt > now, "imported session %v of %v", s.ID, s.UserID)
	case iam.EmailToken:
		t, exists := tx.EmailToken(row.Purpose, row.User)
		addFact(&f.passing, exists && t.ExpiresAt > now, "link or code %v of %v: %x", t.Purpose, t.User, t.Digest)
	case iam.Revocation:
		r, exists := tx.Revocation(row.Kind, row.Subject)
		addFact(&f.revoked, exists && r.ExpiresAt > now, "revocation %v of %q", r.Kind, r.Subject)
	}
}
