//go:build clusters

package importer_test

import (
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/verify"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/test/testimport"
)

func customersKey(name string) string { return "shop_live_" + oldKey(name) }

func idOfKey(key string) iam.ID {
	digest := secret.DigestOfAPIKey([]byte(key))
	return iam.ImportedKeyID(digest[:])
}

func sha256InBase64(key string) string {
	digest := sha256.Sum256([]byte(key))
	return base64.RawURLEncoding.EncodeToString(digest[:])
}

func sha512InHex(key string) string { return fmt.Sprintf("%x", sha512.Sum512([]byte(key))) }

func (a *application) useMapping(text []byte) {
	a.Helper()
	var err error
	a.mapping, err = mapping.Parse(text)
	a.check(err)
	a.mapping.Profile.Confirmed = true
}

func (a *application) draftMapping() []byte {
	a.Helper()
	d, err := draft.Inspect(a.Context(), a.url, mapping.Mapping{})
	a.check(err)

	var text strings.Builder
	a.check(d.WriteMapping(&text))
	a.useMapping([]byte(text.String()))
	return []byte(text.String())
}

// answer does what --answer does.
func (a *application) answer(text []byte, flags ...string) ([]byte, error) {
	a.Helper()
	answers := map[string]mapping.Decision{}
	for _, flag := range flags {
		key, value, _ := strings.Cut(flag, "=")
		var err error
		answers[key], err = mapping.ParseDecision(value)
		a.check(err)
	}

	text, err := draft.WithAnswers(a.Context(), a.url, a.mapping, text, answers)
	if err == nil {
		a.useMapping(text)
	}
	return text, err
}

// prove does what --sample-key-file does.
func (a *application) prove(text []byte, key string) error {
	a.Helper()
	text, err := draft.WithSampleKey(a.Context(), a.url, a.mapping, text, idOfKey(key))
	if err == nil {
		a.useMapping(text)
	}
	return err
}

func (a *application) differences(sample iam.ID) []verify.Difference {
	a.Helper()
	o := verify.Options{Name: "old", Most: 10, Sample: sample}
	v, err := verify.Run(a.Context(), a.open(), testimport.SnapshotOf(a.node), o)
	a.check(err)
	return v.Differences
}

func TestStoredValueOfKeyOpensNothingUnlessProvenPlain(t *testing.T) {
	t.Parallel()
	ann, hex := customersKey("ann"), hashOfKey("ann")
	salted := sha256.Sum256([]byte(ann + "db_key_base"))

	for _, c := range []struct {
		table, column, owner string
		key, stored          string
		refusal              string // of the real key as a sample
	}{
		{"apikey", "key", `"referenceId" int`, ann, sha256InBase64(ann), ""},
		{"api_tokens", "token", "created_by int REFERENCES users", ann, sha512InHex(ann), "can't move"},
		{"knox_authtoken", "digest", "user_id int REFERENCES users", ann, sha512InHex(ann), "can't move"},
		{"api_keys", "secret", "user_id int", ann, "sha512$$" + sha512InHex(ann), "can't move"},
		{"api_keys", "key", "user_id int", ann, oldKey("a hash of SHA-1"), "can't move"},
		{"personal_access_tokens", "token_digest", "user_id int", ann, base64.StdEncoding.EncodeToString(salted[:]), "can't move"},
		{"keyauth_credentials", "key", "user_id int REFERENCES users", ann, ann, ""},
		{"access_keys", "token", "owner_id int REFERENCES users", hex, hex, "may hold hashes"},
	} {
		t.Run(c.table+"."+c.column, func(t *testing.T) {
			const create = "CREATE TABLE %[1]s (%[2]s text, %[3]s); INSERT INTO %[1]s VALUES ('%[4]s', 1)"
			a := applicationWithKeys(t, fmt.Sprintf(create, c.table, c.column, c.owner, c.stored))
			text, err := a.answer(a.draftMapping(), c.table+"=[shop]")
			a.check(err)

			if _, report := a.importKeys(); !strings.Contains(report, "unproven") || strings.Contains(report, "user_disabled") {
				t.Errorf("the import without a sample: %s", report)
			}
			a.expectKey(false, c.stored, "as it is stored, without a sample")
			if works := c.stored == sha256InBase64(ann); (len(a.differences(idOfKey(c.key))) == 0) != works {
				t.Errorf("with the sample, verify finds %+v", a.differences(idOfKey(c.key)))
			}

			if err := a.prove(text, c.stored); c.stored != ann && !errors.Is(err, draft.ErrSampleMayBeHash) {
				t.Fatalf("a value from the table as the sample: %v", err)
			}

			err = a.prove(text, c.key)
			if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
				t.Fatalf("the real key as the sample: %v", err)
			}
			if c.refusal == "can't move" {
				return
			}
			if err != nil { // follow its advice
				edit := strings.NewReplacer("key_hash: token", `key_hash: ""`, `key: ""`, "key: token")
				a.check(a.prove([]byte(edit.Replace(string(text))), c.key))
			}

			if counts, report := a.importKeys(); counts.Refused > 0 || strings.Contains(report, "unproven") {
				t.Errorf("the import with a sample: %s", report)
			}
			a.expectKey(true, c.key, "after its proof")
			a.expectKey(c.stored == c.key, c.stored, "as it is stored")
		})
	}
}

