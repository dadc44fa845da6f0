package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
)

// Gate is a column that restricts sign-in, together with its rule.
type Gate struct {
	Column postgres.Column
	Means  mapping.Access
}

// Mismatch says why the rule can't be applied to the column.
func (g Gate) Mismatch() string {
	switch g.Means.Rule {
	case mapping.OneOf:
		return "the list needs at least one value"
	case mapping.BlockedUntil, mapping.ValidFrom, mapping.ValidUntil, mapping.PasswordUntil:
		return g.Means.Rule + " needs a date, a timestamp or a number. The column has the type " + g.Column.Type
	}
	return g.Means.Rule + " does not work with a column of the type " + g.Column.Type
}

// mappedGate returns the gate for an entry under "access".
func (s *Database) mappedGate(t *Table, column string, means mapping.Access) (Gate, error) {
	a, ok := t.Relation.Find(column)
	if !ok {
		return Gate{}, fmt.Errorf("there is no column %s in the table %s, but that column is listed under \"access\" in the mapping", column, t.Relation.Name)
	}

	g := Gate{s.Timed(a, means.Rule), means}
	if _, ok := g.SQL(); !ok && means.Rule != mapping.Ignored {
		return g, fmt.Errorf("the mapping file has \"%s: %s\" under \"access\" for the table %s, but %s. Correct that entry", column, mapping.Decision(means), t.Relation.Name, g.Mismatch())
	}
	return g, nil
}

// Name returns the SQL for the gate's value.
func (g Gate) Name() string { return cmp.Or(g.Column.Expression, postgres.Quote(g.Column.Name)) }

// SQL returns the condition under which the gate restricts a row. ok is false if the rule does not fit the column's type.
func (g Gate) SQL() (condition string, ok bool) {
	name, isTime := g.Name(), g.Column.Category == "D" && !strings.HasPrefix(g.Column.Type, "time ")
	set, known := map[string]string{
		"B": name + " IS TRUE",
		"D": "(" + name + " IS NOT NULL AND " + name + " <> 'infinity')",
		"N": "coalesce(" + name + ", 0) <> 0",
		"S": "coalesce(lower(btrim(" + name + "::text)), '') NOT IN (" + postgres.Literals(NotSet) + ")",
		"E": "coalesce(lower(" + name + "::text), '') NOT IN (" + postgres.Literals(NotSet) + ")",
		"A": "coalesce(cardinality(" + name + "), 0) > 0",
		"I": name + " IS NOT NULL",
		"U": "coalesce(" + name + "::text, '') NOT IN ('', 'null', 'false', '[]', '{}')", // such as JSON
	}[g.Column.Category]

	if g.Column.Category == "D" && !isTime {
		return "", false
	}

	// Numbers are seconds or milliseconds since 1970, and 0 is never.
	at, now := name, "now()"
	if g.Column.Category == "N" {
		at, now = "(CASE WHEN "+name+" > 100000000000 THEN "+name+" / 1000 ELSE "+name+" END)", "extract(epoch FROM now())"
	}

	timed := isTime || g.Column.Category == "N"
	switch g.Means.Rule {
	case mapping.Deleted, mapping.Blocked, mapping.SecondFactor, mapping.MustChange:
		return set, known
	case mapping.Allowed, mapping.Verified:
		return "NOT " + set, known
	case mapping.BlockedUntil, mapping.ValidFrom:
		return "coalesce(" + at + " > " + now + ", false)", timed
	case mapping.ValidUntil, mapping.PasswordUntil:
		condition = "coalesce(" + at + " <= " + now + ", false)"
		if !isTime {
			condition = "(coalesce(" + name + ", 0) <> 0 AND " + condition + ")"
		}
		return condition, timed
	case mapping.OneOf:
		lower := make([]string, len(g.Means.Values))
		for i, v := range g.Means.Values {
			lower[i] = strings.ToLower(strings.TrimSpace(v))
		}
		return "coalesce(lower(btrim(" + name + "::text)), '') NOT IN (" + postgres.Literals(lower) + ")", len(lower) > 0
	}
	return "", false
}

// NotSet are the texts that mean false or empty.
var NotSet = []string{"", "0", "f", "false", "n", "no", "off", "null", "none", "never", "-"}

// GatesUnderAccess returns the gates for the rules of a table's columns.
func (s *Database) GatesUnderAccess(t *Table, rules map[string]mapping.Access) (gates []Gate, err error) {
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		g, err := s.mappedGate(t, name, rules[name])
		if s.unlessSkipped(err) != nil {
			return nil, err
		}
		if err == nil && g.Means.Rule != mapping.Ignored {
			gates = append(gates, g)
		}
	}
	return gates, nil
}

// planGates applies the sections "access" and "sql" to each table that is read.
func (s *Database) planGates(ctx context.Context, conn *pgx.Conn) error {
	for _, shape := range schema.Tables {
		t := s.Tables[shape]
		if t == nil {
			continue
		}

		ofColumns, err := s.GatesUnderAccess(t, s.Mapping.Tables[shape.Name].Access)
		if err != nil {
			return err
		}

		ofSQL, err := s.planSQL(ctx, conn, t)
		if err != nil {
			return err
		}

		t.Guard(append(ofColumns, ofSQL...))
		if shape == schema.Users && s.Mapping.Drafted != nil {
			t.unknownStatus = s.Mapping.Drafted.Doubtful
		}
	}
	return nil
}

// Guard turns the gates into the table's SQL conditions.
func (t *Table) Guard(gates []Gate) {
	t.Gates = gates
	var gone, out, unverified, needsFactor, mustChange []string
	for _, g := range gates {
		condition, _ := g.SQL()
		switch g.Means.Rule {
		case mapping.Deleted:
			gone = append(gone, condition)
		case mapping.Verified:
			unverified = append(unverified, condition)
		case mapping.SecondFactor:
			needsFactor = append(needsFactor, condition)
		case mapping.MustChange, mapping.PasswordUntil:
			mustChange = append(mustChange, condition)
		default:
			out = append(out, condition)
		}

		if g.Means.IsTimed() {
			t.Timed = g.Column.Name
		}
	}

	if t.Spec != schema.Users && t.Spec != schema.Clients { // other rows can't be disabled, so they count as deleted
		gone, out = append(gone, out...), nil
	}
	if t.Spec == schema.UserRoles || t.Spec == schema.UserGroups { // an unconfirmed membership does not count
		gone = append(gone, unverified...)
	}

	t.Gone, t.Out, t.unverified = postgres.AnyOf(gone), postgres.AnyOf(out), postgres.AnyOf(unverified)
	t.needsFactor, t.mustChange = postgres.AnyOf(needsFactor), postgres.AnyOf(mustChange)
	t.planTimes()
}

// NeedsPollingForTime explains why a sync can't replicate a table that has a timed gate.
func NeedsPollingForTime(table, column string) string {
	return fmt.Sprintf("the column %s.%s holds a time at which access begins or ends. "+
		"Replication reports only changed rows, and no row changes when that time comes", table, column)
}
