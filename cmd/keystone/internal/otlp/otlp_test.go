//go:build clusters

package otlp

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/ops/tracing"
	"github.com/keystone-auth/keystone/internal/test/testwait"
)

const headers = "OTEL_EXPORTER_OTLP_HEADERS"

func sample(id string) tracing.Request {
	return tracing.Request{RequestID: id, Method: "GET", Route: "/", Status: 200, Start: time.Now()}
}

func TestVariablesOfTheSDK(t *testing.T) {
	c := newCollector(t)
	tracer := start(t, new(lines), endpoint, c.URL, headers, "authorization=Bearer%20hunter2",
		"OTEL_RESOURCE_ATTRIBUTES", "site=plant", "OTEL_TRACES_EXPORTER", "console, otlp",
		"OTEL_BSP_MAX_QUEUE_SIZE", "9000000000000000000")
	if !tracer.IsOn() {
		t.Fatal(tracer.Problem())
	}

	tracer.Add(sample("last"))
	tracer.Close()
	c.await("last")

	want := map[string]string{"service.name": "keystone", "service.instance.id": "a", "service.version": "v1", "site": "plant"}
	if !maps.Equal(c.resource, want) || c.header.Get("Authorization") != "Bearer hunter2" {
		t.Errorf("the collector got %v with %v", c.resource, c.header)
	}
	if _, stays := os.LookupEnv(headers); stays {
		t.Error("helper processes would inherit the secret")
	}
}

func TestBadValuesTurnTracesOff(t *testing.T) {
	for _, c := range []struct{ name, value, problem string }{
		{endpoint, "collector:4318", "must be a URL"},
		{endpoint, "http://ada:hunter2@127.0.0.1", "no username"},
		{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://%", "TRACES_ENDPOINT must be a URL"},
		{"OTEL_EXPORTER_OTLP_PROTOCOL", "grpc", "does not use gRPC"},
		{"OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "pigeon", "TRACES_PROTOCOL must be"},
		{"OTEL_SDK_DISABLED", "1", "true or false"},
		{"OTEL_TRACES_EXPORTER", "zipkin", "otlp or none"},
		{"OTEL_TRACES_SAMPLER", "xray", "OTEL_TRACES_SAMPLER must be"},
		{headers, "Bearer hunter2", headers},
		{headers, "a=hunter2%", headers},
		{headers, "Bearer hunter2=", headers},
		{"OTEL_EXPORTER_OTLP_TIMEOUT", "10s", "OTEL_EXPORTER_OTLP_TIMEOUT"},
		{"OTEL_EXPORTER_OTLP_COMPRESSION", "zip", "OTEL_EXPORTER_OTLP_COMPRESSION"},
		{"OTEL_EXPORTER_OTLP_CERTIFICATE", "/missing.pem", "/missing.pem"},
		{"OTEL_BSP_MAX_QUEUE_SIZE", "-1", "OTEL_BSP_MAX_QUEUE_SIZE"},
		{"OTEL_RESOURCE_ATTRIBUTES", "plant", "OTEL_RESOURCE_ATTRIBUTES"},
	} {
		log := new(lines)
		tracer := start(t, log, endpoint, newCollector(t).URL, c.name, c.value)
		t.Log(tracer.Problem())

		isTold := strings.Contains(tracer.Problem(), c.problem) && strings.Contains(log.String(), "exports no traces")
		if tracer.IsOn() || !isTold || strings.Contains(log.String(), "hunter2") {
			t.Errorf("%s=%s: on=%v, and the log has %s", c.name, c.value, tracer.IsOn(), log)
		}
	}
}

func TestFailuresAreCountedAndLoggedOnce(t *testing.T) {
	var works atomic.Bool
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !works.Load() {
			http.Error(w, fmt.Sprint("not allowed: ", r.Header), http.StatusUnauthorized)
		}
	}))
	t.Cleanup(refusing.Close)

	log := new(lines)
	tracer := start(t, log, endpoint, refusing.URL, headers, "authorization=Bearer%20hunter2")
	for failed := range uint64(2) {
		tracer.Add(sample("lost"))
		testwait.Until(t, "the failure is not counted", func() bool { return tracer.Stats().Failed == failed+1 })
	}

	said := log.String() + tracer.Problem()
	if strings.Count(said, "cannot export") != 1 || !strings.Contains(tracer.Problem(), "401") || strings.Contains(said, "hunter2") {
		t.Errorf("the node says %s", said)
	}

	works.Store(true)
	tracer.Add(sample("sent"))
	testwait.Until(t, "the problem stays", func() bool { return tracer.Stats().Exported == 1 && tracer.Problem() == "" })
}

// TestHangingCollectorHoldsNobodyUp would not end if Add or Close waited for the collector.
func TestHangingCollectorHoldsNobodyUp(t *testing.T) {
	released := make(chan struct{})
	hanging := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		<-released
	}))
	t.Cleanup(hanging.Close)
	defer close(released)

	const many = 10_000
	tracer := start(t, new(lines), endpoint, hanging.URL)
	for range many {
		tracer.Add(sample("waiting"))
	}
	tracer.Close()

	if stats := tracer.Stats(); stats.Failed < many/2 || tracer.Problem() != "" {
		t.Errorf("%+v, and an export has ended with %q", stats, tracer.Problem())
	}
}