func TestKeyThatItsSourceRefusesDoesNotWork(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, columns, working, refused string
		answer                          string // for the column or setting about which the draft must ask
	}{
		{"Better Auth, disabled", `enabled bool, "rateLimitEnabled" bool`, "true, false", "false, true", ""},
		{"Better Auth, used up", `remaining int, "refillAmount" int, permissions text`, `0, 5, '{"read":["orders"]}'`, "0, NULL, NULL", ""},
		{"Kong", "ttl timestamptz", "NULL", "now()", ""},
		{"Doorkeeper", "expires_in int, created_at timestamptz", "NULL, '2020-01-01'", "7200, '2020-01-01'", ""},
		{"a name with the word token", "token_revoked bool", "false", "true", ""},
		{"Django OAuth Toolkit", "token_checksum text, expires timestamptz", "'a', NULL", "'b', now()", ""},
		{"an unknown flag", "leaked bool", "false", "true", "leaked=blocked"},
		{"a flag with the word key", "is_test_key bool", "false", "true", "is_test_key=blocked"},
		{"a status", "key_status text", "'live'", "'rotated'", "key_status=[live]"},
		{"Sanctum", "tokenable_id int, created_at timestamptz", "1, now()", "1, now() - interval '2 hours'", "expiration=[60]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			const create = `CREATE TABLE api_keys (user_id int, token text, %s); INSERT INTO api_keys VALUES (1, '%s', %s), (1, '%s', %s)`
			a := applicationWithKeys(t, fmt.Sprintf(create, c.columns, hashOfKey("ann"), c.working, hashOfKey("refused"), c.refused))

			drafted := a.draftMapping()
			text, err := a.answer(drafted, "api_keys=[shop]")
			if c.answer != "" {
				open, _ := errors.AsType[*draft.UndecidedError](err)
				if open == nil || len(open.Questions) != 1 || !strings.HasPrefix("api_keys."+c.answer, open.Questions[0].Key+"=") {
					t.Fatalf("without the answer: %v", err)
				}
				text, err = a.answer(drafted, "api_keys=[shop]", "api_keys."+c.answer)
			}
			a.check(err)

			if err := a.prove(text, oldKey("refused")); err == nil {
				t.Error("a key that the mapping refuses is taken as a proof")
			}

			a.importAll()
			a.expectKey(false, oldKey("refused"), "although its source refuses it")
			if said := a.expectKey(true, oldKey("ann"), "beside a refused key"); !strings.Contains(said.Scope, "read:orders") {
				t.Errorf("the scope is %q", said.Scope)
			}
		})
	}
}

func TestOldTokenOfFastAPIUsersDoesNotWork(t *testing.T) {
	t.Parallel()
	const create = `CREATE TABLE accesstoken (user_id int REFERENCES users, token text, created_at timestamptz);
		INSERT INTO accesstoken VALUES (1, '%s', now()), (1, '%s', now() - interval '2 hours')`
	a := applicationWithKeys(t, fmt.Sprintf(create, customersKey("ann"), customersKey("old")))

	drafted := a.draftMapping()
	_, err := a.answer(drafted, "accesstoken=[shop]")
	if open, _ := errors.AsType[*draft.UndecidedError](err); open == nil {
		t.Fatalf("without the lifetime: %v", err)
	}

	text, err := a.answer(drafted, "accesstoken=[shop]", "accesstoken.expiration=[60]")
	a.check(err)
	a.check(a.prove(text, customersKey("ann")))

	a.importAll()
	a.expectKey(true, customersKey("ann"), "within its lifetime")
	a.expectKey(false, customersKey("old"), "after its lifetime")
}

