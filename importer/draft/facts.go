package draft

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// fact is something that a linked table says about people, and the subject of one decision. Its key has one of these forms:
//
//	bans                    the user has a row
//	accounts.suspended_at   a column
//	settings[enabled]       the rows with that key in a key-value table
//	users.options[banned]   a field of a JSON column, at any depth
type fact struct {
	key       string
	table     *related
	from      string
	value     postgres.Column
	isSetting bool   // the value is a text that may stand for any type
	column    string // the column that holds the value; "" for a fact about a whole row
	end       string // of a fact about a whole row: the SQL for the time at which it ends, if the table has one
}

func (r *related) columnFact(column string) fact {
	return fact{key: r.title + "." + column, table: r, from: r.from, value: r.value(column), column: column}
}

// rowFact returns a fact that is true for the rows that have neither ended nor been lifted.
func (r *related) rowFact() fact {
	var over, ends []string
	endsAt := func(at string) { ends = append(ends, "CASE WHEN "+at+" > now() THEN "+at+" END") }
	for _, column := range r.columns {
		a := r.value(column)
		rule, clear := guessAccess(a)
		switch created := r.value(nearest("created_at", r.columns)); {
		case a.Type == "interval" && hasWord(column, "duration") && isDate(created):
			over = append(over, fmt.Sprintf("coalesce(%[1]s > '0' AND %[1]s < now() - %[2]s, false)", a.Expression, source.InstantOf(created)))
			endsAt(source.InstantOf(created) + " + " + a.Expression)
			continue
		case nameIs(liftedName, column):
			if isSet, ok := (source.Gate{Column: a, Means: mapping.Access{Rule: mapping.Blocked}}).SQL(); ok { // a future time has lifted nothing yet
				over = append(over, "("+isSet+" AND coalesce("+source.InstantOf(a)+" <= now(), true))")
			}
			continue
		case !clear:
			continue
		case rule == mapping.BlockedUntil, rule == mapping.ValidUntil:
			over = append(over, "coalesce("+source.InstantOf(a)+" BETWEEN '1971-01-01' AND now(), false)")
			endsAt(source.InstantOf(a))
			continue
		case (rule == mapping.Blocked || rule == mapping.Allowed) && a.Category == "B" && !hasWord(column, "expired", "archived", "closed"):
			over = append(over, a.Expression+" IS FALSE")
			continue
		case rule != mapping.Deleted || a.Category != "D" || hasWord(r.name, removedWords...):
			continue
		}

		if condition, ok := (source.Gate{Column: a, Means: mapping.Access{Rule: rule}}).SQL(); ok {
			over = append(over, condition)
		}
	}

	var end string
	if len(ends) > 0 {
		end = "coalesce(least(" + strings.Join(ends, ", ") + "), 'infinity')"
	}

	return fact{
		key:   r.title,
		end:   end,
		table: r,
		from:  r.from,
		value: postgres.Column{Name: r.name, Type: "boolean", Category: "B", Expression: "(NOT " + postgres.AnyOf(over) + ")"},
	}
}

// settings are values by key: the rows of a key-value table, or the fields of a JSON column.
type settings struct {
	table         *related
	title, column string
	from          string
	key, value    string // as SQL
}

// jsonField captures the name and the value of a JSON field whose value is not an object.
const jsonField = `"([^"]+)"\s*:\s*("[^"]*"|\[[^]{]*\]|[-\w.]+)`

func (v *survey) settingsOf(r *related) (all []settings) {
	for _, a := range r.attributes {
		isJSONText := a.Category == "S" && hasWord(a.Name, "settings", "preferences", "options", "metadata", "meta", "attributes", "props", "data", "json") && !nameIs(settingKeyName, a.Name)
		if a.Readable && (isJSON(a) || isJSONText) {
			from := fmt.Sprintf("%s JOIN regexp_matches(%s::text, %s, 'g') AS field (pair) ON true", r.from, r.value(a.Name).Expression, postgres.Literal(jsonField))
			all = append(all, settings{r, r.title + "." + a.Name, a.Name, from, "field.pair[1]", `btrim(field.pair[2], '"')`})
		}
	}

	var keys, values []string
	for _, column := range r.columns {
		a := r.value(column)
		switch {
		case r.isSingle() || r.isLink(column):
		case nameIs(settingValueName, column), naming.Plain(column) == "data" && a.Category == "S":
			if a.Type == "bytea" {
				a.Expression = "encode(" + a.Expression + ", 'escape')"
			}
			values = append(values, a.Expression+"::text")
		case slices.Contains([]string{"appid", "app", "module", "category", "namespace", "section"}, naming.Plain(column)):
			keys = slices.Insert(keys, 0, a.Expression)
		case nameIs(settingKeyName, column):
			if named := v.lookedUp(r, column); named.Category == "S" || named.Category == "E" {
				keys = append(keys, named.Expression)
			}
		}
	}

	if len(keys) > 0 && len(values) > 0 {
		all = append(all, settings{r, r.title, "", r.from, "concat_ws('/', " + strings.Join(keys, ", ") + ")", "btrim(coalesce(" + strings.Join(values, ", ") + `), '"')`})
	}
	return all
}

