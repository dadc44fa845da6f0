package limits

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/bench"
)

// plainWords replace a row's texts at terminals and on the performance page. Pipes and JSON keep the texts of release 0.3.0, because
// scripts may rely on them. Newer rows need no entry.
//
// An empty field keeps the row's text. The detail has a %s for each number in the row's detail, in the same order.
type plainWords struct{ what, against, detail string }

// Baselines and details that several rows share.
const (
	bareHandler     = "a bare HTTP handler"
	repeatedTokens  = "the same load with only 1,000 tokens"
	ordinaryCluster = "a cluster that is not a site"
	fewerSessions   = "a node with 100,000 sessions"
	fewerRevoked    = "a node with 100,000 revocations"
	thirdQuarter    = "the third quarter"

	ratesDetail    = "%s requests per second (baseline: %s)"
	timePart       = "; %s µs of processor time per request (baseline: %s)"
	pollsPart      = ", %s polls for changes (%s bytes each); %s new connections"
	costsDetail    = ratesDetail + timePart
	responseDetail = costsDetail + "; %s bytes per response"
	batchDetail    = "%s requests per second, with 100 tokens each (baseline: %s requests with one token each)" + timePart
	timesDetail    = "%s ms (baseline: %s)"
	p99Detail      = "p99 latency of %s ms (baseline: %s)"
	peakDetail     = "%s MB at the peak (baseline: %s)"
	idleDetail     = "measured %s s after the start"
	quartersDetail = "median size in each quarter of the test: %s, %s, %s and %s MB"
)

