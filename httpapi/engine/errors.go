package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/identity/login"
	"github.com/keystone-auth/keystone/store"
)

// statuses is the only place where codes become status codes.
var statuses = map[iam.Code]int{
	iam.ValidationError:         fasthttp.StatusUnprocessableEntity,
	iam.InvalidRequest:          fasthttp.StatusBadRequest,
	iam.UnsupportedGrantType:    fasthttp.StatusBadRequest,
	iam.UnsupportedResponseType: fasthttp.StatusBadRequest,
	iam.UnauthorizedClient:      fasthttp.StatusBadRequest,
	iam.InvalidScope:            fasthttp.StatusBadRequest,
	iam.InvalidTarget:           fasthttp.StatusBadRequest,
	iam.InvalidGrant:            fasthttp.StatusUnauthorized,
	iam.InvalidClient:           fasthttp.StatusUnauthorized,
	iam.InvalidProof:            fasthttp.StatusBadRequest,
	iam.InvalidRedirectURI:      fasthttp.StatusBadRequest,
	iam.InvalidClientMetadata:   fasthttp.StatusBadRequest,
	iam.Unauthorized:            fasthttp.StatusUnauthorized,
	iam.InvalidToken:            fasthttp.StatusUnauthorized,
	iam.InsufficientScope:       fasthttp.StatusForbidden,
	iam.Forbidden:               fasthttp.StatusForbidden,
	iam.AccountDisabled:         fasthttp.StatusForbidden,
	iam.ClientDisabled:          fasthttp.StatusForbidden,
	iam.PasswordExpired:         fasthttp.StatusForbidden,
	iam.SecondFactorRequired:    fasthttp.StatusForbidden,
	iam.SecondFactorUnset:       fasthttp.StatusForbidden,
	iam.InsufficientLogin:       fasthttp.StatusUnauthorized,
	iam.NotFound:                fasthttp.StatusNotFound,
	iam.MethodNotAllowed:        fasthttp.StatusMethodNotAllowed,
	iam.Conflict:                fasthttp.StatusConflict,
	iam.PreconditionFailed:      fasthttp.StatusPreconditionFailed,
	iam.PayloadTooLarge:         fasthttp.StatusRequestEntityTooLarge,
	iam.UnsupportedMediaType:    fasthttp.StatusUnsupportedMediaType,
	iam.AccountLocked:           fasthttp.StatusLocked,
	iam.RateLimitExceeded:       fasthttp.StatusTooManyRequests,
	iam.InternalError:           fasthttp.StatusInternalServerError,
	iam.TemporarilyUnavailable:  fasthttp.StatusServiceUnavailable,

	iam.AuthorizationPending: fasthttp.StatusBadRequest,
	iam.SlowDown:             fasthttp.StatusBadRequest,
	iam.AccessDenied:         fasthttp.StatusBadRequest,
	iam.ExpiredToken:         fasthttp.StatusBadRequest,
}

// standardCodes maps Keystone's error codes to the only ones that standard OAuth clients know (RFC 6749 §5.2, RFC 7662 §2.3).
var standardCodes = map[iam.Code]iam.Code{
	iam.ValidationError: iam.InvalidRequest,
	iam.Unauthorized:    iam.InvalidClient,
	iam.AccountDisabled: iam.InvalidGrant,
	iam.AccountLocked:   iam.InvalidGrant,
	iam.ClientDisabled:  iam.InvalidClient,
	iam.PasswordExpired: iam.InvalidGrant,

	iam.SecondFactorRequired: iam.InvalidGrant,
	iam.SecondFactorUnset:    iam.InvalidGrant,
}

// StandardCode translates an error code for the standard OAuth endpoints.
func StandardCode(code iam.Code) iam.Code {
	if standard, ok := standardCodes[code]; ok {
		return standard
	}
	return code
}

// Codes returns all error codes, sorted.
func Codes() []string {
	var all []string
	for code := range statuses {
		all = append(all, string(code))
	}
	slices.Sort(all)
	return all
}

// codeOf translates an error code for the route. Standard OAuth endpoints report invalid_client if a client is refused before it is
// authenticated, because of its IP address.
func (x *Exchange) codeOf(refusal iam.Code) iam.Code {
	if !x.Route.Standard {
		return refusal
	}
	if refusal == iam.Forbidden && x.actor() == "" {
		return iam.InvalidClient
	}
	return StandardCode(refusal)
}

// StatusOf returns the HTTP status for an error code. On the standard OAuth endpoints, an invalid grant is a bad
// request (RFC 6749 §5.2).
func StatusOf(code iam.Code, standard bool) int {
	if standard && code == iam.InvalidGrant {
		return fasthttp.StatusBadRequest
	}
	if status, ok := statuses[code]; ok {
		return status
	}
	return fasthttp.StatusInternalServerError
}

// statusCreated is the status of a response to a request that created a resource.
const statusCreated = fasthttp.StatusCreated

// RefusalOf converts an error into one that is safe to show the caller. An *iam.Error is kept, a timeout or damaged data becomes
// "unavailable", and anything else a generic internal error. The second result is the hidden cause, for the log.
func RefusalOf(err error) (*iam.Error, error) {
	var refusal *iam.Error
	switch {
	case errors.As(err, &refusal) && refusal.Code != iam.InternalError:
		return refusal, refusal.Cause
	case errors.Is(err, store.ErrDamaged):
		return iam.Unavailable(time.Second, "The data of this node is damaged: ask another node."), err
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		late := iam.Unavailable(time.Second, "Keystone did not finish in time. If you asked for a change, it may still have been made. Check before you try again.")
		late.Uncertain = true
		return late, err
	}
	return iam.Errorf(iam.InternalError, "An unexpected error occurred. Search the server's log for the request_id."), err
}

