package undone

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// watchedTable is a table whose rows can take access away.
type watchedTable struct {
	name    string
	compare func(*step, store.RowChange)
}

// watchedTables are in the order of comparing: a row can explain the changes of the rows after it.
var watchedTables = []watchedTable{
	{"scopes", (*step).compareScope},
	{"roles", (*step).compareRole},
	{"groups", (*step).compareGroup},
	{"providers", (*step).compareProvider},
	{"clients", (*step).compareClient},
	{"users", (*step).compareUser},
	{"organizations", (*step).compareOrganization},
	{"factors", (*step).compareFactor},
	{"rule_marks", (*step).compareMarks},
	{"links", (*step).compareLink},
	{"api_keys", (*step).compareAPIKey},
	{"ssh_keys", (*step).compareSSHKey},
	{"consents", (*step).compareConsent},
	{"settings", (*step).compareSettings},
	{"streams", (*step).compareWebhook},
	{"keys", (*step).compareSigningKey},
	{"saml_keys", (*step).compareSAMLKey},
	{"authority", (*step).compareAuthority},
	{"ssh_authority", (*step).compareSSHAuthority},
	{"app_certificates", (*step).compareAppCertificate},
}

// Comparison collects what later rows have taken from a chosen state. Its memory grows with the accounts that have
// changed, and not with the number of log entries.
type Comparison struct {
	chosen *store.Store

	// standing has the changes of each subject that a later row can take back, such as a disabling.
	standing map[iam.ID][]finding
	ended    map[credentialKey]finding
	found    int // numbers the findings

	deleted    map[iam.ID]bool // subjects of the chosen state
	lockedDown map[iam.ID]bool // also if the lock-down has ended
	people     map[iam.ID]*person
	newNames   map[iam.ID]string           // of users whom the chosen state lacks
	laterKeys  map[iam.ID]iam.UndoneChange // see noteLaterKey

	// forked says that the rows now come from a restored cluster, which lacks changes without having taken them back.
	forked bool
}

type finding struct {
	iam.UndoneChange
	order int
}

type credentialKey struct {
	slot        iam.CredentialSlot
	owner, item iam.ID
	code        string // the first of the recovery codes
}

// Compare begins a comparison with a state, which must not change until the comparison is done.
func Compare(chosen *store.Store) *Comparison {
	return &Comparison{
		chosen:     chosen,
		standing:   map[iam.ID][]finding{},
		ended:      map[credentialKey]finding{},
		deleted:    map[iam.ID]bool{},
		lockedDown: map[iam.ID]bool{},
		people:     map[iam.ID]*person{},
		newNames:   map[iam.ID]string{},
		laterKeys:  map[iam.ID]iam.UndoneChange{},
	}
}

// step compares the rows of one log entry, or of a whole later state.
type step struct {
	*Comparison
	was *store.Reader // the chosen state
	err error

	at        iam.Time
	actor     string
	locksDown bool
	// causes has the change of each account in this step, which explains why its credentials end.
	causes map[iam.ID]iam.UndoneKind
}

func (c *Comparison) step(at iam.Time, compare func(*step)) error {
	return c.chosen.View(func(r *store.Reader) error {
		s := &step{Comparison: c, was: r, at: at, causes: map[iam.ID]iam.UndoneKind{}}
		compare(s)
		return s.err
	})
}

// AddEntry compares the rows that the next log entry has written.
func (c *Comparison) AddEntry(at iam.Time, rows []store.RowChange) error {
	isWatched := func(row store.RowChange) bool {
		return slices.ContainsFunc(watchedTables, func(t watchedTable) bool { return t.name == row.Table })
	}
	if !slices.ContainsFunc(rows, isWatched) { // as after each refresh of a token
		return nil
	}

	return c.step(at, func(s *step) {
		s.readAudit(rows)

		for _, table := range watchedTables {
			for _, row := range lastVersions(rows, table.name) {
				table.compare(s, row)
			}
		}
	})
}

// lastVersions returns the rows of a table, each as the entry has written it last.
func lastVersions(rows []store.RowChange, table string) (last []store.RowChange) {
	seen := map[string]bool{}
	for _, row := range slices.Backward(rows) {
		if row.Table == table && !seen[string(row.Key)] {
			seen[string(row.Key)] = true
			last = append(last, row)
		}
	}

	slices.Reverse(last)
	return last
}

// readAudit finds the entry's actor. Only the cluster's own upkeep writes no audit entry.
func (s *step) readAudit(rows []store.RowChange) {
	s.actor = iam.ActorSystem

	for _, row := range rows {
		if row.Table != "audit" || row.Data == nil {
			continue
		}

		entry := decode[iam.AuditEntry](s, row)
		s.actor = cmp.Or(entry.Actor, s.actor)
		s.locksDown = s.locksDown || strings.HasSuffix(entry.Type, ".locked_down")
	}
}

// AddState compares a whole later state. That finds the changes of missing log entries, and the API keys that have
// ended without a change of their rows. The actors of both stay unknown.
// forked says that the state is of a cluster that was restored or recovered in between.
func (c *Comparison) AddState(later *store.Store, forked bool) error {
	c.forked = c.forked || forked

	return later.View(func(now *store.Reader) error {
		return c.step(now.Time(), func(s *step) {
			for _, table := range watchedTables {
				now.DifferingRows(s.was, table.name, func(key, data []byte) bool {
					table.compare(s, store.RowChange{Table: table.name, Key: key, Data: data})
					return s.err == nil
				})
			}

			s.compareStoredAPIKeys(now)
			s.compareImportedKeys(now)
		})
	})
}

