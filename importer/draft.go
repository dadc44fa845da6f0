package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// draft is what an import would do with the mapping that WriteMapping writes.
type draft struct {
	accounting
	guessed []Question
	problem error // that no answer solves
}

// makeDraft plans an import with the guessed tables. It plans again with the guessed answers, because they can raise other questions.
func (s *Source) makeDraft(ctx context.Context, conn *pgx.Conn) error {
	var text strings.Builder
	s.writeTables(&text)
	m, err := parseMapping([]byte(text.String()))
	if err != nil {
		return err
	}
	m.Decisions = map[string]Decision{}
	maps.Copy(m.Decisions, s.mapping.Decisions)
	planned := &Source{config: s.config, mapping: m, path: s.path, user: s.user, outlines: s.outlines, allSchemas: s.allSchemas, isDraft: true}
	err = planned.readMappedTables(ctx, conn)
	for again := err == nil; again; {
		again = false
		if err = planned.plan(ctx, conn); errors.As(err, new(*UndecidedError)) {
			err = nil
		}
		for _, q := range planned.questions {
			if q.guess != "" && err == nil {
				m.Decisions[q.Key] = Decision{Rule: q.guess}
				s.draft.guessed = append(s.draft.guessed, q)
				again = true
			}
		}
	}
	if err != nil && (lost(err) || ctx.Err() != nil) {
		return err
	}
	s.draft.accounting, s.draft.problem = planned.accounting, s.explain(ctx, err)
	return nil
}

// CheckDraft tells what would stop an import with the mapping that WriteMapping writes. Open questions are an *UndecidedError.
func (s *Source) CheckDraft() error {
	if s.draft.problem == nil && len(s.draft.questions) > 0 {
		return &UndecidedError{Questions: s.draft.questions}
	}
	return s.draft.problem
}

const decisionsHeading = `
# What other columns and tables mean for people's access. Replace each "undecided" with an answer, or let keystone import ask you.
decisions:
`

// writeDecisions writes the section decisions of a new mapping, and the list of linked tables.
func (s *Source) writeDecisions(w *strings.Builder) {
	w.WriteString(decisionsHeading)
	for _, key := range slices.Sorted(maps.Keys(s.mapping.Decisions)) {
		if _, decided := s.mapping.decision(key); decided {
			fmt.Fprintf(w, "  %s: %s\n", inlineText(key), s.mapping.Decisions[key])
		}
	}
	for _, q := range slices.Concat(s.draft.guessed, s.draft.questions) {
		fmt.Fprintf(w, "\n  # %s\n", q.Text)
		for _, c := range q.AllChoices() {
			fmt.Fprintf(w, "  #   %-20s  %s\n", c.Answer, c.Meaning)
		}
		if q.guess != "" {
			fmt.Fprintf(w, "  %s: %s # a guess\n", inlineText(q.Key), q.guess)
		} else {
			fmt.Fprintf(w, "  %s: %s\n", inlineText(q.Key), answerUndecided)
		}
	}
	if len(s.draft.linked) > 0 {
		w.WriteString("\n# These tables are linked to the users. To use one that is left out, add a decision such as \"TABLE.COLUMN: blocked\".\n")
	}
	for _, t := range s.draft.linked {
		state := "left out"
		if t.used {
			state = "used"
		} else if slices.ContainsFunc(s.draft.questions, func(q Question) bool { return q.isAbout(t.name) }) {
			state = "see above"
		}
		fmt.Fprintf(w, "#   %-9s  %s\n", state, listed([]string{t.name + " (" + t.link + ")"}, 1))
	}
}

func (q Question) isAbout(table string) bool {
	return q.Key == table || strings.HasPrefix(q.Key, table+".") || strings.HasPrefix(q.Key, table+"[")
}
