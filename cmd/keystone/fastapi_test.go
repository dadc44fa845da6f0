//go:build clusters

package main

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/fill"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testbrowser"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

// TestFastAPIOwnerMovesAndGoesBack follows docs/move/fastapi.md. Processes stand in for Compose's containers, and SQL for the old service.
func TestFastAPIOwnerMovesAndGoesBack(t *testing.T) {
	need.FullRun(t, "starts nodes, PostgreSQL and Chromium")
	database := oldDatabase(t)
	old := connectOldService(t, database)
	env := "DATABASE_URL=" + database + "\nJWT_SECRET_KEY=the-old-$key-of-at-least-32-bytes-in-all\nCORS_ORIGINS=https://shop.example\nRATE_LIMIT_LOGIN=50 per minute\n"
	w := &walkthrough{t: t}
	blocks := shellBlock.FindAllStringSubmatch(w.readPage("docs/move/fastapi.md"), -1)
	switchOver, goBack := blocks[1][2], blocks[2][2]
	m := w.composeWithOverlay(env)
	w.shell(m, "keystone import --sessions")
	settings := w.shell(m, "keystone settings show")

	syncing := testprocess.Start(t, m.command("exec keystone import sync --sessions"))
	for _, name := range []string{"ben", "cem"} {
		old.register(name)
		syncing.Await(name+" arrives", func() bool { return m.command("keystone user show "+name).Run() == nil })
		w.shell(m, "keystone import --sessions")
	}
	authorizeInSwagger(t, "http://"+m.http, "cem")
	syncing.Stop()
	w.shell(m, switchOver)

	w.shell(m, `keystone user disable ben; keystone client create billing --kind service
		keystone group create Sales --role user; keystone group add Sales ada`)
	if m.command("keystone export").Run() == nil {
		t.Error("the export replaces the old rows unasked")
	}
	old.want("NOT EXISTS (SELECT FROM pg_tables WHERE tablename LIKE 'keystone%')")
	if notes := w.shell(m, goBack); !strings.Contains(notes, "another system: billing\n") || !strings.Contains(notes, "user_roles: user (ada)\n") {
		t.Errorf("the export does not name what the old service can't use:\n%s", notes)
	}
	old.want("bool_and(is_active = (username <> 'ben') AND password_hash LIKE '$argon2id$%') AND count(*) = 3 FROM users")
	old.want("client_secret_hash LIKE '$argon2id$%' FROM service_clients WHERE client_id = 'orders'")
	old.want("NOT EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database())")

	old.register("dan")
	second := w.machineWithEnv(env)
	w.shell(second, "keystone init --from-env .env --config keystone.yaml --public-url http://localhost:8000 --cluster "+second.cluster+" --http "+second.http)
	w.startNode(second, "keystone serve --config keystone.yaml")
	if plain := w.shell(second, "keystone settings show"); plain != settings {
		t.Errorf("Compose gives the settings\n%s\nbut keystone init gives\n%s", settings, plain)
	}
	w.shell(second, "keystone import --sessions\n"+switchOver)
	c := testprocess.Dial(t, "http://"+second.http)
	for name, isActive := range map[string]bool{"ada": true, "ben": false, "cem": true, "dan": true} {
		tokens, err := c.Login(t.Context(), api.TokenRequest{Username: name, Password: fill.Password})
		if err == nil {
			_, err = c.WithToken(tokens.AccessToken).Profile(t.Context())
		}
		if (err == nil) != isActive {
			t.Errorf("%s after the second switch: %v", name, err)
		}
	}
}

func authorizeInSwagger(t *testing.T, node, username string) {
	const profile = `.opblock-get:has([data-path="/api/v1/users/profile"]) `
	b := testbrowser.NewChromium(t, "--window-size=1280,1600").Open(node + "/docs").Shows(`nav a[href="?routes=all"]`).Click("button.authorize")
	b.Type("#oauth_username", username).Type("#oauth_password", fill.Password).Click("div:has(> div #oauth_username) > .auth-btn-wrapper .authorize")
	b.Shows(`button[aria-label="Remove authorization"]`).Click(".close-modal")

	for _, button := range []string{".opblock-summary-control", ".try-out__btn", ".execute"} { // they move while the section unfolds
		b.Shows(profile+button).Run("document.querySelector(arguments[0]).click()", nil, profile+button)
	}

	b.Shows(".live-responses-table")
	if page := b.Source(); !strings.Contains(page, username+"@example.org") || strings.Contains(page, `data-path="/api/v1/admin/sites"`) {
		t.Error("the page lacks the profile, or has uncommon routes")
	}
}

