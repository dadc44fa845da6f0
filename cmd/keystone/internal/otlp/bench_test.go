//go:build clusters && unix

package otlp

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/keystone-auth/keystone/internal/ops/tracing"
)

// BenchmarkSampledChecks compares a node with traces and one without, while every check is marked as sampled. They take
// turns, and the result is the median of how many percent more processor time a check takes with traces.
// The spans cost the same each second, so the result is too high unless the benchmark gets a whole core.
func BenchmarkSampledChecks(b *testing.B) {
	discarding := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
	}))
	b.Cleanup(discarding.Close)

	tracer := start(b, new(lines), endpoint, discarding.URL)
	without, with := checking(b, nil), checking(b, tracer)

	var ratios []float64
	before := processorTime()
	for b.Loop() {
		ratios = append(ratios, nanosecondsPerCheck(with)/nanosecondsPerCheck(without))
	}

	if stats := tracer.Stats(); stats.Exported == 0 || stats.Skipped == 0 {
		b.Fatalf("the limit was not reached: %+v", stats)
	}

	slices.Sort(ratios)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(processorTime()-before)/float64(b.Elapsed()), "cores")
	b.ReportMetric(100*(ratios[len(ratios)/2]-1), "%-more-cpu")
}

// pipelined is how many checks are sent at once, so that the sender's own work hides little of the node's.
const pipelined = 16

// checking starts a node, and returns a function that has it answer pipelined checks.
func checking(b *testing.B, tracer *tracing.Tracer) func() {
	n := tracedNode(b, tracer)
	basic, token := checker(b, n)
	conn := must(net.Dial("tcp", strings.TrimPrefix(n.URL(), "http://")))(b)
	b.Cleanup(func() { conn.Close() })

	one := fmt.Appendf(nil, "POST /oauth2/introspect HTTP/1.1\r\nHost: keystone.test\r\nAuthorization: %s\r\nTraceparent: %s\r\n"+
		"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: %d\r\n\r\ntoken=%s", basic, sampled, len("token="+token), token)
	room := make([]byte, 64<<10)
	exchange := func(requests []byte, count int) {
		must(conn.Write(requests))(b)
		for have := 0; bytes.Count(room[:have], []byte(`"active":true`)) < count; {
			have += must(conn.Read(room[have:]))(b)
		}
	}

	exchange(one, 1) // the first request of a connection takes the general path
	all := bytes.Repeat(one, pipelined)
	return func() { exchange(all, pipelined) }
}

// nanosecondsPerCheck measures the whole process for as long as one batch of spans takes to leave.
func nanosecondsPerCheck(check func()) float64 {
	before, checks := processorTime(), 0
	for end := time.Now().Add(time.Second); time.Now().Before(end); checks += pipelined {
		check()
	}
	return float64(processorTime()-before) / float64(checks)
}

func processorTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
