package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/keystone-auth/keystone/internal/access"
	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// An imported API key is an ordinary key, with a record under iam.ImportedKeyID. The record is never deleted, so a key
// that has ended does not return. Nobody can edit a key in Keystone, so its fields simply follow the source.

// ImportedAPIKey is an API key of another system.
type ImportedAPIKey struct {
	iam.APIKey
	// Organization, if not nil, owns the key through its robot. Roles are the names of a new robot's roles.
	Organization *NamedOrganization `cbor:"2341,keyasint,omitzero" since:"13"`
	Roles        []string           `cbor:"2342,keyasint,omitempty" since:"13"`
}

func idOfImportedKey(k ImportedAPIKey) iam.ID { return iam.ImportedKeyID(k.Digest) }

func checkImportedAPIKey(k ImportedAPIKey) error {
	isOfOrganization := k.Organization != nil && !k.Organization.IsNone()
	owners := slices.DeleteFunc([]bool{!k.Owner.IsZero(), k.Service, isOfOrganization}, func(has bool) bool { return !has })

	switch {
	case k.ID.IsZero() || len(k.Digest) != sha256.Size || k.Type() != iam.TypeAPIKey:
		return iam.Invalid("key_hash", "must be a SHA-256 hash")
	case len(owners) != 1 || (k.Service && k.ClientID == "") || isOfOrganization != (k.Organization != nil):
		return iam.Invalid("user_id", "or client_id or organization must name the key's owner, but only one of them")
	case k.ClientID == "":
		return iam.Invalid("application", "is missing. It must be the client_id of the key's application or API")
	}

	return cmp.Or(
		iam.CheckText("application", k.ClientID, 255),
		k.Organization.check(),
		checkReferencedNames("roles", k.Roles),
		k.Check(),
	)
}

// LiveImportedKey returns the API key of an import's record, unless the key has ended.
func LiveImportedKey(m access.Moment, rec iam.Imported) (iam.APIKey, bool) {
	k, exists := m.State.APIKey(rec.Here)
	return k, exists && !access.APIKeyEnded(m, k)
}

// MergeImportedKey returns the stored key old with the fields of its row. The owner is zero if it does not exist.
func MergeImportedKey(r *store.Reader, old, row iam.APIKey) iam.APIKey {
	k := old
	k.Owner, k.Service, k.ClientID, k.Name = row.Owner, row.Service, row.ClientID, row.Name
	if k.Service {
		client, _ := r.ClientByClientID(k.ClientID)
		k.Owner = client.ID
	} else if !mayOwnImportedKeys(r, k.Owner) {
		k.Owner = iam.ID{} // whoever can write to the source must not get a key to an account that was created here
	}

	longest, _ := iam.APIKeyLifetime(iam.MaxAPIKeyDays)
	k.ExpiresAt = k.CreatedAt.Add(longest)
	if row.ExpiresAt != 0 {
		k.ExpiresAt = min(k.ExpiresAt, row.ExpiresAt)
	}
	if old.Rotated {
		k.ExpiresAt = min(k.ExpiresAt, old.ExpiresAt)
	}

	k.Scope = row.Scope
	if slices.Contains(row.Scope, iam.AllScopes) {
		k.Scope = slices.Concat(old.Scope, scopesOfKeyOwner(r, k))
	}

	k.Scope = slices.Compact(slices.Sorted(slices.Values(k.Scope)))
	return k
}

func mayOwnImportedKeys(r *store.Reader, user iam.ID) bool {
	if _, isImported := r.Imported(iam.ImportUser, user); isImported {
		return r.HasUser(user)
	}

	u, _ := r.User(user)
	return isImportedRobot(u)
}

func scopesOfKeyOwner(r *store.Reader, k iam.APIKey) (names []string) {
	if k.Service {
		client, _ := r.Client(k.Owner)
		names = r.ScopeNames(client.Scopes)
	} else if u, exists := r.User(k.Owner); exists {
		subject := access.Resolve(r, u)
		names = subject.Scopes()
	}
	return access.Filter(names, func(scope string) bool { return !iam.OpensKeystone(scope) })
}

// KeyAwaitsOwner tells whether the owner of a key from MergeImportedKey is disabled, or is a user whom no import has
// brought. The owner's own row explains that, so the key is skipped, and not refused.
func KeyAwaitsOwner(r *store.Reader, k iam.APIKey) bool {
	if k.Service {
		client, exists := r.Client(k.Owner)
		return exists && !client.Active
	}

	u, _ := r.User(k.Owner)
	return !u.Active
}

