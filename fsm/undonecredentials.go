package fsm

import (
	"slices"

	"github.com/keystone-auth/keystone/internal/iam"
	"github.com/keystone-auth/keystone/store"
)

// credentialSlot ends one kind of credential after a restore, and brings it back. The restore has ended all sessions and
// links, so the credential is all that is left to remove.
type credentialSlot struct {
	// end returns the encoded row that had the credential, or nil if there is none.
	end func(*store.Tx, Meta, iam.UndoneChange) []byte
	// bringBack refuses if the credential would replace a newer one.
	bringBack func(*store.Tx, Meta, iam.UndoneChange) error
}

var credentialSlots = map[iam.CredentialSlot]credentialSlot{
	iam.SlotPassword:          slotOf(endUndonePassword, bringBackPassword),
	iam.SlotEmail:             slotOf(endUndoneEmail, bringBackEmail),
	iam.SlotFactor:            slotOf(endUndoneFactor, bringBackFactor),
	iam.SlotRecoveryCodes:     slotOf(endUndoneCodes, bringBackCodes),
	iam.SlotLink:              slotOf(endUndoneLink, bringBackLink),
	iam.SlotAPIKey:            slotOf(endUndoneAPIKey, bringBackAPIKey),
	iam.SlotImportedKey:       slotOf(endLaterImportedKey, allowLaterImportedKey),
	iam.SlotSSHKey:            slotOf(endUndoneSSHKey, bringBackSSHKey),
	iam.SlotConsent:           slotOf(endUndoneConsent, bringBackConsent),
	iam.SlotAppointment:       slotOf(endUndoneAppointment, bringBackAppointment),
	iam.SlotClientSecret:      clientSlot(copyClientSecrets),
	iam.SlotClientKeys:        clientSlot(copyClientKeys),
	iam.SlotRegistrationToken: clientSlot(func(to, from *iam.Client) { to.ManageDigest = from.ManageDigest }),
}

// slotOf makes a slot from two functions that know the type of the row.
func slotOf[R any](
	end func(*store.Tx, Meta, iam.UndoneChange) (R, bool),
	bringBack func(*store.Tx, Meta, R) bool,
) credentialSlot {
	return credentialSlot{
		end: func(tx *store.Tx, m Meta, change iam.UndoneChange) []byte {
			if row, ended := end(tx, m, change); ended {
				return store.Encode(&row)
			}
			return nil
		},
		bringBack: func(tx *store.Tx, m Meta, change iam.UndoneChange) error {
			var row R
			if err := store.Decode(change.Kept, &row); err != nil {
				return err
			}

			// Kept rows are not encrypted again when the data keys are replaced after a theft.
			if tx.BringsOutdatedSeal(store.Change{Row: row}) || !bringBack(tx, m, row) {
				return iam.Errorf(iam.Conflict, "The credential can't return, because it was replaced after the restore.")
			}
			return nil
		},
	}
}

func endUndonePassword(tx *store.Tx, m Meta, change iam.UndoneChange) (iam.User, bool) {
	u, exists := tx.User(change.Subject)
	if !exists || iam.Unusable(u.PasswordHash) {
		return u, false
	}

	ended := u.WithHash(iam.UnusableHash, len(u.PreviousHashes)+1) // it may be stolen, so nobody may choose it again
	ended.MustChangePassword = false
	putChangedUser(tx, m, ended)
	return iam.User{ID: u.ID, PasswordHash: u.PasswordHash, MustChangePassword: u.MustChangePassword}, true
}

func bringBackPassword(tx *store.Tx, m Meta, kept iam.User) bool {
	u, exists := tx.User(kept.ID)
	isUntouched := u.PasswordHash == iam.UnusableHash && slices.Index(u.PreviousHashes, kept.PasswordHash) == 0
	if !exists || !isUntouched {
		return false
	}

	u.PasswordHash, u.MustChangePassword = kept.PasswordHash, kept.MustChangePassword
	u.PreviousHashes = u.PreviousHashes[1:]
	putChangedUser(tx, m, u)
	return true
}

func endUndoneEmail(tx *store.Tx, m Meta, change iam.UndoneChange) (iam.User, bool) {
	u, _ := tx.User(change.Subject)
	if u.Email == "" {
		return u, false
	}

	ended := u
	ended.Email, ended.Verified = "", false
	dropTickets(tx, u.ID)
	changeUser(tx, m, u, ended, byRestore)
	return iam.User{ID: u.ID, Email: u.Email, Verified: u.Verified}, true
}

