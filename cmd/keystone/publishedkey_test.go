package main

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/test/need"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
)

// TestReplacePublishedKey follows the steps in docs/reference/credentials.md.
func TestReplacePublishedKey(t *testing.T) {
	need.FullRun(t, "starts a node")
	const (
		published = "your-super-secret-jwt-key-change-this-in-production"
		password  = "Lantern-orbit-47-meadow!"
		serve     = "keystone serve --config keystone.yaml"
	)
	w := &walkthrough{t: t}
	_, section, _ := strings.Cut(w.readPage("docs/reference/credentials.md"), "## Replace a published signing key")
	blocks := shellBlock.FindAllStringSubmatch(section, -1)
	createKey, rotate := blocks[0][2], blocks[1][2]

	m := w.machineWithEnv("DATABASE_URL=postgresql://db.invalid/auth\r\nJWT_SECRET_KEY='" + published + "'\r\n")
	for _, line := range []string{
		"mkdir compose; keystone init --from-env .env --settings-only --config compose/keystone.yaml",
		"keystone init --from-env .env --config keystone.yaml --cluster " + m.cluster + " --http " + m.http,
		"keystone config check",
	} {
		out := w.shell(m, line)
		if !strings.Contains(out, "warning: JWT_SECRET_KEY is published") || strings.Contains(out, published) {
			t.Errorf("%s must warn without showing the key:\n%s", line, out)
		}
	}

	w.startNode(m, serve)
	w.shell(m, "echo '"+password+"' | keystone admin create --username ada --password-file -")
	c := testprocess.Dial(t, "http://"+m.http)
	old, err := c.Login(t.Context(), api.TokenRequest{Username: "ada", Password: password})
	if err != nil {
		t.Fatal(err)
	}

	wantValid := func(when string, want bool) {
		t.Helper()
		_, err := c.WithToken(old.AccessToken).Profile(t.Context())
		reported := strings.Contains(w.shell(m, "keystone doctor || true"), "shared_key_published")
		if (err == nil) != want || reported != want {
			t.Fatalf("%s: doctor reports the key: %v; its token gets the error %v", when, reported, err)
		}
	}
	restartWithNewKey := func() {
		w.shell(m, createKey)
		w.stopNode(m)
		w.startNode(m, serve)
	}

	restartWithNewKey()
	wantValid("after a change of the file", true)

	w.shell(m, "keystone key rotate")
	wantValid("after a rotation without --immediately", true)

	restartWithNewKey()
	w.shell(m, rotate)
	wantValid("after all steps", false)

	if _, err := c.Refresh(t.Context(), api.RefreshRequest{RefreshToken: old.RefreshToken}); err != nil {
		t.Errorf("the session has not survived: %v", err)
	}
}

func TestComposeSettingsFollowTheSwitchToES256(t *testing.T) {
	need.FullRun(t, "runs the program")
	w := &walkthrough{t: t}
	m := w.machineWithEnv("DATABASE_URL=postgresql://db.invalid/auth\nJWT_ALGORITHM=ES256\n")

	if out := w.shell(m, "! keystone init --from-env .env --config keystone.yaml"); !strings.Contains(out, "only HS256") {
		t.Errorf("a move can take over only HS256:\n%s", out)
	}

	out := w.shell(m, "keystone init --from-env .env --settings-only --config keystone.yaml && cat keystone.yaml")
	if !strings.Contains(out, `jwt_algorithm: "ES256"`) || strings.Contains(strings.ToLower(out), "jwt_secret_key") {
		t.Errorf("want ES256 without a shared key:\n%s", out)
	}
}
