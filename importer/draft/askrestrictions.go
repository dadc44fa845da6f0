package draft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/text/plural"
	"github.com/keystone-auth/keystone/internal/wire/accountstate"
)

// headcount is a number of users, with the names of a few.
type headcount struct {
	count    int64
	examples []string
}

func (h headcount) String() string {
	if h.count == 0 {
		return "no user"
	}
	names := strings.Join(h.examples, ", ")
	if h.count > int64(len(h.examples)) {
		names = "such as " + names
	}
	return plural.Count(h.count, "user", "users") + " (" + names + ")"
}

func countPeople(ctx context.Context, conn *pgx.Conn, from, condition string) (h headcount, err error) {
	const query = "SELECT count(*), (array_agg(%[2]s ORDER BY %[2]s))[1:3] FROM (SELECT DISTINCT %[1]s, %[2]s FROM %[3]s WHERE %[4]s) AS people"
	err = conn.QueryRow(ctx, fmt.Sprintf(query, source.PersonID, personLogin, from, condition)).Scan(&h.count, &h.examples)
	return h, err
}

// valueCounts describes the values of a status in a sentence. It returns "" if they could be secrets or free text.
func valueCounts(ctx context.Context, conn *pgx.Conn, from string, a postgres.Column) (string, error) {
	const most, longest = 12, 24
	if a.Category == "D" || (a.Category != "B" && nameIs(secretName, a.Name)) {
		return "", nil
	}

	const query = "SELECT coalesce(left(%s::text, %d), ''), count(*) FROM %s GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT %d"
	rows, _ := conn.Query(ctx, fmt.Sprintf(query, source.Gate{Column: a}.Name(), longest+1, from, most+1)) // CollectRows returns its error
	var isFreeText bool
	all, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (string, error) {
		var value string
		var n int64
		err := row.Scan(&value, &n)
		isFreeText = isFreeText || len(value) > longest || (len(value) > 4 && strings.ContainsAny(value, "0123456789{"))
		return mapping.InlineText(value) + " in " + plural.Count(n, "row", "rows"), err
	})
	if err != nil || isFreeText || len(all) > most || len(all) == 0 {
		return "", err
	}
	return " Its values are " + strings.Join(all, ", ") + ".", nil
}

// askAboutRestrictions asks about each fact that seems to restrict somebody who could otherwise sign in.
func (d *Draft) askAboutRestrictions(ctx context.Context, conn *pgx.Conn, v *survey) error {
	if d.Exported {
		return nil
	}

	for _, r := range v.tables {
		_, decided := d.Given.Decision(r.title)
		_, hasFactors := d.Given.SecondFactors[r.name]
		isFactorList := r.via != nil && isFactorTable(r.name)
		switch {
		case r.via != nil && (decided || hasFactors), isFactorList && d.readsAppsFromTable(r.name):
		case isFactorList, r.isBanList():
			if err := d.askAboutRows(ctx, conn, r); err != nil {
				return err
			}
		default:
			facts, err := d.unreadFacts(ctx, conn, v, r)
			for i := 0; err == nil && i < len(facts); i++ {
				err = d.askAboutFact(ctx, conn, v, facts[i])
			}
			if err != nil {
				return err
			}
		}
	}
	return d.askAboutBlockingRoles(ctx, conn, v)
}

func (d *Draft) askAboutHidden(r *related, optional bool) {
	d.ask(Question{
		Key:      r.title,
		Choices:  choices(),
		optional: optional,
		Text:     "This table may affect people's access, but the database user can't read all of it. Grant SELECT on it, and BYPASSRLS if it has row-level security.",
	})
}

func (d *Draft) askAboutRows(ctx context.Context, conn *pgx.Conn, r *related) error {
	if r.unread {
		d.askAboutHidden(r, false)
		return nil
	}

	f := r.rowFact()
	who, err := countPeople(ctx, conn, f.from, f.value.Expression+" AND NOT "+personIdle)
	if err != nil || who.count == 0 || slices.ContainsFunc(r.columns, func(column string) bool { return d.restrictsBy(r.title + "." + column) }) {
		return err
	}

	q := Question{Key: f.key, Choices: choices(mapping.SecondFactor)}
	q.Text = fmt.Sprintf("This table has a current row for %s, by %s. Its columns are %s.", who, r.linkText(), naming.List(r.columns, 12))
	if !isFactorTable(r.name) {
		q.Choices = append([]Choice{{mapping.Blocked, "these users can't sign in"}}, choices(mapping.MustChange, mapping.SecondFactor)...)
	}

	d.ask(q)
	return nil
}

func (d *Draft) restrictsBy(key string) bool {
	means, decided := d.Given.Decision(key)
	return decided && means.Rule != mapping.Ignored && means.IsAccess()
}

