//go:build clusters

package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testcluster"
	"github.com/keystone-auth/keystone/internal/test/testpostgres"
)

// oldDatabase has ada, who has no role, and a role "user" with a scope that she must not gain. Passwords and secrets are fill.Password.
func oldDatabase(t *testing.T) string {
	const hash = "'$argon2id$v=19$m=256,t=3,p=1$1fofwxjjvLdWCuG8t7b2vg$rv7rI3yaQoj3dEecpGIHmCQ1R2Vgg1US0qyiDjGdLfo'"
	url := testpostgres.Database(t)
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())

	_, err = conn.Exec(t.Context(), fill.Schema+`;
		INSERT INTO users (id, username, email, password_hash, is_verified, is_superuser) VALUES (gen_random_uuid(), 'ada', 'ada@example.org', `+hash+`, false, false);
		INSERT INTO scopes (id, name) VALUES (gen_random_uuid(), 'read:orders');
		INSERT INTO roles (id, name) VALUES (gen_random_uuid(), 'user');
		INSERT INTO role_scopes SELECT roles.id, scopes.id FROM roles, scopes;
		INSERT INTO service_clients (id, client_id, client_secret_hash, name, client_type, is_active, is_trusted, access_token_lifetime, rate_limit_per_minute, rate_limit_per_hour)
			VALUES (gen_random_uuid(), 'orders', `+hash+`, 'Orders', 'confidential', true, false, 3600, 60, 1000);
		INSERT INTO service_client_scopes SELECT service_clients.id, scopes.id FROM service_clients, scopes`)
	if err != nil {
		t.Fatal(err)
	}
	return url
}

// TestMoveFromTheOldService runs only the commands that keystone init prints.
func TestMoveFromTheOldService(t *testing.T) {
	need.FullRun(t, "starts a node and PostgreSQL")
	const key = `the old $key, with a \$ and a # in it`
	python, database := need.Python(t), oldDatabase(t)
	w, m := &walkthrough{t: t}, &manualMachine{name: "old", folder: t.TempDir(), http: testcluster.FreeAddress(t)}
	_, database, _ = strings.Cut(database, "://")
	env := fmt.Sprintf("DATABASE_URL=postgresql+asyncpg://%s\nREDIS_URL=redis://cache.invalid\nJWT_SECRET_KEY=\"%s\"\nHOST=0.0.0.0\nPORT=%s\n", database, key, portIn(m.http))
	if err := os.WriteFile(filepath.Join(m.folder, ".env"), []byte(env), 0o600); err != nil {
		t.Fatal(err)
	}
	w.shell(m, `mkdir bin; ln -s "$(command -v keystone)" bin`)
	printed := w.shell(m, "keystone init --from-env .env --cluster "+testcluster.FreeAddress(t))
	if strings.Contains(printed+w.shell(m, "cat keystone.yaml"), "old $key") {
		t.Error("the key is in the output or in the configuration file")
	}
	defer w.stopNode(m)
	for _, found := range regexp.MustCompile(`(?m)^  (keystone .*)`).FindAllStringSubmatch(printed, -1) {
		if line := found[1]; strings.HasPrefix(line, "keystone serve") {
			w.startNode(m, line)
		} else {
			w.shell(m, line)
		}
	}

	c, err := client.New("http://" + m.http)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	person, err := c.Login(t.Context(), api.TokenRequest{Username: "ada", Password: fill.Password})
	if err != nil {
		t.Fatal(err)
	}
	if profile, err := c.WithToken(person.AccessToken).Profile(t.Context()); err != nil || profile.Username != "ada" {
		t.Errorf("the profile is %+v: %v", profile, err)
	}
	service, err := c.ServiceToken(t.Context(), api.ServiceTokenRequest{ClientID: "orders", ClientSecret: fill.Password})
	if err != nil {
		t.Fatal(err)
	}
	verified, err := exec.CommandContext(t.Context(), python, "-c", `import jwt, sys
for token in sys.argv[2:]:
    claims = jwt.decode(token, sys.argv[1], algorithms=["HS256"], issuer="keystone-auth", audience="keystone-auth")
    print(claims["type"], *claims["scopes"])`, key, person.AccessToken, service.AccessToken).CombinedOutput()
	if err != nil || string(verified) != "access read:profile write:profile\nservice read:orders\n" {
		t.Errorf("PyJWT says %s: %v", verified, err)
	}
}

func portIn(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}
