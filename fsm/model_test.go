package fsm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// The model test applies random commands of every kind, by every kind of actor, and checks a rule after each command. The rules are in
// the files model_*_test.go. Rules about permissions are in internal/test/accessmodel, because services check those before they propose.

// modelRule is a statement that must hold after every command.
type modelRule struct {
	opening func(*world)           // adds the rows that the rule needs; may be nil
	episode func(*world) []Command // draws commands that chance would seldom bring about; may be nil
	// start is called once a run, after the opening, and returns the check of each step.
	start func(*world) func(modelStep)
	// reaches lists the situations that the runs must report to world.reach. Otherwise the rule could hold because it is never tried.
	reaches []string
}

// modelStep is one applied command. Its readers are valid only during the check.
type modelStep struct {
	cmd           Command
	actor         string
	response      Response
	before, after access.Moment
	changes       []store.Change
	audit         []iam.AuditEntry
}

// world is one run: an ordinary cluster, a center or a site.
type world struct {
	*machine
	rt      *rapid.T
	hints   *hints
	isSite  bool
	behind  *machine  // has applied all commands but the last
	queued  []Command // the rest of an episode
	reached map[string]bool
}

// The actors beside ann and bob. Generators don't draw their ids, so only episodes change them.
var (
	modelHelper    = id('u', 21) // works at the help desk
	modelAppointee = id('u', 22) // is an administrator for the first hour

	modelActors = []string{
		iam.ActorOperator, iam.ActorSystem, "", "app", ann.String(), bob.String(), modelHelper.String(), modelAppointee.String(),
	}
)

const modelSteps = 40

func checkModel(t *testing.T, rule modelRule) {
	t.Helper()
	skipInQuickRun(t, "applies thousands of random commands")

	reached := map[string]bool{}
	dir := t.TempDir()
	runs := 0
	rapid.Check(t, func(rt *rapid.T) {
		runs++
		w := &world{machine: newMachine(rt, filepath.Join(dir, fmt.Sprint(runs))), rt: rt, reached: reached}
		w.populate(rule)
		w.startMachineBehind()
		check := rule.start(w)
		var cmd Command
		for range modelSteps {
			w.passTime()
			var actor string
			cmd, actor = w.drawStep(rule, cmd)
			w.applyStep(cmd, actor, check)
		}
	})

	for _, situation := range rule.reaches {
		if !reached[situation] && runs >= 100 {
			t.Errorf("no run has reached the situation %q", situation)
		}
	}
}

func (w *world) reach(situation string) { w.reached[situation] = true }

func (w *world) populate(rule modelRule) {
	w.hints = &hints{
		tokens:  map[iam.ID][]int{},
		users:   map[iam.ID]string{ann: "hash", bob: "hash"},
		people:  []iam.ID{ann, bob},
		cursors: map[string]string{},
		now:     w.now,
		live:    w.machine,
	}

	w.do(initialize())
	w.do(&ChangeSettings{Settings: siteSettings()})
	w.do(&CreateUser{User: person(1, "ann", roleAdmin)})
	w.do(&CreateUser{User: person(2, "bob", roleUser)})
	w.do(&CreateClient{Client: program(1, "app")})
	w.hireStaff()

	if rule.opening != nil {
		rule.opening(w)
	}

	switch one(w.rt, "cluster", []string{"ordinary", "ordinary", "center", "site"}) {
	case "center":
		w.do(feedSource())
		w.do(&PutSite{Site: siteRow(0, "ship")})
	case "site":
		w.isSite = w.ask(Origin{Actor: iam.ActorOperator}, enrollment()).Refusal == nil // an opening may rule it out
	}
}

// hireStaff creates modelHelper and modelAppointee.
func (m *machine) hireStaff() {
	desk := iam.Role{ID: id('r', 21), Name: "model-desk", Scopes: []iam.ID{iam.HelpDeskScopeID}}
	deputy := iam.Role{ID: id('r', 22), Name: "model-deputy", Scopes: []iam.ID{id('p', 22)}}
	m.do(&PutScope{Scope: iam.Scope{ID: desk.Scopes[0], Name: iam.ScopeSupportUsers}})
	m.do(&PutScope{Scope: iam.Scope{ID: deputy.Scopes[0], Name: iam.ScopeAdminUsers}})
	m.do(&PutRole{Role: desk})
	m.do(&PutRole{Role: deputy})
	m.do(&CreateUser{User: person(21, "helper", desk.ID)})
	appointee := person(22, "appointee", deputy.ID)
	appointee.Memberships = []iam.MembershipTerms{{ID: deputy.ID, Until: m.now.Add(time.Hour)}}
	m.do(&CreateUser{User: appointee})
}

func (w *world) startMachineBehind() {
	dir := w.dir + "-behind"
	if err := os.MkdirAll(dir, 0o700); err != nil {
		w.Fatal(err)
	}
	w.behind = w.copyTo(w.rt, dir)
}

// passTime mostly lets seconds pass, so that sessions live long enough. The longest wait is a downtime; see store.LongGap.
func (w *world) passTime() {
	waits := []time.Duration{0, time.Millisecond, time.Second, 15 * time.Second}
	if !mostly(w.rt, "soon") {
		waits = []time.Duration{time.Minute, time.Minute, 11 * time.Minute, 11 * time.Minute, 2 * time.Hour, 60 * time.Hour}
	}
	w.wait(one(w.rt, "wait", waits))
	w.hints.now = w.now
}

func (w *world) drawStep(rule modelRule, previous Command) (cmd Command, actor string) {
	if len(w.queued) == 0 && rule.episode != nil && between(w.rt, "episode", 0, 2) == 0 {
		w.queued = rule.episode(w)
	}

	if len(w.queued) > 0 && mostly(w.rt, "uninterrupted") {
		cmd, w.queued = w.queued[0], w.queued[1:]
		if by, hasActor := cmd.(commandBy); hasActor {
			return by.Command, by.actor.String()
		}
		return cmd, iam.ActorOperator
	}

	switch between(w.rt, "family", 0, 7) {
	case 0:
		cmd = generators[one(w.rt, "kind", slices.Concat(invitationKinds, replacementKinds, sitePeopleKinds))](w.rt, w.hints)
	case 1, 2, 3:
		cmd = drawWithSites(w.rt, w.hints, w.isSite, previous)
	default:
		cmd = drawCommand(w.rt, w.hints, previous)
	}
	return cmd, one(w.rt, "actor", modelActors)
}

// commandBy is a command of an episode that comes from a user instead of the operator.
type commandBy struct {
	Command
	actor iam.ID
}

func (w *world) applyStep(cmd Command, actor string, check func(modelStep)) {
	w.changes = nil
	entry := w.entry(Origin{Actor: actor}, cmd)
	responses := w.deliver(entry)

	if w.fatal != nil {
		w.Fatal(w.fatal)
	}

	s := modelStep{cmd: cmd, actor: actor, response: responses[0].(Response), changes: w.changes}
	w.Logf("%T by %q: %v", cmd, actor, s.response.Refusal)
	w.behind.view(func(before *store.Reader) {
		w.view(func(after *store.Reader) {
			s.before = w.latest(before)
			s.after = w.latest(after)
			_, last := before.AuditRange()
			s.audit = after.Audit(last, 1<<20)
			check(s)
		})
	})

	w.behind.deliver(entry)
}
