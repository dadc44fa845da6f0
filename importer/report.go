package importer

import (
	"slices"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/importer/schema"
	"github.com/keystone-auth/keystone/importer/source"
)

// Report is the result of an import.
type Report struct {
	Source   string `json:"source"`   // name of the import
	Database string `json:"database"` // without credentials
	DryRun   bool   `json:"dry_run,omitempty"`
	Resumed  bool   `json:"resumed,omitempty"` // the run continued where another had stopped
	Finished bool   `json:"finished"`
	// Tables has the counts of this run.
	Tables []Counts `json:"tables"`
	// Whole has the counts of all runs together, as the cluster keeps them. It lacks the rows that can't be
	// represented, because they never reach the cluster.
	Whole *api.ImportState `json:"whole,omitempty"`
	// Reasons counts the rows for each kind of note, in order of first appearance.
	Reasons []Reason `json:"reasons"`
	// Notes has the first notes about individual rows. NotesLeftOut counts the rest.
	Notes        []api.ImportNote `json:"notes"`
	NotesLeftOut int              `json:"notes_left_out,omitempty"`
	Seconds      float64          `json:"seconds"`
	// WithoutRole counts the users of this run who have no role and no group at the source.
	WithoutRole int `json:"users_without_role,omitempty"`
	// Outcome is about the users of this run.
	Outcome Outcome `json:"outcome"`
	// MissingUsers counts the users of earlier runs who have no row any more, and had access until this run.
	MissingUsers int `json:"missing_users,omitempty"`
	// MissingPeople has the usernames of up to 1,000 of those whom the run suspends.
	MissingPeople []string `json:"missing_people,omitempty"`
}

// Counts are the rows of one kind.
type Counts struct {
	Kind      string `json:"kind"`
	Read      int    `json:"read"`
	Created   int    `json:"created"`
	Updated   int    `json:"updated"`
	Unchanged int    `json:"unchanged"`
	Deleted   int    `json:"deleted"` // rows that a column marks as deleted, and groups that the source no longer has; none remain in the cluster
	Refused   int    `json:"refused"`
	api.RefusalEffects
}

// Reason counts the rows that have the same note.
type Reason struct {
	Kind    string `json:"kind"`
	Outcome string `json:"outcome"`
	Field   string `json:"field"`
	Reason  string `json:"reason"`
	Rule    string `json:"rule,omitempty"`
	Rows    int    `json:"rows"`
	First   string `json:"first"` // the ID of the first such row
	// NameOfFirst is the username, client_id or name of that row.
	NameOfFirst string `json:"name_of_first,omitempty"`
}

// keptReasons limits the number of reasons. Some reasons contain a row's new name, so there can be many.
// Refusals get as many again, so that those reasons never crowd them out.
const keptReasons = 50

// keptNotes limits the notes that are kept in memory. Options.Note still receives every note.
const keptNotes = 1000

// Sum adds up the counts of all kinds.
func (r *Report) Sum() (sum Counts) {
	for _, c := range r.Tables {
		sum.Read += c.Read
		sum.Created += c.Created
		sum.Updated += c.Updated
		sum.Unchanged += c.Unchanged
		sum.Deleted += c.Deleted
		sum.Refused += c.Refused
		sum.RefusalEffects = sum.Plus(c.RefusalEffects)
	}
	return sum
}

// FailsRun tells whether a refused row of a kind makes the run a failure. A refused session does not: it has ended, or
// its user can't sign in, and there is nothing to correct.
func FailsRun(kind string) bool { return kind != schema.Tokens.Kind }

// FailedRows counts the refused rows that make the import a failure, including those of a run that it has resumed.
func (r *Report) FailedRows() int {
	var failed, harmless int
	for _, c := range r.Tables {
		if FailsRun(c.Kind) {
			failed += c.Refused
		} else {
			harmless += c.Refused
		}
	}

	if r.Whole != nil {
		return max(failed, int(r.Whole.Refused)-harmless)
	}
	return failed
}

// NothingKept tells whether there were rows and all of them were refused.
func (r *Report) NothingKept() bool {
	sum := r.Sum()
	return sum.Refused > 0 && sum.Created+sum.Updated+sum.Unchanged == 0
}

func (r *Report) add(b *source.Batch, answer api.ImportResponse) {
	at := slices.IndexFunc(r.Tables, func(c Counts) bool { return c.Kind == b.Kind })
	if at < 0 {
		at = len(r.Tables)
		r.Tables = append(r.Tables, Counts{Kind: b.Kind})
	}

	c := &r.Tables[at]
	c.Read += b.Rows
	c.Created += answer.Created
	c.Updated += answer.Updated
	deleted := max(b.Gone-b.Undeleted(answer), answer.Deleted) // the cluster also deletes leavers whose names are needed
	c.Deleted += deleted
	c.Unchanged += max(0, answer.Unchanged-(deleted-answer.Deleted))
	c.RefusalEffects = c.Plus(answer.RefusalEffects)
	c.Refused += answer.Refused + b.Refused
	r.Outcome.addChanges(answer)

	if b.Kind == schema.Users.Kind {
		r.Outcome.addBatch(b.Rows-b.Gone-b.Repeats, b.Request.Users, answer)
	}

	for i := range b.Request.Users {
		if u := &b.Request.Users[i]; u.Active && !u.Superuser && len(u.Roles)+len(u.Groups) == 0 {
			r.WithoutRole++
		}
	}
}

func (r *Report) note(n api.ImportNote) {
	r.count(n)
	if len(r.Notes) == keptNotes {
		r.NotesLeftOut++
		return
	}
	r.Notes = append(r.Notes, n)
}

func (r *Report) count(n api.ImportNote) {
	for i := range r.Reasons {
		if known := &r.Reasons[i]; known.Kind == n.Kind && known.Outcome == n.Outcome && known.Field == n.Field && known.Reason == n.Reason {
			known.Rows++
			return
		}
	}

	hasRoom := len(r.Reasons) < keptReasons || (n.Outcome == api.ImportRefused && len(r.Reasons) < 2*keptReasons)
	if hasRoom {
		r.Reasons = append(r.Reasons, Reason{
			Kind:        n.Kind,
			Outcome:     n.Outcome,
			Rule:        n.Rule,
			Field:       n.Field,
			Reason:      n.Reason,
			Rows:        1,
			First:       n.ID,
			NameOfFirst: n.Name,
		})
	}
}

// Progress is how far an import has come.
type Progress struct {
	Kind      string // of the rows that were sent last
	Done      int64  // rows, including those of earlier runs
	Total     int64
	PerSecond float64
	Left      time.Duration
}

// pace measures the speed of an import.
type pace struct {
	began time.Time
	first int64 // rows that earlier runs have sent
	done  int64
	total int64
}

func (p *pace) progress(kind string, now time.Time) Progress {
	out := Progress{Kind: kind, Done: p.done, Total: max(p.total, p.done)}
	if passed := now.Sub(p.began).Seconds(); passed > 0 {
		out.PerSecond = float64(p.done-p.first) / passed
	}
	if out.PerSecond > 0 {
		out.Left = time.Duration(float64(out.Total-out.Done) / out.PerSecond * float64(time.Second))
	}
	return out
}