type oldService struct {
	t    *testing.T
	conn *pgx.Conn
}

func connectOldService(t *testing.T, database string) oldService {
	conn, err := pgx.Connect(t.Context(), database)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(t.Context()) })
	return oldService{t, conn}
}

// register adds a user with ada's password, and without a role.
func (s oldService) register(name string) {
	const insert = `INSERT INTO users (id, username, email, password_hash, is_verified, is_superuser)
		SELECT gen_random_uuid(), $1::text, $1::text || '@example.org', password_hash, false, false FROM users WHERE username = 'ada'`
	if _, err := s.conn.Exec(s.t.Context(), insert, name); err != nil {
		s.t.Fatal(err)
	}
}

func (s oldService) want(condition string) {
	s.t.Helper()
	var holds bool
	if err := s.conn.QueryRow(s.t.Context(), "SELECT "+condition).Scan(&holds); !holds {
		s.t.Errorf("not true: %s (%v)", condition, err)
	}
}

func (w *walkthrough) machineWithEnv(env string) *manualMachine {
	m := &manualMachine{name: "host", folder: w.t.TempDir(), http: testport.Free(w.t), cluster: testport.Free(w.t)}
	if err := os.WriteFile(filepath.Join(m.folder, ".env"), []byte(env), 0o600); err != nil {
		w.t.Fatal(err)
	}
	w.shell(m, `mkdir bin; ln -s "$(command -v keystone)" bin`)
	return m
}

type composeService struct {
	Command     []string
	Environment map[string]string
}

func (w *walkthrough) composeServices(file string, local *strings.Replacer) map[string]composeService {
	var project struct{ Services map[string]composeService }
	text := regexp.MustCompile(`\$\{\w+:-([^}]*)\}`).ReplaceAllString(w.readPage(file), "$1")
	if err := yaml.Unmarshal([]byte(local.Replace(text)), &project); err != nil {
		w.t.Fatal(err)
	}
	return project.Services
}

// composeWithOverlay runs the commands of both Compose files with their variables. Commands on the returned machine reach node-1.
func (w *walkthrough) composeWithOverlay(env string) *manualMachine {
	m := w.machineWithEnv(env)
	pairs := []string{"/old.env", ".env", "/settings/", "./", "/data/secret", "secret", "/run/secrets/keystone/", "./", "/data/node-backups", "", `":7400,`, `"`}
	nodes := []struct{ name, data, http string }{{"node-1", "keystone-data", m.http}, {"node-2", "2", testport.Free(w.t)}, {"node-3", "3", testport.Free(w.t)}}
	for _, n := range nodes {
		pairs = append(pairs, n.name+":7400", testport.Free(w.t))
	}

	base := w.composeServices("docker-compose.yml", strings.NewReplacer(pairs...))
	overlay := w.composeServices("deploy/compose/fastapi.yml", strings.NewReplacer(pairs...))
	for _, job := range []composeService{base["secret"], overlay["settings"], overlay["settings"]} { // each "up" repeats them
		w.shell(m, "keystone "+strings.Join(job.Command, " "))
	}

	for _, n := range nodes {
		cmd := m.command("exec keystone serve --data " + n.data + " --http " + n.http)
		maps.Copy(base[n.name].Environment, overlay[n.name].Environment)

		for name, value := range base[n.name].Environment {
			cmd.Env = append(cmd.Env, name+"="+value)
		}

		m.node = testprocess.Start(w.t, cmd)
		w.t.Cleanup(m.node.Kill)
	}

	m.node.AwaitReady(testprocess.Dial(w.t, "http://"+m.http))
	return m
}
