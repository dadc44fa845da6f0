package audit

import (
	"cmp"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// Events converts audit entries and adds the current name for each ID. The log stores no names of users, because it is
// immutable and users have a right to be forgotten.
func Events(r *store.Reader, entries []iam.AuditEntry) []api.AuditEvent {
	names, searched := map[string]string{}, map[string]bool{}
	named := func(ref string) string {
		name, known := names[ref]
		if !known {
			name = nameOf(r, ref)
			names[ref] = name
		}
		return name
	}

	events := make([]api.AuditEvent, len(entries))
	for i, e := range entries {
		if named(e.Target) == "" && IsOfType(e, aboutDeletable) && !searched[e.Target] {
			searched[e.Target] = true
			names[e.Target] = cmp.Or(e.DeletedName(), deletedName(r, e.Target))
		}

		events[i] = Event(e)
		events[i].ActorName, events[i].TargetName = named(e.Actor), named(e.Target)
		if linuxUser := e.LinuxUser(); linuxUser != "" {
			events[i].ActorName = iam.ActorOperator + " (" + linuxUser + ")"
		}

		annotate(&events[i], e, named)
		events[i].Username = named(events[i].UserID)
	}
	return events
}

// annotate adds the fields that only administrators see.
func annotate(out *api.AuditEvent, e iam.AuditEntry, named func(ref string) string) {
	n := e.Notes
	if out.Import = n.Import(); out.Import != "" {
		return
	}

	out.ClientID, out.Cause, out.Explanation, out.OtherRequestIDs = n.Client, string(n.Cause), explain(n, named), n.Requests
	out.Provider = n.Provider
	out.Routine = store.IsRoutineAudit(e)
	if !n.User.IsZero() {
		out.UserID = n.User.String()
	} else if _, err := iam.ParseID(e.Target); err == nil && (IsSignIn(e) || n.Client != "" && e.Type != ClientRefused) {
		out.UserID = e.Target
	}
}

// Event converts an audit entry without its names and notes, so that the person whom it is about may see it.
func Event(e iam.AuditEntry) api.AuditEvent {
	out := api.AuditEvent{
		Sequence:     e.Sequence,
		Hash:         e.Hash.String(),
		PreviousHash: e.Previous.String(),
		Time:         e.At.Std(),
		Type:         e.Type,
		Actor:        e.Actor,
		Target:       e.Target,
		Result:       e.Result,
		Reason:       e.Reason,
		IPAddress:    e.IP,
		UserAgent:    e.UserAgent,
		RequestID:    e.RequestID,
		Count:        e.Count,
	}
	if !e.Session.IsZero() {
		out.SessionID = e.Session.String()
	}
	return out
}
