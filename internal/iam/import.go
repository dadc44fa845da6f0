package iam

import (
	"strconv"
	"strings"
	"time"
)

// ImportKind says what a row of an import is.
type ImportKind uint8

// The kinds.
const (
	ImportScope   ImportKind = 1
	ImportRole    ImportKind = 2
	ImportUser    ImportKind = 3
	ImportClient  ImportKind = 4
	ImportSession ImportKind = 5
	ImportGroup   ImportKind = 6
	// ImportFormerPosix is a FormerPosix. Such a row is never deleted.
	ImportFormerPosix ImportKind = 7
	// ImportAPIKey is an APIKey; see ImportedKeyID.
	ImportAPIKey ImportKind = 8
)

// ImportKinds are the names of the kinds.
var ImportKinds = [...]string{
	ImportScope:       "scope",
	ImportRole:        "role",
	ImportUser:        "user",
	ImportClient:      "client",
	ImportSession:     "session",
	ImportGroup:       "group",
	ImportFormerPosix: "former_posix",
	ImportAPIKey:      "api_key",
}

// ImportFactorKinds are the names of second factors in exports and imports. Authenticator apps travel separately.
var ImportFactorKinds = [...]string{
	FactorPasskey:  "passkey",
	FactorRecovery: "recovery_codes",
	FactorEmail:    "email",
	FactorSMS:      "sms",
}

// String is the name of the kind.
func (k ImportKind) String() string {
	if k >= ImportScope && int(k) < len(ImportKinds) {
		return ImportKinds[k]
	}
	return strconv.Itoa(int(k))
}

// FileSourcePrefix begins the name of each import of a file. It keeps files apart from databases, whose sync deletes
// what their source no longer has.
const FileSourcePrefix = "file-"

// IsFileSource tells whether an import's name is that of a file.
func IsFileSource(source string) bool { return strings.HasPrefix(source, FileSourcePrefix) }

// Import records the progress of an import from another system. It is written together with the rows that it counts, so
// the two agree even after a crash.
type Import struct {
	Source    string `cbor:"1,keyasint"`
	Cursor    string `cbor:"2,keyasint"` // an opaque value from the importer
	Created   int64  `cbor:"3,keyasint,omitempty"`
	Updated   int64  `cbor:"4,keyasint,omitempty"`
	Unchanged int64  `cbor:"5,keyasint,omitempty"`
	Deleted   int64  `cbor:"6,keyasint,omitempty"`
	Refused   int64  `cbor:"7,keyasint,omitempty"`
	StartedAt Time   `cbor:"8,keyasint"`
	UpdatedAt Time   `cbor:"9,keyasint"`

	// Suspended counts the latest series of users who were suspended for unreadable rows, and SuspendedAt dates the last of them.
	Suspended   int  `cbor:"1270,keyasint,omitempty"`
	SuspendedAt Time `cbor:"1271,keyasint,omitempty"`
	// AtBrake are users with unreadable rows who were too many to suspend. A list of MaxAtBrake is incomplete, and stays until the next run.
	AtBrake []ID `cbor:"1272,keyasint,omitempty"`
	// StrictFactors is the operator's choice that users who may have had a second factor need a setup code. It outlasts the run.
	StrictFactors bool `cbor:"1273,keyasint,omitempty"`

	Sync *ImportSync `cbor:"1540,keyasint,omitempty"`
	// ConfirmedCopy is the importer's name for the location to which the source has moved. It outlasts the run.
	ConfirmedCopy string `cbor:"1541,keyasint,omitempty"`
	// Restrictions is the importer's list of the columns and tables that its next run must find again.
	Restrictions string `cbor:"1542,keyasint,omitempty"`
}

// MaxAtBrake bounds Import.AtBrake.
const MaxAtBrake = 1000

// RecentlySuspended returns the suspensions that count toward the brake. A sync runs for months, so an hour without any ends a series.
func (i Import) RecentlySuspended(now Time) int {
	if now.Sub(i.SuspendedAt) > time.Hour {
		return 0
	}
	return i.Suspended
}