// apiKey imports an API key.
func (b *importing) apiKey(sent ImportedAPIKey) {
	row, id, moment := sent.APIKey, idOfImportedKey(sent), momentOf(b.tx, b.m)
	rec, known := b.tx.Imported(iam.ImportAPIKey, id)
	old, isLive := LiveImportedKey(moment, rec)
	if known && !isLive {
		b.skipAPIKey(id, "", "the key is skipped, because it has expired or was revoked")
		return
	}
	if !known {
		old = iam.APIKey{ID: row.ID, Digest: row.Digest, CreatedAt: b.m.At}
	}

	if sent.Organization != nil {
		var hasRobot bool
		if row.Owner, hasRobot = b.robotForKey(id, sent); !hasRobot {
			if known && sent.WithOwner(b.organizations).Owner != old.Owner {
				b.takeKeyFromOwner(rec, old)
			}
			return
		}
	}

	k := MergeImportedKey(&b.tx.Reader, old, row)
	if k.PausedSince != 0 && !KeyAwaitsOwner(&b.tx.Reader, k) {
		k.PausedSince = 0
	}

	k.LastUsed = max(k.LastUsed, min(row.LastUsed, b.m.At))
	holder, isTaken := b.tx.APIKeyByDigest(k.Digest)
	_, hasSameID := b.tx.APIKey(k.ID)
	isOfOtherImport := known && rec.Source != b.batch.Source

	switch isMoved := k.Owner != old.Owner || k.ClientID != old.ClientID; {
	case (!known && (isTaken || hasSameID)) || (isOfOtherImport && holder.Owner != k.Owner):
		b.refuseByRule(iam.ImportAPIKey, id, iam.RuleTaken, "key_hash", "Keystone already has this key from elsewhere")
		return
	case len(k.Scope) > iam.MaxAPIKeyScopes:
		b.refuse(iam.ImportAPIKey, id, "scopes", fmt.Sprintf("must have at most %d entries", iam.MaxAPIKeyScopes))
		return
	case old.PausedSince != k.PausedSince && len(access.UnpausedAPIKeysOf(moment, k.Owner)) >= iam.MaxAPIKeys:
		b.refuse(iam.ImportAPIKey, id, "key_hash", fmt.Sprintf(ownerIsFull, iam.MaxAPIKeys))
		return
	case known && !isMoved:
	case b.admitsAPIKey(id, old, k):
		k.Index = b.m.Index
	default:
		if known && k.Owner != old.Owner {
			b.takeKeyFromOwner(rec, old)
		}
		return
	}

	b.remember(iam.Imported{Kind: iam.ImportAPIKey, ID: id, Here: k.ID})
	if !known && k.ExpiresAt != row.ExpiresAt {
		b.note("expires_at", fmt.Sprintf("is missing or too late, so the key ends in %d days", iam.MaxAPIKeyDays))
	}

	b.noteScopesOfKey(k)
	b.done(iam.ImportAPIKey, id, b.putAPIKey(old, k, known))
}

const ownerIsFull = "the key's owner already has %d API keys"

// takeKeyFromOwner stops a key that the source has given to somebody who can't have it. The mapping may be at fault.
func (b *importing) takeKeyFromOwner(rec iam.Imported, k iam.APIKey) {
	if _, isStored := b.tx.APIKey(k.ID); !isStored {
		return
	}

	if b.m.Version.Has(iam.ImportedKeysPause) {
		b.pauseUntilValidRow(rec, k)
	} else {
		b.revokeAPIKey(k)
	}
}

func (b *importing) skipAPIKey(id iam.ID, rule iam.Rule, reason string) {
	b.noteRule(rule, "key_hash", reason)
	b.done(iam.ImportAPIKey, id, iam.ImportUnchanged)
}

