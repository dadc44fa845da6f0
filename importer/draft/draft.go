package draft

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/keystone-auth/keystone/importer/mapping"
	"github.com/keystone-auth/keystone/importer/postgres"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
	"github.com/keystone-auth/keystone/internal/iam"
)

// Draft is what Keystone concludes about a database beyond the rules of the given mapping: the rules that a mapping
// without a version lacks, the questions that remain, and the data that stays behind.
type Draft struct {
	// Database is the plan in which the guesses were tried. Reports describe it, because its gates have the names of
	// columns. For a mapping with a version, it is the plan of the run.
	*source.Database

	Given     mapping.Mapping // as the operator wrote it
	goesOn    bool            // open questions are no error
	isForFile bool            // it is planned only to write a mapping

	allSchemas     outlines                            // the tables of the whole database
	outlines       outlines                            // those of the schemas in use
	guesses        map[string]*postgres.Relation       // likely matches for the documented tables that are missing
	guessedColumns map[*schema.Table]map[string]string // by documented names

	accounting
	effects  map[*source.Table][]source.Gate // see effectsOf
	inMemory mapping.Drafted
	file     fileDraft

	unconfirmed error // see ReviewProfile
	derivesIDs  bool  // the run has found that the users' keys are no UUIDs

	// For the record of the run.
	invocation        string // see invocationOf
	hasNoDeletedUsers bool
	possibleRenames   []string // lines of the Record; see warnOfRenames
	newColumns        []string // see NoteNewColumns
}

// Strictness says what stops a run from being planned.
type Strictness int

const (
	// StopsAtQuestions fails with an *UndecidedError if a question is open.
	StopsAtQuestions Strictness = iota
	// GoesOn leaves open questions to [Draft.Doubt] and [Draft.OpenQuestions].
	GoesOn
	// SkipsMisfits is GoesOn for only the users and the clients, and the parts of the mapping that still fit.
	SkipsMisfits
)

var errUnfinished = errors.New("the mapping is an unfinished draft. Correct its tables and columns, " +
	"and complete it with: keystone import mapping --mapping THIS_FILE")

// PlanRun completes a mapping if it has no version, and plans how the database is read by the result.
func PlanRun(ctx context.Context, url string, m mapping.Mapping, strictness Strictness) (run *source.Database, d *Draft, err error) {
	if m.Unfinished {
		return nil, nil, errUnfinished
	}

	err = examine(ctx, url, m, strictness, func(examined *Draft, conn *pgx.Conn) error {
		d = examined
		if err := d.complete(ctx, conn); err != nil {
			return err
		}
		if err := d.undecided(); err != nil && !d.goesOn {
			return err
		}

		run = d.Database
		if d.hasGuessed() {
			run = d.WithMapping(d.completeMapping())
			if err := run.MakePlan(ctx, conn); err != nil {
				return err
			}
		}

		d.derivesIDs = run.Identity != ""
		if strictness == StopsAtQuestions { // only an import shows its progress
			return run.Count(ctx, conn)
		}
		return nil
	})
	return run, d, err
}

// examine calls use with a draft that knows the database's tables, and has no plan yet.
func examine(ctx context.Context, url string, m mapping.Mapping, strictness Strictness, use func(*Draft, *pgx.Conn) error) error {
	m, err := withoutDecisions(ctx, m, url)
	if err != nil {
		return err
	}

	return source.Connect(ctx, url, m, func(db *source.Database, conn *pgx.Conn) error {
		db.SkipsMisfits = strictness == SkipsMisfits
		d := newDraft(db, m)
		d.goesOn = strictness != StopsAtQuestions

		var err error
		if d.invocation, err = invocationOf(url, m); err != nil {
			return err
		}
		if err := d.list(ctx, conn); err != nil {
			return err
		}

		d.Hints.OtherSchemas = d.otherSchemaHint()
		if d.hasGuessed() {
			if err := d.guess(ctx, conn); err != nil {
				return err
			}
		}
		return use(d, conn)
	})
}

func newDraft(db *source.Database, m mapping.Mapping) *Draft {
	d := &Draft{Given: m, effects: map[*source.Table][]source.Gate{}}
	if d.hasGuessed() {
		m = withoutDocumentedNames(m)
		m.Drafted = &d.inMemory
	}

	d.Database = db.WithMapping(m)
	return d
}

// hasGuessed is false if the given mapping is complete by itself.
func (d *Draft) hasGuessed() bool { return d.Given.Version == 0 }