func bringBackEmail(tx *store.Tx, m Meta, kept iam.User) bool {
	u, exists := tx.User(kept.ID)
	if _, taken := holderOfMailbox(tx, m, kept.Email); !exists || taken || u.Email != "" {
		return false
	}

	old := u
	u.Email, u.Verified = kept.Email, kept.Verified
	changeUser(tx, m, old, u, byRestore)
	return true
}

func endUndoneFactor(tx *store.Tx, m Meta, change iam.UndoneChange) (iam.Factor, bool) {
	f, exists := tx.Factor(change.Subject, change.Item)
	if !exists {
		return f, false
	}

	tx.DeleteFactor(f.User, f.ID)
	if change.NeedsFactor && !HasSecondFactor(&tx.Reader, f.User) {
		setAwaitsFactor(tx, m, f.User, true)
	}
	return f, true
}

func bringBackFactor(tx *store.Tx, m Meta, f iam.Factor) bool {
	others := tx.FactorsOf(f.User)
	isReplaced := slices.ContainsFunc(others, func(other iam.Factor) bool {
		isOnlyOfKind := f.Kind == iam.FactorRecovery || f.Kind == iam.FactorEmail
		return other.ID == f.ID || (isOnlyOfKind && other.Kind == f.Kind)
	})

	_, ownerExists := tx.User(f.User)
	_, passkeyIsTaken := tx.FactorByCredential(f.Credential)
	if !ownerExists || isReplaced || passkeyIsTaken || len(others) >= iam.MaxFactors {
		return false
	}

	tx.PutFactor(f)
	if HasSecondFactor(&tx.Reader, f.User) {
		setAwaitsFactor(tx, m, f.User, false)
	}
	return true
}

func endUndoneCodes(tx *store.Tx, _ Meta, change iam.UndoneChange) (iam.Factor, bool) {
	f, _ := tx.Factor(change.Subject, change.Item)
	kept := iam.Factor{User: f.User, ID: f.ID}

	f.Codes = slices.DeleteFunc(f.Codes, func(code []byte) bool {
		hasEnded := containsDigest(change.Codes, code)
		if hasEnded {
			kept.Codes = append(kept.Codes, code)
		}
		return hasEnded
	})

	if len(kept.Codes) > 0 {
		tx.PutFactor(f)
	}
	return kept, len(kept.Codes) > 0
}

func bringBackCodes(tx *store.Tx, _ Meta, kept iam.Factor) bool {
	f, exists := tx.Factor(kept.User, kept.ID)
	if exists {
		f.Codes = append(f.Codes, kept.Codes...)
		tx.PutFactor(f)
	}
	return exists
}

// endUndoneLink keeps the roles and groups that came from the provider, because their loss is a change of its own.
func endUndoneLink(tx *store.Tx, _ Meta, change iam.UndoneChange) (iam.Link, bool) {
	l, exists := tx.Link(change.Subject, change.Item)
	if exists {
		rememberLinks(tx, l.User)
		tx.DeleteLink(l.User, l.Provider)
	}
	return l, exists
}

func bringBackLink(tx *store.Tx, _ Meta, l iam.Link) bool {
	_, ownerExists := tx.User(l.User)
	_, providerExists := tx.Provider(l.Provider)
	_, isReplaced := tx.Link(l.User, l.Provider)
	_, isTaken := tx.LinkBySubject(l.Provider, l.Subject)
	if !ownerExists || !providerExists || isReplaced || isTaken {
		return false
	}

	tx.PutLink(l)
	return true
}

func endUndoneAPIKey(tx *store.Tx, _ Meta, change iam.UndoneChange) (iam.APIKey, bool) {
	k, exists := tx.APIKey(change.Item)
	if !exists || k.Owner != change.Subject {
		return k, false
	}

	tx.DeleteAPIKey(k.ID)
	return k, true
}

// bringBackAPIKey leaves the key suspended, like all others after a restore.
func bringBackAPIKey(tx *store.Tx, _ Meta, k iam.APIKey) bool {
	_, isUser := tx.User(k.Owner)
	_, isClient := tx.Client(k.Owner)
	_, isTaken := tx.APIKeyByDigest(k.Digest)
	if (!isUser && !isClient) || isTaken {
		return false
	}

	tx.PutAPIKey(k)
	return true
}