// lookedUp returns a column, or the name of the row that it refers to.
func (v *survey) lookedUp(r *related, column string) postgres.Column {
	a, link := r.value(column), v.all.referenceOf(r.outline, column)
	if link.to == nil || link.to.hidden || link.to.label() == "" {
		return a
	}
	to := &related{outline: link.to, alias: "named", via: r, link: link, isParent: true}
	a.Type, a.Category = "text", "S"
	a.Expression = fmt.Sprintf("(SELECT min(named.%s::text) FROM %s named WHERE %s)", postgres.Quote(to.label()), to.qualified(), to.joinCondition())
	return a
}

func (s settings) fact(key string) fact {
	name := key[strings.LastIndexAny(key, "/")+1:]
	if isFactorTable(key) {
		name = key
	}

	// CASE keeps PostgreSQL from casting the values of other keys.
	value := postgres.Column{
		Name:       name,
		Type:       "text",
		Category:   "S",
		Expression: fmt.Sprintf("(CASE WHEN %s = %s THEN %s END)", s.key, postgres.Literal(key), s.value),
	}

	return fact{
		key:       s.title + "[" + key + "]",
		table:     s.table,
		from:      s.from + " AND " + s.key + " = " + postgres.Literal(key),
		value:     value,
		isSetting: true,
		column:    s.column,
	}
}

// facts returns a fact for each key. It skips keys that contain long numbers, because these refer to other objects, of
// which there can be millions.
func (s settings) facts(ctx context.Context, conn *pgx.Conn) ([]fact, error) {
	rows, _ := conn.Query(ctx, fmt.Sprintf(`SELECT DISTINCT %[1]s FROM %[2]s WHERE %[1]s !~ '\d{3}|[^ -~]' AND length(%[1]s) < 120 ORDER BY 1`, s.key, s.from)) // CollectRows returns its error
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (fact, error) {
		var key string
		err := row.Scan(&key)
		return s.fact(key), err
	})
}

// factNamed finds the subject of a decision. It does not depend on the rows, so a decision stays valid while they change.
func (v *survey) factNamed(key string) (fact, bool) {
	for _, r := range v.tables {
		rest, ok := strings.CutPrefix(key, r.title)
		switch {
		case !ok:
			continue
		case rest == "":
			return r.rowFact(), true
		case rest[0] == '.' && slices.Contains(r.columns, rest[1:]):
			return r.columnFact(rest[1:]), true
		}

		for _, s := range v.settingsOf(r) {
			if name, ok := strings.CutPrefix(key, s.title+"["); ok && strings.HasSuffix(name, "]") {
				return s.fact(strings.TrimSuffix(name, "]")), true
			}
		}
	}
	return fact{}, false
}

func (r *related) isBanList() bool {
	return r.via != nil && !r.isParent && nameIs(banName, r.name)
}

// isContent tells whether the rows are things such as orders, whose status says nothing about their user.
func (r *related) isContent() bool {
	if r.isPerson() {
		return false
	}
	hasContent := slices.ContainsFunc(r.columns, func(name string) bool { return nameIs(contentColumn, name) })
	return r.authored || nameIs(contentName, r.name) || (hasContent && !r.isAboutAccount())
}

func (r *related) isAboutAccount() bool {
	return r.isSingle() || nameIs(standingName, r.name) || nameIs(personName, r.name)
}

