package iam

import (
	"strings"
	"time"
)

// The limits of API keys.
const (
	MaxAPIKeys      = 20 // of one person or service
	MaxAPIKeyScopes = 100
	APIKeyDays      = 90 // unless somebody asks for another lifetime
	MaxAPIKeyDays   = 730
	// MaxKeysInRotation leaves each key room for its successor.
	MaxKeysInRotation = 2 * MaxAPIKeys
	// APIKeyGrace is how long a rotated key keeps working, unless somebody asks for another time.
	APIKeyGrace = 24 * time.Hour
)

// APIKey is a long-lived secret that a script sends where others send an access token. Only its digest is stored.
type APIKey struct {
	ID    ID `cbor:"1,keyasint"`
	Owner ID `cbor:"2,keyasint"` // of a user, or of the row of a client
	// Service says that the owner is a client.
	Service bool `cbor:"3,keyasint,omitempty"`
	// ClientID names the owning service, or the application that a person's key is for. "" = none.
	ClientID  string   `cbor:"4,keyasint,omitempty"`
	Name      string   `cbor:"5,keyasint"`
	Digest    []byte   `cbor:"6,keyasint"`
	Scope     []string `cbor:"7,keyasint,omitempty"` // sorted; the owner may have lost some of them since
	CreatedAt Time     `cbor:"8,keyasint"`
	ExpiresAt Time     `cbor:"9,keyasint"`
	LastUsed  Time     `cbor:"10,keyasint,omitempty"`
	Index     uint64   `cbor:"11,keyasint"` // of the log entry that made it

	// LastFour is the end of the secret, by which people recognize the key. It is "" for imported and older keys.
	LastFour string `cbor:"1950,keyasint,omitempty" since:"13"`
	// Rotated says that the key has a successor. Nothing may postpone its ExpiresAt.
	Rotated bool `cbor:"1951,keyasint,omitempty" since:"13"`

	// How the key's creator had signed in, as in Session. These fields are empty if an administrator created the key.

	ACR      string       `cbor:"12,keyasint,omitempty"`
	OpenedBy []Credential `cbor:"13,keyasint,omitempty"`
	AMR      []string     `cbor:"14,keyasint,omitempty"`

	// Device marks the row as a device password instead of an API key. It signs its owner in to ClientID by LDAP or
	// RADIUS.
	Device bool `cbor:"480,keyasint,omitempty"`
	// NTHash is the NT hash of a device password for RADIUS, sealed under DataKeyFactors.
	NTHash []byte `cbor:"481,keyasint,omitempty"`

	// SSH marks the row as an SSH certificate for the hosts of ClientID, instead of an API key. No secret matches such
	// a row's Digest.
	SSH *SSHCertificate `cbor:"610,keyasint,omitempty"`

	// InDoubtSince is when the owner lost access to ClientID in a way that Keystone only inferred. The key works again if the access
	// returns within SuspensionTime.
	InDoubtSince Time `cbor:"1190,keyasint,omitempty"`
	// DoubtEnded is the log index at which the access last returned. Earlier gaps in it don't end the key.
	DoubtEnded uint64 `cbor:"1191,keyasint,omitempty"`

	// PausedSince is when an import found the key's row missing, or its owner disabled. The key works again if both
	// return within SuspensionTime.
	PausedSince Time `cbor:"2340,keyasint,omitempty" since:"13"`
}

// Type tells whether the row is an API key, a device password or an SSH certificate.
func (k APIKey) Type() CredentialType {
	switch {
	case k.Device:
		return TypeDevicePassword
	case k.SSH != nil:
		return TypeSSHCertificate
	}
	return TypeAPIKey
}

// Lifetime converts days to a duration, and checks the limit for API keys or for device passwords.
func (k APIKey) Lifetime(days int64) (time.Duration, error) {
	if !k.Device {
		return APIKeyLifetime(days)
	}
	return time.Duration(days) * 24 * time.Hour, when(days < 1 || days > MaxDevicePasswordDays, "expires_in_days", "must be from 1 to %d", MaxDevicePasswordDays)
}

// Check refuses a name or a scope that no key can have.
func (k APIKey) Check() error {
	if k.Name == "" || strings.ContainsAny(k.Name, "\n\t") {
		return Invalid("name", "must be one line of text that describes the purpose of the key or password")
	}
	if k.Device && (k.Service || len(k.Scope) > 0 || len(k.NTHash) > 200) {
		return Errorf(InternalError, "A device password belongs to a person, and has no scopes.")
	}
	if len(k.Scope) > MaxAPIKeyScopes {
		return Invalid("scopes", "must have at most %d entries", MaxAPIKeyScopes)
	}

	for _, scope := range k.Scope {
		if CheckScopeName(scope) != nil {
			return Invalid("scopes", "must be names of scopes")
		}
		if OpensKeystone(scope) && scope != ScopeSupportUsers { // it may be an application's scope; see access.HoldsForAPIKey
			return Invalid("scopes", "includes access to Keystone's own API, which does not accept API keys. Use the scopes of your own services")
		}
	}
	return CheckName("name", k.Name, 100)
}

// APIKeyLifetime converts days to a duration, and checks the limit for API keys.
func APIKeyLifetime(days int64) (time.Duration, error) {
	if days < 1 || days > MaxAPIKeyDays {
		return 0, Invalid("expires_in_days", "must be from 1 to %d", MaxAPIKeyDays)
	}
	return time.Duration(days) * 24 * time.Hour, nil
}
