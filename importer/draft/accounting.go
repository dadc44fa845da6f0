package draft

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
)

// accounting holds what a plan knows about the tables and columns that refer to users. Each linked table is used, left
// out, or the subject of a question.
type accounting struct {
	questions []Question
	doubts    []error // see UndecidedError.cause
	remarks   []string
	unstored  []string // values that are read, but have no place in Keystone
	saltKey   string   // see planSalt
	linked    []linkedTable
	decided   []fact // the facts that are read because of a decision

	survey      *survey
	conclusions map[*schema.Table]map[string]mapping.Statements // see conclude

	ownersRead     []int64                         // the OIDs of the tables that can end roles and groups
	inheritedGates map[*schema.Table][]source.Gate // see guardMappedLinks
}

type linkedTable struct {
	name string
	used bool
}

// accountForTables applies the mapping's decisions, and asks about everything else that may change somebody's access.
func (d *Draft) accountForTables(ctx context.Context, conn *pgx.Conn) (err error) {
	if d.Exported && len(d.Given.Decisions)+len(d.doubts) == 0 {
		return nil
	}

	if d.survey, err = d.surveyUsers(ctx, conn); err != nil {
		return err
	}

	d.nameLocalRoles()
	for _, step := range []func(context.Context, *pgx.Conn, *survey) error{
		d.askAboutUsers, d.planSalt, d.askAboutRestrictions, d.askAboutDoubts, d.askAboutGrants, d.askAboutUnknownColumns,
		d.askAboutKeys, d.askAboutRowsBehindGrants, d.guardMappedLinks, d.applyDecisions, d.noteFormerMembers, d.noteUnconfirmed, d.noteNesting,
	} {
		if err := step(ctx, conn, d.survey); err != nil {
			return err
		}
	}

	d.listLinkedTables()
	return nil
}

func (d *Draft) listLinkedTables() {
	for _, r := range d.survey.tables[1:] {
		if used := d.usesTable(r); used || !r.unmatched || r.unread {
			d.linked = append(d.linked, linkedTable{r.title, used})
		}
	}
}

func (d *Draft) applyDecisions(ctx context.Context, conn *pgx.Conn, v *survey) error {
	for _, key := range slices.Sorted(maps.Keys(d.Given.Decisions)) {
		means, decided := d.Given.Decision(key)
		if !decided || key == administratorsKey || d.isAboutKeys(key) { // see mapAnsweredKeys
			continue
		}
		if d.Given.NewAnswers[key] && !d.couldHaveAsked(v, key) {
			return fmt.Errorf("there is no question about %s, and no such table or column. Correct the name", key)
		}
		if means.Rule == mapping.Ignored || (means.IsAccess() && d.isMappedColumn(key)) {
			continue
		}

		if strings.HasPrefix(key, rowPrefix) {
			if err := d.checkRowDecision(v, key, means); err != nil {
				return err
			}
			continue
		}

		if strings.HasPrefix(key, formerPrefix) && means.Rule != mapping.Blocked {
			return fmt.Errorf("the answer for %s must be blocked or ignored", key)
		}
		if key == d.saltKey && mapping.SaltAnswer.MatchString(means.Rule) {
			continue
		}
		if means.IsGrant() && d.isGatedColumn(key) {
			return fmt.Errorf("%s looks like an account status, so it can't give roles or groups. Answer with the values that allow sign-in, such as [active]", key)
		}

		f, found := d.subjectOf(v, key)
		if !found {
			return fmt.Errorf("there is a decision about %s, but no such table or column is linked to the users. Correct the name, or remove the decision", key)
		}
		if err := source.CheckAllRowsVisible(ctx, conn, &source.Table{Relation: &postgres.Relation{Name: "decided", Query: "SELECT " + f.value.Expression + " FROM " + f.from}}); err != nil {
			return err
		}

		switch links := d.linksReading(f); {
		case means.IsGrant():
			shape, rule := schema.Roles, mapping.AnswerRoles
			if means.Rule == mapping.AnswerGroups {
				shape, rule = schema.Groups, mapping.AnswerGroups
			}
			if links == schema.UserRoles && means.Rule == mapping.AnswerRoles {
				continue
			}
			if links == schema.UserRoles && means.Rule == mapping.AnswerSeparateRoles {
				delete(d.Tables, links)
			}
			if d.Exported {
				return fmt.Errorf("roles and groups can't be added to an export of Keystone: remove the decision about %s", key)
			}
			d.addSQL(schema.Users, rule, d.grantQueries(v, v.grantOf(f), means.Rule, d.Tables[shape])...)
			if err := d.concludeGrant(ctx, conn, v.grantOf(f), means.Rule, d.Tables[shape]); err != nil {
				return err
			}
		case f.endsMembership(): // see rowGates
			g := source.Gate{Column: source.AsTimed(f.value, means.Rule), Means: means}
			if _, ok := g.SQL(); !ok {
				return fmt.Errorf("the answer for %s can't be used: %s", key, g.Mismatch())
			}
		default:
			if err := d.restrict(f, means); err != nil {
				return err
			}
		}

		d.decided = append(d.decided, f)
	}

	return d.PlanQueries(ctx, conn)
}

