package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An unreadable row suspends its user, and the next valid row ends the suspension.

// suspends reports whether a blocked row is a new reason to suspend a user of this source.
func (c *ImportBatch) suspends(r *store.Reader, account BlockedAccount) bool {
	if account.Kind != iam.ImportUser || account.Disabled {
		return false
	}
	u, exists := r.User(account.ID)
	rec, _ := r.Imported(iam.ImportUser, account.ID)
	isNewDoubt := !rec.Suspended || (c.RowsMissing && rec.SuspendedWithRow)
	hasAccess := u.IsOrWillBeActive() || (exists && c.SuspendDisabled)
	return MayUpdate(r, c.Source, rec) && isNewDoubt && !rec.Unreadable && hasAccess && !u.Fed
}

// ApplyBrake keeps the batch from suspending anybody if the import would exceed its limit. Whatever the rows say explicitly still applies.
// The proposer calls it, because counting a source's users is too much work for a command.
func (c *ImportBatch) ApplyBrake(r *store.Reader, now iam.Time, dryRun bool) {
	var doubted []*BlockedAccount
	state, _ := r.Import(c.Source)
	if dryRun { // the stored counts are those of the previous run
		state = iam.Import{}
	}

	users := c.stillAtBrake(state)
	for i, account := range c.Blocked {
		if c.suspends(r, account) {
			doubted = append(doubted, &c.Blocked[i])
			users = append(users, account.ID)
		}
	}

	if len(doubted) == 0 {
		return
	}
	if len(state.AtBrake) < iam.MaxAtBrake && c.maySuspend(r, state.RecentlySuspended(now)+len(distinct(users))) && c.maySuspend(r, c.ExpectedSuspensions) {
		return
	}

	for _, account := range doubted {
		account.AtBrake = true
	}
}

// maySuspend reports whether suspending count users stays within the limit. The default limit depends on the number of
// the source's users, which it counts only as far as necessary.
func (c *ImportBatch) maySuspend(r *store.Reader, count int) bool {
	if c.MostSuspended > 0 {
		return count <= c.MostSuspended
	}

	const page = 200
	var after iam.ID
	for imported := 0; count > iam.MostVanished(imported); {
		rows := r.ImportedRows(iam.ImportUser, after, page)
		if len(rows) == 0 {
			return false
		}

		for i := range rows {
			if rows[i].Source == c.Source {
				imported++
			}
		}

		after = rows[len(rows)-1].ID
	}
	return true
}

// stillAtBrake returns the users whose suspension the brake has held back, except those that this batch mentions.
func (c *ImportBatch) stillAtBrake(state iam.Import) []iam.ID {
	if len(state.AtBrake) == 0 || len(state.AtBrake) >= iam.MaxAtBrake {
		return slices.Clone(state.AtBrake)
	}

	told := map[ImportedKey]bool{}
	for i := range c.Users {
		told[ImportedKey{iam.ImportUser, c.Users[i].User.ID}] = true
	}

	for _, account := range c.Blocked {
		told[account.ImportedKey] = true
	}

	for _, key := range c.Deleted {
		told[key] = true
	}
	return slices.DeleteFunc(slices.Clone(state.AtBrake), func(id iam.ID) bool { return told[ImportedKey{iam.ImportUser, id}] })
}

// recordBrake stores what later batches and the doctor need to know about this one.
func (b *importing) recordBrake(state *iam.Import) {
	if b.out.Suspended > 0 && !b.batch.DeletesLater { // ordinary leavers must not use up the limit
		state.Suspended = state.RecentlySuspended(b.m.At) + b.out.Suspended
		state.SuspendedAt = b.m.At
	}

	state.AtBrake = b.batch.stillAtBrake(*state)
	for _, account := range b.batch.Blocked {
		if account.AtBrake && len(state.AtBrake) < iam.MaxAtBrake {
			state.AtBrake = append(state.AtBrake, account.ID)
		}
	}
}

// takeBlocked applies a row that can't be read.
func (b *importing) takeBlocked(account BlockedAccount) {
	switch {
	case b.m.Version.Predates(iam.DoubtSuspends):
		b.disableBlocked(account)
	case account.Kind != iam.ImportUser || account.Disabled:
		before := b.tx.Changed()
		b.disableBlocked(account)
		if b.tx.Changed() > before {
			b.out.Restricted++
		}
	case b.batch.suspends(&b.tx.Reader, account):
		outcome, reason := b.suspendBlocked(account)
		b.out.Notes = append(b.out.Notes, ImportNote{
			Kind:    account.Kind,
			ID:      account.ID,
			Outcome: outcome,
			Field:   "is_active",
			Reason:  reason,
		})
	}

	b.recordUnreadableRow(account)
	b.recordDelayedDeletion(account)

	b.m.later = b.work() >= maxWork
}

func (b *importing) recordUnreadableRow(account BlockedAccount) {
	if b.batch.RowsMissing {
		return
	}
	if rec, known := b.known(account.Kind, account.ID); known && rec.Suspended && !rec.SuspendedWithRow {
		rec.SuspendedWithRow = true
		b.remember(rec)
	}
}

