package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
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
	mark := iam.MarkOfText(string(row.Hash))
	if b.dropOutdatedPassword(&row, was) {
		mark = userMark(was, goName.PasswordHash)
	}

	b.alignPasswordDate(&old, row, &was)
	u, rec := old, was
	if row.User.LockedUntil > rec.LockedUntil {
		followLock(&u, old, row.User.LockedUntil, true, &rec)
		setUserMark(&rec, goName.LockedUntil, iam.Mark{}) // so that the next valid row can lift the lock
	}

	if row.User.MustChangePassword && markDemandForPassword(&rec, &row.User) {
		u.MustChangePassword = true
	}

	if row.User.AwaitsFactor && !rec.AwaitsFactor {
		u.AwaitsFactor = u.AwaitsFactor || !b.hasOwnFactor(u.ID, nil)
		rec.AwaitsFactor = u.AwaitsFactor
	}

	b.takeChangedPassword(&u, row, mark, &rec)
	if sameRow(old, u) || keepAnAdmin(b.tx, b.m, old, u) != nil {
		return
	}

	outcome := b.putUser(old, u)
	row.OffboardedAt = 0 // offboarding needs the whole row
	b.endWithdrawnAccess(old, u, row, was)
	b.endLoginsOfReplacedPassword(old, row, was)
	b.recordPasswordDate(u, row, was, &rec)
	b.remember(rec)
	b.done(iam.ImportUser, u.ID, outcome)
}

// takeChangedPassword ends a password that the source has replaced or removed. The new password works only if the batch
// has TrustPasswords, and the username or email address shows that the row is about the same person.
func (b *importing) takeChangedPassword(u *iam.User, row ImportedUser, mark iam.Mark, rec *iam.Imported) {
	isChanged := mark != userMark(*rec, goName.PasswordHash) && !bytes.Equal(row.Hash, untoldDigest[:])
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
		setUserMark(rec, goName.PasswordHash, mark)
		setUserMark(rec, timesField, iam.Mark{}) // so that the next valid row can correct the date
	}
}

// endReplacedSecret leaves a client without a secret until its next valid row.
func (b *importing) endReplacedSecret(row ImportedClient) {
	old, exists := b.tx.Client(row.Client.ID)
	rec, _ := b.known(iam.ImportClient, row.Client.ID)
	isChanged := clientMark(rec, goName.SecretHash) != iam.MarkOfText(string(row.Hash)) && row.tellsSecret()
	if !exists || old.Fed || !isChanged || !b.takesSecret(old, row, rec) {
		return
	}

	wanted := old
	wanted.SecretHash = row.Client.SecretHash
	wanted.SecretDigest = row.Client.SecretDigest
	b.done(iam.ImportClient, old.ID, b.putClient(old, narrowClient(b.m, old, wanted), true))
}

// A password that its source has replaced must stop working, even if Keystone can't check the new hash.

// untoldDigest is the ImportedUser.Hash of a row that says nothing about the password.
var untoldDigest = sha256.Sum256(nil)

// outlivesSource tells whether an imported password still works, although the source has an unsupported hash. It does not ask whether the
// row has changed, because earlier releases recorded such a change without applying it.
func (b *importing) outlivesSource(here iam.User, row ImportedUser, rec iam.Imported) bool {
	unsupported := iam.Unusable(row.User.PasswordHash) && !row.hasNoPassword() && !bytes.Equal(row.Hash, untoldDigest[:])
	setHere := here.PasswordChangedAt > cmp.Or(row.User.PasswordChangedAt, rec.PasswordSet)
	return unsupported && !setHere && !iam.Unusable(here.PasswordHash) && !b.m.Version.Predates(iam.ReplacedHashesEnd)
}

// secretOutlivesSource is outlivesSource for a client. A secret that was created in Keystone has a digest, and no hash.
func (b *importing) secretOutlivesSource(here iam.Client, row ImportedClient) bool {
	unsupported := iam.Unusable(row.Client.SecretHash) && row.tellsSecret()
	isImported := here.SecretDigest == nil && here.SecretHash != ""
	return unsupported && isImported && !iam.Unusable(here.SecretHash) && !b.m.Version.Predates(iam.ReplacedHashesEnd)
}

