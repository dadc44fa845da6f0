package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
)

// A client's row may be missing only because its table is being reloaded. So a client that awaits its deletion is disabled, but keeps its
// API keys, and people keep their keys for it. They work again if the row returns.

// suspendMissingClient writes the disabled client c.
func (b *importing) suspendMissingClient(old, c iam.Client) {
	sparePeoplesKeys(b.tx, b.m, old)
	b.m.suspendsKeys = true
	b.putClient(old, c, true)
	b.m.suspendsKeys = false
}

// settleKeysOfReturnedClient is called before c replaces the suspended client old.
func (b *importing) settleKeysOfReturnedClient(old, c iam.Client) {
	switch {
	case old.Active: // an administrator has enabled it meanwhile
	case !c.Active:
		endCredentials(b.tx, b.m, c.ID, access.ClientRevoked)
	case !endsLogins(old, c):
		sparePeoplesKeys(b.tx, b.m, old)
	}
}
