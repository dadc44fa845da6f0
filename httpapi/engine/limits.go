package engine

import (
	"slices"
	"strconv"
	"time"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/crypto/secret"
	"github.com/keystone-auth/keystone/internal/crypto/token"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/protocol/oauth"
	"github.com/keystone-auth/keystone/internal/ratelimit"
	"github.com/keystone-auth/keystone/internal/ratelimit/quorum"
	"github.com/keystone-auth/keystone/internal/state"
	"github.com/keystone-auth/keystone/store"
)

// limitKind names the limit of a route.
type limitKind uint8

// The kinds of rate limit that a route can have.
const (
	Unlimited       limitKind = iota
	LimitAPI                  // by caller
	LimitRegister             // by address
	LimitByGrant              // login, refresh or service token: the handler knows which
	LimitByClient             // the calling client's own limit, which the handler applies
	LimitMail                 // by address: the request sends a message
	LimitPassword             // by user: the request tries a password
	LimitPage                 // by address: a login is several pages, and many people may share an address
	LimitRefused              // by address, and only for invalid credentials: a page is dozens of requests
	LimitAPIOrCheck           // LimitAPI, except for a user's valid token: gateways check tokens this way
)

// admit counts a request toward all of the limits or none, and refuses it if one is exceeded. Either way, the response headers describe the
// limit that is closest to running out.
func (x *Exchange) admit(caller string, limits ...ratelimit.Limit) error {
	if x.server.Limiter == nil || x.Operator {
		return nil
	}
	return x.applyAdmission(x.server.Limiter.Admit(caller, limits...))
}

// waive is admit for a request that neither counts nor is refused. The response still has the headers, which programs may read.
func (x *Exchange) waive(caller string, limits ...ratelimit.Limit) error {
	if !x.Operator {
		x.limitHeaders(x.server.Limiter.Look(caller, limits...))
	}
	return nil
}

// waiveHere is waive without asking other nodes, which would cost more than a token check.
func (x *Exchange) waiveHere(caller string, limits ...ratelimit.Limit) error {
	if x.server.Limiter != nil && !x.Operator {
		x.limitHeaders(x.server.Limiter.LookHere(caller, limits...))
	}
	return nil
}

// isTokenCheck tells whether the request gets the exception of LimitAPIOrCheck.
func (x *Exchange) isTokenCheck() bool {
	if x.Route.Limit != LimitAPIOrCheck {
		return false
	}
	_, isPerson := x.Caller.User()
	return isPerson && slices.Contains(x.Caller.Claims.Scope, iam.ScopeOpenID)
}

func (x *Exchange) applyAdmission(a quorum.Admission) error {
	x.admissions = append(x.admissions, a)
	x.limitHeaders(a)
	return a.Refusal()
}

func (x *Exchange) limitHeaders(a quorum.Admission) {
	if a.Limit == 0 {
		return
	}
	h := &x.HTTP.Response.Header
	h.Set("X-RateLimit-Limit", strconv.Itoa(a.Limit))
	h.Set("X-RateLimit-Remaining", strconv.Itoa(a.Remaining))
	h.Set("X-RateLimit-Reset", strconv.FormatInt(a.ResetAt.Add(time.Second-time.Microsecond).Unix(), 10))
}

// admitRoute counts a request under the limit that its route names.
func (x *Exchange) admitRoute() error { return x.admitRouteAs(x.endsAccess()) }

func (x *Exchange) admitRouteAs(endsAccess bool) error {
	if x.exemptsRoute() {
		return nil
	}

	switch x.Route.Limit {
	case LimitAPI, LimitAPIOrCheck:
		if x.server.hasOwnLimit(x.Caller) { // it replaces the general limit
			return x.admitOwn()
		}
		limit := x.server.Limits().API
		admit := x.admitterFor(limit, endsAccess)
		if x.isTokenCheck() && limit.MakesExceptions() {
			admit = x.waiveHere
		}
		if x.Route.Revokes && (x.Caller.Claims != nil || x.Caller.Client != nil) { // no other traffic may hold up a logout or a lock-down
			limit = limit.Named("revocations")
		}
		if x.fromConsole() {
			limit = forPages(limit, "console "+limit.Name)
		}
		return admit(x.limitKey(), limit)
	case LimitPage:
		limit := x.server.Limits().API
		admit := x.admitterFor(limit, endsAccess)
		return admit(ratelimit.AddressKey(x.ip()), forPages(limit, "pages"))
	case LimitRegister:
		return x.admit(ratelimit.AddressKey(x.ip()), x.server.Limits().Register)
	case LimitMail:
		return x.admit(ratelimit.AddressKey(x.ip()), x.server.Limits().Mail)
	case LimitPassword:
		limit := x.server.Limits().Login
		admit := x.admitterFor(limit, false)
		return admit(x.limitKey(), limit)
	}
	return nil
}

