package iam

// Credential names something with which a user has signed in. Sessions keep a list of them, and end when one is withdrawn.
type Credential struct {
	Kind CredentialKind `cbor:"1,keyasint"`
	ID   ID             `cbor:"2,keyasint,omitzero"` // of the provider, factor or device
}

// CredentialKind says what a Credential is.
type CredentialKind uint8

// The kinds of credentials.
const (
	CredentialPassword    CredentialKind = 1
	CredentialProvider    CredentialKind = 2
	CredentialProviderMFA CredentialKind = 3 // a second factor that a provider with TrustMFA has checked
	CredentialFactor      CredentialKind = 4
	CredentialDevice      CredentialKind = 5 // a KnownDevice
)

// ProviderSignOut is the progress of ending the sessions that a provider has opened, which may be too many for one command.
type ProviderSignOut struct {
	Kind  CredentialKind `cbor:"1,keyasint"`          // CredentialProvider or CredentialProviderMFA
	After ID             `cbor:"2,keyasint,omitzero"` // the last user who is done
	// DropMemberships says that the provider admits fewer organizations. Whoever is signed out loses the provider's
	// groups until they sign in with it again.
	DropMemberships bool `cbor:"360,keyasint,omitempty"`
	// OnlyOutsiders spares the people whose organization the provider still admits.
	OnlyOutsiders bool `cbor:"270,keyasint,omitempty"`
}

// Holder records who controls an account whose email address is not verified.
type Holder uint8

// The kinds of holders.
const (
	HolderUnknown    Holder = 0 // imported, created before command version 4, or moved to an address without proof
	HolderRegistrant Holder = 1 // whoever registered it, possibly with somebody else's address
	HolderVouched    Holder = 2 // an administrator has given the account its address
	// HolderEntered is HolderVouched, except that the address does not identify the user: it came from a caller who may not verify
	// addresses, or an administrator has withdrawn its verification.
	HolderEntered Holder = 3
	// HolderRecovered says that the account was taken back from a thief, who may have set its address or may read its
	// mailbox.
	HolderRecovered Holder = 4
	// HolderUserName says that SCIM has sent no address, so that its userName serves as one.
	HolderUserName Holder = 5
)

// Assigned tells whether the account got its address from an administrator or a program, and not from a stranger.
func (h Holder) Assigned() bool { return h == HolderVouched || h == HolderEntered }
