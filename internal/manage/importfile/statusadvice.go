package importfile

import (
	"regexp"
	"strings"

	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// The advice about an unknown column must not offer a field that reverses the column. As expires_at, the end of a
// lockout would let in the people who are locked out, and nobody afterward.

var fieldMeanings = map[string]string{
	fieldActive:     "the person is disabled if the value is no",
	fieldDisabled:   "the person is disabled if the value is yes or any time",
	fieldBlockEnd:   "the person is disabled until that time",
	fieldValidFrom:  "the person is disabled before that time",
	fieldExpires:    "the person can sign in until that time, and not afterward",
	fieldMustChange: "the person must choose a new password if the value is yes",
}

// These match a name as plainHeader returns it.
var (
	blockName = regexp.MustCompile(`lock|ban|suspen|disab|deactiv|inactiv|frozen|barred|denied|restrict|quarant|sperr`)
	endName   = regexp.MustCompile(`(ends?|to|bis)(date|time|at|on)?(utc)?$|until|till|thr(u|ough)|expir|notafter|unlock`)
	startName = regexp.MustCompile(`from|start|notbefore`)
	leaveName = regexp.MustCompile(`terminat|leav|exit|departure|last(working)?day|offboard|retire|austritt`)
)

// fittingFields returns the fields that keep out the people whom a column of this name seems to keep out.
func (d doubt) fittingFields() []string {
	name := plainHeader(d.name)
	isBlock, isEnd := blockName.MatchString(name), endName.MatchString(name)

	switch {
	case d.kind == accountstate.PasswordRule:
		return []string{fieldMustChange, fieldDisabled}
	case isBlock && isEnd:
		return []string{fieldBlockEnd, fieldDisabled}
	case !d.isTime:
		return []string{fieldDisabled, fieldActive}
	case isBlock:
		return []string{fieldDisabled}
	case startName.MatchString(name):
		return []string{fieldValidFrom}
	case isEnd || leaveName.MatchString(name):
		return []string{fieldExpires, fieldDisabled}
	}
	return []string{fieldDisabled}
}

// advice says what to do with the column.
func (d doubt) advice() string {
	if advice, found := doubtAdvice[d.kind]; found {
		return advice
	}

	var offers []string
	for _, field := range d.fittingFields() {
		offers = append(offers, field+" ("+fieldMeanings[field]+")")
	}
	return "Map it to " + strings.Join(offers, " or to ")
}
