//go:build clusters

package otlp

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	collectorpb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/keystone-auth/keystone/internal/ops/tracing"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT"

// collector decodes what a node exports.
type collector struct {
	*httptest.Server
	t testing.TB

	mu       sync.Mutex
	raw      []byte
	header   http.Header
	resource map[string]string
	spans    []*tracepb.Span
}

func newCollector(t testing.TB) *collector {
	c := &collector{t: t}
	c.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var request collectorpb.ExportTraceServiceRequest
		if err := proto.Unmarshal(body, &request); err != nil || r.URL.Path != "/v1/traces" {
			t.Errorf("%s: %v", r.URL, err)
		}

		c.mu.Lock()
		defer c.mu.Unlock()

		c.raw = append(c.raw, body...)
		c.header = r.Header
		for _, ofNode := range request.ResourceSpans {
			c.resource = attributesOf(ofNode.Resource.Attributes)
			for _, ofScope := range ofNode.ScopeSpans {
				c.spans = append(c.spans, ofScope.Spans...)
			}
		}
	}))

	t.Cleanup(c.Close)
	return c
}

func attributesOf(all []*commonpb.KeyValue) map[string]string {
	byKey := map[string]string{}
	for _, a := range all {
		byKey[a.Key] = a.Value.GetStringValue()
		if _, isNumber := a.Value.Value.(*commonpb.AnyValue_IntValue); isNumber {
			byKey[a.Key] = fmt.Sprint(a.Value.GetIntValue())
		}
	}
	return byKey
}

// request is the span of a request, with the total time of the spans below it.
type request struct {
	*tracepb.Span
	attributes map[string]string
	phases     map[string]time.Duration
}

// await returns the request that has an attribute with this value.
func (c *collector) await(value string) (found request) {
	c.t.Helper()
	testwait.Until(c.t, "no span has "+value, func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()

		for _, span := range c.spans {
			if attributes := attributesOf(span.Attributes); slices.Contains(slices.Collect(maps.Values(attributes)), value) {
				found = request{span, attributes, c.phasesOf(span)}
			}
		}
		return found.Span != nil
	})
	return found
}

func (c *collector) phasesOf(parent *tracepb.Span) map[string]time.Duration {
	phases := map[string]time.Duration{}
	for _, span := range c.spans {
		if !bytes.Equal(span.ParentSpanId, parent.SpanId) {
			continue
		}

		phases[span.Name] += time.Duration(span.EndTimeUnixNano - span.StartTimeUnixNano)
		if len(span.Attributes) > 0 || !bytes.Equal(span.TraceId, parent.TraceId) {
			c.t.Errorf("a phase is %v", span)
		}
	}
	return phases
}

// lines is a log.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func (l *lines) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

// start makes a tracer from pairs of names and values.
func start(t testing.TB, log *lines, variables ...string) *tracing.Tracer {
	s := tracing.Settings{Variables: map[string]string{}, Node: "a", Version: "v1"}
	for pair := range slices.Chunk(variables, 2) {
		s.Variables[pair[0]] = pair[1]
	}

	tracer := tracing.Start(s, Connect, log.logger())
	t.Cleanup(tracer.Close)
	return tracer
}

func must[T any](value T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
