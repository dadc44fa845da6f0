package iam

// RuleMarks records when the rules about a user, group, role or client last changed. A credential that was issued
// before such a log index, and that the rule refused, stays invalid when the rule is relaxed. The zero Subject stands
// for the settings of the cluster.
type RuleMarks struct {
	Subject ID `cbor:"1,keyasint"`
	FactorMarks
	// Joined says when a user or group got those of its roles and groups that already had marks. Their earlier marks don't apply to it.
	Joined []Joining `cbor:"4,keyasint,omitempty"`

	APIKeys    uint64 `cbor:"5,keyasint,omitempty"` // of the settings or a client: personal API keys, or the client's device passwords, were not allowed
	KeyBound   uint64 `cbor:"6,keyasint,omitempty"` // of a client: DPoP was required
	CertBound  uint64 `cbor:"7,keyasint,omitempty"` // of a client: its certificate was required
	SetupLinks uint64 `cbor:"8,keyasint,omitempty"` // of a user or client: it could not create setup links
	// RobotKeys is when an API was created or last locked down, if there were robots then.
	RobotKeys uint64 `cbor:"2310,keyasint,omitempty"`
	// PasswordRemovedAt is when a user's password was last removed. No import brings back a password from before.
	PasswordRemovedAt Time `cbor:"740,keyasint,omitempty"`
	// ProtectedUntil is how long a user stays protected after a service has ended their protected membership, or a name after a
	// protected role, group or client has lost it at command version 8.
	ProtectedUntil Time `cbor:"760,keyasint,omitempty"`
	// NameOf is who lost the name, and may take it back: a role, group or client, or see FreedUsername.
	NameOf ID `cbor:"1500,keyasint,omitzero"`
	// OffboardedAt is when a user was last offboarded, here or at the source of an import. Exports pass it on.
	OffboardedAt Time `cbor:"830,keyasint,omitempty"`
	// LostProvider says that a user without a password has lost their last connected account.
	LostProvider bool `cbor:"1180,keyasint,omitempty"`
	// WasLinked says that a user has had a connected account. Read it through access.WasEverLinked.
	WasLinked bool `cbor:"185,keyasint,omitempty"`
	// LostPasskey says that a user without a password has lost a passkey, which explains how they could sign in without a provider.
	LostPasskey bool `cbor:"1190,keyasint,omitempty"`
	// MailResetHeld says that a user's second factors went with a lost device, whose mailbox may be in the same hands.
	// It ends with the next password or second factor.
	MailResetHeld bool `cbor:"1680,keyasint,omitempty"`
	// LostApplications are those that a decision has taken from a user. Only a center records them, for its sites.
	LostApplications []LostApplication `cbor:"1196,keyasint,omitempty"`
	// FactorRequired is when a client last began to require a second factor.
	FactorRequired uint64 `cbor:"1197,keyasint,omitempty"`
	// SecretRevived says that a client's secret was replaced by keys, and that an earlier release let it work again.
	SecretRevived bool `cbor:"1193,keyasint,omitempty"`
	// OriginsAdopted, of the settings, says that the audit log of earlier releases was searched for lost providers and revived secrets.
	OriginsAdopted bool `cbor:"1194,keyasint,omitempty"`
	// HadOutsiders, of the settings, says that some user is or was an outsider.
	HadOutsiders bool `cbor:"190,keyasint,omitempty"`
	// FreedUsername says that the Subject is no ID, but the digest of a name that a user has lost; see
	// access.FreedUsernameMark and access.FormerAddressMark.
	FreedUsername bool `cbor:"230,keyasint,omitempty"`
	// Provisioner is set for a ProvisionerMark, and Provisioners for the ProvisionersMark.
	Provisioner  Provisioner  `cbor:"370,keyasint,omitzero"`
	Provisioners Provisioners `cbor:"371,keyasint,omitzero"`
	// CenterRestored, of the settings, is the log index before which a restore of this site's center has suspended keys.
	CenterRestored uint64 `cbor:"1195,keyasint,omitempty"`
	// Returned is the SessionsFrom that a client got when it returned to this site, after a restore of the center, during a reload of
	// its source, or when it lost a redirect URI or a grant type. That one ends no keys.
	Returned uint64 `cbor:"1191,keyasint,omitempty"`
	// Unvouched says that the audit log has announced that no provider vouches for a user. One provider can have too many users for the
	// command that changes it, so the state before a command does not tell.
	Unvouched bool `cbor:"1181,keyasint,omitempty"`
	// LockedDownAt is when a client was last locked down. Certificates and platform tokens from before are void.
	// A fed user has it while only the site has locked them down.
	LockedDownAt Time `cbor:"741,keyasint,omitempty"`
	// ReplacedSecrets are the digests of a client's last secrets, newest first. A lock-down counts them as leaked.
	ReplacedSecrets [][]byte `cbor:"9,keyasint,omitempty"`

	DevicesOff uint64 `cbor:"10,keyasint,omitempty"` // of the settings: known devices were turned off
	// LatestFactor, of the settings, is the highest of all FactorMarks. A later sign-in needs no other row to be read.
	LatestFactor uint64 `cbor:"11,keyasint,omitempty"`
}

// FactorMarks are the log indexes before which sign-ins without a second factor have ended.
type FactorMarks struct {
	Password    uint64 `cbor:"2,keyasint,omitempty"` // with the first factor alone
	KnownDevice uint64 `cbor:"3,keyasint,omitempty"` // with a known device in place of the second factor
	// Guarded ends nothing. Only command version 7 has written it.
	Guarded uint64 `cbor:"1198,keyasint,omitempty"`
}

// Max returns the later of each mark.
func (f FactorMarks) Max(other FactorMarks) FactorMarks {
	return FactorMarks{max(f.Password, other.Password), max(f.KnownDevice, other.KnownDevice), max(f.Guarded, other.Guarded)}
}

// After returns the marks that are later than a log index.
func (f FactorMarks) After(index uint64) FactorMarks {
	if f.Password <= index {
		f.Password = 0
	}
	if f.KnownDevice <= index {
		f.KnownDevice = 0
	}
	if f.Guarded <= index {
		f.Guarded = 0
	}
	return f
}

// Joining is the log index at which a user or group got a role or joined a group.
type Joining struct {
	ID    ID     `cbor:"1,keyasint"`
	Index uint64 `cbor:"2,keyasint"`
}

// JoinedAt returns when the subject got the role or group, or 0 if all marks of that role or group apply.
func (m RuleMarks) JoinedAt(id ID) uint64 {
	for _, j := range m.Joined {
		if j.ID == id {
			return j.Index
		}
	}
	return 0
}

// LeakedSecret is a secret of a client that was locked down. No client can be given it again, so it outlasts its client.
// The table also has the secrets that were replaced, under digests that include their owner.
type LeakedSecret struct {
	Digest []byte `cbor:"1,keyasint"` // SHA-256
}