func (b *importing) suspendBlocked(account BlockedAccount) (outcome, reason string) {
	if account.AtBrake {
		b.out.AtBrake++
		return iam.ImportUnchanged, "the account would be suspended, but it still works, because too many rows are unreadable"
	}

	old, _ := b.tx.User(account.ID)
	rec, _ := b.known(iam.ImportUser, account.ID)
	if b.batch.RowsMissing && !rec.Missing { // also for a user who can't be suspended yet
		rec.Missing = true
		b.remember(rec)
	}

	u := old
	if refusal := b.suspendUser(&u, &rec); refusal != "" {
		return iam.ImportUnchanged, refusal
	}

	b.putUser(old, u)
	b.remember(rec)

	if b.batch.RowsMissing && old.SuspendedBy(iam.DoubtOfImport) {
		return iam.ImportUpdated, "the row is gone, and the account stays suspended"
	}

	b.out.Suspended++
	return iam.ImportUpdated, "the account is suspended until you import a valid row"
}

// suspendUser suspends a user, or says why it can't. The caller writes u and rec.
func (b *importing) suspendUser(u *iam.User, rec *iam.Imported) (refusal string) {
	old, _ := b.tx.User(u.ID)
	if old.Superuser && !b.batch.Superusers {
		return "the account would be suspended, but only a superuser or the operator may suspend a superuser"
	}
	if keepAnAdmin(b.tx, b.m, old, iam.User{}) != nil {
		return "the account would be suspended, but it is the last administrator's"
	}

	suspend(b.tx, b.m, u, iam.DoubtOfImport)
	rec.Suspended = true
	rec.SuspendedWithRow = false
	return ""
}

// followSuspension suspends a user whom the source has suspended. Any other valid row ends the import's suspension.
func (b *importing) followSuspension(u *iam.User, row ImportedUser, rec *iam.Imported) {
	rec.Missing = false
	rec.AwaitsDeletion = false
	rec.AwaitsSince = 0
	switch {
	case row.Suspended && !rec.Suspended:
		if refusal := b.suspendUser(u, rec); refusal != "" {
			b.note("is_active", refusal)
		}
	case !row.Suspended && !b.takesRest:
		liftSuspension(b.tx, b.m, u, iam.DoubtOfImport)
		rec.Suspended = false
		rec.SuspendedWithRow = false
	}
}

// BlockedAccount is a user or client whose row can't be read.
type BlockedAccount struct {
	ImportedKey
	// Disabled says that the row does show a disabled account. A later row without a status then leaves a user disabled.
	Disabled bool `cbor:"971,keyasint,omitempty"`
	// AtBrake says that the user is one of too many to suspend; see ApplyBrake.
	AtBrake bool `cbor:"1270,keyasint,omitempty"`
}

// RefuseInvalid is like DropInvalid, but an invalid row can still take access away from an account that this source has
// imported. Such a user stays in the batch as Refused if the row is readable. The other such users, and all such
// clients, are added to Blocked.
func (c *ImportBatch) RefuseInvalid(r *store.Reader) []ImportNote {
	users, clients, blocked := c.Users, c.Clients, c.Blocked
	c.Users, c.Blocked = slices.DeleteFunc(slices.Clone(users), func(u ImportedUser) bool { return u.Refused }), nil
	notes := c.DropInvalid()

	settled := map[ImportedKey]bool{}
	for i := range c.Users {
		settled[ImportedKey{iam.ImportUser, c.Users[i].User.ID}] = true
	}

	for i := range c.Clients {
		settled[ImportedKey{iam.ImportClient, c.Clients[i].Client.ID}] = true
	}

	restricts := func(key ImportedKey) bool { // once for each account that has no valid row
		if settled[key] {
			return false
		}
		settled[key] = true
		rec, known := r.Imported(key.Kind, key.ID)
		return known && MayUpdate(r, c.Source, rec)
	}
	for _, row := range users {
		key := ImportedKey{iam.ImportUser, row.User.ID}
		if !restricts(key) {
			continue
		}

		row.Refused, row.User.Username, row.User.DirectoryName = true, key.ID.String(), "" // the account keeps its names
		if checkImportedUser(row) == nil && len(store.Encode(&row)) <= partBytes {
			c.Users = append(c.Users, row)
		} else if !row.SecondList || !row.User.Active {
			c.Blocked = append(c.Blocked, BlockedAccount{ImportedKey: key, Disabled: !row.User.Active})
		}
	}

	for i := range c.Users {
		if c.Users[i].Refused { // a row that is readable in part is both refused and blocked
			delete(settled, ImportedKey{iam.ImportUser, c.Users[i].User.ID})
		}
	}

	for i := range clients {
		blocked = append(blocked, BlockedAccount{
			ImportedKey: ImportedKey{iam.ImportClient, clients[i].Client.ID},
			Disabled:    !clients[i].Client.Active,
		})
	}

	for _, account := range blocked {
		if restricts(account.ImportedKey) {
			c.Blocked = append(c.Blocked, account)
		}
	}
	return notes
}

func (c *ImportBatch) countRefusedUsers() (n int) {
	for i := range c.Users {
		if c.Users[i].Refused {
			n++
		}
	}
	return n
}
