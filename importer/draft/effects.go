package draft

import (
	"slices"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// Some columns mean more than their rule, because of their names. This file spells that out as gates without a name,
// which a mapping has as SQL.

// gateIf returns a gate whose value is an SQL condition.
func gateIf(condition, rule string) source.Gate {
	return source.Gate{Column: postgres.Column{Type: "boolean", Category: "B", Expression: condition}, Means: mapping.Access{Rule: rule}}
}

// gateAt returns a gate whose value is the SQL for a time.
func gateAt(instant, rule string) source.Gate {
	column := postgres.Column{Type: "timestamp with time zone", Category: "D", Expression: instant}
	return source.Gate{Column: column, Means: mapping.Access{Rule: rule}}
}

// effectsOf returns the gates that stand for one of the table's gates in a mapping.
func effectsOf(t *source.Table, g source.Gate) []source.Gate {
	condition, _ := g.SQL()
	isText := g.Column.Category == "S" || g.Column.Category == "E"
	canBeDisabled := t.Spec == schema.Users || t.Spec == schema.Clients

	switch rule := g.Means.Rule; {
	case rule == mapping.BlockedUntil && blockedFlag(t, g) != nil:
		return nil
	case rule == mapping.Blocked && endOfBlock(g, t.Gates) != "":
		end := "(CASE WHEN " + condition + " THEN " + endOfBlock(g, t.Gates) + " END)"
		return []source.Gate{gateAt(end, mapping.BlockedUntil)}
	case alsoVerifies(g):
		value := g.Column
		value.Name, value.Expression = "", g.Name()
		return []source.Gate{g, {Column: value, Means: mapping.Access{Rule: mapping.Verified}}}
	case rule == mapping.OneOf && isText && canBeDisabled:
		return []source.Gate{g, gateIf(saysDeleted(g), mapping.Deleted)}
	}
	return []source.Gate{g}
}

// applyGates gives a table its gates. Questions and reports name them as they are, and the mapping gets their effects.
func (d *Draft) applyGates(t *source.Table, gates []source.Gate, said map[string]mapping.Access) {
	t.Gates = gates

	var all []source.Gate
	for _, g := range gates {
		effects := effectsOf(t, g)
		if _, isSaid := said[g.Column.Name]; !isSaid && g.Means.Rule == mapping.OneOf && t.Spec == schema.Users {
			blocked, unknown := byStatusWords(g)
			effects[0] = gateIf(blocked, mapping.Blocked)
			d.inMemory.Doubtful = append(d.inMemory.Doubtful, unknown)
		}

		if len(effects) == 0 { // the time is hidden in another gate's SQL
			d.inMemory.NeedsPolling = source.NeedsPollingForTime(t.Relation.Name, g.Column.Name)
		}

		all = append(all, effects...)
	}

	d.addGates(t, all...)
	for _, g := range gates {
		if g.Means.IsTimed() {
			t.Timed = g.Column.Name
		}
	}
}

// addGates adds effects to a table's conditions.
func (d *Draft) addGates(t *source.Table, effects ...source.Gate) {
	named, timed := t.Gates, t.Timed
	d.effects[t] = append(d.effects[t], effects...)
	t.Guard(d.effects[t])
	t.Gates, t.Timed = named, timed
}

func alsoVerifies(g source.Gate) bool {
	rule, _ := guessAccess(g.Column)
	return rule == mapping.Verified && g.Means.Rule == mapping.Allowed
}

// saysDeleted returns the SQL condition that a status is a word such as "deleted".
func saysDeleted(g source.Gate) string {
	words := slices.DeleteFunc(accountstate.WordsFor(accountstate.Deleted, accountstate.Database), func(v string) bool { return slices.Contains(g.Means.Values, v) })
	return "coalesce(lower(btrim(" + g.Name() + "::text)), '') IN (" + postgres.Literals(words) + ")"
}

// endOfBlock returns the SQL for the end of a block if another column has it, as ban_expires does for banned.
func endOfBlock(g source.Gate, gates []source.Gate) string {
	for _, other := range gates {
		if other.Means.Rule == mapping.BlockedUntil && stem(other.Column.Name) == stem(g.Column.Name) {
			end := source.InstantOf(other.Column)
			return "CASE WHEN " + other.Name() + " IS NULL THEN 'infinity' ELSE " + end + " END"
		}
	}
	return ""
}

// blockedFlag returns the flag column that belongs to a block's end time, or nil.
func blockedFlag(t *source.Table, until source.Gate) *source.Gate {
	for i := range t.Gates {
		if g := &t.Gates[i]; g.Means.Rule == mapping.Blocked && stem(g.Column.Name) == stem(until.Column.Name) {
			return g
		}
	}
	return nil
}

// stem returns the part that names such as banned, ban_expires and banExpires have in common.
func stem(name string) string {
	for _, word := range wordsOf(name) {
		if slices.Contains(barred, word) {
			return word[:3]
		}
	}
	return name
}
