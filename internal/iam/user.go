package iam

import (
	"cmp"
	"slices"
)

// User is a person who logs in, or a robot. Usernames and e-mails are unique without regard to letter case.
type User struct {
	ID           ID     `cbor:"1,keyasint"`
	Username     string `cbor:"2,keyasint"`
	Email        string `cbor:"3,keyasint"` // "" if the user has none
	PasswordHash string `cbor:"4,keyasint"` // see secret.Recognize; never leaves the node that verifies it
	Profile
	Active            bool   `cbor:"9,keyasint"`
	Verified          bool   `cbor:"10,keyasint"`
	Superuser         bool   `cbor:"11,keyasint"` // holds every scope
	Roles             []ID   `cbor:"12,keyasint,omitempty"`
	LockedUntil       Time   `cbor:"13,keyasint,omitempty"`
	LastLogin         Time   `cbor:"14,keyasint,omitempty"`
	PasswordChangedAt Time   `cbor:"15,keyasint,omitempty"`
	CreatedAt         Time   `cbor:"16,keyasint"`
	UpdatedAt         Time   `cbor:"17,keyasint"`
	Version           uint64 `cbor:"18,keyasint"` // log index of the last change but for logins and locks: what a writer must have seen
	// PreviousHashes are those of the passwords before, the latest at first, so that none is chosen again.
	PreviousHashes []string `cbor:"19,keyasint,omitempty"`

	// MustConfirm keeps somebody who registered out until the e-mail address is confirmed.
	MustConfirm bool `cbor:"25,keyasint,omitempty"`
	// ExternalID is the key of the user in the directory that provisions it, or in the system that an import brought it from,
	// where that is no UUID.
	ExternalID string `cbor:"26,keyasint,omitempty"`
	// Seen is when the user was last counted as active, which happens once an hour; see Activity.
	Seen Time `cbor:"31,keyasint,omitempty"`
	// DirectoryName is the userName in the directory that provisions the user (RFC 7643 §4.1.1). No two users have the same,
	// without regard to letter case. It may be an address, which Username cannot.
	DirectoryName string `cbor:"32,keyasint,omitempty"`
	// Provisioner has last changed the account by SCIM. Only the state machine writes it; see access.ConfirmedAt.
	Provisioner string `cbor:"370,keyasint,omitempty"`
	// ConfirmedApart is when the e-mail address was first confirmed, if that was not in a browser where the user is signed in; see ClaimTime.
	ConfirmedApart Time `cbor:"33,keyasint,omitempty"`
	// OwningDirectory is the name of the LDAP provider that owns the account, and outlasts it. Read it through access.OwnerOf.
	OwningDirectory string `cbor:"60,keyasint,omitempty"`
	Hold            Hold   `cbor:"61,keyasint,omitempty"`
	// LeftDirectory says that the directory which owns the account did not admit the person when it last answered.
	LeftDirectory bool `cbor:"740,keyasint,omitempty"`
	// Suspension is independent of Active. Read both through access.StandingOf.
	Suspension Suspension `cbor:"1180,keyasint,omitzero"`
	// AwaitsFactor says that a required second factor was reset. The password alone neither signs in nor sets up the next factor.
	AwaitsFactor bool `cbor:"741,keyasint,omitempty"`
	// PasswordLost says that a password which Keystone can't remove was on a lost device, so a reset of the second factors gives a setup
	// code. It ends when the directory shows a new password. Identity providers show none, so there it ends when that code is used.
	PasswordLost bool `cbor:"1500,keyasint,omitempty"`
	// LoadTest says that the account was created for a load test, and is left out of the Activity. Renaming the account ends that.
	LoadTest bool `cbor:"860,keyasint,omitempty"`
	// Holder decides what the first proof of the mailbox does to the account's credentials.
	Holder Holder `cbor:"50,keyasint,omitempty"`
	// Groups are those that the user is a direct member of. Some may have been deleted: read them through access.Memberships.
	Groups []ID `cbor:"70,keyasint,omitempty"`
	// Memberships say who gave the Roles and Groups, and until when, sorted by id. The default role has no entry, nor has what was given
	// before command version 5. Not every membership counts: read them through access.Resolve or access.TermsOf.
	Memberships []MembershipTerms `cbor:"360,keyasint,omitempty"`
	// MustChangePassword says that the password is temporary. Read it through MustReplacePassword.
	MustChangePassword bool `cbor:"75,keyasint,omitempty"`
	ExpiresAt          Time `cbor:"76,keyasint,omitempty"` // when the account stops working; 0 = never
	// DisabledUntil is when the leader enables a user whom a source has banned, or whose first day has not come.
	DisabledUntil Time `cbor:"1495,keyasint,omitempty"`
	// PasswordExpiresAt is when the leader sets MustChangePassword. A password that is set in Keystone clears it.
	PasswordExpiresAt Time `cbor:"1496,keyasint,omitempty"`
	// EnabledAt is when the account was last enabled or imported while inactivity was counted; see LastUse.
	EnabledAt Time `cbor:"77,keyasint,omitempty"`
	// SignedOutAtEnd is the ExpiresAt for which the user's sessions were ended.
	SignedOutAtEnd Time `cbor:"130,keyasint,omitempty"`
	// NamesMark is a digest of the provider that created the account and of the names that it gave last. Names that no longer fit it
	// were changed here, and stay.
	NamesMark ID `cbor:"185,keyasint,omitzero"`
	// SignInAddresses are digests of the last network addresses that the user signed in from; see HasSignedInFrom.
	SignInAddresses []byte `cbor:"420,keyasint,omitempty"`
	// HeldStreak is 1 more than the FailureStreak if the last sign-in has left out the user's second factor, or if a suspension has
	// ended since. Otherwise it is 0.
	HeldStreak int64 `cbor:"655,keyasint,omitempty"`
	// Outsider keeps the user out of every application that names none of their roles and groups; see access.Subject.Opens.
	Outsider bool `cbor:"194,keyasint,omitempty"`
	// Ownership is written only by the state machine. Read it through access.OwnerOf.
	Ownership Ownership `cbor:"270,keyasint,omitzero"`
	// Organization is the one that the account belongs to, or zero; see InOrganization.
	Organization ID `cbor:"350,keyasint,omitzero"`
	// Robot says that the account is no person, and has only API keys; see CheckRobot. It never changes.
	Robot bool `cbor:"2310,keyasint,omitempty" since:"13"`

	// Fed says that this is a site, and the account comes from its center; see WithLocalPart.
	Fed          bool `cbor:"190,keyasint,omitempty"`
	FedFactor    bool `cbor:"191,keyasint,omitempty"` // the person has or needs a second factor at the center
	SitePassword bool `cbor:"192,keyasint,omitempty"` // the password was set at the site, and replaces the fed one there
	FedAdmin     bool `cbor:"450,keyasint,omitempty"` // the center has named the person an administrator of this site
	Blocked      bool `cbor:"193,keyasint,omitempty"` // there is a Block, which then need not be looked for at each sign-in
}

