package admin

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/cmd/keystone/internal/cli"
	"github.com/keystone-auth/keystone/internal/iam"
)

// radiusRuleList is the part of a client's RADIUS attributes that one flag sets. The first rule that applies to a person
// wins, so the order matters.
type radiusRuleList struct {
	flag    string
	isVLANs bool
	parse   func(string) (api.RADIUSAttribute, error)
}

var radiusRuleLists = []radiusRuleList{
	{flag: "vlan", isVLANs: true, parse: parseVLAN},
	{flag: "radius-attribute", parse: parseRADIUSAttribute},
}

func defineRADIUSRuleEdits(f *pflag.FlagSet) {
	for _, list := range radiusRuleLists {
		f.StringArray("add-"+list.flag, nil,
			"like --"+list.flag+", but keeps the other rules; the new rule goes before the rule for everybody")
		f.StringArray("remove-"+list.flag, nil, "remove one rule that --"+list.flag+" has set; can be repeated")
		cli.SetsSameField(f, list.flag, "add-"+list.flag)
	}
}

// usesRADIUS tells whether a flag changes a client's RADIUS options.
func usesRADIUS(f *pflag.FlagSet) bool {
	return slices.ContainsFunc(radiusFlagNames, func(flag string) bool { return f.Changed(flag) || editsEntries(f, flag) })
}

// edit applies --FLAG, or else --remove-FLAG and --add-FLAG.
func (l radiusRuleList) edit(f *pflag.FlagSet, rules []api.RADIUSAttribute) ([]api.RADIUSAttribute, error) {
	if f.Changed(l.flag) && editsEntries(f, l.flag) {
		return nil, replacedAndEditedError(l.flag)
	}

	replacing, err := l.parseAll(f, l.flag)
	if err != nil {
		return nil, err
	}
	if f.Changed(l.flag) {
		return append(slices.DeleteFunc(rules, l.has), replacing...), nil
	}

	removed, err := l.parseAll(f, "remove-"+l.flag)
	if err != nil {
		return nil, err
	}

	for _, rule := range removed {
		if !slices.ContainsFunc(rules, isSameRule(rule)) {
			return nil, fmt.Errorf("--remove-%s: %q is not in the list %q, so nothing was changed",
				l.flag, radiusRuleText(rule), l.texts(rules))
		}
		rules = slices.DeleteFunc(rules, isSameRule(rule))
	}

	added, err := l.parseAll(f, "add-"+l.flag)
	for _, rule := range added {
		rules = addRADIUSRule(rules, rule)
	}
	return rules, err
}

func (l radiusRuleList) has(rule api.RADIUSAttribute) bool { return (rule.VLAN != 0) == l.isVLANs }

func (l radiusRuleList) parseAll(f *pflag.FlagSet, flag string) (rules []api.RADIUSAttribute, err error) {
	for _, text := range givenValues(f, flag) {
		rule, err := l.parse(text)
		if err != nil {
			return nil, err
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

func (l radiusRuleList) texts(rules []api.RADIUSAttribute) (texts []string) {
	for _, rule := range rules {
		if l.has(rule) {
			texts = append(texts, radiusRuleText(rule))
		}
	}
	return texts
}

// addRADIUSRule puts a rule where it applies: a group's rule would have no effect after the rule for everybody, and
// neither would its second VLAN.
func addRADIUSRule(rules []api.RADIUSAttribute, rule api.RADIUSAttribute) []api.RADIUSAttribute {
	findRuleFor := func(group string) int {
		return slices.IndexFunc(rules, func(other api.RADIUSAttribute) bool {
			return other.Attribute == rule.Attribute && iam.Fold(other.Group) == iam.Fold(group)
		})
	}

	own, forEverybody := findRuleFor(rule.Group), findRuleFor("")
	switch {
	case slices.ContainsFunc(rules, isSameRule(rule)):
		return rules
	case rule.VLAN != 0 && own >= 0:
		rules[own] = rule
		return rules
	case rule.Group != "" && forEverybody >= 0:
		return slices.Insert(rules, forEverybody, rule)
	}
	return append(rules, rule)
}

func isSameRule(rule api.RADIUSAttribute) func(api.RADIUSAttribute) bool {
	comparableText := func(a api.RADIUSAttribute) string {
		a.Group = iam.Fold(a.Group)
		return radiusRuleText(a)
	}
	return func(other api.RADIUSAttribute) bool { return comparableText(other) == comparableText(rule) }
}

// radiusRuleText is the inverse of parseVLAN and parseRADIUSAttribute.
func radiusRuleText(rule api.RADIUSAttribute) string {
	var text string
	switch {
	case rule.VLAN != 0:
		text = strconv.FormatInt(rule.VLAN, 10)
	case rule.Integer != nil:
		text = fmt.Sprintf("%s:integer=%d", rule.Attribute, *rule.Integer)
	default:
		text = rule.Attribute + ":text=" + rule.Text
	}

	if rule.Group == "" {
		return text
	}
	return rule.Group + "=" + text
}
