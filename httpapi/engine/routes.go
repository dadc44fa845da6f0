package engine

import (
	"cmp"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// BasePath is the prefix of Keystone's own API. The standard endpoints are outside it.
const BasePath = "/api/v1"

// PathDiscovery leads to the metadata of the OpenID Connect provider (OpenID Connect Discovery 1.0 §4).
const PathDiscovery = "/.well-known/openid-configuration"

// Route is one operation of the API. Routing, error handling, metrics and the OpenAPI document are derived from it.
type Route struct {
	Method string
	Path   string // parameters in braces
	Handle Endpoint
	// Short answers common requests exactly as Handle would, but faster. It returns false for all other requests. If it
	// is nil, the route has no short path.
	Short func(*Plain) bool
	// OmitsBody tells whether to send a finished answer of Handle without its body. It may be nil.
	OmitsBody func(*Exchange) bool

	Auth        authKind
	AnyAudience bool // also accepts tokens for other audiences, because the route is about the token itself
	Multipart   bool // accepts its form as multipart/form-data too, as FastAPI does
	FormToken   bool // also accepts the token in the form parameter access_token (RFC 6750 §2.2)
	// AfterDeadline also accepts the token that a fed administrator gets after the site's feed has expired.
	AfterDeadline bool
	Permission    string // the scope that the caller must hold, if any
	// OrLessWith are scopes that are accepted in place of Permission. The handler must then tell the caller less.
	OrLessWith []string
	// Action is what the route does to a person, a client or a group. It gives the route its Permission, and access.MayActFor
	// decides about the target. Other routes have none.
	Action access.Action
	// helpDesk says that the scope support:users is accepted in place of Permission. It follows from Action.
	helpDesk bool
	// Managers also admits the managers of groups and the administrators of organizations, with ManagerScope in place
	// of the Permission. The handler must then ask package access about each group.
	Managers bool
	// OrganizationAdmins admits the administrators of organizations in the same way, and names them in Exchange.Agent.
	// The handler must answer for a foreign account or group as it does for an unknown one.
	OrganizationAdmins bool

	Limit       limitKind
	Body        bodyKind
	BodyLimit   int           // in bytes; 0: maxForm where forms are taken, else maxDefaultBody
	Timeout     time.Duration // how long a request may take; 0: RequestTimeout
	Created     bool          // success is 201
	NoStore     bool          // the answer must not be kept by any cache
	Idempotent  bool          // honors Idempotency-Key; idempotencyID explains why some routes don't
	Standard    bool          // a standard OAuth endpoint, with the errors of RFC 6749 §5.2
	BeforeReady bool          // answered even before this node has caught up with the cluster
	Alone       bool          // answered from local state if no leader is reachable
	NoLease     bool          // nothing in the answer can be revoked, so no lease is needed
	OwnList     bool          // lists what the caller has, and so must show what they did on another node a moment ago
	AnyClock    bool          // it only takes access away, so it is answered even if the node's clock is wrong
	AllowStale  bool          // the caller asks about others, and may accept stale data
	Revokes     bool          // may revoke access, so the response has a receipt; see receipt.go
	AnyOrigin   bool          // scripts of every origin may call it, without cookies
	SameOrigin  bool          // no script of another origin may read it, whatever origins are allowed
	Held        bool          // long polling: excluded from the duration and in-flight metrics
	LogDebug    bool          // log requests at debug level, because they are many and alike

	// ReadOnly lists the response fields that a PUT ignores, so that it accepts the body that GET returned.
	ReadOnly []string

	// Refuse renders errors as a page, for routes that browsers open. Scripts of other origins may not read such a route. If Refuse is nil,
	// errors are JSON.
	Refuse func(*Exchange, error)

	Doc Doc // the rest of the route's description in the OpenAPI document

	// MayEndAccess exempts a request from the default limit if its command only takes access away. The handler then
	// runs beyond the limit too, so it must change nothing before it calls State.Propose with the request's context.
	MayEndAccess bool

	// ChangesNothing marks a POST that only previews or explains, so that GuardsDryRun does not apply to it.
	ChangesNothing bool

	empty emptyGuard // follows from the other fields, and from the other routes
}

// Group holds the path prefix and defaults that several routes share.
type Group struct {
	Path      string
	Auth      authKind
	Limit     limitKind
	BodyLimit int
	NoStore   bool
}

// Of applies the group's prefix and defaults to the routes.
func (g Group) Of(rows []Route) []Route {
	for i := range rows {
		rt := &rows[i]
		rt.Path = g.Path + rt.Path
		rt.Auth, rt.Limit = cmp.Or(rt.Auth, g.Auth), cmp.Or(rt.Limit, g.Limit)
		rt.BodyLimit = cmp.Or(rt.BodyLimit, g.BodyLimit)
		rt.helpDesk = rt.Permission == "" && rt.Action.OpenToHelpDesk()
		rt.Permission = cmp.Or(rt.Permission, rt.Action.Scope())
		rt.NoStore = rt.NoStore || g.NoStore
	}
	return rows
}

// AdmitsHelpDesk tells whether the scope support:users is accepted in place of the route's Permission.
func (rt *Route) AdmitsHelpDesk() bool { return rt.helpDesk }

// methods returns the route's methods. Every GET route also accepts HEAD.
func (rt *Route) methods() []string {
	if rt.Method == fasthttp.MethodGet {
		return []string{fasthttp.MethodGet, fasthttp.MethodHead}
	}
	return []string{rt.Method}
}

// isPage tells whether browsers open the route, or a page of ours calls it.
func (rt *Route) isPage() bool { return rt.Refuse != nil || rt.SameOrigin }

// The routes of requests that match none.
var (
	unknownPath = Route{Path: "unknown", NoLease: true, Handle: Raw(func(*Exchange) error { return NoSuchPath() })}
	wrongMethod = Route{Path: "unknown", NoLease: true}
	unreadable  = Route{Path: "unreadable", NoLease: true}
)

// refuseMethod returns the handler for methods that a path does not support. The Allow header lists exactly the allowed
// methods.
func refuseMethod(allowed []string) handler {
	list := strings.Join(allowed, ", ")
	return func(x *Exchange) error {
		x.HTTP.Response.Header.Set(fasthttp.HeaderAllow, list)
		return iam.Errorf(iam.MethodNotAllowed, "This path does not support this method: the Allow header lists the supported methods.")
	}
}
