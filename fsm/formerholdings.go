package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// maxFormerHoldings bounds iam.RuleMarks.FormerHoldings.
const maxFormerHoldings = 64

// addFormerHoldings remembers lost roles and groups for access.ResetNeedsSetupCode.
func addFormerHoldings(tx *store.Tx, m Meta, subject iam.ID, lost []iam.ID) {
	if len(lost) == 0 || !m.Has(ruleFormerHoldingsAreMarked) {
		return
	}
	marks := tx.RuleMarks(subject)
	all := slices.Concat(lost, iam.Without(marks.FormerHoldings, lost))
	marks.FormerHoldings = all[:min(len(all), maxFormerHoldings)]
	tx.PutRuleMarks(marks)
}

func (k *marking) markFormerHoldingsOfUser(old, u iam.User) {
	lost := slices.Concat(iam.Without(old.Roles, u.Roles), iam.Without(old.Groups, u.Groups))
	if len(lost) > 0 && access.HasFactorToReset(k.before, old) {
		addFormerHoldings(k.tx, k.m, u.ID, lost)
	}
}

func (k *marking) markFormerHoldingsOfClient(old, c iam.Client) {
	allowed := func(c iam.Client) []iam.ID {
		if !c.Restricted() {
			return []iam.ID{{}} // everybody
		}
		return slices.Concat(c.AllowedRoles, c.AllowedGroups)
	}
	if access.AsksForSecondFactor(old) {
		addFormerHoldings(k.tx, k.m, c.ID, iam.Without(allowed(old), allowed(c)))
	}
}
