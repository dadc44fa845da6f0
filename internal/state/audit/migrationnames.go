package audit

import (
	"cmp"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

const clientLockedDown = "client.locked_down"

// formerName returns the name of the row that one of the deletions is about, or "". Before command version 12, no entry
// had both names of a client, so only some rows that have outlasted the client can tell.
func formerName(r *store.Reader, e iam.AuditEntry) string {
	id, _ := iam.ParseID(e.Target)
	if _, exists := r.Client(id); e.Type == clientLockedDown && !exists {
		return clientLockedDownAt(r, e.At)
	}
	if e.DeletedName() != "" || e.Type != "client.deleted" {
		return e.DeletedName()
	}

	recipient, _ := r.LogoutRecipient(id)
	return cmp.Or(recipient.ClientID, r.Withdrawal(iam.DeletedNameID(id)).DeletedName)
}

// clientLockedDownAt returns the client ID whose last lock-down was at that time, if there was no other at that time.
// The state keeps the time under a digest of the client ID, so this tries the client IDs in the log.
func clientLockedDownAt(r *store.Reader, at iam.Time) string {
	if len(successes(r, Query{From: at, To: at + 1, Types: []string{clientLockedDown}})) != 1 {
		return ""
	}

	for _, e := range successes(r, Query{To: at + 1, Types: []string{"client.created", "client.updated"}}) {
		if fsm.ClientLockedDownAt(r, &iam.Client{ClientID: e.Target}) == at {
			return e.Target
		}
	}
	return ""
}