// Fail replaces the response with an error. It returns the error body so that the caller can extend it.
func (x *Exchange) Fail(err error) api.Problem {
	refusal, cause := RefusalOf(err)
	if cause != nil {
		x.cause = cause
	}

	message := refusal.Message
	if refusal.Uncertain {
		message = x.uncertain()
	}
	if holder := refusal.InTheWay; !holder.ID.IsZero() && x.Caller.ReadsAllUsers() {
		message += fmt.Sprintf(" The account with this address is %q (ID %s).", holder.Username, holder.ID)
	}
	if x.Route.Standard {
		message = iam.OAuthDescription(message)
	}

	code := x.codeOf(refusal.Code)
	x.code = code
	x.HTTP.Response.ResetBody()
	x.HTTP.SetStatusCode(StatusOf(code, x.Route.Standard))
	noStore(&x.HTTP.Response.Header) // an error applies only to this caller, and only now
	if x.api != "" && !x.proves {
		x.challengeForAPI(refusal)
	} else {
		x.challenge(refusal.Code, code)
	}

	// A page must learn that its token has expired. An API has no cookie, so no page learns anything about its visitor.
	if x.api != "" {
		x.AllowOrigin()
	}

	p := api.Problem{
		Code:        string(code),
		Rule:        string(refusal.Rule),
		Description: message,
		Timestamp:   time.Now().UTC(),
		Path:        x.path(),
		RequestID:   x.id,
	}
	for _, f := range refusal.Fields {
		p.Details = append(p.Details, api.FieldProblem{Field: f.Field, Message: f.Message, Rule: string(f.Rule)})
	}

	if refusal.LockedUntil != 0 {
		until := refusal.LockedUntil.Std()
		p.LockedUntil = &until
	}
	if code == iam.RateLimitExceeded || code == iam.TemporarilyUnavailable {
		p.RetryAfter = retrySeconds(refusal.RetryAfter)
		x.HTTP.Response.Header.Set(fasthttp.HeaderRetryAfter, strconv.FormatInt(p.RetryAfter, 10))
	}

	var needed *login.SecondFactorNeeded
	if errors.As(err, &needed) && code == iam.SecondFactorRequired {
		p.MFAToken, p.Methods = needed.Token, needed.Methods
	}

	if x.Route.Refuse == nil && x.api == "" && x.isNavigation() {
		x.showRefusal(p, refusal)
	} else {
		x.Encode(p)
	}
	return p
}

// PathResourceMetadata is where clients read how to get a token for the API (RFC 9728 §3).
const PathResourceMetadata = "/.well-known/oauth-protected-resource"

// challenge sets WWW-Authenticate on every 401 (RFC 9110 §15.5.2, RFC 6750 §3), and for a missing scope. On other responses the header would
// wrongly suggest that better credentials would help.
func (x *Exchange) challenge(refusal, code iam.Code) {
	offer := func(scheme, more string) {
		x.HTTP.Response.Header.Add(fasthttp.HeaderWWWAuthenticate, scheme+` realm="keystone"`+more)
	}

	offerToken := func(scheme, more string) {
		if url := x.server.View.Settings().Provider(); url != "" {
			more += `, resource_metadata="` + url + PathResourceMetadata + `"`
		}
		offer(scheme, more)
	}

	const unicode = `, charset="UTF-8"`

	if x.proves && x.HTTP.Response.StatusCode() == fasthttp.StatusUnauthorized {
		offerToken("DPoP", `, error="`+string(code)+`", algs="`+strings.Join(token.ForeignAlgorithms, " ")+`"`)
		return
	}

	switch {
	case code == iam.InvalidToken, code == iam.InsufficientScope, code == iam.InsufficientLogin:
		offerToken("Bearer", `, error="`+string(code)+`"`)
	case refusal == iam.Unauthorized && x.Route.Auth == ClientOrBearer:
		offer("Basic", unicode)
		offerToken("Bearer", "")
	case code == iam.InvalidClient:
		offer("Basic", unicode)
	case x.HTTP.Response.StatusCode() == fasthttp.StatusUnauthorized:
		offerToken("Bearer", "")
	}
}

// NoSuchPath returns the error for an unknown path.
func NoSuchPath() error {
	return iam.Errorf(iam.NotFound, "There is nothing at this path.").Breaks(iam.RuleNoEndpoint)
}

// retrySeconds rounds up, because an early retry would be refused again.
func retrySeconds(d time.Duration) int64 {
	return max(1, int64(math.Ceil(d.Seconds())))
}

// path returns the request path for an error body, truncated and as valid UTF-8. It is empty if fasthttp could not parse the request or has
// already reset it.
func (x *Exchange) path() string {
	if len(x.HTTP.Request.Header.RawHeaders()) == 0 {
		return ""
	}
	path, _, _ := bytes.Cut(x.HTTP.RequestURI(), []byte("?"))
	if len(path) > 256 {
		path = path[:256]
	}
	return strings.ToValidUTF8(string(path), "\uFFFD")
}

// Encode writes v as the JSON body. A value that can't be encoded is a bug: Encode panics, and call reports an internal error.
func (x *Exchange) Encode(v any) { x.Send(marshal(v)) }

func marshal(v any) []byte {
	body, err := json.Marshal(v)
	if err != nil {
		panic("BUG: a response can't be encoded as JSON: " + err.Error())
	}
	return body
}

// Send answers with JSON.
func (x *Exchange) Send(body []byte) {
	x.HTTP.SetContentType(ContentJSON)
	x.HTTP.SetBody(body)
}

// ContentJSON is the media type of most bodies.
const ContentJSON = "application/json"

// ContentSCIM is the media type of SCIM (RFC 7644 §8.1).
const ContentSCIM = "application/scim+json"
