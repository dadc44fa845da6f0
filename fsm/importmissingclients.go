package fsm

import (
	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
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

// keepMissingClientDisabled is for a client that an administrator saves as disabled. The return of its row then does not enable it.
func keepMissingClientDisabled(tx *store.Tx, id iam.ID) {
	if rec, _ := tx.Imported(iam.ImportClient, id); rec.AwaitsDeletion {
		enabled := partsOfClient(ImportedClient{Client: iam.Client{Active: true}})
		rec.Marks = withMarksOf(rec.Marks, enabled.marks, clientActive)
		rec.AwaitsDeletion = false
		tx.PutImported(rec)
	}
}
