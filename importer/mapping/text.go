package mapping

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/schema"
)

const mappingHeading = `# How keystone import reads your database. These rules are guessed from names, so check them against your application.
#
# columns   Keystone's field on the left, your column on the right. "" leaves a table or a field out.
# access    COLUMN: RULE, or COLUMN: [VALUE, VALUE] for the only values that allow access.
# sql       RULE: EXPRESSION, or a list of expressions, as in "blocked: valid_id <> 1".
#           Under users also "roles" and "groups": queries with the columns user_id and name.
#
# Rules for a value that is true or set: blocked, allowed, deleted, verified, second_factor, must_change_password.
# Rules for a time: valid_from, valid_until, blocked_until, password_valid_until.
# A role, group or membership that is blocked is left out.

`

const profileHeading = `
# These columns and tables differ between the users who can sign in, but the mapping does not use them.
# If one affects access, add a rule above, or let keystone import --answer NAME=RULE write it. Then confirm the profile.
profile:
`

// Text returns the mapping as a file.
func (m Mapping) Text(profile []ProfileEntry) string {
	var w strings.Builder
	w.WriteString(mappingHeading)

	if m.Unfinished {
		w.WriteString("unfinished: true # see the end of this file\n")
	}
	if m.Version != 0 {
		fmt.Fprintf(&w, "version: %d # Keystone does only what this file says\n", m.Version)
		fmt.Fprintf(&w, "time_zone: %s # of times without a zone. Many frameworks store UTC, whatever the database's zone is\n", lineText(cmp.Or(m.TimeZone, "UTC")))
	}
	if m.Schema != "" {
		fmt.Fprintf(&w, "schema: %s\n", lineText(m.Schema))
	}

	fmt.Fprintf(&w, "administrators: %t # whether your superusers and your role admin also administer Keystone\n\ntables:\n", m.Administrators)
	m.writeTable(&w, schema.Users)

	for _, shape := range schema.Tables {
		if shape != schema.Users && (shape != schema.MappedAPIKeys || m.TableName(shape) != "") {
			m.writeTable(&w, shape)
		}
	}

	writeSection(&w, "\nsecond_factors: # users with a row in these tables can't sign in with the password alone", "  ", m.SecondFactors, lineText)
	writeSection(&w, "\ndecisions:", "  ", m.Decisions, Decision.String)
	writeSection(&w, "\nanswers: # a record of --answer. Only the rules above have an effect", "  ", m.Answers, Decision.String)

	if m.Version == 0 {
		return w.String()
	}

	fmt.Fprintf(&w, "%s  confirmed: %t\n", profileHeading, m.Profile.Confirmed)
	writeSection(&w, "  suspected:", "    ", m.Profile.Suspected, lineText)
	w.WriteString("  unused:\n")

	for _, e := range profile {
		fmt.Fprintf(&w, "    %s # %s\n", e.Line(), e.Text)
	}
	return w.String()
}

func writeSection[V any](w *strings.Builder, heading, indent string, entries map[string]V, text func(V) string) {
	if len(entries) > 0 {
		w.WriteString(heading + "\n")
	}
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		fmt.Fprintf(w, "%s%s: %s\n", indent, InlineText(key), text(entries[key]))
	}
}

