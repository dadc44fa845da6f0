package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A refused row must not hide that its source has taken access away.

// takeRestOfRow applies a refused row once more, if this source has imported the row before. It leaves out the parts that can be in
// conflict or give access. The row still counts as refused.
func (b *importing) takeRestOfRow(kind iam.ImportKind, id iam.ID, take func()) {
	rec, known := b.known(kind, id)
	if !known || b.takesRest || b.m.Version.Predates(iam.ImportsFollowAccess) {
		return
	}

	counted := b.out
	noteLosses := b.watchLosses(kind, rec)
	b.takesRest = true
	take()
	noteLosses()

	counted.Revoked = b.out.Revoked
	if b.narrows() {
		counted.Restricted += b.out.Updated - counted.Updated
	}

	b.out, b.takesRest = counted, false
}

// withMarksOf returns a copy of marks in which the given parts come from others. A part that gets its stored mark back
// is not merged now, and counts as changed at the row's next import.
func withMarksOf(marks, others []byte, parts ...int) []byte {
	mixed := make([]byte, max(len(marks), len(others)))
	copy(mixed, marks)
	for _, part := range parts {
		mark := markAt(others, part)
		copy(mixed[min(len(mixed), part*markBytes):], mark[:])
	}
	return mixed
}

// withoutAdditions returns those wanted IDs that a refused row already had. The row must gain none, because the name
// that it keeps may now stand for other people at the source. The additions count as changes at the row's next import.
func (p *columnGroups) withoutAdditions(part int, wanted, had []iam.ID) (kept []iam.ID) {
	for _, id := range wanted {
		if slices.Contains(had, id) {
			kept = append(kept, id)
		} else {
			p.forget(part)
		}
	}
	return kept
}

// takeUserRow imports a user, or the rest of a row that the proposer has refused. A refused row waits until after the
// others, so that it takes no other user's address.
func (b *importing) takeUserRow(row ImportedUser, last bool) (waits bool, err error) {
	if row.TakenOver {
		b.takeOverUser(row.User.ID)
	}
	if row.SecondList && !row.Refused {
		b.userOfSecondList(row)
		return false, nil
	}
	if !row.Refused {
		return b.user(b.withOwnGroups(row), last)
	}
	if last {
		b.takeRestOfUser(row)
	}
	return !last, nil
}

// withoutNewCredentials returns a refused row without the ways to sign in that the last import did not bring. A new password stays if it
// replaces another one. A user who is left without the second factor that the source has, or had, needs a setup code.
func withoutNewCredentials(row ImportedUser, old iam.User, rec iam.Imported) ImportedUser {
	bringsFactor := func() bool {
		return len(row.Apps) > 0 || slices.ContainsFunc(row.Factors, func(f iam.Factor) bool { return f.Kind != iam.FactorRecovery })
	}

	needsFactor := row.LeavesFactor || bringsFactor() || (row.TellsApps && len(rec.Apps) > 0) || (row.TellsFactors && len(rec.Factors) > 0)
	row.Apps = slices.DeleteFunc(slices.Clone(row.Apps), func(f iam.Factor) bool { return !slices.Contains(rec.Apps, f.ID) })
	row.Factors = slices.DeleteFunc(slices.Clone(row.Factors), func(f iam.Factor) bool { return !slices.Contains(rec.Factors, f.ID) })
	row.Links = slices.DeleteFunc(slices.Clone(row.Links), func(l iam.Link) bool { return !slices.Contains(rec.Links, linkID(l)) })
	row.SSHKeys = slices.DeleteFunc(slices.Clone(row.SSHKeys), func(k iam.SSHKey) bool { return !slices.Contains(rec.SSHKeys, k.ID) })
	row.LeavesFactor = needsFactor && !bringsFactor()
	if iam.Unusable(old.PasswordHash) {
		row.User.PasswordHash = iam.UnusableHash
		if rec.NoPassword {
			row.Hash = noPasswordDigest[:]
		}
	}
	return row
}

// takeRestOfUser is takeRestOfRow for a user. It leaves out passkeys that belong to another user.
func (b *importing) takeRestOfUser(row ImportedUser) {
	if row.SecondList {
		row.Refused = true
		b.userOfSecondList(row)
		return
	}

	rec, _ := b.known(iam.ImportUser, row.User.ID)
	old, _ := b.tx.User(row.User.ID)
	row.LeavesFactor = row.LeavesFactor || b.hasPasskeyOfOtherUser(row)
	row.Factors = slices.DeleteFunc(slices.Clone(row.Factors), b.isOthersCredential)
	if b.offboards(row) && !b.m.Version.Predates(iam.RefusedRowsOnlyNarrow) {
		rec = withoutCredentials(rec)
	}

	row = withoutNewCredentials(row, old, rec)
	row.Posix = iam.PosixChoice{}
	row.User.Superuser = row.User.Superuser && old.Superuser
	row.User.LockedUntil = max(row.User.LockedUntil, rec.LockedUntil)
	row.User.AwaitsFactor = row.User.AwaitsFactor || rec.AwaitsFactor
	b.takeRestOfRow(iam.ImportUser, row.User.ID, func() { _, _ = b.user(row, true) }) // only a new name can wait or fail
}