// takeUnsupportedHash replaces the password. The hash may come from a wrong mapping, so it counts as a new password, which ends lasting
// credentials, only if the source dates it as one.
func takeUnsupportedHash(u *iam.User, source iam.User) {
	u.PasswordHash = source.PasswordHash
	if u.PasswordHash == iam.UnusableHash {
		u.PasswordHash = iam.UnsupportedHash
	}
	u.PasswordChangedAt = max(u.PasswordChangedAt, source.PasswordChangedAt)
}

// endLoginsOfReplacedPassword signs a user out after takeUnsupportedHash.
func (b *importing) endLoginsOfReplacedPassword(old iam.User, row ImportedUser, was iam.Imported) {
	if !old.ID.IsZero() && b.outlivesSource(old, row, was) {
		endLoginsOf(b.tx, b.m, old.ID)
		revokeIssued(b.tx, b.m, iam.RevokedUser, old.ID.String())
		b.out.Revoked = true
	}
}

// markOfHash returns the mark of a password or secret that has this hash at the source.
func markOfHash(hash string) iam.Mark {
	sum := sha256.Sum256([]byte(hash))
	return iam.MarkOfText(string(sum[:]))
}

const passwordMayBeOld = "the password was not imported, because it may be an old one. If it is current, set password_changed_at in the source"

// lostDateEarlier tells whether the password lost its date under a release that recorded no dates.
func (b *importing) lostDateEarlier(row ImportedUser, rec iam.Imported) bool {
	return row.User.PasswordChangedAt == 0 && rec.PasswordDate == 0 && rec.PasswordSet == 0 &&
		!b.m.Version.Predates(iam.PasswordDatesMayLapse)
}

// owesPasswordDate tells whether the user's password came with a date from the source, and the record does not say so yet.
func (b *importing) owesPasswordDate(u iam.User, row ImportedUser, rec iam.Imported) bool {
	if b.m.Version.Predates(iam.PasswordDatesMayLapse) {
		return false
	}

	date := row.User.PasswordChangedAt
	if b.lostDateEarlier(row, rec) && u.PasswordHash == row.User.PasswordHash && !iam.Unusable(u.PasswordHash) {
		date = u.PasswordChangedAt
	}
	return date != 0 && date == u.PasswordChangedAt && date != rec.PasswordDate
}

// followsUndatedPassword tells whether a row without a date may replace a dated password. An older copy, in which the date was still
// empty, must not bring an old password back.
func (b *importing) followsUndatedPassword(u *iam.User, row ImportedUser, rec iam.Imported) bool {
	isLaterRow := row.User.UpdatedAt > rec.PasswordDate
	isUndatedRemoval := row.User.UpdatedAt == 0 && row.hasNoPassword()
	hasGoneBack := row.User.UpdatedAt != 0 && row.User.UpdatedAt < min(u.UpdatedAt, rec.PasswordDate)
	return row.User.PasswordChangedAt == 0 && !hasGoneBack && (b.batch.UndatedPasswords || isLaterRow || isUndatedRemoval)
}

// predatesUndatedPassword tells whether the row comes from an older copy than the password that has lost its date. Many applications
// leave updated_at empty until a row's first change.
func (b *importing) predatesUndatedPassword(row ImportedUser, rec iam.Imported) bool {
	hasNoDates := b.batch.UndatedPasswords && row.User.UpdatedAt == 0
	isOlderRow := rec.UndatedRowTime != 0 && row.User.UpdatedAt < rec.UndatedRowTime
	return isOlderRow && !hasNoDates && row.User.PasswordChangedAt < rec.UndatedRowTime
}

// dropOutdatedPassword keeps a row of an older copy from changing the password. The caller keeps its mark.
func (b *importing) dropOutdatedPassword(row *ImportedUser, rec iam.Imported) (isDropped bool) {
	if !b.predatesUndatedPassword(*row, rec) {
		return false
	}

	row.User.PasswordHash = iam.UnusableHash
	row.User.PasswordChangedAt = 0
	row.Hash = untoldDigest[:]
	if rec.NoPassword {
		row.Hash = noPasswordDigest[:]
	}
	return true
}