// unreadFacts returns the columns and settings of a table that may be about the user, and that the mapping does not
// cover.
func (d *Draft) unreadFacts(ctx context.Context, conn *pgx.Conn, v *survey, r *related) (all []fact, err error) {
	if r.isContent() {
		return nil, nil
	}

	for _, a := range r.attributes {
		f := r.columnFact(a.Name)
		rule, _ := guessAccess(a)
		isOfProvider := r.via != nil && d.Tables[schema.Identities] != nil && readsTable(d.Tables[schema.Identities].Relation, r.name) && rule == mapping.ValidUntil
		if (a.Readable || r.via != nil) && !r.isLink(a.Name) && !f.endsMembership() && !isOfProvider && !d.isMappedColumn(f.key) {
			all = append(all, f)
		}
	}

	for _, set := range v.settingsOf(r) {
		_, decided := d.Given.Decision(set.title)
		_, hasRule := d.Given.Tables[schema.Users.Name].Access[set.column]
		if decided || nameIs(roleName, set.column) || (hasRule && r.via == nil) || (set.column != "" && !r.isAboutAccount()) {
			continue
		}

		if r.unread {
			d.askAboutHidden(r, false)
			return nil, nil
		}

		more, err := set.facts(ctx, conn)
		if err != nil {
			return nil, err
		}

		all = append(all, more...)
	}

	return slices.DeleteFunc(all, func(f fact) bool {
		_, decided := d.Given.Decision(f.key)
		return decided || readsFact(d.Tables[schema.Users], f) || readsFact(d.Tables[schema.Apps], f)
	}), nil
}

// suspicion returns the SQL condition under which a fact may restrict its user, or "" if it can't. A value such as
// "suspended" counts even in a column whose name says nothing about its meaning.
func (f fact) suspicion(rule string) string {
	text := "lower(translate(" + f.value.Expression + "::text, '_- ', ''))"
	isText := f.value.Category == "S" || f.value.Category == "E"
	switch {
	case rule == mapping.OneOf && (f.isSetting || f.table.isAboutAccount()):
		return text + " NOT IN (" + postgres.Literals(append(accountstate.WordsFor(accountstate.Active, accountstate.Database), "")) + ")"
	case rule == mapping.OneOf, rule == mapping.Ignored:
		if !isText || f.isSetting || accountstate.ColumnNamed(f.value.Name).Restricts("suspended") == accountstate.NoRestriction {
			return ""
		}
		return text + " IN (" + postgres.Literals(append(accountstate.WordsFor(accountstate.Disabled, accountstate.OtherColumn), "ban", "suspend", "suspension", "lockedout", "lockout")) + ")"
	case rule == mapping.ValidUntil:
		return source.InstantOf(source.AsTimed(f.value, rule)) + " < '9999-01-01'"
	case hasWord(f.value.Name, append(removedWords, "archived", "closed")...) && !f.isSetting && !f.table.isAboutAccount():
		return ""
	}

	if condition, ok := (source.Gate{Column: source.AsTimed(f.value, rule), Means: mapping.Access{Rule: rule}}).SQL(); ok {
		if rule == mapping.Allowed {
			return postgres.AnyOf([]string{condition, holdsCode(f.value)})
		}
		return condition
	}
	return f.value.Expression + " IS NOT NULL"
}

func (d *Draft) askAboutFact(ctx context.Context, conn *pgx.Conn, v *survey, f fact) error {
	if f.isSetting {
		if g := v.grantOf(f); g.answer != "" {
			return d.askAboutGrant(ctx, conn, v, g)
		}
	}

	if g := v.grantOf(f); g.answer == mapping.AnswerRoles && g.sure && g.table.isPerson() { // see askAboutBlockingRoles
		return nil
	}

	rule, clear := f.suspectedRule()
	if f.table.unread {
		if rule != mapping.Ignored {
			d.askAboutHidden(f.table, false)
		}
		return nil
	}

	if kinds, isKind := f.factorKinds(); isKind && !d.readsAppsFromTable(f.table.name) {
		who, err := countPeople(ctx, conn, f.from, kinds+" AND NOT "+personIdle)
		if err != nil || who.count > 0 {
			d.ask(Question{
				Key:     f.key,
				Text:    fmt.Sprintf("This names a second factor for %s.", who),
				Choices: choices(mapping.SecondFactor),
				guess:   mapping.SecondFactor,
			})
			return err
		}
	}

	condition := f.suspicion(rule)
	if condition == "" {
		return nil
	}

	who, err := countPeople(ctx, conn, f.from, condition+" AND NOT "+personIdle)
	if err != nil || who.count == 0 {
		return err
	}

	q, err := columnQuestion(ctx, conn, f.key, f.from, f.value, rule)
	if err != nil {
		return err
	}

	link := ""
	if f.table.via != nil {
		link = ", by " + f.table.linkText()
	}

	q.Text = fmt.Sprintf("This may restrict %s%s.%s", who, link, q.Text)
	if clear && f.table.isPerson() && !f.isSetting && rule != mapping.Ignored {
		everybody, err := countPeople(ctx, conn, v.tables[0].from, "NOT "+personIdle)
		if err != nil {
			return err
		}

		coded, err := countPeople(ctx, conn, f.from, holdsCode(f.value))
		if err != nil {
			return err
		}
		if 2*who.count <= everybody.count && (rule != mapping.Allowed || coded.count == 0) {
			q.guess = rule
		}
	}

	d.ask(q)
	return nil
}

