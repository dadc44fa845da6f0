//go:build clusters

package importer_test

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/follow"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

func oldKey(name string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte("key "+name)))[:40] }

func hashOfKey(name string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(oldKey(name)))) }

// applicationWithKeys is newApplication with the client shop.
func applicationWithKeys(t *testing.T, tables string) *application {
	t.Helper()
	a := newApplication(t, tables)
	a.createShop()
	return a
}

func (a *application) createShop() {
	a.Helper()
	operator, scopes := a.node.Operator(), []string{"read:orders"}
	_, err := operator.CreateScope(a.Context(), api.CreateScopeRequest{Name: scopes[0]})
	a.check(err)
	_, err = operator.PatchRole(a.Context(), "user", api.PatchRoleRequest{Scopes: api.To(scopes)})
	a.check(err)
	_, err = operator.CreateClient(a.Context(), api.CreateClientRequest{ClientID: "shop", Name: "Shop", Scopes: scopes})
	a.check(err)
}

// answerAboutKeys drafts a mapping, expects a question about a table, and answers it.
func (a *application) answerAboutKeys(table string, moreAnswers ...string) {
	a.Helper()
	text := a.draftMapping()
	if !strings.Contains(a.mapping.Profile.Suspected[table], "API keys") || strings.Contains(string(text), oldKey("ann")) {
		a.Fatalf("the draft must ask about %s, and show no key:\n%s", table, text)
	}

	_, err := a.answer(text, append(moreAnswers, table+"=[shop]")...)
	a.check(err)
}

func (a *application) importKeys(change ...func(*importer.Options)) (counts importer.Counts, report string) {
	a.Helper()
	o := testimport.Options(a.T, a.node)
	for _, apply := range change {
		apply(&o)
	}

	r, err := a.open().Import(a.Context(), o)
	a.check(err)
	text, err := json.Marshal(r)
	a.check(err)

	if i := slices.IndexFunc(r.Tables, func(c importer.Counts) bool { return c.Kind == "api_key" }); i >= 0 {
		counts = r.Tables[i]
	}
	return counts, string(text)
}

func (a *application) syncKeys(sql string) error {
	a.Helper()
	testimport.Execute(a.T, a.url, sql)
	o := testimport.Syncing(a.T, a.node)
	o.Method, o.DeleteAfter = follow.Polling, time.Hour
	return follow.Sync(a.Context(), a.open(), o)
}

func (a *application) gateway(authorization string) int {
	a.Helper()
	r, err := http.NewRequestWithContext(a.Context(), http.MethodGet, a.node.URL()+"/api/v1/auth/verify?application=shop", http.NoBody)
	a.check(err)
	r.Header.Set("Authorization", authorization)

	answer, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(r)
	a.check(err)
	a.check(answer.Body.Close())
	return answer.StatusCode
}

// expectKey tries a key at each entrance, twice, because a known key takes a shorter path.
func (a *application) expectKey(works bool, key, when string) (said api.Introspection) {
	a.Helper()
	for range 2 {
		var err error
		said, err = a.node.Operator().Introspect(a.Context(), key)
		a.check(err)
		batch, err := a.node.Operator().IntrospectBatch(a.Context(), []string{key})
		a.check(err)

		got := []bool{said.Active, batch[0].Active, a.gateway("Bearer "+key) == http.StatusOK, a.gateway("Token "+key) == http.StatusOK}
		if slices.Contains(got, !works) {
			a.Errorf("%s, the key works at introspection, in a batch, as Bearer and as Token: %v", when, got)
		}
	}
	return said
}