func TestSampleFromAnotherColumnProvesNothing(t *testing.T) {
	t.Parallel()
	id, refresh := customersKey("id"), customersKey("refresh")
	const create = `CREATE TABLE apikey (id text, user_id int, key text, refresh_token text);
		INSERT INTO apikey VALUES ('%s', 1, '%s', '%s')`
	a := applicationWithKeys(t, fmt.Sprintf(create, id, hashOfKey("ann"), refresh))
	text, err := a.answer(a.draftMapping(), "apikey=[shop]")
	a.check(err)

	for _, sample := range []string{id, refresh} {
		if err := a.prove(text, sample); !errors.Is(err, draft.ErrSampleMayBeHash) {
			t.Errorf("with the sample %s: %v", sample, err)
		}
	}
}

func TestKeysOfOrganizationsAreNotTakenForThoseOfDeletedUsers(t *testing.T) {
	t.Parallel()
	a := applicationWithKeys(t, `CREATE TABLE organization (id text PRIMARY KEY); INSERT INTO organization VALUES ('acme');
		CREATE TABLE apikey ("referenceId" text, key text); INSERT INTO apikey VALUES ('1', 'a'), ('acme', 'b')`)
	text := a.draftMapping()

	if _, err := a.answer(text, "apikey=[shop]"); !strings.Contains(fmt.Sprint(err), "names organizations") {
		t.Errorf("with a key of an organization: %v", err)
	}

	testimport.Execute(t, a.url, `UPDATE apikey SET "referenceId" = 'a deleted user' WHERE key = 'b'`)
	_, err := a.answer(text, "apikey=[shop]")
	a.check(err)
}

func TestAnswerThatNobodyAskedFor(t *testing.T) {
	t.Parallel()
	a := newApplication(t, `CREATE TABLE orders (user_id int REFERENCES users); INSERT INTO orders VALUES (1);
		CREATE TABLE api_keys (user_id int REFERENCES users, key text, revoked bool); INSERT INTO api_keys VALUES (1, 'x', true)`)
	text := a.draftMapping()

	for _, flag := range []string{
		"orders=[shop]", "users=[shop]", "api_keys=blocked", "api_keys.key=[shop]", "api_keys.revoked=blocked",
		"ordres=ignored", "orders.total=ignored",
	} {
		if _, err := a.answer(text, flag); err == nil {
			t.Errorf("%s is accepted", flag)
		}
	}

	text, err := a.answer(text, "orders=ignored", "api_keys=[shop]")
	a.check(err)
	_, err = a.answer(text, "api_keys=[shop]")
	a.check(err)
	if _, err := a.answer(text, "api_keys=[other]"); err == nil {
		t.Error("an answer without an effect is accepted")
	}
}

func TestStoredMappingKeepsItsPlainKeys(t *testing.T) {
	t.Parallel()
	a := applicationWithKeys(t, fmt.Sprintf(`CREATE TABLE api_tokens (user_id int, token text); INSERT INTO api_tokens VALUES (1, '%s')`, customersKey("ann")))
	for _, text := range []string{
		"decisions: {api_tokens: [shop]}",
		"{version: 2, decisions: {api_tokens: [shop]}}",
		`{version: 2, tables: {api_keys: {query: "SELECT *, 'shop' AS application FROM api_tokens", columns: {key: token}}}}`,
	} {
		a.useMapping([]byte(text))
		if counts, report := a.importKeys(); counts.Created+counts.Unchanged+counts.Updated != 1 || !strings.Contains(report, "unproven") {
			t.Errorf("with %s: %s", text, report)
		}
		a.expectKey(true, customersKey("ann"), "with "+text)
	}

	testimport.Execute(t, a.url, "UPDATE api_tokens SET token = encode(sha512(token::bytea), 'hex')")
	a.useMapping([]byte("decisions: {api_tokens: [shop]}"))
	if _, err := importer.Open(t.Context(), a.url, a.mapping); err == nil || !strings.Contains(err.Error(), "may hold hashes") {
		t.Errorf("a stored decision about hashes: %v", err)
	}
}