// wordsOfRows has the words for each row, by its name.
var wordsOfRows = map[string]plainWords{
	"memory":     {"memory of an idle node", "", "%s nodes, " + idleDetail},
	"memory-10k": {"memory of an idle node with 10,000 users", "", idleDetail},
	"memory-1m":  {"memory of an idle node with 1,000,000 users and 100,000 sessions", "", idleDetail},
	"start-1m":   {"time to start a node with 1,000,000 users", "", ""},

	"introspect":            {"introspection rate with 10,000 tokens; the client uses Basic authentication", bareHandler, responseDetail},
	"introspect-bearer":     {"introspection rate with 10,000 tokens; the client authenticates with a bearer token", bareHandler, responseDetail},
	"forward-auth":          {"rate of a proxy's token checks at /auth/verify, with 10,000 different tokens", bareHandler, responseDetail},
	"introspect-tls":        {"introspection rate over TLS; the client uses Basic authentication", bareHandler, responseDetail},
	"introspect-bearer-tls": {"introspection rate over TLS; the client authenticates with a bearer token", bareHandler, responseDetail},
	"forward-auth-tls":      {"rate of a proxy's token checks at /auth/verify, over TLS", bareHandler, responseDetail},
	"introspect-batch":      {"tokens introspected per second, with 100 tokens in each request", "one token in each request", batchDetail},

	"introspect-million":       {"introspection rate of three nodes with 1,000,000 different tokens", repeatedTokens, costsDetail},
	"forward-auth-million":     {"rate of token checks at /auth/verify on three nodes, with 1,000,000 different tokens", repeatedTokens, costsDetail},
	"memory-million":           {"extra memory that a node uses to check 1,000,000 different tokens", repeatedTokens, peakDetail},
	"introspect-million-tls":   {"introspection rate of three nodes over TLS, with 1,000,000 different tokens", repeatedTokens, costsDetail},
	"forward-auth-million-tls": {"rate of token checks at /auth/verify on three nodes over TLS, with 1,000,000 different tokens", repeatedTokens, costsDetail},
	"memory-million-tls":       {"extra memory that a node uses to check 1,000,000 different tokens over TLS", repeatedTokens, peakDetail},

	"introspect-keys":   {"introspection rate for API keys", "the same load with cached JWTs", costsDetail},
	"forward-auth-keys": {"rate of API key checks at /auth/verify", "the same load with cached JWTs", costsDetail},
	"hit":               {"time to introspect a cached token, without the HTTP request", "", "measured with %s different tokens"},
	"hit-allocations":   {"memory allocations needed to introspect a cached token", "", ""},
	"first-sight":       {"time to check an ES256 token that is not cached yet", "verifying only an ES256 signature", "the baseline takes %s µs"},

	"service-token": {"rate of issuing service tokens (client credentials grant)", bareHandler + " that makes one ES256 signature", costsDetail},
	"refresh": {
		"rate of token refreshes on three nodes, with 64 concurrent requests", bareHandler + " that signs one token and writes to a Raft log",
		ratesDetail + "; %s bytes per Raft log entry",
	},
	"authorize": {
		"rate of authorization requests from signed-out browsers, estimated for a node with two dedicated processors", "",
		"the measured rate is %s requests per second. During that measurement, the node shared its processors with the load generator. " +
			"The requests write nothing to the Raft log",
	},
	"code":       {"processor time to exchange an authorization code, with an RS256 ID token", "a token refresh in the same session", timesDetail},
	"code-es256": {"processor time to exchange an authorization code, with an ES256 ID token", "a token refresh in the same session", timesDetail},
	"passkey":    {"processor time of a passkey sign-in", "a token refresh", timesDetail},
	"login":      {"rate of password sign-ins", "the rate at which the node's processors compute Argon2id hashes", "%s sign-ins per second (baseline: %s hashes)"},

	"storm-latency":    {"p99 latency of introspection while password sign-ins keep all processors busy", "no sign-ins", p99Detail},
	"storm-throughput": {"introspection rate while password sign-ins keep all processors busy", "no sign-ins", p99Detail},
	"flood": {
		"p99 latency of introspection (2,000 requests per second) during a flood of invalid tokens", "no flood",
		p99Detail + "; the node refused %s invalid tokens per second",
	},
	"streams":           {"introspection rate while 1,000 event streams (WebSockets) are open", "no event streams", ratesDetail},
	"groups-introspect": {"introspection rate with 10,000 groups, nested five levels deep", "no groups", ratesDetail},
	"groups-change":     {"time until all nodes confirm a change to a group with 100,000 members", "", "%s of %s nodes confirmed the change"},
	"wrk":               {"introspection rate for one token, measured with Keystone's load generator", "the same rate, measured with the load generator wrk", ratesDetail},
	"binary":            {"size of the keystone binary", "", ""},

	"sessions-refresh":       {"rate of token refreshes, spread across the 1,000,000 active sessions of a node", fewerSessions, ratesDetail},
	"sessions-memory":        {"extra memory of a node with 1,000,000 sessions, not counting memory-mapped files", fewerSessions, peakDetail},
	"revocations-introspect": {"introspection rate of a node with 1,000,000 stored revocations", fewerRevoked, ratesDetail},
	"revocations-revoke":     {"rate of new revocations on a node with 1,000,000 stored revocations", fewerRevoked, ratesDetail},
	"revocations-memory":     {"extra memory of a node with 1,000,000 stored revocations, not counting memory-mapped files", fewerRevoked, peakDetail},

	siteIntrospect: {"introspection rate at a site that is cut off from the center", ordinaryCluster, costsDetail},
	siteRefresh:    {"rate of token refreshes at a site that is cut off from the center", ordinaryCluster, costsDetail},
	siteLogin:      {"rate of password sign-ins at a site that is cut off from the center", ordinaryCluster, costsDetail},
	siteIdle: {
		"daily traffic between the center and an idle site", "",
		"%s renewals of the user data (%s bytes each), %s status reports (%s bytes each)" + pollsPart,
	},
	siteFeed:       {"time to copy 100,000 users to a new site (the first feed)", "", "the feed is a file of %s MB"},
	siteFeedMemory: {"extra memory during the first feed, at the center or the site (whichever needs more)", "", "%s MB at the center, %s MB at the site"},
	siteChange:     {"traffic between the center and a site when one of 100,000 users changes", "", "sum of both directions, including the site's report to the center"},
	siteDisable:    {"time from disabling a user at the center until a site refuses the user's token", "", "the center uses %s s of processor time per change"},
	siteCenter: {
		"introspection rate at a center with 1,000 idle sites", "a center without sites",
		costsDetail + ". Each site adds %s kB to the center's memory. The center uses %s ms of processor time to answer a site's poll. " +
			"Changing a user uses %s ms of processor time if the user belongs to no site, and %s ms if the user belongs to one site. Changing a group uses %s ms",
	},

	"soak-memory": {"memory of a node in the last quarter of the soak test", thirdQuarter, quartersDetail},
	"soak-log":    {"size of the Raft log file in the last quarter of the soak test", thirdQuarter, quartersDetail},
	"soak-rest":   {"size of the stored data in the last quarter of the soak test, not counting revocations", thirdQuarter, quartersDetail},
	"soak-state": {
		"growth of the stored data divided by the number of new revocations. Both are measured over the last 40 % of the soak test", "",
		quartersDetail + "; at the end, the database holds %s revocations of %s bytes each",
	},
}

