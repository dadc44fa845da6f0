package leader

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// holdingSearch finds the iam.RuleMarks.FormerHoldings of earlier releases in their audit log.
type holdingSearch struct {
	found map[fsm.FormerHolding]uint64 // with the sequence number of the entry

	// What the log has shown of clients so far.
	created, restricted, asksForFactor map[iam.ID]bool
}

func newHoldingSearch() holdingSearch {
	return holdingSearch{map[fsm.FormerHolding]uint64{}, map[iam.ID]bool{}, map[iam.ID]bool{}, map[iam.ID]bool{}}
}

func (h holdingSearch) noteEntry(r *store.Reader, e iam.AuditEntry) {
	target, _ := iam.ParseID(e.Target)
	switch e.Type {
	case "user.roles_changed", "user.groups_changed":
		if u, exists := r.User(target); exists && access.HasFactorToReset(r, u) {
			h.noteRemoved(r, target, e)
		}
	case "group.roles_changed", "group.parents_changed":
		h.noteRemoved(r, target, e)
	}
	if strings.HasPrefix(e.Type, "client.") {
		if c, _ := r.ClientByClientID(e.Target); access.AsksForSecondFactor(c) {
			h.noteClientEntry(r, c.ID, e)
		}
	}
}

func (h holdingSearch) noteClientEntry(r *store.Reader, client iam.ID, e iam.AuditEntry) {
	switch e.Type {
	case "client.created":
		h.created[client] = true
	case "client.second_factor_changed", "client.passwords_changed":
		if e.Reason == "+second_factor" || strings.HasPrefix(e.Reason, "+"+iam.PasswordsWithCode) {
			h.asksForFactor[client] = true
		}
	case "client.allowed_roles_changed", "client.allowed_groups_changed":
		wasOpenToAll := h.created[client] && !h.restricted[client]
		if wasOpenToAll && h.asksForFactor[client] {
			h.found[fsm.FormerHolding{Subject: client}] = e.Sequence
		}
		h.restricted[client] = true
		h.noteRemoved(r, client, e)
	}
}

// noteRemoved reads a reason such as "+Sales -IT - Network -Staff". A name can contain " -" itself, so it tries every run of parts.
func (h holdingSearch) noteRemoved(r *store.Reader, subject iam.ID, e iam.AuditEntry) {
	const mostParts = 8 // of one name
	parts := strings.Split(" "+strings.TrimSuffix(e.Reason, " ..."), " -")[1:]
	for first := range parts {
		for end := first + 1; end <= min(len(parts), first+mostParts); end++ {
			if id, exists := holdingNamed(r, e.Type, strings.Join(parts[first:end], " -")); exists {
				h.found[fsm.FormerHolding{Subject: subject, Lost: id}] = e.Sequence
			}
		}
	}
}

func holdingNamed(r *store.Reader, entryType, name string) (iam.ID, bool) {
	if strings.HasSuffix(entryType, "roles_changed") {
		role, exists := r.RoleByName(name)
		return role.ID, exists
	}
	group, exists := r.GroupByName(name)
	return group.ID, exists
}

func (h holdingSearch) oldestFirst() []fsm.FormerHolding {
	return slices.SortedFunc(maps.Keys(h.found), func(a, b fsm.FormerHolding) int { return cmp.Compare(h.found[a], h.found[b]) })
}
