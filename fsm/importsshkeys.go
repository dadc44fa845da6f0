package fsm

import (
	"bytes"
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
)

const fieldSSHKeys = "ssh_keys"

func (c *ImportBatch) hasSSHKeys() bool {
	return slices.ContainsFunc(c.Users, func(u ImportedUser) bool { return len(u.SSHKeys) > 0 })
}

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

// sshKeys follows the keys that the source adds and removes. A key that was added here stays, and one that was removed here does not
// come back.
func (b *importing) sshKeys(row ImportedUser, rec *iam.Imported) (changed bool) {
	user, theirs := row.User.ID, sshKeyIDs(row.SSHKeys)
	if len(theirs)+len(rec.SSHKeys) == 0 {
		return false
	}
	gone := iam.Without(rec.SSHKeys, theirs)
	if changed = removeMatchingSSHKeys(b.tx, b.m, user, func(k iam.SSHKey) bool { return slices.Contains(gone, k.ID) }); changed {
		b.withdrew()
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
			if k.User = user; k.CreatedAt == 0 {
				k.CreatedAt = b.m.At
			}
			b.tx.PutSSHKey(k)
			added = append(added, k.Fingerprint())
		}
	}
	if rec.Marks != nil { // the keys of a newly imported user get no audit entry of their own
		noteSSHKeyChange(b.tx, b.m, "ssh_key.added", user, added...)
	}
	rec.SSHKeys = theirs
	return changed || len(added) > 0
}
