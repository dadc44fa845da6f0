package draft

import (
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/importer/internal/naming"
	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A draft finds restrictions by their names, so a renamed one looks as if it had never existed. This file compares the
// draft with the record of the last run; see Record.

// Drift is what a comparison with the last run has found.
type Drift struct {
	Doubt             error // a reason to suspect that the database has lost a restriction
	HasIncompleteRows bool  // the rows would erase data that earlier runs have imported
	IsUnrecorded      bool  // the draft has guessed, and there is no record to compare it with
}

// Cluster has the means by which a comparison learns whether a difference matters.
type Cluster struct {
	Rehearse              func() (Rehearsal, error) // may be called several times
	MayHaveSuspendedUsers func() bool
	Say                   func(string)
}

// Rehearsal is the result of a dry run.
type Rehearsal struct {
	Changes          map[string]int // by keys such as iam.ImportGainsSignIn
	Created, Updated map[string]int // by the kind of row
}

type comparison struct {
	*Draft
	cluster Cluster
	found   Drift
}

// WriteNewMapping is the advice for a restriction that has gone.
const WriteNewMapping = "If that change is intended, run \"keystone import mapping\" with your current --mapping, if any. " +
	"Check the new mapping's columns and who may sign in by it, and then use it"

// vanishedRestriction is a restriction of the last run that is gone, while no new column has the same effect.
type vanishedRestriction struct {
	rule, column string
	shape        *schema.Table
}

func (v vanishedRestriction) isName() bool { return v.rule == "username" || v.rule == "email" }

// parseRestriction parses a line of the Record. The result has no shape if the line is not a restriction.
func parseRestriction(line string) vanishedRestriction {
	effect, column, _ := strings.Cut(line, ".")
	rule, table, _ := strings.Cut(effect, ":")
	return vanishedRestriction{rule, column, schema.Find(table)}
}

func (d *Draft) vanishedRestrictions(record []string) (all []vanishedRestriction) {
	added := iam.Without(d.inferredRestrictions(true), record)
	for _, line := range record {
		v := parseRestriction(line)
		if v.shape == nil || !d.hasLost(v.shape, v.column) {
			continue
		}

		if i := slices.IndexFunc(added, func(other string) bool { return strings.HasPrefix(other, v.rule+":"+v.shape.Name+".") }); i >= 0 {
			added = slices.Delete(added, i, i+1)
		} else {
			all = append(all, v)
		}
	}
	return all
}

// successorsOf returns a line of the Record for each new column that has the type of a vanished one.
func (d *Draft) successorsOf(v vanishedRestriction, record []string) (lines []string) {
	t := d.Tables[v.shape]
	if t == nil {
		return nil
	}

	for _, a := range t.Relation.Columns {
		digest := columnDigest(t, a.Name, a.Category)
		if !slices.Contains(record, digest) && slices.Contains(record, columnDigest(t, v.column, a.Category)) {
			lines = append(lines, renamedPrefix+digest+" "+v.shape.Name+"."+v.column)
		}
	}
	return lines
}

// warnOfRenames repeats its warning in every run, until the old column is back, or the new one is gone or explained by the mapping.
func (c *comparison) warnOfRenames(record []string) {
	c.possibleRenames = nil
	for _, line := range record {
		rest, isRename := strings.CutPrefix(line, renamedPrefix)
		digest, former, _ := strings.Cut(rest, " ")
		name, column, _ := strings.Cut(former, ".")
		t := c.Tables[schema.Find(name)]
		if !isRename || t == nil || !c.hasLost(t.Spec, column) {
			continue
		}

		for _, a := range t.Relation.Columns {
			if columnDigest(t, a.Name, a.Category) == digest && !c.plansColumn(t, a.Name) {
				c.possibleRenames = append(c.possibleRenames, line)
				c.cluster.Say(fmt.Sprintf("warning: %s is gone, and may have been renamed to %s, which restricts nobody in Keystone. "+
					"In a mapping, give %[2]s its rule under tables.%s.access, or the rule ignored.", former, a.Name, name))
			}
		}
	}
}

func (d *Draft) plansColumn(t *source.Table, column string) bool {
	_, hasRule := d.accessRulesOf(t)[column]
	return hasRule || t.HasGate(column) || slices.Contains(t.Columns, column)
}

func (d *Draft) hasLost(shape *schema.Table, column string) bool {
	t := d.Tables[shape]
	switch {
	case d.Given.TableName(shape) == "", d.Given.ColumnName(shape, column) != column:
		return false
	case t == nil: // other tables only give access, and the table of apps is meant to be dropped after a move
		hasSecrets := func(o *outline) bool {
			return slices.Contains(o.columns, "user_id") && slices.Contains(o.columns, column)
		}
		return shape == schema.Apps && !d.Exported && d.outlines.first(hasSecrets) != nil
	}
	return !t.Relation.Has(column) && !mentions(t.Relation, column)
}

// Compare compares the draft with the record of the last run.
func (d *Draft) Compare(record string, cluster Cluster) Drift {
	if !d.hasGuessed() { // the plan has failed already if the mapping names anything that is gone
		d.NoteNewColumns(record)
		return Drift{}
	}
	if record == "" {
		return Drift{IsUnrecorded: true}
	}

	c := &comparison{Draft: d, cluster: cluster}
	doubt := c.doubtVanished(strings.Split(record, "\n"))
	c.found.Doubt = doubt

	return c.found
}

// doubtVanished returns a reason to suspect that the source has lost a restriction, or nil. A lost column alone is no
// reason: somebody must gain access by it, or data must be lost.
func (c *comparison) doubtVanished(record []string) error {
	gone := c.vanishedRestrictions(record)
	c.found.HasIncompleteRows = slices.ContainsFunc(gone, vanishedRestriction.isName)
	if c.hasForgottenMapping(record) {
		c.found.HasIncompleteRows = c.found.HasIncompleteRows || mappingLocatedData(record)
		return errForgottenMapping
	}
	if len(gone) == 0 {
		c.warnOfRenames(record)
		return nil
	}

	rehearsal, err := c.cluster.Rehearse()
	if err != nil {
		return fmt.Errorf("the database or its mapping has changed, and a dry run could not tell who would gain access: %w", err)
	}

	var names []string
	for _, v := range gone {
		wasUnused := v.shape == schema.Users && v.rule == mapping.Deleted && slices.Contains(record, noDeletedUsers)
		successors := c.successorsOf(v, record)
		record = append(record, successors...)
		losesData := c.Tables[v.shape] == nil || (v.isName() && len(successors) > 0)
		if losesData || (rehearsal.mayGainBy(v) && !wasUnused) {
			names = append(names, v.shape.Name+"."+v.column)
		}
	}

	if len(names) == 0 {
		c.warnOfRenames(record)
		return nil
	}
	return fmt.Errorf("the database no longer has %s, on which the last import or sync relied. %s", naming.List(names, 10), WriteNewMapping)
}

// mayGainBy tells whether a dry run has a change that the lack of a restriction could explain.
func (r Rehearsal) mayGainBy(v vanishedRestriction) bool {
	switch kind := v.shape.Kind; {
	case v.shape == schema.Users && v.rule == mapping.Deleted: // a deleted user who returns looks like a new one
		return r.Created[kind]+r.Changes[iam.ImportGainsSignIn] > 0
	case v.shape == schema.Users:
		return r.Changes[iam.ImportGainsSignIn]+r.Changes[iam.ImportFewerLimits] > 0
	case v.shape == schema.Tokens: // a dry run does not try them
		return true
	case v.shape.OfRows():
		return r.Created[kind]+r.Updated[kind] > 0
	}
	return sum(r.Updated) > 0
}

// WidensAccess tells whether anybody would gain anything.
func (r Rehearsal) WidensAccess() bool {
	gains := []string{iam.ImportGainsSignIn, iam.ImportGainsMembership, iam.ImportFewerLimits, iam.ImportWiderRole, iam.ImportWiderClient}
	return slices.ContainsFunc(gains, func(gain string) bool { return r.Changes[gain] > 0 })
}

func sum(counts map[string]int) (total int) {
	for _, n := range counts {
		total += n
	}
	return total
}