// withoutDocumentedNames returns a copy of a mapping in which no table or column is required only because it is listed
// under its documented name. Mappings without a version list all of them, whether they exist or not.
func withoutDocumentedNames(m mapping.Mapping) mapping.Mapping {
	tables := map[string]mapping.Table{}
	for name, t := range m.Tables {
		if t.Table != nil && *t.Table == name {
			t.Table = nil
		}

		t.Columns = maps.Clone(t.Columns)
		maps.DeleteFunc(t.Columns, func(field string, column *string) bool {
			return column != nil && *column == field && !mapping.IsNamedField(schema.Find(name), field)
		})
		tables[name] = t
	}

	factors := map[string]string{}
	maps.Copy(factors, m.SecondFactors)

	m.Tables, m.SecondFactors = tables, factors
	return m
}

// complete makes the draft's plan, and finds its questions.
func (d *Draft) complete(ctx context.Context, conn *pgx.Conn) (err error) {
	if d.hasGuessed() {
		return d.planWithGuesses(ctx, conn)
	}

	if err := d.MakePlan(ctx, conn); err != nil || d.Exported || d.SkipsMisfits {
		return err
	}
	if d.survey, err = d.surveyUsers(ctx, conn); err != nil { // only to report what is left out
		return err
	}

	d.questions = Suspicions(d.Given)
	d.listLinkedTables()
	return nil
}

// planWithGuesses takes the steps of a plan, and guesses the rules that the given mapping lacks between them.
func (d *Draft) planWithGuesses(ctx context.Context, conn *pgx.Conn) error {
	if err := d.mapAnsweredKeys(ctx, conn); err != nil {
		return err
	}
	if err := d.planTablesAsDecided(ctx, conn); err != nil {
		return err
	}
	if err := d.guessGates(ctx, conn); err != nil {
		return err
	}
	if d.SkipsMisfits {
		return d.applyRemainingBlocks(ctx, conn)
	}

	d.addKnownFactorTables()
	if err := d.PlanSideTables(ctx, conn); err != nil {
		return err
	}

	if err := d.reviewFactorTables(ctx, conn, d.outlines); errors.As(err, new(undecidedFactorsError)) {
		d.doubts = append(d.doubts, err)
	} else if err != nil {
		return err
	}

	if err := d.checkUsersTable(); err != nil {
		return err
	}
	if err := d.accountForTables(ctx, conn); err != nil {
		return err
	}

	d.Mapping.Administrators = d.administersKeystone() || d.hasAsked(administratorsKey) // an open question demotes nobody; see Doubt
	d.PlanAdministrators()
	d.noteDeletedUsers(ctx, conn)
	return nil
}

// planTablesAsDecided reads no column as is_active about which there is a decision.
func (d *Draft) planTablesAsDecided(ctx context.Context, conn *pgx.Conn) error {
	if d.Catalogue == nil {
		if err := d.ReadMappedTables(ctx, conn); err != nil {
			return err
		}
	}

	overruled := slices.DeleteFunc(slices.Clone(schema.Tables), func(shape *schema.Table) bool { return !d.overrulesActiveFlag(shape) })
	for _, shape := range overruled {
		said := d.Mapping.Tables[shape.Name]
		columns := map[string]*string{}
		maps.Copy(columns, said.Columns)
		columns["is_active"] = nil
		said.Columns = columns
		d.Mapping.Tables[shape.Name] = said
	}

	err := d.PlanTables(ctx, conn)
	for _, shape := range overruled {
		if t := d.Tables[shape]; t != nil {
			t.Missing = iam.Without(t.Missing, []string{"is_active"})
		}
	}
	return err
}

// applyRemainingBlocks is applyDecisions for the decisions that keep users out.
func (d *Draft) applyRemainingBlocks(ctx context.Context, conn *pgx.Conn) (err error) {
	if d.Tables[schema.Users] == nil || len(d.Given.Decisions) == 0 {
		return nil
	}
	if d.survey, err = d.surveyUsers(ctx, conn); err != nil {
		return err
	}

	for key := range d.Given.Decisions {
		means, decided := d.Given.Decision(key)
		isAboutUsers := !d.isMappedColumn(key) && !strings.HasPrefix(key, rowPrefix) && !d.isAboutKeys(key)
		if !decided || !means.IsAccess() || means.Rule == mapping.Ignored || !isAboutUsers {
			continue
		}
		if f, found := d.subjectOf(d.survey, key); found && !f.endsMembership() {
			_ = d.restrict(f, means) // it fails if the column has another type now
		}
	}
	return nil
}
