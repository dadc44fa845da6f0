//go:build clusters

package main

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/internal/test/need"
)

func TestInitRefusesPublishedKey(t *testing.T) {
	need.FullRun(t, "runs the program")
	const (
		published = "your-super-secret-jwt-key-change-this-in-production"
		convert   = "keystone init --from-env .env --settings-only --config compose/keystone.yaml"
	)
	w := &walkthrough{t: t}
	m := w.machineWithEnv("DATABASE_URL=postgresql://db.invalid/auth\r\nJWT_SECRET_KEY='" + published + "'\r\n")
	w.shell(m, "mkdir compose")

	for _, line := range []string{
		convert,
		"keystone init --from-env .env --config keystone.yaml",
		"JWT_SECRET_KEY=" + published + " keystone init --config keystone.yaml",
		"JWT_SECRET_KEY=" + published + " keystone config check",
		"JWT_SECRET_KEY=" + published + " keystone serve --http " + m.http,
	} {
		out := w.shell(m, "! "+line+" && ! ls keystone.yaml compose/* keystone-data 2>/dev/null | grep .")
		if !strings.Contains(out, "JWT_SECRET_KEY is published") || strings.Contains(out, published) {
			t.Errorf("%s must refuse without showing the key:\n%s", line, out)
		}
	}

	// Compose converts the file before each start of an existing cluster.
	w.shell(m, "cp .env old.env; sed s/your-super/4f1c9a7be02d/ old.env > .env")
	w.shell(m, convert)
	if out := w.shell(m, "cp old.env .env; "+convert); !strings.Contains(out, "warning: JWT_SECRET_KEY is published") {
		t.Errorf("want a warning:\n%s", out)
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
