package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A membership from a provider lasts only while a rule gives it. A command that removes a rule notes that in the
// provider's row. ContinueSignOut then takes the memberships, because they may be too many for one command.

// MembershipAnswer says on whose word an UpdateUser changes roles and groups.
type MembershipAnswer struct {
	Provider   iam.ID `cbor:"1,keyasint"`
	AskedAfter uint64 `cbor:"2,keyasint"` // as in FollowDirectory
}

// IsOutdated tells whether the account or the provider has changed since the question.
func (a MembershipAnswer) IsOutdated(r *store.Reader, u iam.User) bool {
	p, _ := r.Provider(a.Provider)
	return max(u.Version, p.Version) > a.AskedAfter
}

// Limit returns next without the new roles and groups that the answer may not give. An outdated answer gives none,
// because a later one may just have taken them. What an answer takes away stays taken.
func (a MembershipAnswer) Limit(r *store.Reader, old, next iam.User) iam.User {
	p, _ := r.Provider(a.Provider)
	mayGive := !a.IsOutdated(r, old) && r.IsLinked(old.ID, p.ID)
	return next.WithoutMemberships(func(id iam.ID) bool {
		return !old.IsMember(id) && (!mayGive || !access.HasRuleFor(r, p, id))
	})
}

// rulesRemovedByChange returns the RemovedRules of a provider that replaces old.
func rulesRemovedByChange(m Meta, old, p iam.Provider) *iam.RemovedRules {
	var roles []iam.ID
	if old.Directory != nil {
		for _, g := range old.Directory.Groups {
			if !(access.AccountOwner{Provider: p}).DecidesRole(g.Role) {
				roles = append(roles, g.Role)
			}
		}
	}

	stopsFilling := old.SyncGroups && !p.SyncGroups
	if m.Version.Predates(iam.MembershipsNeedRules) || (len(roles) == 0 && !stopsFilling) {
		return old.RemovedRules
	}
	return old.RemovedRules.With(roles, stopsFilling)
}

// noteGroupHandedOver removes the rule of a group's former provider, if another provider fills the group now.
func noteGroupHandedOver(tx *store.Tx, m Meta, old, g iam.Group) {
	isHandedOver := g.Provider != old.Provider && !g.Provider.IsZero()
	if p, exists := tx.Provider(old.Provider); exists && isHandedOver && !m.Version.Predates(iam.MembershipsNeedRules) {
		p.RemovedRules = p.RemovedRules.With([]iam.ID{g.ID}, false)
		tx.PutProvider(p)
	}
}

// noteRulesRemovedEarlier lets the upgrade take the roles that earlier releases have left without a rule. It leaves the
// groups, because turning off SyncGroups was a way to keep their members.
func noteRulesRemovedEarlier(tx *store.Tx) {
	for _, p := range tx.ProvidersThat(store.IsDirectory) {
		if len(tx.LinksTo(p.ID, 1)) > 0 {
			p.RemovedRules = p.RemovedRules.With(nil, false)
			tx.PutProvider(p)
		}
	}
}

// advanceRemovedRules takes the memberships of a provider's next people. It returns what is left to do, or nil.
func advanceRemovedRules(tx *store.Tx, m Meta, p iam.Provider) *iam.RemovedRules {
	progress := *p.RemovedRules
	m.inferred = true // the rule may have been removed by mistake, so people's keys can return with it

	users, begun := tx.LinkedUsers(p.ID, progress.After, maxUnlinked), tx.Changed()
	for _, user := range users {
		if tx.Changed()-begun >= maxSignOutWork {
			return &progress
		}
		takeMembershipsWithoutRule(tx, m, p, user)
		progress.After = user
	}

	if len(users) == maxUnlinked {
		return &progress
	}
	return nil
}

// takeMembershipsWithoutRule leaves the last administrator the memberships that make them one.
func takeMembershipsWithoutRule(tx *store.Tx, m Meta, p iam.Provider, user iam.ID) {
	old, _ := tx.User(user)
	u := withTermsOfRemovedRoles(tx, p, old)
	lost, groups := access.MembershipsWithoutRule(&tx.Reader, p, u)
	for _, group := range groups {
		if p.RemovedRules.AllGroups || slices.Contains(p.RemovedRules.IDs, group) {
			lost = append(lost, group)
		}
	}

	isLost := func(id iam.ID) bool { return slices.Contains(lost, id) }
	if len(lost) > 0 && keepAnAdmin(tx, m, old, u.WithoutMemberships(isLost)) != nil {
		lost = slices.DeleteFunc(lost, func(id iam.ID) bool { return access.MakesAdministrator(&tx.Reader, id) })
	}

	if u = u.WithoutMemberships(isLost); len(lost) > 0 || len(u.Memberships) != len(old.Memberships) {
		changeUser(tx, m, old, u, cause{})
	}
}

// withTermsOfRemovedRoles records the source of the roles that only the removed rule has tied to the directory. Old rows
// have no terms. Neither has the default role, which people don't owe to a rule.
func withTermsOfRemovedRoles(tx *store.Tx, p iam.Provider, u iam.User) iam.User {
	for _, role := range u.Roles {
		_, isRecorded := u.RecordedTerms(role)
		lacksTerms := !isRecorded && !u.Fed && slices.Contains(p.RemovedRules.IDs, role)
		if lacksTerms && !(defaultRoleCache{}).isDefaultRole(tx, role) {
			u = u.WithTerms(iam.MembershipTerms{ID: role, Source: iam.SourceProvider, Provider: p.ID})
		}
	}
	return u
}

// infersLosses tells whether the roles and groups that a command takes are an inferred loss; see doubtKeys.
func infersLosses(cmd Command, before *store.Reader) bool {
	switch c := cmd.(type) {
	case *UpdateUser:
		return c.Inferred
	case *ContinueSignOut:
		p, _ := before.Provider(c.Provider)
		return p.SignOut == nil
	}
	return false
}
