package access

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// FormerAccess is the access that a person would have if all iam.RuleMarks.FormerHoldings were given back.
type FormerAccess struct {
	state        *store.Reader
	holdings     Holdings
	roleRequires bool // a second factor
}

// FormerAccessOf follows a user's present and former groups to their present and former roles and parents.
func FormerAccessOf(r *store.Reader, u iam.User, alsoHeld ...iam.ID) FormerAccess {
	everybody := iam.ID{}
	former := FormerAccess{state: r, holdings: Holdings{everybody: true}}
	for next := slices.Concat(u.Roles, u.Groups, alsoHeld, r.RuleMarks(u.ID).FormerHoldings); len(next) > 0; next = next[1:] {
		id := next[0]
		if former.holdings[id] {
			continue
		}
		former.holdings[id] = true
		role, _ := r.Role(id)
		former.roleRequires = former.roleRequires || role.SecondFactor
		group, _ := r.Group(id)
		next = append(next, slices.Concat(group.Roles, group.Parents, r.RuleMarks(id).FormerHoldings)...)
	}
	return former
}

// NeedsSecondFactor tells whether a role would require a second factor, or one of the clients would.
func (f FormerAccess) NeedsSecondFactor(clients []iam.Client) bool {
	holds := func(id iam.ID) bool { return f.holdings[id] }
	return f.roleRequires || slices.ContainsFunc(clients, func(c iam.Client) bool {
		return AsksForSecondFactor(c) && (f.holdings.Opens(&c) || slices.ContainsFunc(f.state.RuleMarks(c.ID).FormerHoldings, holds))
	})
}

// AsksForSecondFactor tells whether a client requires a second factor, at the sign-in or as a code after the password.
func AsksForSecondFactor(c iam.Client) bool {
	return c.SecondFactor || c.Passwords == iam.PasswordsWithCode
}