// endLaterImportedKey writes the record of a key that the restored state lacks, so that no import brings the key. It
// needs no version rule, because a restore applies it before the cluster has other nodes.
func endLaterImportedKey(tx *store.Tx, _ Meta, change iam.UndoneChange) (iam.Imported, bool) {
	rec := iam.Imported{Kind: iam.ImportAPIKey, ID: change.Item, Source: change.Name}
	_, exists := tx.Imported(rec.Kind, rec.ID)
	if !exists {
		tx.PutImported(rec)
	}
	return rec, !exists
}

// allowLaterImportedKey lets the next import bring the key.
func allowLaterImportedKey(tx *store.Tx, _ Meta, rec iam.Imported) bool {
	tx.DeleteImported(rec.Kind, rec.ID)
	return true
}

func endUndoneSSHKey(tx *store.Tx, _ Meta, change iam.UndoneChange) (iam.SSHKey, bool) {
	k, exists := tx.SSHKey(change.Subject, change.Item)
	if exists {
		tx.DeleteSSHKey(k.User, k.ID)
	}
	return k, exists
}

func bringBackSSHKey(tx *store.Tx, _ Meta, k iam.SSHKey) bool {
	_, ownerExists := tx.User(k.User)
	if ownerExists {
		tx.PutSSHKey(k)
	}
	return ownerExists
}

func endUndoneConsent(tx *store.Tx, _ Meta, change iam.UndoneChange) (iam.Consent, bool) {
	c, exists := tx.Consent(change.Subject, change.Item)
	if exists {
		tx.DeleteConsent(c.User, c.Client)
	}
	return c, exists
}

func bringBackConsent(tx *store.Tx, _ Meta, c iam.Consent) bool {
	_, ownerExists := tx.User(c.User)
	_, isReplaced := tx.Consent(c.User, c.Client)
	if !ownerExists || isReplaced || len(tx.ConsentsOf(c.User, MaxConsents)) == MaxConsents {
		return false
	}

	tx.PutConsent(c)
	return true
}

// clientSlot makes the slot of the fields that a function copies.
func clientSlot(copyFields func(to, from *iam.Client)) credentialSlot {
	without := func(c iam.Client) iam.Client {
		copyFields(&c, &iam.Client{})
		if c.AuthMethod() == iam.AuthBasic && len(c.SecretDigest) == 0 && c.SecretHash == "" {
			c.SecretDigest = iam.NoSecret
		}
		return c
	}

	end := func(tx *store.Tx, m Meta, change iam.UndoneChange) (iam.Client, bool) {
		c, exists := tx.Client(change.Subject)
		if !exists || sameRow(c, without(c)) {
			return c, false
		}

		changeClient(tx, m, c, new(without(c)), clientCause{ownAudit: true, partial: true})
		kept := iam.Client{ID: c.ID}
		copyFields(&kept, &c)
		return kept, true
	}

	bringBack := func(tx *store.Tx, m Meta, kept iam.Client) bool {
		c, exists := tx.Client(kept.ID)
		if !exists || !sameRow(c, without(c)) || c.Hold == iam.HoldLockedDown {
			return false
		}

		old := c
		copyFields(&c, &kept)
		if tx.IsLeakedSecret(currentSecret(c)) || HasLeakedKey(&tx.Reader, c) {
			return false
		}

		changeClient(tx, m, old, &c, clientCause{ownAudit: true, partial: true})
		return true
	}
	return slotOf(end, bringBack)
}

func copyClientSecrets(to, from *iam.Client) {
	to.SecretDigest, to.SecretHash, to.SealedSecret = from.SecretDigest, from.SecretHash, from.SealedSecret
	to.PreviousDigest, to.PreviousHash, to.PreviousSealed = from.PreviousDigest, from.PreviousHash, from.PreviousSealed
	to.PreviousUntil, to.OlderSecrets = from.PreviousUntil, from.OlderSecrets
}

func copyClientKeys(to, from *iam.Client) {
	to.Keys, to.KeysURI = from.Keys, from.KeysURI
	to.CertThumbprints, to.CertName = from.CertThumbprints, from.CertName
	to.Workload = from.Workload

	if to.RADIUS != nil || from.RADIUS != nil {
		options := to.RADIUSSettings()
		options.Certificates = from.RADIUSSettings().Certificates
		to.RADIUS = &options
	}
}
