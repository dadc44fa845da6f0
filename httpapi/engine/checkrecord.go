package engine

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/run/phase"
)

// Token checks are too many to log, so a node records only those that it refuses or answers slowly. A handler calls
// NoteInactive for each token that it reports as inactive. The engine records all errors by itself.

// SlowCheck is how long a token check must take to be recorded although it succeeds. The log line of another request
// that takes this long has its phases.
const SlowCheck = 250 * time.Millisecond

// inactiveToken is why the token at a position in the request is inactive.
type inactiveToken struct {
	position int
	verdict  api.RecordedCheck
}

// NoteInactive records why the token at this position in the request is inactive for the reader, which may be nil.
func (x *Exchange) NoteInactive(position int, reader *iam.Client, raw []byte) {
	x.inactive = append(x.inactive, inactiveToken{position, x.server.OAuth.ExplainRefusal(reader, raw, x.Now)})
}

// NoteInactive is Exchange.NoteInactive for the short path.
func (p *Plain) NoteInactive(position int, reader *iam.Client, raw []byte) {
	p.inactive = append(p.inactive, inactiveToken{position, p.oauth.ExplainRefusal(reader, raw, p.Now)})
}

// noteBadBearer keeps the reason why the token in the Authorization header of a check is not valid.
func (x *Exchange) noteBadBearer(raw []byte) {
	if x.Route.checksTokens() {
		x.badBearer = new(x.server.OAuth.ExplainRefusal(nil, raw, x.Now))
	}
}

// finishedCheck is a request that is worth recording, from either path.
type finishedCheck struct {
	route    *Route
	at       iam.Time
	took     time.Duration
	isSlow   bool
	phases   api.Phases
	clientID string
	caller   oauth.Caller

	requestID, traceparent []byte
	requestIDs, traceIDs   []byte // of a batch

	failure  *api.RecordedCheck // of the whole request
	inactive []inactiveToken
}

// recordCheck records a request of the general path, if it is a check that was refused or slow.
func (x *Exchange) recordCheck(took time.Duration, isSlow bool, ifSlow phase.Totals) {
	wentWell := x.failure == nil && len(x.inactive) == 0 && !isSlow
	if wentWell || !x.Route.checksTokens() {
		return
	}

	query, header := x.HTTP.QueryArgs(), &x.HTTP.Request.Header
	if x.Route.Path == VerifyPath && string(query.Peek("mode")) == "explain" {
		return // the proxy fetches the answer to a check that is already recorded
	}

	c := finishedCheck{
		route:       x.Route,
		at:          x.server.Now(),
		took:        took,
		isSlow:      isSlow,
		phases:      phasesForAPI(ifSlow),
		clientID:    x.server.askingClient(x.Route, x.Caller, query, header.Peek("X-Required-Application")),
		caller:      x.Caller,
		requestID:   []byte(x.id),
		traceparent: header.Peek("Traceparent"),
		requestIDs:  header.Peek(api.HeaderRequestIDs),
		traceIDs:    header.Peek(api.HeaderTraceIDs),
		inactive:    x.inactive,
	}
	if x.failure != nil {
		c.failure = x.explainFailure()
		c.clientID = cmp.Or(c.clientID, x.claimedClient())
	}
	x.server.recordCheck(&c)
}

// recordCheck records a request of the short path that was slow, or had an inactive token.
func (c *shortConn) recordCheck(head *plainHead, p *Plain, took time.Duration) {
	c.server.recordCheck(&finishedCheck{
		route:       head.route.Route,
		at:          p.Now,
		took:        took,
		isSlow:      took >= SlowCheck,
		clientID:    c.server.askingClient(head.route.Route, p.Caller, &p.Query, nil),
		caller:      p.Caller,
		requestID:   p.requestID,
		traceparent: head.values[fieldTraceparent],
		requestIDs:  head.values[fieldRequestIDs],
		traceIDs:    head.values[fieldTraceIDs],
		inactive:    p.inactive,
	})
}

// recordCheck adds an entry for each inactive token. If the whole request has failed or was slow, every other token
// that has an ID gets one too.
func (s *Server) recordCheck(c *finishedCheck) {
	requestIDs, traceIDs := splitIDs(c.requestIDs), splitIDs(c.traceIDs)
	add := func(position int, check api.RecordedCheck) {
		check.RequestID = cmp.Or(idAt(requestIDs, position), string(c.requestID))
		check.TraceID = cmp.Or(idAt(traceIDs, position), string(traceID(c.traceparent)))
		check.Time = c.at.Std()
		check.DurationMs = milliseconds(c.took)
		check.Phases = c.phases
		check.Endpoint = c.route.Path
		check.ClientID = c.clientID
		if c.route.Path == VerifyPath && c.caller.Claims != nil {
			check.Subject = c.caller.Claims.Subject
		}

		s.Refusals.Add(check)
		s.checkMetrics.countRefusal(check)
	}

	ofAll := c.failure
	if c.isSlow {
		s.checkMetrics.slow.Inc()
		ofAll = cmp.Or(ofAll, &slowVerdict)
	}

	for _, token := range c.inactive {
		add(token.position, token.verdict)
	}
	if ofAll == nil {
		return
	}

	for position := range max(1, len(requestIDs), len(traceIDs)) {
		if !slices.ContainsFunc(c.inactive, func(token inactiveToken) bool { return token.position == position }) {
			add(position, *ofAll)
		}
	}
}

// splitIDs reads a header with the IDs of a batch.
func splitIDs(header []byte) (ids [][]byte) {
	if len(header) == 0 {
		return nil
	}

	ids = bytes.SplitN(header, []byte(","), api.MaxIntrospectBatch+1)
	return ids[:min(len(ids), api.MaxIntrospectBatch)]
}

// idAt returns "" if the token at this position has no ID that is harmless in a log.
func idAt(ids [][]byte, position int) string {
	if position >= len(ids) {
		return ""
	}
	if id := bytes.TrimSpace(ids[position]); isHarmlessID(id) {
		return string(id)
	}
	return ""
}
