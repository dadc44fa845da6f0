package iam

import (
	"errors"
	"strings"
)

// Rule tells refusals with the same Code apart, so that no program has to read a message. Rules are public API: a released one keeps
// its name and its meaning.
type Rule string

// The rules for what people enter when they register or choose a password.
const (
	RuleUsername       Rule = "username"
	RuleEmail          Rule = "email"
	RulePhone          Rule = "phone"
	RuleCountry        Rule = "country" // of a phone number
	RuleTaken          Rule = "taken"
	RuleProviderDomain Rule = "provider_domain" // the address belongs to an identity provider
	RuleMinLength      Rule = "min_length"
	RuleMaxLength      Rule = "max_length"
	RuleUpper          Rule = "upper"
	RuleLower          Rule = "lower"
	RuleDigit          Rule = "digit"
	RuleSpecial        Rule = "special"
	RuleNameInPassword Rule = "name_in_password"
	RuleCommon         Rule = "common"
	RuleKeyboard       Rule = "keyboard"
	RuleReused         Rule = "reused"
)

// The rules of other refusals.
const (
	RuleDuplicate     Rule = "duplicate"      // an earlier row of the same file has the value
	RuleEndpointScope Rule = "endpoint_scope" // the token lacks the scope that every call of the endpoint needs
	RuleClockWrong    Rule = "clock_wrong"    // the node can't tell whether an administrator's token has expired
	RuleBusy          Rule = "busy"           // the node had no time for the request, and has changed nothing
	RuleNotStarted    Rule = "not_started"    // the node could not begin an administrator's request, and has changed nothing
	RuleNoEndpoint    Rule = "no_endpoint"    // the node serves nothing at the path
	RuleLockedDown    Rule = "locked_down"    // only a recovery or a false alarm ends a lock-down
	RuleEmpty         Rule = "empty"          // a value that selects or limits is empty
	RuleNewerFormat   Rule = "newer_format"   // a later release wrote the file
	RuleMaxMembership Rule = "max_membership" // a membership would last longer than its group allows

	RuleSecondList     Rule = "second_list"     // a difference was skipped, because the user belongs to another import
	RuleSkippedRemoval Rule = "skipped_removal" // a file with few of the import's people has taken no membership away
)

// RuleUnknown is the rule for a name or id that no resource of a kind has, such as unknown_role or unknown_api_key.
func RuleUnknown(kind string) Rule {
	return Rule("unknown_" + strings.ReplaceAll(strings.ToLower(kind), " ", "_"))
}

// NoSuch is the refusal of a request about a resource that does not exist.
func NoSuch(kind string) *Error {
	return Errorf(NotFound, "There is no such %s.", kind).Breaks(RuleUnknown(kind))
}

// UnknownReference is the ValidationError for a field that refers to a resource that does not exist.
func UnknownReference(field, kind string) *Error {
	return Invalid(field, "names a %s that does not exist", kind).Breaks(RuleUnknown(kind))
}

// Breaks sets the rule of all fields of a ValidationError, or else of the refusal and its fields. It returns e.
func (e *Error) Breaks(rule Rule) *Error {
	if e.Code != ValidationError || len(e.Fields) == 0 {
		e.Rule = rule
	}
	for i := range e.Fields {
		e.Fields[i].Rule = rule
	}
	return e
}

// RuleOf returns the rule of an *Error in err's chain, or else that of its first field. It returns "" for other errors.
func RuleOf(err error) Rule {
	e, isRefusal := errors.AsType[*Error](err)
	switch {
	case !isRefusal:
		return ""
	case e.Rule == "" && len(e.Fields) > 0:
		return e.Fields[0].Rule
	}
	return e.Rule
}
