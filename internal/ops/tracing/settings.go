package tracing

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Prefix begins the names of OpenTelemetry's variables.
const Prefix = "OTEL_"

// Settings say where a node's traces go. The SDK reads most variables itself. This file has those that it ignores, and
// those for which it would silently use a default.
type Settings struct {
	Variables  map[string]string // those with the Prefix; some are secrets
	Unreadable error             // why a value is missing or wrong, such as a file that can't be opened

	Node, Version string
}

func (s Settings) word(name string) string {
	return strings.ToLower(strings.TrimSpace(s.Variables[name]))
}

// exporterVariable returns the name of the exporter's variable that counts. The one for traces overrides the general one.
func (s Settings) exporterVariable(suffix string) string {
	if specific := "OTEL_EXPORTER_OTLP_TRACES_" + suffix; s.word(specific) != "" {
		return specific
	}
	return "OTEL_EXPORTER_OTLP_" + suffix
}

func (s Settings) endpoint() string {
	return strings.TrimSpace(s.Variables[s.exporterVariable("ENDPOINT")])
}

// isOff is true without an endpoint, where the SDK would send to localhost.
func (s Settings) isOff() bool {
	isDisabled := s.word("OTEL_SDK_DISABLED") == "true" || s.word("OTEL_TRACES_EXPORTER") == "none"
	return isDisabled || s.endpoint() == ""
}

func (s Settings) check() error {
	exporters := strings.Split(strings.ReplaceAll(cmp.Or(s.word("OTEL_TRACES_EXPORTER"), "otlp"), " ", ""), ",")
	protocol := s.exporterVariable("PROTOCOL")
	endpoint, err := url.Parse(s.endpoint())

	switch {
	case s.Unreadable != nil:
		return s.Unreadable
	case !slices.Contains([]string{"", "false"}, s.word("OTEL_SDK_DISABLED")):
		return errors.New("OTEL_SDK_DISABLED must be true or false")
	case !slices.Contains(exporters, "otlp"):
		return errors.New("OTEL_TRACES_EXPORTER must be otlp or none")
	case !slices.Contains([]string{"", "http/protobuf", "http/json"}, s.word(protocol)):
		return fmt.Errorf("%s must be http/protobuf or http/json, because Keystone does not use gRPC. "+
			"Collectors usually accept HTTP on port 4318", protocol)
	case err != nil || (endpoint.Scheme != "http" && endpoint.Scheme != "https") || endpoint.Hostname() == "":
		return fmt.Errorf("%s must be a URL such as http://localhost:4318", s.exporterVariable("ENDPOINT"))
	case endpoint.User != nil || endpoint.RawQuery != "": // the SDK would drop them
		return fmt.Errorf("%s must have no username, password or query: put credentials into OTEL_EXPORTER_OTLP_HEADERS",
			s.exporterVariable("ENDPOINT"))
	}
	return nil
}

// mask prepares an error's text for the log. The SDK quotes the collector's response, which may be long, and may repeat
// the credentials.
func (s Settings) mask(text string) string {
	const shortestSecret, longestText = 4, 400

	headers := s.Variables["OTEL_EXPORTER_OTLP_HEADERS"] + "," + s.Variables["OTEL_EXPORTER_OTLP_TRACES_HEADERS"]
	for header := range strings.SplitSeq(headers, ",") {
		_, encoded, _ := strings.Cut(header, "=")
		value, _ := url.PathUnescape(encoded) // the SDK sends no header that it can't decode
		for word := range strings.FieldsSeq(value) {
			if len(word) >= shortestSecret {
				text = strings.ReplaceAll(text, word, "[secret]")
			}
		}
	}

	text = strings.Join(strings.Fields(text), " ")
	return strings.ToValidUTF8(text[:min(len(text), longestText)], "")
}
