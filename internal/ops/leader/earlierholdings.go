package leader

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/keystone-auth/keystone/fsm"
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// holdingSearch finds the iam.FactorMarks.Guarded of earlier releases in their audit log.
type holdingSearch struct {
	losses []auditedLoss // oldest first
	// signedIn is when users last signed in to a client that asks for a factor. That covers losses which the log doesn't show.
	signedIn map[iam.ID]iam.Time

	// What the log has shown of clients so far.
	created, restricted, asksForFactor map[iam.ID]bool
}

// auditedLoss says that a user or group has lost a role or group. If lost is zero, the subject has lost a client that asks for a factor.
type auditedLoss struct {
	subject, lost iam.ID
	at            iam.Time
}

func newHoldingSearch() holdingSearch {
	return holdingSearch{
		signedIn:      map[iam.ID]iam.Time{},
		created:       map[iam.ID]bool{},
		restricted:    map[iam.ID]bool{},
		asksForFactor: map[iam.ID]bool{},
	}
}

func (h *holdingSearch) noteEntry(r *store.Reader, e iam.AuditEntry) {
	target, _ := iam.ParseID(e.Target)
	switch e.Type {
	case "user.roles_changed", "user.groups_changed":
		if u, exists := r.User(target); exists && access.HasFactorToReset(r, u) {
			h.noteRemoved(r, target, e)
		}
	case fsm.SignedInWithoutSession, "session.started":
		if c, _ := r.ClientByClientID(e.Notes.Client); access.AsksForSecondFactor(c) && access.HasSecondFactor(r, target) {
			h.signedIn[target] = e.At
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

func (h *holdingSearch) noteClientEntry(r *store.Reader, client iam.ID, e iam.AuditEntry) {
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
			h.losses = append(h.losses, auditedLoss{at: e.At})
		}
		h.restricted[client] = true
		for _, id := range removedHoldings(r, e) {
			h.losses = append(h.losses, auditedLoss{subject: id, at: e.At})
		}
	}
}

func (h *holdingSearch) noteRemoved(r *store.Reader, subject iam.ID, e iam.AuditEntry) {
	for _, id := range removedHoldings(r, e) {
		h.losses = append(h.losses, auditedLoss{subject, id, e.At})
	}
}

// removedHoldings reads a reason such as "+Sales -IT - Network -Staff". A name can contain " -" itself, so it tries every run of parts.
func removedHoldings(r *store.Reader, e iam.AuditEntry) (removed []iam.ID) {
	const mostParts = 8 // of one name
	parts := strings.Split(" "+strings.TrimSuffix(e.Reason, " ..."), " -")[1:]
	for first := range parts {
		for end := first + 1; end <= min(len(parts), first+mostParts); end++ {
			if id, exists := holdingNamed(r, e.Type, strings.Join(parts[first:end], " -")); exists {
				removed = append(removed, id)
			}
		}
	}
	return removed
}

func holdingNamed(r *store.Reader, entryType, name string) (iam.ID, bool) {
	if strings.HasSuffix(entryType, "roles_changed") {
		role, exists := r.RoleByName(name)
		return role.ID, exists
	}
	group, exists := r.GroupByName(name)
	return group.ID, exists
}

// guardedSubjects goes back in time, because a group may have lost the access only after somebody had left it.
func (h *holdingSearch) guardedSubjects(r *store.Reader) (all []fsm.GuardedSubject) {
	if len(h.losses)+len(h.signedIn) == 0 {
		return nil
	}
	guardedNow := access.NewGuardedHoldings(r)
	lastFactorAt := factorIndexByTime(r)
	for user, at := range h.signedIn {
		all = append(all, fsm.GuardedSubject{Subject: user, Until: lastFactorAt(at)})
	}
	found := map[iam.ID]bool{}
	for _, loss := range slices.Backward(h.losses) {
		wasGuarded := loss.lost.IsZero() || found[loss.lost] || guardedNow.Has(loss.lost)
		if wasGuarded && !found[loss.subject] {
			found[loss.subject] = true
			all = append(all, fsm.GuardedSubject{Subject: loss.subject, Until: lastFactorAt(loss.at)})
		}
	}
	return all
}

// factorIndexByTime returns a function that gives the highest log index of the factors that existed at a time, or at least 1.
// Audit entries have no log index of their own.
func factorIndexByTime(r *store.Reader) func(iam.Time) uint64 {
	factors := append(r.SomeFactors(math.MaxInt32), iam.Factor{Index: 1, CreatedAt: math.MinInt64})
	slices.SortFunc(factors, func(a, b iam.Factor) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
	for i := 1; i < len(factors); i++ {
		factors[i].Index = max(factors[i].Index, factors[i-1].Index)
	}
	return func(at iam.Time) uint64 {
		later := sort.Search(len(factors), func(i int) bool { return factors[i].CreatedAt > at })
		return factors[later-1].Index
	}
}
