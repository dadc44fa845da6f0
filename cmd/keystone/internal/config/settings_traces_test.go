//go:build clusters

package config

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/pflag"
)

func TestTraceVariablesNeverStopANode(t *testing.T) {
	const endpoint, headers = "OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_HEADERS"
	folder := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	for _, c := range []struct {
		file, variable string
		name, want     string
		isUnreadable   bool
	}{
		{"otel_exporter_otlp_endpoint: http://a", "", endpoint, "http://a", false},
		{"otel_exporter_otlp_endpoint: http://a", endpoint + "=nonsense", endpoint, "nonsense", false},
		{"otel_exporter_otlp_headers_file: " + write("headers", "a=b\n"), "", headers, "a=b", false},
		{"OTEL_SDK_DISABLED=true", "", "OTEL_SDK_DISABLED", "true", false},
		{endpoint + "=http://${HOST}", "", endpoint, "http://${HOST}", true},
		{"", headers + "_FILE=" + filepath.Join(folder, "missing"), headers, "", true},
	} {
		loaded, err := Load(new(pflag.FlagSet), []string{FileVariable + "=" + write("settings", c.file), c.variable})
		if got := loaded.Traces; err != nil || got.Variables[c.name] != c.want || (got.Unreadable != nil) != c.isUnreadable {
			t.Errorf("%q and %q give %+v, %v", c.file, c.variable, got, err)
		}
	}
}