// admitterFor chooses how a setting's limit applies to the request.
func (x *Exchange) admitterFor(setting ratelimit.Limit, endsAccess bool) func(string, ...ratelimit.Limit) error {
	switch {
	case x.server.Limiter == nil || x.Operator || !setting.MakesExceptions():
		return x.admit
	case endsAccess:
		return x.waive
	case x.tokenEnded: // the caller guesses nothing, and renews the token only after a 401
		return x.waive
	case x.Route.MayEndAccess && (x.Caller.Claims != nil || x.Caller.IsDirectory()):
		return x.admitPending
	}
	return x.admit
}

// requestsPerPage multiplies the API limit for browsers, because one click causes several requests.
const requestsPerPage = 10

func forPages(limit ratelimit.Limit, name string) ratelimit.Limit {
	limit.Count *= requestsPerPage
	return limit.Named(name)
}

// AdmitPage applies LimitPage to a request whose route has no limit, because only some of its requests are costly.
func (x *Exchange) AdmitPage() error {
	if x.server.Limiter == nil {
		return nil
	}
	return x.admit(ratelimit.AddressKey(x.ip()), forPages(x.server.Limits().API, "pages"))
}

// fromConsole tells whether the caller is the administration console. Only its sessions have a browser and no client.
func (x *Exchange) fromConsole() bool {
	claims := x.Caller.Claims
	if x.server.Limiter == nil || x.Route.Permission == "" || claims == nil || claims.ClientID != "" {
		return false
	}
	session, known, err := state.Get(x.server.State, func(r *store.Reader) (iam.Session, bool) { return r.Session(claims.SessionID) })
	return err == nil && known && !session.Browser.IsZero()
}

// AdmitForm applies the matching API limit, LimitRegister or LimitMail, to a form on a hosted page. Call settle with the outcome, so that
// validation errors don't count.
func (x *Exchange) AdmitForm(kind limitKind) (settle func(error), err error) {
	limiter := x.server.Limiter
	if limiter == nil || x.Operator {
		return func(error) {}, nil
	}

	most := x.server.Limits().Register
	if kind == LimitMail {
		most = x.server.Limits().Mail
	}

	admission := limiter.Admit(ratelimit.AddressKey(x.ip()), most)
	return func(outcome error) {
		if iam.CodeOf(outcome) == iam.ValidationError || (kind == LimitRegister && x.excusesRegistration(outcome)) {
			limiter.Refund(admission)
		}
	}, x.applyAdmission(admission)
}

// SettleRegistration keeps a refused request to a route with LimitRegister from counting as a registration.
func (x *Exchange) SettleRegistration(outcome error) {
	if len(x.admissions) > 0 && x.excusesRegistration(outcome) {
		for _, admission := range x.admissions {
			x.server.Limiter.Refund(admission)
		}
	}
}

// refusalsPerRegistration multiplies the limit on registrations for refused attempts. Those need a limit too, because
// each tells whether a name has an account.
const refusalsPerRegistration = 10

// excusesRegistration counts a refused registration under its own limit, and tells whether that limit had room.
func (x *Exchange) excusesRegistration(outcome error) bool {
	if code := iam.CodeOf(outcome); code != iam.Conflict && code != iam.ValidationError {
		return false
	}

	limit := x.server.Limits().Register.Named("refused registrations")
	limit.Count *= refusalsPerRegistration
	return x.server.Limiter.Admit(ratelimit.AddressKey(x.ip()), limit).Allowed
}

// limitKey identifies the caller for rate limits: by client, else by user, else by address.
func (x *Exchange) limitKey() string {
	switch c := x.Caller; {
	case c.Client != nil && c.Client.Type == iam.Public: // it runs on many people's devices, and anybody can use its name
		return "client " + c.Client.ClientID + " " + ratelimit.AddressKey(x.ip())
	case c.Client != nil:
		return "client " + c.Client.ClientID
	case c.Claims != nil && c.Claims.Type == token.TypeService:
		return "client " + c.Claims.Subject
	case c.Claims != nil:
		return "user " + c.Claims.Subject
	}
	return ratelimit.AddressKey(x.ip())
}

