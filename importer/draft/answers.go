package draft

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
)

// WithAnswers returns the text of an explicit mapping, with the rules that the answers stand for. It drafts the mapping
// with and without the answers, and applies the difference, so that the operator's own changes and comments stay.
func WithAnswers(ctx context.Context, url string, m mapping.Mapping, text []byte, answers map[string]mapping.Decision) ([]byte, error) {
	return withAnswers(ctx, url, m, text, answers, true)
}

func withAnswers(ctx context.Context, url string, m mapping.Mapping, text []byte, answers map[string]mapping.Decision, areNew bool) ([]byte, error) {
	m.Version = 0
	m.Decisions, m.NewAnswers = map[string]mapping.Decision{}, map[string]bool{}
	var drafts [2]string
	for i, more := range []map[string]mapping.Decision{m.Answers, answers} {
		for key, answer := range more {
			m.Decisions[key] = answer
			m.NewAnswers[key] = areNew && i == 1
		}

		var d *Draft
		err := examine(ctx, url, m, GoesOn, func(examined *Draft, conn *pgx.Conn) error {
			d = examined
			return d.draftRules(ctx, conn)
		})
		if err != nil {
			return nil, err
		}
		if i == 0 {
			d.forgetGuessesAbout(answers)
		}

		drafts[i] = d.file.mapping.Text(nil)
	}
	return mapping.Edit(text, drafts[0], drafts[1])
}

// forgetGuessesAbout removes the draft's rules for answered columns that have no rule in the file, such as a column
// that was added later. Otherwise an answer that agrees with the guess would make no difference, and write no rule.
func (d *Draft) forgetGuessesAbout(answers map[string]mapping.Decision) {
	for name, t := range d.file.mapping.Tables {
		maps.DeleteFunc(t.Access, func(column string, _ mapping.Access) bool {
			_, isAnswered := answers[d.file.titles[name]+"."+column]
			_, isInFile := d.Given.Tables[name].Access[column]
			return isAnswered && !isInFile
		})
	}
}

// tableNamedBy returns the table with which the key of a decision begins, or nil, and the rest after the dot.
func (d *Draft) tableNamedBy(key string) (o *outline, rest string) {
	for i := range d.allSchemas {
		o := &d.allSchemas[i]
		name, isQualified := strings.CutPrefix(key, o.schema+".")
		table, rest, _ := strings.Cut(name, ".")
		if table == o.name && (isQualified || slices.Contains(d.Path, o.schema)) {
			return o, rest
		}
	}
	return nil, ""
}

// couldHaveAsked tells whether the key of a decision names anything in the database.
func (d *Draft) couldHaveAsked(v *survey, key string) bool {
	_, isSuspected := d.Given.Profile.Suspected[key]
	_, isInProfile := d.Given.Profile.Unused[key]
	_, isLinked := d.subjectOf(v, strings.TrimPrefix(key, rowPrefix))

	name, _, _ := strings.Cut(strings.TrimPrefix(key, rowPrefix), "[")
	o, column := d.tableNamedBy(name)
	exists := o != nil && (column == "" || slices.Contains(o.columns, column))
	return exists || isSuspected || isInProfile || isLinked || d.isMappedColumn(name)
}

// withoutDecisions treats decisions that somebody has added to an explicit mapping as answers.
func withoutDecisions(ctx context.Context, m mapping.Mapping, url string) (mapping.Mapping, error) {
	answers := m.Decisions
	if m.Version == 0 || len(answers) == 0 {
		return m, nil
	}

	m.Decisions = nil
	text, err := withAnswers(ctx, url, m, []byte(m.Text(nil)), answers, false)
	if err != nil {
		return m, err
	}

	answered, err := mapping.Parse(text)
	answered.Profile.Unused = m.Profile.Unused
	return answered, err
}