func (m Mapping) writeTable(w *strings.Builder, shape *schema.Table) {
	t := m.Tables[shape.Name]
	fmt.Fprintf(w, "  %s:\n", shape.Name)

	if t.Query != "" {
		fmt.Fprintf(w, "    query: %s\n", sqlText(t.Query, "      "))
	} else if t.Table != nil || m.OmitsGroups(shape) {
		fmt.Fprintf(w, "    table: %s\n", lineText(m.TableName(shape)))
	}

	if m.TableName(shape) == "" {
		return
	}

	if t.Proven != "" {
		fmt.Fprintf(w, "    proven: %s # by --sample-key-file\n", lineText(t.Proven))
	}

	w.WriteString("    columns:\n")
	for _, f := range shape.Fields {
		if _, isListed := t.Columns[f.Name]; isListed { // see RequiresColumn
			fmt.Fprintf(w, "      %s: %s\n", f.Name, lineText(m.ColumnName(shape, f.Name)))
		}
	}

	for _, field := range m.NamedFields(shape) {
		fmt.Fprintf(w, "      %s: %s\n", lineText(field), lineText(m.ColumnName(shape, field)))
	}

	writeSection(w, "    access:", "      ", t.Access, func(a Access) string { return Decision(a).String() })
	keys := slices.Collect(maps.Keys(t.SQL))
	if shape == schema.Users && m.Version != 0 {
		keys = append(keys, Blocked, ValidUntil, SecondFactor, MustChange, AnswerRoles, AnswerGroups)
	}
	if len(keys) > 0 {
		w.WriteString("    sql:\n")
	}

	for _, key := range naming.Distinct(keys) {
		fmt.Fprintf(w, "      %s:", InlineText(key))
		if len(t.SQL[key]) == 0 {
			w.WriteString(" " + nobody + m.apartFrom(key))
		}

		for _, sql := range t.SQL[key] {
			w.WriteString("\n        - " + sqlText(sql, "          "))
		}

		w.WriteString("\n")
	}
}

// apartFrom returns the YAML comment for a rule without SQL. The comment names the other parts of the mapping that have
// the same effect.
func (m Mapping) apartFrom(rule string) string {
	var others []string
	for column, means := range m.Tables[schema.Users.Name].Access {
		blocks := slices.Contains([]string{OneOf, Allowed, Deleted, BlockedUntil, ValidFrom}, means.Rule)
		if means.Rule == rule || (rule == Blocked && blocks) || (rule == MustChange && means.Rule == PasswordUntil) {
			others = append(others, column)
		}
	}

	if shape := map[string]*schema.Table{AnswerRoles: schema.UserRoles, AnswerGroups: schema.UserGroups, SecondFactor: schema.Apps}[rule]; shape != nil && m.TableName(shape) != "" {
		others = append(others, shape.Name)
	}

	switch {
	case rule == Blocked && m.ColumnName(schema.Users, "is_active") != "":
		others = append(others, "is_active")
	case rule == SecondFactor && len(m.SecondFactors) > 0:
		others = append(others, "second_factors")
	case len(others) == 0:
		return ""
	}
	return " # except by " + naming.List(naming.Distinct(others), 10)
}

// lineText writes a text as a value of YAML on one line.
func lineText(text string) string {
	if plain := YAMLText(text); plain == text {
		return plain
	}
	return strconv.Quote(text)
}

// sqlText writes SQL as a value of YAML without escapes, and begins a line for each clause of a long statement.
func sqlText(sql, indent string) string {
	const short = 100
	cannotFold := strings.ContainsFunc(sql, func(r rune) bool { return !unicode.IsGraphic(r) }) || strings.TrimSpace(sql) != sql
	if cannotFold || (len(sql) < short && lineText(sql) == sql) {
		return lineText(sql)
	}
	return ">-\n" + indent + foldSQL(sql, indent)
}

func foldSQL(sql, indent string) string {
	breaks := []string{"SELECT FROM ", "SELECT FROM "}
	for _, clause := range []string{"FROM ", "LEFT JOIN ", "CROSS JOIN ", "JOIN ", "WHERE "} {
		breaks = append(breaks, " "+clause, "\n"+indent+clause)
	}
	return strings.NewReplacer(breaks...).Replace(sql)
}

// InlineText quotes a text if necessary, so that it is valid YAML on one line, even as a key or in a list.
func InlineText(text string) string {
	if text == "" || strings.EqualFold(text, "null") || text[0] == '.' || strings.Trim(strings.ToLower(text), "abcdefghijklmnopqrstuvwxyz0123456789_.") != "" {
		return strconv.Quote(text)
	}
	return text
}

// YAMLText writes a name so that YAML reads it as a text.
func YAMLText(name string) string {
	text, err := yaml.Marshal(name)
	if err != nil {
		return `""`
	}
	return strings.TrimSpace(string(text))
}