// endsMembership tells whether a fact is the status of a membership, role or group, and not of the person.
func (f fact) endsMembership() bool {
	rule, _ := f.suspectedRule()
	isDemand := rule == mapping.SecondFactor || rule == mapping.MustChange || rule == mapping.PasswordUntil
	if f.column == "" || f.isSetting || isDemand {
		return false
	}

	if r := f.table; r.isParent && (nameIs(roleName, r.name) || r.via.isMembership) {
		rule, _ = guessAccess(f.value)
		return rule != mapping.Ignored && !nameIs(signInName, f.column)
	}
	return !f.table.isSingle() && f.table.isMembership
}

// titleOf returns the name of a mapped table in decisions. A query of users is named after the table that has their
// IDs.
func (d *Draft) titleOf(t *source.Table) string { return d.titleOfRelation(t.Spec, t.Relation) }

func (d *Draft) titleOfRelation(shape *schema.Table, r *postgres.Relation) string {
	if shape == schema.Users {
		id, _ := r.Find(d.Given.ColumnName(shape, "id"))
		if origin := d.allSchemas.first(func(o *outline) bool { return o.oid == id.OriginTable }); origin != nil {
			return origin.name
		}
	}
	return r.Name
}

// originOf returns the table or view from which a mapped table or query takes its IDs, or nil.
func (d *Draft) originOf(t *source.Table) *outline {
	id, _ := t.Relation.Find(t.Columns[0])
	return d.allSchemas.first(func(o *outline) bool {
		return o.oid == id.OriginTable || (o.schema == t.Relation.Schema && o.name == t.Relation.Name)
	})
}

// isMappedColumn tells whether a decision is about a column of a mapped table, where it works like a rule under "access".
func (d *Draft) isMappedColumn(key string) bool {
	for _, t := range d.Tables {
		if column, ok := strings.CutPrefix(key, d.titleOf(t)+"."); ok && t.Relation.Has(column) && !isAboutMembers(t, column) {
			return true
		}
	}
	return false
}

// isGatedColumn tells whether a decision is about a column of the users that still needs an access rule.
func (d *Draft) isGatedColumn(key string) bool {
	users := d.Tables[schema.Users]
	a, _ := users.Relation.Find(strings.TrimPrefix(key, d.titleOf(users)+"."))
	rule, _ := guessAccess(a)
	_, hasRule := d.Given.Tables[schema.Users.Name].Access[a.Name]
	return rule != mapping.Ignored && !hasRule
}

// isAboutMembers tells whether a column of roles or groups restricts their members, as requires_mfa does, and not the row itself.
func isAboutMembers(t *source.Table, column string) bool {
	if t.Spec.Kind != schema.Roles.Kind && t.Spec.Kind != schema.Groups.Kind {
		return false
	}
	a, _ := t.Relation.Find(column)
	rule, _ := guessAccess(a)
	return rule == mapping.Ignored || nameIs(signInName, column)
}

// accessRulesOf returns the rules for a mapped table's columns, from both sections of the mapping.
func (d *Draft) accessRulesOf(t *source.Table) map[string]mapping.Access {
	said := map[string]mapping.Access{}
	maps.Copy(said, d.Given.Tables[t.Spec.Name].Access)

	for _, a := range t.Relation.Columns {
		key := d.titleOf(t) + "." + a.Name
		means, decided := d.Given.Decision(key)
		_, hasRule := said[a.Name]
		if decided && means.IsAccess() && !isAboutMembers(t, a.Name) {
			said[a.Name] = means
		} else if !hasRule && ((decided && !means.IsGrant()) || d.decidesFieldOf(key)) {
			said[a.Name] = mapping.Access{Rule: mapping.Ignored}
		}
	}
	return said
}

