package iam

import "slices"

// UndoneChange is a change that took access away, and that a restore to an earlier time has undone. It stays on a list,
// and keeps that access away, until an operator resumes the access or confirms the change.
type UndoneChange struct {
	Number uint64     `cbor:"1,keyasint,omitempty"` // given by the restore
	Kind   UndoneKind `cbor:"2,keyasint"`

	SubjectType SubjectType `cbor:"3,keyasint"`
	Subject     ID          `cbor:"4,keyasint,omitzero"`
	Name        string      `cbor:"5,keyasint,omitempty"`
	Item        ID          `cbor:"6,keyasint,omitzero"`  // the role, group, scope or credential that the subject lost
	Detail      string      `cbor:"7,keyasint,omitempty"` // for people

	// Actor is as in AuditEntry. It is empty if the change lies in a gap of the backup.
	Actor     string `cbor:"8,keyasint,omitempty"`
	ActorName string `cbor:"9,keyasint,omitempty"` // the username, which the restored data may lack
	At        Time   `cbor:"10,keyasint"`
	// KnownUntil is the time of the last change that the extract has looked at.
	KnownUntil Time `cbor:"11,keyasint,omitempty"`

	Until  Time  `cbor:"12,keyasint,omitempty"` // the new end of an account or a membership
	Doubts Doubt `cbor:"13,keyasint,omitempty"` // the sources that suspended the user

	// Slot is set if the change has ended a credential. Kind then says why the credential ended.
	Slot  CredentialSlot `cbor:"14,keyasint,omitempty"`
	Codes [][]byte       `cbor:"15,keyasint,omitempty"` // of SlotRecoveryCodes: the digests of those that ended
	// NeedsFactor says that the user did not give up second factors, so the password alone must not be enough.
	NeedsFactor bool `cbor:"16,keyasint,omitempty"`
	// MayBeStolen says that the change is a lock-down, or ended a credential that a lock-down has put in doubt.
	MayBeStolen bool `cbor:"17,keyasint,omitempty"`

	// Kept is the encoded row that had the credential, so that the credential can return.
	Kept []byte `cbor:"18,keyasint,omitempty"`
	// Enables says that the client, organization or provider is disabled only because of the list.
	Enables bool `cbor:"19,keyasint,omitempty"`
}

// MaxUndoneText bounds each text of an UndoneChange, in bytes.
const MaxUndoneText = 255

// UndoneKind says what an UndoneChange did. The values are stored.
type UndoneKind string

// The changes that suspend a user, a client, an organization or a provider.
const (
	UndoneDeletion      UndoneKind = "deleted"
	UndoneDisabling     UndoneKind = "disabled"
	UndoneLockDown      UndoneKind = "locked_down"
	UndoneLock          UndoneKind = "locked"
	UndoneBlock         UndoneKind = "blocked"
	UndoneSuspension    UndoneKind = "suspended"
	UndoneDirectoryExit UndoneKind = "left_directory"
	UndoneExpiry        UndoneKind = "expiry_set"
	UndoneOutsider      UndoneKind = "made_outsider"
	UndoneMove          UndoneKind = "moved"     // the Item is the new organization
	UndoneRoleLoss      UndoneKind = "role_lost" // without an Item: no longer a superuser
	UndoneGroupLoss     UndoneKind = "group_lost"
	UndoneScopeLoss     UndoneKind = "scope_lost" // without an Item: no longer trusted
)

// The changes that only end a credential.
const (
	UndonePassword   UndoneKind = "password_changed"
	UndoneEmail      UndoneKind = "email_changed"
	UndoneCredential UndoneKind = "credential_removed" //nolint:gosec // the name of a kind
	UndoneCodeUse    UndoneKind = "recovery_code_used"
	UndoneSecret     UndoneKind = "secret_replaced"
)

// The changes that are only listed.
const (
	UndoneNarrowing UndoneKind = "narrowed"
	UndoneKey       UndoneKind = "key_replaced"
	UndoneSettings  UndoneKind = "settings_changed"
)

var suspendingKinds = func() []UndoneKind {
	kinds := []UndoneKind{
		UndoneDeletion, UndoneDisabling, UndoneLockDown, UndoneLock, UndoneBlock, UndoneSuspension,
		UndoneExpiry, UndoneMove, UndoneRoleLoss, UndoneGroupLoss, UndoneScopeLoss,
	}

	for _, field := range UserFields {
		if field.Undone != "" {
			kinds = append(kinds, field.Undone)
		}
	}
	return kinds
}()

// UndoneKinds returns all kinds.
func UndoneKinds() []UndoneKind {
	return slices.Concat(suspendingKinds, []UndoneKind{
		UndonePassword, UndoneEmail, UndoneCredential, UndoneCodeUse, UndoneSecret,
		UndoneNarrowing, UndoneKey, UndoneSettings,
	})
}

// Suspends tells whether the change keeps its user or client out.
func (c UndoneChange) Suspends() bool {
	return c.Slot == "" && slices.Contains(suspendingKinds, c.Kind)
}

// EndsCredential tells whether the change keeps a credential ended.
func (c UndoneChange) EndsCredential() bool { return c.Slot != "" }

// SubjectType says what an UndoneChange is about.
type SubjectType string

// The types.
const (
	SubjectUser     SubjectType = "user"
	SubjectClient   SubjectType = "client"
	SubjectRole     SubjectType = "role"
	SubjectGroup    SubjectType = "group"
	SubjectScope    SubjectType = "scope"
	SubjectProvider SubjectType = "provider"
	SubjectWebhook  SubjectType = "webhook"
	SubjectCluster  SubjectType = "cluster"

	SubjectOrganization SubjectType = "organization"
)

// CredentialSlot says where the credential of an UndoneChange is stored.
type CredentialSlot string

// The slots. Credentials that every restore ends, such as sessions and links, need none.
const (
	SlotPassword          CredentialSlot = "password"
	SlotEmail             CredentialSlot = "email" // its mailbox can reset the password
	SlotFactor            CredentialSlot = "factor"
	SlotRecoveryCodes     CredentialSlot = "recovery_codes"
	SlotLink              CredentialSlot = "connected_account"
	SlotAPIKey            CredentialSlot = "api_key"      // also a device password
	SlotImportedKey       CredentialSlot = "imported_key" // an API key that was imported later; Item is its ImportedKeyID
	SlotSSHKey            CredentialSlot = "ssh_key"
	SlotConsent           CredentialSlot = "consent" // for the client in Item
	SlotClientSecret      CredentialSlot = "client_secret"
	SlotClientKeys        CredentialSlot = "client_keys" // also certificates and a workload identity
	SlotRegistrationToken CredentialSlot = "registration_token"
	SlotAppointment       CredentialSlot = "appointment" // as an administrator of the organization in Item
)

// SharedKeyName is the Name of an UndoneKey about the HS256 key, which is the only signing key that a restore keeps.
const SharedKeyName = "JWT_SECRET_KEY"