func TestFirstDryRunChecksKeysAsTheImportDoes(t *testing.T) {
	t.Parallel()
	a := applicationWithKeys(t, `ALTER TABLE users ADD is_active boolean NOT NULL DEFAULT true;
		INSERT INTO users SELECT n, 'user' || n, NULL, n <> 3 FROM generate_series(3, 700) n;
		CREATE TABLE scopes AS SELECT 1 AS id, 'write:orders' AS name; ALTER TABLE scopes ADD PRIMARY KEY (id);
		CREATE TABLE roles AS SELECT 1 AS id, 'clerk' AS name; ALTER TABLE roles ADD PRIMARY KEY (id);
		CREATE TABLE role_scopes AS SELECT 1 AS role_id, 1 AS scope_id;
		CREATE TABLE user_roles AS SELECT id AS user_id, 1 AS role_id FROM users WHERE id > 100;
		CREATE TABLE api_keys AS SELECT 'the-key-with-the-number-' || n AS key, n AS user_id, 'write:orders' AS scopes,
			CASE n WHEN 4 THEN 'unknown' ELSE 'shop' END AS application FROM generate_series(1, 701) n`)
	a.mapping.Tables = map[string]mapping.Table{"api_keys": {}}

	var outcomes [2]string
	for i := range outcomes {
		o := testimport.Options(t, a.node)
		o.DryRun, o.Batch = i == 0, 1000
		r, err := a.open().Import(t.Context(), o)
		a.check(err)

		reasons := slices.DeleteFunc(r.Reasons, func(r importer.Reason) bool { return r.Kind != "api_key" })
		outcomes[i] = fmt.Sprintf("%+v\n%+v", r.Tables[len(r.Tables)-1], reasons)
		losesScope := func(r importer.Reason) bool { return r.Field == "scopes" && r.Rows == 98 }
		if !slices.ContainsFunc(reasons, losesScope) {
			t.Errorf("run %d misses the keys that lose a scope: %s", i, outcomes[i])
		}
	}

	if outcomes[0] != outcomes[1] {
		t.Errorf("the dry run says\n%s\nand the import\n%s", outcomes[0], outcomes[1])
	}
}

func TestVerifyFindsKeysThatWorkOnlyAtTheSource(t *testing.T) {
	t.Parallel()
	a := applicationWithKeys(t, `ALTER TABLE users ADD is_active boolean NOT NULL DEFAULT true;
		INSERT INTO users VALUES (3, 'cy', NULL, true), (4, 'di', NULL, false);
		CREATE TABLE api_keys AS SELECT 'the-key-of-the-user-' || id AS key, id AS user_id, 'shop' AS application, '' AS scopes FROM users`)
	a.mapping.Tables = map[string]mapping.Table{"api_keys": {}}
	expect := func(keys int, when string) {
		t.Helper()
		if found := a.differences(iam.ID{}); len(found) != keys {
			t.Errorf("%s, the differences are %+v", when, found)
		}
	}

	a.importAll()
	expect(0, "after the import")

	operator, ann := a.node.Operator(), client.KeyOwner{User: "ann"}
	list, err := operator.APIKeys(t.Context(), ann)
	a.check(err)
	_, err = operator.RevokeAPIKey(t.Context(), ann, list.APIKeys[0].ID)
	a.check(err)
	expect(1, "after a revocation in Keystone")

	_, err = operator.UpdateUser(t.Context(), "bob", api.UpdateUserRequest{IsActive: new(false)})
	a.check(err)
	expect(2, "after an owner was disabled in Keystone")

	testimport.Execute(t, a.url, "UPDATE api_keys SET scopes = 'write:orders' WHERE user_id = 3")
	a.importAll()
	expect(3, "while a key lacks a scope")

	testimport.Execute(t, a.url, "UPDATE users SET is_active = false")
	a.importAll()
	expect(0, "after the source has disabled the owners")
}
