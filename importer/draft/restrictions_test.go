//go:build system

package draft_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/draft"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/test/testsource"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

func TestIgnoredRestrictionsNeedADecision(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text); INSERT INTO users VALUES (1, 'ann', 'h'), (2, 'bob', 'h')`)
	for _, c := range []struct {
		column, kind, value string
		looksLike           accountstate.Restriction
		rule, want          string
	}{
		{"TwoFactorEnabled", "bool", "true", accountstate.SecondFactor, "second_factor", "ann bob{factor}"},
		{"encrypted_otp_secret", "bytea", "'x'", accountstate.SecondFactor, "second_factor", "ann bob{factor}"},
		{"force_password_change", "int", "1", accountstate.PasswordRule, "must_change_password", "ann bob{change}"},
		{"allowed_ips", "inet[]", "'{192.0.2.1}'", accountstate.PlaceOrTime, "blocked", "ann -bob"},
		{"settings", "jsonb", `'{"a": {"mfa_enabled": true}}'`, accountstate.SecondFactor, "ignored", "ann bob"},
		{"metadata", "json", `'{"banned":true}'`, accountstate.Status, "ignored", "ann bob"},
		{"standing", "text", "'suspended'", accountstate.Status, `[""]`, "ann -bob"},
		{"employment_status", "text", "'left'", accountstate.Status, "ignored", "ann bob"},
	} {
		testsource.Execute(t, url, "ALTER TABLE users ADD "+postgres.Quote(c.column)+" "+c.kind)
		if _, err := importer.Open(t.Context(), url, mapping.Mapping{}); err != nil {
			t.Errorf("%s restricts nobody yet: %v", c.column, err)
		}

		testsource.Execute(t, url, "UPDATE users SET "+postgres.Quote(c.column)+" = "+c.value+" WHERE id = 2")
		var asked draft.UndecidedColumnError
		if _, err := importer.Open(t.Context(), url, mapping.Mapping{}); !errors.As(err, &asked) || asked.Column() != c.column || asked.Restriction() != c.looksLike {
			t.Errorf("%s: %v", c.column, err)
		}

		if all, _ := people(t, url, parsed(t, "tables: {users: {access: {"+c.column+": "+c.rule+"}}}")); strings.Join(all, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.column, all, c.want)
		}

		testsource.Execute(t, url, "ALTER TABLE users DROP "+postgres.Quote(c.column))
	}
}

func TestHarmlessColumnsNeedNoDecision(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users AS SELECT 1 AS id, 'ann' AS username, 'h' AS password_hash, 'trialing' AS subscription_status,
		now() AS reset_expires, 3 AS active_team_id, false AS is_restricted, false AS two_factor_enabled, 'email' AS two_factor_method,
		true AS mfa_reminder_dismissed, '{"darkModeEnabled": true}'::jsonb AS settings; ALTER TABLE users ADD PRIMARY KEY (id)`)
	if all, _ := people(t, url, mapping.Mapping{}); strings.Join(all, " ") != "ann" {
		t.Errorf("got %v, want ann without a restriction", all)
	}
}

func TestTablesOfSecondFactors(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{"user_two_factor": true, "user_second_factors": true, "passkeys": true, "risk_factors": false} {
		if draft.IsFactorTable(name) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}

func TestEmptyUsersTableIsQuestioned(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text);
		CREATE TABLE logins (LIKE users INCLUDING ALL); INSERT INTO logins VALUES (1, 'ann', 'h')`)
	if _, err := importer.Open(t.Context(), url, mapping.Mapping{}); err == nil || !strings.Contains(err.Error(), "logins") {
		t.Errorf("the full table is not named: %v", err)
	}
	if all, _ := people(t, url, parsed(t, "tables: {users: {table: users}}")); len(all) > 0 {
		t.Errorf("the chosen table is not used: %v", all)
	}
}

func TestUnreadFactorTablesNeedADecision(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text);
		INSERT INTO users VALUES (1, 'ann', 'h'), (2, 'bob', 'h'), (3, 'cid', 'h'); CREATE TABLE passkeys (user_id int);
		CREATE TABLE user_two_factor (owner bigint REFERENCES users, confirmed bool); INSERT INTO user_two_factor VALUES (2, true), (3, false)`)

	var asked draft.UndecidedFactorsError
	if _, err := importer.Open(t.Context(), url, mapping.Mapping{}); !errors.As(err, &asked) || strings.Join(asked.Tables(), " ") != "user_two_factor" {
		t.Errorf("without a mapping: %v", err)
	}

	if _, err := importer.Open(t.Context(), url, parsed(t, "second_factors: {user_two_factor: user_id}")); err == nil {
		t.Error("a column that does not exist is accepted")
	}

	s, err := draft.Inspect(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	var guessed strings.Builder
	if err := s.WriteMapping(&guessed); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct{ mapping, want string }{
		{guessed.String(), "ann bob{factor} cid{factor}"},
		{"second_factors: {user_two_factor: select owner as user_id from user_two_factor where confirmed}", "ann bob{factor} cid"},
		{"second_factors: {user_two_factor: ignored}", "ann bob cid"},
	} {
		if all, _ := people(t, url, parsed(t, c.mapping)); strings.Join(all, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.mapping, all, c.want)
		}
	}
}