// wordsOfComparisons has the words for the rows that compare two builds.
var wordsOfComparisons = map[string]plainWords{
	"introspect":         {wordsOfRows["introspect"].what, "", costsDetail},
	"introspect-bearer":  {wordsOfRows["introspect-bearer"].what, "", costsDetail},
	"forward-auth":       {wordsOfRows["forward-auth"].what, "", costsDetail},
	"introspect-batch":   {"introspection rate with 100 tokens in each request", "", costsDetail},
	"introspect-million": {wordsOfRows["introspect-million"].what, "", costsDetail},
	"verify":             {"rate of requests for a user's own profile, with a bearer token", "", costsDetail},
	"service-token":      {wordsOfRows["service-token"].what, "", costsDetail},
	"refresh":            {"rate of token refreshes on three nodes", "", costsDetail},
	"login":              {wordsOfRows["login"].what, "", costsDetail},
}

// wordsOfCurves has the title and the axis labels for each curve, by its name.
var wordsOfCurves = map[string]struct{ title, x, y string }{
	"tokens":  {"Introspection rate by number of different tokens", "number of different tokens", "introspections per second"},
	"lookups": {"Rate of profile requests by number of users", "number of users", "profile requests per second"},
	"logins":  {"Sign-in rate by number of users", "number of users", "sign-ins per second"},
	"writes":  {"Refresh rate by number of concurrent requests", "concurrent requests", "refreshes per second"},
}

// ForPeople returns the curve with the texts that terminals and charts show.
func (c *Curve) ForPeople() Curve {
	plain, words := *c, wordsOfCurves[c.Name]
	plain.Title, plain.X, plain.Y = cmp.Or(words.title, c.Title), cmp.Or(words.x, c.X), cmp.Or(words.y, c.Y)
	return plain
}

func (r *Row) comparesBuilds() bool { return r.Against == otherBuild }

// ForPeople returns a row of a run with these options, with the texts that terminals and the performance page show.
func (o Options) ForPeople(r Row) Row {
	words := wordsOfRows[r.Name]
	if r.comparesBuilds() {
		words = wordsOfComparisons[r.Name]
	}
	r.What, r.Against = o.withTokens(cmp.Or(words.what, r.What)), cmp.Or(words.against, r.Against)
	r.Detail = rewordDetail(r.Detail, words.detail)
	if r.Verdict == Nearly {
		r.Verdict = nearlyForPeople
	}
	return r
}

const nearlyForPeople = "the median missed the target; the best round met it"

// numberInDetail does not match the 99 of "p99".
var numberInDetail = regexp.MustCompile(`-?\b\d+(\.\d+)?`)

// rewordDetail puts the numbers of a detail into a format. Two parts are optional: only Linux reports processor time, and a short run
// measures no poll. If the numbers fit no variant of the format, the detail stays as it is.
func rewordDetail(detail, format string) string {
	if detail == "" || format == "" {
		return detail
	}
	var numbers []any
	for _, number := range numberInDetail.FindAllString(detail, -1) {
		numbers = append(numbers, number)
	}
	withoutTime, withoutPolls := strings.Replace(format, timePart, "", 1), strings.Replace(format, pollsPart, "; polls were not measured", 1)
	for _, variant := range []string{format, withoutTime, withoutPolls} {
		if len(numbers) == strings.Count(variant, "%s") {
			return fmt.Sprintf(variant, numbers...)
		}
	}
	return detail
}

// describeKinds lists the errors and wrong answers of an operation, such as "12 × timed out".
func describeKinds(o bench.Operation) string {
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(o.Kinds)) {
		parts = append(parts, fmt.Sprintf("%d × %s", o.Kinds[kind], bench.ForPeople(kind)))
	}
	return strings.Join(parts, ", ")
}
