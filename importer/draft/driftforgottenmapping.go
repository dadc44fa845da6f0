package draft

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A run without the last run's mapping may let blocked users in, and erase data that only the mapping can locate. But
// operators also drop a mapping on purpose, and that must keep working for mappings without a version.

const lacksMapping = "the last import or sync of this database had a mapping, whose blocks and other rules this run can't apply. "

var errForgottenMapping = errors.New(lacksMapping +
	"Add --mapping. If that file is lost, outdated or no longer wanted, use a new one from \"keystone import mapping\"")

const (
	// mappedPrefix begins a mapping's rule in the Record. It is followed by the digest of the table or column that
	// the rule needs, or by needsNoName.
	mappedPrefix = "mapped "
	needsNoName  = "-"
	// locatesData is the last word of a rule without which the rows would be incomplete.
	locatesData = "located"
)

var (
	// historyFields affect no decision, so a run may lack them.
	historyFields = []string{"created_at", "updated_at", "last_login"}
	// profileFields stay as they are while a sync withholds access, so it can go on copying passwords.
	profileFields = []string{"first_name", "last_name", "display_name", "bio"}
)

// hasForgottenMapping tells whether this run has no mapping, but needs the mapping of the last run. If the run can
// continue without that mapping, it only warns.
func (c *comparison) hasForgottenMapping(record []string) bool {
	rules := slices.DeleteFunc(slices.Clone(record), func(line string) bool { return !strings.HasPrefix(line, mappedPrefix) })
	if len(rules) == 0 || !c.Given.IsEmpty() {
		return false
	}

	missing := c.withoutRenamed(iam.Without(rules, c.mappedRules()), record)
	for _, g := range c.reinterpretedGates(record) {
		if g.Means.Rule == mapping.Deleted { // a deletion can't be undone
			return true
		}
		missing = append(missing, c.ruleLine("", schema.Users.Name, mapping.Allowed))
	}

	stillApplies := slices.ContainsFunc(missing, c.canApplyRule)
	if (stillApplies && slices.Contains(record, hadExplicitMapping)) || c.needsMissingRule(missing, record) {
		return true
	}

	if stillApplies {
		c.cluster.Say("warning: " + lacksMapping + "If you did not leave it out on purpose, run the command again with --mapping.")
	}
	return false
}

func mappingLocatedData(record []string) bool {
	return slices.ContainsFunc(record, func(line string) bool {
		rule := line[strings.LastIndex(line, " ")+1:]
		return rule == locatesData || mapping.Access{Rule: rule}.IsGrant()
	})
}

func (d *Draft) canApplyRule(rule string) bool {
	needed, _, _ := strings.Cut(strings.TrimPrefix(rule, mappedPrefix), " ")
	return needed == needsNoName || d.hasNameWithDigest(needed)
}

func (d *Draft) hasNameWithDigest(digest string) bool {
	return slices.ContainsFunc(d.allSchemas, func(o outline) bool {
		isColumn := func(column string) bool { return recordDigest(o.name, column) == digest }
		return recordDigest(o.name) == digest || slices.ContainsFunc(o.columns, isColumn)
	})
}

// reinterpretedGates returns the guessed gates that delete or admit users by a column that the last run's mapping
// interpreted differently, or ignored.
func (d *Draft) reinterpretedGates(record []string) []source.Gate {
	users := d.Tables[schema.Users]
	return slices.DeleteFunc(slices.Clone(users.Gates), func(g source.Gate) bool {
		isNew := !slices.Contains(record, columnDigest(users, g.Column.Name, g.Column.Category))
		isSame := len(iam.Without(statusMeanings([]source.Gate{g}), record)) == 0
		return isNew || isSame || (g.Means.Rule == mapping.Deleted && d.hasNoDeletedUsers)
	})
}

func statusMeanings(gates []source.Gate) (digests []string) {
	for _, g := range gates {
		if g.Means.Rule == mapping.Deleted {
			digests = append(digests, recordDigest(mapping.Deleted, g.Column.Name))
		}
		for _, value := range g.Means.Values {
			digests = append(digests, recordDigest(mapping.Allowed, g.Column.Name, strings.ToLower(value)))
		}
	}
	return digests
}

// mappedRules lists the plan's restrictions and grants, and what it reads under other names than the documented ones.
func (d *Draft) mappedRules() (all []string) {
	for _, shape := range schema.Tables {
		if t := d.mappedTable(shape); t != nil {
			all = append(all, d.mappedRulesOf(shape, t)...)
		} else if shape != schema.MappedAPIKeys && (d.Given.IsEmpty() || d.Given.TableName(shape) == "") {
			all = append(all, d.ruleLine("", shape.Name, "unread"))
		}
	}

	for _, f := range d.decided {
		if means, _ := d.Given.Decision(f.key); means.Rule != mapping.Ignored {
			all = append(all, d.ruleLine(f.key, f.key, means.Rule))
		}
	}

	for table, column := range d.Given.SecondFactors {
		if column != mapping.Ignored && !d.Exported { // the cluster remembers the choice for an export
			all = append(all, d.ruleLine(table, table, mapping.SecondFactor))
		}
	}

	slices.Sort(all)
	return all
}

