package engine

import (
	"cmp"
	"context"
	"reflect"
	"runtime"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/ratelimit"
)

// handler answers one request. An error becomes the answer.
type handler func(x *Exchange) error

// Endpoint is what a route does, with what the OpenAPI document must know of it.
type Endpoint struct {
	serve             handler
	Name              string       // of the method that serves it
	Request, Response reflect.Type // nil: the description says what goes in and comes out, if anything does
}

// Raw makes an endpoint of a handler that does everything by itself, what enter does included.
func Raw(h handler) Endpoint { return Endpoint{serve: h, Name: methodName(h)} }

// methodName is the name of a method, without its type and package.
func methodName(f any) string {
	full := runtime.FuncForPC(reflect.ValueOf(f).Pointer()).Name()
	return strings.TrimSuffix(full[strings.LastIndex(full, ".")+1:], "-fm") // as the compiler calls a method with its receiver
}

// Nothing is the request of a route that takes no body.
type Nothing struct{}

// Handle makes an endpoint of a use case with types: who calls, how often, what was sent, then the use
// case, then its answer.
func Handle[Req, Resp any](use func(context.Context, *Exchange, Req) (Resp, error)) Endpoint {
	form := shapeOf(reflect.TypeFor[Req]())
	e := Endpoint{Name: methodName(use), Request: reflect.TypeFor[Req](), Response: reflect.TypeFor[Resp]()}
	e.serve = func(x *Exchange) error {
		if err := x.Enter(); err != nil {
			return err
		}
		var req Req
		if err := x.Decode(&req, form); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(x.server.life, cmp.Or(x.Route.Timeout, RequestTimeout))
		defer cancel()
		before := x.index
		resp, err := use(ctx, x, req)
		if x.Route.Method == fasthttp.MethodGet && iam.CodeOf(err) == iam.NotFound && err != nil {
			// It may have been made on another node a moment ago.
			if err := x.server.State.CatchUp(ctx); err != nil {
				return err
			}
			resp, err = use(ctx, x, req)
		}
		if err != nil {
			return err
		}
		if x.Route.Created {
			x.HTTP.SetStatusCode(statusCreated)
		}
		x.Send(withReceipt(marshal(resp), x.receipt(before)))
		return nil
	}
	return e
}

// Enter identifies the caller, counts the request and asks whether the caller may make it. It is
// counted before it is refused, or guessing tokens would cost nothing. A route that takes client
// credentials from its body does all of this itself, once it has read that.
func (x *Exchange) Enter() error {
	var identified error
	switch x.Route.Auth {
	case ClientOrBearer:
		return nil
	case Anyone:
		x.Caller.Operator = x.Operator
		return x.admitRoute()
	default:
		identified = x.identify()
	}
	// Visitors who are not signed in guess nothing, and all come from the address of the proxy.
	if x.Route.Limit == LimitRefused && identified != nil && len(x.HTTP.Request.Header.Peek(fasthttp.HeaderAuthorization)) > 0 {
		if err := x.admit(ratelimit.AddressKey(x.ip()), x.server.Limits().API); err != nil {
			return err
		}
	}
	if err := x.admitRoute(); err != nil {
		return err
	}
	if identified != nil {
		return identified
	}
	return x.permit()
}

// EnterClient does the same for a route that takes client credentials, of which the ones in the body
// are given.
func (x *Exchange) EnterClient(ctx context.Context, id, secret string) error {
	identified := x.IdentifyClient(ctx, id, secret)
	if err := x.admitRoute(); err != nil {
		return err
	}
	return identified
}
