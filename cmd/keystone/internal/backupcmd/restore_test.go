//go:build clusters

package backupcmd

import (
	"strings"
	"testing"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
	"github.com/keystone-auth/keystone/internal/ops/backup"
)

// TestRestoreAdvisesSystemctl prints the outcome of a restore without making one, because a test must not write to the package's folders.
func TestRestoreAdvisesSystemctl(t *testing.T) {
	const systemctl = "To start the node, run:\n\n  systemctl enable --now keystone\n"
	for _, c := range []struct{ file, data, flags, want string }{
		{config.PackagedFile, config.PackagedData, "", systemctl},
		{config.PackagedFile, config.PackagedData, "--config " + config.PackagedFile + " --data " + config.PackagedData, systemctl},
		{config.PackagedFile, config.PackagedData, "--name b", " --name b --data "}, // the unit would start the node without this flag
		{config.PackagedFile, "/srv/restored", "", "  keystone serve --config "},
		{"", config.PackagedData, "", "  keystone serve --data "},
		{config.PackagedFile, config.PackagedData, "--json", ""},
	} {
		cmd := RestoreCommand()
		if err := cmd.ParseFlags(strings.Fields(c.flags)); err != nil {
			t.Fatal(err)
		}

		var out strings.Builder
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		restored := config.Config{File: c.file}
		restored.Node.DataDir = c.data
		if err := printRestored(cmd, restored, backup.Restored{}); err != nil {
			t.Fatal(err)
		}

		if got := out.String(); !strings.Contains(got, c.want) || strings.Contains(got, "systemctl") != (c.want == systemctl) {
			t.Errorf("restore %s into %s with the configuration %q:\n%s\nwant %q", c.flags, c.data, c.file, got, c.want)
		}
	}
}