func (d *Draft) mappedRulesOf(shape *schema.Table, t *source.Table) (all []string) {
	r := t.Relation
	if r.Query != "" {
		all = append(all, d.ruleLine("", shape.Name, "query", locatesData))
	}
	if r.Name != shape.Name {
		all = append(all, d.ruleLine(r.Name, shape.Name, "table", locatesData))
	}

	for _, g := range t.Gates {
		if r.Has(g.Column.Name) {
			all = append(all, d.ruleLine(r.Name+"."+g.Column.Name, shape.Name, g.Column.Name, g.Means.Rule))
		}
		if g.Means.Rule == mapping.Verified && d.Given.IsEmpty() { // a draft writes this guess as a column
			all = append(all, d.ruleLine(r.Name+"."+g.Column.Name, shape.Name, "is_verified", locatesData))
		}
	}

	if sql := t.Computed[HashFields[shape]]; sql != "" {
		all = append(all, d.ruleLine("", shape.Name, sqlDigest(sql), HashFields[shape], locatesData))
	}

	for rule, statements := range d.rulesInSQL(shape, t) {
		for _, sql := range statements {
			isSuperusersRole := rule == mapping.AnswerRoles && strings.Contains(sql, ".is_superuser:'") // a draft adds it to a schema that needs no mapping
			if _, isField := shape.Field(rule); !isField && !isSuperusersRole {
				all = append(all, d.ruleLine("", shape.Name, sqlDigest(sql), rule))
			}
		}
	}

	for _, f := range shape.Fields {
		column := d.Given.ColumnName(shape, f.Name)
		if a, _ := r.Find(column); r.Query != "" {
			column = a.OriginColumn // "" if the query computes it
		}

		switch {
		case !t.Reads(f.Name), column == f.Name, slices.Contains(historyFields, f.Name):
		case slices.Contains(profileFields, f.Name):
			all = append(all, d.ruleLine(r.Name+"."+column, shape.Name, f.Name))
		default:
			all = append(all, d.ruleLine(r.Name+"."+column, shape.Name, f.Name, locatesData))
		}
	}

	for _, f := range t.Named {
		all = append(all, d.ruleLine(r.Name+"."+f.Column.Name, shape.Name, f.Field))
	}

	if zone := cmp.Or(d.Given.TimeZone, "UTC"); zone != "UTC" && dependsOnTimeZone(t) {
		all = append(all, d.ruleLine("", shape.Name, zone, locatesData))
	}
	return all
}

func isLocalTime(kind string) bool { return kind == "date" || kind == "timestamp without time zone" }

func readsLocalTime(t *source.Table, field string) bool {
	return t.Reads(field) && isLocalTime(t.Type(field))
}

func dependsOnTimeZone(t *source.Table) bool {
	hasLocalGate := t.Timed != "" && slices.ContainsFunc(t.Gates, func(g source.Gate) bool { return isLocalTime(g.Column.Type) })
	return hasLocalGate || readsLocalTime(t, "locked_until") || readsLocalTime(t, "password_changed_at")
}

// ruleLine describes a rule that needs a table, or a column in the form "table.column".
func (d *Draft) ruleLine(name string, description ...string) string {
	needed := recordDigest(name)
	if !d.hasNameWithDigest(needed) {
		needed = needsNoName
	}
	return mappedPrefix + needed + " " + strings.Join(description, " ")
}

// rulesInSQL returns the "sql" section of a table's mapping, or the section that a draft would have. So an unedited
// draft has the same rules as a run without a mapping.
func (d *Draft) rulesInSQL(shape *schema.Table, t *source.Table) map[string]mapping.Statements {
	if !d.hasGuessed() {
		return d.Given.Tables[shape.Name].SQL
	}

	drafted := &Draft{Database: d.Database, Given: d.Given, allSchemas: d.allSchemas}
	drafted.inheritedGates = d.inheritedGates
	drafted.concludeGates(shape, t)
	return drafted.conclusions[shape]
}

// sqlDigest ignores the punctuation that a draft tidies.
func sqlDigest(sql string) string {
	words := strings.FieldsFunc(sql, func(r rune) bool { return strings.ContainsRune("\"() \n", r) })
	return recordDigest(strings.Join(words, ""))
}