// overrulesActiveFlag tells whether a decision takes the place of the usual meaning of a table's field is_active.
func (d *Draft) overrulesActiveFlag(shape *schema.Table) bool {
	found := d.Catalogue[shape.Name]
	if _, hasFlag := shape.Field("is_active"); !hasFlag || found == nil {
		return false
	}

	_, decided := d.Given.Decision(d.titleOfRelation(shape, found) + "." + d.Given.ColumnName(shape, "is_active"))
	return decided
}

func (d *Draft) decidesFieldOf(column string) bool {
	for key := range d.Given.Decisions {
		if _, decided := d.Given.Decision(key); decided && strings.HasPrefix(key, column+"[") {
			return true
		}
	}
	return false
}

// readsFact tells whether a mapped table or query makes use of a fact.
func readsFact(t *source.Table, f fact) bool {
	if t == nil || !readsTable(t.Relation, f.table.name) {
		return false
	}
	if t.Relation.Query != "" {
		return mentions(t.Relation, f.value.Name[strings.LastIndex(f.value.Name, "/")+1:])
	}
	return !f.isSetting && t.Relation.Schema == f.table.schema && slices.Contains(t.Columns, f.column)
}

// linksReading returns the mapped table of memberships that makes use of a fact, or nil.
func (d *Draft) linksReading(f fact) *schema.Table {
	for _, shape := range []*schema.Table{schema.UserRoles, schema.UserGroups} {
		if readsFact(d.Tables[shape], f) {
			return shape
		}
	}
	return nil
}

func (d *Draft) usesTable(r *related) bool {
	reads := func(t *source.Table) bool { return readsTable(t.Relation, r.name) }
	return slices.ContainsFunc(slices.Collect(maps.Values(d.Tables)), reads) || slices.ContainsFunc(d.FactorOwners, reads) ||
		slices.Contains(d.ownersRead, r.oid) || slices.ContainsFunc(d.mappedSQL(), func(q mappedSQL) bool { return q.namesFor(r.outline) != nil }) ||
		slices.ContainsFunc(d.decided, func(f fact) bool { return strings.Contains(f.from, r.qualified()) })
}

// decidedColumns returns the columns of a mapped table that are read because of a decision.
func (d *Draft) decidedColumns(t *source.Table) (names []string) {
	if origin := d.originOf(t); !d.hasGuessed() && origin != nil {
		return slices.DeleteFunc(t.Relation.Free(nil), func(name string) bool {
			isInQueryOfKeys := t.Spec == schema.MappedAPIKeys && mentions(t.Relation, name)
			return slices.Contains(t.Columns, name) || (!d.sqlReads(origin, name) && !isInQueryOfKeys)
		})
	}
	if t.Computed["password_hash"] != "" {
		names = append(names, strings.TrimPrefix(d.saltKey, d.titleOf(t)+"."))
	}

	for _, a := range t.Relation.Columns {
		if d.restrictsBy(rowPrefix + t.Relation.Name + "." + a.Name) {
			names = append(names, a.Name)
		}
	}

	for _, f := range d.decided {
		if f.table.title == d.titleOf(t) && !f.isSetting && f.column != "" {
			names = append(names, f.column)
		}
	}
	return names
}

// LeftOut returns the names of the tables that are linked to the users, and that an import does not read.
func (d *Draft) LeftOut() (names []string) {
	for _, t := range d.linked {
		if !t.used {
			names = append(names, t.name)
		}
	}
	return names
}

// accessRemarks describes the cases in which users may end up with different access than the source gives them.
func (d *Draft) accessRemarks() (all []string) {
	all = slices.Clone(d.remarks)
	var open []string
	for _, q := range d.questions {
		open = append(open, q.Key)
	}

	if len(open) > 0 {
		all = append(all, "The mapping has no decision about "+naming.List(open, 20)+", so people may lose roles, groups, passwords or accounts. "+
			"To decide, write a new mapping with keystone import mapping.")
	}

	return all
}

// reviewLinkedTables asks about the restrictions that have appeared in other tables since the plan was made.
func (d *Draft) reviewLinkedTables(ctx context.Context, conn *pgx.Conn) error {
	if d.Exported {
		return nil
	}
	v, err := d.surveyUsers(ctx, conn)
	if err != nil {
		return err
	}
	return d.askAboutRestrictions(ctx, conn, v)
}

// UsersOID identifies the table or view from which the users' IDs come. It is 0 if there is none.
func (d *Draft) UsersOID() int64 {
	if users := d.originOf(d.Tables[schema.Users]); users != nil {
		return users.oid
	}
	return 0
}
