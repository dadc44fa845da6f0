//go:build clusters

package node

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestLanguages(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "it.json"), []byte(`{"Name": "Italiano", "Direction": "ltr"}`), 0o600); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]struct{ tag, logged string }{
		"": {"de", ""}, folder: {"it", "SignIn.Title is missing"}, filepath.Join(folder, "none"): {"de", "KEYSTONE_LANGUAGES"},
	} {
		var logged bytes.Buffer
		n := &Services{config: Config{Languages: path, Logger: slog.New(slog.NewTextHandler(&logged, nil))}}
		if tags := n.languages().Tags(); !slices.Contains(tags, want.tag) || !strings.Contains(logged.String(), want.logged) || want.logged == "" && logged.Len() > 0 {
			t.Errorf("%q: %v, %s", path, tags, logged.String())
		}
	}
}
