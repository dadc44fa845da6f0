package engine

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/lease"
)

// Headers that request a consistency level and report how stale a response is.
const (
	HeaderConsistency = "Keystone-Consistency"
	HeaderStaleness   = "Keystone-Staleness-Ms"
	HeaderFeedAge     = "Keystone-Feed-Age" // at a site: seconds since the center created the applied feed
	maxStaleness      = time.Hour           // the maximum staleness a caller may allow; few tokens live longer
)

// awaitReadable waits until this node may answer from its own state. It must run before any read, including
// authentication, or a lagging node could accept a revoked token.
func (x *Exchange) awaitReadable() error {
	if x.Route.NoLease || (x.Route.BeforeReady && (x.Route.Auth == Anyone || x.Operator)) {
		x.Now = x.server.Now()
		return nil
	}

	wanted, err := x.consistency()
	if err != nil {
		return err
	}

	alone := x.Route.Alone && wanted.Level == lease.Leased
	if alone {
		// These routes only report node status, and are needed most when there is no quorum. Keeping them available to operators is worth
		// accepting a token that was just revoked.
		wanted.Level = lease.Local
	}

	reading, err := x.server.State.AwaitReadable(x.Context(), wanted)
	if err != nil && alone {
		x.Now = x.server.Now()
		return nil
	}
	if err != nil {
		return err
	}

	x.index = reading.Index
	if reading.Day != 0 { // a wrong local clock could make expired tokens valid again
		x.Now = iam.Time(0).Add(reading.Day)
	}
	if term := x.server.View.FeedTerm(); term != nil {
		x.HTTP.Response.Header.SetBytesV(HeaderFeedAge, appendFeedAge(nil, term, x.Now))
	}

	x.caughtUp = wanted.Level == lease.Strict
	x.reportStaleness(reading.Staleness)
	return nil
}

// awaitLatest lets administrators, and people who list what they have, see every confirmed change. It runs after
// authentication, so that strangers can't make this node ask the leader.
func (x *Exchange) awaitLatest() error {
	if x.caughtUp || !x.Route.showsLatest() {
		return nil
	}

	reading, err := x.server.State.AwaitLatest(x.Context())
	if err != nil {
		return err
	}

	x.caughtUp = reading.Staleness == 0
	x.Reflects(x.server.Cluster.Applied())
	x.reportStaleness(reading.Staleness)
	return nil
}

// showsLatest leaves out the cluster's status, which is needed most when no leader answers.
func (rt *Route) showsLatest() bool {
	onlyReads := rt.Method == fasthttp.MethodGet || rt.ChangesNothing
	isAboutNode := rt.Alone || rt.BeforeReady || rt.NoLease
	return rt.OwnList || (onlyReads && rt.isAdministration() && !isAboutNode)
}

func (x *Exchange) reportStaleness(staleness time.Duration) {
	if staleness > 0 {
		milliseconds := (staleness + time.Millisecond - 1) / time.Millisecond
		x.HTTP.Response.Header.Set(HeaderStaleness, strconv.FormatInt(int64(milliseconds), 10))
	}
}

// appendFeedAge appends the value of HeaderFeedAge.
func appendFeedAge(b []byte, term *iam.FeedTerm, now iam.Time) []byte {
	return strconv.AppendInt(b, int64(max(0, now.Sub(term.AsOf))/time.Second), 10)
}

// consistency returns the requested consistency level. Stale reads are only for callers that ask about others and authenticate with client
// credentials. A caller with an access token could use them to evade its own revocation.
func (x *Exchange) consistency() (lease.Consistency, error) {
	text := x.HTTP.Request.Header.Peek(HeaderConsistency)
	if len(text) == 0 {
		return lease.Consistency{}, nil
	}

	c, ok := parseConsistency(string(text))
	if !ok {
		return c, iam.Errorf(iam.InvalidRequest, "The Keystone-Consistency header must be \"strict\", \"local\" or \"bounded; ms=N\", where N is a whole number up to 3600000.")
	}
	if c.Level != lease.Strict && !x.Route.AllowStale {
		return c, iam.Errorf(iam.InvalidRequest, "This endpoint accepts only the value strict in the Keystone-Consistency header. Send that value, or leave the header out. "+
			"The values local and bounded work only for token introspection and permission checks.")
	}

	scheme, _, _ := bytes.Cut(x.HTTP.Request.Header.Peek(fasthttp.HeaderAuthorization), []byte(" "))
	if c.Level != lease.Strict && isTokenScheme(scheme) {
		return c, iam.Errorf(iam.InvalidRequest, "The Keystone-Consistency values \"local\" and \"bounded\" allow outdated data, which could hide that your own access token was revoked. "+
			"Leave the header out, or authenticate with client credentials instead.")
	}
	return c, nil
}

// parseConsistency reads the header, which is a token with a parameter (RFC 9651 §3.3.4).
func parseConsistency(text string) (c lease.Consistency, ok bool) {
	level, parameter, bounded := strings.Cut(strings.TrimSpace(text), ";")
	switch strings.ToLower(strings.TrimSpace(level)) {
	case "strict":
		return lease.Consistency{Level: lease.Strict}, !bounded
	case "local":
		return lease.Consistency{Level: lease.Local}, !bounded
	case "bounded":
		digits, found := strings.CutPrefix(strings.ToLower(strings.TrimSpace(parameter)), "ms=")
		ms, err := strconv.ParseUint(digits, 10, 32)
		within := time.Duration(ms) * time.Millisecond
		return lease.Consistency{Level: lease.Bounded, Within: within}, found && err == nil && within <= maxStaleness
	}
	return c, false
}
