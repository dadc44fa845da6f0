package site

import (
	"sync"
	"sync/atomic"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/internal/run/wait"
	"github.com/keystone-auth/keystone/store"
)

// journal remembers the latest changes that can alter a feed, so that a thousand waiting sites need not each be read again for a change
// that concerns one. Sign-ins, which write the same rows, are not in it.
type journal struct {
	begun atomic.Bool // false until a site asks for a feed; until then, nothing is recorded

	mu      sync.Mutex
	seen    uint64 // the highest version of any row so far
	count   uint64
	entries []journalEntry // a ring
	news    wait.Broadcast
}

// journalEntry is a change of one subject, or of something that concerns all sites.
type journalEntry struct {
	subject       iam.ID // zero: all sites
	roles, groups []iam.ID
}

const journalLength = 4096

// begin starts the journal if necessary, and returns the current position. All later changes will be recorded.
func (j *journal) begin(applied uint64) uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.begun.Swap(true) {
		j.seen, j.entries = applied, make([]journalEntry, journalLength)
	}
	return j.count
}

func (j *journal) commit(changes []store.Change) {
	if !j.begun.Load() {
		return
	}

	j.mu.Lock()
	defer j.mu.Unlock()

	before, seen := j.count, j.seen
	for _, c := range changes {
		if e, version, matters := journalEntryOf(c); matters && (c.Deleted || version == 0 || version > seen) {
			j.entries[j.count%journalLength] = e
			j.count, j.seen = j.count+1, max(j.seen, version)
		}
	}

	if j.count != before {
		j.news.Wake()
	}
}

// journalEntryOf returns the entry for a change, and whether the change can alter a feed. For a row that is written
// more often than it changes, it also returns the row's version, and otherwise 0.
func journalEntryOf(c store.Change) (e journalEntry, version uint64, matters bool) {
	switch row := c.Row.(type) {
	case iam.User:
		return journalEntry{row.ID, row.Roles, row.Groups}, max(1, row.Version), true
	case iam.Factor:
		return journalEntry{subject: row.User}, max(1, row.Index), true
	case iam.Client:
		return journalEntry{subject: row.ID}, max(1, row.Version, row.Generation), true
	case iam.Link: // sign-ins write it too
		return journalEntry{subject: row.User}, 0, c.Deleted
	case iam.SitePerson: // reports write it too, and leave its version alone
		return journalEntry{subject: row.User}, max(1, row.Version), true
	case iam.PosixIdentity:
		return journalEntry{subject: row.Owner}, 0, true
	case iam.Withdrawal:
		return journalEntry{subject: row.Subject}, 0, true
	case iam.SiteProfile:
		return journalEntry{subject: row.ID}, 0, true
	case iam.Site:
		return journalEntry{subject: row.ID}, 0, true
	case iam.Role, iam.Group, iam.Scope, iam.Provider, iam.Organization, iam.Settings, iam.Epoch, iam.FeedSource:
		return e, 0, true
	}
	return e, 0, false
}

// reset makes everything count as changed. Call it after the whole state was replaced.
func (j *journal) reset() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.count += journalLength + 1
	j.news.Wake()
}

// since returns the current position, and the subjects of the matching changes after the position place. all means that
// anything may have changed.
func (j *journal) since(place uint64, matches func(journalEntry) bool) (now uint64, subjects []iam.ID, all bool) {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.count-place > journalLength {
		return j.count, nil, true
	}

	for ; place < j.count; place++ {
		switch e := j.entries[place%journalLength]; {
		case e.subject.IsZero():
			return j.count, nil, true
		case matches(e):
			subjects = append(subjects, e.subject)
		}
	}
	return j.count, subjects, false
}
