package fsm

import (
	"slices"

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
	enabled := old
	enabled.Active = true

	switch {
	case old.Active: // an administrator has enabled it meanwhile
	case !c.Active:
		endCredentials(b.tx, b.sparingKeysOfClient(old, c), c.ID, access.ClientRevoked)
	case !endsLogins(old, c), keepsKeysInEntry(b.m, enabled, c):
		sparePeoplesKeys(b.tx, b.m, old)
	}
}

// keepMissingClientDisabled is for a client that an administrator saves as disabled. The return of its row then does not enable it.
func keepMissingClientDisabled(tx *store.Tx, id iam.ID) {
	if rec, _ := tx.Imported(iam.ImportClient, id); rec.AwaitsDeletion {
		setClientMark(&rec, goName.Active, markOfFlag(true))
		rec.AwaitsDeletion = false
		tx.PutImported(rec)
	}
}

// dateMissingClient records since when the row of a client is gone. AwaitsDeletion can't show that for a client that
// was disabled before, because it lets the client's keys return.
func (b *importing) dateMissingClient(id iam.ID) {
	rec, known := b.known(iam.ImportClient, id)
	isDated := rec.AwaitsSince != 0
	if !known || isDated == b.batch.DeletesLater || b.m.Version.Predates(iam.AwaitedDeletionsAreDated) {
		return
	}

	rec.AwaitsSince = 0
	if b.batch.DeletesLater {
		rec.AwaitsSince = b.m.At
	}
	b.remember(rec)
}

// isMissingClient tells whether a client's row is gone, and no administrator has enabled the client since.
func isMissingClient(r *store.Reader, rec iam.Imported) bool {
	c, _ := r.Client(rec.ID)
	return (rec.AwaitsDeletion || rec.AwaitsSince != 0) && !c.Active
}

func (c *ImportBatch) deleteReplacedClients(r *store.Reader) {
	for i := range c.Clients {
		holder, isTaken := r.ClientByClientID(c.Clients[i].Client.ClientID)
		key := ImportedKey{iam.ImportClient, holder.ID}
		rec, _ := r.Imported(key.Kind, key.ID)
		if !isTaken || rec.Source != c.Source || !isMissingClient(r, rec) || slices.Contains(c.Deleted, key) {
			continue
		}

		if !slices.ContainsFunc(c.Clients, func(row ImportedClient) bool { return row.Client.ID == holder.ID }) {
			c.Deleted = append(c.Deleted, key)
		}
	}
}

// resetScopesOfMissingClient is resetRolesOfMissingUser for a client.
func (b *importing) resetScopesOfMissingClient(id iam.ID) {
	if rec, known := b.known(iam.ImportClient, id); known && rec.AwaitsSince != 0 {
		setClientMark(&rec, goName.Scopes, iam.Mark{})
		b.remember(rec)
	}
}