func TestOtherFactorsBesideAuthenticatorApps(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text); INSERT INTO users VALUES (1, 'ann', 'h'), (2, 'bob', 'h');
		CREATE TABLE mfa_factors (user_id int, secret text, factor_type text, status text);
		INSERT INTO mfa_factors VALUES (1, NULL, 'phone', 'unverified'), (2, NULL, 'phone', 'verified')`)
	all, _ := people(t, url, parsed(t, `tables: {authenticator_apps: {query: "SELECT user_id, secret FROM mfa_factors WHERE factor_type = 'totp'"}}`))
	if strings.Join(all, " ") != "ann bob{factor}" {
		t.Errorf("got %v, want a factor for bob alone", all)
	}
}

const oldExport = `CREATE TABLE users (id int PRIMARY KEY, username text, password_hash text, created_at timestamptz DEFAULT '2020-01-01', last_login timestamptz);
	INSERT INTO users VALUES (1, 'ann', 'h'), (2, 'bob', 'h'), (3, 'cid', 'h'), (4, 'dan', 'h');
	CREATE TABLE keystone_export AS SELECT 'old' AS cluster_id; CREATE TABLE keystone_settings (name text);
	CREATE TABLE keystone_audit (target text, type text, reason text, result text DEFAULT 'success', sequence serial, at timestamptz DEFAULT '2021-01-01');
	INSERT INTO keystone_audit VALUES (NULL, 'cluster.initialized'), ('1', 'user.created');`

func TestUsersThatAnOldExportCannotVouchFor(t *testing.T) {
	t.Parallel()
	const (
		nobody, allButAnn = "ann bob cid dan", "ann bob{factor} cid{factor} dan{factor}"

		trimmed  = "DELETE FROM keystone_audit WHERE sequence = 1;"
		imported = "INSERT INTO keystone_audit VALUES ('app', 'import.batch'); UPDATE users SET created_at = '2021-01-01' WHERE id > 2; UPDATE users SET last_login = now() WHERE id = 3;"
		strict   = "second_factors: {unaudited_users: setup_code}"
		decided  = "second_factors: {unaudited_users: ignored}"
	)
	url := testsource.Database(t, oldExport)
	for _, c := range []struct{ change, mapping, want string }{
		{"", strict, nobody},
		{trimmed, strict, allButAnn},
		{"DELETE FROM keystone_audit", strict, "ann{factor} bob{factor} cid{factor} dan{factor}"},
		{"INSERT INTO keystone_audit VALUES ('ship', 'site.joined')", strict, allButAnn},
		{imported, strict, allButAnn},
		{imported, decided, nobody},
		{trimmed + "CREATE TABLE authenticator_apps (user_id int, secret text)", strict, allButAnn}, // passkeys are still left out
		{trimmed + "CREATE TABLE keystone_users (user_id uuid)", strict, nobody},                    // as 0.1.0 wrote it
		{trimmed + "INSERT INTO keystone_settings VALUES ('marks_second_factors')", strict, nobody},
		{trimmed + "INSERT INTO keystone_audit VALUES ('2', 'factor.added')", decided, "ann bob{factor} cid dan"},
		{"DROP TABLE keystone_audit", decided, nobody},
		{"DROP TABLE keystone_audit", strict, "ann{factor} bob{factor} cid{factor} dan{factor}"},
		{"DROP TABLE keystone_audit", "{}", nobody},
		{imported, "{}", nobody},
		{trimmed + "INSERT INTO keystone_audit VALUES ('2', 'factor.added')", "{}", "ann bob{factor} cid dan"},
	} {
		testsource.Execute(t, url, "DROP SCHEMA public CASCADE; CREATE SCHEMA public;"+oldExport+c.change)
		if all, _ := people(t, url, parsed(t, c.mapping)); strings.Join(all, " ") != c.want {
			t.Errorf("%s with %s: got %v, want %s", c.change, c.mapping, all, c.want)
		}
	}
}

func TestFactorOwnersOfAnOldExport(t *testing.T) {
	t.Parallel()
	url := testsource.Database(t, oldExport)
	planned, err := importer.Open(t.Context(), url, mapping.Mapping{})
	if err != nil {
		t.Fatal(err)
	}

	testsource.Execute(t, url, `INSERT INTO keystone_audit VALUES ('1', 'factor.added', '+totp'), ('1', 'factor.added', '+recovery_codes'), ('1', 'factor.removed', '-totp'),
		('2', 'factor.added', '+totp'), ('2', 'factor.added', '+passkey'), ('2', 'factor.removed', '-totp'),
		('3', 'factor.added', '+totp'), ('3', 'factor.reset', NULL), ('4', 'factor.removed', '-totp'), ('4', 'factor.added', '+passkey')`)

	if all, _ := people(t, url, mapping.Mapping{}); strings.Join(all, " ") != "ann bob{factor} cid dan{factor}" {
		t.Errorf("got %v, want factors for bob and dan", all)
	}

	conn, err := postgres.Dial(t.Context(), planned.Config)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())

	if err := planned.ReviewAuditedFactors(t.Context(), conn); !errors.Is(err, source.ErrNewFactorOwners) {
		t.Errorf("a sync that was planned before goes on: %v", err)
	}
}