// admitRefresh limits refreshes by session, so that neither the people behind one address nor the devices of a person
// share a limit. Only rotations count: tabs and threads that repeat one refresh all get its answer. Valid tokens of the
// previous system are counted by user.
func (x *Exchange) admitRefresh(r *oauth.Request) error {
	s := x.server
	if s.Limiter == nil || x.Operator {
		return nil
	}

	limits := s.Limits()
	if limits.Refresh.Off() {
		return nil
	}

	presented, err := token.ParseRefreshToken(r.RefreshToken)
	if err != nil {
		if old, err := s.View.Keys().VerifyLegacyRefresh(r.RefreshToken, token.Expect{Issuer: s.View.Issuer(), Now: s.Now()}); err == nil {
			return x.admit("user "+old.User.String(), limits.Refresh)
		}
		return x.admitWithoutSession(token.UnverifiedClaims(r.RefreshToken) != nil, limits.Refresh)
	}

	ctx, cancel := x.RequestContext()
	defer cancel()

	session, known, err := state.Find(ctx, s.State, func(r *store.Reader) (iam.Session, bool) { return r.Session(presented.Session()) })
	if err != nil {
		return err
	}
	if !known || !sameDigest(session.Family, presented.Family()) {
		return x.admitWithoutSession(true, limits.Refresh)
	}
	if x.exemptsUser(session.UserID) {
		return nil
	}

	caller := "session " + session.ID.String()
	requests := limits.Refresh.Named("refresh requests")
	requests.Count *= requestsPerRefresh
	look := x.limitRotations(r, session, limits.Refresh)
	if !sameDigest(session.Previous, presented.Digest()) {
		if err := x.applyAdmission(look()); err != nil {
			return err
		}
	}

	// The log counts the rotations exactly. This count only keeps a loop from filling the log, so each node has its own.
	return x.applyAdmission(s.Limiter.AdmitHere(caller, requests))
}

// admitWithoutSession counts a refresh by address. The default limit spares whatever looks like a token, ours or the previous system's:
// every session ends with a refused refresh, and the application needs that answer to start a new sign-in.
func (x *Exchange) admitWithoutSession(looksLikeToken bool, limit ratelimit.Limit) error {
	caller := ratelimit.AddressKey(x.ip())
	if looksLikeToken && limit.IsDefault() {
		return x.waive(caller, limit)
	}
	return x.admit(caller, limit)
}

// limitRotations sets up the request to count its rotation, and returns a function that checks the limit without
// counting. The session's row holds the count.
func (x *Exchange) limitRotations(r *oauth.Request, session iam.Session, limit ratelimit.Limit) (look func() quorum.Admission) {
	s := x.server
	rate := iam.Rate{Count: int64(limit.Count), Milliseconds: limit.Per.Milliseconds()}

	describe := func(recent iam.RateWindow) quorum.Admission {
		now := s.Now()
		remaining, wait := recent.Room(rate, now)
		return quorum.Admission{Rule: limit, Decision: ratelimit.Decision{
			Allowed:    remaining > 0,
			Limit:      limit.Count,
			Remaining:  int(remaining),
			ResetAt:    recent.EmptyAt(rate, now),
			RetryAfter: max(wait, time.Microsecond),
		}}
	}

	r.RefreshLimit = rate
	r.CountRotation = func(rotation fsm.Rotation) error {
		admission := describe(rotation.Session.RecentRotations)
		admission.Allowed = !rotation.Limited
		return x.applyAdmission(admission)
	}
	return func() quorum.Admission { return describe(session.RecentRotations) }
}

// requestsPerRefresh is how many requests a session may send to one node for each rotation that it is allowed.
const requestsPerRefresh = 10

// AdmitIntrospection applies the client's own rate limits, if it has any.
func (x *Exchange) AdmitIntrospection() error {
	return x.admitOwn()
}

// sameDigest compares two digests in constant time.
func sameDigest(a, b []byte) bool {
	return len(a) == len(secret.Digest{}) && secret.Digest(a).Equal(b)
}
