//go:build clusters

package importer_test

import (
	"errors"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer"
	"github.com/keystone-auth/keystone/importer/export"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/internal/test/testimport"
	"github.com/keystone-auth/keystone/internal/test/testnode"
)

// keycloakApp is an authenticator app as Keycloak stores it: the secret is the key itself, and not its Base32 text.
const keycloakApp = `CREATE TABLE credential (user_id text, type text, user_label text, secret_data text, credential_data text);
	INSERT INTO credential SELECT id, 'otp', 'Pixel', '{"value":"12345678901234567890"}', '{"subType":"totp","digits":8,"counter":0,"period":60,"algorithm":"HmacSHA256"}'
		FROM users WHERE username = 'person0000520'`

// fromKeycloak opens a source with that table.
func fromKeycloak(t *testing.T, database string) *importer.Source {
	t.Helper()
	testimport.Execute(t, database, keycloakApp)
	s, err := importer.Open(t.Context(), database, mapping.Mapping{Tables: map[string]mapping.Table{"authenticator_apps": {Query: `SELECT user_id, s->>'value' AS secret,
		'text' AS encoding, d->>'subType' AS type, d->>'algorithm' AS algorithm, d->>'digits' AS digits, d->>'period' AS period, user_label AS name
		FROM credential, CAST(secret_data AS json) s, CAST(credential_data AS json) d WHERE type = 'otp'`}}})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// checkApps looks at the exported table, and logs in with the app.
func checkApps(t *testing.T, exported string, n *testnode.Node) {
	t.Helper()
	got := lines(t, exported, "authenticator_apps JOIN users u ON u.id = user_id", "username, secret, encoding, type, algorithm, digits, period, name")

	// The secret is what "oathtool --totp=sha256 -b" takes.
	if want := "(person0000520,GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ,base32,totp,SHA256,8,60,Pixel)"; len(got) != 1 || got[0] != want {
		t.Errorf("the apps %v, want %s", got, want)
	}

	_, err := n.Client().Login(t.Context(), api.TokenRequest{Username: "person0000520", Password: fill.Password})
	refused := new(client.Error)
	if !errors.As(err, &refused) || refused.MFAToken == "" {
		t.Fatalf("a login without the app: %v", err)
	}

	code, err := totp.GenerateCodeCustom("GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", time.Now(), totp.ValidateOpts{
		Digits:    8,
		Period:    60,
		Algorithm: otp.AlgorithmSHA256,
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Client().Login(t.Context(), api.TokenRequest{MFAToken: refused.MFAToken, OTP: code}); err != nil {
		t.Errorf("a login with the app: %v", err)
	}
}

// checkNoApps: an export that does not ask for the secrets leaves none of an earlier one behind.
func checkNoApps(t *testing.T, exported string, snapshot *export.Snapshot) {
	t.Helper()
	if _, err := export.Run(t.Context(), exported, snapshot, export.Options{}); err != nil {
		t.Fatal(err)
	}

	conn, err := pgx.Connect(t.Context(), exported)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close(t.Context()) }()

	var there bool
	if err := conn.QueryRow(t.Context(), "SELECT to_regclass('authenticator_apps') IS NOT NULL").Scan(&there); err != nil || there {
		t.Errorf("the secrets are still there: %v, %v", there, err)
	}
}
