package importfile

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
)

const (
	shownPeople = 20
	keptNotes   = 1000 // for each outcome, so that remarks do not crowd out refusals
)

// tally makes the report of a run.
type tally struct {
	report   api.ImportFileReport
	outcomes map[string]int  // notes so far
	accepted func(user *row) // if set, it is called with each user who is not refused
	conflict *Error          // about the first row whose name is taken
}

func (t *tally) countsOf(kind string) *api.ImportCounts {
	at := slices.IndexFunc(t.report.Counts, func(c api.ImportCounts) bool { return c.Kind == kind })
	if at < 0 {
		at, t.report.Counts = len(t.report.Counts), append(t.report.Counts, api.ImportCounts{Kind: kind})
	}
	return &t.report.Counts[at]
}

// count adds a batch, whose rows are all of one kind, to the report. It returns the notes on these rows.
func (t *tally) count(kind string, rows []*row, answer api.ImportResponse) (notes []api.ImportFileNote) {
	t.report.Moved += answer.Moved
	t.report.EarlierImport = cmp.Or(t.report.EarlierImport, strings.TrimPrefix(answer.EarlierImport, sourcePrefix))
	t.report.NewOrganizations = slices.AppendSeq(t.report.NewOrganizations, maps.Values(answer.NewOrganizations))
	slices.Sort(t.report.NewOrganizations)
	t.report.NewOrganizations = slices.Compact(t.report.NewOrganizations) // each batch of a dry run creates them again

	c := t.countsOf(kind)
	c.Read += len(rows)
	c.Created += answer.Created
	c.Updated += answer.Updated
	c.Unchanged += answer.Unchanged
	c.RefusalEffects = c.Plus(answer.RefusalEffects)
	byID := map[string][]api.ImportNote{}
	for _, n := range answer.Notes {
		byID[n.ID] = append(byID[n.ID], n)
	}

	isUncovered := map[string]bool{}
	for _, id := range answer.UncoveredIDs {
		isUncovered[id] = true
	}

	for _, r := range rows {
		if isUncovered[r.id] {
			t.uncovered(r)
		}

		outcome, said := t.outcomeOf(r, byID[r.id])
		if outcome == api.ImportRefused {
			c.Refused++
		} else if r.kind == kindUser {
			t.person(r)
		}

		for _, n := range said {
			note := api.ImportFileNote{
				Line:    r.line,
				Kind:    r.kind,
				Name:    printable(r.name),
				Outcome: outcome,
				Field:   n.Field,
				Reason:  graphic(n.Message),
				Rule:    string(n.Rule),
			}

			notes = append(notes, note)
			t.keep(note)
		}
	}
	return notes
}

// outcomeOf combines the parser's and the cluster's notes on a row. For a refused row, it returns only the cause.
func (t *tally) outcomeOf(r *row, fromCluster []api.ImportNote) (outcome string, said []iam.FieldError) {
	if r.refused() {
		return api.ImportRefused, []iam.FieldError{withResults(r.refusal, r, fromCluster)}
	}

	said = slices.Clone(r.notes)
	for _, n := range fromCluster {
		note := iam.FieldError{Field: n.Field, Message: n.Reason, Rule: iam.Rule(n.Rule)}
		switch {
		case n.Outcome == api.ImportRefused:
			return api.ImportRefused, []iam.FieldError{withResults(note, r, fromCluster)}
		case n.Field == fieldHash && r.user.PasswordHash == "": // counted in WithoutPassword
		case t.report.DryRun && slices.Contains([]string{api.RuleUnknownRole, api.RuleUnknownGroup, api.RuleUnknownRoleOrGroup}, n.Rule):
			// In a real run, an earlier batch would have created the role or group.
		default:
			said = append(said, note)
		}
	}
	return api.ImportKept, said
}

// withResults adds to the cause of a refusal what the row still takes away.
func withResults(refusal iam.FieldError, r *row, fromCluster []api.ImportNote) iam.FieldError {
	var results []string
	for _, n := range fromCluster {
		isBlock := r.blocked && n.Field == fieldActive
		isLoss := n.Outcome == api.ImportUpdated && n.Field == ""
		if isBlock || isLoss {
			results = append(results, n.Reason)
		}
	}

	if len(results) > 0 {
		refusal.Message += ". As a result, " + strings.Join(results, ", and ")
	}
	return refusal
}

func (t *tally) uncovered(r *row) {
	if t.report.Uncovered++; t.report.Uncovered <= keptNotes {
		t.report.UncoveredPeople = append(t.report.UncoveredPeople, printable(r.name))
	}
}

func (t *tally) keep(n api.ImportFileNote) {
	if n.Rule == api.RuleSkippedRemoval {
		t.report.SkippedRemovals++
	}

	taken := n.Rule == api.RuleTaken || n.Rule == api.RuleDuplicate
	if t.conflict == nil && taken && n.Outcome == api.ImportRefused {
		t.conflict = &Error{Line: n.Line, Reason: n.Field + ": " + n.Reason + ", so nothing was imported"}
	}

	if t.outcomes == nil {
		t.outcomes = map[string]int{}
	}
	if t.outcomes[n.Outcome]++; t.outcomes[n.Outcome] > keptNotes {
		t.report.NotesLeftOut++
		return
	}

	t.report.Notes = append(t.report.Notes, n)
}

func (t *tally) person(r *row) {
	if t.accepted != nil {
		t.accepted(r)
	}

	u := &r.user
	if u.PasswordHash == "" && !u.Robot {
		t.report.WithoutPassword++
	}
	if u.Email != "" && !u.Verified {
		t.report.UnverifiedAddresses++
	}
	if len(t.report.People) == shownPeople {
		return
	}

	groups := make([]string, len(r.groups))
	for i, name := range r.groups {
		groups[i] = graphic(name)
	}

	var p iam.Profile
	p.ChangeProfile(iam.ProfileChange(u.ProfileChange))
	t.report.People = append(t.report.People, api.ImportPerson{
		Line:        r.line,
		Username:    printable(u.Username),
		Email:       printable(u.Email),
		Name:        printable(cmp.Or(p.DisplayName, strings.TrimSpace(p.FirstName+" "+p.LastName))),
		Active:      u.Active,
		HasPassword: u.PasswordHash != "",
		Roles:       r.roles,
		Groups:      groups,
	})
}

func (t *tally) finish() api.ImportFileReport {
	slices.SortStableFunc(t.report.Notes, func(a, b api.ImportFileNote) int { return a.Line - b.Line })
	return t.report
}
