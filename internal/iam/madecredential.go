package iam

// CredentialType names a row of access.Credentials. The names are stored, and the API shows them.
type CredentialType string

// The types of credentials.
const (
	TypePassword         CredentialType = "password"
	TypeSitePassword     CredentialType = "site_password"
	TypePasskey          CredentialType = "passkey"
	TypeAuthenticatorApp CredentialType = "authenticator_app"
	TypeRecoveryCodes    CredentialType = "recovery_codes"
	TypeEmailCodes       CredentialType = "email_codes"
	TypeSMSCodes         CredentialType = "sms_codes"
	TypeConnectedAccount CredentialType = "connected_account"
	TypeSetupLink        CredentialType = "setup_link"
	TypeSetupCode        CredentialType = "setup_code"
	TypeOneTimeCode      CredentialType = "one_time_code"
	TypeAPIKey           CredentialType = "api_key"
	TypeDevicePassword   CredentialType = "device_password"
	TypeClientSecret     CredentialType = "client_secret"
	TypeGroupInvitation  CredentialType = "group_invitation"
	TypeSSHKey           CredentialType = "ssh_key"
	TypeSSHCertificate   CredentialType = "ssh_certificate"
)

// MadeCredential says who made a credential for somebody else. A credential without such a row was made by its owner, came with an
// import or a feed, or is older than command version 5.
type MadeCredential struct {
	Owner ID             `cbor:"1,keyasint"` // of a user, or of the row of a client
	Type  CredentialType `cbor:"2,keyasint"`
	ID    ID             `cbor:"3,keyasint,omitzero"` // zero where an owner has only one credential of the type
	// Maker is the id of a user or of the row of a client. It is zero for the operator.
	Maker ID   `cbor:"4,keyasint,omitzero"`
	At    Time `cbor:"5,keyasint"`
	// EndsWithMaker says that a lock-down of the maker ends the credential.
	EndsWithMaker bool `cbor:"6,keyasint,omitempty"`
	ExpiresAt     Time `cbor:"7,keyasint,omitempty"` // as the credential does; 0 = never
	// MadeAs is what the maker was at that time. Whatever becomes of the maker later does not change what they could do then.
	MadeAs MakerRank `cbor:"8,keyasint,omitempty"`
}

// MakerRank sums up the permissions with which somebody has made a credential for another person.
type MakerRank uint8

// The ranks. Their numbers are stored.
const (
	RankUnknown   MakerRank = iota // the record is older than command version 7
	RankOther                      // a permanent administrator, a provisioning service or the manager of a group
	RankHelpDesk                   // support:users without admin:users
	RankDeskAdmin                  // support:users and admin:users, but not all administrative scopes
	RankTemporary                  // admin:users for a limited time
)
