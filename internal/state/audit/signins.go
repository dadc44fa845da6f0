package audit

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// VisibleSignIns returns those of a user's sign-ins that the actor may see. An actor who is limited to an organization
// sees none from before the user joined it. The log drops its oldest entries first, so a move outlasts those sign-ins.
func VisibleSignIns(r *store.Reader, actor *access.Actor, user iam.ID, all []iam.AuditEntry) []iam.AuditEntry {
	visible := actor.VisibleSignIns(all)
	if actor.Sees(iam.ID{}) {
		return visible
	}

	moves := newSearch(r, Query{User: user, Types: []string{"user.organization_changed"}, Most: 1}).collect(maxScan).Entries
	if len(moves) == 0 {
		return visible
	}
	return slices.DeleteFunc(visible, func(e iam.AuditEntry) bool { return e.At < moves[0].At })
}