// suspectedRule returns the rule that a fact may stand for, or Ignored. clear is true if its name leaves little doubt.
func (f fact) suspectedRule() (rule string, clear bool) {
	a := f.value
	if f.isSetting {
		a.Name = a.Name[strings.LastIndexAny(a.Name, ".:")+1:]
		if hasWord(a.Name, ends...) {
			a.Category = "D"
		}
	}

	column := accountstate.ColumnNamed(f.value.Name)
	rule, clear = guessAccess(a)
	switch {
	case nameIs(passwordEndName, a.Name), rule == mapping.ValidUntil && f.table.noun() == "password":
		return mapping.PasswordUntil, a.Category == "D"
	case column.Suggests != accountstate.NoRestriction && column.Suggests != accountstate.Status && column.Restricts("true") == accountstate.NoRestriction:
		return mapping.OneOf, false // here it is "no" that restricts
	case column.Suggests == accountstate.SecondFactor:
		return mapping.SecondFactor, a.Category == "B"
	case column.Suggests == accountstate.PasswordRule:
		return mapping.MustChange, false
	case column.Suggests == accountstate.PlaceOrTime:
		return mapping.Blocked, false
	case rule == mapping.Verified, isAddress((&postgres.Relation{Columns: f.table.attributes}), a):
		return mapping.Ignored, true
	case rule == mapping.Deleted: // a guess never deletes anybody
		return mapping.Blocked, clear
	case rule != mapping.Ignored && (clear || !f.isSetting || nameIs(signInName, a.Name)):
		return rule, clear
	case column.Suggests != accountstate.Status || explainsStatus(&postgres.Relation{Columns: f.table.attributes}, a):
	case hasWord(a.Name, admitted...) && !hasWord(a.Name, ends...) && !nameIs(signInName, a.Name): // dark_mode_enabled
	case hasWord(a.Name, ends...) && a.Category != "B":
		return mapping.ValidUntil, false
	case a.Category == "D":
		return mapping.Blocked, false
	case !f.isSetting || nameIs(signInName, a.Name):
		return mapping.OneOf, false
	}
	return mapping.Ignored, true
}

// restrict adds a decided restriction to the conditions of the users. One restricting row is enough.
func (d *Draft) restrict(f fact, means mapping.Access) error {
	users := d.Tables[schema.Users]
	if means.Rule == mapping.AnswerApp {
		d.addSQL(schema.Users, mapping.AnswerApp, "SELECT "+source.PersonID+" AS user_id, "+f.value.Expression+" AS secret FROM "+f.from)
		d.conclude(schema.Users, mapping.AnswerApp, "SELECT "+d.userIDIn(f.from)+" AS user_id, "+f.value.Expression+" AS secret FROM "+f.from)
		means.Rule = mapping.SecondFactor
	}

	g := source.Gate{Column: d.Timed(f.value, means.Rule), Means: means}
	condition, ok := g.SQL()
	if !ok {
		return fmt.Errorf("the answer for %s can't be used: %s", f.key, g.Mismatch())
	}
	if kinds, isKind := f.factorKinds(); isKind && means.Rule == mapping.SecondFactor {
		condition = kinds
	}

	exists := "EXISTS"
	if means.Rule == mapping.Verified || (means.Rule == mapping.Allowed && f.key == f.table.title) { // these need a row that says yes
		exists, condition = "NOT EXISTS", "NOT ("+condition+")"
	}

	d.concludeRestriction(f, g, exists, condition)

	ofUser := func(value, condition string) string {
		const rows = "FROM (SELECT %s, %s AS at FROM %s WHERE %s) AS found WHERE %[1]s = %[5]s"
		return fmt.Sprintf(rows, source.PersonID, value, f.from, condition, users.Column("id"))
	}
	// EXISTS comes first, because PostgreSQL answers it for all users at once.
	timeOf := func(aggregate, value, condition string) string {
		const ifAny = "(CASE WHEN EXISTS (SELECT %s) THEN (SELECT %s(at) %[1]s) END)"
		return fmt.Sprintf(ifAny, ofUser(value, condition), aggregate)
	}
	holds, at := exists+" (SELECT "+ofUser("1", condition)+")", source.InstantOf(g.Column)

	switch rule := means.Rule; {
	case rule == mapping.Deleted, rule == mapping.SecondFactor, rule == mapping.MustChange:
		d.addGates(users, gateIf(holds, rule))
	case rule == mapping.Verified:
		d.addGates(users, gateIf("NOT "+holds, rule))
	case rule == mapping.PasswordUntil:
		d.addGates(users, gateAt(timeOf("min", at, at+" IS NOT NULL"), rule))
	case rule == mapping.ValidUntil:
		d.addGates(users, gateAt(timeOf("min", "coalesce("+at+", '-infinity')", condition), rule))
	case means.IsTimed():
		d.addGates(users, gateAt(timeOf("max", "coalesce("+at+", 'infinity')", condition), rule))
	case rule == mapping.Blocked && f.end != "":
		d.addGates(users, gateAt(timeOf("max", f.end, condition), mapping.BlockedUntil))
	default:
		d.addGates(users, gateIf(holds, mapping.Blocked))
	}

	if means.Rule == mapping.ValidUntil {
		d.inMemory.Ends = append(d.inMemory.Ends, "SELECT "+source.PersonID+" AS user_id, "+at+" AS until FROM "+f.from)
	}
	return nil
}
