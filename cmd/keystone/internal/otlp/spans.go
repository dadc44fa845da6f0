package otlp

import (
	"context"
	"net/http"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/keystone-auth/keystone/internal/ops/tracing"
)

// writeSpans makes a span for a finished request, and one below it for each phase. The names follow OpenTelemetry's
// conventions for HTTP servers.
func writeSpans(tracer trace.Tracer, r tracing.Request) {
	method, name := r.Method, r.Method
	if method == "other" {
		method, name = "_OTHER", "HTTP"
	}

	attributes := []attribute.KeyValue{
		attribute.String("http.request.method", method),
		attribute.String("http.route", r.Route),
		attribute.Int("http.response.status_code", r.Status),
		attribute.String("keystone.request_id", r.RequestID),
	}
	if r.Code != "" {
		attributes = append(attributes, attribute.String("keystone.error_code", r.Code))
	}
	if r.ClientID != "" {
		attributes = append(attributes, attribute.String("keystone.client_id", r.ClientID))
	}

	// The headers tracestate and baggage stay out, because they can have any text.
	ctx := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{"traceparent": r.Traceparent})
	ctx, request := tracer.Start(ctx, name+" "+r.Route,
		trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(r.Start), trace.WithAttributes(attributes...))
	if r.Status >= http.StatusInternalServerError {
		request.SetStatus(codes.Error, "")
	}

	for _, p := range r.Phases {
		_, span := tracer.Start(ctx, p.Kind.String(), trace.WithTimestamp(p.Start))
		span.End(trace.WithTimestamp(p.Start.Add(p.Took)))
	}
	request.End(trace.WithTimestamp(r.Start.Add(r.Took)))
}
