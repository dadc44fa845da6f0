package scim

import (
	"slices"
	"strings"

	filter "github.com/scim2/filter-parser/v2"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// membership collects the members that a request adds and removes. An operation costs only as much as the members that
// it names. A group can be very large, so its current members are read at most once, and only to replace them.
type membership struct {
	caller     Caller
	target     entry
	implied    bool // the request removes the members only because it omits the attribute
	hasForeign bool // an operation names foreignID, which is refused even in a removal

	replaces bool // those who are not named leave
	named    []iam.ID
	fates    map[iam.ID]fate // by the last operation that names them

	add, remove []iam.ID // the result of settle
}

// fate is what an operation does with a member.
type fate uint8

const (
	listed fate = iota + 1 // joins, unless they are a member
	added
	removed
)

func (m *membership) name(ids []iam.ID, f fate) {
	if m.fates == nil {
		m.fates = make(map[iam.ID]fate, len(ids))
	}

	for _, id := range ids {
		if m.fates[id] == 0 {
			m.named = append(m.named, id)
		}
		m.fates[id] = f
	}
}

func (m *membership) replace(ids []iam.ID) {
	m.replaces = true
	m.named = nil
	m.fates = nil
	m.name(ids, listed)
}

func (m *membership) apply(c change) error {
	list, err := c.attr.convert(c.value)
	if err != nil {
		return err
	}

	sent, _ := list.([]object)
	ids, err := memberIDs(sent)
	if err != nil {
		return err
	}

	m.hasForeign = m.hasForeign || slices.Contains(ids, foreignID)

	removes := c.op == "remove"
	switch {
	case c.subName != "", c.selector != nil && !removes:
		return refuse(invalidPath, `This path is not supported. To add or replace members, use the path "members". `+
			`To remove one member, use members[value eq "…"].`)
	case c.selector != nil && !selectsOnlyByValue(c.selector):
		return refuse(invalidPath, `A path must select members by the attribute "value", as in members[value eq "…"].`)
	case c.selector != nil:
		ids = idsInFilter(&parsedFilter{schema: c.attr.sub, expr: c.selector})
	case c.op == "replace", removes && c.value == nil:
		m.replace(ids)
		return nil
	}

	if removes {
		m.name(ids, removed)
	} else {
		m.name(ids, added)
	}
	return nil
}

// settle sets add and remove, after the last operation.
func (m *membership) settle(r *store.Reader) error {
	var held []iam.ID
	if m.replaces {
		held = m.target.members(r, m.caller, maxMembers+1).ids()
	}
	if len(held) > maxMembers {
		return refuse(tooMany, "You can't replace or clear the member list of a group with more than %d members. "+
			"Use PATCH to add or remove specific members.", maxMembers)
	}

	for _, id := range held {
		switch m.fates[id] {
		case 0:
			m.remove = append(m.remove, id)
		case listed:
			delete(m.fates, id)
		}
	}

	for _, id := range m.named {
		switch m.fates[id] {
		case listed, added:
			m.add = append(m.add, id)
		case removed:
			m.remove = append(m.remove, id)
		}
	}
	return nil
}

// selectsOnlyByValue reports whether a filter has the form: value eq "a" or value eq "b".
func selectsOnlyByValue(expr filter.Expression) bool {
	switch e := expr.(type) {
	case *filter.LogicalExpression:
		return e.Operator == filter.OR && selectsOnlyByValue(e.Left) && selectsOnlyByValue(e.Right)
	case *filter.AttributeExpression:
		return e.Operator == filter.EQ && strings.EqualFold(e.AttributePath.AttributeName, "value")
	}
	return false
}