func TestKeysOfDjangoRESTFramework(t *testing.T) {
	t.Parallel()
	a := applicationWithKeys(t, fmt.Sprintf(`ALTER TABLE users ADD is_active boolean NOT NULL DEFAULT true;
		INSERT INTO users VALUES (3, 'cy', NULL, false), (4, 'di', NULL, true);
		CREATE TABLE authtoken_token (key varchar(40) PRIMARY KEY, created timestamptz NOT NULL DEFAULT now(), user_id int NOT NULL UNIQUE REFERENCES users);
		INSERT INTO authtoken_token (key, user_id) VALUES ('%s', 1), ('%s', 2), ('%s', 3), ('%s', 4)`, oldKey("ann"), oldKey("bob"), oldKey("cy"), oldKey("di")))

	a.importAll()
	a.expectKey(false, oldKey("ann"), "without an answer")

	a.answerAboutKeys("authtoken_token")
	if counts, report := a.importKeys(func(o *importer.Options) { o.DryRun = true }); counts.Created != 3 {
		t.Errorf("the dry run: %s", report)
	}

	counts, report := a.importKeys()
	if counts.Created != 3 || counts.Refused != 0 || !strings.Contains(report, "730 days") || !strings.Contains(report, "key of cy") {
		t.Fatalf("the import: %s", report)
	}
	if _, again := a.importKeys(); strings.Contains(again, "730 days") {
		t.Errorf("the next import repeats the note: %s", again)
	}
	for _, name := range []string{"ann", "bob", "cy", "di"} {
		if strings.Contains(report, oldKey(name)) || strings.Contains(report, hashOfKey(name)) {
			t.Errorf("the report has a key or its hash: %s", report)
		}
	}

	a.expectSame(true, "after the import")
	a.expectKey(false, oldKey("cy"), "while its owner is disabled")
	a.expectKey(false, hashOfKey("ann"), "as a hash")
	if said := a.expectKey(true, oldKey("ann"), "after the import"); said.Username != "ann" || said.ClientID != "shop" {
		t.Errorf("introspection says %+v", said)
	}
	if counts, report := a.importKeys(); counts.Unchanged != 4 {
		t.Errorf("the second import: %s", report)
	}

	owner := client.KeyOwner{User: "ann"}
	list, err := a.node.Operator().APIKeys(t.Context(), owner)
	if err != nil || len(list.APIKeys) != 1 || time.Until(list.APIKeys[0].ExpiresAt) < 729*24*time.Hour {
		t.Fatalf("the list is %+v, %v", list, err)
	}

	_, err = a.node.Operator().RevokeAPIKey(t.Context(), owner, list.APIKeys[0].ID)
	a.check(err)
	_, err = a.node.Operator().LockDownUser(t.Context(), "di")
	a.check(err)
	a.check(a.syncKeys("UPDATE users SET is_active = true; DELETE FROM authtoken_token WHERE user_id = 2"))
	a.expectKey(true, oldKey("cy"), "after its owner was enabled")

	a.check(a.syncKeys(fmt.Sprintf("INSERT INTO authtoken_token (key, user_id) VALUES ('%s', 2)", oldKey("bob"))))
	a.importKeys()
	a.expectKey(false, oldKey("ann"), "after its revocation")
	if said, err := a.node.Operator().ExplainToken(t.Context(), api.TokenQuestion{Token: oldKey("ann")}); said.Reason != "revoked" {
		t.Errorf("the revoked key is explained as %+v, %v", said, err)
	}
	a.expectKey(true, oldKey("bob"), "after its row has returned")
	a.expectKey(false, oldKey("di"), "after a lock-down")

	a.check(a.node.Client().Revoke(t.Context(), oldKey("cy")))
	a.expectKey(false, oldKey("cy"), "after its finder has revoked it")
}

func TestKeysOfLaravelSanctum(t *testing.T) {
	t.Parallel()
	a := applicationWithKeys(t, fmt.Sprintf(`CREATE TABLE personal_access_tokens (id bigserial PRIMARY KEY, tokenable_type varchar(255) NOT NULL,
			tokenable_id bigint NOT NULL, name text NOT NULL, token varchar(64) NOT NULL UNIQUE, abilities text,
			last_used_at timestamp(0), expires_at timestamp(0), created_at timestamp(0), updated_at timestamp(0));
		INSERT INTO personal_access_tokens (tokenable_type, tokenable_id, name, token, abilities, expires_at) VALUES
			('App\Models\User', 1, 'Phone', '%s', '["*"]', NULL),
			('App\Models\User', 2, 'Export', '%s', '["read:orders","orders\/read","admin:users"]', now() + interval '9 days'),
			('App\Models\AdminUser', 1, 'Other', '%s', '["*"]', NULL),
			('App\Models\User', 1, 'Expired', '%s', '["*"]', now() - interval '9 days'),
			('App\Models\User', 99, 'Orphan', '%s', '["*"]', NULL)`,
		hashOfKey("ann"), hashOfKey("bob"), hashOfKey("admin"), hashOfKey("expired"), hashOfKey("orphan")))

	a.answerAboutKeys("personal_access_tokens", "personal_access_tokens.expiration=ignored")
	if counts, report := a.importKeys(); counts.Created != 2 || counts.Refused != 0 || !strings.Contains(report, "orders/read") {
		t.Fatalf("the import: %s", report)
	}

	a.expectSame(false, "while a key lacks a scope")
	a.change(follow.Polling, `UPDATE personal_access_tokens SET abilities = '["read:orders","admin:users"]' WHERE id = 2`)
	for _, name := range []string{"admin", "expired", "orphan"} {
		a.expectKey(false, "3|"+oldKey(name), name)
	}
	if said := a.expectKey(true, "1|"+oldKey("ann"), "with all abilities"); !strings.Contains(said.Scope, "read:orders") {
		t.Errorf("the scope of * is %q", said.Scope)
	}
	if said := a.expectKey(true, "2|"+oldKey("bob"), "with some abilities"); said.Scope != "read:orders" {
		t.Errorf("the scope is %q", said.Scope)
	}

	a.change(follow.Polling, `UPDATE personal_access_tokens SET abilities = '[]' WHERE id = 2`)
	if said := a.expectKey(true, "2|"+oldKey("bob"), "without abilities"); said.Scope != "" {
		t.Errorf("the key has kept the scope %q", said.Scope)
	}

	a.change(follow.Polling, `UPDATE personal_access_tokens SET expires_at = now() - interval '2 days' WHERE id = 2`)
	a.expectKey(false, "2|"+oldKey("bob"), "after the source has ended it")

	second := &application{T: t, url: testpostgres.Database(t), node: testnode.New(t)}
	_, err := export.Run(t.Context(), second.url, testimport.SnapshotOf(a.node), export.Options{})
	a.check(err)
	second.importAll()
	second.expectSame(true, "after the import of an export")
	second.expectKey(true, "1|"+oldKey("ann"), "in the next cluster")
	second.expectKey(false, "2|"+oldKey("bob"), "in the next cluster, after its end")
}

