package tracing

import (
	"context"
	"log/slog"
	"testing"
	"time"
	"unicode/utf8"
)

const endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT"

func header(lowHalf, flags string) []byte {
	return []byte("00-4bf92f3577b34da6" + lowHalf + "-00f067aa0ba902b7-" + flags)
}

var sampled = header("a3ce929d0e0e4736", "01")

func nowhere(Settings, func(int, error)) (Connection, error) {
	return Connection{Export: func(Request) {}, Close: func(context.Context) {}}, nil
}

func TestNothingIsBuiltUnlessAskedFor(t *testing.T) {
	for _, variables := range []map[string]string{
		nil,
		{"OTEL_TRACES_EXPORTER": "otlp", "OTEL_EXPORTER_OTLP_PROTOCOL": "grpc"},
		{"OTEL_EXPORTER_OTLP_METRICS_ENDPOINT": "http://collector"},
		{endpoint: " "},
		{endpoint: "http://collector", "OTEL_SDK_DISABLED": "TRUE"},
		{endpoint: "http://collector", "OTEL_TRACES_EXPORTER": "none", "OTEL_EXPORTER_OTLP_PROTOCOL": "grpc"},
	} {
		if Start(Settings{Variables: variables}, nil, nil) != nil {
			t.Errorf("%v starts a tracer", variables)
		}
	}
}

func TestSamplers(t *testing.T) {
	for _, c := range []struct {
		name, ratio string
		traceparent []byte
		want        bool
	}{
		{"", "", nil, true},
		{"", "", header("a3ce929d0e0e4736", "03"), true},
		{"", "", header("a3ce929d0e0e4736", "02"), false},
		{"always_on", "", header("ffffffffffffffff", "00"), true},
		{"always_off", "", header("0000000000000000", "01"), false},
		{"parentbased_always_off", "", nil, false},
		{"parentbased_traceidratio", "0", sampled, true},
		{"traceidratio", "0.5", header("7fffffffffffffff", "00"), true},
		{"traceidratio", "0.5", header("8000000000000000", "01"), false},
	} {
		s, err := Settings{Variables: map[string]string{"OTEL_TRACES_SAMPLER": c.name, "OTEL_TRACES_SAMPLER_ARG": c.ratio}}.sampler()
		if err != nil || s.samples(c.traceparent) != c.want {
			t.Errorf("%s %s with %s: want %v (%v)", c.name, c.ratio, c.traceparent, c.want, err)
		}
	}
}

func TestFloodOfChecksLeavesRoomForSignIns(t *testing.T) {
	tracer := Start(Settings{Variables: map[string]string{endpoint: "http://collector"}}, nowhere, slog.New(slog.DiscardHandler))
	defer tracer.Close()

	const seconds, requests = 10, 100_000
	traced, at := 0, tracer.began
	for i := range requests {
		at = at.Add(seconds * time.Second / requests)
		isSignIn := i%1000 == 0
		if tracer.Admits(sampled, at, !isSignIn) {
			traced++
		} else if isSignIn {
			t.Fatalf("the sign-in %d is not traced", i)
		}
	}

	if traced < seconds*perSecond || traced > (seconds+1)*perSecond || tracer.Stats().Skipped != uint64(requests-traced) {
		t.Errorf("%d requests are traced, and %+v", traced, tracer.Stats())
	}
	if allocations := testing.AllocsPerRun(100, func() { tracer.Admits(sampled, at, true) }); allocations > 0 {
		t.Errorf("the decision takes %v allocations", allocations)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add("http://collector:4318", "a=Bearer%20b,c", "traceidratio", "NaN")
	f.Fuzz(func(t *testing.T, address, headers, name, ratio string) {
		tracer := Start(Settings{Variables: map[string]string{
			endpoint:                     address,
			"OTEL_EXPORTER_OTLP_HEADERS": headers,
			"OTEL_TRACES_SAMPLER":        name,
			"OTEL_TRACES_SAMPLER_ARG":    ratio,
		}}, nowhere, slog.New(slog.DiscardHandler))
		defer tracer.Close()

		if problem := tracer.Problem(); tracer != nil && (tracer.IsOn() != (problem == "") || !utf8.ValidString(problem)) {
			t.Errorf("on=%v with the problem %q", tracer.IsOn(), problem)
		}
	})
}
