package draft

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
)

// This file writes out what a draft has guessed, as rules and SQL that a person can read and change.

// conclude notes a statement for a table's section "sql".
func (d *Draft) conclude(shape *schema.Table, key, sql string) {
	if d.conclusions == nil {
		d.conclusions = map[*schema.Table]map[string]mapping.Statements{}
	}
	if d.conclusions[shape] == nil {
		d.conclusions[shape] = map[string]mapping.Statements{}
	}
	d.conclusions[shape][key] = append(d.conclusions[shape][key], sql)
}

// userID returns the SQL for the user's ID in a row with this alias.
func (d *Draft) userID(alias string) string {
	users := d.Tables[schema.Users]
	if len(users.Keys["id"]) > 1 {
		var parts []string
		for _, name := range users.Keys["id"] {
			parts = append(parts, alias+"."+postgres.Quote(name))
		}
		return "concat_ws(':', " + strings.Join(parts, ", ") + ")"
	}

	if id, _ := users.Relation.Find(users.Columns[0]); alias == "u" && id.OriginColumn != "" {
		return "u." + postgres.Quote(id.OriginColumn)
	}
	return alias + "." + users.Column("id")
}

// userIDIn returns the SQL for the user's ID in the FROM clause of a fact.
func (d *Draft) userIDIn(from string) string {
	if strings.HasPrefix(from, d.survey.tables[0].from) {
		return d.userID("u")
	}
	return "user_id"
}

func (d *Draft) concludeRestriction(f fact, g source.Gate, exists, condition string) {
	from := " FROM " + f.from + " WHERE " + d.userIDIn(f.from) + " = " + d.userID(postgres.Quote(d.Tables[schema.Users].Relation.Name))
	rule, sql := g.Means.Rule, exists+" (SELECT"+from+" AND "+condition+")"
	switch rule {
	case mapping.ValidUntil, mapping.PasswordUntil:
		sql = "SELECT min(" + source.InstantOf(g.Column) + ")" + from
	case mapping.BlockedUntil, mapping.ValidFrom:
		sql = "SELECT max(" + source.InstantOf(g.Column) + ")" + from
	case mapping.Verified:
		sql = strings.TrimPrefix(sql, "NOT ")
	case mapping.Allowed, mapping.OneOf:
		rule = mapping.Blocked
	case mapping.Blocked:
		if f.end != "" {
			rule = mapping.BlockedUntil
			sql = "CASE WHEN " + sql + " THEN (SELECT max(" + f.end + ")" + from + " AND " + condition + ") END"
		}
	}

	d.conclude(schema.Users, rule, sql)
}

func (d *Draft) concludeGrant(ctx context.Context, conn *pgx.Conn, g grant, answer string, mapped *source.Table) error {
	if d.isForFile && g.target == nil && strings.Contains("SE", g.value.Category) && singular(g.value.Name) == g.value.Name {
		hasNoList := "SELECT NOT EXISTS (SELECT FROM " + g.from + " WHERE " + g.value.Expression + `::text ~ '[^\w.-]|^null$')`
		if err := conn.QueryRow(ctx, hasNoList).Scan(&g.plain); err != nil {
			return err
		}
	}

	h := d.holdingOf(d.survey, g)
	r := d.rowsGrantedBy(d.survey, g, answer, mapped, h)
	sql := "SELECT " + d.userIDIn(h.from) + " AS user_id, " + r.name + " AS name"
	if !r.byName {
		sql += ", " + r.id + " AS id"
	}
	if end := source.EarliestEnd(h.gates); end != source.EarliestEnd(nil) {
		sql += ", " + end + " AS until"
	}
	if answer == mapping.AnswerSeparateRoles {
		answer = mapping.AnswerRoles
	}

	var open []string
	for _, one := range h.gates {
		closed, _ := one.SQL()
		if one.Means.Rule == mapping.OneOf {
			closed = "NOT " + strings.Replace(closed, "'') NOT IN (", "'') IN (", 1)
		}
		open = append(open, strings.TrimPrefix("NOT "+closed, "NOT NOT "))
	}

	d.conclude(schema.Users, answer, strings.TrimSuffix(sql+" FROM "+h.from+" WHERE "+strings.Join(open, " AND "), " WHERE "))
	if r.all != "" {
		d.conclude(schema.Users, answer, r.withoutHolders())
	}
	return nil
}

