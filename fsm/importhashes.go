package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"

	"github.com/keystone-auth/keystone/internal/iam"
)

// A password that its source has replaced must stop working, even if Keystone can't check the new hash; see ruleReplacedHashesEnd.

// untoldDigest is the ImportedUser.Hash of a row that says nothing about the password.
var untoldDigest = sha256.Sum256(nil)

// outlivesSource tells whether an imported password still works, although the source has an unsupported hash. It does not ask whether the
// row has changed, because earlier releases recorded such a change without applying it.
func (b *importing) outlivesSource(here iam.User, row ImportedUser, rec iam.Imported) bool {
	unsupported := iam.Unusable(row.User.PasswordHash) && !row.hasNoPassword() && !bytes.Equal(row.Hash, untoldDigest[:])
	setHere := here.PasswordChangedAt > cmp.Or(row.User.PasswordChangedAt, rec.PasswordSet)
	return b.m.Has(ruleReplacedHashesEnd) && unsupported && !setHere && !iam.Unusable(here.PasswordHash)
}

// secretOutlivesSource is outlivesSource for a client. A secret that was created in Keystone has a digest, and no hash.
func (b *importing) secretOutlivesSource(here, source iam.Client, p *columnGroups) bool {
	unsupported := iam.Unusable(source.SecretHash) && !isMarkOfHash(p.marks, clientSecret, "")
	isImported := here.SecretDigest == nil && here.SecretHash != ""
	return b.m.Has(ruleReplacedHashesEnd) && unsupported && isImported && !iam.Unusable(here.SecretHash)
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

// isMarkOfHash tells whether a part of a row was made from this hash of the source.
func isMarkOfHash(marks []byte, part int, hash string) bool {
	sum := sha256.Sum256([]byte(hash))
	p := &columnGroups{}
	p.add(string(sum[:]))
	return markAt(p.marks, 0) == markAt(marks, part)
}