// alignPasswordDate makes the date of an imported password comparable with a row that has lost its date, or got it back.
func (b *importing) alignPasswordDate(u *iam.User, row ImportedUser, rec *iam.Imported) {
	date := row.User.PasswordChangedAt
	staysRemoved := rec.NoPassword && row.hasNoPassword()
	hasChangedUndated := u.PasswordChangedAt == rec.PasswordSet && (rec.PasswordSet != rec.PasswordDate || staysRemoved)
	switch {
	case rec.PasswordDate == 0:
	case u.PasswordChangedAt == rec.PasswordDate && b.followsUndatedPassword(u, row, *rec):
		rec.PasswordSet = rec.PasswordDate
	case hasChangedUndated && date >= rec.PasswordDate && !b.takesRest:
		u.PasswordChangedAt = date
		rec.PasswordSet = 0
	}
}

// recordPasswordDate updates the record's password dates after a merge. If the row has lost its date, and only that
// date could tell whether its password is newer than the local one, the row's password still counts as changed at the
// next import.
func (b *importing) recordPasswordDate(u iam.User, row ImportedUser, was iam.Imported, rec *iam.Imported) {
	if b.owesPasswordDate(u, row, *rec) {
		rec.PasswordDate = u.PasswordChangedAt
	}

	hasLostDate := row.User.PasswordChangedAt == 0 && rec.PasswordDate != 0
	switch {
	case hasLostDate && rec.PasswordSet != 0:
		rec.UndatedRowTime = max(rec.UndatedRowTime, min(row.User.UpdatedAt, b.m.At)) // a future time must not hold changes back
	case rec.UndatedRowTime != 0 && rec.PasswordDate > was.PasswordDate:
		rec.UndatedRowTime = 0
		rec.PasswordSet = 0
	}

	wasWithheld := b.lostDateEarlier(row, *rec) && was.Source != "" && u.PasswordHash != row.User.PasswordHash && !iam.Unusable(u.PasswordHash)
	if (hasLostDate || wasWithheld) && u.PasswordChangedAt != rec.PasswordSet && (row.hasNoPassword() || !iam.Unusable(row.User.PasswordHash)) {
		rec.NoPassword = rec.NoPassword && (was.NoPassword || iam.Unusable(u.PasswordHash))
		setUserMark(rec, goName.PasswordHash, userMark(was, goName.PasswordHash))
	}
}

const fieldSSHKeys = "ssh_keys"

func checkImportedSSHKeys(r ImportedUser) error {
	wrong := func(k iam.SSHKey) bool { return !k.Storable() || k.Fed || iam.CheckSSHKeyName(k.Name) != nil }
	if len(r.SSHKeys) > iam.MaxSSHKeys || slices.ContainsFunc(r.SSHKeys, wrong) {
		return iam.Invalid(fieldSSHKeys, "must have at most %d entries, each with a name and a public key", iam.MaxSSHKeys)
	}
	return nil
}

func sshKeyIDs(keys []iam.SSHKey) (ids []iam.ID) {
	for _, k := range keys {
		ids = append(ids, k.ID)
	}
	return ids
}

// sshKeys imports the keys that the source has added, and removes those that it has removed. A key that was added here
// stays, and a key that was removed here does not come back.
func (b *importing) sshKeys(row ImportedUser, rec *iam.Imported) (changed bool) {
	user, theirs := row.User.ID, sshKeyIDs(row.SSHKeys)
	if len(theirs)+len(rec.SSHKeys) == 0 {
		return false
	}

	gone := iam.Without(rec.SSHKeys, theirs)
	if changed = removeMatchingSSHKeys(b.tx, b.m, user, func(k iam.SSHKey) bool { return slices.Contains(gone, k.ID) }); changed {
		b.noteRevocation()
	}

	u, _ := b.tx.User(user)
	var added []string
	for _, k := range row.SSHKeys {
		here := b.tx.SSHKeysOf(user)
		isHere := slices.ContainsFunc(here, func(other iam.SSHKey) bool { return other.ID == k.ID || bytes.Equal(other.PublicKey, k.PublicKey) })
		switch {
		case isHere || slices.Contains(rec.SSHKeys, k.ID):
		case u.Hold == iam.HoldLockedDown:
			b.note(fieldSSHKeys, "an SSH key was left out, because an administrator has blocked the account with \"keystone user lock-down\". An import adds no keys to such an account")
		case len(here) >= iam.MaxSSHKeys:
			b.note(fieldSSHKeys, "an SSH key was left out, because the user has too many keys")
		default:
			k.User = user
			if k.CreatedAt == 0 {
				k.CreatedAt = b.m.At
			}
			b.tx.PutSSHKey(k)
			added = append(added, k.Fingerprint())
		}
	}

	if rec.Source != "" { // the keys of a newly imported user get no audit entry of their own
		noteSSHKeyChange(b.tx, b.m, "ssh_key.added", user, added...)
	}

	rec.SSHKeys = theirs
	return changed || len(added) > 0
}