// MaxPreviousHashes bounds the hashes of earlier passwords in a user's row.
const MaxPreviousHashes = 24

// WithHash is the user with another password hash, of which remember earlier ones are kept.
func (u User) WithHash(hash string, remember int) User {
	previous := append([]string{u.PasswordHash}, u.PreviousHashes...)
	u.PreviousHashes = previous[:min(max(0, remember), MaxPreviousHashes, len(previous))]
	u.PasswordHash = hash
	return u
}

// FailureStreak names the user's current count of wrong passwords and codes. It changes with every sign-in, except those at clients
// that waive the user's second factor: whoever knows the password could otherwise reset the count of their guesses at the code.
func (u User) FailureStreak() int64 {
	if u.HeldStreak != 0 {
		return u.HeldStreak - 1
	}
	return int64(u.LastLogin)
}

// Revision is the user's id and which version of it this is.
func (u User) Revision() (ID, uint64) { return u.ID, u.Version }

// FullName is the first and last name with one blank between them, or whichever is set.
func (u User) FullName() string {
	switch {
	case u.FirstName == "":
		return u.LastName
	case u.LastName == "":
		return u.FirstName
	}
	return u.FirstName + " " + u.LastName
}

// Name is what the user wants to be called, or else the full name.
func (u User) Name() string { return cmp.Or(u.DisplayName, u.FullName()) }

// LockedAt tells whether too many failed logins keep the user out at that instant.
func (u User) LockedAt(now Time) bool { return u.LockedUntil > now }

// Has tells whether the user was given the role.
func (u User) Has(role ID) bool { return slices.Contains(u.Roles, role) }