// takeRestOfClient is takeRestOfRow for a client.
func (b *importing) takeRestOfClient(row ImportedClient) {
	b.takeRestOfRow(iam.ImportClient, row.Client.ID, func() { _, _ = b.client(row, true) }) // only a new name can wait or fail
}

// disableBlocked disables a user or client until the source sends a row that can be imported. An administrator can
// enable it before that. Unless the row says that the account is disabled, the mark of its status is cleared, so that
// the status in a later row always counts as changed.
func (b *importing) disableBlocked(account BlockedAccount) {
	if account.Kind == iam.ImportUser {
		b.disableBlockedUser(account)
	} else {
		b.disableBlockedClient(account)
	}
}

func (b *importing) disableBlockedUser(account BlockedAccount) {
	old, _ := b.tx.User(account.ID)
	if rec, _ := b.known(iam.ImportUser, account.ID); old.Fed || (rec.Unreadable && !account.Disabled) {
		return
	}

	b.disableRefusedUser(ImportedUser{User: iam.User{ID: account.ID}})
	rec, known := b.known(iam.ImportUser, account.ID)
	switch u, _ := b.tx.User(account.ID); {
	case account.Disabled && known && rec.Unreadable:
		rec.Unreadable = false
		b.remember(rec)
	case !account.Disabled && old.Active && !u.Active:
		rec.Unreadable = true
		setUserMark(&rec, goName.Active, iam.Mark{})
		b.remember(rec)
		b.noteBlocked(account.ImportedKey)
	}
}

func (b *importing) disableBlockedClient(account BlockedAccount) {
	rec, known := b.known(iam.ImportClient, account.ID)
	old, _ := b.tx.Client(account.ID)
	if known && rec.AwaitsDeletion && account.Disabled {
		b.settleKeysOfReturnedClient(old, old)
		rec.AwaitsDeletion = false
		b.remember(rec)
	}

	var status iam.Mark
	if account.Disabled {
		status = markOfFlag(false)
	}
	if !known || !old.Active || old.Fed || status == clientMark(rec, goName.Active) {
		return
	}

	c := old
	c.Active = false
	rec.AwaitsDeletion = b.batch.DeletesLater
	if rec.AwaitsDeletion {
		b.suspendMissingClient(old, c)
	} else {
		b.putClient(old, c, true)
	}

	setClientMark(&rec, goName.Active, status)
	b.remember(rec)
	b.noteBlocked(account.ImportedKey)
}

func (b *importing) noteBlocked(key ImportedKey) {
	b.out.Notes = append(b.out.Notes, ImportNote{
		Kind:    key.Kind,
		ID:      key.ID,
		Outcome: iam.ImportUpdated,
		Field:   "is_active",
		Reason:  "the account is disabled until you import a valid row",
	})
}

// At a site, an import refuses each fed row individually. Otherwise checkNotFed would refuse the whole batch, and the
// import would never get past it.

const (
	fedHere    = "Keystone already has this record as a read-only copy from the main cluster. Make the change at the main cluster"
	heldByFeed = "Users, roles or clients from the main cluster still use it"
)

// refusesFed refuses the current row if the local row that it would change is fed.
func (b *importing) refusesFed(kind iam.ImportKind, id iam.ID, fed bool) bool {
	if fed {
		b.refuse(kind, id, "id", fedHere)
	}
	return fed
}

// keptByFeed says why a row cannot be deleted at a site, and is "" if it can.
func (b *importing) keptByFeed(key ImportedKey) (reason string) {
	tx := b.tx
	if !tx.IsSite() {
		return ""
	}

	var fed, held bool
	switch key.Kind {
	case iam.ImportScope:
		s, _ := tx.Scope(key.ID)
		fed = s.Fed
		held = slices.ContainsFunc(tx.RolesWithScope(key.ID, maxDetached), func(r iam.Role) bool { return r.Fed }) ||
			slices.ContainsFunc(tx.ClientsWithScope(key.ID, maxDetached), func(c iam.Client) bool { return c.Fed })
	case iam.ImportRole:
		r, _ := tx.Role(key.ID)
		fed, held = r.Fed, slices.ContainsFunc(tx.UsersWithRole(key.ID, maxDetached), func(u iam.User) bool { return u.Fed })
	case iam.ImportGroup:
		g, _ := tx.Group(key.ID)
		fed = g.Fed
	case iam.ImportUser:
		u, _ := tx.User(key.ID)
		fed = u.Fed
	case iam.ImportClient:
		c, _ := tx.Client(key.ID)
		fed = c.Fed
	}

	switch {
	case fed:
		return fedHere
	case held:
		return keptHere(key.Kind) + heldByFeed
	}
	return ""
}