func TestKeysThatAreNotImported(t *testing.T) {
	t.Parallel()
	digest := sha256.Sum256([]byte(oldKey("good")))
	for _, c := range []struct{ field, kind, good, rows, reasons string }{
		{
			"key", "text", oldKey("good"),
			fmt.Sprintf(`('tiny-secret'), ('0000000000000000000|tiny'), ('eyJhbGciOiJub25lIn0.e30.'), ('$2y$10$%[1]s'), ('%[1]s'), ('%[1]s')`, oldKey("twin")),
			"shorter than 20,like a JWT,like a password hash,several rows",
		},
		{"key_hash", "text", base64.StdEncoding.EncodeToString(digest[:]), `('$2y$10$tiny-secret'), (NULL)`, "not a SHA-256"},
		{"key_hash", "bytea", `\x` + hashOfKey("good"), `('tiny-secret')`, "not a SHA-256"},
	} {
		t.Run(c.field+" "+c.kind, func(t *testing.T) {
			a := applicationWithKeys(t, fmt.Sprintf(`CREATE TABLE api_keys (%[1]s %[2]s, client_id text DEFAULT 'shop', scopes text[] DEFAULT '{read:orders}');
				INSERT INTO api_keys (%[1]s) VALUES ('%[3]s'), %[4]s`, c.field, c.kind, c.good, c.rows))
			a.mapping = mapping.Mapping{Tables: map[string]mapping.Table{"api_keys": {}}}

			counts, report := a.importKeys()
			if counts.Created != 1 || counts.Refused != counts.Read-1 || strings.Contains(report, "tiny") {
				t.Errorf("the import: %s", report)
			}
			for reason := range strings.SplitSeq(c.reasons, ",") {
				if !strings.Contains(report, reason) {
					t.Errorf("the report lacks %q: %s", reason, report)
				}
			}

			a.expectKey(false, oldKey("twin"), "in two rows")
			if said := a.expectKey(true, oldKey("good"), "beside refused rows"); said.Scope != "read:orders" {
				t.Errorf("the scope is %q", said.Scope)
			}
		})
	}
}

func TestLimitAndMissingRowsOfKeys(t *testing.T) {
	t.Parallel()
	key := func(n int) string { return fmt.Sprintf("the-key-with-the-number-%d", n) }
	a := applicationWithKeys(t, `CREATE TABLE api_keys AS SELECT n, 'the-key-with-the-number-' || n AS key, 1 AS user_id,
		'shop' AS application, now() - n * interval '1 day' AS last_used, false AS revoked FROM generate_series(1, 22) n`)
	a.mapping.Tables = map[string]mapping.Table{"api_keys": {Access: map[string]mapping.Access{"revoked": {Rule: mapping.Blocked}}}}

	if counts, report := a.importKeys(func(o *importer.Options) { o.Batch = 7 }); counts.Created != 20 || counts.Refused != 2 {
		t.Fatalf("the import: %s", report)
	}
	a.expectKey(false, key(21), "beyond the limit")

	a.expectKey(true, key(20), "before its row is gone")
	a.check(a.syncKeys("DELETE FROM api_keys WHERE n > 15; UPDATE api_keys SET revoked = true WHERE n = 1"))
	a.expectKey(false, key(20), "after a sync has missed many rows")
	a.expectKey(false, key(1), "blocked")

	testimport.Execute(t, a.url, "DELETE FROM api_keys WHERE n > 10")
	if counts, report := a.importKeys(); counts.Updated != 5 || !strings.Contains(report, "paused") {
		t.Errorf("the import: %s", report)
	}

	a.expectKey(false, key(15), "after an import has missed many rows")
	a.expectKey(true, key(10), "with its row")
	a.expectSame(true, "at the end")

	a.check(a.syncKeys("DELETE FROM users WHERE id = 1"))
	a.expectKey(false, key(10), "while its owner is missing")
	a.check(a.syncKeys("INSERT INTO users VALUES (1, 'ann')"))
	a.expectKey(true, key(10), "after its owner has returned")
}