// admitsAPIKey checks a key that is new for its owner or its application. If it returns false, the row has its outcome.
func (b *importing) admitsAPIKey(id iam.ID, old, k iam.APIKey) bool {
	moment := momentOf(b.tx, b.m)
	user, _ := b.tx.User(k.Owner)
	client, _ := b.tx.Client(k.Owner)
	isLockedDown := !user.Hold.SourceMayDelete() || !client.Hold.SourceMayDelete()
	isNew := old.Owner.IsZero()

	switch {
	case isLockedDown: // the key may be the intruder's, so it must not arrive after the lock-down either
		b.remember(iam.Imported{Kind: iam.ImportAPIKey, ID: id, Here: k.ID})
		if !isNew && k.Owner != old.Owner {
			b.revokeAPIKey(old)
		}
		b.skipAPIKey(id, "", "the key is skipped for good, because its owner is locked down")
	case KeyAwaitsOwner(&b.tx.Reader, k), user.Robot && b.isHeldByOrganization(user):
		b.skipAPIKey(id, iam.RuleOwnerAwaited, "the key is skipped, because its owner is disabled, deleted or not imported")
	case k.Owner.IsZero():
		b.refuseByRule(iam.ImportAPIKey, id, iam.RuleUnknown("client"), "client_id", "names no client. Create the client first")
	case k.ExpiresAt <= b.m.At:
		b.skipAPIKey(id, "", "the key is skipped, because it has expired")
	case !isNew && access.APIKeySuspended(&b.tx.Reader, old):
		b.refuse(iam.ImportAPIKey, id, "key_hash", "the key is suspended after a restore. Resume it first")
	case k.Owner != old.Owner && len(access.UnpausedAPIKeysOf(moment, k.Owner)) >= iam.MaxAPIKeys:
		b.refuse(iam.ImportAPIKey, id, "key_hash", fmt.Sprintf(ownerIsFull, iam.MaxAPIKeys))
	default:
		refusal, isRefused := errors.AsType[*iam.Error](access.AdmitAPIKey(moment, k))
		if isRefused && len(refusal.Fields) > 0 {
			b.refuse(iam.ImportAPIKey, id, refusal.Fields[0].Field, refusal.Fields[0].Message)
		} else if isRefused {
			b.refuse(iam.ImportAPIKey, id, "key_hash", strings.TrimSuffix(refusal.Message, "."))
		}
		return !isRefused
	}
	return false
}

// noteScopesOfKey warns of scopes that have no effect. They are stored, because each use of a key checks its scopes.
func (b *importing) noteScopesOfKey(k iam.APIKey) {
	if len(k.Scope) == 0 {
		return
	}
	if lacked := iam.Without(k.Scope, access.Filter(k.Scope, access.HoldsForAPIKey(&b.tx.Reader, k))); len(lacked) > 0 {
		b.noteRule(iam.RuleUnknown("scope"), "scopes", "the key grants "+listLosses(lacked)+" only while its owner has that scope")
	}
}

func (b *importing) putAPIKey(old, k iam.APIKey, exists bool) (outcome string) {
	old.LastUsed = k.LastUsed // a use alone is no change
	outcome = outcomeOf(exists, bytes.Equal(store.Encode(&old), store.Encode(&k)))
	details := append([]string{k.ID.String()}, difference(old.Scope, k.Scope, func(s string) string { return s })...)
	if old.PausedSince != k.PausedSince {
		details = append(details, "returned")
	}

	switch outcome {
	case iam.ImportUnchanged:
		return outcome
	case iam.ImportUpdated:
		b.tx.DeleteAPIKey(old.ID) // only a deletion makes the nodes forget their answers about a key
		b.out.Revoked = true
		granted(b.tx, b.m, "api_key.updated", ownerInAudit(k), details)
	default:
		granted(b.tx, b.m, "api_key.created", ownerInAudit(k), details)
	}

	if k.Owner != old.Owner {
		removeEndedAPIKeys(b.tx, b.m, k.Owner)
	}

	b.tx.PutAPIKey(k)
	return outcome
}

// deleteAPIKey revokes a key that its source has blocked or ended, even if it has come through another import.
func (b *importing) deleteAPIKey(id iam.ID) {
	rec, known := b.tx.Imported(iam.ImportAPIKey, id)
	if !known && b.batch.KeysEndForGood {
		b.remember(iam.Imported{Kind: iam.ImportAPIKey, ID: id})
	}

	k, isLive := LiveImportedKey(trustedMoment(b.tx, b.m), rec)
	if !isLive || (rec.Source != b.batch.Source && !b.m.Version.Has(iam.ImportedKeysPause)) {
		b.done(iam.ImportAPIKey, id, iam.ImportUnchanged)
		return
	}

	b.revokeAPIKey(k)
	b.done(iam.ImportAPIKey, id, iam.ImportDeleted)
}

func (b *importing) revokeAPIKey(k iam.APIKey) {
	b.tx.DeleteAPIKey(k.ID)
	b.out.Revoked = true
	granted(b.tx, b.m, "api_key.revoked", ownerInAudit(k), []string{k.ID.String()})
}
