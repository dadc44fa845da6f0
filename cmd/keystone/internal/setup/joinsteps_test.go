//go:build clusters

package setup

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/cmd/keystone/internal/config"
)

// printedAfterJoinLine returns the last steps of a node whose configuration is in a folder of its own.
func printedAfterJoinLine(t *testing.T, settings string, environment ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "first.yaml")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}

	environment = append(environment, config.FileVariable+"="+file)
	c, err := config.Load(new(pflag.FlagSet), environment)
	if err != nil {
		t.Fatal(err)
	}
	from, _ := config.OpenSources(new(pflag.FlagSet), environment) // c comes from them

	var out strings.Builder
	joinStepsOf(from, c).tellAfter(&out)
	return out.String()
}

func TestJoinStepsAddToTheFileThatInitCreates(t *testing.T) {
	_, command, _ := strings.Cut(printedAfterJoinLine(t, "keystone_lease: 3s\n"), "\n\n")
	t.Chdir(t.TempDir())

	if err := exec.Command("sh", "-c", command).Run(); err == nil {
		t.Errorf("%s succeeds without a configuration", command)
	}

	if err := os.WriteFile("keystone.yaml", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got, _ := os.ReadFile("keystone.yaml"); string(got) != "keystone_lease: \"3s\"\n" {
		t.Errorf("the new configuration has %q", got)
	}
}

func TestJoinStepsNameTheSettingsForTraces(t *testing.T) {
	got := printedAfterJoinLine(t, "otel_exporter_otlp_endpoint: http://localhost:4318\n",
		"OTEL_EXPORTER_OTLP_HEADERS=key=hidden")

	want := "Also set these there, as on this machine: OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_HEADERS.\n\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
