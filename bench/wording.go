package bench

import (
	"cmp"
	"fmt"
)

// Kinds of wrong answers. They are keys in the JSON report, so they never change.
const (
	kindWronglyActive   = "active, and it is dead"
	kindWronglyInactive = "inactive, and it is alive"
)

const kindTimedOut = "timed out"

var wrongAnswers = map[string]string{
	kindWronglyActive:   "an invalid token was reported as active",
	kindWronglyInactive: "a valid token was reported as inactive",
}

// Describe explains a verdict or a kind of wrong answer, which are codes in the JSON report. Other texts stay as they are.
func Describe(text string) string {
	if text == Same {
		return "no clear difference"
	}
	if described, isWrong := wrongAnswers[text]; isWrong {
		return "wrong answer: " + described
	}
	return text
}

// DescribeKind words a kind of error or wrong answer for a sentence that already says that something went wrong.
func DescribeKind(kind string) string { return cmp.Or(wrongAnswers[kind], kind) }

// Notes of a report.
const (
	noteRevoke     = "The rate counts tokens. Each token needs three requests: one to issue it, one to revoke it and one to introspect it."
	noteSearch     = "The highest rate with a p99 latency of at most %s was %s requests per second. The rounds ran at that rate."
	noteBottleneck = "The load generator was the bottleneck: it used %s of its machine's processor time. Run it on a larger machine, or on several machines."
	noteShared     = "The load generator ran on the same machine as a node, and the processors were fully busy. " +
		"The load generator caused %s of that load. On a machine of its own, the node would handle more requests."
	noteBusy   = "The load generator's machine was fully busy, partly with other programs. The measured rates may be too low."
	noteExempt = "Rate limits were turned off for this run, so the results do not include the overhead of rate limiting."
	noteWrong  = "The server gave wrong answers, such as reporting a revoked token as active. This is a bug in the server."

	noteFewerConnections = "The ramp-up stopped at %s, because requests became slow or failed. To choose the number yourself, use --connections."
	noteInAnalytics      = "The analytics count this run's sign-ins. To keep them out, you need the scope admin:cluster."
	noteFewTargets       = "The cluster has %d running nodes, but the load went to only %d. Unless you named a load balancer, list all nodes in --url."
	noteNodesDown        = "The test ran on only %d of the cluster's %d nodes. To see why, run: keystone cluster status"
	noteServiceChecks    = "The token checks used a service's tokens. People's tokens cost more time and memory. To test those, add --people."
	noteRefreshes        = "Your load includes %s refreshes per second for the active people: one each per lifetime of an access token."
	noteOtherPrograms    = "Other programs kept this machine's processors busy, so the limit may be too low. Stop them, and run the test again."
	noteStall            = "The failure at %s of your load does not count, because a higher load passed. A short stall can fail any step."
	noteShortSteps       = "Steps of under two seconds are too short to show a cluster's capacity, so keystone bench compare refuses this report."
	noteStopped          = "%s went away during the test."
	noteSizedOnNode      = "The load generator shared a machine with a node, and used up to %s of its processors."
)

// Texts of a test with people.
const (
	noticeOfPeople = "The test creates a user for each person that it signs in. They get no mail, and are deleted afterward, also after Ctrl-C.\n" +
		"Their audit entries stay, and so does a revocation for each, for a day. Webhooks, sites and backups can see the users.\n" +
		"For more than a few thousand people, use a trial cluster."
	adviceNoCacheSize = "The size of a node's token cache could not be read. If the metrics need a token, set KEYSTONE_METRICS_TOKEN. " +
		"In --url, list the nodes and not a proxy."
)

// Warnings of a comparison.
const (
	warningOnlyOne  = "Operations that appear only in the %s report were not compared: %s."
	warningOneRound = "The %s report has fewer than two rounds, so it does not show how much the results vary."
	warningWrong    = "In the %s report, the server gave wrong answers (%s in total). This is a bug in the server."
	warningErrors   = "In the %s report, %s of the requests failed or could not be sent."
	warningDiffers  = "The %s differs: %s in the first report, %s in the second."

	noteLatencies   = "The latencies are those at 100 % of your load. They are not judged."
	noteLowerBound  = "In the %s report, the capacity is only a lower bound, because the test ended before the cluster reached its limit."
	noteOneFailover = "Only one of the tests had --stop-node, so its verdict is the stricter one."

	placeShared = "shared with a node"
	placeOwn    = "not shared"
)

func wholePercent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }
