package fsm

import (
	"cmp"
	"slices"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An imported API key is paused while its row is missing, which its record remembers, or while the source has disabled
// its owner. A pause can be undone, so it needs no brake.

// needsVersion keeps paused keys out of the log until every node knows them.
func (c *ImportBatch) needsVersion() uint64 {
	if slices.ContainsFunc(c.Paused, func(key ImportedKey) bool { return key.Kind == iam.ImportAPIKey }) {
		return uint64(iam.ImportedKeysPause)
	}
	return 0
}

// recordOfKey returns the import's record of a key, if the key was imported.
func recordOfKey(r *store.Reader, k iam.APIKey) (_ iam.Imported, isImported bool) {
	rec, _ := r.Imported(iam.ImportAPIKey, iam.ImportedKeyID(k.Digest))
	return rec, rec.Here == k.ID
}

// pauseMissingKey pauses a key whose row is gone.
func (b *importing) pauseMissingKey(id iam.ID) {
	rec, _ := b.known(iam.ImportAPIKey, id)
	k, isLive := LiveImportedKey(trustedMoment(b.tx, b.m), rec)
	if !isLive || rec.Missing {
		return
	}

	b.pauseUntilValidRow(rec, k)
	b.note("key_hash", "the row is gone, so the key is paused. It ends unless the row returns within 30 days")
	b.done(iam.ImportAPIKey, id, iam.ImportUpdated)
}

func (b *importing) pauseUntilValidRow(rec iam.Imported, k iam.APIKey) {
	rec.Missing = true
	b.remember(rec)
	b.pauseKey(k)
}

func (b *importing) pauseKey(k iam.APIKey) {
	if k.PausedSince != 0 {
		return
	}

	k.PausedSince = b.m.At
	b.tx.DeleteAPIKey(k.ID) // makes the nodes forget their answers about the key
	b.tx.PutAPIKey(k)
	b.out.Revoked = true
	granted(b.tx, b.m, "api_key.updated", ownerInAudit(k), []string{k.ID.String(), "paused"})
}

// sparingKeysOfUser returns the Meta for a change of a user. It spares their imported keys, unless they would be signed
// out for more than a new password or being disabled.
func (b *importing) sparingKeysOfUser(old, u iam.User) Meta {
	u.Active = old.Active
	return b.sparingKeysIf(!demoted(b.m, old, u) && u.Hold != iam.HoldLockedDown && !u.Robot)
}

// sparingKeysOfClient is sparingKeysOfUser for a client.
func (b *importing) sparingKeysOfClient(old, c iam.Client) Meta {
	return b.sparingKeysIf(!losesGrant(old, c, iam.GrantClientCredentials) && c.Hold != iam.HoldLockedDown)
}

func (b *importing) sparingKeysIf(spares bool) Meta {
	m := b.m
	m.sparesImportedKeys = spares && m.Version.Has(iam.ImportedKeysPause)
	return m
}

// pauseSparedKeys pauses the imported keys of an owner whom the source has just disabled.
func (b *importing) pauseSparedKeys(m Meta, owner iam.ID) {
	for _, k := range b.tx.APIKeysOf(owner) {
		if isSparedImportedKey(b.tx, m, k) {
			b.pauseKey(k)
		}
	}
}

func isSparedImportedKey(tx *store.Tx, m Meta, k iam.APIKey) bool {
	if !m.sparesImportedKeys {
		return false
	}

	_, isImported := recordOfKey(&tx.Reader, k)
	return isImported
}

// returnKeysOf ends the pause of the keys of an owner who has been enabled, unless their rows are missing.
func returnKeysOf(tx *store.Tx, m Meta, owner iam.ID) {
	for _, k := range tx.APIKeysOf(owner) {
		if k.PausedSince == 0 || access.APIKeyEnded(trustedMoment(tx, m), k) {
			continue
		}

		if rec, _ := recordOfKey(&tx.Reader, k); !rec.Missing {
			k.PausedSince = 0
			tx.PutAPIKey(k)
			granted(tx, m, "api_key.updated", ownerInAudit(k), []string{k.ID.String(), "returned"})
		}
	}
}

// endSurplusPausedKeys bounds the keys of an owner, because paused ones don't count toward the limit. Those that have
// been paused longest end first.
func endSurplusPausedKeys(tx *store.Tx, m Meta, owner iam.ID) {
	paused := slices.DeleteFunc(tx.APIKeysOf(owner), func(k iam.APIKey) bool { return k.PausedSince == 0 })
	slices.SortStableFunc(paused, func(a, b iam.APIKey) int { return cmp.Compare(b.PausedSince, a.PausedSince) })

	for _, k := range paused[min(len(paused), iam.MaxAPIKeys):] {
		tx.DeleteAPIKey(k.ID)
		granted(tx, m, "api_key.revoked", ownerInAudit(k), []string{k.ID.String()})
	}
}
