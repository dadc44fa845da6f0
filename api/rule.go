package api

import "strings"

// Values of the field "rule" in errors, field problems and import notes. Later releases may add more.
const (
	RuleTaken              = "taken"                 // another resource has the name, address or id
	RuleDuplicate          = "duplicate"             // an earlier row of the same file has the value
	RuleEndpointScope      = "endpoint_scope"        // the token lacks the scope that every call of the endpoint needs
	RuleClockWrong         = "clock_wrong"           // the node's clock is wrong, so it accepts administration only on its own machine
	RuleBusy               = "busy"                  // the node is overloaded: send the request again after Retry-After
	RuleNotStarted         = "not_started"           // the node could not begin an administrator's request, and has changed nothing
	RuleNoEndpoint         = "no_endpoint"           // the node serves nothing at the path
	RuleMaxMembership      = "max_membership"        // a membership would last longer than its group allows
	RuleLockedDown         = "locked_down"           // only a recovery or a false alarm ends a lock-down
	RuleProtected          = "protected"             // an imported row would join a protected role or group
	RuleSecondList         = "second_list"           // a difference was skipped, because the user belongs to another file's import
	RuleSkippedRemoval     = "skipped_removal"       // a file with few of the import's people has not taken a role or group away
	RuleEmpty              = "empty"                 // a value that selects or limits is empty
	RuleUnknownResource    = "unknown_resource"      // the resource in the path does not exist
	RuleUnknownRole        = "unknown_role"          // no role has the name or id
	RuleUnknownGroup       = "unknown_group"         // no group has the name or id
	RuleUnknownScope       = "unknown_scope"         // no scope has the name or id
	RuleUnknownRoleOrGroup = "unknown_role_or_group" // in the access rules of an imported client
)

const unknownPrefix = "unknown_"

// UnknownKind returns the kind of resource that a rule such as unknown_site_profile reports as missing: "site profile". It returns "" for
// other rules.
func UnknownKind(rule string) string {
	if kind, found := strings.CutPrefix(rule, unknownPrefix); found {
		return strings.ReplaceAll(kind, "_", " ")
	}
	return ""
}
