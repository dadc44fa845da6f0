package fsm

import (
	"bytes"

	"github.com/keystone-auth/keystone/internal/iam"
)

// takeOnlyCredentials applies a batch with OnlyCredentials. The other parts of a row keep their marks, so that a later row brings their changes.
func (b *importing) takeOnlyCredentials() {
	for _, row := range b.batch.Users {
		b.takeRestOfRow(iam.ImportUser, row.User.ID, func() { b.takeCredentialsOfUser(row) })
	}
	for _, row := range b.batch.Clients {
		b.takeRestOfRow(iam.ImportClient, row.Client.ID, func() { b.endReplacedSecret(row) })
	}
	for _, account := range b.batch.Blocked {
		b.takeBlocked(account)
	}
}

func (b *importing) takeCredentialsOfUser(row ImportedUser) {
	old, exists := b.tx.User(row.User.ID)
	if !exists || old.Fed || (old.Superuser && !b.batch.Superusers) {
		return
	}
	was, _ := b.known(iam.ImportUser, old.ID)
	p := partsOfUser(row)
	b.dropOutdatedPassword(&row, p, was)
	b.alignPasswordDate(&old, row, &was)
	u, rec := old, was
	if row.User.LockedUntil > rec.LockedUntil {
		followLock(&u, old, row.User.LockedUntil, true, &rec)
		rec.Marks = withMarksOf(rec.Marks, nil, userRest) // so that the next valid row can lift the lock
	}
	if row.User.MustChangePassword {
		details := withMarksOf(rec.Details, userDetails.marks(b.m, &row.User), userMustChangeDetail)
		userDetails.merge(&u, &row.User, rec.Details, details)
		rec.Details = details
	}
	if row.User.AwaitsFactor && !rec.AwaitsFactor {
		u.AwaitsFactor = u.AwaitsFactor || !b.hasOwnFactor(u.ID, nil)
		rec.AwaitsFactor = u.AwaitsFactor
	}
	b.takeChangedPassword(&u, row, p.marks, &rec)
	if sameRow(old, u) || keepAnAdmin(b.tx, old, u) != nil {
		return
	}
	outcome := b.putUser(old, u, true)
	row.OffboardedAt = 0 // offboarding needs the whole row
	b.endWithdrawnAccess(old, u, row, was)
	b.endLoginsOfReplacedPassword(old, row, was)
	b.recordPasswordDate(u, row, was, &rec)
	b.remember(rec)
	b.done(iam.ImportUser, u.ID, outcome)
}

// takeChangedPassword ends a password that the source has replaced or removed. The new one works if one name shows that it is the same person's.
func (b *importing) takeChangedPassword(u *iam.User, row ImportedUser, marks []byte, rec *iam.Imported) {
	isChanged := markAt(marks, userPassword) != markAt(rec.Marks, userPassword) && !bytes.Equal(row.Hash, untoldDigest[:])
	if !isChanged || iam.Unusable(u.PasswordHash) {
		return
	}
	old := *u
	switch {
	case row.hasNoPassword():
		b.removePassword(u, row.User, *rec)
		rec.NoPassword = iam.Unusable(u.PasswordHash)
	case b.outlivesSource(old, row, *rec):
		takeUnsupportedHash(u, row.User)
	default:
		b.password(u, row.User, old, true, rec)
		isSamePerson := iam.Fold(old.Username) == iam.Fold(row.User.Username) || (old.Email != "" && iam.Fold(old.Email) == iam.Fold(row.User.Email))
		if u.PasswordHash != old.PasswordHash && (!b.batch.TrustPasswords || !isSamePerson) {
			u.PasswordHash = iam.WithheldHash
		}
	}
	if u.PasswordHash != old.PasswordHash {
		rec.Marks = withMarksOf(rec.Marks, marks, userPassword)
		rec.Marks = withMarksOf(rec.Marks, nil, userRest) // so that the next valid row can correct the date
	}
}

// endReplacedSecret leaves a client without a secret until its next valid row.
func (b *importing) endReplacedSecret(row ImportedClient) {
	old, exists := b.tx.Client(row.Client.ID)
	rec, _ := b.known(iam.ImportClient, row.Client.ID)
	p := partsOfClient(row)
	isChanged := markAt(p.marks, clientSecret) != markAt(rec.Marks, clientSecret) && !isMarkOfHash(p.marks, clientSecret, "")
	p.marks = withMarksOf(rec.Marks, p.marks, clientSecret)
	if !exists || old.Fed || !isChanged || !b.takesSecret(old, row.Client, p, rec.Marks) {
		return
	}
	wanted := old
	wanted.SecretHash = row.Client.SecretHash
	wanted.SecretDigest = row.Client.SecretDigest
	b.done(iam.ImportClient, old.ID, b.putClient(old, narrowedClient(old, wanted), true))
}