// factorKinds returns the condition that a column such as credentials.type names a second factor.
func (f fact) factorKinds() (condition string, isKind bool) {
	isKind = !f.isSetting && strings.Contains("SE", f.value.Category) && hasWord(f.column, "type", "kind", "method") && !isFactorTable(f.column)
	return "coalesce(" + f.value.Expression + "::text ~* '" + strings.Join(factorWords, "|") + "', false)", isKind
}

// columnQuestion returns a question that offers the rules that suit a column, the suspected one first. The question's
// text describes the column's values.
func columnQuestion(ctx context.Context, conn *pgx.Conn, key, from string, a postgres.Column, suspected string) (q Question, err error) {
	q.Key = key
	if suspected == mapping.Ignored {
		suspected = mapping.OneOf
	}

	switch {
	case suspected == mapping.SecondFactor && a.Category == "S" && !hasWord(a.Name, "confirmed", "enabled", "type", "method"):
		q.Choices = choices(suspected, mapping.AnswerApp)
		return q, nil
	case suspected == mapping.SecondFactor, suspected == mapping.MustChange, suspected == mapping.PasswordUntil:
		q.Choices = choices(suspected, mapping.Blocked)
		return q, nil
	case a.Category == "D" && (suspected == mapping.BlockedUntil || suspected == mapping.ValidFrom):
		q.Choices = choices(suspected, mapping.Blocked) // any other rule would let in exactly the people who are out
	case a.Category == "D":
		q.Choices = choices(suspected, mapping.Blocked, mapping.Allowed, mapping.ValidUntil, mapping.BlockedUntil)
	case suspected == mapping.OneOf && a.Category != "B":
		q.Choices, q.TakesValues = choices(), true
	default:
		q.Choices, q.TakesValues = choices(suspected, mapping.Blocked, mapping.Allowed), a.Category != "B"
	}

	if a.Readable || a.Expression != "" {
		q.Text, err = valueCounts(ctx, conn, from, a)
	}
	return q, err
}

// askAboutColumn asks about a column of a mapped table.
func (d *Draft) askAboutColumn(ctx context.Context, conn *pgx.Conn, t *source.Table, column string) error {
	a, _ := t.Relation.Find(column)
	rule, _ := fact{table: &related{outline: &outline{}}, value: a}.suspectedRule()
	if _, ok := (source.Gate{Column: source.AsTimed(a, rule), Means: mapping.Access{Rule: rule}}).SQL(); !ok {
		rule = mapping.OneOf
	}

	q, err := columnQuestion(ctx, conn, d.titleOf(t)+"."+column, t.SQL(), a, rule)
	if err != nil {
		return err
	}

	isSet, testable := source.Gate{Column: a, Means: mapping.Access{Rule: mapping.Blocked}}.SQL()
	switch {
	case t.Spec != schema.Users:
		q = aboutRows(q)
	case testable && a.Readable:
		who, err := countWhere(ctx, t, conn, isSet)
		if err != nil {
			return err
		}
		q.Text = fmt.Sprintf("This may restrict sign-in, and is true or set for %s.%s", who, q.Text)
		if who.count == 0 && rule == mapping.Blocked && a.Category != "S" { // a text such as blocked_tags is often the user's own setting
			q.guess = rule
		}
	default:
		q.Text = "This may restrict sign-in." + q.Text
	}

	d.ask(q)
	return nil
}

// aboutRows rewords a question for the status of a membership, role or client.
func aboutRows(q Question) Question {
	q.Text = "This may say whether a row of its table counts." + q.Text
	for i, c := range q.Choices {
		q.Choices[i].Meaning = strings.Replace(c.Meaning, "users can't sign in", "the row does not count", 1)
	}
	return q
}

func countWhere(ctx context.Context, t *source.Table, conn *pgx.Conn, condition string) (headcount, error) {
	return countPeople(ctx, conn, fmt.Sprintf("(SELECT %s FROM %s WHERE %s) u", personColumns(t), t.SQL(), condition), "true")
}

// askAboutDoubts turns the doubts about mapped tables and second factors into questions.
func (d *Draft) askAboutDoubts(ctx context.Context, conn *pgx.Conn, v *survey) error {
	users := d.Tables[schema.Users]
	for _, doubt := range d.doubts {
		if e, ok := errors.AsType[undecidedColumnError](doubt); ok {
			isField := func(q Question) bool {
				return !q.optional && strings.HasPrefix(q.Key, d.titleOf(users)+"."+e.column+"[")
			}
			if slices.ContainsFunc(d.questions, isField) {
				continue
			}

			if err := d.askAboutColumn(ctx, conn, users, e.column); err != nil {
				return err
			}
		}

		e, _ := errors.AsType[undecidedFactorsError](doubt)
		for _, name := range e.tables {
			q := Question{Key: name, Text: "This table seems to hold second factors.", Choices: choices(mapping.SecondFactor)}
			if _, isLinked := v.factNamed(name); !isLinked {
				q.Text += " If it does, name its column with the user's ID under second_factors in the mapping."
				q.Choices = choices()
			}
			d.ask(q)
		}
	}
	return nil
}
