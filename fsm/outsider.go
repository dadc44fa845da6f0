package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// noteOutsiders records that the cluster has its first outsider. Until then, lifting a limit need revoke nothing.
func noteOutsiders(tx *store.Tx, changes []store.Change) {
	hasOutsider := slices.ContainsFunc(changes, func(c store.Change) bool {
		u, isUser := c.Row.(iam.User)
		return isUser && u.Outsider
	})
	if !hasOutsider {
		return
	}

	if marks := tx.RuleMarks(iam.ID{}); !marks.HadOutsiders {
		marks.HadOutsiders = true
		tx.PutRuleMarks(marks)
	}
}
