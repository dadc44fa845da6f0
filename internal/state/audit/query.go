package audit

import (
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Query is a search of the audit log. Filters with a zero value match everything.
type Query struct {
	From, To iam.Time // inclusive and exclusive
	Types    []string // any of these: exact types, or prefixes that end with a star, such as user.*
	Actor    string
	Target   string
	// ActorID and OtherTargets are accepted as well as Actor and Target; see ResolveNames.
	ActorID      string
	OtherTargets []string
	Result       string
	User         iam.ID   // whom an entry is about, as its target or in its notes
	Person       iam.ID   // like User, but also as the actor
	Client       string   // the client_id of the application
	Request      string   // the id of a request
	View         View     // an entry that is found by its request id is shown in every view
	Search       string   // part of any text of an entry, in any letter case
	Named        []string // sorted IDs of actors and targets that also match Search

	Oldest bool   // the oldest first
	After  uint64 // continue after this sequence number
	Skip   int    // number of matches to skip
	Most   int
	// Uncounted skips counting the matches, so Found.Total is meaningless.
	Uncounted bool
}

// hasFilters tells whether the query filters entries, instead of only paging through the log.
func (q *Query) hasFilters() bool {
	byTime := q.From != 0 || q.To != 0
	byParty := q.Actor != "" || q.Target != "" || q.Client != "" || !q.User.IsZero() || !q.Person.IsZero()
	return byTime || byParty || len(q.Types) > 0 || q.Result != "" || q.Search != "" || q.Request != "" || q.View != ""
}

// shows tells whether the query lists an entry.
func (q *Query) shows(index *store.AuditIndex, e iam.AuditEntry) bool {
	if !q.matches(e) {
		return false
	}

	byRequest := q.Request != "" || (q.Search != "" && hasRequest(e, q.Search))
	return byRequest || q.View.shows(index, e)
}

// matches applies all filters but the view.
func (q *Query) matches(e iam.AuditEntry) bool {
	switch {
	case q.From != 0 && e.At < q.From, q.To != 0 && e.At >= q.To:
		return false
	case !IsOfType(e, q.Types), q.Result != "" && e.Result != q.Result:
		return false
	case q.Actor != "" && !e.IsActor(q.Actor) && (q.ActorID == "" || e.Actor != q.ActorID):
		return false
	case q.Target != "" && e.Target != q.Target && !slices.Contains(q.OtherTargets, e.Target):
		return false
	case q.Client != "" && e.Notes.Client != q.Client, q.Request != "" && !hasRequest(e, q.Request):
		return false
	case !q.User.IsZero() && !isAbout(e, q.User):
		return false
	case !q.Person.IsZero() && !isAbout(e, q.Person) && e.Actor != q.Person.String():
		return false
	}
	return q.Search == "" || q.matchesSearch(e)
}

func (q *Query) matchesSearch(e iam.AuditEntry) bool {
	user := ""
	if !e.Notes.User.IsZero() {
		user = e.Notes.User.String()
	}
	if q.isNamed(e.Actor) || q.isNamed(e.Target) || q.isNamed(e.Notes.Client) || q.isNamed(user) {
		return true
	}

	texts := []string{
		e.Type, e.Actor, e.Target, e.Reason, e.IP, e.UserAgent, e.RequestID,
		user, e.Notes.Client, e.Notes.Provider, string(e.Notes.Cause), e.Notes.Requests,
	}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(iam.Fold(text), q.Search) })
}

func (q *Query) isNamed(ref string) bool {
	_, is := slices.BinarySearch(q.Named, ref)
	return is
}

func isAbout(e iam.AuditEntry, user iam.ID) bool {
	return e.Notes.User == user || e.Target == user.String()
}

// hasRequest tells whether an entry stands for the request.
func hasRequest(e iam.AuditEntry, id string) bool {
	return e.RequestID == id || (e.Notes.Requests != "" && slices.Contains(strings.Fields(e.Notes.Requests), id))
}

// IsOfType tells whether an entry matches one of the types, each an exact name or a prefix followed by "*". An empty
// list matches all.
func IsOfType(e iam.AuditEntry, types []string) bool {
	return len(types) == 0 || slices.ContainsFunc(types, func(wanted string) bool {
		prefix, isPrefix := strings.CutSuffix(wanted, "*")
		return e.Type == wanted || (isPrefix && strings.HasPrefix(e.Type, prefix))
	})
}
