// Package otlp sends traces to a collector with the OpenTelemetry SDK. Only package main imports it, because the SDK
// brings gRPC and is slow to compile and link.
//
// It does not use package outbound, whose guard refuses a collector on the same machine. It sets no global provider or
// propagator, so no library adds spans or passes a trace on.
package otlp

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/keystone-auth/keystone/internal/ops/tracing"
)

// retry is brief, because later spans wait meanwhile, and a failure is reported only after the last attempt.
var retry = otlptracehttp.RetryConfig{
	Enabled:         true,
	InitialInterval: 250 * time.Millisecond,
	MaxInterval:     time.Second,
	MaxElapsedTime:  2 * time.Second,
}

// Connect implements tracing.Connect.
func Connect(s tracing.Settings, report func(spans int, err error)) (tracing.Connection, error) {
	var provider *sdk.TracerProvider
	err := readingVariables(s.Variables, func() (err error) {
		provider, err = newProvider(s, report)
		return err
	})
	if err != nil {
		if provider != nil {
			_ = provider.Shutdown(context.Background()) // it has no spans
		}
		return tracing.Connection{}, fmt.Errorf("an OTEL_ variable is not valid: %w", err)
	}

	tracer := provider.Tracer("keystone")
	return tracing.Connection{
		Export: func(r tracing.Request) { writeSpans(tracer, r) },
		Close:  func(ctx context.Context) { _ = provider.Shutdown(ctx) }, // a failed export has been reported
	}, nil
}

func newProvider(s tracing.Settings, report func(int, error)) (*sdk.TracerProvider, error) {
	ctx := context.Background()
	node, err := resource.New(ctx, resource.WithAttributes(
		attribute.String("service.name", "keystone"),
		attribute.String("service.instance.id", s.Node),
		attribute.String("service.version", s.Version),
	), resource.WithFromEnv())
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}

	exporter, err := otlptracehttp.New(ctx, otlptracehttp.WithRetry(retry))
	if err != nil {
		return nil, err
	}

	// These options override the OTEL_BSP_ variables, because a huge queue would end the process. The batcher blocks, so
	// that spans are dropped only in package tracing, which counts them.
	batcher := sdk.WithBatcher(reportingExporter{exporter, report},
		sdk.WithBlocking(),
		sdk.WithMaxQueueSize(sdk.DefaultMaxQueueSize),
		sdk.WithMaxExportBatchSize(sdk.DefaultMaxExportBatchSize),
		sdk.WithBatchTimeout(time.Second),
		sdk.WithExportTimeout(sdk.DefaultExportTimeout*time.Millisecond),
	)
	return sdk.NewTracerProvider(batcher, sdk.WithResource(node), sdk.WithSampler(sdk.AlwaysSample())), nil
}

// reportingExporter reports the outcome of each batch. The SDK itself tells only of failures, and not their size.
type reportingExporter struct {
	sdk.SpanExporter
	report func(spans int, err error)
}

// ExportSpans implements sdk.SpanExporter.
func (e reportingExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	e.report(len(spans), e.SpanExporter.ExportSpans(ctx, spans))
	return nil
}

// environment guards the process's variables and the SDK's global handlers.
var environment sync.Mutex

// readingVariables calls build while the environment has the variables, which may come from a file. It fails if the SDK
// complains: the SDK would go on with a default, such as no authorization or other certificate authorities.
func readingVariables(variables map[string]string, build func() error) error {
	environment.Lock()
	defer environment.Unlock()

	for name, value := range variables {
		defer restore(name)() // helper processes must not inherit a secret from a file
		if err := os.Setenv(name, value); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}

	var complaint error
	withWarnings := funcr.Options{Verbosity: 1}
	otel.SetLogger(funcr.New(func(_, line string) { complaint = errors.New(line) }, withWarnings))
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { complaint = err }))
	defer otel.SetLogger(logr.Discard())
	defer otel.SetErrorHandler(otel.ErrorHandlerFunc(func(error) {}))

	if err := build(); err != nil {
		return err
	}
	return complaint
}

// restore returns a function that gives a variable its present value again.
func restore(name string) func() {
	if value, isSet := os.LookupEnv(name); isSet {
		return func() { _ = os.Setenv(name, value) }
	}
	return func() { _ = os.Unsetenv(name) }
}