// fieldLinks is what the API calls the identities of an imported user at identity providers.
const fieldLinks = "linked_identities"

func checkImportedLinks(r ImportedUser) error {
	if len(r.Links) > iam.MaxImportedIdentities {
		return iam.Invalid(fieldLinks, "must have at most %d entries", iam.MaxImportedIdentities)
	}

	for _, l := range r.Links {
		if l.User != r.User.ID || l.Check() != nil || !r.TellsLinks {
			return iam.Invalid(fieldLinks, "must each have the fields \"provider\" and \"subject\". The subject is the user's ID at the provider, and must be at most 255 bytes long. "+
				"The optional field \"account\" must be at most 255 characters long")
		}
	}
	return nil
}

// linkID returns the id under which an import records a linked identity. The subject itself would need more room.
func linkID(l iam.Link) iam.ID { return iam.ImportedLinkID(l) }

func linkIDs(links []iam.Link) []iam.ID {
	ids := make([]iam.ID, len(links))
	for i := range links {
		ids[i] = linkID(links[i])
	}
	return ids
}

// sameLinks reports whether the source has the same identities as at the user's last import, or does not report them.
func sameLinks(rec iam.Imported, row ImportedUser) bool {
	return !row.TellsLinks || slices.Equal(rec.Links, linkIDs(row.Links))
}

// links imports the identities that are new at the source, and removes those that are gone there. An identity that was
// unlinked here does not come back while the source keeps it unchanged.
func (b *importing) links(u iam.User, row ImportedUser, rec *iam.Imported) (changed bool) {
	if sameLinks(*rec, row) {
		return false
	}

	now := linkIDs(row.Links)
	for _, l := range b.tx.LinksOf(row.User.ID) {
		if id := linkID(l); slices.Contains(rec.Links, id) && !slices.Contains(now, id) {
			withdrawLink(b.tx, b.m, l.User, l.Provider)
			b.auditLink("identity.unlinked", l)
			b.noteRevocation()
			changed = true
		}
	}

	for i, l := range row.Links {
		if slices.Contains(rec.Links, now[i]) {
			continue
		}

		p, known := b.tx.Provider(l.Provider)
		if !known { // it was deleted just now
			continue
		}

		holder, taken := b.tx.LinkBySubject(l.Provider, l.Subject)
		_, has := b.tx.Link(l.User, l.Provider)
		switch {
		case taken && holder.User == l.User:
		case taken:
			b.note(fieldLinks, "the link to the account at "+p.Name+" was not imported, because that account is already linked to another user in Keystone")
		case has:
			b.note(fieldLinks, "the user is already linked to another account at "+p.Name+", so Keystone keeps that link and does not import the new link")
		case b.isProviderOfOthers(l.Provider, u):
			b.note(fieldLinks, "the link to the account at "+p.Name+" was not imported, because that provider belongs to another organization")
		default:
			// An organization's people can have only those links to other providers that they have made themselves.
			l.Automatic = l.Automatic && access.ProviderServes(&b.tx.Reader, l.Provider, u.Organization)
			putLink(b.tx, b.m, l)
			b.auditLink("identity.linked", l)
			changed = true
		}
	}

	rec.Links = now
	return changed
}
