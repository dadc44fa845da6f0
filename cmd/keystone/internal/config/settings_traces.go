package config

import (
	"cmp"
	"strings"

	"github.com/keystone-auth/keystone/internal/ops/tracing"
)

// Platforms give OpenTelemetry's variables to every process, so no value may stop a node. Package tracing judges them
// when the node has started. These two have rows, so that a YAML file can have them, and the secret can come from a file.

func traceEndpoint() Setting {
	return Setting{
		Env: "OTEL_EXPORTER_OTLP_ENDPOINT",
		Doc: "URL of an OpenTelemetry collector that gets traces over HTTP, such as http://localhost:4318 (default: no traces)",
		Set: func(*Config, string) error { return nil },
	}
}

func traceHeaders() Setting {
	return Setting{
		Env:    "OTEL_EXPORTER_OTLP_HEADERS",
		Secret: true,
		Doc:    "headers for that collector, such as authorization=Bearer%20TOKEN,x-tenant=plant",
		Set:    func(*Config, string) error { return nil },
	}
}

// IsForTraces tells whether a variable is one of OpenTelemetry's.
func IsForTraces(variable string) bool { return strings.HasPrefix(variable, tracing.Prefix) }

// traceSettings collects OpenTelemetry's variables. The environment overrides the file.
func (f Sources) traceSettings() tracing.Settings {
	s := tracing.Settings{Variables: map[string]string{}}
	for key, e := range f.File {
		if name := strings.ToUpper(key); IsForTraces(name) && f.Env[name] == "" {
			s.Variables[name] = e.Text
			s.Unreadable = cmp.Or(s.Unreadable, e.unreadable)
		}
	}
	for name, value := range f.Env {
		if IsForTraces(name) && value != "" {
			s.Variables[name] = value
		}
	}

	headers, err := f.Find(traceHeaders())
	s.Variables[traceHeaders().Env] = headers.Text
	s.Unreadable = cmp.Or(s.Unreadable, err)
	return s
}
