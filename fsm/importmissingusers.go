package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// A user's row may be missing only because its table is being reloaded. So a sync suspends the user, and deletes them
// much later. The cluster keeps the time, because each run of a sync may last only seconds.

func (b *importing) recordDelayedDeletion(account BlockedAccount) {
	if account.Kind == iam.ImportClient {
		b.dateMissingClient(account.ID)
		return
	}
	if !b.batch.DeletesLater {
		return
	}

	rec, known := b.known(account.Kind, account.ID)
	if !known || rec.AwaitsDeletion {
		return
	}

	rec.AwaitsDeletion = true
	if !b.m.Version.Predates(iam.AwaitedDeletionsAreDated) {
		rec.AwaitsSince = b.m.At
	}
	b.remember(rec)
}

// AwaitsDeletionSince returns since when a user or client has been both missing at the source and without access. It
// returns 0 for all others, including those that an administrator has enabled since.
func AwaitsDeletionSince(r *store.Reader, rec iam.Imported) iam.Time {
	if rec.Kind == iam.ImportClient && isMissingClient(r, rec) {
		return rec.AwaitsSince
	}
	if !rec.AwaitsDeletion || rec.Kind != iam.ImportUser {
		return 0
	}

	u, _ := r.User(rec.ID)
	if !u.SuspendedBy(iam.DoubtOfImport) {
		return 0
	}
	return max(rec.AwaitsSince, u.Suspension.Since)
}

// DeleteReplaced adds the missing users, clients, roles and groups to Deleted whose names other rows need.
// The proposer calls it.
func (c *ImportBatch) DeleteReplaced(r *store.Reader) {
	if c.WithholdGains || c.OnlyCredentials {
		return
	}

	c.deleteReplacedClients(r)
	c.deleteInTheWayOfRenames(r)

	hasRow := make(map[iam.ID]bool, len(c.Users))
	for i := range c.Users {
		hasRow[c.Users[i].User.ID] = true
	}

	for i := range c.Users {
		holder, isTaken := r.UserIDByUsername(c.Users[i].User.Username)
		key := ImportedKey{iam.ImportUser, holder}
		if c.Users[i].Refused || !isTaken || hasRow[holder] || slices.Contains(c.Deleted, key) {
			continue
		}

		if rec, _ := r.Imported(key.Kind, key.ID); rec.Source == c.Source && AwaitsDeletionSince(r, rec) != 0 {
			c.Deleted = append(c.Deleted, key)
		}
	}
}

// freeAddress takes an email address from a suspended user whose row is gone. The account stays, so that its second
// factor is still there if the row returns.
func (b *importing) freeAddress(address string) (isFree bool) {
	old, _ := holderOfMailbox(b.tx, b.m, address)
	rec, _ := b.known(iam.ImportUser, old.ID)
	isMissing := (rec.Missing || rec.AwaitsDeletion) && old.SuspendedBy(iam.DoubtOfImport)
	isProtected := old.Fed || (old.Superuser && !b.batch.Superusers)
	if !isMissing || isProtected || b.takesRest || b.m.Version.Predates(iam.MissingUsersYieldAddresses) {
		return false
	}

	u := old
	b.takeAddress(&u, iam.User{}, true, true)
	b.putUser(old, u)

	setUserMark(&rec, goName.Email, iam.Mark{}) // so that the row brings the address back
	setUserMark(&rec, goName.Verified, iam.Mark{})
	b.remember(rec)
	return true
}