// concludeGates returns a table's section "access". Effects that a gate has only because of its column's name are
// written out as SQL.
func (d *Draft) concludeGates(shape *schema.Table, t *source.Table) map[string]mapping.Access {
	rules := map[string]mapping.Access{}
	maps.Copy(rules, d.Given.Tables[shape.Name].Access)
	maps.Copy(rules, d.accessRulesOf(t))
	maps.DeleteFunc(rules, func(_ string, means mapping.Access) bool { return means.Rule != mapping.Ignored })

	for _, g := range t.Gates {
		for _, effect := range effectsOf(t, g) {
			if effect.Column.Name == "" {
				d.conclude(shape, effect.Means.Rule, effect.Column.Expression)
			} else {
				rules[effect.Column.Name] = effect.Means
			}
		}
	}

	for _, g := range d.inheritedGates[shape] {
		if condition, _ := g.SQL(); g.Means.Rule == mapping.ValidUntil {
			d.conclude(shape, mapping.ValidUntil, source.InstantOf(g.Column))
		} else {
			d.conclude(shape, mapping.Blocked, condition)
		}
	}
	return rules
}

// mappedTable returns the plan for a table of the mapping, without the rows that withRows has added.
func (d *Draft) mappedTable(shape *schema.Table) *source.Table {
	t := d.Tables[shape.Planned()]
	if t != nil && t.Relation.Title != "" {
		return t.Mapped
	}
	return t
}

// explicitMapping returns a mapping that does what the planned one does, without a guess.
func (d *Draft) explicitMapping(ctx context.Context, conn *pgx.Conn) (mapping.Mapping, error) {
	m := mapping.Mapping{
		Version:        mapping.CurrentVersion,
		Schema:         d.Given.Schema,
		TimeZone:       d.Given.TimeZone,
		Administrators: d.administersKeystone(),
		Tables:         map[string]mapping.Table{},
		SecondFactors:  maps.Clone(d.Given.SecondFactors),
		Answers:        map[string]mapping.Decision{},
		Profile:        mapping.Profile{Suspected: map[string]string{}},
	}

	var keywords []string
	err := conn.QueryRow(ctx, "SELECT array_agg(word) FROM pg_get_keywords() WHERE catcode <> 'U'").Scan(&keywords)

	for _, shape := range schema.Tables {
		t, said := d.mappedTable(shape), d.Given.Tables[shape.Name]
		if t == nil {
			m.Tables[shape.Name] = mapping.Table{Table: new("")}
			continue
		}

		said.Access = d.concludeGates(shape, t)
		said.SQL = d.conclusions[shape]
		for _, statements := range said.SQL {
			for i := range statements {
				statements[i] = d.readableSQL(statements[i], keywords)
			}
		}

		said.Columns = maps.Clone(said.Columns)
		for field := range said.Columns {
			if !t.Reads(field) && !mapping.IsNamedField(shape, field) {
				said.Columns[field] = new("")
			}
		}

		m.Tables[shape.Name] = said
	}

	for _, t := range d.FactorOwners {
		if t.Relation.Query != "" {
			m.SecondFactors[t.Relation.Name] = t.Relation.Query
		}
	}

	for _, q := range d.questions {
		var answers []string
		for _, c := range q.AllChoices() {
			answers = append(answers, c.Answer)
		}
		m.Profile.Suspected[q.Key] = q.Text + " Likely answers: " + strings.Join(answers, ", ") + "."
	}
	return m, err
}

// readableSQL replaces the survey's own columns and aliases, and drops needless quotes and conditions.
func (d *Draft) readableSQL(sql string, keywords []string) string {
	own, users := d.survey.tables[0], d.Tables[schema.Users].Relation
	from, id := own.qualified()+" u", d.userID("u")+" AS user_id"
	if own.oid == 0 {
		from = "(" + users.Query + ") u"
	}

	pairs := []string{
		personFields, id, source.PersonID + " FROM " + own.from, id + " FROM " + from, own.from, from, source.PersonID, "user_id",
		" WHERE NOT false", "", " AND NOT false", "", " AND (NOT false) IS TRUE", "", "least(NULL::timestamptz, ", "least(", "':', NULL, ", "':', ",
	}

	taken := []string{users.Name, "u", "target", "named", "field", "listed"}
	for _, r := range d.survey.tables[1:] {
		if !slices.Contains(taken, r.name) {
			taken = append(taken, r.name)
			pairs = append(pairs, " "+r.alias+" ON ", " ON ", r.alias+".", postgres.Quote(r.name)+".")
		}
	}

	sql = strings.NewReplacer(pairs...).Replace(sql)
	isPlain := regexp.MustCompile(`^"[a-z_][a-z0-9_]*"$`).MatchString
	return regexp.MustCompile(`('[^']*')+|"public"\.|("[^"]*")+`).ReplaceAllStringFunc(sql, func(token string) string {
		if token == `"public".` && d.Given.Schema == "" && slices.Equal(d.Path, []string{"public"}) {
			return ""
		}
		if name := strings.Trim(token, `"`); isPlain(token) && !slices.Contains(keywords, name) {
			return name
		}
		return token
	})
}
