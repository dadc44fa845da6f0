package mapping

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/internal/text/lazyregexp"
	"github.com/keystone-auth/keystone/internal/text/textfile"
)

// The answers that a decision can have beside the access rules.
const (
	answerUndecided     = "undecided"
	AnswerRoles         = "roles"
	AnswerSeparateRoles = "separate_roles"
	AnswerGroups        = "groups"
	AnswerApp           = "authenticator_app"
	AnswerKeys          = "api_keys"
)

// AnswerMeanings explains each answer to the person who chooses.
var AnswerMeanings = map[string]string{ //nolint:gosec // explanations, not passwords
	Blocked:             "users can't sign in if it is true or set",
	Allowed:             "users can't sign in if it is false or empty",
	Deleted:             "users count as deleted if it is true or set",
	Verified:            "the email address is verified only if it is true or set",
	BlockedUntil:        "it is the time at which a block ends",
	ValidFrom:           "it is the time at which access begins",
	ValidUntil:          "it is the time at which access ends",
	PasswordUntil:       "users must choose a new password if this time has passed",
	MustChange:          "these users must choose a new password",
	SecondFactor:        "these users can't sign in with the password alone, and need a setup code",
	AnswerApp:           "it is the key of an authenticator app, in Base32 and not encrypted",
	AnswerRoles:         "import as roles that count everywhere",
	AnswerSeparateRoles: "import a role without scopes for each place, such as owner:team-7",
	AnswerGroups:        "import as groups",
	AnswerKeys:          "import as the API keys of services",
	Ignored:             "leave it out",
}

// SaltAnswer matches the answers that say how an application hashes passwords.
var SaltAnswer = lazyregexp.New(`^(pbkdf2|pbkdf2-sha(1|256|512)-[1-9]\d{0,6}|(md5|sha1|sha256|sha512)-password-(hex)?salt|(md5|sha1)-salt-password)$`)

// Decision says what a table, a column or a setting of the source means: an access rule, or that it gives roles or groups.
type Decision Access

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *Decision) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind == yaml.SequenceNode && len(node.Content) > 0 {
		return node.Decode(&d.Values)
	}
	if d.Rule = node.Value; AnswerMeanings[d.Rule] == "" && d.Rule != answerUndecided && !SaltAnswer.MatchString(d.Rule) {
		return errUnknownAnswer
	}
	return nil
}

// String returns the decision as it is written in a mapping.
func (d Decision) String() string {
	if d.Rule != OneOf {
		return d.Rule
	}
	values := make([]string, len(d.Values))
	for i, value := range d.Values {
		values[i] = InlineText(value)
	}
	return "[" + strings.Join(values, ", ") + "]"
}

var errUnknownAnswer = errors.New("an answer must be a list of the values that allow access, such as [active], or one of these words: " +
	strings.Join(slices.Sorted(maps.Keys(AnswerMeanings)), ", "))

// ParseDecision reads an answer as a person types it.
func ParseDecision(text string) (d Decision, err error) {
	if yaml.Unmarshal([]byte(text), &d) != nil || (d.Rule == "" && len(d.Values) == 0) {
		return Decision{}, errUnknownAnswer
	}
	return d, nil
}

// Decision returns the answer to a question, if the mapping has one.
func (m Mapping) Decision(key string) (means Access, decided bool) {
	d := m.Decisions[key]
	return Access(d), len(d.Values) > 0 || (d.Rule != "" && d.Rule != answerUndecided)
}

// WithDecisions returns the text of a mapping with the decisions in it. All other lines stay as they are.
func WithDecisions(mapping []byte, decisions map[string]Decision) ([]byte, error) {
	mapping = textfile.Decode(mapping)
	for _, key := range slices.Sorted(maps.Keys(decisions)) {
		line := InlineText(key) + ": " + decisions[key].String()
		mapping = withDecisionLine(mapping, key, line)
		if m, err := Parse(mapping); err != nil || m.Decisions[key].String() != decisions[key].String() {
			return nil, fmt.Errorf("the answers can't be added to the mapping, because of its layout. Write this under \"decisions\" yourself: %s", line)
		}
	}
	return mapping, nil
}

func withDecisionLine(mapping []byte, key, line string) []byte {
	lines := strings.Split(string(bytes.TrimRight(mapping, "\n")), "\n")
	var document yaml.Node
	var heading, section *yaml.Node
	if yaml.Unmarshal(mapping, &document) == nil && len(document.Content) > 0 {
		heading, section = yamlField(document.Content[0], "decisions")
	}

	if heading == nil || heading.Line > len(lines) {
		lines = append(lines, "", "decisions:", "  "+line)
	} else if old, _ := yamlField(section, key); old != nil && old.Line <= len(lines) && section.Style != yaml.FlowStyle {
		lines[old.Line-1] = strings.Repeat(" ", old.Column-1) + line
	} else if len(section.Content) > 0 {
		lines = slices.Insert(lines, heading.Line, strings.Repeat(" ", section.Content[0].Column-1)+line)
	} else {
		lines = slices.Insert(lines, heading.Line, "  "+line)
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}