// Imported records the state of a row at its source when it was last imported. Fields that have not changed at the
// source are not written again, so local changes stay. The source may delete only the rows that it has created.
type Imported struct {
	Kind    ImportKind `cbor:"1,keyasint"`
	ID      ID         `cbor:"2,keyasint"` // at the source
	Source  string     `cbor:"3,keyasint"`
	Marks   []byte     `cbor:"4,keyasint"`           // a few bytes of the digest of each part of the row
	Here    ID         `cbor:"5,keyasint,omitzero"`  // the local id, if it differs: that of a role or scope with the same name
	Adopted bool       `cbor:"6,keyasint,omitempty"` // it was here before the import, which must not delete it
	// Expires is when an imported session ends, after which this record is not needed.
	Expires Time `cbor:"7,keyasint,omitempty"`
	// PasswordSet is when the import set the password, if the source does not say when the password was changed.
	PasswordSet Time `cbor:"8,keyasint,omitempty"`
	// PasswordDate is the last date of the source that the user's password had here.
	PasswordDate Time `cbor:"1546,keyasint,omitempty"`
	// UndatedRowTime is the latest updated_at of the user's row since its password lost that date.
	UndatedRowTime Time `cbor:"1550,keyasint,omitempty"`
	// Apps are the factors that the authenticator apps of a user had at the source, also those that were removed here since.
	Apps []ID `cbor:"9,keyasint,omitempty"`
	// Links are derived from the identities that a user had at the source, also from those that were unlinked here since.
	Links []ID `cbor:"10,keyasint,omitempty"`
	// Details are like Marks, for the fields that only some sources have.
	Details []byte `cbor:"11,keyasint,omitempty"`
	// Factors are like Apps, for the other second factors.
	Factors []ID `cbor:"12,keyasint,omitempty"`
	// Memberships are the sources and ends that a user's roles and groups had at the source.
	Memberships []MembershipTerms `cbor:"360,keyasint,omitempty"`
	// ListedRoles and ListedGroups are those of the user's last row. Records of earlier releases lack them, so an empty
	// list holds the zero ID, unless the field's mark says that it is empty.
	ListedRoles  []ID `cbor:"20,keyasint,omitempty"`
	ListedGroups []ID `cbor:"21,keyasint,omitempty"`
	// SecondLists are the other files that have the user.
	SecondLists []SecondList `cbor:"22,keyasint,omitempty"`
	// SSHKeys are like Apps, for SSH keys.
	SSHKeys []ID `cbor:"610,keyasint,omitempty"`

	// These four are what the source last said about a user.
	LockedUntil  Time `cbor:"830,keyasint,omitempty"`
	NoPassword   bool `cbor:"831,keyasint,omitempty"`
	AwaitsFactor bool `cbor:"832,keyasint,omitempty"`
	PasswordLost bool `cbor:"1500,keyasint,omitempty"`
	// MailResetHeld is what the source last said about RuleMarks.MailResetHeld.
	MailResetHeld bool `cbor:"1690,keyasint,omitempty"`
	// LockedHere says that an administrator of this cluster has locked the user too, so the source can't lift the lock.
	LockedHere bool `cbor:"833,keyasint,omitempty"`
	// Hold is the hold that the source has brought, and may lift.
	Hold Hold `cbor:"834,keyasint,omitempty"`
	// DefaultRole is the role that the user got if they needed it; see Settings.ImportDefaultRole.
	DefaultRole ID `cbor:"835,keyasint,omitzero"`
	// Unreadable says that the import has disabled the user only because it could not read the row.
	Unreadable bool `cbor:"970,keyasint,omitempty"`
	// Suspended says that the import has suspended the user. It stays if an administrator lifts the suspension, so that the same row
	// doesn't suspend them again. From command version 7 on, it is set in place of Unreadable.
	Suspended bool `cbor:"1270,keyasint,omitempty"`
	// SuspendedWithRow says that the suspended user's row was last seen unreadable.
	SuspendedWithRow bool `cbor:"1552,keyasint,omitempty"`
	// Given are the scopes that a role's or client's row names, or the roles and parents of a group's row. While a
	// role or group is paused, they are those that it has lost. For a user, until ImportsFollowEachMembership,
	// they are the lost roles and groups that are paused, or that a database has taken all at once.
	Given []ID `cbor:"1553,keyasint,omitempty"`
	// Missing says that the import has kept the user, scope, role or group although its row is gone.
	Missing bool `cbor:"1549,keyasint,omitempty"`
	// AwaitsDeletion says that a sync will delete the user or client unless the row returns.
	AwaitsDeletion bool `cbor:"1960,keyasint,omitempty"`
	// AwaitsSince is when a user or client began to await deletion, if that happened under command version 11 or later.
	AwaitsSince Time `cbor:"205,keyasint,omitempty"`
	// LeftFactor says that the user is known to have had a second factor at the source, which was not imported.
	LeftFactor bool `cbor:"1271,keyasint,omitempty"`
	// Fields has a mark for each field of a user or client, and FieldMarks for each attribute; see [Imported.Mark].
	// Without Fields, the record has Marks and Details, and FieldMarks may have other fields of the profile.
	Fields     []byte `cbor:"13,keyasint,omitempty"`
	FieldMarks []byte `cbor:"2250,keyasint,omitempty"`
	// ExternalIDMark is the mark of the external ID in a record of command version 11.
	ExternalIDMark []byte `cbor:"260,keyasint,omitempty"`
	// DisabledBy are the columns in which files have disabled a user, from command version 11 on.
	DisabledBy []string `cbor:"440,keyasint,omitempty"`
	// OrganizationMark is the mark of a user's organization at the source, or has the marks of an organization's parts.
	OrganizationMark []byte `cbor:"441,keyasint,omitempty"`
	// Administers says that the user administers their organization at the source.
	Administers bool `cbor:"442,keyasint,omitempty"`
}

