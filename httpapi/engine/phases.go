package engine

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/ops/tracing"
	"github.com/keystone-auth/keystone/internal/run/phase"
)

// report tells where the time of an answered request went: in its log line, in the record of checks, and in a trace.
func (x *Exchange) report(status int, took time.Duration) {
	phases := x.phases.Phases()
	isSlow := took-x.paused >= SlowCheck

	var ifSlow phase.Totals
	if isSlow {
		ifSlow = phase.Sum(phases)
	}

	x.log(status, took, ifSlow)
	x.recordCheck(took, isSlow, ifSlow)
	if x.server.Tracer.IsOn() && !x.Route.Held {
		x.trace(status, took, isSlow, phases)
	}

	// A warm check must allocate nothing, so it gets a used record. Other routes may keep their context after the
	// response, and would add phases to a later request.
	if len(phases) == 0 && x.Route.checksTokens() {
		x.server.emptyRecords.Put(x.phases)
	}
}

func (x *Exchange) trace(status int, took time.Duration, isSlow bool, phases []phase.Phase) {
	parent := validTraceparent(x.HTTP.Request.Header.Peek("Traceparent"))
	if parent == nil && x.Route.BeforeReady { // probes and scrapes would be most of the traces
		return
	}

	isRoutine := x.Route.LogDebug && !isSlow
	if !x.server.Tracer.Admits(parent, x.start.Add(took), isRoutine) {
		return
	}

	required := x.HTTP.Request.Header.Peek("X-Required-Application")
	client := x.server.askingClient(x.Route, x.Caller, x.HTTP.QueryArgs(), required)
	x.server.Tracer.Add(tracing.Request{
		Traceparent: string(parent),
		RequestID:   x.id,
		Method:      x.Method(),
		Route:       x.Route.Path,
		Status:      status,
		Code:        string(x.code),
		ClientID:    cmp.Or(client, x.server.knownClient(x.diagnosis.Application())),
		Start:       x.start,
		Took:        took,
		Phases:      phases,
	})
}

// trace is Exchange.trace for the short path, which never waits and so has no phases.
func (c *shortConn) trace(head *plainHead, p *Plain, start time.Time, took time.Duration) {
	parent := validTraceparent(head.values[fieldTraceparent])
	if !c.server.Tracer.Admits(parent, start.Add(took), took < SlowCheck) {
		return
	}

	rt := head.route.Route
	c.server.Tracer.Add(tracing.Request{
		Traceparent: string(parent),
		RequestID:   string(p.requestID),
		Method:      rt.Method,
		Route:       rt.Path,
		Status:      fasthttp.StatusOK,
		ClientID:    c.server.askingClient(rt, p.Caller, &p.Query, nil),
		Start:       start,
		Took:        took,
	})
}

func phasesForLog(totals phase.Totals) slog.Attr {
	var attrs []slog.Attr
	for kind, took := range totals {
		if took > 0 {
			attrs = append(attrs, slog.Duration(phase.Kind(kind).String(), took))
		}
	}
	return slog.GroupAttrs("phases", attrs...)
}

func phasesForAPI(totals phase.Totals) api.Phases {
	return api.Phases{
		LeaseMs:    milliseconds(totals[phase.Lease]),
		HashWaitMs: milliseconds(totals[phase.HashWait]),
		HashMs:     milliseconds(totals[phase.Hash]),
		ProviderMs: milliseconds(totals[phase.Provider]),
		CommitMs:   milliseconds(totals[phase.Commit]),
		FenceMs:    milliseconds(totals[phase.Fence]),
	}
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
