package engine

import (
	"cmp"
	"context"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/internal/state"
)

// A node forwards up to 256 changes to the leader at once. Refreshes must leave some of those for revocations and sign-ins.
const (
	refreshesAtOnce     = 192
	maxWaitingRefreshes = 8192
)

func newRefreshQueue() *wait.Queue {
	return &wait.Queue{
		Places:     refreshesAtOnce,
		MaxWaiting: maxWaitingRefreshes,
		Message:    "This node is busy with too many refreshes. The refresh token was not used: try again in a moment.",
	}
}

// RequestContext returns a context that ends at the route's timeout, and identifies the caller to queues.
func (x *Exchange) RequestContext() (context.Context, context.CancelFunc) {
	ctx := x.withCaller(x.Context())
	if x.pending != nil {
		ctx = state.WithGate(ctx, x.pending.admitCommand)
	}
	if x.Route.Method == fasthttp.MethodGet && !x.Route.Held {
		ctx = state.WithOneCatchUp(ctx, x.caughtUp)
	}
	return context.WithTimeout(ctx, cmp.Or(x.Route.Timeout, RequestTimeout))
}

// withCaller identifies the caller to queues. Administrators get no wait.Caller, so that they keep their place in a
// queue that is refusing other callers.
func (x *Exchange) withCaller(ctx context.Context) context.Context {
	if x.Operator || x.Route.isAdministration() {
		return ctx
	}
	if x.waiter == nil {
		x.waiter = &wait.Caller{Conn: x.HTTP.Conn()}
	}
	return wait.WithCaller(ctx, x.waiter)
}

// QueueGrant refuses a token request if the node is too busy for it, before any costly work. Call leave after the work.
func (x *Exchange) QueueGrant(ctx context.Context, r *oauth.Request) (leave func(), err error) {
	switch {
	case r.Grant == oauth.GrantRefreshToken:
		return x.server.refreshes.Enter(ctx)
	case r.Grant == oauth.GrantPassword && r.Password != "":
		err = x.server.Login.RefuseIfBusy(ctx)
	}
	return func() {}, err
}

// settleBusy refunds a request to the rate limits if the node was too busy to serve it. err is nil if a page shows the
// refusal in a form.
func (x *Exchange) settleBusy(err error) {
	if cmp.Or(x.nextStatus, x.HTTP.Response.StatusCode()) != fasthttp.StatusServiceUnavailable {
		return
	}
	if err == nil && x.diagnosis != nil {
		err = x.diagnosis.Failure
	}

	err = cmp.Or(err, x.waiter.Refusal())
	if !iam.IsBusy(err) {
		return
	}

	refusal, _ := RefusalOf(err)
	x.HTTP.Response.Header.Set(fasthttp.HeaderRetryAfter, strconv.FormatInt(retrySeconds(refusal.RetryAfter), 10))
	x.server.metrics.busy.Inc()

	for _, admission := range x.admissions {
		x.server.Limiter.Refund(admission)
	}
}

// RedirectsTo says with which status the target of a redirect will answer, or 0. A form for which the node was too busy
// then counts as such, although its own status is 303.
func (x *Exchange) RedirectsTo(status int) { x.nextStatus = status }