// Local returns the id of the row in this cluster.
func (i Imported) Local() ID {
	if i.Here.IsZero() {
		return i.ID
	}
	return i.Here
}

// LegacySession is a refresh token of another system. The first refresh converts it to a [Session].
type LegacySession struct {
	ID        ID     `cbor:"1,keyasint"`
	UserID    ID     `cbor:"2,keyasint"`
	TokenHash string `cbor:"3,keyasint"` // PHC string of the whole token
	IssuedAt  Time   `cbor:"4,keyasint"`
	ExpiresAt Time   `cbor:"5,keyasint"`
	IP        string `cbor:"6,keyasint,omitempty"`
	UserAgent string `cbor:"7,keyasint,omitempty"`
	Index     uint64 `cbor:"8,keyasint,omitempty"` // of the log entry that imported it; 0 if an older release did
}

// RoleOwnProfile opens only a user's own profile.
const RoleOwnProfile = "own-profile"

// MaxExternalID bounds the key and the name that a row has at its source, in characters.
const MaxExternalID = 255

// UnusableHash replaces a password hash that can't be verified. No password matches it, and a new password can be set
// as usual. It is also the prefix of a hash in an unknown format, which is kept for a later version that knows the
// format.
const UnusableHash = "!"

// WithheldHash replaces a password or a client's secret that a refused row has changed. The next valid row brings the new one.
const WithheldHash = UnusableHash + "withheld"

// UnsupportedHash stands for a value of the source that is not stored, because it may be a password in plain text.
const UnsupportedHash = UnusableHash + "unsupported"

// Unusable tells whether a hash was marked with UnusableHash when it was stored.
func Unusable(hash string) bool { return strings.HasPrefix(hash, UnusableHash) }

// What an import does with a row whose name is already taken.
const (
	ConflictSkip   = "skip"
	ConflictRename = "rename"
	ConflictFail   = "fail"
)

// The outcomes of importing a row.
const (
	ImportCreated   = "created"
	ImportUpdated   = "updated"
	ImportUnchanged = "unchanged"
	ImportDeleted   = "deleted"
	ImportRefused   = "refused"
)

// Limits of an import.
const (
	MaxSourceName = 50   // bytes of the name of an import
	MaxCursor     = 1000 // bytes of its cursor
	MaxImportRows = 2000 // of one batch, of all kinds together
	// MaxHashLength bounds a password hash of another system, in bytes.
	MaxHashLength = 2048
	// MaxStatusColumnName bounds a name in Imported.DisabledBy, in characters.
	MaxStatusColumnName = 50
	maxStatusColumns    = 20
)

// CheckStatusColumns checks a value of Imported.DisabledBy.
func CheckStatusColumns(names []string) error {
	if len(names) > maxStatusColumns {
		return Invalid("disabled_by", "must have at most %d names", maxStatusColumns)
	}

	for _, name := range names {
		if err := CheckText("disabled_by", name, MaxStatusColumnName); err != nil {
			return err
		}
	}
	return nil
}