// decode returns the zero row after a deletion.
func decode[R any](s *step, row store.RowChange) (decoded R) {
	if row.Data != nil {
		s.err = errors.Join(s.err, store.Decode(row.Data, &decoded))
	}
	return decoded
}

// idAt returns the nth of the IDs that make up a row's key.
func idAt(row store.RowChange, n int) (id iam.ID) {
	copy(id[:], row.Key[min(n*len(id), len(row.Key)):])
	return id
}

// subject is what a change is about, with its name in the chosen state.
type subject struct {
	kind iam.SubjectType
	id   iam.ID
	name string
}

// key tells an organization from its group, which has the same id.
func (about subject) key() iam.ID {
	if about.kind == iam.SubjectOrganization {
		return iam.DerivedID("undone organization", about.id.String())
	}
	return about.id
}

func (s *step) newFinding(about subject, change iam.UndoneChange) finding {
	change.SubjectType, change.Subject, change.Name = about.kind, about.id, about.name
	change.Actor, change.At = s.actor, s.at

	s.found++
	return finding{change, s.found}
}

// setStanding replaces the changes of a subject with those that its latest row shows. Each keeps its first actor.
func (s *step) setStanding(about subject, changes []iam.UndoneChange) {
	earlier := s.standing[about.key()]
	var all []finding
	if s.forked {
		all = earlier
	}

	for _, change := range changes {
		i := slices.IndexFunc(earlier, func(f finding) bool { return f.Kind == change.Kind && f.Item == change.Item })
		switch {
		case i < 0:
			all = append(all, s.newFinding(about, change))
			s.causes[about.id] = cmp.Or(s.causes[about.id], change.Kind)
		case !s.forked:
			kept := earlier[i]
			kept.Detail, kept.Until, kept.Doubts = change.Detail, change.Until, change.Doubts
			all = append(all, kept)
		}
	}

	if len(all) == 0 {
		delete(s.standing, about.key())
	} else {
		s.standing[about.key()] = all
	}
}

// addStanding adds a change to those that a subject has.
func (s *step) addStanding(about subject, change iam.UndoneChange) {
	isKnown := func(f finding) bool { return f.Kind == change.Kind && f.Item == change.Item }
	if !slices.ContainsFunc(s.standing[about.key()], isKnown) {
		s.standing[about.key()] = append(s.standing[about.key()], s.newFinding(about, change))
	}
}

// endCredential notes the first change that ends a credential. Credentials that go with a deleted owner need no note,
// because the owner's suspension covers them.
func (s *step) endCredential(owner subject, change iam.UndoneChange) {
	key := credentialKey{slot: change.Slot, owner: owner.id, item: change.Item}
	if len(change.Codes) > 0 {
		key.code = string(change.Codes[0])
	}
	if _, isKnown := s.ended[key]; isKnown || s.deleted[owner.id] {
		return
	}

	if cause := s.causes[owner.id]; (iam.UndoneChange{Kind: cause}).Suspends() {
		change.Kind = cause
	}

	change.MayBeStolen = s.locksDown // it may have ended with its maker
	s.ended[key] = s.newFinding(owner, change)
}

// keepCredential notes that a credential works again, or still.
func (s *step) keepCredential(slot iam.CredentialSlot, owner, item iam.ID) {
	if !s.forked {
		delete(s.ended, credentialKey{slot: slot, owner: owner, item: item})
	}
}

// Changes returns the result, in the order in which the changes were made.
func (c *Comparison) Changes() (changes []iam.UndoneChange, err error) {
	all := slices.Collect(maps.Values(c.ended))
	for _, findings := range c.standing {
		all = append(all, findings...)
	}
	slices.SortFunc(all, func(a, b finding) int { return cmp.Compare(a.order, b.order) })

	err = c.chosen.View(func(r *store.Reader) error {
		for _, f := range all {
			changes = append(changes, c.completed(r, f.UndoneChange))
		}
		return nil
	})
	return changes, err
}

// completed adds what only the whole comparison can tell.
func (c *Comparison) completed(r *store.Reader, change iam.UndoneChange) iam.UndoneChange {
	if actor, err := iam.ParseID(change.Actor); err == nil {
		u, _ := r.User(actor)
		change.ActorName = cmp.Or(u.Username, c.newNames[actor])
	}

	ofLockedDownOwner := change.EndsCredential() && c.lockedDown[change.Subject]
	change.MayBeStolen = change.MayBeStolen || ofLockedDownOwner || change.Kind == iam.UndoneLockDown

	wentWithAccess := change.Kind != iam.UndoneCredential // as in an offboarding, and not by anybody's choice
	keepsFactors := wentWithAccess || c.people[change.Subject].keepsSecondFactors()
	change.NeedsFactor = change.Slot == iam.SlotFactor && keepsFactors

	change.Name = shortened(change.Name)
	change.Detail = shortened(change.Detail)
	return change
}

func shortened(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), iam.MaxUndoneText)], "")
}
